namespace ClusterMonitor.Seed.Membership;

/// <summary>Time limits in milliseconds.</summary>
/// <param name="OverdueMs">Without any frame for longer than this a node is suspect: a frame is due every 0.5 s, and a pause of 2 s is
/// forgiven.</param>
/// <param name="UnreachableAfterMs">A suspect that is silent for this long is unreachable; little more than <paramref name="OverdueMs"/>,
/// as silence is all there is to see.</param>
/// <param name="BrokenAfterMs">A suspect whose link broke is unreachable when it is not back after this: an agent that lives dials again at
/// once.</param>
/// <param name="DownAfterMs">An unreachable node is down after this, and its member is removed from the cluster.</param>
/// <param name="ReturnGraceMs">Time that a node has to come back after the seed's own absence, before it is down.</param>
/// <param name="DownAgainMs">Interval for repeating a request to the cluster to remove a member.</param>
internal sealed record AvailabilityTiming(
    long OverdueMs,
    long UnreachableAfterMs,
    long BrokenAfterMs,
    long DownAfterMs,
    long ReturnGraceMs,
    long DownAgainMs)
{
    /// <summary>
    /// With several seeds and one database: time that an agent has to reach another one when its own is gone, or when another one judges.
    /// </summary>
    public const long MoveMs = 10_000;

    /// <summary>Thousands of agents take longer to connect than one: the wait for the rest goes on while they keep arriving.</summary>
    /// <param name="waitedMs">Since they lost their seed.</param>
    /// <param name="sinceArrivalMs">Since the last one of them arrived.</param>
    public static bool StillArriving(double waitedMs, double sinceArrivalMs) => sinceArrivalMs < 3_000 && waitedMs < 120_000;

    /// <summary>The timing of a seed: a node is suspect after 2.7 s of silence, and unreachable after 2.9 s.</summary>
    /// <param name="downAfterMs"><c>monitor.cluster.down-after</c>.</param>
    public static AvailabilityTiming Usual(long downAfterMs) => Of(overdueMs: 2_700, downAfterMs, pauseMs: 1_700);

    /// <summary>Derives the limits that only work in proportion to each other.</summary>
    /// <param name="pauseMs">Silence that is forgiven on top of the usual rhythm of frames.</param>
    public static AvailabilityTiming Of(long overdueMs, long downAfterMs, long pauseMs = 0) => new(
        overdueMs,
        UnreachableAfterMs: Math.Max(200 + overdueMs, 1_200 + pauseMs),
        BrokenAfterMs: 1_000,
        downAfterMs,
        ReturnGraceMs: 300 + overdueMs + downAfterMs,
        DownAgainMs: 5_000);
}
