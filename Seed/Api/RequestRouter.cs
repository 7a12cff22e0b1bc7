using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.Api.Scopes;
using ClusterMonitor.Seed.Clustering;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Actions;
using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.Fleet.Events;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <param name="LocalNodeName">The name of the seed's own node, which is excluded from the connected peers listed at shutdown.</param>
internal sealed record RequestRouterDependencies(
    IActorRef Nodes,
    IActorRef Membership,
    IActorRef Fleet,
    SeedIdentity Seed,
    string LocalNodeName,
    TimeProvider Clock)
{
    /// <summary>The history of all nodes, used for streaming and multi-node queries.</summary>
    public required INodeHistory History { get; init; }

    public required IActorRef Alerts { get; init; }

    public required ICanTell Reports { get; init; }

    public required ICanTell Checks { get; init; }

    /// <summary>The retired nodes. If set, <see cref="Membership"/> must also resolve their names.</summary>
    public required RetiredNodeStore? RetiredNodes { get; init; }

    /// <summary>The stored events, or null if the seed has no database.</summary>
    public NodeEventReader? StoredEvents { get; init; }

    public Func<AssignedNames> GetNodeNames { get; init; } = () => AssignedNames.Empty;

    /// <summary>The actor that prepares the history for charts, or null if there is no cache.</summary>
    public Props? LastHourLoader { get; init; }

    public IActorRef? RetiredNodeResolver => RetiredNodes is null ? null : Membership;
}

/// <summary>Routes authorized requests to the monitoring actors, resolving node names to IDs where necessary.</summary>
internal sealed class RequestRouter : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly RequestRouterDependencies _dependencies;
    private readonly StaleNodeReader _staleNodes;
    private readonly ForecastReader _forecasts;
    private readonly ViewerTracker _viewers = new();
    private KnownSeeds _seeds = new();

    public RequestRouter(RequestRouterDependencies dependencies)
    {
        _dependencies = dependencies;
        _staleNodes = new StaleNodeReader(dependencies.History);
        _forecasts = new ForecastReader(dependencies.History);
        var nodes = dependencies.Nodes;
        var membership = dependencies.Membership;
        var history = dependencies.History;
        var processes = Context.ActorOf(Props.Create(() => new ProcessQueryHandler(nodes, history)), "processes");
        var localNodeName = dependencies.LocalNodeName;
        var boards = new ApplicationBoardService(new BoardQuerySender(Self).SendAsync, dependencies.Clock);
        var workloads = Context.ActorOf(
            Props.Create(() => new WorkloadQueryHandler(
                nodes, membership, dependencies.Fleet, history, boards, localNodeName, dependencies.Clock)),
            "workloads");
        Receive<DashboardHello>(HandleHello);
        Receive<KnownSeeds>(known => _seeds = known);
        Receive<ScopeQuery>(q => ScopeResolver
            .ResolveAsync(q, dependencies.GetNodeNames(), dependencies.Fleet, dependencies.Checks, dependencies.RetiredNodeResolver)
            .PipeTo(Sender, Self));
        Receive<TestCheckDraft>(draft => dependencies.Checks.Tell(draft, Sender));
        Receive<WorkloadsQuery>(q => q.Kind == WorkloadKind.WorkloadJobs, q =>
        {
            RecordViewerActivity();
            JobListReader.ReadAsync(q, workloads, dependencies.Checks)
                .PipeTo(Sender, Self, failure: e => ReadFailure.ToRefusal("failed to list jobs", e));
        });
        var scrapeStatus = new ScrapeStatusReader(nodes, membership, dependencies.Clock);
        Receive<ScrapeStatusQuery>(_ => scrapeStatus.ReadAsync()
            .PipeTo(Sender, Self, failure: e => ReadFailure.ToRefusal("failed to read the status of the scrape targets", e)));
        Receive<NodeQuery>(HandleNodeQuery);
        Receive<EventsQuery>(q => q.Node.Length == 0, HandleAllEventsQuery);
        RouteByNode<EventsQuery>(q => q.Node, (q, id) => q.Node = id, membership, dependencies.Checks);
        RouteByNode<HistoryQuery>(q => q.Node, (q, id) => q.Node = id, nodes);
        Receive<SetMaintenance>(q => q.IsCheck, q => dependencies.Checks.Tell(RequestLimits.Truncate(q), Sender));
        RouteByNode<SetMaintenance>(q => q.Node, (q, id) => q.Node = id, membership, dependencies.Checks);
        RouteByNode<ForgetNode>(q => q.Node, (q, id) => q.Node = id, membership);
        Receive<RemoveNodes>(membership.Forward);
        Receive<ListRetiredNodes>(membership.Forward);
        RouteByNode<ProcessesQuery>(q => q.Node, (q, id) => q.Node = id, processes);
        var fleetProcesses = new FleetProcessReader(nodes, membership, history, dependencies.Clock);
        Receive<FleetProcessesQuery>(q =>
        {
            RecordViewerActivity();
            fleetProcesses.ReadAsync(q).PipeTo(Sender, Self, failure: e => ReadFailure.ToRefusal("failed to list processes", e));
        });
        var actionDependencies = new ActionDependencies(nodes, dependencies.Fleet, dependencies.Alerts, dependencies.Clock);
        var actions = Context.ActorOf(Props.Create(() => new ActionCoordinator(actionDependencies)), "actions");
        Receive<ActionRecord>(actions.Forward);
        Receive<RemediationStarted>(actions.Forward);
        Receive<ReceiverTested>(tested => dependencies.Alerts.Tell(new AlertsUpdate { Tested = tested }));
        Receive<RefusedPeer>(refused => membership.Tell(new PeerRejected(refused.Name, refused.User, refused.Reason)));
        Receive<AlertsQuery>(_ => ClientAddress.HasGlobalScope, QueryAlertsForRemote);
        var checks = dependencies.Checks;
        var seed = dependencies.Seed;
        var clock = dependencies.Clock;
        var retired = dependencies.RetiredNodes;
        var historyQueries = Context.ActorOf(
            Props.Create(() => new HistoryQueryHandler(membership, checks, dependencies.Alerts, history, retired, seed, clock)), "past");
        if (dependencies.LastHourLoader is { } loader)
        {
            Context.ActorOf(loader, "last-hour");
        }

        RouteByNode<HistoryOpen>(o => o.Query?.Node ?? "", (o, id) => (o.Query ??= new HistoryQuery()).Node = id, historyQueries);
        Receive<CancelQueries>(historyQueries.Forward);
        var changesReader = new ChangesReader(history, dependencies.Fleet, nodes, membership, dependencies.Alerts, clock)
        {
            RetiredNodes = dependencies.RetiredNodeResolver,
            StoredEvents = dependencies.StoredEvents,
            Checks = checks,
        };
        var changes = Context.ActorOf(Props.Create(() => new ChangesQueryHandler(changesReader, clock)), "changes");
        Receive<ChangesQuery>(q => q is { Node: "", Check.Length: > 0 }, changes.Forward);
        RouteByNode<ChangesQuery>(q => q.Node, (q, id) => q.Node = id, changes);
        Receive<GetConnectedPeers>(_ => HandleGetConnectedPeers());
        Receive<ReadinessQuery>(dependencies.Nodes.Forward);
        Receive<DisassociatedEvent>(e =>
        {
            _viewers.Remove(e.RemoteAddress);
            PublishViewerCount();
        });
        Receive<CleanupTick>(_ =>
        {
            _viewers.RemoveIdle(MonotonicMs);
            PublishViewerCount();
        });
        Receive<IMessage>(request => Route(request, RequestCatalog.Find(request)?.Target switch
        {
            RequestTarget.Fleet => dependencies.Fleet,
            RequestTarget.Alerts => dependencies.Alerts,
            RequestTarget.Checks => checks,
            RequestTarget.Reports => dependencies.Reports,
            RequestTarget.Workloads => workloads,
            RequestTarget.Actions => actions,
            RequestTarget.History => historyQueries,
            _ => null,
        }));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private Address ClientAddress => ClientProxyName.GetClientAddress(Sender);

    private long MonotonicMs => ClockReading.GetMonotonicMs(_dependencies.Clock);

    protected override SupervisorStrategy SupervisorStrategy() => ReportingStrategy.Restart;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Timers.StartPeriodicTimer(nameof(CleanupTick), new CleanupTick(), TimeSpan.FromSeconds(5));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void Route(IMessage request, ICanTell? target)
    {
        if (target is null)
        {
            Unhandled(request);
            return;
        }

        RecordViewerActivity();
        target.Tell(RequestLimits.Truncate(request), Sender);
    }

    /// <summary>Routes node-specific requests through the fleet actor, which resolves node names to IDs.</summary>
    /// <param name="fallback">Receives the request if the node is not found. If null, the sender receives a not-found error.</param>
    private void RouteByNode<T>(Func<T, string> getNode, Action<T, string> setId, IActorRef target, ICanTell? fallback = null)
        where T : class, IDeepCloneable<T> => Receive<T>(original =>
    {
        RecordViewerActivity();
        var request = (T)RequestLimits.Truncate(original);
        var lookup = new NodeRequest(getNode(request), WithId, target, request, fallback);
        if (_dependencies.RetiredNodeResolver is { } resolver && request is not SetMaintenance)
        {
            lookup = lookup with { Original = lookup, Fallback = resolver };
        }

        _dependencies.Fleet.Tell(lookup, Sender);

        // Clone the request because an in-process sender still owns the original.
        T WithId(string id)
        {
            var copy = request.Clone();
            setId(copy, id);
            return copy;
        }
    });

    private void QueryAlertsForRemote(AlertsQuery query)
    {
        RecordViewerActivity();
        var maxFrameBytes = Context.System.Settings.Config.GetInt($"{Hosting.Links.LinkSettings.Section}.maximum-frame-size", int.MaxValue);
        _dependencies.Alerts.Ask<IMessage>(query, RequestTimeout).PipeTo(
            Sender,
            Self,
            response => RequestLimits.EnforceFrameSize(response, maxFrameBytes),
            e => ReadFailure.ToRefusal("failed to read alerts", e));
    }

    private void HandleHello(DashboardHello hello)
    {
        _viewers.Register(ClientAddress, hello.User, MonotonicMs);
        PublishViewerCount();
        var welcome = new DashboardWelcome
        {
            SeedIncarnation = _dependencies.Seed.Incarnation,
            Seed = _dependencies.Seed.ToInfo(_viewers.Count),
        };
        welcome.Others.Add(_seeds.Others);
        welcome.Gone.Add(_seeds.Gone);
        Sender.Tell(welcome);
    }

    private void HandleAllEventsQuery(EventsQuery query)
    {
        RecordViewerActivity();
        QueryAllEventsAsync(query, _dependencies.Membership, _dependencies.Checks).PipeTo(
            Sender, Self, failure: e => ReadFailure.ToRefusal("failed to read events", e));

        static async Task<object> QueryAllEventsAsync(EventsQuery query, ICanTell membership, ICanTell checks)
        {
            var checkEventsTask = checks.Ask<object>(query, RequestTimeout);
            var response = await membership.Ask<object>(query, RequestTimeout).ConfigureAwait(false);
            if (response is EventsResponse events && await checkEventsTask.ConfigureAwait(false) is EventsResponse checkEvents)
            {
                events.Checks.Add(checkEvents.Checks);
                events.Corrections.Add(checkEvents.Corrections);
                events.OmittedCorrections += checkEvents.OmittedCorrections;
            }

            return response;
        }
    }

    private void RecordViewerActivity() => _viewers.RecordActivity(ClientAddress, MonotonicMs);

    private void PublishViewerCount() => _dependencies.Fleet.Tell(new ViewerCountChanged(_viewers.Count));

    private void HandleGetConnectedPeers()
    {
        var viewers = _viewers.RemoteUsers;
        var localNodeName = _dependencies.LocalNodeName;
        _dependencies.Fleet.Ask<ConnectedPeers>(new GetConnectedPeers(), RequestTimeout).PipeTo(
            Sender,
            Self,
            peers => new ConnectedPeers([.. peers.Agents.Where(n => n != localNodeName)], viewers),
            e => new Status.Failure(e));
    }

    private void HandleNodeQuery(NodeQuery query)
    {
        RecordViewerActivity();
        GetNodeDetailAsync(query.Node, _dependencies, _staleNodes, query.IncludeForecasts ? _forecasts : null).PipeTo(
            Sender, Self, failure: e => ReadFailure.ToRefusal($"failed to read data for node {query.Node}", e));
    }

    private static async Task<object> GetNodeDetailAsync(
        string node, RequestRouterDependencies dependencies, StaleNodeReader staleNodes, ForecastReader? forecasts)
    {
        var lookupResult = await dependencies.Fleet.Ask<object>(new FleetNodeQuery(node), RequestTimeout).ConfigureAwait(false);
        if (lookupResult is QueryRefused && dependencies.RetiredNodeResolver is { } resolver)
        {
            lookupResult = await resolver.Ask<object>(new FleetNodeQuery(node), RequestTimeout).ConfigureAwait(false);
        }

        if (lookupResult is not FleetNode fleetNode)
        {
            return lookupResult;
        }

        var availabilityTask = dependencies.Membership.Ask<object>(new AvailabilityQuery(fleetNode.NodeId), RequestTimeout);
        var aggregateTask = dependencies.Nodes.Ask<object>(new AggregateQuery(fleetNode.NodeId), RequestTimeout);
        if (await availabilityTask.ConfigureAwait(false) is not AvailabilityResponse availability)
        {
            return await availabilityTask.ConfigureAwait(false);
        }

        // A node that has never sent a sample has a status and availability history but no metric values.
        var detail = await aggregateTask.ConfigureAwait(false) as NodeDetail ?? new NodeDetail();
        detail.Node = fleetNode;
        detail.Evidence = availability.Evidence;
        detail.FirstSeenMs = availability.FirstSeenMs;
        detail.TimeMs = dependencies.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        detail.Transitions.Add(availability.Transitions);
        detail.Maintenance.Add(availability.Maintenance);
        detail.Outages.Add(availability.Outages.Select(o => o.ToProto()));
        await staleNodes.PopulateAsync(detail).ConfigureAwait(false);
        if (forecasts is not null)
        {
            await forecasts.PopulateAsync(detail).ConfigureAwait(false);
        }

        return detail;
    }

    private sealed record CleanupTick;
}
