namespace ClusterMonitor.Seed.Sharding;

/// <summary>What a seed knows about the shared database and the singleton. Thread-safe.</summary>
internal sealed class SeedHealth(TimeProvider clock)
{
    /// <summary>The singleton answers twice a second.</summary>
    private static readonly TimeSpan s_singletonTimeout = TimeSpan.FromSeconds(3);

    private volatile SingletonReply? _last;
    private volatile bool _isDatabaseDown;

    /// <summary>Whether this seed's last query failed.</summary>
    public bool IsDatabaseDown
    {
        get => _isDatabaseDown;
        set => _isDatabaseDown = value;
    }

    /// <summary>Whether a singleton has loaded its journals and evaluates alerts.</summary>
    public bool IsEvaluating => Singleton is { Loading: false };

    /// <summary>Whether agents are admitted and their samples stored.</summary>
    public bool IsReady => IsEvaluating && !IsDatabaseFailing;

    /// <summary>Whether no alerts are evaluated because of the database. A slow start or failover alone does not count.</summary>
    public bool IsBlind => !IsEvaluating && IsDatabaseFailing;

    private bool IsDatabaseFailing => IsDatabaseDown || Singleton is { JournalFailing: true };

    private SingletonHere? Singleton => _last is { } last && clock.GetElapsedTime(last.Timestamp) < s_singletonTimeout ? last.Status : null;

    public void SingletonReplied(SingletonHere status) => _last = new SingletonReply(status, clock.GetTimestamp());

    private sealed record SingletonReply(SingletonHere Status, long Timestamp);
}
