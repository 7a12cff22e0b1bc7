using System.Collections.Concurrent;
using ClusterMonitor.Seed.Metrics.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Lists the applications or jobs of nodes that are not reporting, from their last sample. This type is thread-safe.</summary>
internal sealed class StaleWorkloadReader(INodeHistory history, WorkloadKind kind)
{
    /// <summary>Lists are polled every 2 s, but the last sample changes only if the node reports again, which changes its state.</summary>
    private const long CacheLifetimeMs = 10 * 60_000;

    private readonly ConcurrentDictionary<(string NodeId, long StateSinceMs), LastSample> _cache = new();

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

    private static (string, long) GetKey(FleetNode node) => (node.NodeId, node.Standing.SinceMs);

    private async Task LoadAsync(List<FleetNode> nodes, long nowMs)
    {
        if (nodes.Count == 0)
        {
            return;
        }

        var metric = kind == WorkloadKind.WorkloadJobs ? "job.exit_code" : "application.up";
        var samples = await history.ReadManyAsync([.. nodes.Select(n => n.NodeId)], 0, long.MaxValue, reader =>
        {
            var (timeMs, series) = reader.GetLastSeries(metric, CancellationToken.None);
            return new LastSample(timeMs, series, nowMs);
        }).ConfigureAwait(false);
        foreach (var node in nodes.Where(n => samples.ContainsKey(n.NodeId)))
        {
            _cache[GetKey(node)] = samples[node.NodeId];
        }
    }

    private WorkloadList CreateList(FleetNode node, LastSample sample, long nowMs)
    {
        var state = node.Standing.State;
        var lastSeenMs = Math.Min(nowMs, sample.TimeMs - node.Standing.ClockSkewMs);
        var message = $"last seen {Durations.Say(nowMs - lastSeenMs)} ago (node {StateNames.Format(state)})";
        var list = new WorkloadList { TimeMs = nowMs, Total = sample.Series.Count };
        foreach (var metric in sample.Series)
        {
            var line = kind == WorkloadKind.WorkloadJobs ? CreateJob(metric, message) : CreateApplication(metric, message, lastSeenMs);
            line.Node = node.Identity?.Name ?? node.NodeId;
            line.State = "stale";
            line.InTrouble = state is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityUnreachable;
            list.Workloads.Add(line);
        }

        return list;
    }

    private static WorkloadLine CreateJob(MetricDescriptor metric, string message) => new()
    {
        Name = metric.Attribute("job") ?? "",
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

    private sealed record LastSample(long TimeMs, IReadOnlyList<MetricDescriptor> Series, long ReadAtMs);
}
