namespace ClusterMonitor.Seed.Tests.Membership;

/// <summary>Reports no link activity, so samples are the only evidence that a node is alive.</summary>
internal sealed class NullPeerEvidence : IPeerActivityProvider
{
    public long? GetIdleMs(Address address) => null;
}
