namespace ClusterMonitor.Seed.Api;

/// <summary>Aggregates the points of a time range into a single ranking entry.</summary>
internal sealed class RankingAccumulator
{
    private double _sum;
    private long _count;
    private double _min = double.PositiveInfinity;
    private double _max = double.NegativeInfinity;
    private double _last;
    private long _maxTimeMs;

    /// <summary>Gets the start of the last step that has data.</summary>
    public long LastStepMs { get; private set; }

    /// <summary>Adds the points of a series. Series must be added in chronological order.</summary>
    public void Add(HistorySeries series)
    {
        for (var i = 0; i < series.TimeMs.Count; i++)
        {
            _sum += series.Avg[i];
            _count++;
            _min = Math.Min(_min, series.MinOf(i));
            _last = series.HasLast ? series.Last : series.Avg[i];
            LastStepMs = series.TimeMs[i];
            if (series.MaxOf(i) > _max)
            {
                _max = series.MaxOf(i);
                _maxTimeMs = series.TimeMs[i];
            }
        }
    }

    public RankingAccumulator Clone() => (RankingAccumulator)MemberwiseClone();

    /// <summary>Returns the aggregated entry, or null if no points were added.</summary>
    public TopEntry? ToEntry(string nodeId) => _count == 0 ? null : new TopEntry
    {
        NodeId = nodeId,
        Mean = _sum / _count,
        Min = _min,
        Max = _max,
        Last = _last,
        MaxMs = _maxTimeMs,
    };
}
