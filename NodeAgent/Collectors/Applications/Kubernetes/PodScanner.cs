using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>
/// Finds the pods whose problems no workload status shows. Listing all pods is expensive, so an occasional scan selects the namespaces
/// that each poll lists.
/// </summary>
internal sealed class PodScanner(KubernetesClient client)
{
    private const string AllPodsPath = "api/v1/pods";

    /// <summary>Includes terminated pods, because the kubelet terminates a deleted pod before unmounting its volumes.</summary>
    private const string Query = "fieldSelector=status.phase!%3DPending,spec.restartPolicy!%3DNever,spec.restartPolicy!%3DOnFailure";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    /// <summary>A namespace is kept for one scan interval, because a crashing pod is briefly ready after each restart.</summary>
    private readonly Dictionary<string, TimeSpan> _lastProblemTimesByNamespace = [];

    private TimeSpan _nextScanTime = TimeSpan.MinValue;

    /// <summary>Gets the error from the latest scan, or an empty string.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Adds the pods of each namespace that has recently had a problem.</summary>
    /// <param name="timeout">The time allowed for a scan. It can be slow, so its errors do not fail the poll.</param>
    public async Task UpdateAsync(PodGroups groups, TimeSpan elapsed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (elapsed >= _nextScanTime && timeout > TimeSpan.Zero)
        {
            await ScanAsync(groups, elapsed, timeout, cancellationToken).ConfigureAwait(false);
            _nextScanTime = elapsed + Interval;
        }

        RecordProblems(groups, elapsed);
        var paths = _lastProblemTimesByNamespace.Keys.Select(name => $"api/v1/namespaces/{Uri.EscapeDataString(name)}/pods").ToList();
        if (paths.Count > PodQueries.MaxQueries)
        {
            paths = [AllPodsPath];
        }

        foreach (var path in paths)
        {
            await client.ForEachAsync(path, Query, pod => groups.Add(pod), cancellationToken).ConfigureAwait(false);
        }

        RecordProblems(groups, elapsed);
        foreach (var (name, _) in _lastProblemTimesByNamespace.Where(entry => elapsed - entry.Value > Interval).ToList())
        {
            _lastProblemTimesByNamespace.Remove(name);
        }
    }

    private void RecordProblems(PodGroups groups, TimeSpan elapsed)
    {
        foreach (var name in groups.AffectedNamespaces)
        {
            _lastProblemTimesByNamespace[name] = elapsed;
        }
    }

    private async Task ScanAsync(PodGroups groups, TimeSpan elapsed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        source.CancelAfter(timeout);
        try
        {
            await client.ForEachAsync(AllPodsPath, Query, AddNamespace, source.Token).ConfigureAwait(false);
            Error = "";
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            Error = source.IsCancellationRequested ? "timed out" : ApplicationStatus.FromException(e).Message;
        }

        void AddNamespace(JsonElement pod)
        {
            if (groups.HasProblem(pod))
            {
                _lastProblemTimesByNamespace[pod.Get("metadata").GetText("namespace")] = elapsed;
            }
        }
    }
}
