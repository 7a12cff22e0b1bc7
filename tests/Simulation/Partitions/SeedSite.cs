using ClusterMonitor.Hosting.Net;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.Common;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Simulation.Partitions;

/// <summary>
/// One of two seeds with separate databases. A real agent runs one actor system for each seed, so each seed has its own
/// <see cref="World.Fleet"/> with the same hosts.
/// </summary>
internal sealed class SeedSite(string name, PeerNetwork network)
{
    private const int Port = 4053;

    private bool _isElected;
    private int _recipientPartitionCount;

    public string Name => name;

    public Address Address { get; } = new("akka.ssl.tcp", "clustermonitor", name, Port);

    public Fleet Fleet { get; set; } = null!;

    public SeedSite Peer { get; set; } = null!;

    public IAlertingConfigSource Config { get; set; } = null!;

    /// <summary>Gets the saved list of seeds, which survives restarts.</summary>
    public SeedRosterStore Roster =>
        field ??= new SeedRosterStore(SeedRoster.Empty.Merge([(Peer.Name, new HostPort(Peer.Name, Port))], []));

    public IActorRef PeerActor { get; private set; } = ActorRefs.Nobody;

    public bool IsRunning => Fleet.Seed.Process.IsRunning;

    public bool IsLeader => IsRunning && _isElected && Fleet.Seed.Health.CanAnswerRequests;

    public bool ReachesRecipients => _recipientPartitionCount == 0;

    /// <summary>Gets or sets a value indicating whether connections hang during a partition instead of failing at once.</summary>
    public bool DropsPackets { get; set; }

    public bool IsConnectedTo(string agent) => IsRunning && Fleet.GetAgent(agent).System.Link is { IsOpen: true, IsReachable: true };

    /// <summary>Starts or ends one of several overlapping partitions.</summary>
    public void SetPartition(Partition partition, bool isActive)
    {
        var delta = isActive ? 1 : -1;
        network.PartitionCount += partition.HasFlag(Partition.Peer) ? delta : 0;
        _recipientPartitionCount += partition.HasFlag(Partition.Recipients) ? delta : 0;
        if (!partition.HasFlag(Partition.Agents))
        {
            return;
        }

        Action<string, string> change = isActive ? Fleet.Network.Partition : Fleet.Network.Heal;
        foreach (var agent in Fleet.AgentHosts)
        {
            change(Fleet.SeedHost, agent);
            change(agent, Fleet.SeedHost);
        }
    }

    /// <summary>Starts the production actor that elects the leader and replicates its state.</summary>
    public void StartPeerActor(IServiceProvider scope, SeedLeadership leadership)
    {
        var context = scope.GetRequiredService<MonitoringContext>();
        var clock = scope.GetRequiredService<SeedOptions>().Time;
        var nobody = ActorRefs.Nobody;
        _isElected = false;
        var alerts = new BroadcastTarget(scope.GetActor(SeedPaths.Alerts), new ElectionObserver(this));
        var replicated = new ReplicatedActors(
            scope.GetActor(SeedPaths.Membership), nobody, nobody, alerts, scope.GetActor(SeedPaths.Checks), nobody);

        // The store stays empty, so its database is never opened.
        var settings = new ConfigStore(ControlDatabase.CreateSqlite("unused.db"), clock);
        var dependencies = new SeedPeersDependencies(nobody, nobody, replicated, HasCaKey: false, settings)
        {
            Problems = context.Problems,
            Leadership = leadership,
            RecentDeliveries = context.Retained.Notifications.RecentDeliveries,
            SelectPeer = (_, _) => network.CreateReference(this, Peer),
        };
        var identity = context.Identity with { Address = $"{name}:{Port}" };
        var roster = Roster;
        PeerActor = context.Supervisor.ActorOf(
            Props.Create(() => new SeedPeersActor(identity, roster, dependencies, clock)), SeedPaths.Peers);
    }

    private sealed class ElectionObserver(SeedSite site) : ICanTell
    {
        public void Tell(object message, IActorRef? sender)
        {
            if (message is LeaderElected elected)
            {
                site._isElected = elected.Address is null;
            }
        }
    }
}
