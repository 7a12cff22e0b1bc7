using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>Indicates that a node's identity or status has changed. Null properties are unchanged.</summary>
internal sealed record NodeStatusChanged(string NodeId, NodeIdentity? Identity, NodeStatus? Status)
{
    /// <summary>
    /// True if the node left before the seed was upgraded and has not reconnected since. Releases before that upgrade did not alert on
    /// departures.
    /// </summary>
    public bool LeftBeforeUpgrade { get; init; }

    /// <summary>The periods during which the node was shut down. Valid only if <see cref="Status"/> is set.</summary>
    public IReadOnlyList<StateInterval> Shutdowns { get; init; } = [];

    /// <summary>Set for an ephemeral node.</summary>
    public NodePresence? PoolMember { get; init; }

    /// <summary>A seed problem that may have caused the node's outage, or empty.</summary>
    public string SeedImpairment { get; init; } = "";

    /// <summary>The latest host failure that was discovered only after its reboot.</summary>
    public AvailabilityCorrection? UncleanReboot { get; init; }
}

/// <summary>Requests the availability history of a node. The response is <see cref="AvailabilityResponse"/>.</summary>
internal sealed record AvailabilityQuery(string NodeId);

/// <summary>
/// Contains a node's evidence, maintenance windows, latest transitions and outages from the last 30 days. Transitions and outages are
/// ordered newest first and limited to 100 each.
/// </summary>
internal sealed record AvailabilityResponse(
    Evidence Evidence,
    IReadOnlyList<StateChanged> Transitions,
    IReadOnlyList<MaintenanceSet> Maintenance,
    long FirstSeenMs,
    IReadOnlyList<Outage> Outages);

/// <summary>Requests the state of every node at a point in time. The response is <see cref="FleetStatus"/>.</summary>
/// <param name="RetiredSinceMs">If set, retired nodes that have history after this time are included.</param>
internal sealed record FleetStatusQuery(long TimeMs, long? RetiredSinceMs = null);

/// <summary>Contains the nodes known at the requested time, with their current identity and their status at that time.</summary>
internal sealed record FleetStatus(IReadOnlyList<FleetNode> Nodes)
{
    /// <summary>Gets the periods during which nodes were shut down, keyed by node ID.</summary>
    public IReadOnlyDictionary<string, StateInterval[]> Shutdowns { get; init; } = ImmutableDictionary<string, StateInterval[]>.Empty;

    /// <summary>Gets the times at which nodes were found to have stopped reporting, oldest first and keyed by node ID.</summary>
    public IReadOnlyDictionary<string, long[]> Departures { get; init; } = ImmutableDictionary<string, long[]>.Empty;
}

/// <summary>Requests the states of every node or check in a time range. The response is <see cref="StateTimelines"/>.</summary>
/// <param name="UseHistoricalIdentity">
/// True to use the names and labels from that time. Checks always use their latest name.
/// </param>
internal sealed record StateTimelinesQuery(long FromMs, long ToMs, bool UseHistoricalIdentity = false);

internal sealed record StateTimelines(IReadOnlyList<StateTimeline> Timelines)
{
    /// <summary>Gets the names of the paused checks. A check that has never run has no timeline.</summary>
    public IReadOnlyCollection<string> PausedNames { get; init; } = [];

    /// <summary>Gets the names of the enabled checks. The timeline of a resumed check shows it as paused until its first result.</summary>
    public IReadOnlyCollection<string> EnabledNames { get; init; } = [];
}

/// <summary>The consecutive states of a node or check, starting from when it was first seen.</summary>
internal sealed record StateTimeline(string Id, string Name, IReadOnlyList<StateInterval> Spans)
{
    /// <summary>The node's historical identity, if requested.</summary>
    public NodeIdentity? Identity { get; init; }

    /// <summary>The pool of an ephemeral node, or empty.</summary>
    public string Pool { get; init; } = "";

    /// <summary>Whether the node has been removed, so that it has no metrics. Not set for historical identities.</summary>
    public bool IsRemoved { get; init; }
}

/// <summary>Requests that the full state be published again, for example after a subscriber restarts.</summary>
internal sealed record RepublishState;

/// <summary>Follows the last <see cref="NodeStatusChanged"/> that membership sends for a <see cref="RepublishState"/>.</summary>
internal sealed record NodesRepublished;

/// <summary>Follows the last check status that the checks actor sends for a <see cref="RepublishState"/>.</summary>
internal sealed record ChecksRepublished;

/// <summary>Reports a rejected peer so that the rejection is recorded in the event history.</summary>
/// <param name="Name">The peer's name, if known.</param>
/// <param name="Peer">The peer's role and address.</param>
/// <param name="Reason">A user-facing reason, which must be identical for the same cause.</param>
internal sealed record PeerRejected(string Name, string Peer, string Reason);
