namespace ClusterMonitor.NodeAgent.Snmp;

internal static class SnmpWarnings
{
    private const string LimitPrefix = "exceeded the limit of ";
    private const int MaxListedNames = 5;

    /// <summary>Returns an error for each exceeded limit, because rules cannot fire for the omitted series.</summary>
    public static IEnumerable<string> GetLimitErrors(IEnumerable<string> warnings) =>
        warnings.Where(warning => warning.StartsWith(LimitPrefix, StringComparison.Ordinal)).Select(w => $"SNMP ({w.Split(';')[0]})");

    /// <summary>Removes the items that exceed a limit and adds a warning that names them.</summary>
    public static void ApplyLimit<T>(List<T> items, int limit, string noun, Func<T, string> getName, ICollection<string> warnings)
    {
        if (items.Count > limit)
        {
            warnings.Add($"{LimitPrefix}{limit} {noun}; omitted: {FormatNames([.. items.Skip(limit).Select(getName)])}");
            items.RemoveRange(limit, items.Count - limit);
        }
    }

    public static string FormatNames(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(MaxListedNames)) + (names.Count > MaxListedNames ? $" and {names.Count - MaxListedNames} more" : "");
}
