using ClusterMonitor.Client.Catalog;
using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes.Volumes;
using ClusterMonitor.NodeAgent.Collectors.Custom;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Windows;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Generates the metric reference and verifies that every collector is documented.</summary>
[LinuxOnly]
public sealed class MetricsReferenceTests : IDisposable
{
    private const string Introduction = """
        The agent's [collectors](collectors.md) report the following metrics, and the seed adds the [`monitor.…` metrics](rules.md). For
        counters, the table lists the unit of the total. Rules and charts use the [per-second rate](collectors.md#counter-rates).

        | Metric | Unit | Kind | Attributes | Collector | Collector on Windows | Description |
        |---|---|---|---|---|---|---|
        """;

    private static readonly LinuxProgramRunner Programs = new("");

    private readonly KernelTree _machine = new();

    [Fact]
    public void The_metric_reference_is_up_to_date()
    {
        var windows = GetWindowsMetrics().ToLookup(m => m.Metric.Name);
        var lines = GetLinuxMetrics()
            .GroupBy(m => m.Metric.Name)
            .Select(m => FormatRow(m.Key, GetSources(m), GetSources(windows[m.Key]), [.. m.Select(s => s.Metric)]))
            .Order(StringComparer.Ordinal);
        ReferencePage.Verify("metrics.md", "Metrics", [Introduction, .. lines]);
    }

    [Fact]
    public void Documentation_has_a_table_entry_for_every_collector()
    {
        var text = MarkdownDocument.Load("docs/reference/collectors.md").Text;
        ICollector[] additionalCollectors =
        [
            CreateCustomMetricsCollector(),
            new JobCollector(new JobRegistry(null, TimeProvider.System, _ => { }), TimeProvider.System),
        ];
        var all = CollectorCatalog.CreateAll(
            new LinuxMachine(_machine.Root, TimeProvider.System), additionalCollectors: additionalCollectors);
        var windows = new WindowsMachine(new RecordedWindows(), Programs, TimeProvider.System).CreateCollectors(new WatchList());
        Assert.All(all.Concat(windows), c => Assert.Contains($"| `{c.Name}` |", text, StringComparison.Ordinal));
    }

    public void Dispose() => _machine.Dispose();

    private static string[] GetSources(IEnumerable<(MetricDescriptor Metric, string Source)> measured) =>
        [.. measured.Select(s => s.Source).Distinct()];

    private static string FormatRow(string name, string[] sources, string[] windows, IReadOnlyList<MetricDescriptor> descriptors)
    {
        var attributes = descriptors.SelectMany(c => c.Attributes.Select(a => a.Key)).Distinct().Order(StringComparer.Ordinal);
        var kind = descriptors[0].Kind == MetricKind.Counter ? "counter" : "gauge";
        return $"| `{name}` | {descriptors[0].Unit} | {kind} | {FormatCodeList(attributes)} | {FormatCodeList(sources)} | "
            + $"{FormatCodeList(windows)} | {KnownMetric.All[name].Description} |";

        static string FormatCodeList(IEnumerable<string> items) => string.Join(", ", items.Select(w => $"`{w}`"));
    }

    private CustomMetricsCollector CreateCustomMetricsCollector() =>
        new(new MetricFolderSet([], [], Programs, TimeProvider.System), null, Programs, TimeProvider.System);

    private IEnumerable<(MetricDescriptor Metric, string Source)> GetLinuxMetrics()
    {
        PopulateFileSystem();
        using var helper = new FakeHelperHost(_machine.Root, "disks", "updates");
        var watched = new WatchList();
        watched.Update(["nginx"], []);
        var inventory = new HardwareInventory();
        inventory.ShouldReport("inaccessible", "/", isFaulty: true);
        var all = CollectorCatalog.CreateAll(new LinuxMachine(_machine.Root, TimeProvider.System, inventory: inventory), watched);
        foreach (var collector in all)
        {
            collector.Read(new CollectorTick(0, TimeSpan.Zero));
        }

        // Metrics that come from the helper appear one minute after its response.
        Assert.True(SpinWait.SpinUntil(() => helper.ResponseCount == 2, TimeSpan.FromSeconds(20)));
        for (var minute = 1; minute < 50 && all.Count(c => c is { Name: "updates" or "disk-health", Descriptors.Length: 4 }) < 2; minute++)
        {
            SpinWait.SpinUntil(() => false, 50);
            foreach (var collector in all)
            {
                collector.Read(new CollectorTick(minute * 60, TimeSpan.FromSeconds(1)));
            }
        }

        foreach (var metric in all.SelectMany(c => c.Descriptors.Select(d => (d, c.Name))))
        {
            yield return metric;
        }

        foreach (var metric in GetSyntheticMetrics())
        {
            yield return metric;
        }

        foreach (var collector in all)
        {
            collector.Dispose();
        }
    }

    private static IEnumerable<(MetricDescriptor Metric, string Source)> GetWindowsMetrics()
    {
        var windows = new RecordedWindows { Disks = { [0] = RecordedWindows.CreateStruct(88, (40, 1)) } };
        windows.RegistryValues[@"SYSTEM\CurrentControlSet\Services\Spooler\Start"] = "2";
        var watched = new WatchList();
        watched.Update(["nginx"], ["Spooler"]);
        foreach (var collector in CollectorCatalog.CreateAll(new WindowsMachine(windows, Programs, TimeProvider.System), watched))
        {
            collector.Read(default);
            foreach (var metric in collector.Descriptors)
            {
                yield return (metric, collector.Name);
            }
        }

        // Check and round-trip metrics are platform-independent.
        foreach (var metric in GetSyntheticMetrics().Where(m => m.Source is "check" or "round-trip"))
        {
            yield return metric;
        }
    }

    /// <summary>
    /// Returns the metrics that a fake file system cannot produce: links, checks, containers, units, jobs, UPS devices and NVIDIA GPUs.
    /// </summary>
    private static IEnumerable<(MetricDescriptor Metric, string Source)> GetSyntheticMetrics()
    {
        yield return (MetricDescriptor.Of("actor.remote.round_trip", "s", MetricKind.Gauge, -6, ("seed", "x")), "round-trip");
        var httpCheck = new CheckTask { Check = "x", Kind = CheckKind.Http, Target = "https://x.example" };
        foreach (var task in new[] { httpCheck, new CheckTask { Peer = "x" } })
        {
            foreach (var descriptor in CheckCollector.CreateDescriptors(task, CheckPhase.ForTask(task)))
            {
                yield return (descriptor, "check");
            }
        }

        foreach (var (source, descriptors) in new (string, IEnumerable<MetricDescriptor>)[]
        {
            ("containers", ContainerSeries.CreateDescriptors("shop/web").Append(ContainerSeries.CreateHealthDescriptor("shop/web"))),
            ("containers", [ContainerSeries.CreateCrashDescriptor("shop/web")]),
            ("containers", [ReasonMetrics.ForContainer([("container", "shop/web"), ("namespace", "shop")], "x", "x")]),
            ("vmstat", [VmstatCollector.CreateOomKillDescriptor("host"), OomKilledUnits.CreateDescriptor("x")]),
            ("vmstat", [ReasonMetrics.ForUnit("x", "x", "x"), ReasonMetrics.ForHost([("cause", "x")], "x", "x")]),
            ("systemd", [ReasonMetrics.ForUnit("x", "x", "x")]),
            ("containers", ContainerSeries.CreateNetworkDescriptors("shop/web")),
            ("units", ContainerSeries.CreateDescriptors("x", isUnit: true)),
            ("disk-writers", [RecentWrites.Describe(new("unit", "x", "sda")), RecentWrites.Describe(new("container", "x", "sda"))]),
            ("systemd", UnitCollector.CreateDescriptors(["x"], ["x"], ["x"])),
            ("log-rules", [LogRuleMetrics.Describe(new LogWatch())]),
            ("kubernetes-volumes", VolumeSeries.CreateDescriptors("shop/data", new VolumeStatus(null, false, true))),
            ("pool", [MetricDescriptor.Of("hw.pool.utilization", "1", MetricKind.Gauge, -4, ("type", "pool"), ("device", "x"))]),
            ("disk-stall", [MetricDescriptor.Of("hw.status", "1", MetricKind.Gauge, 0, ("type", "disk"), ("device", "x"), ("state", "x"))]),
            ("filesystem-health", [MetricDescriptor.Of(
                "system.filesystem.hung", "1", MetricKind.Gauge, 0, ("device", "x"), ("mountpoint", "x"), ("type", "x"))]),
            ("filesystem-health", [MetricDescriptor.Of(
                "system.filesystem.unmeasured", "1", MetricKind.Gauge, 0, ("device", "x"), ("mountpoint", "x"), ("type", "x"))]),
            ("overheating", [MetricDescriptor.Of(
                "hw.temperature.overheated", "Cel", MetricKind.Gauge, -3, ("device", "x"), ("sensor", "x"))]),
            ("programs", [ProgramMetrics.DescribeCpu("x", "x"), ProgramMetrics.DescribeMemory("x", "x")]),
            ("programs", [ProgramMetrics.DescribeMemoryEstimated("x", "x"), UserMetrics.DescribeCpu("x"), UserMetrics.DescribeMemory("x")]),
            ("jobs", JobCollector.CreateDescriptors("x")),
        })
        {
            foreach (var descriptor in descriptors)
            {
                yield return (descriptor, source);
            }
        }

        foreach (var (source, add) in new (string, Action<ReadingsBuilder>)[]
        {
            ("thin-pool", new ThinPoolStatus("x", HardwareState.Good).AddTo),
            ("raid", readings => readings.AddFaultyMember("raid", "x", "x")),
            ("thin-pool", readings => readings.AddFaultyMember("multipath", "x", "x")),
            ("ups", new UpsReading("x", new Dictionary<string, string> { ["ups.status"] = "OL" }).AddTo),
            ("nvidia", new GpuReading("x") { TemperatureCelsius = 50, MemoryErrorCount = 0, State = HardwareState.Good }.AddTo),
        })
        {
            var readings = new ReadingsBuilder();
            add(readings);
            foreach (var descriptor in readings.Metrics)
            {
                yield return (descriptor, source);
            }
        }
    }

    /// <summary>Creates the files required by every file-based collector.</summary>
    private void PopulateFileSystem()
    {
        var fixture = ProcFixture.GetProcPath("vm-6.18");
        foreach (var file in Directory.GetFiles(fixture, "*", SearchOption.AllDirectories))
        {
            _machine.WithFile(Path.Combine("proc", Path.GetRelativePath(fixture, file)), File.ReadAllText(file));
        }

        _machine
            .WithFile("proc/self/mountinfo", $"36 25 254:0 / {_machine.Root} rw - ext4 /dev/vda1 rw\n"
                + $"37 36 0:44 / {_machine.Root}/var rw - btrfs /dev/vdc rw\n")
            .WithFile("sys/block/vda/device/x", "").WithFile("etc/fstab", "/dev/vdb /srv ext4 defaults 0 2\n")
            .WithFile("proc/7/stat", "7 (db) S 1 7 7 0 -1 4194560 1 2 3 4 700 300 5 6 20 0 9 0 98765 123456789 4242 0\n")
            .WithFile("proc/swaps", "Filename Type Size Used Priority\n/dev/zram0 partition 1024 0 100\n")
            .WithFile("sys/fs/ext4/vda1/errors_count", "0\n").WithFile("sys/dev/block/x", "")
            .WithFile("sys/class/net/eth0/type", "1\n").WithFile("sys/class/hwmon/hwmon0/temp1_crit", "100000\n")
            .WithFile("sys/class/net/eth0/device/x", "").WithFile("sys/class/net/eth0/operstate", "up\n")
            .WithFile("proc/net/snmp", "").WithFile("proc/net/netstat", "").WithFile("proc/net/sockstat", "")
            .WithFile("proc/sys/fs/file-nr", "1\t0\t9\n").WithFile("proc/sys/net/netfilter/nf_conntrack_count", "1\n")
            .WithFile("sys/devices/system/edac/mc/mc0/ce_count", "0\n")
            .WithFile("proc/sys/kernel/osrelease", "6.1.0-28-amd64\n").WithFile("lib/modules/6.1.0-28-amd64/modules.dep", "")
            .WithFile("var/lib/dpkg/status", "").WithFile("var/lib/apt/lists/x", "").WithFile("usr/bin/apt-get", "#!/bin/sh\n")
            .WithFile("usr/sbin/smartctl", "#!/bin/sh\necho '{\"devices\":[{\"name\":\"/dev/sda\"}],\"smart_status\":{\"passed\":true},'\n"
                + "echo '\"serial_number\":\"A\"}'\n")
            .WithFile("sys/class/hwmon/hwmon0/temp1_input", "50000\n").WithFile("sys/class/hwmon/hwmon0/fan1_input", "900\n")
            .WithFile("sys/class/power_supply/BAT0/type", "Battery\n").WithFile("sys/class/power_supply/AC/type", "Mains\n")
            .WithFile("sys/class/drm/card0/device/vendor", "0x1002\n")
            .WithFile("sys/block/md0/md/level", "raid1\n").WithFile("sys/block/md0/md/raid_disks", "2\n")
            .WithFile("sys/fs/btrfs/0abb23a9-579b-43e6-ad30-227ef47fcb9d/devinfo/1/missing", "0\n");
        File.CreateSymbolicLink(Path.Combine(_machine.Sys, "dev/block/254:0"), "../../block/vda/vda1");
        foreach (var program in new[] { "usr/bin/apt-get", "usr/sbin/smartctl" })
        {
            File.SetUnixFileMode(Path.Combine(_machine.Root, program), FileModes.OwnerFolder);
        }
    }
}
