namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>Exposes internal Akka.NET cluster operations for a seed that hosts multiple actor systems.</summary>
public static class AkkaClusterInternals
{
    /// <summary>
    /// Sends InitJoin to a cluster on behalf of an agent. The agent joins the address in the reply, regardless of which address it
    /// contacted.
    /// </summary>
    /// <param name="agent">The actor that sent the original InitJoin.</param>
    public static void ForwardInitJoin(Cluster cluster, IActorRef agent)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var initJoin = cluster.System.Serialization.Deserialize(
            [], AkkaMessageAllowlist.ClusterSerializerId, "Akka.Cluster.InternalClusterAction+InitJoin, Akka.Cluster");
        cluster.System.ActorSelection("/system/cluster/core/daemon").Tell(initJoin, agent);
    }

    /// <summary>Returns whether a message is the periodic trigger of the cluster's gossip.</summary>
    internal static bool IsGossipTick(object message) => message.GetType().FullName == "Akka.Cluster.InternalClusterAction+GossipTick";

    /// <summary>Quarantines a downed member. The member must start a new actor system to reconnect.</summary>
    public static void Quarantine(ActorSystem system, UniqueAddress member)
    {
        ArgumentNullException.ThrowIfNull(member);
        ((IRemoteActorRefProvider)((ExtendedActorSystem)system).Provider).Quarantine(member.Address, member.Uid);
    }
}
