using ClusterMonitor.Seed.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>The rules that ship with the seed, and the effect of a user's edits on them. Pure.</summary>
internal static class DefaultRules
{
    private static readonly Lazy<HoconObject> Shipped = new(ReadShipped);
    private static readonly Lazy<RuleSet> Parsed = new(() => RuleSetReader.Read(File));

    public static HoconObject File => Shipped.Value;

    public static RuleSet Set => Parsed.Value;

    /// <summary>
    /// Moves each <c>clear</c> that is inherited from a default rule along with a threshold that the user changed. The result is written
    /// into the rule's block, because a replay gets that block without the defaults.
    /// </summary>
    /// <param name="file">The user's file, merged over <see cref="File"/>.</param>
    public static HoconObject AdjustInheritedClear(HoconObject file)
    {
        foreach (var (name, value) in (file.Find(["rules"]) as HoconObject)?.Fields ?? [])
        {
            if (value is HoconObject block && AdjustedClear(block) is { } clear)
            {
                file = With(file, "rules", With((HoconObject)file.Find(["rules"])!, name, With(block, "clear", clear)));
            }
        }

        return file;
    }

    /// <summary>Warns of edits that take a default rule away from nodes, or that miss the rule they are meant for.</summary>
    public static IEnumerable<string> Warnings(HoconObject file, RuleSet rules)
    {
        foreach (var (name, value) in (file.Find(["rules"]) as HoconObject)?.Fields ?? [])
        {
            var path = $"rules.{HoconPath.Render([name])}";
            var shipped = Set.Find(name);
            if (shipped is null && value is HoconObject { Fields: [{ Key: "enabled" }] })
            {
                yield return $"{value.Origin}: {path} is disabled, but no rule has this name"
                    + DidYouMean.Hint(name, Set.Rules.Select(r => r.Name));
            }
            else if (shipped is not null && rules.Find(name) is { Nodes.IsPositive: true } edited)
            {
                var others = edited.Condition is ServiceCondition ? "services" : "nodes";
                var node = edited.Nodes.Name.Included is [var first, ..] ? HoconPath.Render([first]) : "NAME";
                var setting = RuleOverride.ExampleFor(edited.Condition);
                yield return $"{file.Find(["rules", name, "nodes"])!.Origin}: {path}.nodes turns this default rule off for all other "
                    + $"{others}. To change it only for some, write {path}.overrides.{node} {{ {setting} }} instead. "
                    + $"To keep it only for some, write overrides {{ \"*\".enabled = off, {node}.enabled = on }}";
            }
        }
    }

    private static HoconScalar? AdjustedClear(HoconObject block)
    {
        // Merging and substitutions keep the default's value object, so this also finds copies: mine = ${rules.memory-full} { … }.
        if (block.Find(["clear"]) is not { } clear
            || Set.Rules.FirstOrDefault(r => ReferenceEquals(File.Find(["rules", r.Name, "clear"]), clear))?.Condition
                is not ThresholdCondition inherited)
        {
            return null;
        }

        if (block.Find([inherited.Above ? "above" : "below"]) is not HoconScalar { IsNull: false } written)
        {
            return new HoconScalar("null", quoted: false, clear.Origin);
        }

        return ThresholdParser.TryParse(written.Text, out var threshold) && threshold != inherited.Threshold
            ? new HoconScalar(inherited.ClearFor(threshold).ToString(CultureInfo.InvariantCulture), quoted: true, written.Origin)
            : null;
    }

    private static HoconObject With(HoconObject block, string key, HoconValue value) =>
        new([.. block.Fields.Select(f => f.Key == key ? KeyValuePair.Create(key, value) : f)], block.Origin);

    private static HoconObject ReadShipped()
    {
        using var stream = typeof(DefaultRules).Assembly.GetManifestResourceStream("rules.conf")
            ?? throw new InvalidOperationException("the rules are missing from this build");
        using var reader = new StreamReader(stream);
        return HoconReader.Read(reader.ReadToEnd(), "rules.conf");
    }
}
