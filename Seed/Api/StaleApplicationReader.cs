using System.Collections.Concurrent;
using ClusterMonitor.Seed.Metrics.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Lists the applications of nodes that are not reporting, from their last stored sample. This type is thread-safe.</summary>
internal sealed class StaleApplicationReader(INodeHistory history)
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

        var samples = await history.ReadManyAsync([.. nodes.Select(n => n.NodeId)], 0, long.MaxValue, reader =>
        {
            var (timeMs, series) = reader.GetLastSeries("application.up", CancellationToken.None);
            return new LastSample(timeMs, series, nowMs);
        }).ConfigureAwait(false);
        foreach (var node in nodes.Where(n => samples.ContainsKey(n.NodeId)))
        {
            _cache[GetKey(node)] = samples[node.NodeId];
        }
    }

    private static WorkloadList CreateList(FleetNode node, LastSample sample, long nowMs)
    {
        var state = node.Standing.State;
        var lastSeenMs = Math.Min(nowMs, sample.TimeMs - node.Standing.ClockSkewMs);
        var lines = sample.Applications.Select(metric => new WorkloadLine
        {
            Node = node.Identity?.Name ?? node.NodeId,
            Name = metric.Attribute("application") ?? "",
            State = "stale",
            InTrouble = state is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityUnreachable,
            Application = new ApplicationInfo
            {
                Type = metric.Attribute("type") ?? "",
                State = ApplicationState.ApplicationStale,
                SinceMs = lastSeenMs,
                Message = $"last seen {Durations.Say(nowMs - lastSeenMs)} ago (node {StateNames.Format(state)})",
            },
        });
        return new WorkloadList { TimeMs = nowMs, Total = sample.Applications.Count, Workloads = { lines } };
    }

    private sealed record LastSample(long TimeMs, IReadOnlyList<MetricDescriptor> Applications, long ReadAtMs);
}
