namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Combines the series of several MIBs. The first value of a series is used, except that any MIB can report a fault.</summary>
internal sealed class SnmpSeriesMerger
{
    private readonly OrderedDictionary<MetricDescriptor, long> _values = [];

    public IEnumerable<SnmpSeries> Series => _values.Select(entry => new SnmpSeries(entry.Key, entry.Value));

    public void Add(IEnumerable<SnmpSeries> series)
    {
        // Memory series from different MIBs would not add up.
        var hasMemory = _values.Any(entry => IsMemory(entry.Key));
        foreach (var (descriptor, value) in series.Where(s => !hasMemory || !IsMemory(s.Descriptor)))
        {
            var isFault = value == 1 && descriptor.Name == OidMapping.Status && descriptor.Attribute("state") is "degraded" or "failed";
            if (isFault || _values.GetValueOrDefault(descriptor, MetricValue.Missing) == MetricValue.Missing)
            {
                _values[descriptor] = value;
            }
        }
    }

    private static bool IsMemory(MetricDescriptor metric) => metric.Name.StartsWith("system.memory.", StringComparison.Ordinal);
}
