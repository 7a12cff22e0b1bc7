using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.State;

internal sealed record PoolChart(MetricDescriptorProto Metric, string Title, ChartSeries Series)
{
    public MetricSelector CreateSelector() =>
        new() { Metric = Metric.Name, Attributes = { Metric.Attributes.ToDictionary(a => a.Key, a => a.Value) } };
}

/// <summary>The usage history of the fullest ZFS pools, thin pools and btrfs metadata of a node.</summary>
internal sealed class PoolCharts
{
    private const int MaxChartsPerMetric = 4;

    public IReadOnlyList<PoolChart> Charts { get; private set; } = [];

    public void Clear() => Charts = [];

    /// <summary>Selects the series to chart. Series that were already selected keep their history.</summary>
    public void Update(NodeDetail detail, ChartRange range, bool isLive)
    {
        var fullest = detail.Metrics.Zip(detail.Current, (metric, value) => (Metric: metric, Value: value, Title: GetTitle(metric)))
            .Where(series => series.Title.Length > 0)
            .GroupBy(series => series.Metric.Name, StringComparer.Ordinal)
            .SelectMany(group => group.OrderByDescending(series => series.Value).Take(MaxChartsPerMetric));
        List<PoolChart> charts = [];
        foreach (var (metric, value, title) in fullest.OrderBy(series => series.Title, NaturalOrder.Comparer))
        {
            var chart = Charts.FirstOrDefault(candidate => candidate.Metric.Equals(metric));
            if (chart is null)
            {
                chart = new PoolChart(metric, title, new ChartSeries());
                chart.Series.Reset(range.Step);
            }

            if (isLive)
            {
                chart.Series.Append(detail.Node?.Summary?.TimeMs ?? 0, value, range.Span);
            }

            charts.Add(chart);
        }

        Charts = charts;
    }

    /// <summary>Returns an empty string for other metrics. The resource comes first, because a long title is truncated.</summary>
    private static string GetTitle(MetricDescriptorProto metric)
    {
        return metric.Name switch
        {
            "hw.pool.utilization" => $"pool {GetAttribute("device")}",
            "hw.thin_pool.utilization" => $"{GetAttribute("resource")} {GetAttribute("device")}",
            "system.filesystem.metadata.utilization" => $"metadata {GetAttribute("mountpoint")}",
            _ => "",
        };

        string? GetAttribute(string key) => metric.Attributes.FirstOrDefault(a => a.Key == key)?.Value;
    }
}
