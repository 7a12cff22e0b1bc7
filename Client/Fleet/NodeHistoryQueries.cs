namespace ClusterMonitor.Client.Fleet;

/// <summary>Builds the history queries that populate a node's tables for a point in time.</summary>
internal static class NodeHistoryQueries
{
    /// <summary>The maximum number of series that the seed returns per query.</summary>
    public const int MaxSeriesPerQuery = 60;

    /// <summary>Samples older than this, relative to the requested time, are considered stale.</summary>
    private const long MaxSampleAgeMs = 10_000;

    private const string CpuMetricName = "system.cpu.utilization";

    private static readonly string[] DisplayedMetrics =
    [
        "system.filesystem.utilization", "system.filesystem.usage", "system.filesystem.limit", "system.network.io",
        "system.network.errors", "system.network.dropped", "system.filesystem.inodes.utilization", "system.filesystem.missing",
        "system.filesystem.error", "system.filesystem.forced_read_only", "system.filesystem.recorded_errors", "system.filesystem.denied",
        "system.disk.io", "system.disk.io_time", "hw.temperature", "hw.status", "hw.fan.speed", "hw.power", "hw.battery.charge",
        "hw.gpu.utilization", "hw.gpu.memory.usage", "hw.gpu.memory.limit", "hw.physical_disk.endurance_utilization",
        "hw.battery.time_left", "hw.ups.utilization", "hw.printer.supply.level", "hw.network.up", "hw.network.bandwidth.limit",
        "hw.printer.status", "hw.pool.utilization", "hw.thin_pool.utilization", "system.filesystem.metadata.utilization",
        "system.filesystem.unmeasured",
    ];

    /// <summary>Selects the metrics that the tables display. Per-core CPU metrics are reduced to one total per core.</summary>
    public static IReadOnlyList<MetricDescriptorProto> SelectMetrics(IEnumerable<MetricDescriptorProto> all)
    {
        var selected = new List<MetricDescriptorProto>();
        var cores = new HashSet<string>(StringComparer.Ordinal);
        foreach (var metric in all)
        {
            if (DisplayedMetrics.Contains(metric.Name))
            {
                selected.Add(metric);
            }
            else if (metric.Name == CpuMetricName && metric.Attributes.FirstOrDefault(a => a.Key == "cpu") is { } core
                && cores.Add(core.Value))
            {
                var coreTotal = new MetricDescriptorProto { Name = CpuMetricName };
                coreTotal.Attributes.Add(core.Clone());
                selected.Add(coreTotal);
            }
        }

        return selected;
    }

    /// <summary>Creates a query for the values of the given metrics at a point in time.</summary>
    public static HistoryQuery CreateValuesQuery(string nodeId, IEnumerable<MetricDescriptorProto> metrics, long atMs)
    {
        var query = new HistoryQuery { Node = nodeId, FromMs = atMs - MaxSampleAgeMs, ToMs = atMs + 1000, StepMs = 1000 };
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

    /// <summary>Pairs each metric with its last value. The value is NaN if there is no data or the query was rejected.</summary>
    public static NodeDetail CreateNodeDetail(IReadOnlyList<MetricDescriptorProto> metrics, IReadOnlyList<object> responses)
    {
        var detail = new NodeDetail();
        detail.Metrics.Add(metrics);
        for (var part = 0; part < responses.Count; part++)
        {
            var series = (responses[part] as HistoryResponse)?.Series;
            var count = Math.Min(MaxSeriesPerQuery, metrics.Count - (part * MaxSeriesPerQuery));
            for (var i = 0; i < count; i++)
            {
                detail.Current.Add(series is not null && i < series.Count && series[i].Avg.Count > 0 ? series[i].Avg[^1] : double.NaN);
            }
        }

        return detail;
    }
}
