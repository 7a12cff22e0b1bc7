namespace ClusterMonitor.Seed.Fleet;

/// <summary>
/// Describes what currently keeps the seed from observing its nodes. Only membership decides this, and publishes each change to alerts and
/// checks.
/// </summary>
internal sealed record SeedCondition
{
    public const string IsolationReason = "the seed lost contact with all its agents";

    /// <summary>The time within which seeds and agents reconnect after a network outage of less than a minute.</summary>
    public const long MinReconnectMs = 10_000;

    /// <summary>After a minute without a seed, an agent reconnects later because it restarts its actor system with a backoff.</summary>
    public const long MaxReconnectMs = 60_000;

    public static SeedCondition Normal { get; } = new();

    /// <summary>Gets the time since which the seed appears to be cut off, or null. Its agents may have failed instead.</summary>
    public long? IsolatedSinceMs { get; init; }

    /// <summary>
    /// Gets a value indicating whether no remote agent is reporting, and several of them were lost together. Unlike
    /// <see cref="IsolatedSinceMs"/>, it ignores all evidence that the seed's own network works.
    /// </summary>
    public bool HasLostAgents { get; init; }

    /// <summary>Gets how far the seed is behind with its input, or 0 if it is keeping up.</summary>
    public long BacklogMs { get; init; }

    /// <summary>Gets the number of nodes whose state is unknown or whose values are stale. It is 0 unless the seed is behind.</summary>
    public int UnobservedCount { get; init; }

    public bool IsBehind => BacklogMs > 0;

    /// <summary>Returns the time that agents need to reconnect after a network outage of the given duration.</summary>
    public static long GetReconnectMs(long outageMs) => outageMs < MaxReconnectMs ? MinReconnectMs : MaxReconnectMs;

    /// <summary>Describes the effect of the backlog and the remedy, for the warning banner and the <c>seed-lag</c> rule.</summary>
    public string DescribeBacklog()
    {
        var effect = UnobservedCount > 0
            ? $"it cannot observe {Quantity.FormatCount(UnobservedCount, "node")}"
            : "it still observes all nodes, but values and alerts are late";
        return $"{effect}; give it more CPU time, or add a seed that shares its database";
    }
}

/// <summary>Published when the seed resumes after it was suspended or stalled. Times are in Unix milliseconds.</summary>
internal sealed record SeedPaused(long FromMs, long ToMs);

/// <summary>Published when the samples of all lost agents have shown that the seed was cut off during a period.</summary>
internal sealed record SeedIsolationConfirmed(long FromMs, long ToMs);
