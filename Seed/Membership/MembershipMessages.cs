namespace ClusterMonitor.Seed.Membership;

// From ClusterListener to MembershipSupervisor, in the supervisor's own terms.

/// <summary>A member's status changed; <see cref="MemberStatus.Removed"/>: it was removed.</summary>
internal sealed record MemberStatusChanged(Address Address, MemberStatus Status, bool IsSeed);

/// <summary>A failure detector reports a member unreachable, or reachable again.</summary>
internal sealed record ReachabilityChanged(Address Address, bool IsReachable);

/// <summary>A link to a peer was opened, or broke with <paramref name="Detail"/>, maybe after a goodbye.</summary>
internal sealed record LinkStateChanged(Address Address, bool Open, string Detail, bool Left = false)
{
    /// <summary>The peer said that it comes back, maybe at another seed.</summary>
    public bool StartsAnew { get; init; }
}

/// <summary>
/// host -> membership, before the seed stops: record that it watched until this moment. Answered with <see cref="Done"/>.
/// </summary>
internal sealed record SeedStopping;

/// <summary>The actors and functions that membership uses.</summary>
/// <param name="Fleet">Receives every state for display.</param>
/// <param name="Evidence">Time of the last frame from each peer, and the reason why a link ended.</param>
/// <param name="Down">Removes a member from the cluster. Only membership calls it.</param>
/// <param name="Listener">The child that listens to cluster and transport; null in tests that send its messages themselves.</param>
internal sealed record MembershipDependencies(
    ICanTell Nodes,
    ICanTell Fleet,
    IPeerEvidence Evidence,
    Action<Address> Down,
    Props? Listener,
    TimeProvider Clock)
{
    /// <summary>The other seeds.</summary>
    public ICanTell Peers { get; init; } = ActorRefs.Nobody;
}
