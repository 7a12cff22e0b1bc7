using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Views.Rules;

/// <summary>A rule and its column values in the rules view.</summary>
internal sealed class RuleRow(ConfigItem item) : LoadedEntry(item)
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

    /// <summary>Gets the names of the unused rules that this row stands for. Empty if the row is a rule.</summary>
    public IReadOnlyList<string> FoldedNames { get; init; } = [];

    public bool IsFold => FoldedNames.Count > 0;

    /// <summary>Gets the sentence, or the expression if the rule is invalid or the seed is older than version 0.5.0.</summary>
    public string Sentence => Item.Sentence.Length > 0 ? Item.Sentence : Expression;

    public string Expression => $"{Condition} {Threshold}".TrimEnd() + (Duration is "" ? "" : $" for {Duration}");

    public string Topic => Item.Topic.Length > 0 ? Item.Topic : "Other";

    public string Severity => Format("severity") is { Length: > 0 } severity ? severity : "warning";

    public string Duration => Format("for");

    public string Threshold =>
        string.Join(' ', ThresholdKeys.Where(t => Format(t.Key).Length > 0).Select(t => $"{t.Operator} {Format(t.Key)}"));

    /// <summary>Gets the number of evaluated series, or an empty string if the rule is disabled or its status is unavailable.</summary>
    public string SeriesCount => Item.RuleStatus?.Series.ToString(CultureInfo.InvariantCulture) ?? "";

    /// <summary>Gets the state of an enabled rule that has no alerts.</summary>
    public string IdleState => Item.RuleStatus switch
    {
        null => IsFold ? "no data" : "inactive",
        { Error.Length: > 0 } => "failing",
        var status => status.State.Replace('-', ' '),
    };

    /// <summary>Gets the expression of a query rule on one line, or an empty string for other rules.</summary>
    private string Query => Settings.Find(["query"]) is HoconScalar { IsNull: false } query
        ? string.Join(' ', query.Text.Split(['\r', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        : "";

    public string Condition => (Format("metric") is { Length: > 0 } metric
        ? FormatSeries(metric)
        : Query is { Length: > 0 } query ? query
        : FormatSettings(Settings.Fields.Where(f => !OptionKeys.Contains(f.Key) && !(f.Key == "within" && Format("times").Length > 0))))
        + (Format("times") is [_, ..] times ? $", {times} times in {(Format("within") is [_, ..] within ? within : "10m")}" : "");

    public IEnumerable<string> Overrides => ((Settings.Find(["overrides"]) as HoconObject)?.Fields ?? [])
        .Select(nodes => $"{nodes.Key}: {FormatSettings((nodes.Value as HoconObject)?.Fields ?? [])}");

    /// <summary>Returns the first words of the names of unused rules, which name the software or hardware.</summary>
    public static string FormatSubjects(IEnumerable<string> names) =>
        string.Join(", ", names.Select(name => name.Split('-')[0]).Distinct());

    public override bool Matches(string filter) => base.Matches(filter)
        || $"{NameFinder.GetRuleAlias(Name)} {Item.Topic} {Item.Sentence}".Contains(filter, StringComparison.OrdinalIgnoreCase);

    private static string FormatSettings(IEnumerable<KeyValuePair<string, HoconValue>> fields) => string.Join(
        ", ",
        fields.Where(f => f.Value is not HoconScalar { IsNull: true }).Select(f => $"{f.Key} = {ConfigValueText.Format(f.Value)}"));

    private string FormatSeries(string metric)
    {
        var name = MetricShorthands.FindName(metric)
            ?? (metric.StartsWith("system.", StringComparison.Ordinal) ? metric["system.".Length..] : metric);
        var attributes = (Settings.Find(["attributes"]) as HoconObject)?.Fields.Select(f => $"{f.Key}={ConfigValueText.Format(f.Value)}");
        var average = Format("average") is "" or "off" or "0" or "0s" or "false" or "no" ? "" : $", avg {Format("average")}";
        return name + average + (attributes is null ? "" : $" {{{string.Join(", ", attributes)}}}");
    }
}
