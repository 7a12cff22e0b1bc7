namespace ClusterMonitor.Client;

/// <summary>The questions to the seed's history that fill the tables of a node as of an instant. Pure.</summary>
internal static class HistoryRequests
{
    /// <summary>Series that a seed answers at once.</summary>
    public const int MostSeries = 60;

    /// <summary>A sample this much older than the instant is no evidence for it.</summary>
    private const long FreshMs = 10_000;

    private const string Cpu = "system.cpu.utilization";

    private static readonly string[] Shown =
    [
        "system.filesystem.utilization", "system.filesystem.usage", "system.filesystem.limit", "system.network.io",
        "system.network.errors", "system.network.dropped",
        "system.disk.io", "system.disk.io_time", "hw.temperature", "hw.status", "hw.fan.speed", "hw.power", "hw.battery.charge",
        "hw.gpu.utilization", "hw.gpu.memory.usage", "hw.gpu.memory.limit", "hw.physical_disk.endurance_utilization",
    ];

    /// <summary>The metrics that the tables show, of those that the node has; a core only by its total.</summary>
    public static IReadOnlyList<MetricDescriptorProto> Metrics(IEnumerable<MetricDescriptorProto> all)
    {
        var shown = new List<MetricDescriptorProto>();
        var cores = new HashSet<string>(StringComparer.Ordinal);
        foreach (var metric in all)
        {
            if (Shown.Contains(metric.Name))
            {
                shown.Add(metric);
            }
            else if (metric.Name == Cpu && metric.Attributes.FirstOrDefault(a => a.Key == "cpu") is { } core && cores.Add(core.Value))
            {
                var whole = new MetricDescriptorProto { Name = Cpu };
                whole.Attributes.Add(core.Clone());
                shown.Add(whole);
            }
        }

        return shown;
    }

    /// <summary>A query for the values of some metrics at an instant.</summary>
    public static HistoryQuery Values(string nodeId, IEnumerable<MetricDescriptorProto> metrics, long atMs)
    {
        var query = new HistoryQuery { Node = nodeId, FromMs = atMs - FreshMs, ToMs = atMs + 1000, StepMs = 1000 };
        foreach (var metric in metrics)
        {
            var selector = new MetricSelector { Metric = metric.Name };
            foreach (var attribute in metric.Attributes)
            {
                selector.Attributes[attribute.Key] = attribute.Value;
            }

            query.Selectors.Add(selector);
        }

        return query;
    }

    /// <summary>The metrics with their last values out of the answers; NaN for a gap, and for what was refused.</summary>
    public static NodeDetail Detail(IReadOnlyList<MetricDescriptorProto> metrics, IReadOnlyList<object> answers)
    {
        var detail = new NodeDetail();
        detail.Metrics.Add(metrics);
        for (var part = 0; part < answers.Count; part++)
        {
            var series = (answers[part] as HistoryAnswer)?.Series;
            var count = Math.Min(MostSeries, metrics.Count - (part * MostSeries));
            for (var i = 0; i < count; i++)
            {
                detail.Current.Add(series is not null && i < series.Count && series[i].Avg.Count > 0 ? series[i].Avg[^1] : double.NaN);
            }
        }

        return detail;
    }
}
