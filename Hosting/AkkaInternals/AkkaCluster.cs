using Akka.Remote;

namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>What Akka.NET's cluster does by itself within one actor system, for a seed that has several.</summary>
public static class AkkaCluster
{
    /// <summary>
    /// Has a cluster answer an agent that asks whom to join. The agent joins the address in the answer, whomever it has asked.
    /// </summary>
    /// <param name="agent">The actor that asks.</param>
    public static void Invite(Cluster cluster, IActorRef agent)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var question = cluster.System.Serialization.Deserialize(
            [], AkkaSystemMessages.ClusterSerializer, "Akka.Cluster.InternalClusterAction+InitJoin, Akka.Cluster");
        cluster.System.ActorSelection("/system/cluster/core/daemon").Tell(question, agent);
    }

    /// <summary>Talks no more with the system of a member that was removed: it has to start another one.</summary>
    public static void Quarantine(ActorSystem system, UniqueAddress member)
    {
        ArgumentNullException.ThrowIfNull(member);
        ((IRemoteActorRefProvider)((ExtendedActorSystem)system).Provider).Quarantine(member.Address, member.Uid);
    }
}
