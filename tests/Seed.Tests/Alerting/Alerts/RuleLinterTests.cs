using ClusterMonitor.Client.Catalog;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Tests the warnings for rules that are syntactically valid but probably unintended.</summary>
public sealed class RuleLinterTests
{
    private const string DiskMetric = "metric = system.filesystem.utilization";

    [Theory]
    [InlineData(DiskMetric + ", above = 90", "above is 90, but system.filesystem.utilization never exceeds 100%; did you mean 90%?")]
    [InlineData(DiskMetric + ", above = 100%", "never exceeds 100%")]
    [InlineData(DiskMetric + ", above = 195%", "never exceeds 100%, so the rule never fires")]
    [InlineData(DiskMetric + ", above = 195", "never exceeds 100%, so the rule never fires")]
    [InlineData(DiskMetric + ", below = 195%", "(max 100%), so the rule always fires")]
    [InlineData(DiskMetric + ", below = 5", "is always below this threshold (max 100%); did you mean 5%?")]
    [InlineData(DiskMetric + ", below = 0", "is never less than 0%")]
    [InlineData(DiskMetric + ", above = -1", "is always above this threshold")]
    [InlineData(DiskMetric + ", reaches = 95", "never exceeds 100%; did you mean 95%?")]
    [InlineData(
        DiskMetric + ", above = 10GiB", "which is a size, but system.filesystem.utilization is a percentage; use a value such as 90%")]
    [InlineData(
        "metric = system.memory.usage, above = 500m",
        "above is 500m, which is a duration, but system.memory.usage is a size; use a value such as 500MiB")]
    [InlineData(
        "metric = system.cpu.load_average.1m, above = 90%",
        "which is a percentage, but system.cpu.load_average.1m is a count; use a value such as 100")]
    [InlineData(
        "metric = system.cpu.utilization, sum = on, above = 90", "never exceeds 100%; did you mean 90%?")]
    [InlineData(
        "metric = system.filesystem.utilisation, above = 90%",
        "unknown metric \"system.filesystem.utilisation\"; did you mean system.filesystem.utilization?")]
    [InlineData("metric = hw.temp, absent = on", "unknown metric \"hw.temp\"")]
    [InlineData(
        DiskMetric + ", above = 90%, attributes { mount = \"/srv\" }",
        "attributes: unknown attribute \"mount\"; system.filesystem.utilization supports only device, mountpoint, namespace, type")]
    [InlineData("process = \"--port 80\"", "process: \"--port 80\" starts with an option instead of a program name; use \"* --port 80\"")]
    public void Warning_includes_the_position_the_key_and_a_suggested_fix(string rule, string expectedWarning)
    {
        var warning = Assert.Single(Lint($"rules.x {{ {rule} }}"));
        Assert.StartsWith("rules.conf:1:", warning, StringComparison.Ordinal);
        Assert.Contains("rules.x.", warning, StringComparison.Ordinal);
        Assert.Contains(expectedWarning, warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("sum(rate(errors_total[5m])) / sum(rate(requests_total[5m]))", "10", true)]
    [InlineData("rate(requests_total{status=~'5.*'}[5m]) / rate(requests_total[5m])", "1", true)]
    [InlineData("rate(errors_total[5m]) / rate(requests_total[5m])", "10%", false)]
    [InlineData("100 * rate(errors_total[5m]) / rate(requests_total[5m])", "10", false)]
    [InlineData("rate(errors_total[5m]) / rate(errors_total[5m] offset 1h)", "2", false)]
    [InlineData("rate(duration_sum[5m]) / rate(duration_count[5m])", "2", false)]
    public void Warns_about_an_error_ratio_that_cannot_exceed_its_threshold(string query, string above, bool isReported)
    {
        var warnings = Lint($"rules.x {{ query = \"{query}\", above = {above} }}");

        Assert.Equal(isReported, warnings.Any(warning => warning.Contains($"did you mean {above}%?", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("errors_total / requests_total", true)]
    [InlineData("sum(rate(errors_total[5m])) / sum(requests_total)", true)]
    [InlineData("rate(errors_total[5m]) / rate(requests_total[5m])", false)]
    [InlineData("errors_total - errors_total offset 1h", false)]
    [InlineData("count(errors_total) or absent(errors_total)", false)]
    [InlineData("system_processes_count", false)]
    public void Warns_about_a_counter_without_rate(string query, bool isReported)
    {
        var warnings = Lint($"rules.x {{ query = \"{query}\", above = 1 }}");

        Assert.Equal(isReported, warnings.Any(warning => warning.Contains("use rate(", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(DiskMetric + ", above = 90%, clear = 0.85, for = 0, clear-for = 1500ms")]
    [InlineData("metric = system.cpu.utilization, sum = on, attributes { state = user }, above = 4")]
    [InlineData("metric = system.disk.io, above = 100MB")]
    [InlineData("metric = system.linux.memory.oom_kills, above = 0")]
    [InlineData("metric = hw.temperature, below = -5")]
    [InlineData("metric = container.restarts, attributes { namespace = shop }, above = 0")]
    [InlineData("metric = application.up, attributes { namespace = shop }, below = 1")]
    [InlineData("metric = backup_size_bytes, attributes { db = shop }, below = 1GiB")]
    [InlineData("process = \"* --port 80\"")]
    [InlineData("process = nginx, more-than = 90, labels { for = 60 }")]
    public void Does_not_warn_about_plausible_rules(string rule) => Assert.Empty(Lint($"rules.x {{ {rule} }}"));

    [Fact]
    public void Default_rules_produce_no_warnings()
    {
        using var rules = new StreamReader(typeof(RuleSet).Assembly.GetManifestResourceStream("rules.conf")!);
        Assert.Empty(Lint(rules.ReadToEnd()));
    }

    [Fact]
    [LinuxOnly]
    public void Known_metrics_include_every_metric_collected_on_this_host()
    {
        var all = CollectorCatalog.CreateAll(new LinuxMachine("", TimeProvider.System));
        using var collectors = new CollectorSet(all, TimeProvider.System, _ => { });
        collectors.Collect();
        foreach (var metric in collectors.Schema.Descriptors.Where(d => !d.Name.EndsWith(".rate", StringComparison.Ordinal)))
        {
            var known = KnownMetric.All[metric.Name];
            Assert.Equal((metric.Name, SelectorResolver.GetDisplayUnit(metric)), (known.Name, known.Unit));
            Assert.Subset(known.Attributes.ToHashSet(), metric.Attributes.Select(a => a.Key).ToHashSet());
        }
    }

    [Fact]
    public void Known_metrics_match_the_documented_units_and_attributes()
    {
        var rows = File.ReadLines(Path.Combine(RepositoryPaths.Root, "docs/reference/metrics.md"))
            .Select(l => l.Split(" | "))
            .Where(r => r is [_, _, "gauge" or "counter", ..])
            .ToList();
        Assert.NotEmpty(rows);
        foreach (var row in rows)
        {
            var (name, kind) = (row[0].Trim('|', ' ', '`'), row[2] == "gauge" ? MetricKind.Gauge : MetricKind.Counter);
            var known = KnownMetric.All[name];
            var unit = SelectorResolver.GetDisplayUnit(MetricDescriptor.Of(name, row[1], kind, 0));
            var attributes = row[3].Replace("`", "", StringComparison.Ordinal).Trim();
            Assert.Equal((name, unit, attributes), (name, known.Unit, string.Join(", ", known.Attributes)));
        }
    }

    private static IEnumerable<string> Lint(string text)
    {
        var file = HoconReader.Read(text, "rules.conf");
        var warnings = RuleLinter.LintValues(file, RuleSetReader.Read(file).Rules).Concat(RuleLinter.LintRuleNames(file, []));
        return [.. warnings.Select(warning => warning.ToString())];
    }
}
