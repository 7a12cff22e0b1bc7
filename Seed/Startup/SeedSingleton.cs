using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Configuration.Shared;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Storage.Journal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Startup;

/// <summary>Sent by the singleton manager before it hands over to another seed.</summary>
internal sealed record SingletonStopping;

/// <summary>
/// Hosts the actors that run once per shared database: availability history, alerts, notifications, checks and the fleet projection. Akka
/// runs this cluster singleton on the oldest seed.
/// </summary>
internal sealed class SeedSingleton : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ConflictRestartDelay = TimeSpan.FromSeconds(2);

    /// <summary>How long requests are held while the journals load. Dashboard requests time out after about the same duration.</summary>
    private static readonly TimeSpan MaxRequestBufferingTime = TimeSpan.FromSeconds(4);

    private readonly ClusterLinkTracker _linkEvidence;
    private readonly MonitoringScope _monitoringScope;
    private readonly string _name;
    private readonly SeedRosterStore _seeds;
    private readonly StartupGate _startupGate;
    private SeedsKnown _knownSeeds = new();
    private HistorySizeReport _historySize = new(0, 0);
    private readonly SeedProblemRegistry _problems;

    /// <param name="name">The name that identifies the group of seeds to agents.</param>
    /// <param name="joinedAtMs">The time at which this seed joined the group, in Unix milliseconds.</param>
    public SeedSingleton(IServiceProvider services, string name, long joinedAtMs, HostPort address, IActorRef region)
    {
        var options = services.GetRequiredService<SeedOptions>();
        var log = Context.GetLogger();
        var incarnation = unchecked((ulong)options.Random.NextInt64(1, long.MaxValue));
        _name = name;
        _linkEvidence = new ClusterLinkTracker(options.Time);
        _seeds = options.Seeds;

        // Subscribe before starting the actors that publish this event.
        Context.System.EventStream.Subscribe(Self, typeof(JournalLoaded));
        var dependencies = new SingletonDependencies(Context, Self.Path.ToStringWithoutAddress(), region, _linkEvidence);
        var identity = options.CreateIdentity(name, address, services.GetRequiredService<SharedSettingsSource>());
        var context = CreateContext(services, identity, joinedAtMs, dependencies);
        _problems = context.Problems;
        _monitoringScope = new MonitoringScope(services, context);
        _monitoringScope.Start();
        _startupGate = new StartupGate(_monitoringScope.RequestRouter, [SeedPaths.Membership, SeedPaths.Alerts]);
        log.Info("This seed is now the leader for alert evaluation, dashboards and notifications");

        Receive<NodeHello>(hello =>
        {
            _linkEvidence.RecordLink(hello.NodeId, Address.Parse(hello.Address), Sender.Path.Address);
            _monitoringScope.Nodes.Forward(hello);
        });
        Receive<SeedSight>(report =>
        {
            _linkEvidence.RecordReport(Sender, report);
            Sender.Tell(
                new SingletonHere
                {
                    Incarnation = incarnation,
                    Loading = _startupGate.IsLoading,
                    JournalFailing = _monitoringScope.JournalHealth.IsFailing,
                },
                Self);
            PublishSeedList();
            PublishSeedReports();
        });
        Receive<JournalLoaded>(loaded => _startupGate.MarkLoaded(loaded.PersistenceId));
        Receive<RequestBufferingTimeout>(_ => _startupGate.StopBuffering());
        Receive<SampleBatch>(batch => Context.Child(SingletonDependencies.SampleReceiverName).Forward(batch));
        Receive<AgentNews>(agentEvent =>
        {
            var membershipEvent = ToMembershipEvent(agentEvent);
            var isConclusive = membershipEvent switch
            {
                MemberEvent memberEvent => _linkEvidence.RecordMemberEvent(memberEvent, Sender.Path.Address),
                LinkStateChanged linkEvent => _linkEvidence.RecordLinkEvent(linkEvent, Sender.Path.Address),
                _ => true,
            };
            if (isConclusive)
            {
                _monitoringScope.Membership.Tell(membershipEvent, Self);
            }
        });
        Receive<SingletonStopping>(_ => ShutdownAsync().PipeTo(Self, Self, () => new ShutdownCompleted(), _ => new ShutdownCompleted()));
        Receive<ShutdownCompleted>(_ => Context.Stop(Self));

        // A network partition can briefly produce two singletons. The seed that loses is notified within a second, and the surviving
        // singleton then reloads the journal.
        Receive<JournalWriteConflict>(conflict =>
        {
            _ = _monitoringScope.Outputs.StopAsync();
            foreach (var child in Context.GetChildren())
            {
                Context.Stop(child);
            }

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
        ReceiveAny(request => _startupGate.Handle(request, Sender));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(JournalWriteConflict));
        Timers.StartSingleTimer(nameof(RequestBufferingTimeout), new RequestBufferingTimeout(), MaxRequestBufferingTime);
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _ = _monitoringScope.Outputs.StopAsync();
        _monitoringScope.Dispose();
    }

    private static MonitoringContext CreateContext(
        IServiceProvider services, SeedIdentity identity, long joinedAtMs, SingletonDependencies singleton)
    {
        var system = Context.System;
        var database = services.GetRequiredService<SqlHistoryStore>();
        var logger = services.GetLogger<NodeHistory>();
        var history = new NodeHistory(singleton.SelectActor(SeedPaths.Nodes), database, text => logger.LogWarning("{Text}", text));
        return new MonitoringContext
        {
            Identity = identity,
            Problems = new SeedProblemRegistry(services.GetRequiredService<SeedOptions>().Time, services.GetLogger<SeedProblemRegistry>()),
            StartActor = singleton.ActorFactory.ActorOf,
            SelectActor = singleton.SelectActor,
            History = new ShardedHistory(history, system),
            PeerActivity = singleton.LinkTracker,
            DownAgent = singleton.MarkAgentDown,
            ClusterListenerProps = Props.Create(() => new MemberListener(Cluster.Get(system))),
            GetClusterMembers = () => ClusterMemberMapper.From(Cluster.Get(system).State, singleton.LinkTracker.Members),
            CreateNodeProxyFactory = singleton.CreateNodeProxyFactory,
            Archive = null,
            Peers = null,
            RequiresLeaderElection = false,
            SharedDatabaseSinceMs = joinedAtMs,
            CreateOutputCheckpointStore = () => OutputCheckpoints.CreateStore(database.Database.Open),
        };
    }

    private async Task ShutdownAsync()
    {
        await _monitoringScope.Outputs.StopAsync().WaitAsync(ShutdownTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _monitoringScope.Membership.Ask<object>(new SeedStopping(), ShutdownTimeout).ConfigureAwait(false);
    }

    /// <summary>Advertises all seeds to agents as alternative addresses of a single logical seed.</summary>
    private void PublishSeedList()
    {
        var roster = _seeds.Current;
        var inUse = roster.Seeds.Select(s => s.Addresses[^1]);
        var revoked = roster.Removed
            .SelectMany(s => s.Addresses.Except(inUse).Select(a => new SeedPlace { Name = s.Name, Address = a.ToString() }))
            .ToList();
        var addresses = _linkEvidence.SeedAddresses.Except(revoked.Select(r => r.Address)).ToList();
        var knownSeeds = new SeedsKnown
        {
            Together = addresses.Count > 1,
            Others = { addresses.Select(p => new SeedPlace { Name = _name, Address = p }) },
            Revoked = { revoked },

            // Agents may still list a standby seed that was used before the database migration. The group name is excluded because it
            // remains in use even after the seed with that name is revoked.
            Gone = { roster.Removed.Select(s => s.Name).Where(name => name != _name) },
        };
        if (!knownSeeds.Equals(_knownSeeds))
        {
            _knownSeeds = knownSeeds;
            _monitoringScope.Nodes.Tell(knownSeeds, Self);
            _monitoringScope.RequestRouter.Tell(knownSeeds, Self);
        }
    }

    private void PublishSeedReports()
    {
        _problems.Replace("seeds", _linkEvidence.Problems);
        if (_linkEvidence.HistorySize is var history && history != _historySize)
        {
            _historySize = history;
            _monitoringScope.Fleet.Tell(history, Self);
        }
    }

    private static object ToMembershipEvent(AgentNews agentEvent)
    {
        var address = Address.Parse(agentEvent.Address);
        return agentEvent.NewsCase switch
        {
            AgentNews.NewsOneofCase.Status => new MemberStatusChanged(address, (MemberStatus)agentEvent.Status, IsSeed: false),
            AgentNews.NewsOneofCase.Reachable => new ReachabilityChanged(address, agentEvent.Reachable),
            AgentNews.NewsOneofCase.Linked => new LinkStateChanged(address, IsOpen: true, ""),
            _ => new LinkStateChanged(address, IsOpen: false, agentEvent.Unlinked, agentEvent.Left),
        };
    }

    private sealed record ShutdownCompleted;

    private sealed record RequestBufferingTimeout;

    private sealed record RestartAfterConflict(string PersistenceId);
}
