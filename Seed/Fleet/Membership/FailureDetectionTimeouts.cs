namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Defines the failure detection timeouts in milliseconds.</summary>
/// <param name="SuspectAfterMs">
/// The time without a frame after which a node is suspect. Frames are expected every 500 ms, and a pause of 2 seconds is tolerated.
/// </param>
/// <param name="UnreachableAfterMs">
/// The minimum time without a frame after which a suspect node is unreachable.
/// </param>
/// <param name="ReconnectTimeoutMs">
/// The minimum time after a link failure at which a suspect node is unreachable. A running agent reconnects immediately.
/// </param>
/// <param name="DownAfterMs">The time after which an unreachable node is marked down and removed from the cluster.</param>
/// <param name="ReturnGraceMs">The time a node has to reconnect after a seed outage before it is marked down.</param>
/// <param name="DownRetryIntervalMs">The retry interval for requests to remove a cluster member.</param>
internal sealed record FailureDetectionTimeouts(
    long SuspectAfterMs,
    long UnreachableAfterMs,
    long ReconnectTimeoutMs,
    long DownAfterMs,
    long ReturnGraceMs,
    long DownRetryIntervalMs)
{
    /// <summary>The time an agent has to reconnect after a failover, the loss of its tunnel, or a restart that it announced.</summary>
    public const long FailoverGraceMs = 10_000;

    /// <summary>The time to wait for the cluster to report a member as unreachable or down, after which the link decides.</summary>
    public const long MemberEventTimeoutMs = 400;

    /// <summary>
    /// Determines whether to extend the grace period because agents are still reconnecting, which takes longer in large fleets.
    /// </summary>
    /// <param name="waitedMs">The time since the agents lost their seed.</param>
    /// <param name="sinceArrivalMs">The time since the last agent reconnected.</param>
    /// <param name="nodeCount">The size of the fleet. An agent takes up to about 50 ms of the seed's CPU time to reconnect.</param>
    public static bool AreAgentsReconnecting(double waitedMs, double sinceArrivalMs, int nodeCount = 0) =>
        sinceArrivalMs < Math.Max(3_000, nodeCount * 5L) && waitedMs < Math.Max(120_000, nodeCount * 100L);

    /// <summary>
    /// Creates the default timing, in which a node is suspect after 2.7 seconds without a frame and unreachable after 2.9 seconds.
    /// </summary>
    /// <param name="downAfterMs">The value of <c>monitor.cluster.down-after</c>.</param>
    public static FailureDetectionTimeouts CreateDefault(long downAfterMs) =>
        Create(LinkFailureDetector.MaxIdleMs, downAfterMs, acceptablePauseMs: 1_700);

    /// <summary>Derives the timeouts that must stay consistent with each other.</summary>
    /// <param name="acceptablePauseMs">The pause that is tolerated in addition to the normal frame interval.</param>
    public static FailureDetectionTimeouts Create(long suspectAfterMs, long downAfterMs, long acceptablePauseMs = 0) => new(
        suspectAfterMs,
        UnreachableAfterMs: Math.Max(200 + suspectAfterMs, 1_200 + acceptablePauseMs),
        ReconnectTimeoutMs: 1_000,
        downAfterMs,
        ReturnGraceMs: 300 + suspectAfterMs + downAfterMs,
        DownRetryIntervalMs: 5_000);
}
