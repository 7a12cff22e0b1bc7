using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Formats a rule condition as an expression, such as <c>disk &gt; 90% for 30s</c>. Accepts invalid rules.</summary>
/// <param name="settings">The effective settings of the rule.</param>
internal sealed class RuleExpression(HoconObject settings)
{
    private static readonly (string Key, string Operator)[] ThresholdKeys =
        [("above", ">"), ("below", "<"), ("more-than", ">"), ("fewer-than", "<"), ("reaches", "->")];

    /// <summary>The keys that set options, as opposed to selecting the metric or state that the rule evaluates.</summary>
    private static readonly string[] OptionKeys =
    [
        .. ThresholdKeys.Select(t => t.Key),
        "clear", "for", "clear-for", "severity", "nodes", "overrides", "text", "clear-text", "labels", "inhibits", "remediate", "enabled",
        "attributes", "average", "times",
    ];

    public string Threshold =>
        string.Join(' ', ThresholdKeys.Where(t => Format(t.Key).Length > 0).Select(t => $"{t.Operator} {Format(t.Key)}"));

    public string Condition => (Format("metric") is { Length: > 0 } metric
        ? FormatSeries(metric)
        : Query is { Length: > 0 } query ? query
        : FormatSettings(settings.Fields.Where(f => !OptionKeys.Contains(f.Key) && !(f.Key == "within" && Format("times").Length > 0))))
        + (Format("times") is [_, ..] times ? $", {times} times in {(Format("within") is [_, ..] within ? within : "10m")}" : "");

    /// <summary>Gets the expression of a query rule on one line, or an empty string for other rules.</summary>
    private string Query => settings.Find(["query"]) is HoconScalar { IsNull: false } query
        ? string.Join(' ', query.Text.Split(['\r', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        : "";

    public static string FormatSettings(IEnumerable<KeyValuePair<string, HoconValue>> fields) => string.Join(
        ", ",
        fields.Where(f => f.Value is not HoconScalar { IsNull: true }).Select(f => $"{f.Key} = {ConfigValueText.Format(f.Value)}"));

    public override string ToString() =>
        $"{Condition} {Threshold}".TrimEnd() + (Format("for") is "" or "0" or "0s" ? "" : $" for {Format("for")}");

    private string Format(string key) => ConfigValueText.Format(settings.Find([key]));

    private string FormatSeries(string metric)
    {
        var name = MetricShorthands.FindName(metric)
            ?? (metric.StartsWith("system.", StringComparison.Ordinal) ? metric["system.".Length..] : metric);
        var attributes = (settings.Find(["attributes"]) as HoconObject)?.Fields.Select(f => $"{f.Key}={ConfigValueText.Format(f.Value)}");
        var average = Format("average") is "" or "off" or "0" or "0s" or "false" or "no" ? "" : $", avg {Format("average")}";
        return name + average + (attributes is null ? "" : $" {{{string.Join(", ", attributes)}}}");
    }
}
