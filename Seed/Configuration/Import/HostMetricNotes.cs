using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Finds the differences from node_exporter that affect a query. See docs/reference/node-exporter.md.</summary>
internal static class HostMetricNotes
{
    private const string ScrapeHint = "scrape node_exporter if you need them";

    private static readonly (string Kind, string Example)[] OmittedDisks = [("LVM", "dm-0"), ("RAID", "md0")];

    private static readonly (string Kind, string Example)[] OmittedInterfaces = [("loopback", "lo"), ("bridge", "br0"), ("bond", "bond0")];

    public static IEnumerable<string> Find(Expression root) => Find(root, []);

    private static IEnumerable<string> Find(Expression expression, ImmutableStack<Expression> ancestors)
    {
        if (expression is not SelectorExpression selector)
        {
            return expression.Children.SelectMany(child => Find(child, ancestors.Push(expression)));
        }

        var name = selector.Matchers.FirstOrDefault(m => m is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal })?.Value ?? "";
        if (!NodeExporterAliases.Contains(name) && !(name == SeriesNames.Up && Allows(selector, SeriesNames.JobLabel, SeriesNames.HostJob)))
        {
            return [];
        }

        var parent = ancestors.FirstOrDefault();
        var function = (parent as CallExpression)?.Name ?? (parent as AggregateExpression)?.Operator;
        return new[] { GetSamplingNote(name, function), GetCoverageNote(name, selector), GetLabelNote(name, ancestors) }.OfType<string>();
    }

    private static bool Allows(SelectorExpression selector, string label, string value) =>
        selector.Matchers.All(matcher => matcher.Name != label || matcher.Matches(value));

    private static string? GetSamplingNote(string name, string? function) => function switch
    {
        "sum_over_time" or "count_over_time" => $"{function} of a host metric counts seconds instead of scrapes; use avg_over_time",
        "irate" or "idelta" => $"{function} of a host metric covers the agent's last two readings, not two scrapes; use {function[1..]}",
        "changes" or "resets" or "min_over_time" or "max_over_time" when IsVolatile(name) =>
            $"{function} of {name} includes changes between scrapes, because the agent samples every second; review any threshold",
        not ("rate" or "increase" or "count" or "group" or "absent" or "absent_over_time") when name == "node_cpu_seconds_total" =>
            $"{name} starts at 0 in each query; apply rate or increase to it",
        _ => null,
    };

    private static bool IsVolatile(string name) =>
        name.Split('_') is [_, "procs" or "load1", ..] or [_, "memory", not ("MemTotal" or "SwapTotal"), ..];

    private static string? GetLabelNote(string name, IEnumerable<Expression> ancestors)
    {
        string[] omitted = name switch
        {
            "node_uname_info" => ["domainname", "machine", "release", "version"],
            "node_exporter_build_info" => ["branch", "goarch", "goos", "goversion", "revision", "version"],
            "node_systemd_unit_state" => ["type"],
            _ => [],
        };
        var labels = string.Join(", ", omitted.Intersect(ancestors.SelectMany(LabelAnalysis.GetReferencedLabels)));
        return labels.Length > 0 ? $"{name} lacks labels that the query uses ({labels}); {ScrapeHint}" : null;
    }

    private static string? GetDeviceNote(SelectorExpression selector, (string Kind, string Example)[] omitted, string devices)
    {
        var kinds = string.Join(", ", omitted.Where(device => Allows(selector, "device", device.Example)).Select(device => device.Kind));
        return kinds.Length > 0 ? $"{kinds} and unused {devices} are not reported; {ScrapeHint}" : null;
    }

    private static string? GetCoverageNote(string name, SelectorExpression selector) => name.Split('_') switch
    {
        [_, "filesystem", ..] when Allows(selector, "fstype", "ext4")
            && !selector.Matchers.Any(matcher => matcher is { Name: "mountpoint", Operator: MatchOperator.Equal, Value: "/" }) =>
            $"bind mounts are not reported; {ScrapeHint}",
        [_, "disk", ..] => GetDeviceNote(selector, OmittedDisks, "disk devices"),
        [_, "network", ..] => GetDeviceNote(selector, OmittedInterfaces, "interfaces"),
        [_, "hwmon", ..] => "chip and sensor are names such as coretemp and Core 0; adjust any filters on these labels",
        [_, "systemd", ..] when !Allows(selector, "state", "failed") || Allows(selector, "state", "active") =>
            $"{name} covers only failed units and those that a rule names; use a rule with the unit condition",
        _ => null,
    };
}
