namespace ClusterMonitor.NodeAgent.Snmp;

internal static class SnmpWarnings
{
    private const int MaxListedNames = 5;

    /// <summary>Removes the items that exceed a limit and adds a warning that names them.</summary>
    public static void ApplyLimit<T>(List<T> items, int limit, string noun, Func<T, string> getName, ICollection<string> warnings)
    {
        if (items.Count > limit)
        {
            warnings.Add($"exceeded the limit of {limit} {noun}; omitted: {FormatNames([.. items.Skip(limit).Select(getName)])}");
            items.RemoveRange(limit, items.Count - limit);
        }
    }

    public static string FormatNames(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(MaxListedNames)) + (names.Count > MaxListedNames ? $" and {names.Count - MaxListedNames} more" : "");
}
