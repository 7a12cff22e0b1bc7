using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Clustering.Replication;

/// <summary>
/// Makes leadership depend on progress. The longest-running seed leads, so a seed that is not making progress reports a start time in the
/// future, and counts as newly started once it has recovered. This type is thread-safe.
/// </summary>
internal sealed class SeedLeadership(MonitoringHealth health, TimeProvider clock)
{
    /// <summary>Preserves the order of the seeds if none of them is making progress.</summary>
    private const long OutagePenaltyMs = 100 * 365 * TimeSpan.MillisecondsPerDay;

    private volatile Election? _lastElection;
    private long _resumedMs;

    /// <summary>Gets the outages of this seed, including a suspension during which another seed may have taken over.</summary>
    public MonitoringOutage Outage =>
        health.Outage with { LastEndMs = Math.Max(health.Outage.LastEndMs, Volatile.Read(ref _resumedMs)) };

    /// <summary>Gets a value indicating whether this seed is alone, or has won an election since its health last changed.</summary>
    public bool IsLeader => _lastElection is not { } election || (election.HasWon && election.Outage == Outage && !WasSuspended);

    /// <summary>
    /// Gets a value indicating whether this seed won its last election while it had a standby, and that election is at least
    /// <see cref="MonitoringHealth.OutageThreshold"/> old.
    /// </summary>
    public bool WasSuspended => _lastElection is { HasWon: true, HasStandby: true } election
        && election.Outage == Outage
        && clock.GetElapsedTime(election.Timestamp) >= MonitoringHealth.OutageThreshold;

    /// <summary>Returns the start time by which the seed is ranked.</summary>
    public static long GetRankMs(long startedAtMs, MonitoringOutage outage) =>
        Math.Max(startedAtMs, outage.LastEndMs) + (outage.IsOngoing ? OutagePenaltyMs : 0);

    public static bool IsStalled(SeedHello peer) => peer.TimeMs != 0 && peer.StartedMs - peer.TimeMs > OutagePenaltyMs / 2;

    public void RecordElection(bool hasWon, bool hasStandby, MonitoringOutage outage) =>
        _lastElection = new Election(hasWon, hasStandby, outage, clock.GetTimestamp());

    /// <summary>Ranks this seed as newly started, because the standby has more recent alert and delivery state.</summary>
    public void RecordResume() => Volatile.Write(ref _resumedMs, clock.GetUtcNow().ToUnixTimeMilliseconds());

    private sealed record Election(bool HasWon, bool HasStandby, MonitoringOutage Outage, long Timestamp);
}
