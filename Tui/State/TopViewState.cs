using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.State;

internal readonly record struct TopSelection(MetricSelection Metric, ChartRange Range, TopBy Aggregation, bool LowestFirst, long? AtMs)
{
    /// <summary>The maximum number of entries to request, which is more than a user is likely to scroll through.</summary>
    private const int MaxEntries = 200;

    public TopQuery CreateQuery(long nowMs)
    {
        var endMs = AtMs ?? nowMs;
        return new TopQuery
        {
            Selector = Metric.GetSelector(),
            FromMs = endMs - (long)Range.Span.TotalMilliseconds,
            ToMs = endMs + 1,
            Count = MaxEntries,
            By = Aggregation,
            Lowest = LowestFirst,
        };
    }
}

internal sealed class TopViewState
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(60);

    private int _rangeIndex = 2;
    private int _aggregationIndex;

    public MetricSelection Metric { get; set; } = MetricSelection.FromColumn(SummaryColumn.All[0]);
    public ChartRange Range => ChartRange.All[_rangeIndex];
    public TopBy Aggregation => TopAggregations.All[_aggregationIndex];
    public bool LowestFirst { get; private set; }
    public TopResponse? Response { get; private set; }
    public TopSelection ResponseSelection { get; private set; }
    public string FormatUnit { get; private set; } = "";
    public string Error { get; private set; } = "";
    public RowList<TopEntry> Entries { get; } = new(static (a, b) => a.NodeId == b.NodeId && a.Attributes.Equals(b.Attributes))
    {
        PinsFirstRow = true,
    };

    public TopSelection GetSelection(long? atMs) => new(Metric, Range, Aggregation, LowestFirst, atMs);

    /// <summary>
    /// Creates the ranking request. When the selection changes, the new request is sent immediately, because the seed discards the
    /// superseded query.
    /// </summary>
    public SeedRequest CreateRequest(long? atMs, long nowMs)
    {
        var selection = GetSelection(atMs);
        return new SeedRequest(
            $"top {selection.Metric.Text} {selection.Range.Name} {TopAggregations.GetName(selection.Aggregation)} {selection.LowestFirst} "
                + $"{atMs}",
            selection.CreateQuery(nowMs),
            response =>
            {
                if (response is TopResponse top)
                {
                    Apply(selection, top);
                }
                else if (selection == GetSelection(atMs))
                {
                    SetError(response is QueryRefused refused ? refused.Text : "no response from the seed; try a shorter time range");
                }
            })
        { Interval = atMs is null ? PollInterval : null, Timeout = RequestTimeout, IsThrottled = true };
    }

    public void CycleMetric(int offset)
    {
        var index = Metric.Column is { } column ? SummaryColumn.All.ToList().IndexOf(column) : offset > 0 ? -1 : 0;
        Metric = MetricSelection.FromColumn(SummaryColumn.All[(index + offset + SummaryColumn.All.Count) % SummaryColumn.All.Count]);
    }

    public void CycleAggregation() => _aggregationIndex = (_aggregationIndex + 1) % TopAggregations.All.Length;

    public void Zoom(int offset) => ZoomTo(_rangeIndex + offset);

    public void ZoomTo(int index) => _rangeIndex = Math.Clamp(index, 0, ChartRange.All.Count - 1);

    public void Reverse() => LowestFirst = !LowestFirst;

    public void Apply(TopSelection selection, TopResponse response)
    {
        if (selection with { AtMs = null } != ResponseSelection with { AtMs = null })
        {
            Entries.Select(0);
        }

        ResponseSelection = selection;
        Response = response;
        FormatUnit = KnownMetric.GetFormatUnit(selection.Metric.GetSelector().Metric, response.Unit);
        Error = "";
        Entries.SetRows(response.Entries);
    }

    public void SetError(string error) => Error = error;
}
