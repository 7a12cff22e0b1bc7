using ClusterMonitor.Seed.Fleet.Past;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Fleet;

/// <param name="OwnNode">Name of the seed's own node, which is not listed as connected when the seed stops.</param>
internal sealed record RequestRouterDependencies(
    IActorRef Nodes,
    IActorRef Membership,
    IActorRef Fleet,
    SeedIdentity Seed,
    string OwnNode,
    TimeProvider Clock)
{
    /// <summary>
    /// History of all nodes, for what is more than one query of one node; null where there is none (tests of other matters).
    /// </summary>
    public INodeHistory? History { get; init; }

    public IActorRef Alerts { get; init; } = ActorRefs.Nobody;

    /// <summary>Operators' settings; nobody in a simulation.</summary>
    public ICanTell Setup { get; init; } = ActorRefs.Nobody;

    public ICanTell Reports { get; init; } = ActorRefs.Nobody;

    /// <summary>Checks of services; null: there are none (tests of other matters).</summary>
    public ICanTell? Checks { get; init; }
}

/// <summary>The door for dashboards: takes every request of dashboard.proto, finds out which node is meant, and sends it on.</summary>
internal sealed class RequestRouter : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly RequestRouterDependencies _needs;
    private readonly ViewerList _viewers = new();
    private SeedsKnown _seeds = new();

    public RequestRouter(RequestRouterDependencies needs)
    {
        _needs = needs;
        var nodes = needs.Nodes;
        var membership = needs.Membership;
        var history = needs.History;
        var processes = Context.ActorOf(Props.Create(() => new ProcessQueryHandler(nodes, history)), "processes");
        var ownNode = needs.OwnNode;
        var workloads = Context.ActorOf(Props.Create(() => new WorkloadQueryHandler(nodes, membership, ownNode, needs.Clock)), "workloads");
        Receive<DashboardHello>(Welcome);
        Receive<SeedsKnown>(known => _seeds = known);
        Receive<NodeQuery>(Detail);
        Receive<EventsQuery>(q => q.Node.Length == 0, EventsOfAll);
        PassOnById<EventsQuery>(q => q.Node, (q, id) => q.Node = id, membership, needs.Checks);
        PassOnById<HistoryQuery>(q => q.Node, (q, id) => q.Node = id, nodes);
        PassOnById<SetMaintenance>(q => q.Node, (q, id) => q.Node = id, membership, needs.Checks);
        PassOnById<ForgetNode>(q => q.Node, (q, id) => q.Node = id, membership);
        PassOnById<ProcessesQuery>(q => q.Node, (q, id) => q.Node = id, processes);
        PassOn<WorkloadsQuery>(workloads);
        PassOn<ReportJob>(workloads);
        var actionNeeds = new ActionDependencies(nodes, needs.Fleet, needs.Alerts, needs.Clock);
        var actions = Context.ActorOf(Props.Create(() => new ActionCoordinator(actionNeeds)), "actions");
        PassOn<ActionsQuery>(actions);
        PassOn<DoAction>(actions);
        Receive<MachineAction>(actions.Forward);
        Receive<RemediationStarted>(actions.Forward);
        Receive<WarningRaised>(warning => needs.Fleet.Tell(warning, Self));
        Receive<RefusedPeer>(refused => membership.Tell(new PeerRefused(refused.Name, refused.Who, refused.Reason)));
        PassOn<ActionNext>(actions);
        PassOn<ActionStop>(actions);
        PassOn<FleetPull>(needs.Fleet);
        PassOn<AlertsPull>(needs.Alerts);
        Receive<AlertsQuery>(_ => Sender.Path.Address.HasGlobalScope, QueryAlertsForRemote);
        PassOn<AlertsQuery>(needs.Alerts);
        PassOn<AckAlert>(needs.Alerts);
        PassOn<SetSilence>(needs.Alerts);
        PassOn<EndSilence>(needs.Alerts);
        PassOn<ChecksPull>(needs.Checks);
        PassOn<TryCheck>(needs.Checks);
        PassOn<MeshPull>(needs.Checks);
        PassOn<ReportQuery>(needs.Reports);
        PassOn<ServicesQuery>(needs.Reports);
        PassOn<KeepRule>(needs.Setup);
        PassOn<KeepReceiver>(needs.Setup);
        PassOn<KeepMaintenance>(needs.Setup);
        PassOn<MaintenanceQuery>(needs.Alerts);
        PassOn<TestReceiver>(needs.Setup);
        PassOn<MakeToken>(needs.Setup);
        if (history is not null)
        {
            var checks = needs.Checks ?? ActorRefs.Nobody;
            var seed = needs.Seed;
            var clock = needs.Clock;
            var past = Context.ActorOf(Props.Create(() => new HistoryQueryHandler(membership, checks, history, seed, clock)), "past");
            PassOnById<HistoryOpen>(o => o.Query?.Node ?? "", (o, id) => (o.Query ??= new HistoryQuery()).Node = id, past);
            PassOn<FleetAtQuery>(past);
            PassOn<TopQuery>(past);
            PassOn<ReplayQuery>(past);
            PassOn<HistoryNext>(past);
            PassOn<HistoryStop>(past);
        }

        Receive<GetConnectedPeers>(_ => Connected());
        Receive<ReadyQuery>(needs.Nodes.Forward);
        Receive<DisassociatedEvent>(e =>
        {
            _viewers.Gone(e.RemoteAddress);
            Count();
        });
        Receive<Sweep>(_ =>
        {
            _viewers.Sweep(MonoMs);
            Count();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private long MonoMs => ClockReading.Of(_needs.Clock).MonoMs;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Timers.StartPeriodicTimer(nameof(Sweep), new Sweep(), TimeSpan.FromSeconds(5));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void PassOn<T>(ICanTell? to) => Receive<T>(request =>
    {
        Heard();
        if (to is null)
        {
            Sender.Tell(new QueryRefused { Text = "this seed checks no services" });
        }
        else
        {
            to.Tell(RequestLimits.Truncate(request!), Sender);
        }
    });

    /// <summary>Sends requests about a node on by way of the fleet, which knows the id of each node by its name.</summary>
    /// <param name="elsewhere">Gets the request if no node has this name; null: the asker hears that there is none.</param>
    private void PassOnById<T>(Func<T, string> node, Action<T, string> setId, IActorRef to, ICanTell? elsewhere = null)
        where T : class, IDeepCloneable<T> => Receive<T>(original =>
    {
        Heard();
        var request = (T)RequestLimits.Truncate(original);
        _needs.Fleet.Tell(new NodeRequest(node(request), WithId, to, request, elsewhere), Sender);

        // Within the seed's own process the request is the asker's object.
        T WithId(string id)
        {
            var copy = request.Clone();
            setId(copy, id);
            return copy;
        }
    });

    private void QueryAlertsForRemote(AlertsQuery query)
    {
        Heard();
        var maxFrameBytes = Context.System.Settings.Config.GetInt($"{Hosting.Links.LinkSettings.Section}.maximum-frame-size", int.MaxValue);
        _needs.Alerts.Ask<IMessage>(query, Patience).PipeTo(
            Sender,
            Self,
            response => RequestLimits.FitFrame(response, maxFrameBytes),
            e => new QueryRefused { Text = $"the seed could not read the alerts: {e.Message}" });
    }

    private void Welcome(DashboardHello hello)
    {
        _viewers.Hello(Sender.Path.Address, hello.Who, MonoMs);
        Count();
        var welcome = new DashboardWelcome { SeedIncarnation = _needs.Seed.Incarnation, Seed = _needs.Seed.ToInfo(_viewers.Count) };
        welcome.Others.Add(_seeds.Others);
        welcome.Gone.Add(_seeds.Gone);
        Sender.Tell(welcome);
    }

    private void EventsOfAll(EventsQuery query)
    {
        Heard();
        if (_needs.Checks is not { } services)
        {
            _needs.Membership.Forward(query);
            return;
        }

        AllAsync(query, _needs.Membership, services).PipeTo(
            Sender, Self, failure: e => new QueryRefused { Text = $"the seed could not read the events: {e.Message}" });

        static async Task<object> AllAsync(EventsQuery query, ICanTell membership, ICanTell checks)
        {
            var ofServices = checks.Ask<object>(query, Patience);
            var answer = await membership.Ask<object>(query, Patience).ConfigureAwait(false);
            if (answer is EventsAnswer all && await ofServices.ConfigureAwait(false) is EventsAnswer services)
            {
                all.Services.Add(services.Services);
            }

            return answer;
        }
    }

    private void Heard() => _viewers.Heard(Sender.Path.Address, MonoMs);

    private void Count() => _needs.Fleet.Tell(new ViewersCounted(_viewers.Count));

    private void Connected()
    {
        var viewers = _viewers.Remote;
        var own = _needs.OwnNode;
        _needs.Fleet.Ask<ConnectedPeers>(new GetConnectedPeers(), Patience).PipeTo(
            Sender,
            Self,
            peers => new ConnectedPeers([.. peers.Agents.Where(n => n != own)], viewers),
            e => new Status.Failure(e));
    }

    private void Detail(NodeQuery query)
    {
        Heard();
        Assemble(query.Node, _needs).PipeTo(
            Sender, Self, failure: e => new QueryRefused { Text = $"the seed could not read the data of {query.Node}: {e.Message}" });
    }

    private static async Task<object> Assemble(string node, RequestRouterDependencies needs)
    {
        var found = await needs.Fleet.Ask<object>(new FleetNodeQuery(node), Patience).ConfigureAwait(false);
        if (found is not FleetNode row)
        {
            return found;
        }

        var ledger = needs.Membership.Ask<object>(new AvailabilityQuery(row.NodeId), Patience);
        var aggregate = needs.Nodes.Ask<object>(new AggregateQuery(row.NodeId), Patience);
        if (await ledger.ConfigureAwait(false) is not AvailabilityResponse answer)
        {
            return await ledger.ConfigureAwait(false);
        }

        // A node that has never sent a sample has standing and ledger, but no values.
        var detail = await aggregate.ConfigureAwait(false) is NodeDetail values ? values.Clone() : new NodeDetail();
        detail.Node = row;
        detail.Evidence = answer.Evidence;
        detail.FirstSeenMs = answer.FirstSeenMs;
        detail.TimeMs = needs.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        detail.Transitions.Add(answer.Transitions);
        detail.Maintenance.Add(answer.Maintenance);
        detail.Outages.Add(answer.Outages.Select(o => new OutageSpan { FromMs = o.FromMs, ToMs = o.ToMs, Reason = o.Reason }));
        return detail;
    }

    private sealed record Sweep;
}
