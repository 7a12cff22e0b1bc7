using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>
/// Finds the pods whose problems no workload status shows. Listing all pods is expensive, so an occasional scan selects the namespaces
/// that each poll lists.
/// </summary>
internal sealed class PodScanner(KubernetesClient client)
{
    private const string AllPodsPath = "api/v1/pods";
    private const string RunningQuery = "fieldSelector=status.phase%3DRunning";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    private HashSet<string> _namespaces = [];
    private TimeSpan _nextScanTime = TimeSpan.MinValue;

    /// <summary>Gets the error from the latest scan, or an empty string.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Adds the running pods of each namespace that has had a problem since the previous poll.</summary>
    /// <param name="timeout">The time allowed for a scan. It can be slow, so its errors do not fail the poll.</param>
    public async Task UpdateAsync(PodGroups groups, TimeSpan elapsed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (elapsed >= _nextScanTime && timeout > TimeSpan.Zero)
        {
            await ScanAsync(groups, timeout, cancellationToken).ConfigureAwait(false);
            _nextScanTime = elapsed + Interval;
        }

        _namespaces.UnionWith(groups.AffectedNamespaces);
        var paths = _namespaces.Select(name => $"api/v1/namespaces/{Uri.EscapeDataString(name)}/pods").ToList();
        if (paths.Count > PodQueries.MaxQueries)
        {
            paths = [AllPodsPath];
        }

        foreach (var path in paths)
        {
            await client.ForEachAsync(path, RunningQuery, pod => groups.Add(pod), cancellationToken).ConfigureAwait(false);
        }

        _namespaces = [.. groups.AffectedNamespaces];
    }

    private async Task ScanAsync(PodGroups groups, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        source.CancelAfter(timeout);
        try
        {
            await client.ForEachAsync(AllPodsPath, RunningQuery, AddNamespace, source.Token).ConfigureAwait(false);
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
                _namespaces.Add(pod.Get("metadata").GetText("namespace"));
            }
        }
    }
}
