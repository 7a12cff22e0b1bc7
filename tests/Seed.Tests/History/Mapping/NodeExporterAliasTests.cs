using System.Diagnostics;
using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.History.Mapping;

public sealed partial class NodeExporterAliasTests
{
    private static readonly SeriesTarget Target = new("id", "web-1", []);

    [Fact]
    public void Reference_lists_every_alias() => Assert.Equal(
        NodeExporterAliases.Names.Order(StringComparer.Ordinal),
        MarkdownDocument.Load("docs/reference/node-exporter.md").Text.Split("## Differences")[0].Split('\n')
            .Where(line => line.StartsWith("| `node_", StringComparison.Ordinal))
            .SelectMany(line => AliasRegex().Matches(line.Split('|')[1])).Select(m => m.Value).Order(StringComparer.Ordinal));

    [Fact]
    public void The_chip_of_an_NVMe_disk_has_the_name_of_its_driver()
    {
        var sensor = MetricDescriptor.Of("hw.temperature", "Cel", MetricKind.Gauge, -3, ("sensor", "nvme1 Composite"));
        var map = SeriesMap.ForSchema(new MetricSchema([sensor]));

        var labels = Assert.Single(map.Find("node_hwmon_chip_names")).Labels;

        Assert.Equal(("nvme1", "nvme"), (labels["chip"], labels["chip_name"]));
    }

    [Theory]
    [InlineData("node_memory_SwapTotal_bytes", "", 0)]
    [InlineData("node_time_seconds", "", 1_700_000_000)]
    [InlineData("node_filesystem_free_bytes", "fstype=ext4 mountpoint=/", 12)]
    [InlineData("node_hwmon_temp_celsius", "chip=coretemp sensor=Core 0", 50)]
    [InlineData("node_hwmon_chip_names", "chip=coretemp chip_name=coretemp", 1)]
    [InlineData("node_systemd_unit_state", "name=cron.service state=failed", 1)]
    [InlineData("node_edac_correctable_errors_total", "controller=0", 3)]
    [InlineData("node_uname_info", "nodename=web-1 sysname=Linux", 1)]
    public void Alias_has_the_labels_of_node_exporter(string name, string labels, double value)
    {
        (MetricDescriptor Metric, long Value)[] columns =
        [
            (Gauge("system.memory.limit"), 100), (Gauge("system.uptime"), 60), (Gauge("system.linux.threads"), 90),
            (Gauge("system.paging.usage", ("state", "used")), MetricValue.Missing),
            (Gauge("system.paging.usage", ("state", "free")), MetricValue.Missing),
            (Gauge("system.filesystem.usage", ("mountpoint", "/"), ("type", "ext4"), ("state", "used")), 88),
            (Gauge("system.filesystem.usage", ("mountpoint", "/"), ("type", "ext4"), ("state", "free")), 7),
            (Gauge("system.filesystem.usage", ("mountpoint", "/"), ("type", "ext4"), ("state", "reserved")), 5),
            (Gauge("hw.temperature", ("sensor", "coretemp Core 0")), 50), (Gauge("systemd.unit.failed", ("unit", "cron.service")), 1),
            (Gauge("system.linux.edac.errors", ("controller", "0"), ("type", "correctable")), 3),
        ];
        var map = SeriesMap.ForSchema(new MetricSchema(columns.Select(c => c.Metric)));

        var series = Assert.Single(map.Find(name));

        var own = Target.GetLabels(series).Pairs.Where(p => p.Key != LabelSet.NameLabel && !SeriesNames.IsTargetLabel(p.Key)).ToList();
        Assert.Equal(labels, string.Join(' ', own.Select(p => $"{p.Key}={p.Value}")));
        Assert.True(Target.Matches(series, [.. own.Select(p => new LabelMatcher(p.Key, MatchOperator.Equal, p.Value))]));
        Assert.Equal(value, series.GetValue(new Sample(1_700_000_000_000, [.. columns.Select(c => c.Value)], []), null));

        static MetricDescriptor Gauge(string name, params (string, string)[] attributes) =>
            MetricDescriptor.Of(name, "", MetricKind.Gauge, 0, attributes);
    }

    /// <summary>Both programs read the same copy of /proc, so their values must be equal even on a busy machine.</summary>
    [FactRequires("prometheus-node-exporter")]
    public async Task Aliases_have_the_values_of_the_real_node_exporter()
    {
        using var folder = new TemporaryFolder();
        var proc = folder.File("proc");
        string[] files =
        [
            "stat", "loadavg", "meminfo", "vmstat", "diskstats", "net/dev", "pressure/cpu", "pressure/io", "pressure/memory",
            "sys/fs/file-nr", "sys/net/netfilter/nf_conntrack_count", "sys/net/netfilter/nf_conntrack_max",
            "net/snmp", "net/snmp6", "net/netstat", "net/sockstat",
        ];
        foreach (var file in files.Where(f => KernelFile.ReadTextOrNull($"/proc/{f}") is not null))
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{proc}/{file}")!);
            File.WriteAllText($"{proc}/{file}", File.ReadAllText($"/proc/{file}"));
        }

        var network = new NetDevCollector(proc, "/sys");
        using var collectors = new CollectorSet(
            [
                new StatCollector(proc), new LoadavgCollector(proc), new MeminfoCollector(proc), new VmstatCollector(proc),
                new DiskstatsCollector(proc, "/sys"), network, new NetClassCollector("/sys", network.Devices), new PressureCollector(proc),
                new KernelTableCollector(proc), new TimexCollector(),
                new FilesystemCollector("", new("", TimeProvider.System), new(), new ManualTimeProvider(DateTimeOffset.UnixEpoch)),
                new NetstatCollector(proc),
            ],
            TimeProvider.System,
            Assert.Fail);
        var (schema, values, _) = collectors.Collect();
        var expected = await ScrapeNodeExporterAsync(proc);

        var compared = 0;
        foreach (var series in NodeExporterAliases.Names.SelectMany(SeriesMap.ForSchema(schema).Find))
        {
            var value = series.GetValue(new Sample(0, values, []), null);
            var labels = series.Labels.Pairs.Where(p => p.Key is not (LabelSet.NameLabel or "job")).Select(p => $"{p.Key}=\"{p.Value}\"");
            if (double.IsNaN(value) || series.Name is "node_uname_info" or "node_processes_threads"
                || series.Labels["mountpoint"] is not ("" or "/"))
            {
                continue;
            }

            var line = Assert.Single(expected[series.Name], l => labels.All(label => l.Contains(label, StringComparison.Ordinal)));
            if (!UncopiedValueRegex().IsMatch(series.Name))
            {
                var exported = double.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture);
                Assert.True(Math.Abs(value - exported) <= Math.Abs(exported) * 1e-9, $"{line}, but the alias is {value}");
                compared++;
            }
        }

        Assert.InRange(compared, 25, int.MaxValue);
    }

    private static async Task<ILookup<string, string>> ScrapeNodeExporterAsync(string proc)
    {
        // The file system collector needs the real mount table.
        Directory.CreateSymbolicLink($"{proc}/1", "/proc/self");
        Directory.CreateSymbolicLink($"{proc}/self", "/proc/self");
        var collectors = "stat loadavg meminfo vmstat diskstats netdev netclass pressure filefd conntrack timex filesystem".Split(' ');
        string[] arguments =
        [
            "--web.listen-address=127.0.0.1:0", $"--path.procfs={proc}", "--collector.disable-defaults", "--no-collector.netdev.netlink",
            "--collector.filesystem.fs-types-exclude=^$", "--collector.diskstats.device-exclude=^$", "--collector.netstat",
            "--collector.sockstat",
            .. collectors.Select(c => $"--collector.{c}"),
        ];
        using var exporter = Process.Start(new ProcessStartInfo("prometheus-node-exporter", arguments) { RedirectStandardError = true })!;
        try
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            Match address;
            do
            {
                var line = await exporter.StandardError.ReadLineAsync(timeout.Token);
                Assert.NotNull(line);
                address = AddressRegex().Match(line);
            }
            while (!address.Success);

            using var client = new HttpClient();
            var text = await client.GetStringAsync(new Uri($"http://{address.Value}/metrics"), timeout.Token);
            return text.Split('\n').ToLookup(line => line.Split('{', ' ')[0], StringComparer.Ordinal);
        }
        finally
        {
            exporter.Kill();
        }
    }

    [GeneratedRegex(@"node_\w+")]
    private static partial Regex AliasRegex();

    [GeneratedRegex(@"127\.0\.0\.1:[1-9]\d+")]
    private static partial Regex AddressRegex();

    // These values come from system calls and can change between the two readings.
    [GeneratedRegex("^node_(timex_|filesystem_(avail|free|files))")]
    private static partial Regex UncopiedValueRegex();
}
