using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>Reads the last minute of CPU out of the history of many nodes, for a seed that starts.</summary>
internal sealed class TrailReader(INodeHistory history)
{
    private const long SecondMs = 1000;

    /// <summary>The minute up to now, by node id. Nodes without a sample in it are left out.</summary>
    public Task<IReadOnlyDictionary<string, CpuTrail>> Read(IReadOnlyCollection<string> nodeIds, long nowMs)
    {
        var to = (nowMs / SecondMs * SecondMs) + SecondMs;
        var from = to - (CpuTrail.Minute * SecondMs);
        return history.EachAsync(nodeIds, from, to, past => Trail(past, from, to));
    }

    private static CpuTrail? Trail(NodeHistoryReader past, long fromMs, long toMs)
    {
        if (past.Schemas.SelectMany(s => s.Descriptors).FirstOrDefault(SummaryColumn.Cpu.Counts) is not { } metric)
        {
            return null;
        }

        var wanted = new SeriesSelection(SummaryColumn.Cpu.ColumnsOf, metric);
        var trail = new CpuTrail();
        foreach (var point in past.Read([wanted], fromMs, toMs, SecondMs, CancellationToken.None)[0])
        {
            trail.Add(point.TimeMs, point.Mean);
        }

        return trail.LastSecond == 0 ? null : trail;
    }
}
