namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>The observations from which the availability state of a node is derived.</summary>
internal sealed record NodeObservations
{
    /// <summary>The sentinel monotonic timestamp for an event that has not occurred.</summary>
    public const long UnsetTimestamp = long.MinValue / 4;

    public required string NodeId { get; init; }

    public required string Name { get; init; }

    /// <summary>The ID of the current agent process, or 0 if no agent has connected yet.</summary>
    public ulong Incarnation { get; init; }

    /// <summary>Whether the node is a device, whose state is derived from <see cref="CheckState"/> alone.</summary>
    public bool IsDevice { get; init; }

    /// <summary>The state of the device's check, or null if it has not been reported since the seed started.</summary>
    public NodeInput.CheckState? CheckState { get; init; }

    /// <summary>The displayed state. Unspecified before the first transition.</summary>
    public AvailabilityState State { get; init; }

    /// <summary>The Unix time in milliseconds at which the node entered the displayed state.</summary>
    public long StateSinceMs { get; init; }

    public string Reason { get; init; } = "";

    /// <summary>The state of the node without taking maintenance into account.</summary>
    public AvailabilityState EvaluatedState { get; init; }

    public string EvaluatedReason { get; init; } = "";

    /// <summary>The monotonic time at which the node entered <see cref="EvaluatedState"/>.</summary>
    public long EvaluatedSinceMonotonicMs { get; init; } = UnsetTimestamp;

    /// <summary>The monotonic time at which the node last became suspect.</summary>
    public long SuspectSinceMonotonicMs { get; init; } = UnsetTimestamp;

    /// <summary>Whether the agent shut down gracefully and has not reconnected since.</summary>
    public bool HasLeft { get; init; }

    /// <summary>
    /// Whether a peer seed or the cluster reported that the agent left while it was not connected to this seed. Any direct contact resets
    /// the flag, because the agent may have left only that peer or cluster.
    /// </summary>
    public bool IsReportedLeft { get; init; }

    /// <summary>The last reported state of the node's cluster member.</summary>
    public MemberState Member { get; init; }

    /// <summary>Whether the agent announced that it would reconnect when its link last closed.</summary>
    public bool WillReconnect { get; init; }

    /// <summary>The last known state of the link to the node.</summary>
    public LinkState Link { get; init; }

    /// <summary>
    /// The monotonic time at which the link closed or the node timed out. Reset to <see cref="UnsetTimestamp"/> when contact is
    /// re-established.
    /// </summary>
    public long DisconnectedMonotonicMs { get; init; } = UnsetTimestamp;

    /// <summary>The reason the link closed.</summary>
    public string LinkCloseReason { get; init; } = "";

    /// <summary>The monotonic time of the last contact of any kind.</summary>
    public long LastContactMonotonicMs { get; init; } = UnsetTimestamp;

    /// <summary>
    /// The Unix time in milliseconds of the last contact, or 0 if there was none. Stored separately because the wall clock and the
    /// monotonic clock drift apart over time.
    /// </summary>
    public long LastContactMs { get; init; }

    /// <summary>The monotonic time of the last live sample.</summary>
    public long LastSampleMonotonicMs { get; init; } = UnsetTimestamp;

    /// <summary>The Unix time in milliseconds of the last live sample, or 0 if there was none.</summary>
    public long LastSampleMs { get; init; }

    /// <summary>The peer seed that receives the node's live samples, or null if there is none.</summary>
    public string? ObservingSeed { get; init; }

    /// <summary>Whether a sample has been received since the agent connected. Distinguishes <c>Up</c> from <c>Joining</c>.</summary>
    public bool HasReceivedSample { get; init; }

    /// <summary>Whether the next transition to <c>Up</c> or <c>Joining</c> should report an agent restart as its reason.</summary>
    public bool HasRestarted { get; init; }

    /// <summary>One of <see cref="RebootReasons"/> from an unclean reboot until the node is up; otherwise, null.</summary>
    public string? RebootReason { get; init; }

    /// <summary>
    /// The monotonic time of a handshake that followed a node or seed outage. The previous state is retained until the first sample
    /// arrives, which resets this value.
    /// </summary>
    public long ReconnectedMonotonicMs { get; init; } = UnsetTimestamp;

    /// <summary>Whether the node was known before a seed outage or failover and has not made contact since.</summary>
    public bool IsAwaitingContact { get; init; }

    /// <summary>The monotonic time at which the node's timeouts started, moved forward by each later pause of the seed.</summary>
    public long MonitoredSinceMonotonicMs { get; init; } = UnsetTimestamp;

    /// <summary>The <see cref="NodeInput.SeedOffline.MaxReconnectMs"/> of the last seed outage.</summary>
    public long MaxReconnectMs { get; init; } = long.MaxValue;

    /// <summary>The start of the maintenance window, as Unix time in milliseconds.</summary>
    public long MaintenanceFromMs { get; init; }

    /// <summary>The end of the maintenance window, as Unix time in milliseconds, or 0 if no maintenance is scheduled.</summary>
    public long MaintenanceToMs { get; init; }

    public string MaintenanceReason { get; init; } = "";

    public bool IsInMaintenance(long wallMs) => wallMs >= MaintenanceFromMs && wallMs < MaintenanceToMs;

    /// <summary>The monotonic time from which timeouts are measured: the later of the last contact and the start of monitoring.</summary>
    public long InactiveSinceMonotonicMs => Math.Max(LastContactMonotonicMs, MonitoredSinceMonotonicMs);

    /// <summary>
    /// Whether traffic from the node's address is known to come from the process that completed the handshake. This holds as long as
    /// contact is uninterrupted. After a disconnect or a seed outage, only a handshake or a sample identifies the process.
    /// </summary>
    public bool IsSameAgentProcess =>
        !IsAwaitingContact && LastContactMonotonicMs != UnsetTimestamp && DisconnectedMonotonicMs == UnsetTimestamp;

    /// <summary>
    /// Returns true if the agent has reconnected but has not sent its first sample yet. A known node keeps its previous state during this
    /// period; only new nodes are shown as joining.
    /// </summary>
    public bool IsReconnecting(long monotonicMs, FailureDetectionTimeouts timing) =>
        ReconnectedMonotonicMs != UnsetTimestamp && (EvaluatedState == AvailabilityState.AvailabilityUnknown
            ? monotonicMs - MonitoredSinceMonotonicMs < timing.ReturnGraceMs
            : monotonicMs - ReconnectedMonotonicMs <= timing.SuspectAfterMs);

    /// <summary>Returns the direct observation that is published to peer seeds.</summary>
    public ObservedState GetObservedState(long monotonicMs, FailureDetectionTimeouts timing)
    {
        if (HasLeft)
        {
            return ObservedState.Left;
        }

        // A peer's report extends the local timeout. If that counted as contact, two seeds would keep a hung agent alive for each other.
        var hasContact = monotonicMs - LastContactMonotonicMs <= timing.SuspectAfterMs;
        return hasContact && HasReceivedSample && IsAlive(monotonicMs, timing) ? ObservedState.Alive : ObservedState.None;
    }

    /// <summary>Returns true if this seed has had recent direct contact with the agent.</summary>
    public bool IsAlive(long monotonicMs, FailureDetectionTimeouts timing) =>
        IsSameAgentProcess && monotonicMs - InactiveSinceMonotonicMs <= timing.SuspectAfterMs;
}
