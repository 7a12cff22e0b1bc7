using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>The latest samples of a node, and its series that query rules read. All times are Unix milliseconds.</summary>
internal sealed class LiveNode(QueryNode info)
{
    /// <summary>How long a sample remains current, as in queries over the history.</summary>
    public const long LookbackMs = 15_000;

    private readonly bool _isDevice = DeviceNode.IsDeviceId(info.Target.NodeId);
    private readonly Dictionary<LabelSet, LabelSet> _labels = [];
    private NodeSampleReceived? _latest;
    private Sample? _previous;

    public QueryNode Info { get; set; } = info;

    public string Id => Info.Target.NodeId;

    public MetricSchema Schema => _latest?.Schema ?? MetricSchema.Empty;

    /// <summary>Updates the windows of the node's series. It must be flushed before they are read or filled.</summary>
    public WindowWriter Windows { get; } = new();

    /// <summary>The series of the node's own availability that have a window, which is also updated while the node is down.</summary>
    public List<LiveSeries> UpSeries { get; } = [];

    /// <summary>Whether two samples have arrived, which a rate requires.</summary>
    public bool HasReported { get; private set; }

    public long ReceivedAtMs => _latest?.ReceivedAtMs ?? 0;

    /// <summary>The time at which samples resumed after an interruption, or 0.</summary>
    public long ResumedAtMs { get; private set; }

    public bool IsCurrent(long nowMs) =>
        _latest is not null && (nowMs - ReceivedAtMs <= LookbackMs || (_isDevice && Info.IsReporting is true));

    /// <summary>Makes a sample the current one. Returns true if the schema has changed.</summary>
    public bool Receive(NodeSampleReceived sampled, bool isStarting)
    {
        var hasNewSchema = sampled.Schema.Hash != Schema.Hash;
        var wasInterrupted = _latest is null ? isStarting : !_isDevice && sampled.ReceivedAtMs - ReceivedAtMs > LookbackMs;
        ResumedAtMs = wasInterrupted ? sampled.ReceivedAtMs : ResumedAtMs;
        HasReported |= _latest is not null;
        _previous = hasNewSchema || sampled.Incarnation != _latest?.Incarnation ? null : _latest.Sample;
        _latest = sampled;
        return hasNewSchema;
    }

    /// <summary>Returns the value of a series in the latest sample, or NaN if it has none.</summary>
    public double GetValue(LiveSeries series) => series.Source switch
    {
        { IsNodeUp: true } => Info.IsReporting is { } isUp ? isUp ? 1 : 0 : double.NaN,
        { } source when _latest is not null =>
            series.IsRate ? source.GetRate(_latest.Sample, _previous) : source.GetValue(_latest.Sample, _previous),
        _ => double.NaN,
    };

    /// <summary>Returns whether a series has no value because its object is gone, rather than because it cannot be read.</summary>
    public bool HasEnded(LiveSeries series, long nowMs) => nowMs - series.LastValueMs >= RuleEvaluator.StaleTimeoutMs && IsCurrent(nowMs)
        && (series.Source is null
            || (series.Source.Source is { } metric && MissingSeries.GetReason(metric, _latest!)
                is MissingReason.NotScraped or MissingReason.Stopped));

    /// <summary>Returns the labels of a series. The inputs that select the same series share one instance.</summary>
    public LabelSet GetLabels(MappedSeries series) =>
        _labels.TryGetValue(series.Labels, out var labels) ? labels : _labels[series.Labels] = Info.Target.GetLabels(series);

    public void ClearSeries()
    {
        _labels.Clear();
        Windows.Clear();
        UpSeries.Clear();
    }
}

/// <param name="isRate">Whether the values are the per-second rates of a counter.</param>
/// <param name="window">The recent values, or null for an instant selector.</param>
internal sealed class LiveSeries(LabelSet labels, bool isRate, BucketWindow? window)
{
    public LabelSet Labels => labels;

    public bool IsRate => isRate;

    public BucketWindow? Window => window;

    /// <summary>The series in the node's current schema, or null if it has left the schema.</summary>
    public MappedSeries? Source { get; set; }

    /// <summary>The time of the last known value, or 0 if none has been received.</summary>
    public long LastValueMs { get; set; }
}
