using System.Collections.Concurrent;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Reads the last stored sample of an offline node, which is not in memory after a restart. This type is thread-safe.</summary>
internal sealed class StaleNodeReader(INodeHistory history)
{
    /// <summary>Node views are polled every second, and a read can decode an hour of samples.</summary>
    private const long CacheLifetimeMs = 60_000;
    private const int MaxCachedNodes = 32;

    private readonly ConcurrentDictionary<(string NodeId, long StateSinceMs), (NodeDetail Values, long ReadAtMs)> _cache = new();

    /// <summary>Adds the last metric values and processes if the node is offline and the detail has none.</summary>
    public async Task PopulateAsync(NodeDetail detail)
    {
        if (detail.Metrics.Count > 0 || detail.Node.Status is not { } status || !IsOffline(status.State))
        {
            return;
        }

        var key = (detail.Node.NodeId, status.SinceMs);
        if (!_cache.TryGetValue(key, out var cached) || Math.Abs(detail.TimeMs - cached.ReadAtMs) > CacheLifetimeMs)
        {
            if (_cache.Count >= MaxCachedNodes)
            {
                _cache.Clear();
            }

            if (await ReadAsync(key.NodeId).ConfigureAwait(false) is not { } values)
            {
                return;
            }

            _cache[key] = cached = (values, detail.TimeMs);
        }

        // Clone the node, because its fields are shared with the fleet table.
        detail.Node = detail.Node.Clone();
        detail.MergeFrom(cached.Values);
    }

    private static bool IsOffline(AvailabilityState state) => state is AvailabilityState.AvailabilityDown
        or AvailabilityState.AvailabilityUnreachable or AvailabilityState.AvailabilityLeft or AvailabilityState.AvailabilityExpectedOff;

    private static NodeDetail ReadValues(NodeHistoryReader reader)
    {
        if (reader.GetLastRun(CancellationToken.None) is not { } run)
        {
            return new NodeDetail();
        }

        // A stored schema can include series that ended before the last sample.
        var schema = new MetricSchema([.. run.Schema.Descriptors.Where((_, i) => run.Samples.Values[i][^1] != MetricValue.Missing)]);
        var latest = GetSample(run.Count - 1);
        var previous = run.Count > 1 ? GetSample(run.Count - 2) : null;
        var values = new NodeDetail { Node = new FleetNode { Summary = NodeSummaryReader.ForSchema(schema).Read(latest, previous) } };
        LiveSampleBuffer.PopulateDetail(values, schema, latest, previous);
        return values;

        Sample GetSample(int index)
        {
            var processes = run.Samples.Processes.IsEmpty ? [] : run.Samples.Processes[index];
            return schema.Convert(new Sample(run.Samples.Times[index], run.Samples.Row(index), processes), run.Schema);
        }
    }

    private async Task<NodeDetail?> ReadAsync(string nodeId)
    {
        try
        {
            return (await history.ReadManyAsync([nodeId], 0, long.MaxValue, ReadValues).ConfigureAwait(false)).GetValueOrDefault(nodeId);
        }
        catch (QueryRefusedException e)
        {
            // The state and outages of a node must remain visible while the database is unavailable.
            return new NodeDetail { CollectorWarnings = { $"failed to read the last sample: {e.Refusal.Text}" } };
        }
    }
}
