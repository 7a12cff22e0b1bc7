using ClusterMonitor.Seed.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>Provides the built-in rules and handles user changes to them.</summary>
internal static class DefaultRules
{
    private static readonly Lazy<HoconObject> LazyDocument = new(ReadEmbeddedRules);
    private static readonly Lazy<RuleSet> LazyRuleSet = new(() => RuleSetReader.Read(Document));

    public static HoconObject Document => LazyDocument.Value;

    public static RuleSet RuleSet => LazyRuleSet.Value;

    /// <summary>
    /// Adjusts each <c>clear</c> value inherited from a default rule to match a threshold changed by the user. The result is written into
    /// the rule block because a replay receives the block without the defaults.
    /// </summary>
    /// <param name="file">The user's file, merged over <see cref="Document"/>.</param>
    public static HoconObject AdjustInheritedClearThresholds(HoconObject file)
    {
        foreach (var (name, value) in (file.Find(["rules"]) as HoconObject)?.Fields ?? [])
        {
            if (value is HoconObject block && GetAdjustedClearThreshold(block) is { } clear)
            {
                file = WithField(file, "rules", WithField((HoconObject)file.Find(["rules"])!, name, WithField(block, "clear", clear)));
            }
        }

        return file;
    }

    /// <summary>Returns warnings for changes that disable a default rule on other nodes or refer to a rule that does not exist.</summary>
    public static IEnumerable<string> GetWarnings(HoconObject file, RuleSet rules)
    {
        foreach (var (name, value) in (file.Find(["rules"]) as HoconObject)?.Fields ?? [])
        {
            var path = $"rules.{HoconPath.Render([name])}";
            var defaultRule = RuleSet.Find(name);
            if (defaultRule is null && value is HoconObject { Fields: [{ Key: "enabled" }] })
            {
                yield return $"{value.Origin}: {path} disables an unknown rule"
                    + SpellingSuggester.FormatHint(name, RuleSet.Rules.Select(r => r.Name));
            }
            else if (defaultRule is not null && rules.Find(name) is { Nodes.HasIncludes: true } edited)
            {
                var targetKind = edited.Condition is ServiceCondition ? "checks" : "nodes";
                var node = edited.Nodes.Name.Included is [var first, ..] ? HoconPath.Render([first]) : "NAME";
                var setting = RuleOverride.GetExampleSetting(edited.Condition);
                yield return $"{file.Find(["rules", name, "nodes"])!.Origin}: {path}.nodes disables this default rule for all other "
                    + $"{targetKind}. To change the rule for a subset, use {path}.overrides.{node} {{ {setting} }} instead. "
                    + $"To enable the rule only for a subset, use overrides {{ \"*\".enabled = off, {node}.enabled = on }}";
            }
        }
    }

    private static HoconScalar? GetAdjustedClearThreshold(HoconObject block)
    {
        // Compare by reference to also detect rules copied with ${rules.NAME}. Merging and substitution preserve the identity of the
        // default value.
        if (block.Find(["clear"]) is not { } clear
            || RuleSet.Rules.FirstOrDefault(r => ReferenceEquals(Document.Find(["rules", r.Name, "clear"]), clear))?.Condition
                is not ThresholdCondition inherited)
        {
            return null;
        }

        if (block.Find([inherited.Above ? "above" : "below"]) is not HoconScalar { IsNull: false } configured)
        {
            return new HoconScalar("null", quoted: false, clear.Origin);
        }

        return ThresholdParser.TryParse(configured.Text, out var threshold) && threshold != inherited.Threshold
            ? new HoconScalar(
                inherited.GetClearThreshold(threshold).ToString(CultureInfo.InvariantCulture), quoted: true, configured.Origin)
            : null;
    }

    private static HoconObject WithField(HoconObject block, string key, HoconValue value) =>
        new([.. block.Fields.Select(f => f.Key == key ? KeyValuePair.Create(key, value) : f)], block.Origin);

    private static HoconObject ReadEmbeddedRules()
    {
        using var stream = typeof(DefaultRules).Assembly.GetManifestResourceStream("rules.conf")
            ?? throw new InvalidOperationException("embedded resource rules.conf not found");
        using var reader = new StreamReader(stream);
        return HoconReader.Read(reader.ReadToEnd(), "rules.conf");
    }
}
