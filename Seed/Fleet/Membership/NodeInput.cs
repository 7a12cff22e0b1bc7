namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>An event about a single node, used as input to <see cref="NodeStateMachine"/>.</summary>
internal closed record NodeInput
{
    private NodeInput()
    {
    }

    /// <summary>Indicates that the agent's handshake was accepted.</summary>
    /// <param name="HasLeft">Whether the agent's goodbye overtook the handshake.</param>
    /// <param name="Member">The state of the member at the agent's address.</param>
    internal sealed record HandshakeAccepted(ulong Incarnation, bool HasLeft = false, MemberState Member = MemberState.None) : NodeInput
    {
        /// <inheritdoc cref="NodeObservations.RebootReason"/>
        public string? RebootReason { get; init; }
    }

    /// <summary>Indicates that this seed received a live sample from the agent.</summary>
    internal sealed record SampleReceived(ulong Incarnation) : NodeInput;

    /// <summary>Indicates that the last frame on the node's link arrived at <paramref name="AtMonotonicMs"/>.</summary>
    internal sealed record FrameReceived(long AtMonotonicMs) : NodeInput;

    internal sealed record LinkOpened : NodeInput;

    /// <summary>Indicates that the link to the node closed. <paramref name="Detail"/> contains a human-readable reason.</summary>
    internal sealed record LinkClosed(string Detail, bool WillReconnect = false) : NodeInput;

    /// <summary>Indicates that the cluster reported a change in the status or reachability of the node's member.</summary>
    internal sealed record MemberChanged(MemberState State) : NodeInput;

    /// <summary>Indicates that the agent is shutting down gracefully.</summary>
    internal sealed record ShutdownAnnounced : NodeInput;

    /// <summary>Sets a maintenance window in wall-clock time. An end time in the past ends the maintenance.</summary>
    internal sealed record MaintenanceScheduled(long FromMs, long ToMs, string Reason) : NodeInput;

    /// <summary>
    /// Indicates that the seed process was briefly suspended or starved of CPU. The pause does not count toward node timeouts.
    /// </summary>
    internal sealed record MonitoringResumed(long PauseDurationMs) : NodeInput;

    /// <summary>Indicates that no seed could observe the node during the specified wall-clock interval.</summary>
    /// <param name="Reason">The reason, or null if no seed was running.</param>
    internal sealed record SeedOffline(long FromMs, long ToMs, string? Reason = null) : NodeInput
    {
        /// <summary>Gets an upper bound on the node's reconnect grace period. The configured limit also applies.</summary>
        public long MaxReconnectMs { get; init; } = long.MaxValue;
    }

    /// <summary>Indicates that another seed took over evaluation of the node without a gap in monitoring.</summary>
    internal sealed record OwnershipTransferred : NodeInput;

    /// <summary>
    /// Evidence from peer seeds. <paramref name="SeedName"/> is the seed that receives the node's live samples, or null if there is none.
    /// In that case, <paramref name="HasLeft"/> indicates whether a peer observed a graceful shutdown.
    /// </summary>
    internal sealed record PeerObservation(string? SeedName, bool HasLeft, ulong Incarnation) : NodeInput;

    /// <summary>The state of the check that polls a device.</summary>
    internal sealed record CheckState(AvailabilityState State, string Reason) : NodeInput;

    /// <summary>Triggers re-evaluation of timeouts when there is no other input.</summary>
    internal sealed record Tick : NodeInput
    {
        public static Tick Instance { get; } = new();
    }
}
