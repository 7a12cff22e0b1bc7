using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Views.Rules;

/// <summary>A rule and its column values in the rules view.</summary>
internal sealed class RuleRow(ConfigItem item) : LoadedEntry(item)
{
    /// <summary>Gets the names of the unused rules that this row stands for. Empty if the row is a rule.</summary>
    public IReadOnlyList<string> FoldedNames { get; init; } = [];

    public bool IsFold => FoldedNames.Count > 0;

    /// <summary>Gets the sentence, or the expression if the rule is invalid.</summary>
    public string Sentence => Item.Sentence.Length > 0 ? Item.Sentence : Expression;

    public string Expression => new RuleExpression(Settings).ToString();

    public string Topic => Item.Topic.Length > 0 ? Item.Topic : "Other";

    public string Severity => Format("severity") is { Length: > 0 } severity ? severity : "warning";

    public string Duration => Format("for");

    public string Threshold => new RuleExpression(Settings).Threshold;

    /// <summary>Gets the number of evaluated series, or an empty string if the rule is disabled or its status is unavailable.</summary>
    public string SeriesCount => Item.RuleStatus?.Series.ToString(CultureInfo.InvariantCulture) ?? "";

    /// <summary>Gets the state of an enabled rule that has no alerts.</summary>
    public string IdleState => Item.RuleStatus switch
    {
        null => IsFold ? "no data" : "inactive",
        { Error.Length: > 0 } => "failing",
        var status => status.State.Replace('-', ' '),
    };

    public string Condition => new RuleExpression(Settings).Condition;

    public IEnumerable<string> Overrides => ((Settings.Find(["overrides"]) as HoconObject)?.Fields ?? [])
        .Select(nodes => $"{nodes.Key}: {RuleExpression.FormatSettings((nodes.Value as HoconObject)?.Fields ?? [])}");

    /// <summary>Returns the first words of the names of unused rules, which name the software or hardware.</summary>
    public static string FormatSubjects(IEnumerable<string> names) =>
        string.Join(", ", names.Select(name => name.Split('-')[0]).Distinct());

    public override bool Matches(string filter) => base.Matches(filter)
        || $"{NameFinder.GetRuleAlias(Name)} {Item.Topic} {Item.Sentence}".Contains(filter, StringComparison.OrdinalIgnoreCase);
}
