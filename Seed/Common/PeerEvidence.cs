namespace ClusterMonitor.Seed.Common;

/// <summary>Evidence from the links about the peers at their other ends.</summary>
internal interface IPeerEvidence
{
    /// <summary>One of several seeds has just been silent: agents that are on their way need more time.</summary>
    bool AgentsAreDelayed => false;

    /// <summary>
    /// Milliseconds since anything came from this address, where something is due every half second; null: there is no link to it.
    /// </summary>
    long? SilentMs(Address address);
}
