namespace ClusterMonitor.Seed.Clustering.Replication;

internal sealed record PeersDependencies(ICanTell Membership, ICanTell Nodes, ICanTell QueryRouter)
{
    public ICanTell Alerts { get; init; } = ActorRefs.Nobody;
    public ICanTell Setup { get; init; } = ActorRefs.Nobody;
    public ICanTell Checks { get; init; } = ActorRefs.Nobody;
    public ICanTell Trust { get; init; } = ActorRefs.Nobody;

    /// <summary>The actor that receives <see cref="WarningRaised"/> messages.</summary>
    public ICanTell Fleet { get; init; } = ActorRefs.Nobody;

    public bool SharesDatabase { get; init; }

    /// <summary>Whether this seed holds the private key of the CA.</summary>
    public bool HasCaKey { get; init; }
}
