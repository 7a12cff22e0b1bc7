using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>Tracks the health of the shared database and the singleton as observed by this seed. This type is thread-safe.</summary>
internal sealed class SeedHealthTracker(TimeProvider clock)
{
    /// <summary>
    /// The time after which the singleton's last status is considered stale. The singleton normally responds every 500 ms.
    /// </summary>
    private static readonly TimeSpan SingletonTimeout = TimeSpan.FromSeconds(3);

    private volatile SingletonReply? _lastReply;
    private volatile bool _isDatabaseDown;

    /// <summary>Gets or sets a value indicating whether this seed's last database query failed.</summary>
    public bool IsDatabaseDown
    {
        get => _isDatabaseDown;
        set => _isDatabaseDown = value;
    }

    /// <summary>Gets a value indicating whether the singleton has loaded its journals and is evaluating alerts.</summary>
    public bool IsEvaluatingAlerts => SingletonStatus is { Loading: false };

    /// <summary>Gets a value indicating whether agents can be admitted and their samples stored.</summary>
    public bool IsReady => IsEvaluatingAlerts && !IsDatabaseFailing;

    /// <summary>
    /// Gets a value indicating whether a database failure prevents alert evaluation. A slow startup or failover alone does not count.
    /// </summary>
    public bool IsAlertingBlockedByDatabase => !IsEvaluatingAlerts && IsDatabaseFailing;

    public bool IsDatabaseFailing => IsDatabaseDown || SingletonStatus is { JournalFailing: true };

    private SingletonStatus? SingletonStatus =>
        _lastReply is { } last && clock.GetElapsedTime(last.Timestamp) < SingletonTimeout ? last.Status : null;

    /// <summary>Returns the response to a <see cref="ReadinessQuery"/>.</summary>
    public object GetReadiness() =>
        IsEvaluatingAlerts || IsDatabaseFailing ? new JournalWritabilityChanged(IsReady) : new SeedNotReady("no seed is evaluating alerts");

    public void RecordSingletonStatus(SingletonStatus status) => _lastReply = new SingletonReply(status, clock.GetTimestamp());

    private sealed record SingletonReply(SingletonStatus Status, long Timestamp);
}
