using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Views.Rules;

/// <summary>A rule and its column values in the rules view.</summary>
internal sealed class RuleRow(ConfigItem item)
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

    private readonly HoconObject _body = ConfigValueText.GetEffectiveBody(item);

    public ConfigItem Item => item;

    public string Name => item.Name;

    public bool IsEnabled => Get("enabled") is not ("off" or "false" or "no");

    public string Severity => Get("severity") is { Length: > 0 } severity ? severity : "warning";

    public string Duration => Get("for");

    public string Threshold =>
        string.Join(' ', ThresholdKeys.Where(t => Get(t.Key).Length > 0).Select(t => $"{t.Operator} {Get(t.Key)}"));

    /// <summary>Gets the number of evaluated series, or an empty string if the rule is disabled or its status is unavailable.</summary>
    public string SeriesCount => item.RuleStatus?.Series.ToString(CultureInfo.InvariantCulture) ?? "";

    /// <summary>Gets the state of an enabled rule that has no alerts.</summary>
    public string IdleState => item.RuleStatus?.State.Replace('-', ' ') ?? "inactive";

    /// <summary>Gets the expression of a query rule on one line, or an empty string for other rules.</summary>
    private string Query => _body.Find(["query"]) is HoconScalar { IsNull: false } query
        ? string.Join(' ', query.Text.Split(['\r', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        : "";

    public string Condition => (Get("metric") is { Length: > 0 } metric
        ? FormatSeries(metric)
        : Query is { Length: > 0 } query ? query
        : FormatSettings(_body.Fields.Where(f => !OptionKeys.Contains(f.Key) && !(f.Key == "within" && Get("times").Length > 0))))
        + (Get("times") is { Length: > 0 } times ? $", {times} times in {(Get("within") is { Length: > 0 } within ? within : "10m")}" : "");

    public string Source => item switch
    {
        { Source: ConfigItemSource.File } => "file",
        { Source: ConfigItemSource.Default } => "default",
        { DefaultBody.Length: > 0 } => "modified",
        _ => "store",
    };

    public string Definition => FormatSettings(_body.Fields);

    public bool Matches(string filter) =>
        $"{Name} {Source} {Severity} {Definition}".Contains(filter, StringComparison.OrdinalIgnoreCase);

    private static string FormatSettings(IEnumerable<KeyValuePair<string, HoconValue>> fields) => string.Join(
        ", ",
        fields.Where(f => f.Value is not HoconScalar { IsNull: true }).Select(f => $"{f.Key} = {ConfigValueText.Format(f.Value)}"));

    private string FormatSeries(string metric)
    {
        var name = metric.StartsWith("system.", StringComparison.Ordinal) ? metric["system.".Length..] : metric;
        var attributes = (_body.Find(["attributes"]) as HoconObject)?.Fields.Select(f => $"{f.Key}={ConfigValueText.Format(f.Value)}");
        var average = Get("average") is "" or "off" or "0" or "0s" or "false" or "no" ? "" : $", avg {Get("average")}";
        return name + average + (attributes is null ? "" : $" {{{string.Join(", ", attributes)}}}");
    }

    private string Get(string key) => ConfigValueText.Format(_body.Find([key]));
}
