using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Checks.Placement;

/// <summary>Represents a node whose agent can run checks.</summary>
/// <param name="Host">The agent's host name or address, or empty if unknown.</param>
internal sealed record ProbeLocation(
    string NodeId, string Name, ImmutableSortedDictionary<string, string> Labels, ulong Incarnation, string Host)
{
    public NodeStatus Status { get; init; } = new();

    /// <summary>Whether the node is a device, which can host the target of a check but cannot run checks.</summary>
    public bool IsDevice => DeviceNode.IsDeviceId(NodeId);

    /// <summary>The <see cref="CheckKind"/> values that the agent announced.</summary>
    public ImmutableArray<int> CheckKinds { get; init; } = [];

    public bool CanProbe => Status.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect;

    public bool IsUnavailable => Status.State is AvailabilityState.AvailabilityUnreachable or AvailabilityState.AvailabilityDown;

    public bool Supports(CheckKind kind) => CheckKinds.Contains((int)kind);
}
