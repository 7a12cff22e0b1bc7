namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>A row of ifTable, reduced to the fields that distinguish a recreated interface from a distinct port.</summary>
/// <param name="LastChangeAge">The time since ifLastChange in hundredths of a second, or null if it is unknown.</param>
internal sealed record InterfaceRow(
    SnmpOid Index, string IfName, string Description, bool IsUp, bool IsDisabled, bool HasTraffic, uint? LastChangeAge)
{
    public uint IfIndex => Index.Parts[0];
}

/// <summary>Removes the rows that a device retains for interfaces that were deleted and then recreated under a new ifIndex.</summary>
internal sealed class StaleInterfaceFilter
{
    // Net-SNMP reports a deleted interface as disabled for five minutes (IFTABLE_REMOVE_MISSING_AFTER), plus its cache timeout.
    private const uint MaxRetentionTicks = 33_000;

    private Dictionary<uint, RowState> _states = [];
    private int _restartCount;

    private enum RowState
    {
        Unknown,
        Unused,
        Used,
        Stale,
    }

    /// <param name="rows">The rows in ascending order of their indexes.</param>
    /// <param name="restartCount">See <see cref="SnmpUptimeTracker.RestartCount"/>.</param>
    public void RemoveStaleRows(List<InterfaceRow> rows, int restartCount)
    {
        if (restartCount != _restartCount)
        {
            _restartCount = restartCount;
            _states.Clear();
        }

        var stale = rows.GroupBy(row => (row.IfName, row.Description))
            .Where(group => group.Count() > 1 && group.Key != ("", ""))
            .SelectMany(group => FindStaleRows([.. group]))
            .Select(row => row.IfIndex)
            .ToHashSet();
        _states = rows.ToDictionary(
            row => row.IfIndex, row => stale.Contains(row.IfIndex) ? RowState.Stale : WasUsed(row) ? RowState.Used : RowState.Unused);
        rows.RemoveAll(row => stale.Contains(row.IfIndex));
    }

    private static bool LooksDeleted(InterfaceRow row, InterfaceRow successor) =>
        row is { IsDisabled: true, IsUp: false, LastChangeAge: <= MaxRetentionTicks } && row.LastChangeAge >= successor.LastChangeAge;

    private RowState GetState(InterfaceRow row) => _states.GetValueOrDefault(row.IfIndex);

    private bool WasUsed(InterfaceRow row) => row.IsUp || row.HasTraffic || GetState(row) == RowState.Used;

    private IEnumerable<InterfaceRow> FindStaleRows(List<InterfaceRow> sameName)
    {
        var live = sameName.FindAll(row => row.IsUp || GetState(row) != RowState.Stale);
        if (live.Count == 0)
        {
            return [];
        }

        var successor = live.FindLast(row => GetState(row) == RowState.Unknown);
        var isRecreated = successor is not null && IsSuccessor(successor, live.FindAll(row => row != successor));
        return sameName.Except(isRecreated ? [successor!] : live);
    }

    private bool IsSuccessor(InterfaceRow row, List<InterfaceRow> others) => others.Count(o => GetState(o) != RowState.Unknown) switch
    {
        // Without a previous poll, only Net-SNMP's pattern is conclusive. A port that has been disabled since a reboot has no traffic.
        0 => others.TrueForAll(o => LooksDeleted(o, row)) && others.Exists(o => o.HasTraffic),
        1 => others.TrueForAll(o => (!o.IsUp && WasUsed(o)) || LooksDeleted(o, row)),

        // Rows that have coexisted are distinct ports.
        _ => false,
    };
}
