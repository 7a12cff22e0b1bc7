namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Makes names unique with suffixes such as "#2". Takes linear time even if thousands of rows have the same name.</summary>
internal sealed class SnmpNameSet
{
    private readonly Dictionary<string, int> _lastSuffixes = new(StringComparer.Ordinal);

    public string AddUnique(string name)
    {
        var candidate = name;
        while (!_lastSuffixes.TryAdd(candidate, 1))
        {
            candidate = $"{name}#{++_lastSuffixes[name]}";
        }

        return candidate;
    }
}
