using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>Rules that can be read and can't be meant.</summary>
public sealed class RuleLinterTests
{
    private const string Disk = "metric = system.filesystem.utilization";

    [Theory]
    [InlineData(Disk + ", above = 90", "above is 90, and system.filesystem.utilization is never more than 100%: write 90%")]
    [InlineData(Disk + ", above = 100%", "is never more than 100%")]
    [InlineData(Disk + ", below = 5", "is always less, 100% at most: write 5%")]
    [InlineData(Disk + ", below = 0", "is never less than 0%")]
    [InlineData(Disk + ", above = -1", "is always more")]
    [InlineData(Disk + ", reaches = 95", "never reaches more than 100%: write 95%")]
    [InlineData(Disk + ", above = 10GiB", "which is a size, and system.filesystem.utilization is a share: write 90%")]
    [InlineData(
        "metric = system.memory.usage, above = 500m", "above is 500m, which is a time, and system.memory.usage is a size: write 500MiB")]
    [InlineData(
        "metric = system.cpu.load_average.1m, above = 90%",
        "which is a share, and system.cpu.load_average.1m is a count: write a plain number")]
    [InlineData("metric = system.cpu.utilization, sum = on, attributes { cpu = \"\" }, above = 90", "is never more than 100%: write 90%")]
    [InlineData(
        "metric = system.filesystem.utilisation, above = 90%",
        "which no agent of this version measures; did you mean system.filesystem.utilization?")]
    [InlineData("metric = hw.temp, absent = on", "which no agent of this version measures")]
    [InlineData(
        Disk + ", above = 90%, attributes { mount = \"/srv\" }",
        "attributes has mount, and system.filesystem.utilization has only device, mountpoint, type")]
    [InlineData("process = \"--port 80\"", "process is \"--port 80\", but a program precedes its options: write \"* --port 80\"")]
    [InlineData("state = down, for = 60", "for is 60, which is 60 milliseconds: write 60s, or 60ms if that is meant")]
    public void What_can_not_be_meant_is_said_with_place_unit_and_remedy(string rule, string doubt)
    {
        var said = Assert.Single(Doubts($"rules.x {{ {rule} }}"));
        Assert.StartsWith("rules.conf:1:", said, StringComparison.Ordinal);
        Assert.Contains("rules.x.", said, StringComparison.Ordinal);
        Assert.Contains(doubt, said, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Disk + ", above = 90%, clear = 0.85, for = 0, clear-for = 1500ms")]
    [InlineData("metric = system.cpu.utilization, sum = on, attributes { state = user }, above = 4")]
    [InlineData("metric = system.disk.io, above = 100MB")]
    [InlineData("metric = system.linux.memory.oom_kills, above = 0")]
    [InlineData("metric = hw.temperature, below = -5")]
    [InlineData("metric = backup_size_bytes, attributes { db = shop }, below = 1GiB")]
    [InlineData("process = \"* --port 80\"")]
    [InlineData("process = nginx, more-than = 90, labels { for = 60 }")]
    public void What_may_be_meant_is_not_doubted(string rule) => Assert.Empty(Doubts($"rules.x {{ {rule} }}"));

    [Fact]
    public void Times_without_a_unit_are_found_wherever_they_stand() => Assert.Equal(
        ["grouping.wait", "receivers.a.stay", "routes[0].escalate[0].after"],
        Doubts(
            "grouping.wait = 5\nreceivers.a { stay = 600 }\nroutes = [ { receivers = a, escalate = [ { after = 900, receivers = a } ] } ]")
            .Select(d => d.Split(' ')[1]).Order(StringComparer.Ordinal));

    [Fact]
    public void The_rules_that_every_seed_begins_with_are_beyond_doubt()
    {
        using var rules = new StreamReader(typeof(RuleSet).Assembly.GetManifestResourceStream("rules.conf")!);
        Assert.Empty(Doubts(rules.ReadToEnd()));
    }

    [Fact]
    public void All_that_this_machine_measures_is_known_with_its_unit()
    {
        var all = CollectorCatalog.All(new LinuxMachine("", TimeProvider.System));
        using var collectors = new CollectorSet(all, TimeProvider.System, _ => { });
        collectors.Collect();
        foreach (var metric in collectors.Schema.Descriptors)
        {
            var known = KnownMetric.All[metric.Name];
            Assert.Equal((metric.Name, SeriesPlan.Unit(metric)), (known.Name, known.Unit));
            Assert.Subset(known.Attributes.ToHashSet(), metric.Attributes.Select(a => a.Key).ToHashSet());
        }
    }

    [Fact]
    public void Rules_know_every_metric_of_the_manual_with_its_unit_and_attributes()
    {
        var rows = File.ReadLines(Path.Combine(Clone.Root, "docs/MEASUREMENTS.md"))
            .Select(l => l.Split(" | "))
            .Where(r => r is [_, _, "gauge" or "counter", ..])
            .ToList();
        Assert.NotEmpty(rows);
        foreach (var row in rows)
        {
            var (name, kind) = (row[0].Trim('|', ' ', '`'), row[2] == "gauge" ? MetricKind.Gauge : MetricKind.Counter);
            var known = KnownMetric.All[name];
            var unit = SeriesPlan.Unit(MetricDescriptor.Of(name, row[1], kind, 0));
            var attributes = row[3].Replace("`", "", StringComparison.Ordinal).Trim();
            Assert.Equal((name, unit, attributes), (name, known.Unit, string.Join(", ", known.Attributes)));
        }
    }

    private static IEnumerable<string> Doubts(string text)
    {
        var file = HoconReader.Read(text, "rules.conf");
        return RuleLinter.Of(file, RuleSetReader.Read(file).Rules);
    }
}
