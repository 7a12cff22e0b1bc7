using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Provides the built-in rules and handles user changes to them.</summary>
internal static class DefaultRules
{
    private static readonly Lazy<HoconObject> LazyDocument = new(ReadEmbeddedRules);
    private static readonly Lazy<RuleSet> LazyRuleSet = new(() => RuleSetReader.Read(Document));

    public static HoconObject Document => LazyDocument.Value;

    public static RuleSet RuleSet => LazyRuleSet.Value;

    /// <summary>Returns the <c>node-left</c> delay, or its default if disabled, so that disabling it cannot raise availability.</summary>
    public static ShutdownToleranceChanged GetShutdownTolerance(RuleSet rules) =>
        new((name, labels) => (rules.Find("node-left")?.ResolveFor(name, labels) ?? RuleSet.Find("node-left")!).ForMs);

    /// <summary>
    /// Adjusts the values that each rule inherits from a default rule to the user's changes. The result is written into the rule block
    /// because a replay receives the block without the defaults.
    /// </summary>
    /// <param name="file">The user's file, merged over <see cref="Document"/>.</param>
    public static HoconObject AdjustInheritedValues(HoconObject file) => file.Find(["rules"]) is HoconObject rules
        ? InheritedValues.WithField(file, "rules", InheritedValues.MapBlocks(rules, InheritedValues.Adjust))
        : file;

    /// <summary>Returns warnings for changes that disable a default rule on other nodes or refer to a rule that does not exist.</summary>
    public static IEnumerable<RuleWarning> GetWarnings(HoconObject file, RuleSet rules)
    {
        foreach (var (name, value) in (file.Find(["rules"]) as HoconObject)?.Fields ?? [])
        {
            var path = $"rules.{HoconPath.Render([name])}";
            var defaultRule = RuleSet.Find(name);
            if (defaultRule is null && value is HoconObject { Fields: [{ Key: "enabled" }] })
            {
                var problem = "disables an unknown rule" + SpellingSuggester.FormatHint(name, RuleSet.Rules.Select(r => r.Name));
                yield return new RuleWarning(value.Origin, $"{path} {problem}", $"the entry {problem}");
            }
            else if (defaultRule is not null && rules.Find(name) is { Nodes.HasIncludes: true } edited)
            {
                var targetKind = edited.Condition is CheckCondition ? "checks" : "nodes";
                var node = edited.Nodes.Name.Included is [var first, ..] ? HoconPath.Render([first]) : "NAME";
                var setting = RuleOverride.GetExampleSetting(edited.Condition);
                var problem = $"disables this default rule for all other {targetKind}. "
                    + $"To change the rule for a subset, use {path}.overrides.{node} {{ {setting} }} instead. "
                    + $"To enable the rule only for a subset, use overrides {{ \"*\".enabled = off, {node}.enabled = on }}";
                yield return new RuleWarning(
                    file.Find(["rules", name, "nodes"])!.Origin, $"{path}.nodes {problem}", $"the selection {problem}");
            }
        }
    }

    private static HoconObject ReadEmbeddedRules()
    {
        using var stream = typeof(DefaultRules).Assembly.GetManifestResourceStream("rules.conf")
            ?? throw new InvalidOperationException("embedded resource rules.conf not found");
        using var reader = new StreamReader(stream);
        return HoconReader.Read(reader.ReadToEnd(), "rules.conf");
    }
}
