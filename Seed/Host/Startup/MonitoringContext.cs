using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History.LastHour;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Provides the topology-specific dependencies of the actors in <see cref="MonitoringServiceCollectionExtensions"/>.</summary>
internal sealed record MonitoringContext
{
    /// <summary>The identity for clients. Each set of actors has a new incarnation, because the versions of frames start over.</summary>
    public required SeedIdentity Identity { get; init; }

    /// <summary>The incarnation for agents, which rejoin the cluster if it changes.</summary>
    public required ulong AgentIncarnation { get; init; }

    public required RetainedState Retained { get; init; }

    /// <summary>The registry for the problems of this set of actors.</summary>
    public required SeedProblemRegistry Problems { get; init; }

    /// <summary>The parent of the actors.</summary>
    public required IActorContext Supervisor { get; init; }

    /// <summary>Starts the children of the supervisor that communicate with other seeds.</summary>
    public required Action<IServiceProvider> StartTopologyActors { get; init; }

    /// <summary>Returns whether this seed may send notifications.</summary>
    public required Func<bool> IsLeader { get; init; }

    /// <summary>The history of all nodes, or null in the simulation, which cannot run queries on background threads.</summary>
    public required INodeHistory? History { get; init; }

    /// <summary>The cache that <see cref="History"/> uses, or null if it has none.</summary>
    public LastHourCache? LastHour { get; init; }

    public required IPeerActivityProvider PeerActivity { get; init; }

    /// <summary>Removes an agent from its cluster.</summary>
    public required Action<Address> DownAgent { get; init; }

    /// <summary>The props of the actor that reports cluster events, or null if each seed forwards its own events.</summary>
    public required Props? ClusterListenerProps { get; init; }

    /// <summary>Lists the cluster members of all seeds, or null if all members are connected to this seed.</summary>
    public required Func<IEnumerable<ClusterMember>>? GetClusterMembers { get; init; }

    /// <summary>Creates the factory of proxies for nodes that run on other seeds, or null if all nodes run locally.</summary>
    public required Func<SampleConsumers, Func<string, Props>>? CreateNodeProxyFactory { get; init; }

    /// <summary>The actor that compacts history, or null if it does not run beside the node registry.</summary>
    public required ICanTell? Archive { get; init; }

    /// <summary>The actor that replicates state to other seeds, or null if state is not replicated.</summary>
    public required ICanTell? Peers { get; init; }

    /// <summary>Receives the status of the membership journal on behalf of the topology.</summary>
    public required ICanTell JournalSubscriber { get; init; }

    /// <summary>Whether other seeds evaluate the same alerts, so that one of them must be elected to send notifications.</summary>
    public required bool RequiresLeaderElection { get; init; }

    /// <summary>
    /// The time at which this seed joined a shared database, in Unix milliseconds, or null if the database is not shared.
    /// </summary>
    public required long? SharedDatabaseSinceMs { get; init; }

    public required Func<IDocumentStore<OutputCheckpoints>> CreateOutputCheckpointStore { get; init; }

    /// <summary>Addresses an actor by name before it has started, which breaks dependency cycles between actors.</summary>
    public ICanTell SelectActor(string name) => Supervisor.ActorSelection(name);
}
