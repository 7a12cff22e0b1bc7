using ClusterMonitor.Seed.Alerting.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Parses a rule from an entry in the <c>rules</c> block.</summary>
internal static class RuleReader
{
    private const int MaxNameLength = 64;

    public static IReadOnlyDictionary<string, Severity> Severities { get; } = new SortedDictionary<string, Severity>(
        new[] { Severity.Info, Severity.Warning, Severity.Critical }.ToDictionary(s => s.ToName()), StringComparer.Ordinal);

    /// <summary>Parses a rule, or returns null if the rule is disabled.</summary>
    /// <param name="ruleNames">The names of all rules in the file, used to suggest a correction for a misspelled name.</param>
    /// <exception cref="HoconException">The rule is invalid.</exception>
    public static Rule? Read(string name, HoconObject block, IEnumerable<string>? ruleNames = null)
    {
        // Null removes an inherited key, which may not be valid for the rule's new condition.
        block = new HoconObject([.. block.Fields.Where(field => field.Value is not HoconScalar { IsNull: true })], block.Origin);
        var fields = new ConfigBlock(block, $"rules.{HoconPath.Render([name])}");
        if (!fields.GetBoolean("enabled", defaultValue: true))
        {
            return null;
        }

        if (name.Length is 0 or > MaxNameLength || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
        {
            throw fields.CreateInvalidNameError($"1 to {MaxNameLength} ASCII letters, digits, '-', '_' or '.'", "rule name");
        }

        if (name == Rule.ReceiverFailureRuleName)
        {
            throw fields.CreateError("rule name is reserved for the built-in receiver failure alert");
        }

        if (!ConditionCatalog.MayHaveCondition(fields))
        {
            var hint = SpellingSuggester.FormatHint(name, (ruleNames ?? []).Where(other => other != name));
            if (hint.Length > 0 || block.Fields is [{ Key: "overrides" }])
            {
                throw fields.CreateError($"cannot override an unknown rule{hint}");
            }
        }

        var condition = ConditionCatalog.Read(fields);
        condition = (condition as LogCondition)?.WithRuleName(name) ?? condition;
        var rule = new Rule(name, condition, block.Origin)
        {
            Definition = block.ToHocon(),
            ForMs = fields.ReadDurationMs("for", 0),
            ClearForMs = fields.ReadDurationMs("clear-for", 0),
            Recurrence = Recurrence.Read(fields, condition),
            Severity = fields.GetChoice("severity", Severity.Warning, Severities),
            Labels = fields.GetDictionary("labels"),
            Text = ReadText(fields, "text", condition.DefaultText),
            ResolvedText = ReadText(fields, "clear-text", condition.DefaultResolvedText),
            Nodes = ReadNodes(fields),
            Inhibitions = ReadInhibitions(fields),
            Remediation = RemediationConfig.Read(fields),
            Overrides = RuleOverride.ReadAll(fields, condition),
        };
        fields.RejectUnknownKeys();
        return rule;
    }

    public static NodeSelector ReadNodes(ConfigBlock fields) => fields.IsBlock("nodes")
        ? fields.ReadBlock("nodes", nodes => new NodeSelector(nodes.ReadHostPatterns("name"), nodes.ReadKeyedPatterns("labels", "group")))
        : NodeSelector.Parse(fields.GetStrings("nodes"));

    private static TextTemplate ReadText(ConfigBlock fields, string key, string fallback)
    {
        var text = TextTemplate.Parse(fields.GetOptionalString(key) ?? fallback, out var error);
        if (error is not null)
        {
            throw fields.CreateError(key, error);
        }

        return text;
    }

    private static ImmutableArray<Inhibition> ReadInhibitions(ConfigBlock fields) =>
        fields.IsBlock("inhibits")
            ? [ReadInhibition(fields.GetSection("inhibits")!)]
            : [.. fields.GetSections("inhibits").Select(ReadInhibition)];

    private static Inhibition ReadInhibition(ConfigBlock fields)
    {
        var inhibition = new Inhibition(
            fields.ReadPatterns("rules"), fields.GetStrings("same") is { IsEmpty: false } equalKeys ? equalKeys : ["node"]);
        fields.RejectUnknownKeys();
        return inhibition;
    }
}
