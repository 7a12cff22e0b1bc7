using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>A selector that the live stream cannot serve, because it has an offset or its function needs every sample.</summary>
internal sealed class StoredInput(SeriesSelector selector) : RuleInput(selector)
{
    private const long RefreshIntervalMs = 60_000;

    /// <summary>How long the previous data is used while the history cannot be read.</summary>
    private const long MaxAgeMs = 300_000;

    /// <summary>How long a series that is missing from the history is unknown. An outage and a removal cannot be distinguished.</summary>
    private const long MaxPastGapMs = 3_600_000;

    /// <summary>The labels and buffers of a series take as much memory as this many samples.</summary>
    private const int SamplesPerSeries = 16;

    private List<InputGap> _pastGaps = [];
    private InputResponse? _latest;
    private ILookup<string, Series>? _seriesByNode;
    private long _nextReadMs;

    /// <summary>The memory of the retained data, in samples.</summary>
    public long Size { get; private set; }

    public static long GetSize(SeriesSet? data) => data?.Series.Sum(series => (long)series.Values.Length + SamplesPerSeries) ?? 0;

    /// <summary>Returns the instant selector that shows which series of a stored selector have no value now, or null.</summary>
    public static SeriesSelector? GetLiveSelector(SeriesSelector selector) => selector is { EndMs: 0, Aggregation: SampleAggregation.None }
        ? selector with { RangeMs = 0, Aggregation = SampleAggregation.Last }
        : null;

    public override SeriesSet? Read(IReadOnlyList<LiveNode> nodes, long nowMs, List<InputGap> gaps)
    {
        if (_latest?.Data is not { } data)
        {
            return null;
        }

        gaps.AddRange(nodes.Where(n => _latest.UnreadNodeIds.Contains(n.Id)).Select(n => new InputGap(n.Id, n.Info.Target.Labels, nowMs)));

        // The last value is noticed up to one refresh early, and it affects the result for up to one refresh longer.
        var nodeIds = nodes.Select(node => node.Id).ToHashSet(StringComparer.Ordinal);
        gaps.AddRange(_latest.Request.Gaps.Concat(_pastGaps).Where(gap => nodeIds.Contains(gap.NodeId))
            .Select(gap => gap with { LastValueMs = gap.LastValueMs + (2 * RefreshIntervalMs) }));

        // The samples are moved to the current time, because they would otherwise leave the window before the next refresh.
        var ageMs = nowMs - _latest.Request.TimeMs;
        return data with { Series = [.. nodes.SelectMany(node => _seriesByNode![node.Info.Target.Name]).Select(Shift)] };

        Series Shift(Series series) => series with { TimesMs = Array.ConvertAll(series.TimesMs.ToArray(), timeMs => timeMs + ageMs) };
    }

    public override InputRequest? GetRequest(IEnumerable<LiveNode> nodes, long nowMs) =>
        nowMs >= _nextReadMs ? CreateRequest(nodes, nowMs) : null;

    public override void Apply(InputResponse response, long nowMs)
    {
        _nextReadMs = nowMs + (response.Data is null ? RetryIntervalMs : RefreshIntervalMs);
        if (response.Data is not null || _latest is null || nowMs - _latest.Request.TimeMs > MaxAgeMs)
        {
            _pastGaps = Selector.EndMs < 0 && response.Data is not null ? FindPastGaps(response, nowMs) : _pastGaps;
            _latest = response.Data is null ? null : response;
            Size = GetSize(response.Data);
            _seriesByNode = response.Data?.Series.ToLookup(series => series.Labels[SeriesNames.NodeLabel], StringComparer.Ordinal);
            Error = response.Error;
        }
    }

    private bool HasValue(Series series, InputResponse response) => !series.TimesMs.IsEmpty
        && response.Request.Selector.EndMs - series.TimesMs.Span[^1] < (Selector.RangeMs > 0 ? Selector.RangeMs : response.Data!.LookbackMs)
        && !double.IsNaN(series.Values.Span[^1]);

    private List<InputGap> FindPastGaps(InputResponse response, long nowMs)
    {
        var present = response.Data!.Series.Where(series => HasValue(series, response)).Select(series => series.Labels).ToHashSet();
        var previous = (_latest?.Request.Nodes ?? []).SelectMany(node => _seriesByNode![node.Name].Where(s => HasValue(s, _latest!))
            .Select(series => new InputGap(node.NodeId, series.Labels, _latest!.Request.TimeMs)));
        return [.. _pastGaps.Concat(previous).Where(gap => !present.Contains(gap.Labels) && nowMs - gap.LastValueMs < MaxPastGapMs)];
    }
}
