namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Provides link-level liveness information about remote peers.</summary>
internal interface IPeerActivityProvider
{
    /// <summary>
    /// Gets a value indicating whether agents need more time to reconnect because another seed was recently unresponsive.
    /// </summary>
    bool AreAgentReconnectsDelayed => false;

    /// <summary>Gets how far the seed is behind, or the slowest seed if several share a database.</summary>
    SeedLoad Load => default;

    /// <summary>
    /// Returns the milliseconds since data was last received from the address, or null if there is no link. Data is expected every 500 ms.
    /// </summary>
    long? GetIdleMs(Address address);

    /// <summary>Returns whether another seed has just reported that it is behind.</summary>
    bool IsPeerBehind(Address seed) => false;

    /// <summary>Returns true if there is no link to the address, and the reason has not been reported yet.</summary>
    bool IsLinkMissing(Address address) => GetIdleMs(address) is null;
}
