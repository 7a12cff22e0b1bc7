namespace ClusterMonitor.Seed.Peers;

internal sealed record PeersDependencies(ICanTell Membership, ICanTell Nodes, ICanTell Door)
{
    public ICanTell Alerts { get; init; } = ActorRefs.Nobody;
    public ICanTell Setup { get; init; } = ActorRefs.Nobody;
    public ICanTell Checks { get; init; } = ActorRefs.Nobody;
    public ICanTell Trust { get; init; } = ActorRefs.Nobody;

    /// <summary>Takes <see cref="WarningRaised"/>.</summary>
    public ICanTell Fleet { get; init; } = ActorRefs.Nobody;

    public bool SharesDatabase { get; init; }

    /// <summary>Whether this seed has the CA's key.</summary>
    public bool HasAuthority { get; init; }
}
