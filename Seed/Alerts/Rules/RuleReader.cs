using ClusterMonitor.Seed.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>Makes a rule of one block of <c>rules { }</c>. Pure.</summary>
internal static class RuleReader
{
    private const int LongestName = 64;

    public static IReadOnlyDictionary<string, Severity> Severities { get; } = new SortedDictionary<string, Severity>(
        new[] { Severity.Info, Severity.Warning, Severity.Critical }.ToDictionary(s => s.Word()), StringComparer.Ordinal);

    /// <param name="ruleNames">All rules of the file, to suggest one for a misspelled name.</param>
    /// <exception cref="HoconException">It is malformed.</exception>
    public static Rule? Read(string name, HoconObject block, IEnumerable<string>? ruleNames = null)
    {
        var fields = new ConfigBlock(block, $"rules.{HoconPath.Render([name])}");
        if (!fields.Flag("enabled", ifAbsent: true))
        {
            return null;
        }

        if (name.Length is 0 or > LongestName || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
        {
            throw fields.Problem($"a rule's name has up to {LongestName} letters, digits, '-', '_' and '.'");
        }

        if (name == Rule.ReceiverBroken)
        {
            throw fields.Problem("this name is taken: it is the rule of receivers that do not work");
        }

        if (!ConditionCatalog.MayHaveCondition(fields))
        {
            var hint = DidYouMean.Hint(name, (ruleNames ?? []).Where(other => other != name));
            if (hint.Length > 0 || block.Fields is [{ Key: "overrides" }])
            {
                throw fields.Problem($"there is no rule with this name to change{hint}");
            }
        }

        var condition = ConditionCatalog.Read(fields);
        var rule = new Rule(name, condition, block.Origin)
        {
            Definition = block.ToHocon(),
            ForMs = fields.Time("for", 0),
            ClearForMs = fields.Time("clear-for", 0),
            Severity = fields.Word("severity", Severity.Warning, Severities),
            Labels = fields.Map("labels"),
            Text = ReadText(fields, "text", condition.DefaultText),
            ClearText = ReadText(fields, "clear-text", condition.ClearText),
            Nodes = ReadNodes(fields),
            Inhibits = ReadInhibitions(fields),
            Repair = RemediationConfig.Read(fields),
            Overrides = RuleOverride.ReadAll(fields, condition),
        };
        fields.NoOthers();
        return rule;
    }

    public static NodeSelector ReadNodes(ConfigBlock fields) => fields.IsBlock("nodes")
        ? fields.Block("nodes", nodes => new NodeSelector(nodes.Hosts("name"), nodes.Keyed("labels", "group")))
        : NodeSelector.Parse(fields.Texts("nodes"));

    private static TextTemplate ReadText(ConfigBlock fields, string key, string fallback)
    {
        var text = TextTemplate.Parse(fields.OptionalText(key) ?? fallback, out var problem);
        return problem is null ? text : throw fields.Problem(key, problem);
    }

    private static ImmutableArray<Inhibition> ReadInhibitions(ConfigBlock fields) =>
        fields.IsBlock("inhibits") ? [ReadInhibition(fields.Inner("inhibits")!)] : [.. fields.Blocks("inhibits").Select(ReadInhibition)];

    private static Inhibition ReadInhibition(ConfigBlock fields)
    {
        var inhibition = new Inhibition(fields.Patterns("rules"), fields.Texts("same") is { IsEmpty: false } same ? same : ["node"]);
        fields.NoOthers();
        return inhibition;
    }
}
