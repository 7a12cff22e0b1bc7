using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Finds the differences from node_exporter that affect a query. See docs/reference/node-exporter.md.</summary>
internal static class HostMetricNotes
{
    private const string ScrapeHint = "scrape node_exporter if you need them";

    public static IEnumerable<string> Find(Expression expression, Expression? parent = null)
    {
        if (expression is not SelectorExpression selector)
        {
            return expression.Children.SelectMany(child => Find(child, expression));
        }

        var name = selector.Matchers.FirstOrDefault(m => m is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal })?.Value ?? "";
        if (!NodeExporterAliases.Contains(name) && !(name == SeriesNames.Up && Allows(selector, SeriesNames.JobLabel, SeriesNames.HostJob)))
        {
            return [];
        }

        var function = (parent as CallExpression)?.Name ?? (parent as AggregateExpression)?.Operator;
        return new[] { GetSamplingNote(name, function), GetCoverageNote(name, selector) }.OfType<string>();
    }

    private static bool Allows(SelectorExpression selector, string label, string value) =>
        selector.Matchers.All(matcher => matcher.Name != label || matcher.Matches(value));

    private static string? GetSamplingNote(string name, string? function) => function switch
    {
        "sum_over_time" or "count_over_time" => $"{function} of a host metric counts seconds instead of scrapes; use avg_over_time",
        "irate" or "idelta" => $"{function} of a host metric covers the agent's last two readings, not two scrapes; use {function[1..]}",
        not ("rate" or "increase" or "count" or "group" or "absent" or "absent_over_time") when name == "node_cpu_seconds_total" =>
            $"{name} starts at 0 in each query; apply rate or increase to it",
        _ => null,
    };

    private static string? GetCoverageNote(string name, SelectorExpression selector) => name.Split('_') switch
    {
        [_, "filesystem", ..] when Allows(selector, "fstype", "nfs4")
            && !selector.Matchers.Any(matcher => matcher is { Name: "mountpoint", Operator: MatchOperator.Equal, Value: "/" }) =>
            $"network shares and bind mounts are not reported; {ScrapeHint}",
        [_, "disk", ..] when Allows(selector, "device", "dm-0") || Allows(selector, "device", "md0") =>
            $"LVM, RAID and unused disk devices are not reported; {ScrapeHint}",
        [_, "network", ..] when Array.Exists(["lo", "bond0", "br0"], device => Allows(selector, "device", device)) =>
            $"loopback, bridge, bond and unused interfaces are not reported; {ScrapeHint}",
        [_, "hwmon", ..] => "chip and sensor are names such as coretemp and Core 0; adjust any filters on these labels",
        [_, "systemd", ..] when !Allows(selector, "state", "failed") || Allows(selector, "state", "active") =>
            $"{name} covers only failed units and those that a rule names; use a rule with the unit condition",
        _ => null,
    };
}
