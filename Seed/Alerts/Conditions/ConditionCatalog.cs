using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Conditions;

/// <summary>The only list of conditions: the key by which a rule has one, and what reads it.</summary>
internal static class ConditionCatalog
{
    private static readonly (string Key, Func<ConfigBlock, Condition> Read)[] Subjects =
    [
        ("state", StateCondition.Read),
        ("service", ServiceCondition.Read),
        ("metric", ReadMetric),
        ("process", ProcessCondition.Read),
        ("unit", UnitCondition.Read),
        (ServiceWarningCondition.Key, ServiceWarningCondition.Read),
    ];

    private static readonly (string Key, Func<ConfigBlock, Condition> Read)[] OfMetric =
    [
        ("above", ThresholdCondition.Read),
        ("below", ThresholdCondition.Read),
        ("reaches", TrendCondition.Read),
        ("absent", AbsenceCondition.Read),
    ];

    /// <exception cref="HoconException">It has none, more than one, or one that is malformed.</exception>
    public static Condition Read(ConfigBlock fields) => Choose(fields, Subjects, "what is it about?", "it is about")(fields);

    /// <summary>Whether the block has the key of a condition, possibly misspelled.</summary>
    public static bool MayHaveCondition(ConfigBlock fields) =>
        fields.Keys.Any(key => DidYouMean.To(key, Subjects.Select(s => s.Key)) is not null);

    private static Condition ReadMetric(ConfigBlock fields)
    {
        ColumnCondition.ReadColumns(fields); // so that suggestions for a misspelt key include these
        return Choose(fields, OfMetric, "when does it fire?", "it fires by")(fields);
    }

    private static Func<ConfigBlock, Condition> Choose(
        ConfigBlock fields, (string Key, Func<ConfigBlock, Condition> Read)[] kinds, string question, string answer)
    {
        string[] keys = [.. kinds.Select(k => k.Key)];
        return kinds.Where(k => fields.Has(k.Key)).ToList() switch
        {
            [var one] => one.Read,
            [] => throw fields.Missing(keys, $"{question} Set one of {string.Join(", ", keys)}"),
            var several => throw fields.Problem($"{answer} one of {string.Join(" and ", several.Select(k => k.Key))}, not several"),
        };
    }
}
