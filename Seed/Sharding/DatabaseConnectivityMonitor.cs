namespace ClusterMonitor.Seed.Sharding;

/// <summary>Finds seeds of the cluster that don't reach the database, while this one does. Their nodes store nothing. Pure.</summary>
internal sealed class DatabaseConnectivityMonitor
{
    /// <summary>When the database is back, all seeds find it within this time: Npgsql gives up on a dead connection after 30 s.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(45);

    /// <summary>Two looks that are further apart prove nothing about the time between them.</summary>
    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(5);

    private Dictionary<StoredSeed, TimeSpan> _missingSince = [];
    private TimeSpan _looked;

    /// <summary>This seed has read the table of seeds.</summary>
    /// <param name="members">The seeds of the cluster; their names don't count.</param>
    /// <param name="reporting">Those that the table shows as alive.</param>
    /// <param name="now">By a steady clock.</param>
    /// <returns>The members that should hand over to the others.</returns>
    public IReadOnlyList<StoredSeed> Look(IEnumerable<StoredSeed> members, IReadOnlyList<StoredSeed> reporting, TimeSpan now)
    {
        var before = now - _looked > LongestGap ? [] : _missingSince;
        _looked = now;
        _missingSince = members
            .Where(member => !reporting.Any(seed => seed.Address == member.Address && seed.Uid == member.Uid))
            .ToDictionary(member => member, member => before.GetValueOrDefault(member, now));
        return [.. _missingSince.Where(missing => now - missing.Value >= Patience).Select(missing => missing.Key)];
    }
}
