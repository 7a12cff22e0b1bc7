using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>Provides the singleton's actors with cluster-wide replacements for local links and node aggregates.</summary>
/// <param name="Supervisor">The parent of the monitoring actors.</param>
/// <param name="Region">The shard region that routes messages to node actors.</param>
internal sealed record SingletonDependencies(IActorContext Supervisor, IActorRef Region, ClusterLinkTracker LinkTracker)
{
    public const string SampleReceiverName = "samples";

    /// <summary>Asks the seed that leads an agent's cluster to remove the agent.</summary>
    public void MarkAgentDown(Address agent)
    {
        if (LinkTracker.GetProxyManager(agent) is { } seed)
        {
            seed.Tell(new AgentUpdate { Address = agent.ToString(), Status = (int)MemberStatus.Down }, ActorRefs.NoSender);
        }
        else
        {
            // The agent's cluster no longer exists because its seed has expired.
            var membership = Supervisor.ActorSelection(SeedPaths.Membership);
            membership.Tell(new MemberStatusChanged(agent, MemberStatus.Removed, IsSeed: false), ActorRefs.NoSender);
        }
    }

    /// <summary>Starts the sample receiver.</summary>
    /// <returns>A factory that creates the props of the proxy for a node ID.</returns>
    public Func<string, Props> CreateNodeProxyFactory(SampleConsumers consumers)
    {
        var region = Region;
        var pool = new SchemaPool();
        Supervisor.ActorOf(Props.Create(() => new SampleReceiver(consumers, pool)), SampleReceiverName);
        return id => Props.Create(() => new ShardedNodeProxy(id, region, consumers, pool));
    }
}
