using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Derives peer liveness from the links of the seed's actor system.</summary>
internal sealed class LinkActivityProvider(ActorSystem system) : IPeerActivityProvider
{
    private readonly Address _selfAddress = Cluster.Get(system).SelfAddress;
    private readonly PeerLinkManager _links = PeerLinkManager.Get(system);

    /// <inheritdoc/>
    public SeedLoad Load => _links.Backlog.Load;

    /// <inheritdoc/>
    public long? GetIdleMs(Address address) => address.Equals(_selfAddress) ? 0 : _links.GetIdleMs(address);

    /// <inheritdoc/>
    public bool IsPeerBehind(Address seed) => _links.IsPeerBehind(seed);
}
