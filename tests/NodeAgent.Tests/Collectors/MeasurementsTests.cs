using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Collectors.Own;
using ClusterMonitor.NodeAgent.Collectors.Windows;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>
/// docs/MEASUREMENTS.md lists what the collectors measure on a machine that has everything. <c>UPDATE_GOLDEN=1 dotnet test
/// tests/NodeAgent.Tests</c> writes the list.
/// </summary>
public sealed class MeasurementsTests : IDisposable
{
    private const string Heading = "| metric | unit | kind | attributes | source | on Windows |\n|---|---|---|---|---|---|\n";

    private static readonly string s_document = Path.Combine(Clone.Root, "docs/MEASUREMENTS.md");

    private static readonly LinuxPrograms Programs = new("");

    private readonly KernelTree _machine = new();

    [Fact]
    public void The_manual_lists_every_metric_with_its_source()
    {
        var windows = OnWindows().ToLookup(m => m.Metric.Name);
        var lines = Measured()
            .GroupBy(m => m.Metric.Name)
            .Select(m => Line(m.Key, Sources(m), Sources(windows[m.Key]), [.. m.Select(s => s.Metric)]))
            .Order(StringComparer.Ordinal)
            .ToList();
        var text = File.ReadAllText(s_document);
        var start = text.IndexOf(Heading, StringComparison.Ordinal) + Heading.Length;
        var list = string.Concat(lines.Select(l => l + "\n"));
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") is { Length: > 0 })
        {
            text = text[..start] + list;
            File.WriteAllText(s_document, text);
        }

        Assert.Equal(list, text[start..]);
    }

    [Fact]
    public void The_manual_has_the_cost_of_every_source()
    {
        var text = File.ReadAllText(s_document);
        ICollector[] others = [Own(), new JobCollector(new JobRegistry(null, TimeProvider.System, _ => { }), TimeProvider.System)];
        var all = CollectorCatalog.All(new LinuxMachine(_machine.Root, TimeProvider.System), others: others);
        var windows = new WindowsMachine(new RecordedWindows(), Programs, TimeProvider.System).Collectors(new WatchedCommands());
        Assert.All(all.Concat(windows), c => Assert.Contains($"| `{c.Name}` |", text, StringComparison.Ordinal));
    }

    public void Dispose() => _machine.Dispose();

    private static string[] Sources(IEnumerable<(MetricDescriptor Metric, string Source)> measured) =>
        [.. measured.Select(s => s.Source).Distinct()];

    private static string Line(string name, string[] sources, string[] windows, IReadOnlyList<MetricDescriptor> columns)
    {
        var attributes = columns.SelectMany(c => c.Attributes.Select(a => a.Key)).Distinct().Order(StringComparer.Ordinal);
        var kind = columns[0].Kind == MetricKind.Counter ? "counter" : "gauge";
        return $"| `{name}` | {columns[0].Unit} | {kind} | {Quoted(attributes)} | {Quoted(sources)} | {Quoted(windows)} |";

        static string Quoted(IEnumerable<string> words) => string.Join(", ", words.Select(w => $"`{w}`"));
    }

    private CustomMetricsCollector Own() =>
        new(new MetricFolders([], [], Programs, TimeProvider.System), null, Programs, TimeProvider.System);

    private IEnumerable<(MetricDescriptor Metric, string Source)> Measured()
    {
        Build();
        using var helper = new StandInHelper(_machine.Root, "disks", "updates");
        var watched = new WatchedCommands();
        watched.Use(["nginx"], []);
        var all = CollectorCatalog.All(new LinuxMachine(_machine.Root, TimeProvider.System), watched);
        foreach (var collector in all)
        {
            collector.Read(new CollectorTick(0, TimeSpan.Zero));
        }

        // What the helper answers has columns a minute later.
        Assert.True(SpinWait.SpinUntil(() => helper.Answers == 2, TimeSpan.FromSeconds(20)));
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

        foreach (var metric in Made())
        {
            yield return metric;
        }

        foreach (var collector in all)
        {
            collector.Dispose();
        }
    }

    private static IEnumerable<(MetricDescriptor Metric, string Source)> OnWindows()
    {
        var windows = new RecordedWindows { Disks = { [0] = RecordedWindows.Bytes(88, (40, 1)) } };
        windows.Values[@"SYSTEM\CurrentControlSet\Services\Spooler\Start"] = "2";
        var watched = new WatchedCommands();
        watched.Use(["nginx"], ["Spooler"]);
        foreach (var collector in CollectorCatalog.All(new WindowsMachine(windows, Programs, TimeProvider.System), watched))
        {
            collector.Read(default);
            foreach (var metric in collector.Descriptors)
            {
                yield return (metric, collector.Name);
            }
        }

        // Those of the agent are the same everywhere.
        foreach (var metric in Made().Where(m => m.Source is "check" or "round-trip"))
        {
            yield return metric;
        }
    }

    /// <summary>Columns of what a test's machine can't have: links, checks, containers, units, jobs, a UPS, and NVIDIA's driver.</summary>
    private static IEnumerable<(MetricDescriptor Metric, string Source)> Made()
    {
        yield return (MetricDescriptor.Of("actor.remote.round_trip", "s", MetricKind.Gauge, -6, ("seed", "x")), "round-trip");
        var page = new CheckTask { Check = "x", Kind = CheckKind.Http, Target = "https://x.example" };
        foreach (var task in new[] { page, new CheckTask { Peer = "x" } })
        {
            foreach (var column in CheckCollector.Columns(task, CheckPhase.Of(task)))
            {
                yield return (column, "check");
            }
        }

        foreach (var (source, columns) in new (string, IEnumerable<MetricDescriptor>)[]
        {
            ("containers", CgroupCollector.DescriptorsOf("x").Append(CgroupCollector.HealthDescriptorOf("x"))),
            ("units", CgroupCollector.DescriptorsOf("x", isUnit: true)),
            ("systemd", UnitCollector.DescriptorsOf(["x"], ["x"], ["x"])),
            ("jobs", JobCollector.DescriptorsOf("x")),
        })
        {
            foreach (var column in columns)
            {
                yield return (column, source);
            }
        }

        foreach (var (source, add) in new (string, Action<Readings>)[]
        {
            ("ups", new Ups("x", new Dictionary<string, string> { ["ups.status"] = "OL" }).AddTo),
            ("nvidia", new GpuReading("x") { Celsius = 50, Errors = 0, State = PartState.Good }.AddTo),
        })
        {
            var readings = new Readings();
            add(readings);
            foreach (var column in readings.Metrics)
            {
                yield return (column, source);
            }
        }
    }

    /// <summary>A machine with everything that can be measured by files.</summary>
    private void Build()
    {
        var fixture = Fixture.Proc("vm-6.18");
        foreach (var file in Directory.GetFiles(fixture, "*", SearchOption.AllDirectories))
        {
            _machine.With(Path.Combine("proc", Path.GetRelativePath(fixture, file)), File.ReadAllText(file));
        }

        _machine
            .With("proc/self/mountinfo", $"36 25 254:0 / {_machine.Root} rw - ext4 /dev/vda1 rw\n").With("sys/block/vda/device/x", "")
            .With("proc/sys/kernel/osrelease", "6.1.0-28-amd64\n").With("lib/modules/6.1.0-28-amd64/modules.dep", "")
            .With("var/lib/dpkg/status", "").With("var/lib/apt/lists/x", "").With("usr/bin/apt-get", "#!/bin/sh\n")
            .With("usr/sbin/smartctl", "#!/bin/sh\necho '{\"devices\":[{\"name\":\"/dev/sda\"}],\"smart_status\":{\"passed\":true},'\n"
                + "echo '\"serial_number\":\"A\"}'\n")
            .With("sys/class/hwmon/hwmon0/temp1_input", "50000\n").With("sys/class/hwmon/hwmon0/fan1_input", "900\n")
            .With("sys/class/power_supply/BAT0/type", "Battery\n").With("sys/class/power_supply/AC/type", "Mains\n")
            .With("sys/class/drm/card0/device/vendor", "0x1002\n")
            .With("sys/block/md0/md/level", "raid1\n").With("sys/block/md0/md/raid_disks", "2\n")
            .With("sys/fs/btrfs/0abb23a9-579b-43e6-ad30-227ef47fcb9d/devinfo/1/missing", "0\n");
        foreach (var program in new[] { "usr/bin/apt-get", "usr/sbin/smartctl" })
        {
            File.SetUnixFileMode(Path.Combine(_machine.Root, program), FileModes.OwnerFolder);
        }
    }
}
