namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>
/// Tracks the read failures of one MIB. Series that cannot be read are reported without a value, because removing a series would resolve
/// its alerts.
/// </summary>
/// <param name="remedy">Tells the user how to stop polling the MIB.</param>
internal sealed class MibTracker(string name, string remedy = "to stop polling this MIB, add it to the check's exclude-mibs setting")
{
    private const int FailureThreshold = 2;

    private List<SnmpSeries> _lastSeries = [];
    private int _lastIncompleteColumnCount;
    private int _consecutiveFailures;

    /// <summary>Gets the error if the MIB could not be read in consecutive polls, or null otherwise.</summary>
    public CollectorError? Error { get; private set; }

    /// <summary>Returns the series to report for a walk that produced <paramref name="series"/>.</summary>
    public List<SnmpSeries> RecordWalk(SnmpTable table, List<SnmpSeries> series, SnmpWarnings warnings)
    {
        // Some devices always fail on certain columns, so compare with the last successful walk.
        if (_lastSeries.Count > 0 && (table.IsEmpty || table.IncompleteColumnCount > _lastIncompleteColumnCount))
        {
            var missing = RecordFailure(table.IsEmpty ? "the device no longer returns any values" : "the walk is incomplete", warnings);
            return [.. series.UnionBy(missing, s => s.Descriptor)];
        }

        _lastIncompleteColumnCount = table.IncompleteColumnCount;
        _consecutiveFailures = 0;
        Error = null;
        return _lastSeries = series;
    }

    /// <summary>Returns the series of the last successful walk without their values.</summary>
    public List<SnmpSeries> RecordFailure(string reason, SnmpWarnings warnings)
    {
        if (++_consecutiveFailures >= FailureThreshold)
        {
            Error = new CollectorError(name, $"{reason}; {remedy}");
        }
        else
        {
            warnings.Add($"cannot read {name}: {reason}");
        }

        return _lastSeries.ConvertAll(s => s with { Value = MetricValue.Missing });
    }
}
