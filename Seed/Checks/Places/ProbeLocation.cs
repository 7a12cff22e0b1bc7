namespace ClusterMonitor.Seed.Checks.Places;

/// <summary>A node whose agent may run checks, from membership.</summary>
/// <param name="Host">The agent's host, if the cluster knows it.</param>
internal sealed record ProbeLocation(string NodeId, string Name, ImmutableSortedDictionary<string, string> Labels, ulong Incarnation, string Host)
{
    public NodeStanding Standing { get; init; } = new();

    public bool CanLook => Standing.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect;

    public bool IsLost => Standing.State is AvailabilityState.AvailabilityUnreachable or AvailabilityState.AvailabilityDown;
}
