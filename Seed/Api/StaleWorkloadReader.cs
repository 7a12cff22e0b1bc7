using System.Collections.Concurrent;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>
/// Lists the workloads of nodes that are not reporting, from their last sample and their last live list. The list is needed because most
/// units and timers have no series. This type is thread-safe.
/// </summary>
internal sealed class StaleWorkloadReader(INodeHistory history, WorkloadKind kind)
{
    /// <summary>Lists are polled every 2 s, but the last sample changes only if the node reports again, which changes its state.</summary>
    private const long CacheLifetimeMs = 10 * 60_000;

    /// <summary>A list that predates the last sample by more than this is ignored, because its workloads may have been removed.</summary>
    private const long MaxListAgeMs = 60 * 60_000;

    private readonly ConcurrentDictionary<string, LastList> _lists = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string NodeId, long StateSinceMs), LastSample> _cache = new();

    public void RecordList(string nodeId, WorkloadList list, long nowMs)
    {
        if (kind is not (WorkloadKind.WorkloadApplications or WorkloadKind.WorkloadKubernetes))
        {
            _lists[nodeId] = new LastList(nowMs, Encoding.UTF8.GetBytes(string.Join('\0', list.Workloads.Select(w => w.Name))));
        }
    }

    public void RemoveListsExcept(IEnumerable<string> nodeIds)
    {
        foreach (var nodeId in _lists.Keys.Except(nodeIds))
        {
            _lists.TryRemove(nodeId, out _);
        }
    }

    /// <summary>Returns one response per node, which is an error if its history cannot be read.</summary>
    public async Task<IMessage[]> ReadAsync(IReadOnlyList<FleetNode> nodes, long nowMs)
    {
        foreach (var expired in _cache.Where(entry => Math.Abs(nowMs - entry.Value.ReadAtMs) > CacheLifetimeMs))
        {
            _cache.TryRemove(expired);
        }

        var error = new QueryRefused { Text = "the node is not reporting, and its history is not available" };
        try
        {
            await LoadAsync([.. nodes.Where(node => !_cache.ContainsKey(GetKey(node)))], nowMs).ConfigureAwait(false);
        }
        catch (QueryRefusedException e)
        {
            error = e.Refusal;
        }

        return [.. nodes.Select(node => _cache.TryGetValue(GetKey(node), out var last) ? CreateList(node, last, nowMs) : (IMessage)error)];
    }

    private static (string, long) GetKey(FleetNode node) => (node.NodeId, node.Status.SinceMs);

    private async Task LoadAsync(List<FleetNode> nodes, long nowMs)
    {
        if (nodes.Count == 0)
        {
            return;
        }

        var samples = await history.ReadManyAsync([.. nodes.Select(n => n.NodeId)], 0, long.MaxValue, reader =>
        {
            var (timeMs, series) = reader.GetLastSeries(metric => GetName(metric) is not null, CancellationToken.None);
            return new LastSample(timeMs, [.. series.DistinctBy(GetName)], nowMs);
        }).ConfigureAwait(false);
        foreach (var node in nodes.Where(n => samples.ContainsKey(n.NodeId)))
        {
            _cache[GetKey(node)] = samples[node.NodeId];
        }
    }

    private string? GetName(MetricDescriptor metric) => (kind, metric.Name) switch
    {
        (WorkloadKind.WorkloadApplications, "application.up") => metric.Attribute("application"),
        (WorkloadKind.WorkloadKubernetes, _) when KubernetesSeries.IsUpMetric(metric) => metric.Attribute("application"),
        (WorkloadKind.WorkloadJobs, "job.exit_code" or "job.overdue") => metric.Attribute("job"),
        (WorkloadKind.WorkloadContainers, "container.cpu.time" or "container.crashed") => metric.Attribute("container"),
        (WorkloadKind.WorkloadUnits, "systemd.unit.cpu.time" or "systemd.unit.failed") => metric.Attribute("unit"),
        _ => null,
    };

    private WorkloadList CreateList(FleetNode node, LastSample sample, long nowMs)
    {
        var state = node.Status.State;
        var lastSeenMs = Math.Min(nowMs, sample.TimeMs - node.Status.ClockSkewMs);
        var message = FormatAge(lastSeenMs);
        var lines = sample.Series
            .Select(metric => kind == WorkloadKind.WorkloadApplications
                ? CreateApplication(metric, message, lastSeenMs)
                : CreateWorkload(GetName(metric)!, message))
            .ToList();
        if (sample.TimeMs > 0 && _lists.TryGetValue(node.NodeId, out var last) && lastSeenMs - last.TimeMs <= MaxListAgeMs)
        {
            var names = Encoding.UTF8.GetString(last.Names).Split('\0', StringSplitOptions.RemoveEmptyEntries);
            var listMessage = FormatAge(last.TimeMs);
            lines.AddRange(names.Except(sample.Series.Select(metric => GetName(metric)!)).Select(n => CreateWorkload(n, listMessage)));
        }

        foreach (var line in lines)
        {
            line.Node = node.Identity?.Name ?? node.NodeId;
            line.State = "stale";

            // A node has dozens of units and containers, which would displace those of reporting nodes from a truncated list.
            line.HasProblem = kind is WorkloadKind.WorkloadApplications or WorkloadKind.WorkloadJobs
                && state is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityUnreachable;
            if (kind == WorkloadKind.WorkloadKubernetes)
            {
                line.Kubernetes = new() { Application = line.Name, Kind = KubernetesObjects.ClusterKind, Desired = -1, Available = -1 };
                line.Output = $"reader {line.Node} {message}";
                line.HasProblem = true;
            }
        }

        return new WorkloadList { TimeMs = nowMs, Total = lines.Count, Workloads = { lines } };

        string FormatAge(long timeMs) => $"last seen {Durations.Format(Math.Max(0, nowMs - timeMs))} ago (node {StateNames.Format(state)})";
    }

    private static WorkloadLine CreateWorkload(string name, string message) => new()
    {
        Name = name,
        Output = message,
        MemoryBytes = -1,
        MemoryLimitBytes = -1,
        ReadBytesPerS = -1,
        WriteBytesPerS = -1,
    };

    private static WorkloadLine CreateApplication(MetricDescriptor metric, string message, long lastSeenMs) => new()
    {
        Name = metric.Attribute("application") ?? "",
        Application = new ApplicationInfo
        {
            Type = metric.Attribute("type") ?? "",
            State = ApplicationState.ApplicationStale,
            SinceMs = lastSeenMs,
            Message = message,
        },
    };

    /// <param name="Names">NUL-separated UTF-8, which takes about a third of the memory of separate strings.</param>
    private sealed record LastList(long TimeMs, byte[] Names);

    private sealed record LastSample(long TimeMs, IReadOnlyList<MetricDescriptor> Series, long ReadAtMs);
}
