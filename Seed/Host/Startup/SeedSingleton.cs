using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.LastHour;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Host.Supervision;
using ClusterMonitor.Seed.Storage.Journal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Sent by the singleton manager before it hands over to another seed.</summary>
internal sealed record SingletonStopping;

/// <summary>
/// Hosts the <see cref="MonitoringSupervisor"/> of the seeds that share a database. Akka runs this cluster singleton on the oldest seed.
/// </summary>
internal sealed class SeedSingleton : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ConflictRestartDelay = TimeSpan.FromSeconds(2);

    /// <summary>Discarded with this actor, because it is stale once another seed has written to the journal.</summary>
    private readonly RetainedState _retained = new();
    private readonly IServiceProvider _services;
    private readonly SeedOptions _options;
    private readonly MonitoringHealth _health;
    private bool _hasConflict;

    /// <param name="name">The name that identifies the group of seeds to agents.</param>
    /// <param name="joinedAtMs">The time at which this seed joined the group, in Unix milliseconds.</param>
    public SeedSingleton(IServiceProvider services, string name, long joinedAtMs, HostPort address, IActorRef region)
    {
        _services = services;
        _options = services.GetRequiredService<SeedOptions>();
        _health = services.GetRequiredService<MonitoringHealth>();
        var identity = _options.CreateIdentity(name, address, services.GetRequiredService<SharedSettingsSource>());
        var supervisorProps = MonitoringSupervisor.CreateProps(parent => CreateScope(parent, identity, joinedAtMs, region), _health);
        var monitoring = Context.Watch(Context.ActorOf(supervisorProps, SeedPaths.Monitoring));
        var coordinator = SelectSupervised(SeedPaths.Coordinator);
        var samples = SelectSupervised(SingletonDependencies.SampleReceiverName);
        var router = SelectSupervised(SeedPaths.Router);
        Func<bool> isOpen = () => _health.CanAnswerRequests;
        var gate = Context.ActorOf(Props.Create(() => new RequestGate(router, _health, isOpen)), SeedPaths.Router);
        Context.GetLogger().Info("This seed is now the leader for alert evaluation, dashboards and notifications");

        Receive<IMessage>(message => message is NodeHello or SeedReport or AgentUpdate, message => coordinator.Tell(message, Sender));
        Receive<SampleBatch>(batch => samples.Tell(batch, Sender));
        Receive<SingletonStopping>(_ => ShutdownAsync().PipeTo(Self, Self, () => new ShutdownCompleted(), _ => new ShutdownCompleted()));
        Receive<ShutdownCompleted>(_ => Context.Stop(Self));
        Receive<Terminated>(_ => !_hasConflict, _ => _health.RecordRestartsExhausted());
        Receive<Terminated>(_ => _health.RecordHandover());

        // A network partition can briefly produce two singletons. The seed that loses is notified within a second, and the surviving
        // singleton then reloads the journal.
        Receive<JournalWriteConflict>(conflict =>
        {
            _hasConflict = true;
            Context.Stop(monitoring);
            Timers.StartSingleTimer(nameof(RestartAfterConflict), new RestartAfterConflict(conflict.PersistenceId), ConflictRestartDelay);
        });
        Receive<RestartAfterConflict>(restart =>
        {
            // Shutdown takes several seconds. Restarting during that time would reclaim the journal and evaluate nodes that are no longer
            // connected to this seed.
            if (ProgramShutdown.Get(Context.System).Reason is null)
            {
                throw new InvalidOperationException($"journal write conflict for {restart.PersistenceId}: modified by another seed");
            }

            Context.Stop(Self);
        });
        ReceiveAny(gate.Forward);
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => ReportingStrategy.Restart;

    /// <inheritdoc/>
    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(JournalWriteConflict));

    /// <inheritdoc/>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _health.RecordHandover();
    }

    private static ActorSelection SelectSupervised(string name) => Context.ActorSelection(SeedPaths.GetSupervised(name));

    private MonitoringScope CreateScope(IActorContext supervisor, SeedIdentity identity, long joinedAtMs, IActorRef region)
    {
        var system = supervisor.System;
        var links = new ClusterLinkTracker(
            _options.Time, address => _options.Seeds.Current.Seeds.FirstOrDefault(seed => seed.Addresses[^1].ToString() == address)?.Name)
        {
            IsDelayedByBacklog = PeerLinkManager.Get(system).IsDelayedByBacklog,
        };
        var singleton = new SingletonDependencies(supervisor, region, links);
        var database = _services.GetRequiredService<SqlHistoryStore>();
        var logger = _services.GetLogger<NodeHistory>();
        var history = new NodeHistory(supervisor.ActorSelection(SeedPaths.Nodes), database, text => logger.LogWarning("{Text}", text))
        {
            LastHour = new LastHourCache(),
        };
        return new MonitoringScope(_services, new MonitoringContext
        {
            Identity = identity with { Incarnation = _options.CreateIncarnation() },
            AgentIncarnation = identity.Incarnation,
            Retained = _retained,

            // The problems of this process arrive in its reports, like those of the other seeds.
            Problems = new SeedProblemRegistry(_options.Time, _services.GetLogger<SeedProblemRegistry>()),
            Supervisor = supervisor,
            StartTopologyActors = scope => StartCoordinator(scope, singleton.LinkTracker),
            IsLeader = () => !_health.Failed.IsCompleted && !SeedLease.MayBeReplaced(system),
            History = new ShardedHistory(history, system),
            LastHour = history.LastHour,
            PeerActivity = singleton.LinkTracker,
            DownAgent = singleton.MarkAgentDown,
            ClusterListenerProps = Props.Create(() => new MemberListener(Cluster.Get(system))),
            GetClusterMembers = () => ClusterMemberMapper.From(Cluster.Get(system).State, singleton.LinkTracker.Members),
            CreateNodeProxyFactory = singleton.CreateNodeProxyFactory,
            Archive = null,
            Peers = null,
            JournalSubscriber = supervisor.ActorSelection(SeedPaths.Coordinator),
            RequiresLeaderElection = false,
            SharedDatabaseSinceMs = joinedAtMs,
            CreateOutputCheckpointStore = () => OutputCheckpoints.CreateStore(database.Database.Open),
        });
    }

    private void StartCoordinator(IServiceProvider scope, ClusterLinkTracker links)
    {
        var context = scope.GetRequiredService<MonitoringContext>();
        var dependencies = new SeedCoordinatorDependencies(
            scope.GetActor(SeedPaths.Nodes),
            scope.GetActor(SeedPaths.Membership),
            scope.GetActor(SeedPaths.Fleet),
            scope.GetActor(SeedPaths.Router))
        {
            Problems = context.Problems,
            WasJournalFailing = _retained.WasJournalFailing,
            Health = _health,
        };
        context.Supervisor.ActorOf(
            Props.Create(() => new SeedCoordinator(context.Identity, _options.Seeds, links, dependencies)), SeedPaths.Coordinator);
    }

    private async Task ShutdownAsync()
    {
        var membership = SelectSupervised(SeedPaths.Membership);
        await _retained.StopOutputsAsync().WaitAsync(ShutdownTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await membership.Ask<object>(new SeedStopping(), ShutdownTimeout).ConfigureAwait(false);
    }

    private sealed record ShutdownCompleted;

    private sealed record RestartAfterConflict(string PersistenceId);
}
