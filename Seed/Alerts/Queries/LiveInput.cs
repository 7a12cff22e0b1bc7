using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>A selector that is served from the live stream. The history only fills its windows at the start and after a gap.</summary>
internal sealed class LiveInput(SeriesSelector selector, long createdMs) : RuleInput(selector)
{
    /// <summary>A window that could not be filled from the history is used once this much of it has been observed.</summary>
    private const double MinObservedFraction = 0.8;

    /// <summary>The time that an agent has to send the samples that it buffered while it was disconnected.</summary>
    private const long LateBlockDelayMs = 45_000;

    /// <summary>Bounds the memory of one history read.</summary>
    private const int MaxSeriesPerRequest = 2_000;

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private bool _isFilled = selector.RangeMs == 0;
    private int _seriesPerRequest = MaxSeriesPerRequest;
    private long _retryAtMs;

    public int SeriesCount { get; private set; }

    /// <summary>The reason why the last history read failed, or null.</summary>
    public string? FillError { get; private set; }

    /// <summary>Selects the series of a node again. Series that remain keep their windows.</summary>
    public void Update(LiveNode node, long nowMs)
    {
        _entries.Remove(node.Id, out var entry);
        var previous = (entry?.Series ?? []).ToDictionary(series => series.Labels);
        SeriesCount -= previous.Count;
        if (Error is not null || !node.Info.Target.MayMatch(Selector.Matchers))
        {
            return;
        }

        List<LiveSeries> current = [];
        foreach (var source in SeriesMap.ForSchema(node.Schema).Select(Selector.Matchers, node.Info.Target))
        {
            var labels = node.GetLabels(source);
            var isRate = Selector.Aggregation is SampleAggregation.Rate or SampleAggregation.LastRate && source.Rate is not null;
            var series = previous.Remove(labels, out var existing) && existing.IsRate == isRate ? existing : CreateSeries(labels, isRate);
            series.Source = source;
            current.Add(series);
            if (series.Window is not null && source.IsNodeUp)
            {
                node.UpSeries.Add(series);
            }
            else if (series.Window is not null)
            {
                node.Windows.Register(series);
            }
        }

        foreach (var removed in previous.Values.Where(series => !HasExpired(series, nowMs)))
        {
            removed.Source = null;
            current.Add(removed);
        }

        if (current.Count > 0)
        {
            entry ??= new Entry(nowMs);
            entry.Series = [.. current];
            _entries.Add(node.Id, entry);
            SeriesCount += current.Count;
        }
    }

    public void Remove(string nodeId) => SeriesCount -= _entries.Remove(nodeId, out var entry) ? entry.Series.Length : 0;

    /// <summary>Releases all series. The nodes must be updated afterwards.</summary>
    public void Disable(string error) => Error = error;

    public override SeriesSet? Read(IReadOnlyList<LiveNode> nodes, long nowMs, List<InputGap> gaps)
    {
        if (!_isFilled && !IsObserved(createdMs, nowMs))
        {
            return null;
        }

        var points = new PointBuffer();
        var result = new List<Series>(Math.Min(SeriesCount, nodes.Count));
        foreach (var node in nodes)
        {
            // The series of a node that has been down since the seed started are not known.
            var isUnknown = _entries.TryGetValue(node.Id, out var entry)
                ? Selector.RangeMs > 0 && entry.ReadAtMs == 0 && !IsObserved(entry.CreatedMs, nowMs)
                : !node.HasReported && node.Info.Target.MayMatch(Selector.Matchers);
            if (isUnknown)
            {
                var lastValueMs = node.Info.IsReporting is true ? nowMs : node.Info.StateSinceMs;
                gaps.Add(new InputGap(node.Id, node.Info.Target.Labels, lastValueMs, nowMs - entry?.CreatedMs < RetryIntervalMs));
                continue;
            }

            node.Windows.Flush();
            foreach (var series in entry?.Series ?? [])
            {
                Read(node, series, nowMs, points, gaps);
                if (points.TakeSeries(series.Labels, series.IsRate) is { } selected)
                {
                    result.Add(selected);
                }
            }
        }

        return new SeriesSet(result) { LookbackMs = long.MaxValue / 2 };
    }

    public override InputRequest? GetRequest(IEnumerable<LiveNode> nodes, long nowMs)
    {
        if (Selector.RangeMs == 0 || nowMs < _retryAtMs)
        {
            return null;
        }

        List<LiveNode> due = [];
        var seriesCount = 0;
        foreach (var node in SeriesCount > 0 ? nodes : [])
        {
            var refillAtMs = node.ResumedAtMs + LateBlockDelayMs;
            if (seriesCount < _seriesPerRequest && _entries.GetValueOrDefault(node.Id) is { } entry
                && nowMs >= entry.RetryAtMs && (entry.ReadAtMs == 0 || (entry.ReadAtMs < refillAtMs && refillAtMs <= nowMs)))
            {
                due.Add(node);
                seriesCount += entry.Series.Length;
            }
        }

        _isFilled |= due.Count == 0;
        return due.Count == 0 ? null : CreateRequest(due, nowMs);
    }

    public override void Apply(InputResponse response, long nowMs)
    {
        FillError = response.Error;
        if (response.Data is null)
        {
            // The read may have exceeded the sample limit or the timeout.
            _seriesPerRequest = Math.Max(1, _seriesPerRequest / 4);
            _retryAtMs = nowMs + RetryIntervalMs;
            return;
        }

        _seriesPerRequest = Math.Min(MaxSeriesPerRequest, _seriesPerRequest + (_seriesPerRequest / 8) + 1);
        var stored = response.Data.Series.DistinctBy(series => series.Labels).ToDictionary(series => series.Labels);
        foreach (var node in response.Request.Nodes)
        {
            if (!_entries.TryGetValue(node.NodeId, out var entry))
            {
                continue;
            }

            if (response.UnreadNodeIds.Contains(node.NodeId))
            {
                entry.RetryAtMs = nowMs + RetryIntervalMs;
                continue;
            }

            entry.ReadAtMs = response.Request.TimeMs;
            foreach (var series in entry.Series)
            {
                if (stored.GetValueOrDefault(series.Labels) is { TimesMs.IsEmpty: false } history && history.IsRate == series.IsRate)
                {
                    series.Window!.Fill(history);
                    series.LastValueMs = Math.Max(series.LastValueMs, history.TimesMs.Span[^1]);
                }
            }
        }
    }

    private static void Read(LiveNode node, LiveSeries series, long nowMs, PointBuffer points, List<InputGap> gaps)
    {
        var isUp = series.Source is { IsNodeUp: true };
        var value = isUp || node.IsCurrent(nowMs) ? node.GetValue(series) : double.NaN;
        series.Window?.Read(nowMs, points);
        if (!double.IsNaN(value))
        {
            series.LastValueMs = isUp ? nowMs : node.ReceivedAtMs;
            if (series.Window is null)
            {
                points.Add(Math.Min(series.LastValueMs, nowMs), value, 1);
            }
        }
        else if (!node.HasEnded(series, nowMs))
        {
            gaps.Add(new InputGap(node.Id, series.Labels, series.LastValueMs));
        }
    }

    private bool IsObserved(long sinceMs, long nowMs) => nowMs - sinceMs >= Selector.RangeMs * MinObservedFraction;

    private bool HasExpired(LiveSeries series, long nowMs) =>
        nowMs - series.LastValueMs > Math.Max(Selector.RangeMs, RuleEvaluator.StaleTimeoutMs);

    /// <summary>The engine computes the rate of a gauge from its values, so they are kept as for any other function of a range.</summary>
    private LiveSeries CreateSeries(LabelSet labels, bool isRate)
    {
        var needsValues = Selector.Aggregation is SampleAggregation.Rate or SampleAggregation.LastRate && !isRate;
        var aggregation = needsValues ? SampleAggregation.Last : Selector.Aggregation;
        return new LiveSeries(labels, isRate, Selector.RangeMs == 0 ? null : new BucketWindow(Selector.RangeMs, aggregation));
    }

    private sealed class Entry(long createdMs)
    {
        public long CreatedMs => createdMs;

        public LiveSeries[] Series { get; set; } = [];

        /// <summary>The time at which the windows were last filled from the history, or 0.</summary>
        public long ReadAtMs { get; set; }

        public long RetryAtMs { get; set; }
    }
}
