namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>A period in which the seed may have been unable to observe a running node. Times are in Unix milliseconds.</summary>
internal sealed record SeedImpairment(long FromMs, long ToMs, string Reason)
{
    /// <summary>Gets the disconnected agents that are not yet known to have kept running, or null if this is not an isolation.</summary>
    public HashSet<string>? UnconfirmedNodeIds { get; init; }

    /// <summary>Gets the time at which the seed first reached another host during an isolation, or null if it has not.</summary>
    public long? ReachedMs { get; init; }

    /// <summary>Gets the time until which disconnected agents were still reconnecting.</summary>
    public long AdmittedMs { get; init; } = ToMs;

    /// <summary>
    /// Gets the time by which a running agent must reconnect. The grace period equals the time from <see cref="FromMs"/> to
    /// <see cref="AdmittedMs"/>, up to <see cref="SeedImpairments.ReconnectGraceMs"/>.
    /// </summary>
    public long ReconnectDeadlineMs => AdmittedMs + Math.Min(AdmittedMs - FromMs, SeedImpairments.ReconnectGraceMs);

    /// <summary>Gets a value indicating whether all agents remained disconnected although the seed's network was working.</summary>
    public bool IsDisproved
    {
        get
        {
            if (ReachedMs is not { } reachedMs)
            {
                return false;
            }

            // The contact may have ended the isolation.
            var durationMs = reachedMs - FromMs;
            return ToMs - reachedMs > Math.Min(durationMs, SeedCondition.GetReconnectMs(durationMs));
        }
    }
}
