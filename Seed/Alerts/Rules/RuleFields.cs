namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>Reads values that only the files of rules and checks have.</summary>
internal static class RuleFields
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(366);

    public static long Time(this ConfigBlock fields, string key, long ifAbsent) =>
        (long)fields.Duration(key, TimeSpan.FromMilliseconds(ifAbsent), TimeSpan.Zero, Longest).TotalMilliseconds;

    /// <summary>A value of a metric; null: it is not set.</summary>
    public static double? Quantity(this ConfigBlock fields, string key) => fields.Read<double>(key, ThresholdParser.TryParse, ThresholdParser.Hint);

    public static Patterns Patterns(this ConfigBlock fields, string key) => new(fields.Texts(key), ofHosts: key == "node");

    public static Patterns Hosts(this ConfigBlock fields, string key) => new(fields.Texts(key), ofHosts: true);

    /// <summary>A block of patterns, and those that stand beside it under names of their own.</summary>
    public static KeyedPatterns Keyed(this ConfigBlock fields, string key, params string[] beside) => new(
    [
        .. fields.Inner(key) is { } block ? block.Keys.Select(k => KeyValuePair.Create(k, block.Patterns(k))) : [],
        .. beside.Where(fields.Has).Select(k => KeyValuePair.Create(k, fields.Patterns(k))),
    ]);

    /// <summary>Reads a block within this one, or an empty one if it is missing, and refuses the keys that are not read.</summary>
    public static T Block<T>(this ConfigBlock fields, string key, Func<ConfigBlock, T> read)
    {
        var block = fields.Inner(key) ?? new ConfigBlock(HoconObject.Empty, key);
        var made = read(block);
        block.NoOthers();
        return made;
    }
}
