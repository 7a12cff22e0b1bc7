namespace ClusterMonitor.Seed.Alerting.Alerts.Conditions;

/// <summary>Maps rule configuration keys to the readers of all supported conditions.</summary>
internal static class ConditionCatalog
{
    private static readonly (string Key, Func<ConfigBlock, Condition> Read)[] ConditionReaders =
    [
        ("state", StateCondition.Read),
        ("service", CheckCondition.Read),
        ("metric", ReadMetric),
        ("process", ProcessCondition.Read),
        ("unit", UnitCondition.Read),
        (CheckWarningCondition.Key, CheckWarningCondition.Read),
        ("log", LogCondition.Read),
        (QueryCondition.Key, QueryCondition.Read),
    ];

    private static readonly (string Key, Func<ConfigBlock, Condition> Read)[] MetricConditionReaders =
    [
        ("above", ThresholdCondition.Read),
        ("below", ThresholdCondition.Read),
        ("reaches", TrendCondition.Read),
        ("absent", AbsenceCondition.Read),
    ];

    public static IEnumerable<string> Keys => ConditionReaders.Concat(MetricConditionReaders).Select(reader => reader.Key);

    /// <exception cref="HoconException">The rule has no condition, multiple conditions, or a malformed condition.</exception>
    public static Condition Read(ConfigBlock fields) =>
        SelectReader(fields, ConditionReaders, "missing condition", "conflicting conditions")(fields);

    /// <summary>Returns true if the block contains a condition key or a likely misspelling of one.</summary>
    public static bool MayHaveCondition(ConfigBlock fields) =>
        fields.Keys.Any(key => SpellingSuggester.FindClosest(key, ConditionReaders.Select(s => s.Key)) is not null);

    private static Condition ReadMetric(ConfigBlock fields)
    {
        SeriesCondition.ReadSeriesSelector(fields); // Read the selector so that its keys are registered for spelling suggestions.
        return SelectReader(fields, MetricConditionReaders, "missing metric comparison", "conflicting metric comparisons")(fields);
    }

    private static Func<ConfigBlock, Condition> SelectReader(
        ConfigBlock fields, (string Key, Func<ConfigBlock, Condition> Read)[] readers, string missingMessage, string conflictMessage)
    {
        string[] keys = [.. readers.Select(k => k.Key)];
        return readers.Where(k => fields.Contains(k.Key)).ToList() switch
        {
            [var match] => match.Read,
            [] => throw fields.CreateMissingKeyError(keys, $"{missingMessage}; set one of {string.Join(", ", keys)}"),
            var conflicts =>
                throw fields.CreateError($"{conflictMessage}; set only one of {string.Join(" and ", conflicts.Select(k => k.Key))}"),
        };
    }
}
