namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>What an actor system knows about its seed. It survives restarts of the <see cref="UplinkActor"/>.</summary>
internal sealed class UplinkSession
{
    /// <summary>The incarnation of the seed that accepted the agent, or 0 before the first handshake.</summary>
    public ulong SeedIncarnation { get; set; }

    /// <summary>Whether the seed shares its database with other seeds, or null until it has sent its seed list.</summary>
    public bool? HasPeerSeeds { get; set; }

    public bool HasJoinedCluster { get; set; }

    public bool HasWatchList { get; set; }
}
