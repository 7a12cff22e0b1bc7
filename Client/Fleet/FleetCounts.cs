namespace ClusterMonitor.Client.Fleet;

/// <summary>
/// Aggregates that require a scan of all nodes. An instance is valid until a node is added or removed, or changes its identity or state.
/// </summary>
internal sealed class FleetCounts
{
    private readonly int[] _countsByState = new int[16];

    public FleetCounts(FleetState fleet)
    {
        FleetRow? first = null;
        foreach (var row in fleet.Rows)
        {
            _countsByState[(int)row.State & 15]++;
            VersionMismatchCount += Release.Differs(row.Identity.AgentVersion, fleet.Seed.Version) ? 1 : 0;
            if (row.IsUnavailable)
            {
                UnavailableCount++;
                UnavailableSinceMs = first is null ? row.Status.SinceMs : Math.Min(UnavailableSinceMs, row.Status.SinceMs);
                first ??= row;
            }
        }

        UnavailableNodeName = UnavailableCount == 1 ? first!.Name : "";
        CommonLabel = UnavailableCount > 1 ? FindCommonLabel(first!, fleet) : default;
    }

    /// <summary>Gets the number of nodes that are down or unreachable.</summary>
    public int UnavailableCount { get; }

    /// <summary>Gets the number of nodes whose agent version differs from the seed version.</summary>
    public int VersionMismatchCount { get; }

    /// <summary>Gets the name of the unavailable node if there is exactly one; otherwise, an empty string.</summary>
    public string UnavailableNodeName { get; }

    /// <summary>
    /// Gets a label that all unavailable nodes share and at least one available node lacks. The key is null if there is no such label or
    /// fewer than two nodes are unavailable.
    /// </summary>
    public (string? Key, string? Value) CommonLabel { get; }

    /// <summary>Gets the Unix time in milliseconds at which the earliest current outage began, or 0 if all nodes are available.</summary>
    public long UnavailableSinceMs { get; }

    public int GetCount(AvailabilityState state) => _countsByState[(int)state & 15];

    /// <summary>Returns the first label that all unavailable nodes share and at least one available node does not have.</summary>
    private static (string? Key, string? Value) FindCommonLabel(FleetRow first, FleetState fleet)
    {
        foreach (var (key, value) in first.Identity.Labels)
        {
            var isShared = true;
            var isDistinctive = false;
            foreach (var row in fleet.Rows)
            {
                var hasLabel = row.Identity.Labels.TryGetValue(key, out var other) && other == value;
                isShared &= hasLabel || !row.IsUnavailable;
                isDistinctive |= !hasLabel;
            }

            if (isShared && isDistinctive)
            {
                return (key, value);
            }
        }

        return default;
    }
}
