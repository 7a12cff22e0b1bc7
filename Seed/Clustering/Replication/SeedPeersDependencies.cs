using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Clustering.Replication;

/// <summary>The actors whose state is replicated between seeds that have separate databases.</summary>
internal sealed record ReplicatedActors(
    ICanTell Membership, ICanTell Nodes, ICanTell QueryRouter, ICanTell Alerts, ICanTell Checks, ICanTell Audit);

/// <param name="Fleet">The actor that counts the connected nodes.</param>
/// <param name="Replicated">Null if the seeds share a database, in which case only certificates and configuration are replicated.</param>
/// <param name="HasCaKey">Whether this seed holds the private key of the CA.</param>
internal sealed record SeedPeersDependencies(
    ICanTell Trust, ICanTell Fleet, ReplicatedActors? Replicated, bool HasCaKey, ConfigStore Config)
{
    public bool SharesDatabase => Replicated is null;

    /// <summary>The actor that exchanges unwritten alerts, or null if the seeds have separate databases.</summary>
    public ICanTell? UnwrittenAlerts { get; init; }

    /// <summary>The recipient of the connections and alert messages of other seeds.</summary>
    public ICanTell? AlertSubscriber => Replicated?.Alerts ?? UnwrittenAlerts;

    public required SeedProblemRegistry Problems { get; init; }

    public required SeedLeadership Leadership { get; init; }

    /// <summary>
    /// Gets a function that returns whether a seed is alive and only a backlog delays its messages. With separate databases, it returns
    /// false, so that a faster seed takes over the notifications.
    /// </summary>
    public Func<Address, bool> IsDelayedByBacklog { get; init; } = _ => false;

    /// <summary>Gets a function that addresses the peer actor of another seed. The simulation replaces the network here.</summary>
    public Func<ActorSystem, HostPort, ICanTell> SelectPeer { get; init; } =
        static (system, address) => system.ActorSelection(SeedActorPaths.GetPath(system, address, SeedPaths.Peers));

    /// <summary>The status that applies until the first <see cref="JournalStatusChanged"/> arrives.</summary>
    public bool WasJournalFailing { get; init; }

    /// <summary>Gets a live view of the latest deliveries by this seed, or null if the seeds share a database.</summary>
    public IReadOnlyCollection<NotificationCompleted>? RecentDeliveries { get; init; }
}
