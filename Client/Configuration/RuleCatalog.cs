using System.Collections.Immutable;
using static ClusterMonitor.Client.Configuration.FieldDefinition;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Describes a type of rule condition.</summary>
/// <param name="Key">The key that selects the type.</param>
/// <param name="Fields">All keys except <c>enabled</c> and <c>overrides</c>.</param>
internal sealed record RuleType(string Key, string Label, params ImmutableArray<FieldDefinition> Fields);

/// <summary>The supported rule conditions and their settings, as the forms show them.</summary>
internal static class RuleCatalog
{
    /// <summary>The choice whose values are the keys that can hold the threshold.</summary>
    public const string ComparisonKey = "$comparison";

    public const string TemplateKey = "$template";

    private const string StatesHint = "any of unreachable, down, suspect, left, joining and up";

    private static readonly FieldDefinition Clear =
        Advanced("clear", "Resolve at", "the value at which the alert resolves").When(ComparisonKey, "above", "below") with
        {
            DefaultDescription = "follows the threshold",
            IsOverridable = true,
        };

    private static readonly ImmutableArray<FieldDefinition> Recurrence =
    [
        Number("times", "Times", "", "fires only if the condition becomes true this often, from 2 to 100"),
        Duration("within", "Times counted within", "10m", "from 10s to 7d"),
    ];

    public static ImmutableArray<RuleType> Types { get; } =
    [
        new(
            "metric",
            "Metric",
            [
                new("metric", "Metric", "the name of any metric, or cpu, mem, swap, disk, rx, tx, read, write or load"),
                Comparison(("above", "above"), ("below", "below"), ("reaches", "forecast reaches"), ("absent", "missing")),
                Threshold("above"),
                Threshold("below"),
                Threshold("reaches"),
                new FieldDefinition("absent", "Missing") { Type = FieldType.Boolean }.When(ComparisonKey, "absent"),
                Duration("within", "Within", "24h", "how far ahead to forecast").When(ComparisonKey, "reaches") with { IsAdvanced = false },
                Duration("over", "Trend window", "6h", "the history that the forecast is based on").When(ComparisonKey, "reaches"),
                Duration("average", "Average over", "", "a window such as 5m").When(ComparisonKey, "above", "below") with
                {
                    DefaultDescription = "each sample", IsAdvanced = false, IsOverridable = true,
                },
                Clear,
                Advanced("attributes", "Attributes", "such as mountpoint=/var. * matches anything and ! excludes") with
                {
                    Type = FieldType.Map, DefaultDescription = "all series",
                },
                Switch("sum", "Sum the series", "off").When(ComparisonKey, "above", "below"),
                Switch("skip-read-only", "Skip read-only", "off").When(ComparisonKey, "above", "below", "reaches"),
                .. Recurrence.Select(field => field.When(ComparisonKey, "above", "below")),
                .. GetCommonFields("node"),
            ]),
        new(
            "query",
            "Query or ratio",
            [
                Choice(
                    TemplateKey,
                    "Start from",
                    Template("Nodes up", "sum(clustermonitor_node_up)", "below", "3"),
                    Template(ErrorRatio.TemplateName, ErrorRatio.CreateQuery("", ""), "above", "5%"),
                    Template("Fleet average", "avg(avg_over_time(system_cpu_utilization_ratio[5m]))", "above", "80%")),
                new("query", "Query", "a PromQL expression over the selected nodes. Each returned series has its own alert"),
                Comparison(("above", "above"), ("below", "below"), ("any", "any result")) with { Default = "any" },
                Threshold("above"),
                Threshold("below"),
                Clear,
                .. GetCommonFields("node"),
            ]),
        new(
            "log",
            "Log lines",
            [
                new("log", "Text", "counts the lines that contain this text, ignoring case"),
                new("in", "Log", "a unit such as nginx.service, kernel, journald, container:NAME or file:/PATH. The node must allow it"),
                Number("more-than", "More than", "0", "the number of matching lines to tolerate") with
                {
                    Unit = "lines", IsAdvanced = false, IsOverridable = true,
                },
                Duration("within", "Within", "5m", "from 10s to 24h") with { IsAdvanced = false },
                .. GetCommonFields("node"),
            ]),
        new(
            "process",
            "Process",
            [
                new("process", "Command", "such as nginx or java * server.properties"),
                Comparison(("fewer-than", "fewer than"), ("more-than", "more than")),
                ProcessCount("fewer-than") with { IsOptional = true, Default = "1" },
                ProcessCount("more-than"),
                .. Recurrence,
                .. GetCommonFields("node"),
            ]),
        new(
            "unit",
            "Unit",
            [new("unit", "Unit name", "fires while this unit or service is not running"), .. Recurrence, .. GetCommonFields("node")]),
        new(
            "state",
            "Node state",
            [new("state", "States", StatesHint) { Type = FieldType.List }, .. Recurrence, .. GetCommonFields("node")]),
        new(
            "service",
            "Check state",
            [new("service", "States", StatesHint) { Type = FieldType.List }, .. Recurrence, .. GetCommonFields("check")]),
        new(
            "service-warning",
            "Check warning",
            [
                new("service-warning", "Warnings", "any of certificate, domain, version, slow, flapping and unassigned")
                {
                    Type = FieldType.List,
                },
                .. GetCommonFields("check"),
            ]),
    ];

    private static FieldDefinition[] GetCommonFields(string subject) =>
    [
        Duration("for", "For", "0s", "how long the condition must hold, such as 30s, 5m or 1h") with
        {
            IsAdvanced = false, IsOverridable = true,
        },
        Optional("nodes", "Applies to", $"{subject} names such as web-*, or labels such as role=db") with
        {
            Type = FieldType.Selector, DefaultDescription = $"all {subject}s",
        },
        Choice("severity", "Severity", ("info", "info"), ("warning", "warning"), ("critical", "critical")) with
        {
            Default = "warning", IsOverridable = true,
        },
        Duration("clear-for", "Resolve after", "0s", "how long the condition must be false") with { IsOverridable = true },
        Advanced("text", "Summary", "such as {node} is at {value}") with { DefaultDescription = "generated" },
        Advanced("clear-text", "Summary when resolved") with { DefaultDescription = "generated" },
        Advanced("labels", "Alert labels", "used for routing, such as team=web") with { Type = FieldType.Map },
        Advanced("remediate", "Remediation", "an action to try before notifying, such as restart nginx.service"),
        Duration("remediate-wait", "Remediation wait", "1m", "how long to wait for the alert to resolve after the action"),
        Number("remediate-limit", "Remediation limit", "3", "the maximum number of attempts per node") with { Unit = "per hour" },
        Advanced("inhibits", "Mutes other rules") with { Type = FieldType.Block },
    ];

    /// <summary>Returns false for an option that has no effect on the rule's metric.</summary>
    public static bool AppliesToMetric(string key, Func<string> getMetric) =>
        key != "skip-read-only" || getMetric() == "disk" || getMetric().StartsWith("system.filesystem.", StringComparison.Ordinal);

    private static FieldDefinition Comparison(params ImmutableArray<FieldChoice> choices) => Choice(ComparisonKey, "Fire when", choices);

    private static FieldDefinition Threshold(string key) =>
        new FieldDefinition(key, "Threshold", "such as 90%, 50MB, 500ms or 16") { IsOverridable = true }.When(ComparisonKey, key);

    private static FieldDefinition ProcessCount(string key) =>
        new FieldDefinition(key, "Count") { Type = FieldType.Number, IsOverridable = true }.When(ComparisonKey, key);

    private static FieldChoice Template(string name, string query, string comparison, string threshold) =>
        new(name, name) { Presets = new() { ["query"] = query, [ComparisonKey] = comparison, [comparison] = threshold } };
}
