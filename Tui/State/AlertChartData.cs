using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.State;

internal sealed class AlertChartData
{
    private const int TargetPointCount = 240;
    private static readonly TimeSpan MinPadding = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxPadding = TimeSpan.FromHours(6);

    private readonly ChartSeries _series = new();
    private string _alertKey = "";

    public string Unit { get; private set; } = "";

    public TimeSpan Span { get; private set; }

    /// <summary>The time at the right edge of the chart, in Unix milliseconds.</summary>
    public long EndMs { get; private set; }

    /// <summary>Creates the history query for the alert's metric, or returns null if the alert has no stored metric.</summary>
    public static HistoryQuery? CreateQuery(AlertInfo alert, long nowMs)
    {
        if (alert.Metric.Length == 0 || alert.NodeId == "seed" || alert.Metric.StartsWith("monitor.", StringComparison.Ordinal))
        {
            return null;
        }

        var alertEndMs = alert.ResolvedMs > 0 ? alert.ResolvedMs : nowMs;
        var paddingMs = Math.Clamp(
            (alertEndMs - alert.SinceMs) / 3, (long)MinPadding.TotalMilliseconds, (long)MaxPadding.TotalMilliseconds);
        var fromMs = alert.SinceMs - paddingMs;
        var toMs = Math.Min(nowMs, alertEndMs + paddingMs);
        var stepMs = Math.Max(1, (toMs - fromMs) / TargetPointCount / 1000) * 1000;
        var query = new HistoryQuery
        {
            Node = alert.NodeId,
            FromMs = fromMs,
            ToMs = toMs,
            StepMs = stepMs > TimeSpan.MillisecondsPerMinute ? stepMs - (stepMs % TimeSpan.MillisecondsPerMinute) : stepMs,
        };
        var selector = new MetricSelector { Metric = alert.Metric };
        selector.Attributes.Add(alert.Attributes);
        query.Selectors.Add(selector);
        return query;
    }

    /// <summary>Returns true if the loaded series belongs to the given alert and contains data.</summary>
    public bool HasDataFor(AlertInfo alert) => _series.LatestTimestampMs > 0 && _alertKey == AlertListState.GetKey(alert);

    public void Load(string key, HistoryResponse response)
    {
        _alertKey = key;
        _series.Reset(TimeSpan.FromMilliseconds(response.StepMs));
        if (response.Series.Count > 0)
        {
            _series.Load(response.Series[0], keepLivePoints: false);
            Unit = KnownMetric.GetFormatUnit(response.Series[0].Selector?.Metric, response.Series[0].Unit);
        }

        Span = TimeSpan.FromMilliseconds(response.ToMs - response.FromMs);
        EndMs = response.ToMs;
    }

    public void Resample(Span<double> columns) => _series.Resample(columns, Span, EndMs);
}
