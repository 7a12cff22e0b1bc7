namespace ClusterMonitor.Seed.Startup;

/// <summary>Derives peer liveness from the links of the seed's actor system.</summary>
internal sealed class LinkEvidence(ActorSystem system) : IPeerEvidence
{
    /// <inheritdoc/>
    public long? GetIdleMs(Address address) =>
        address.Equals(Cluster.Get(system).SelfAddress) ? 0 : PeerLinks.Get(system).GetIdleMs(address);
}
