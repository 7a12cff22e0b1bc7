using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>Replaces links and aggregates for the singleton's actors, which judge and show the nodes of all seeds.</summary>
/// <param name="Place">Makes its children.</param>
/// <param name="Path">Its path.</param>
/// <param name="Name">What agents call all seeds together.</param>
/// <param name="Region">Finds the actor of each node.</param>
internal sealed record SingletonDependencies(IActorRefFactory Place, string Path, string Name, IActorRef Region, ClusterLinkEvidence Sight)
{
    /// <summary>Name of the <see cref="SampleReceiver"/>.</summary>
    public const string Samples = "samples";

    /// <summary>Since when this seed is one of them, wall clock.</summary>
    public required long SinceMs { get; init; }

    public IPeerEvidence Evidence => Sight;

    /// <summary>Has an agent removed from its cluster, by the seed that leads it.</summary>
    public void Down(Address agent)
    {
        if (Sight.SpeakerOf(agent) is { } seed)
        {
            seed.Tell(new AgentNews { Address = agent.ToString(), Status = (int)MemberStatus.Down }, ActorRefs.NoSender);
        }
        else
        {
            // Its cluster has gone with the seed.
            var membership = Place.ActorSelection($"{Path}/{SeedPaths.Membership}");
            membership.Tell(new MemberStatusChanged(agent, MemberStatus.Removed, IsSeed: false), ActorRefs.NoSender);
        }
    }

    /// <summary>Starts the receiver of samples.</summary>
    /// <returns>Makes the registry's child for a node.</returns>
    public Func<string, Props> StandIns(SampleReaders readers)
    {
        var region = Region;
        var pool = new SchemaPool();
        Place.ActorOf(Props.Create(() => new SampleReceiver(readers, pool)), Samples);
        return id => Props.Create(() => new ShardedNodeProxy(id, region, readers, pool));
    }
}
