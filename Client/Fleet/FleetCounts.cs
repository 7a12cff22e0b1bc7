namespace ClusterMonitor.Client.Fleet;

/// <summary>The number of nodes in each state. An instance is valid until a node is added or removed, or changes its state.</summary>
internal sealed class FleetCounts
{
    private readonly int[] _countsByState = new int[16];

    public FleetCounts(FleetState fleet)
    {
        foreach (var row in fleet.Rows)
        {
            if (row.IsRetiring)
            {
                RetiringCount++;
                continue;
            }

            ActiveCount++;
            _countsByState[(int)row.State & 15]++;
        }
    }

    /// <summary>Gets the number of retiring nodes, which all other counts exclude.</summary>
    public int RetiringCount { get; }

    public int ActiveCount { get; }

    /// <summary>Gets the number of nodes that are down or unreachable.</summary>
    public int UnavailableCount => GetCount(AvailabilityState.AvailabilityDown) + GetCount(AvailabilityState.AvailabilityUnreachable);

    public int GetCount(AvailabilityState state) => _countsByState[(int)state & 15];
}
