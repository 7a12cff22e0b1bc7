using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Clustering.Replication;

/// <param name="RankMs">The start time that the peer reports. See <see cref="SeedLeadership.GetRankMs"/>.</param>
internal sealed record LeaderCandidate(string Name, Address Address, long RankMs, long LastSeenTimestamp);

/// <summary>
/// Elects the longest-running seed as the leader that sends notifications. An unreachable leader gets a grace period, and a newly started
/// seed first waits to discover older peers. This type is not thread-safe.
/// </summary>
internal sealed class LeaderElection(SeedIdentity self, SeedLeadership leadership, TimeProvider clock)
{
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long the leader must be unreachable before another seed takes over notifications. Prevents duplicate notifications during brief
    /// link failures.
    /// </summary>
    public static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(10);

    private long _leaderLastSeenTimestamp;
    private long _electionStartTimestamp = clock.GetTimestamp();
    private long _lastElectionTimestamp = clock.GetTimestamp();
    private MonitoringOutage _outage = leadership.Outage;

    /// <summary>Gets the name of the leader, or an empty string while the election is undecided.</summary>
    public string LeaderName { get; private set; } = "";

    /// <param name="peers">The connected seeds.</param>
    /// <param name="hasMissingPeer">Whether a known seed is not connected.</param>
    /// <returns>The new leader, or null if the leader is unchanged or undecided.</returns>
    public LeaderElected? Run(IReadOnlyList<LeaderCandidate> peers, bool hasMissingPeer)
    {
        var now = clock.GetTimestamp();
        ExcludePauseFromLeaderTimeout(now);
        if (leadership.Outage is var outage && outage != _outage)
        {
            // Another seed may have taken over while this one was stalled.
            _outage = outage;
            LeaderName = "";
            _electionStartTimestamp = clock.GetTimestamp();
        }

        var rankMs = SeedLeadership.GetRankMs(self.StartedAtMs, _outage);
        var oldest = peers.OrderBy(p => p.RankMs).ThenBy(p => p.Name, StringComparer.Ordinal).FirstOrDefault();
        var elected = oldest is not null && (oldest.RankMs, oldest.Name).CompareTo((rankMs, self.Name)) < 0
            ? new LeaderElected(oldest.Name, oldest.Address)
            : new LeaderElected(self.Name, null);
        if (peers.FirstOrDefault(p => p.Name == LeaderName) is { } leader)
        {
            _leaderLastSeenTimestamp = leader.LastSeenTimestamp;
        }
        else if (LeaderName.Length == 0)
        {
            var mayHaveOlderPeer = elected.Address is null && hasMissingPeer;
            if (mayHaveOlderPeer && clock.GetElapsedTime(_electionStartTimestamp) < PeerTimeout)
            {
                return null;
            }
        }
        else if (LeaderName != self.Name && clock.GetElapsedTime(_leaderLastSeenTimestamp, now) < LeaderTimeout)
        {
            return null;
        }

        leadership.RecordElection(hasWon: elected.Address is null, hasStandby: peers.Count > 0, _outage);
        if (elected.Name == LeaderName)
        {
            return null;
        }

        LeaderName = elected.Name;
        _leaderLastSeenTimestamp = clock.GetTimestamp();
        return elected;
    }

    /// <summary>
    /// A seed that was suspended or starved of CPU time has not read the leader's heartbeats yet. A pause counts as one heartbeat interval,
    /// so a seed that keeps pausing still replaces a failed leader.
    /// </summary>
    private void ExcludePauseFromLeaderTimeout(long now)
    {
        var elapsed = clock.GetElapsedTime(_lastElectionTimestamp, now);
        _lastElectionTimestamp = now;
        if (elapsed > PeerTimeout)
        {
            _leaderLastSeenTimestamp += (long)((elapsed - HeartbeatInterval).TotalSeconds * clock.TimestampFrequency);
        }
    }
}
