using static ClusterMonitor.Messages.AvailabilityState;
using static ClusterMonitor.Seed.Web.Charts.ChartSeriesFinder;

namespace ClusterMonitor.Seed.Web.Charts;

/// <summary>Builds the charts for the node page from the series that the node reports.</summary>
internal sealed class NodeChartBuilder(NodeDetail detail)
{
    /// <summary>Limited by the size of the color palette.</summary>
    private const int MaxSeries = 8;

    private const int MaxOverviewSeries = 4;
    private const string FilesystemRule = "filesystem-nearly-full";
    private const string MetadataRule = "filesystem-metadata-nearly-full";
    private const string ZfsPoolRule = "zfs-pool-nearly-full";
    private const string ThinPoolRule = "thin-pool-nearly-full";

    private static readonly string[] CpuModes = ["user", "system", "iowait", "steal", "nice", "irq", "softirq"];
    private static readonly int[] LoadMinutes = [1, 5, 15];
    private static readonly (string, string)[] DiskDirections = [("read", "read"), ("write", "write")];
    private static readonly (string, string)[] NetworkDirections = [("receive", "received"), ("transmit", "sent")];
    private static readonly (string, string)[] UsedAndFree = [("used", "used"), ("free", "free")];

    /// <summary>Used after a seed restart, when a node has history but no current series until its next report.</summary>
    private static readonly (string Metric, string Key, string Value)[] DefaultSeries =
    [
        (MetricStates.CpuMetric, "state", "user"), (MetricStates.CpuMetric, "state", "system"), ("system.memory.usage", "state", "used"),
        ("system.filesystem.utilization", "mountpoint", "/"), ("system.disk.io", "direction", "read"),
        ("system.disk.io", "direction", "write"), ("system.network.io", "direction", "receive"),
        ("system.network.io", "direction", "transmit"),
    ];

    private readonly ChartSeriesFinder _finder = new(detail);

    public IEnumerable<NodeChartDto> GetOverviewCharts()
    {
        var node = FleetRow.From(detail.Node);
        var isSampleExpected = node.State is AvailabilityUp or AvailabilitySuspect or AvailabilityJoining;
        var hasSeries = detail.Metrics.Count > 0;
        var finder = hasSeries || isSampleExpected ? _finder : new ChartSeriesFinder(CreateDefaultSeries());
        var (cores, memory) = (node.Identity.Cores, node.Identity.MemoryBytes);
        var hasSwap = finder.Index.FindAll("system.paging.usage").Any(series => series.Value > 0);
        var cpu = finder.SplitBy(MetricStates.CpuMetric, "state", CpuModes.Select(mode => (mode, mode)));
        var memorySize = Quantity.Format(memory, "By") + (hasSwap || !hasSeries ? "" : " · no swap");
        var memoryUsage = finder.SplitBy(
            "system.memory.usage", "state", [("used", "used"), ("huge_pages", "huge pages"), ("cached", "cache"), ("buffers", "buffers")]);
        var load =
            from minutes in LoadMinutes
            let metric = $"system.cpu.load_average.{minutes}m"
            where finder.Index.FindAll(metric).Any()
            select finder.Create($"{minutes} min", metric);
        var pressure = finder.SplitBy(
            "system.linux.psi.time", "resource", [("cpu", "CPU"), ("memory", "memory"), ("io", "I/O")], ("type", "some"));
        var swap = hasSwap ? finder.SplitBy("system.paging.usage", "state", UsedAndFree) : [];
        return WithoutEmpty(
        [
            new("CPU", cores > 0 ? Quantity.FormatCount(cores, "core") : "", cpu, MetricStates.CpuMetric) { Stacked = true, Max = 1 },
            new("Memory", memorySize, memoryUsage, "system.memory.utilization") { Stacked = true, Max = memory },
            new("Disk I/O", "all disks", finder.SplitBy("system.disk.io", "direction", DiskDirections), "system.disk.io"),
            GetFullest("File systems", "system.filesystem.utilization", FilesystemRule, "mountpoint"),
            GetFullest("ZFS pools", "hw.pool.utilization", ZfsPoolRule, "device"),
            GetFullest("Thin pools", "hw.thin_pool.utilization", ThinPoolRule, "device", "resource"),
            GetFullest("btrfs metadata", "system.filesystem.metadata.utilization", MetadataRule, "mountpoint"),
            new("Network", "all interfaces", finder.SplitBy("system.network.io", "direction", NetworkDirections), "system.network.io"),
            new("Load average", "", [.. load], "system.cpu.load_average.5m")
            {
                ReferenceLine = new ChartLineDto(cores, Quantity.FormatCount(cores, "core")),
            },
            new("Pressure", "time stalled", pressure, "system.linux.psi.time{type=some}"),
            new("Swap", "", swap, "system.paging.utilization") { Stacked = true },
            GetHighest("Temperature", "hw.temperature", "hottest", ["sensor"]),
        ]);

        NodeChartDto GetFullest(string title, string metric, string rule, params string[] keys) =>
            GetHighest(title, metric, "fullest", keys) with { Max = 1, DefaultRule = rule };

        NodeChartDto GetHighest(string title, string metric, string superlative, string[] keys)
        {
            var all = finder.Index.FindAll(metric).ToList();
            var highest = finder.TakeHighest(all, MaxOverviewSeries, series => string.Join(' ', keys.Select(series.GetAttribute)));
            var subtitle = all.Count > highest.Count ? $"{highest.Count} {superlative} of {all.Count}" : "";
            return new NodeChartDto(title, subtitle, highest, metric);
        }
    }

    public IEnumerable<NodeChartDto> GetStorageCharts() => WithoutEmpty(
    [
        .. _finder.Index.FindAll("system.filesystem.utilization")
            .OrderBy(series => series.GetAttribute("mountpoint") ?? "", NaturalOrder.Comparer)
            .SelectMany(GetFilesystemCharts),
        .. GetDevices("hw.pool.").Select(pool => GetRatioChart(pool, "ZFS pool", "hw.pool.utilization", "device", "used", ZfsPoolRule)),
        .. GetDevices("hw.thin_pool.").Select(pool =>
            GetDeviceChart(pool, "thin pool", "hw.thin_pool.utilization", [("data", "data"), ("metadata", "metadata")], "resource") with
            {
                Max = 1,
                DefaultRule = ThinPoolRule,
            }),
        .. GetDevices("system.disk.").SelectMany<string, NodeChartDto>(disk =>
        [
            GetDeviceChart(disk, "throughput", "system.disk.io", DiskDirections),
            GetDeviceChart(disk, "operations", "system.disk.operations", DiskDirections),
            GetRatioChart(disk, "utilization", "system.disk.io_time", "device", "busy", rule: null),
        ]),
    ]);

    public IEnumerable<NodeChartDto> GetNetworkCharts() => WithoutEmpty(GetDevices("system.network.").SelectMany(GetInterfaceCharts));

    /// <summary>Returns a chart of the series that match a selector. Its history is queried even if no current series matches.</summary>
    public NodeChartDto GetAddedChart(string selector)
    {
        var (metric, attributes) = ParseSelector(selector);
        var all = _finder.Index.FindAll(metric, attributes).ToList();
        var exact = all.FindAll(series => attributes.Length > 0 && FormatSelector(metric, GetAttributes(series)) == selector);
        var matches = exact.Count > 0 ? exact : all;
        var series = matches.Count > 0 ? _finder.TakeHighest(matches, MaxSeries, GetName) : [new(selector, selector, metric, [])];
        return new NodeChartDto(metric, matches.Count > MaxSeries ? $"{MaxSeries} highest of {matches.Count}" : "", series, selector)
        {
            AddedAs = selector,
        };

        // If multiple series match, name them by the attribute values that differ.
        string GetName(NodeSeries series)
        {
            var values = matches.Count == 1
                ? series.Metric.Attributes.Select(a => a.Value).Distinct()
                : series.Metric.Attributes.Where(a => matches.Exists(other => other.GetAttribute(a.Key) != a.Value)).Select(a => a.Value);
            return string.Join(' ', values) is { Length: > 0 } name ? name : "value";
        }
    }

    private static (string Metric, (string Key, string Value)[] Attributes) ParseSelector(string text)
    {
        try
        {
            var selector = MetricSelectors.Parse(text, []);
            return (selector.Metric, [.. selector.Attributes.Select(a => (a.Key, a.Value))]);
        }
        catch (UsageError)
        {
            // Keep the chart, so that it shows the error of its query and the user can remove it.
            return (text, []);
        }
    }

    private static IEnumerable<NodeChartDto> WithoutEmpty(IEnumerable<NodeChartDto> charts) =>
        charts.Where(chart => chart.Series.Count > 0);

    private static NodeDetail CreateDefaultSeries() => new()
    {
        Metrics =
        {
            DefaultSeries.Select(
                series => MetricSchema.ToProto(MetricDescriptor.Of(series.Metric, "", MetricKind.Gauge, 0, (series.Key, series.Value)))),
        },
        Current = { DefaultSeries.Select(_ => double.NaN) },
    };

    private IEnumerable<string> GetDevices(string metricPrefix) => _finder.Index.All
        .Where(series => series.Metric.Name.StartsWith(metricPrefix, StringComparison.Ordinal))
        .Select(series => series.GetAttribute("device"))
        .OfType<string>()
        .Distinct()
        .Order(NaturalOrder.Comparer);

    private IEnumerable<NodeChartDto> GetFilesystemCharts(NodeSeries filesystem)
    {
        var (mount, device) = (filesystem.GetAttribute("mountpoint") ?? "", filesystem.GetAttribute("device"));
        var space = _finder.SplitBy("system.filesystem.usage", "state", UsedAndFree, GetAttributes(filesystem));
        var ruleMetric = FormatSelector(filesystem.Metric.Name, ("mountpoint", mount));
        return
        [
            new(mount, $"{device} · {filesystem.GetAttribute("type")}", space, ruleMetric) { Stacked = true, DefaultRule = FilesystemRule },
            GetRatioChart(mount, $"{device} · inodes", DiskResource.Inodes.Metric, "mountpoint", "used", "filesystem-inodes-nearly-full"),
            GetRatioChart(mount, $"{device} · metadata", DiskResource.Metadata.Metric, "mountpoint", "used", MetadataRule),
        ];
    }

    private IEnumerable<NodeChartDto> GetInterfaceCharts(string device)
    {
        var errors = GetDeviceChart(
            device, "errors and drops", "system.network.errors", [("receive", "errors in"), ("transmit", "errors out")]);
        var drops = _finder.SplitBy(
            "system.network.dropped", "direction", [("receive", "drops in"), ("transmit", "drops out")], ("device", device));
        return
        [
            GetDeviceChart(device, "throughput", "system.network.io", NetworkDirections),
            GetDeviceChart(device, "packets", "system.network.packets", NetworkDirections),
            errors with { Series = [.. errors.Series, .. drops] },
        ];
    }

    private NodeChartDto GetDeviceChart(
        string device, string subtitle, string metric, (string, string)[] names, string key = "direction") =>
        new(device, subtitle, _finder.SplitBy(metric, key, names, ("device", device)), FormatSelector(metric, ("device", device)));

    private NodeChartDto GetRatioChart(string subject, string subtitle, string metric, string key, string seriesName, string? rule) =>
        new(subject, subtitle, _finder.SplitBy(metric, key, [(subject, seriesName)]), FormatSelector(metric, (key, subject)))
        {
            Max = 1,
            DefaultRule = rule,
        };
}
