namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Detects cluster members that cannot reach the database while this seed can. The nodes on those seeds cannot store data.
/// </summary>
internal sealed class DatabaseConnectivityMonitor
{
    /// <summary>
    /// The time that all seeds need to reconnect after the database recovers. Npgsql abandons a dead connection after 30 seconds.
    /// </summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(45);

    /// <summary>
    /// Tracking restarts if the time between two polls exceeds this value, because the state between the polls is unknown.
    /// </summary>
    private static readonly TimeSpan MaxPollGap = TimeSpan.FromSeconds(5);

    private Dictionary<StoredSeed, TimeSpan> _missingSince = [];
    private TimeSpan _lastPollTime;

    /// <summary>Compares the cluster members with the current contents of the seed table.</summary>
    /// <param name="members">The seeds in the cluster. Their names are ignored.</param>
    /// <param name="liveSeeds">The seeds that the table lists as alive.</param>
    /// <param name="now">The current time from a monotonic clock.</param>
    /// <returns>The members that should hand over their nodes to the other seeds.</returns>
    public IReadOnlyList<StoredSeed> FindDisconnectedSeeds(
        IEnumerable<StoredSeed> members, IReadOnlyList<StoredSeed> liveSeeds, TimeSpan now)
    {
        var previous = now - _lastPollTime > MaxPollGap ? [] : _missingSince;
        _lastPollTime = now;
        _missingSince = members
            .Where(member => !liveSeeds.Any(seed => seed.Address == member.Address && seed.Uid == member.Uid))
            .ToDictionary(member => member, member => previous.GetValueOrDefault(member, now));
        return [.. _missingSince.Where(missing => now - missing.Value >= GracePeriod).Select(missing => missing.Key)];
    }
}
