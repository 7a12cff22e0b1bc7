namespace ClusterMonitor.Seed.Startup;

/// <summary>Derives peer liveness from the links of the seed's actor system.</summary>
internal sealed class LinkActivityProvider(ActorSystem system) : IPeerActivityProvider
{
    /// <inheritdoc/>
    public long? GetIdleMs(Address address) =>
        address.Equals(Cluster.Get(system).SelfAddress) ? 0 : PeerLinkManager.Get(system).GetIdleMs(address);
}
