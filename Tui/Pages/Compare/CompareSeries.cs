namespace ClusterMonitor.Tui;

internal sealed class CompareSeries
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly ChartSeries _series = new();
    private (string Range, long? AtMs) _of = ("", null);

    public string Unit { get; private set; } = "";

    /// <summary>An answer has come, if only that the node has no such metric.</summary>
    public bool Loaded => _series.Loaded;

    public SeedRequest Question(string nodeId, MetricChoice metric, ChartRange range, long? atMs, long endMs)
    {
        var query = range.Query(nodeId, metric.Selector(), endMs);
        return new SeedRequest($"compare {nodeId} {metric.Text} {range.Name} {atMs}", query, answer => Take(range, atMs, answer))
        {
            Every = atMs is null ? Every : null,
            Patience = Patience,
            Lane = $"compare {nodeId}",
        };
    }

    public void Sample(Span<double> columns, TimeSpan span, long endMs) => _series.Sample(columns, span, endMs);

    public void Append(FleetRow row, SummaryColumn column, ChartRange range)
    {
        if (_series.Loaded && row.HasNumbers && row.Vitals.TimeMs > _series.NewestMs)
        {
            _series.Append(row.Vitals.TimeMs, column.Get(row.Vitals), range.Span);
        }
    }

    private void Take(ChartRange range, long? atMs, object answer)
    {
        if (answer is RequestFailed)
        {
            return;
        }

        if (_of != (range.Name, atMs))
        {
            _of = (range.Name, atMs);
            _series.Reset(range.Step);
        }

        var series = answer is HistoryAnswer { Series: [var first, ..] } ? first : new HistorySeries();
        Unit = series.Unit.Length > 0 ? series.Unit : Unit;
        _series.Load(series, thenLive: atMs is null);
    }
}
