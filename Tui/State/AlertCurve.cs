namespace ClusterMonitor.Tui;

internal sealed class AlertCurve
{
    private const int Steps = 240;
    private const long MinuteMs = 60_000;
    private static readonly TimeSpan LeastAround = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MostAround = TimeSpan.FromHours(6);

    private readonly ChartSeries _series = new();
    private string _key = "";

    public string Unit { get; private set; } = "";

    public TimeSpan Span { get; private set; }

    /// <summary>The chart's right edge, Unix milliseconds.</summary>
    public long EndMs { get; private set; }

    /// <summary>The query for the seed; null when the alert has no metric in the history.</summary>
    public static HistoryQuery? Query(AlertInfo alert, long nowMs)
    {
        if (alert.Metric.Length == 0 || alert.NodeId == "seed" || alert.Metric.StartsWith("monitor.", StringComparison.Ordinal))
        {
            return null;
        }

        var overMs = alert.ResolvedMs > 0 ? alert.ResolvedMs : nowMs;
        var around = Math.Clamp((overMs - alert.SinceMs) / 3, (long)LeastAround.TotalMilliseconds, (long)MostAround.TotalMilliseconds);
        var from = alert.SinceMs - around;
        var to = Math.Min(nowMs, overMs + around);
        var step = Math.Max(1, (to - from) / Steps / 1000) * 1000;
        var query = new HistoryQuery
        {
            Node = alert.NodeId,
            FromMs = from,
            ToMs = to,
            StepMs = step > MinuteMs ? step / MinuteMs * MinuteMs : step,
        };
        var selector = new MetricSelector { Metric = alert.Metric };
        selector.Attributes.Add(alert.Attributes);
        query.Selectors.Add(selector);
        return query;
    }

    /// <summary>Whether it is of this alert, and there is something to draw.</summary>
    public bool IsOf(AlertInfo alert) => _series.NewestMs > 0 && _key == AlertListState.KeyOf(alert);

    public void Take(string key, HistoryAnswer answer)
    {
        _key = key;
        _series.Reset(TimeSpan.FromMilliseconds(answer.StepMs));
        if (answer.Series.Count > 0)
        {
            _series.Load(answer.Series[0], thenLive: false);
            Unit = answer.Series[0].Unit;
        }

        Span = TimeSpan.FromMilliseconds(answer.ToMs - answer.FromMs);
        EndMs = answer.ToMs;
    }

    public void Sample(Span<double> columns) => _series.Sample(columns, Span, EndMs);
}
