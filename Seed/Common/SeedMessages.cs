namespace ClusterMonitor.Seed.Common;

// Messages between the seed's own actors. None of them crosses a wire.

/// <summary>
/// NodeRegistry -> membership: may this agent stream? Answered with <see cref="AgentAdmitted"/> or <see cref="AgentRefused"/>.
/// </summary>
/// <param name="Agent">Its sender; the address in its path is the node's address.</param>
internal sealed record AdmitAgent(NodeHello Hello, IActorRef Agent);

/// <summary>membership -> nodes: the agent may stream.</summary>
internal sealed record AgentAdmitted(NodeHello Hello, IActorRef Agent)
{
    public TimeSpan JoinAfter { get; init; }
}

/// <summary>membership -> nodes: the agent may not stream; <paramref name="Refusal"/> goes to it as it is.</summary>
internal sealed record AgentRefused(HelloRefused Refusal, IActorRef Agent);

/// <summary>NodeAggregate -> fleet, membership and alerts: a live sample arrived. The sender is the agent.</summary>
/// <param name="Sample">The sample; nobody changes it.</param>
internal sealed record NodeSampled(string NodeId, ulong Incarnation, MetricSchema Schema, Sample Sample, NodeVitals Vitals)
{
    /// <summary>Time of its arrival by the seed's clock, Unix milliseconds.</summary>
    public long AtMs { get; init; }

    /// <summary>The agent's clock minus the seed's.</summary>
    public long SkewMs { get; init; }

    public IReadOnlyList<string> FailedCollectors { get; init; } = [];

    /// <summary>Live samples that were dropped since the aggregate started, as the agent sent too many.</summary>
    public long Shed { get; init; }
}

/// <summary>
/// membership -> nodes: samples of this agent arrive, and membership has forgotten its hello, as an actor does that failed: claim again
/// what was admitted.
/// </summary>
internal sealed record ResendClaim(string NodeId, ulong Incarnation);

/// <summary>membership -> nodes: these nodes are known (after recovery, and when one is new); each has its aggregate from now on.</summary>
internal sealed record NodesKnown(IReadOnlyList<NodeHello> Nodes);

/// <summary>
/// membership -> nodes: the agent is gone (down, left, or replaced by a newer incarnation): seal the tail seen on the live lane.
/// </summary>
internal sealed record AgentGone(string NodeId, ulong Incarnation);

/// <summary>
/// membership -> nodes: the agent was lost sight of. It may be back in a moment, but should the seed end before it is down, nobody would
/// know its last seconds: seal them now. Its own blocks take their place if it returns.
/// </summary>
internal sealed record AgentCutOff(string NodeId, ulong Incarnation);

/// <summary>
/// membership -> nodes: whether its journal can be written now, whenever that changes. Nodes that could not write are tried again then.
/// </summary>
internal sealed record JournalWritable(bool Now);

/// <summary>
/// dashboards -> nodes -> membership, the way of an agent's hello: can agents be admitted and stored? Answered with
/// <see cref="JournalWritable"/>.
/// </summary>
internal sealed record ReadyQuery;

/// <summary>membership -> nodes and fleet: the operator removed this node.</summary>
internal sealed record NodeRemoved(string NodeId);

/// <summary>membership -> fleet: identity or standing changed; null parts are unchanged.</summary>
internal sealed record NodeStatusChanged(string NodeId, NodeIdentity? Identity, NodeStanding? Standing)
{
    /// <summary>The node left before the upgrade to a release that alerts on departures, and has not been back since.</summary>
    public bool LeftBeforeUpgrade { get; init; }
}

/// <summary>NodeAggregate -> fleet: the node's journal was read for the first time, so its history can be asked for.</summary>
internal sealed record HistoryReadable(string NodeId);

/// <summary>dashboards -> membership: the ledger of a node. Answered with <see cref="AvailabilityResponse"/>.</summary>
internal sealed record AvailabilityQuery(string NodeId);

/// <summary>
/// Evidence, the newest transitions and outages (newest first, at most 100 each; outages of 30 days) and the maintenance of a node.
/// </summary>
internal sealed record AvailabilityResponse(
    Evidence Evidence,
    IReadOnlyList<StateChanged> Transitions,
    IReadOnlyList<MaintenanceSet> Maintenance,
    long FirstSeenMs,
    IReadOnlyList<Outage> Outages);

/// <summary>dashboards -> membership: the state of every node at an instant. Answered with <see cref="FleetStatus"/>.</summary>
internal sealed record FleetStatusQuery(long TimeMs);

/// <summary>The nodes that were known then, with their current identity and their standing at that time.</summary>
internal sealed record FleetStatus(IReadOnlyList<FleetNode> Nodes);

/// <summary>
/// reports -> membership and checks: the states of every node, or service, in a range. Answered with <see cref="StateTimelines"/>.
/// </summary>
/// <param name="AsThen">
/// Under the names and labels that they had then, also if they were removed since. A service keeps its newest name.
/// </param>
internal sealed record StateTimelinesQuery(long FromMs, long ToMs, bool AsThen = false);

internal sealed record StateTimelines(IReadOnlyList<StateTimeline> Lives);

/// <summary>The states of a node or service one after the other, without the time before it was there.</summary>
internal sealed record StateTimeline(string Id, string Name, IReadOnlyList<StateInterval> Spans)
{
    /// <summary>Of a node, if it was asked for as it was then.</summary>
    public NodeIdentity? Identity { get; init; }
}

/// <param name="ToMs">Exclusive.</param>
internal readonly record struct StateInterval(AvailabilityState State, long FromMs, long ToMs, string Reason);

/// <summary>
/// dashboards -> nodes: current values of a node. Answered with <see cref="NodeDetail"/> with the aggregate's part filled in.
/// </summary>
internal sealed record AggregateQuery(string NodeId);

/// <summary>Anyone in the seed -> fleet: what the operator must know, by source; empty when it is over.</summary>
internal sealed record WarningRaised(string Source, string Text);

/// <summary>fleet -> membership: the projection was restarted; publish everything again.</summary>
internal sealed record RepublishState;

/// <summary>trust -> membership: a peer was refused; it belongs into the events.</summary>
/// <param name="Name">What it is called, as far as that is known.</param>
/// <param name="Who">The role and the address of the peer.</param>
/// <param name="Reason">In an operator's words; the same for the same cause.</param>
internal sealed record PeerRefused(string Name, string Who, string Reason);

/// <summary>
/// alerts -> nodes: the processes and units that agents have to watch, by the rules; at the start and whenever the file changed.
/// </summary>
/// <param name="Of">Those of the node with this hello; may be called from any thread.</param>
internal sealed record ProcessesWatched(Func<NodeHello, WatchProcesses> Of);

/// <summary>
/// checks -> nodes: what each agent is to look at from now on, by the id of its node; who is not named has nothing to look at.
/// </summary>
internal sealed record ChecksPlanned(IReadOnlyDictionary<string, ChecksAssigned> Of);

/// <summary>
/// alerts -> membership and checks: these nodes and services may be away now, as each time by the calendar. Repeated while it lasts; what
/// an operator says during it counts more.
/// </summary>
/// <param name="Fits">Decides by name and labels; may be called from any thread.</param>
internal sealed record MaintenanceDue(
    string Plan, Func<string, IReadOnlyDictionary<string, string>, bool> Fits, long FromMs, long ToMs, string Why)
{
    private const string CalendarPrefix = "maintenance.";

    /// <summary>The window has not started yet. It only extends a maintenance that lasts until its start, so that no gap opens.</summary>
    public bool IsUpcoming { get; init; }

    /// <param name="last">The last maintenance that was announced.</param>
    public bool IsNews(MaintenanceSet? last) => last switch
    {
        null => !IsUpcoming,
        _ when last.ToMs >= ToMs => false,
        _ when IsUpcoming => last.ToMs >= FromMs,
        _ => last.FromMs < FromMs || last.Who.StartsWith(CalendarPrefix, StringComparison.Ordinal),
    };

    public MaintenanceSet For(string id, long nowMs) =>
        new() { NodeId = id, FromMs = nowMs, ToMs = ToMs, Why = Why, Who = CalendarPrefix + Plan };
}

/// <summary>checks -> alerts: all services that are watched; what fires about another one is over.</summary>
internal sealed record ServicesKnown(IReadOnlyCollection<string> Names);

/// <summary>checks -> alerts: a service's state, whenever it changes.</summary>
/// <param name="MachineId">Id of the node it runs on; empty: unknown.</param>
internal sealed record ServiceStatusChanged(string Name, IReadOnlyDictionary<string, string> Labels, string MachineId, NodeStanding Standing)
{
    /// <summary>The warning of its check: one without a kind if there is none, null if that is not known.</summary>
    public CheckWarning? Warning { get; init; }
}

/// <summary>alerts -> dashboards: a rule acts on a machine. It is written down already, unlike what operators ask for.</summary>
internal sealed record RemediationStarted(MachineAction Action);
