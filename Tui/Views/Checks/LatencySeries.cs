using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Views.Checks;

internal sealed class LatencySeries
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly ChartSeries _series = new();
    private (string Range, long? AtMs) _loadedWindow = ("", null);

    /// <summary>Gets whether a response has been received, even if the node does not report the metric.</summary>
    public bool IsLoaded => _series.IsLoaded;

    public SeedRequest CreateRequest(string nodeId, MetricSelection metric, ChartRange range, long? atMs, long endMs)
    {
        var query = range.CreateQuery(nodeId, metric.GetSelector(), endMs);
        return new SeedRequest(
            $"latency {nodeId} {metric.Text} {range.Name} {atMs}", query, response => HandleResponse(range, atMs, response))
        {
            Interval = atMs is null ? PollInterval : null,
            Timeout = RequestTimeout,
            QueueName = $"latency {nodeId}",
        };
    }

    public void Resample(Span<double> columns, TimeSpan span, long endMs) => _series.Resample(columns, span, endMs);

    private void HandleResponse(ChartRange range, long? atMs, object response)
    {
        if (response is RequestFailed)
        {
            return;
        }

        if (_loadedWindow != (range.Name, atMs))
        {
            _loadedWindow = (range.Name, atMs);
            _series.Reset(range.Step);
        }

        var series = response is HistoryResponse { Series: [var first, ..] } ? first : new HistorySeries();
        _series.Load(series, keepLivePoints: atMs is null);
    }
}
