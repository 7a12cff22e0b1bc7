using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Configures availability tracking on a seed.</summary>
/// <param name="SeedName">The observer name recorded in evidence.</param>
/// <param name="SeedIncarnation">The ID of the current seed process.</param>
/// <param name="GetTiming">Returns the timeouts for state transitions, which can change at run time.</param>
internal sealed record MembershipSettings(string SeedName, ulong SeedIncarnation, Func<FailureDetectionTimeouts> GetTiming)
{
    /// <summary>Returns the names and labels assigned on the seed. Must return the same instance until they change.</summary>
    public required Func<AssignedLabels> GetAssignedLabels { get; init; }

    /// <summary>The interval between checks for overdue nodes. Five times longer if all are healthy or the seed is behind.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The interval at which the seed records that it is running. The recorded duration of a seed outage is accurate to within this
    /// interval.
    /// </summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The interval at which availability percentages are recalculated.</summary>
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The Unix time in milliseconds since which this seed has shared a database with other seeds, or null if the database is not shared.
    /// With a shared database, agents communicate through proxies, so the agent address is only available from the handshake.
    /// </summary>
    public long? SharedDatabaseSinceMs { get; init; }

    /// <summary>The start of this process if the actor replaces a failed one, in which case the nodes keep their states.</summary>
    public long? ProcessStartMs { get; init; }

    /// <summary>The name of the node on the seed's host, or empty if there is none.</summary>
    public string LocalNodeName { get; init; } = "";

    public PersistenceOptions Persistence { get; init; } = new();
}

/// <summary>
/// Tracks node availability from cluster, transport, agent and operator events, and is the only actor that removes nodes from the cluster.
/// Changes are published before they are persisted, so evaluation continues while the journal is not writable.
/// </summary>
internal sealed partial class MembershipActor : WriteBehindActor<MembershipState>
{
    private readonly MembershipSettings _settings;
    private readonly MembershipDependencies _dependencies;
    private readonly Dictionary<string, NodeStatus> _publishedStatuses = new(StringComparer.Ordinal);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private AvailabilityTracker _tracker;
    private MembershipQueries _queries;
    private RetirementCoordinator _retirement = null!;
    private ClockReading _started;
    private bool _isIdle;

    public MembershipActor(MembershipSettings settings, MembershipDependencies dependencies)
        : base(SeedPaths.Membership, settings.Persistence, dependencies.Clock, dependencies.PendingEvents)
    {
        _settings = settings;
        _dependencies = dependencies;
        (_tracker, _queries) = CreateTracker(State);
        Receive<ReadinessQuery>(HandleReadyQuery);
        AwaitRecovery(message =>
        {
            if (JournalError is not null && (IsQuery(message) || message is SetMaintenance or ForgetNode or RemoveNodes or SeedStopping))
            {
                Sender.Tell(CreateUnavailableError());
            }
            else if (message is not NodeSampleReceived)
            {
                // The stash has no limit, and new samples arrive every second.
                Stash.Stash();
            }
        });
    }

    private enum TimerKey
    {
        Tick,
        Heartbeat,
        Refresh,
    }

    private (AvailabilityTracker Tracker, MembershipQueries Queries) CreateTracker(MembershipState state)
    {
        var tracker = new AvailabilityTracker(state, new NodeStateMachine(_settings.SeedName, _settings.GetTiming()))
        {
            LocalNodeName = _settings.LocalNodeName,
            GetPool = _dependencies.Retirement.GetPool,
        };
        return (tracker, new MembershipQueries(tracker));
    }

    /// <inheritdoc/>
    protected override bool IsQuery(object message) =>
        message is AvailabilityQuery or EventsQuery or FleetStatusQuery or StateTimelinesQuery or ActiveNodesQuery;

    /// <inheritdoc/>
    protected override void OnRecovered()
    {
        (_tracker, _queries) = CreateTracker(State);
        _retirement = new RetirementCoordinator(_tracker, _dependencies, Context, ApplyRetirementEffects);
        Become(() =>
        {
            RegisterJournalHandlers();
            RegisterMonitoringHandlers();
            RegisterOperatorHandlers();
            RegisterPeerHandlers();
        });
        if (_dependencies.Listener is { } listener)
        {
            Context.ActorOf(listener, "cluster");
        }

        // Report healthy only after the seed outage has been persisted. A successful read is not sufficient, because a full disk is still
        // readable.
        _started = Now;
        var effects = _tracker.Start(_started, _settings.SharedDatabaseSinceMs ?? _settings.ProcessStartMs);
        _dependencies.Nodes.Tell(new EnsureNodesStarted([.. State.Nodes.Values.Select(n => n.Hello)]), Self);
        ApplyEffects(effects);
        UpdateAssignedLabels();
        RefreshStatuses(Now.WallMs);

        RecordSeedHeartbeat(isStartup: true, onCommitted: null);
        StartTickTimer(isIdle: false);
        Timers.StartPeriodicTimer(TimerKey.Heartbeat, TimerKey.Heartbeat, _settings.HeartbeatInterval);
        Timers.StartPeriodicTimer(TimerKey.Refresh, TimerKey.Refresh, _settings.RefreshInterval);
    }

    private void StartTickTimer(bool isIdle)
    {
        _isIdle = isIdle;
        Timers.StartPeriodicTimer(TimerKey.Tick, TimerKey.Tick, _settings.TickInterval * (isIdle ? 5 : 1));
    }

    private void OnTick()
    {
        _tracker.SetTiming(_settings.GetTiming());
        var wasBehind = _tracker.Corrector.Impairments.Condition.IsBehind;
        var remoteContactMs = State.RemoteContactMs;
        ApplyEffects(_tracker.Tick(_dependencies.Evidence, Now, _dependencies.RemoteContacts?.IdleMs));
        if (State.RemoteContactMs > remoteContactMs)
        {
            // Persist the contact now. It may be the only one during a site outage, and the seed can crash before the next heartbeat.
            RecordSeedHeartbeat(isStartup: false, onCommitted: null);
        }

        UpdateAssignedLabels();
        PublishToPeers();
        _retirement.Tick(_peers);
        _dependencies.Problems.Replace("namesakes", _tracker.Namesakes.GetProblems(Now));
        var condition = _tracker.Corrector.Impairments.Condition;
        var warning = condition.IsBehind ? $"the seed is behind: {condition.DescribeBacklog()}" : "";
        _dependencies.Problems.Set(SeedProblemKind.Interruption, "backlog", warning);
        if (condition.IsBehind != wasBehind)
        {
            _log.Warning(wasBehind ? "The seed has caught up" : "The seed is behind; delaying connections and dropping some live samples");
        }

        // Peer seeds with separate databases depend on the evidence sent with each tick, so keep the short interval while peers are
        // connected, unless this seed is behind.
        if (_isIdle != ((_tracker.AreAllNodesHealthy && _peers.Count == 0) || condition.IsBehind))
        {
            StartTickTimer(!_isIdle);
        }
    }

    private void UpdateAssignedLabels()
    {
        var effects = _tracker.SetAssignedLabels(_settings.GetAssignedLabels(), Now);
        ApplyEffects(effects);
        foreach (var id in effects.IdentityChangedNodeIds)
        {
            var node = State.Find(id)!;
            _dependencies.Nodes.Tell(new AssignedIdentityChanged(id, node.Hello.Name, node.AssignedLabels), Self);
        }
    }

    private void RegisterMonitoringHandlers()
    {
        Receive<NodeSampleReceived>(sample =>
        {
            ApplyEffects(_tracker.HandleSample(sample, _dependencies.Evidence, Now));
            PublishClockSkew(sample);
        });
        Receive<BackfillStored>(backfill => ApplyEffects(_tracker.HandleBackfill(backfill, Now)));
        Receive<AdmitAgent>(HandleAdmission);
        Receive<ShutdownToleranceChanged>(tolerance => _tracker.Corrector.Shutdowns.Tolerance = tolerance);
        Receive<DevicesConfigured>(devices => ApplyEffects(_tracker.Devices.HandleDevicesConfigured(devices, Now)));
        Receive<DeviceStatusChanged>(device =>
        {
            ApplyEffects(_tracker.Devices.HandleDeviceStatus(device, Now), announceNodes: true);
            if (device.Values is { } values)
            {
                _dependencies.Nodes.Tell(new DeviceValuesReceived(device.NodeId, values), Self);
            }
        });
        Receive<ReadinessQuery>(HandleReadyQuery);
        Receive<PeerRejected>(r => ApplyEffects(_tracker.HandlePeerRejected(r, Now)));
        Receive<MemberStatusChanged>(change => ApplyEffects(_tracker.HandleMemberStatus(change, Now)));
        Receive<ReachabilityChanged>(change => ApplyEffects(_tracker.HandleReachability(change, Now)));
        Receive<LinkStateChanged>(OnLinkStateChanged);
        Receive<TimerKey>(timerKey =>
        {
            switch (timerKey)
            {
                case TimerKey.Tick:
                    OnTick();
                    break;
                case TimerKey.Heartbeat:
                    ApplyEffects(_tracker.ReviewShutdowns(Now));
                    var warning = _tracker.Corrector.Impairments.GetWarning(Now.WallMs);
                    _dependencies.Problems.SetAndLog(SeedProblemKind.General, AlertFormatter.MonitoringGapSource, warning);
                    RecordSeedHeartbeat(isStartup: false, onCommitted: null);
                    break;
                default:
                    RefreshStatuses(Now.WallMs);
                    ReportMissingNodes();
                    break;
            }
        });
    }

    private void ReportMissingNodes()
    {
        if (Now.MonotonicMs - _started.MonotonicMs >= _settings.GetTiming().ReturnGraceMs)
        {
            var problem = UnregisteredAgents.Describe(_dependencies.GetEnrolledAgents(), State, _started.WallMs);
            _dependencies.Problems.SetAndLog(SeedProblemKind.General, "missing nodes", problem);
        }
    }

    private void OnLinkStateChanged(LinkStateChanged change)
    {
        if (change.IsGraceful)
        {
            ApplyEffects(_tracker.HandleGracefulShutdown(change.Address, Now));
        }

        ApplyEffects(change.IsOpen
            ? _tracker.HandleLinkOpened(change.Address, Now, change.IsAgent)
            : _tracker.HandleLinkClosed(change.Address, change.Detail, Now, change.WillReconnect));
    }

    private void RegisterOperatorHandlers()
    {
        Receive<AvailabilityQuery>(q => Sender.Tell(_queries.GetAvailability(q, Now)));
        Receive<ActiveNodesQuery>(_ => Sender.Tell(new ActiveNodes(State.Nodes.ToDictionary(n => n.Key, n => n.Value.Hello.Name))));
        Receive<EventsQuery>(q => Sender.Tell(_queries.GetEvents(q)));
        Receive<FleetStatusQuery>(q => Sender.Tell(_queries.GetFleetStatus(q)));
        Receive<StateTimelinesQuery>(q => Sender.Tell(_tracker.State.GetTimelines(q)));
        Receive<SetMaintenance>(command => ExecuteNodeCommand(command.Node, _ => MembershipQueries.Validate(command), node =>
        {
            var effects = _tracker.HandleMaintenance(node, command, Now);
            ApplyEffects(effects, CreateReplyCallback(MembershipQueries.FormatMaintenanceResult(node.Hello.Name, command, Now.WallMs)));
            PublishToPeers(effects);
        }));
        Receive<MaintenanceDue>(due =>
        {
            var effects = _tracker.HandleMaintenance(due, Now);
            ApplyEffects(effects);
            if (!effects.IsEmpty)
            {
                PublishToPeers(effects);
            }
        });
        Receive<RemoveNodes>(_ => Sender.Tell(CreateUnavailableError()), _ => JournalError is not null);
        Receive<RemoveNodes>(command => _retirement.Retire(command, Sender));
        Receive<RetirementResult>(_retirement.Complete);
        Receive<ForgetNode>(command => _retirement.Remove(command, Sender), command => State.Find(command.Node) is null);
        Receive<ForgetNode>(command => ExecuteNodeCommand(command.Node, node => _queries.Validate(node, Now), node =>
        {
            var effects = _tracker.RemoveNode(node, command.User, Now);
            ApplyEffects(effects, CreateReplyCallback($"Removed {node.Hello.Name}"));
            PublishToPeers(effects);
            OnNodeRemoved(node.Hello.NodeId);
        }));
        Receive<RepublishState>(_ =>
        {
            _dependencies.SeedEventSubscribers.Tell(_tracker.Corrector.Impairments.Condition, Self);
            foreach (var node in State.Nodes.Values)
            {
                Publish(node, node.GetStatus(Now.WallMs), node.ToIdentity());
            }

            _dependencies.Alerts.Tell(new NodesRepublished(), Self);
        });
        Receive<SeedStopping>(stopping =>
        {
            _dependencies.Checks.Tell(stopping, Self);
            if (JournalError is null && HasWriter)
            {
                RecordSeedHeartbeat(isStartup: false, CreateReplyCallback(Done.Instance));
            }
            else
            {
                Sender.Tell(CreateUnavailableError());
            }
        });
    }

    private void HandleAdmission(AdmitAgent request)
    {
        var effects = _tracker.HandleHello(request.Hello, GetAgentAddress(request), Now, out var rejection);
        if (rejection is not null && effects.Events.Count > 0)
        {
            _log.Warning("Rejected node {Node} at {Address}: {Reason}", request.Hello.Name, request.Agent.Path.Address, rejection.Text);
        }

        // Do not wait for the commit. The agent repeats the handshake after a crash, and the node's events are written after this event.
        ApplyEffects(effects, announceNodes: true);
        var hello = _tracker.WithAssignedName(request.Hello);
        Sender.Tell(rejection is null
            ? new AgentAdmitted(hello, request.Agent) { AssignedLabels = State.Find(hello.NodeId)!.AssignedLabels }
            : new AgentRejected(rejection, request.Agent));
    }

    /// <summary>Returns the sender's address, or the address from the handshake if the agent is in-process or behind a proxy.</summary>
    private Address GetAgentAddress(AdmitAgent request)
    {
        var address = request.Agent.Path.Address;
        return address.Host is not null && _settings.SharedDatabaseSinceMs is null ? address
            : request.Hello.Address.Length > 0 ? Address.Parse(request.Hello.Address)
            : address;
    }

    private void ExecuteNodeCommand(string nodeId, Func<NodeRecord, QueryRefused?> validate, Action<NodeRecord> execute)
    {
        var node = State.Find(nodeId);
        var error = node is null
            ? MembershipQueries.CreateUnknownNodeError(nodeId)
            : JournalError is not null ? CreateUnavailableError() : validate(node);
        if (error is not null)
        {
            Sender.Tell(error);
        }
        else
        {
            execute(node!);
        }
    }

    private Action CreateReplyCallback(string text) => CreateReplyCallback(new CommandSucceeded { Text = text });

    private Action CreateReplyCallback(object response)
    {
        var sender = Sender;
        return () => sender.Tell(response);
    }

    /// <summary>Publishes the effects immediately and then persists their events.</summary>
    /// <param name="onCommitted">An optional callback invoked after the events are committed.</param>
    /// <param name="announceNodes">
    /// Whether the effects may include new or renamed nodes that must be announced to the node registry.
    /// </param>
    private void ApplyEffects(MembershipEffects effects, Action? onCommitted = null, bool announceNodes = false)
    {
        if (!effects.IsEmpty)
        {
            Publish(effects);
        }

        Commit(effects.Events, onCommitted);
        if (announceNodes && effects.IdentityChangedNodeIds.Count > 0)
        {
            _dependencies.Nodes.Tell(new EnsureNodesStarted([.. effects.IdentityChangedNodeIds.Select(id => State.Find(id)!.Hello)]), Self);
        }
    }

    private void ApplyRetirementEffects(MembershipEffects effects, Action? onCommitted)
    {
        ApplyEffects(effects, onCommitted);
        PublishToPeers(effects);
        foreach (var removal in effects.Events.OfType<NodeForgotten>())
        {
            _publishedStatuses.Remove(removal.NodeId);
            _dependencies.Fleet.Tell(new NodeRemoved(removal.NodeId, removal.Retired), Self);
        }
    }

    private void OnNodeRemoved(string nodeId)
    {
        _retirement.DeleteRecord(nodeId);
        _publishedStatuses.Remove(nodeId);
        _dependencies.Nodes.Tell(new NodeRemoved(nodeId), Self);
        _dependencies.Fleet.Tell(new NodeRemoved(nodeId), Self);
    }

    private void Publish(MembershipEffects effects)
    {
        foreach (var seedEvent in effects.SeedEvents)
        {
            _dependencies.SeedEventSubscribers.Tell(seedEvent, Self);
        }

        var now = Now.WallMs;
        foreach (var id in effects.IdentityChangedNodeIds.Union(effects.StatusChangedNodeIds, StringComparer.Ordinal))
        {
            if (State.Find(id) is { } node)
            {
                // Alerting discards the identity of an absent ephemeral node, so it is published with each change.
                var includesIdentity = node.IsEphemeral || effects.IdentityChangedNodeIds.Contains(id);
                Publish(node, node.GetStatus(now), includesIdentity ? node.ToIdentity() : null);
            }
        }

        foreach (var gone in effects.TerminatedAgents)
        {
            _dependencies.Nodes.Tell(gone, Self);
        }

        foreach (var cutOff in effects.DisconnectedAgents)
        {
            _dependencies.Nodes.Tell(cutOff, Self);
        }

        foreach (var address in effects.MembersToDown)
        {
            _log.Info("Removing {Address} from the cluster", address);
            _dependencies.DownMember(address);
        }
    }

    private void Publish(NodeRecord node, NodeStatus status, NodeIdentity? identity)
    {
        _publishedStatuses[node.Hello.NodeId] = status;
        var leftBeforeUpgrade = node.History.GetLeftAtMs() < State.GetDepartureCutoffMs(Now.WallMs);
        var change = new NodeStatusChanged(node.Hello.NodeId, identity, status)
        {
            LeftBeforeUpgrade = leftBeforeUpgrade,
            Shutdowns = ShutdownPeriods.Find(node),
            SeedImpairment = node.SeedImpairment,
            UncleanReboot = node.UncleanReboot,
            PoolMember = node.IsEphemeral ? node.Presence : null,
        };
        _dependencies.Fleet.Tell(change, Self);
    }

    private void RefreshStatuses(long nowMs)
    {
        ScaleInFilter.MarkStoppedNodes(State.Nodes.Values, nowMs);
        foreach (var (id, node) in State.Nodes)
        {
            var status = node.GetStatus(nowMs);
            if (_publishedStatuses.TryGetValue(id, out var published) && Math.Abs(published.ClockSkewMs - status.ClockSkewMs) < 50)
            {
                // Ignore small changes, which are caused by network jitter rather than clock skew.
                status.ClockSkewMs = published.ClockSkewMs;
            }

            if (!status.Equals(published))
            {
                Publish(node, status, null);
            }
        }
    }

    private void PublishClockSkew(NodeSampleReceived sample)
    {
        if (_publishedStatuses.TryGetValue(sample.NodeId, out var published)
            && Math.Abs(published.ClockSkewMs - sample.ClockSkewMs) >= 250
            && State.Find(sample.NodeId) is { } node)
        {
            Publish(node, node.GetStatus(Now.WallMs), null);
        }
    }
}
