using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Fleet.Membership;

internal closed record MemberEvent(Address Address);

/// <summary>
/// Sent by <see cref="MemberListener"/> when the status of a cluster member changes, including when the member is removed.
/// </summary>
internal sealed record MemberStatusChanged(Address Address, MemberStatus Status, bool IsSeed) : MemberEvent(Address);

/// <summary>Sent when the failure detector marks a member as unreachable or reachable.</summary>
internal sealed record ReachabilityChanged(Address Address, bool IsReachable) : MemberEvent(Address);

/// <summary>Sent when a link to a peer opens or closes. For a closed link, <paramref name="Detail"/> contains the reason.</summary>
internal sealed record LinkStateChanged(Address Address, bool IsOpen, string Detail, bool IsGraceful = false)
{
    /// <summary>Whether the peer announced that it will reconnect, possibly to a different seed.</summary>
    public bool WillReconnect { get; init; }

    /// <summary>Whether the peer of a link that has opened is an agent.</summary>
    public bool IsAgent { get; init; }
}

/// <summary>
/// Sent by the host during shutdown to record the time until which the seed was running. The reply is <see cref="Done"/>.
/// </summary>
internal sealed record SeedStopping;

/// <summary>The dependencies of <see cref="MembershipActor"/>.</summary>
/// <param name="Fleet">The actor that receives node statuses for display.</param>
/// <param name="Evidence">Provides the time since the last frame from each peer.</param>
/// <param name="DownMember">Removes a member from the cluster. Must only be called by the membership actor.</param>
/// <param name="Listener">The props of the cluster listener, or null in tests that send its messages directly.</param>
internal sealed record MembershipDependencies(
    ICanTell Nodes,
    ICanTell Fleet,
    IPeerActivityProvider Evidence,
    Action<Address> DownMember,
    Props? Listener,
    ClockMonitor Clock)
{
    /// <summary>The actor that relays messages to peer seeds, or null if they share a database.</summary>
    public required ICanTell? Peers { get; init; }

    /// <summary>The recipients of <see cref="JournalStatusChanged"/>.</summary>
    public required ICanTell JournalSubscribers { get; init; }

    /// <summary>The recipients of <see cref="MembershipEffects.SeedEvents"/>.</summary>
    public ICanTell SeedEventSubscribers { get; init; } = ActorRefs.Nobody;

    /// <summary>Receives <see cref="NodesRepublished"/>.</summary>
    public ICanTell Alerts { get; init; } = ActorRefs.Nobody;

    /// <summary>Receives <see cref="SeedStopping"/>, so that nodes and checks become unknown at the same time.</summary>
    public ICanTell Checks { get; init; } = ActorRefs.Nobody;

    public Func<IEnumerable<EnrolledAgent>> GetEnrolledAgents { get; init; } = () => [];

    /// <summary>Tracks the seed's contacts with hosts other than its agents. Null if they are not tracked.</summary>
    public RemoteContactTracker? RemoteContacts { get; init; }

    public required SeedProblemRegistry Problems { get; init; }

    /// <summary>The unwritten events, which outlive the actor. If null, the actor has its own buffer.</summary>
    public PendingEventBuffer? PendingEvents { get; init; }

    public required RetirementDependencies Retirement { get; init; }
}

/// <summary>Requests the nodes that are not retired. The response is <see cref="ActiveNodes"/>.</summary>
internal sealed record ActiveNodesQuery;

internal sealed record ActiveNodes(IReadOnlyDictionary<string, string> NamesById);
