using System.Collections.ObjectModel;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Collects the warnings of one poll.</summary>
internal sealed class SnmpWarnings : Collection<string>
{
    private const int MaxListedNames = 5;

    /// <summary>Gets an error for each exceeded limit, because rules cannot fire for the omitted series.</summary>
    public List<CollectorError> LimitErrors { get; } = [];

    /// <summary>Removes the items that exceed a limit and adds a warning that names them.</summary>
    public void ApplyLimit<T>(List<T> items, int limit, string noun, Func<T, string> getName)
    {
        if (items.Count > limit)
        {
            var reason = $"exceeded the limit of {limit} {noun}";
            LimitErrors.Add(new CollectorError("SNMP", reason));
            Add($"{reason}; omitted: {FormatNames([.. items.Skip(limit).Select(getName)])}");
            items.RemoveRange(limit, items.Count - limit);
        }
    }

    public static string FormatNames(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(MaxListedNames)) + (names.Count > MaxListedNames ? $" and {names.Count - MaxListedNames} more" : "");
}
