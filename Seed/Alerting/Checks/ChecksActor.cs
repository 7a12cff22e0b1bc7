using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Mesh;
using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Alerting.Checks.Push;
using ClusterMonitor.Seed.Alerting.Checks.Quorum;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Alerting.Checks;

/// <summary>
/// Hosts the <see cref="ChecksEngine"/>. Forwards check results, node states and configuration changes to the engine, persists its events,
/// and publishes assignments to agents and check states to alerts and dashboards.
/// </summary>
internal sealed partial class ChecksActor : WriteBehindActor<ChecksState>
{
    private readonly ChecksSettings _settings;
    private readonly ChecksDependencies _dependencies;
    private readonly OnDemandCheckTracker _onDemandChecks = new();
    private readonly PushMonitor? _pushes;
    private readonly LongPollSubscribers<ChecksFrame> _subscribers;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly FailureLog _failureLog = new(Context.GetLogger());
    private readonly int _maxFrameBytes = Context.System.Settings.Config.GetInt(LinkSettings.Section + ".maximum-frame-size", 4 << 20);
    private AgentMesh? _mesh;
    private ChecksEngine _engine;
    private long _publishedVersion;
    private long? _lastTickMonotonicMs;
    private bool _haveStatesChanged;
    private LoadedChecks _config = LoadedChecks.Empty;
    private IReadOnlyList<string> _seedsWithDifferentConfig = [];
    private ChecksConfigured? _configuredChecks;
    private DevicesConfigured? _configuredDevices;

    public ChecksActor(ChecksSettings settings, ChecksDependencies dependencies)
        : base(SeedPaths.Checks, settings.Persistence, dependencies.Clock, dependencies.PendingEvents)
    {
        _settings = settings;
        _dependencies = dependencies;
        _mesh = settings.IsMeshEnabled() ? new AgentMesh(settings.SeedName) : null;
        _engine = CreateEngine();
        _pushes = dependencies.Store is { } store
            ? new PushMonitor(store, settings.RequiresLeaderElection ? null : true, _failureLog)
            : null;
        _subscribers = new LongPollSubscribers<ChecksFrame>(settings.SeedIncarnation, version => CreateFrame(version, after: ""), this);
        dependencies.Problems.Replace(SeedPaths.Checks, [SeedProblem.Unknown(SeedProblemKind.Config)]);
        AwaitRecovery(HandleDuringRecovery);
    }

    private enum TimerEvent
    {
        Tick,
        ReportHash,
        RecordLiveness,
    }

    private bool HasConfigChanged => !ReferenceEquals(_dependencies.Config.Current.Checks, _config);

    protected override void OnRecovered()
    {
        _engine = CreateEngine();
        _engine.Start(Now);
        _pushes?.Start(State.LastActiveMs, Now, _settings.ProcessStartMs);
        Become(() =>
        {
            RegisterJournalHandlers();
            RegisterUpdateHandlers();
            RegisterQueryHandlers();
        });
        ReloadConfig();
        _dependencies.Membership.Tell(new RepublishState(), Self);
        Timers.StartPeriodicTimer(TimerEvent.Tick, TimerEvent.Tick, _settings.TickInterval);
        Timers.StartPeriodicTimer(TimerEvent.ReportHash, TimerEvent.ReportHash, _settings.HashReportInterval);
        Timers.StartPeriodicTimer(TimerEvent.RecordLiveness, TimerEvent.RecordLiveness, _settings.LivenessInterval);
    }

    protected override bool IsQuery(object message) => message is ChecksPull or MeshPull or EventsQuery or FleetStatusQuery
        or StateTimelinesQuery or ScopeMatchQuery or CheckTimelinesQuery or CheckStatesQuery or WorkloadsQuery;

    protected override void PostStop() => _subscribers.RespondToAll();

    private ChecksEngine CreateEngine() =>
        new(State, _settings.SeedName, _settings.LocalNodeName, _failureLog, _mesh) { RemoteContacts = _dependencies.RemoteContacts };

    /// <summary>
    /// Rejects queries while the journal is being recovered. Updates are dropped because agents and the membership actor resend them.
    /// </summary>
    private void HandleDuringRecovery(object message)
    {
        if (message is LeaderElected elected)
        {
            _pushes?.Apply(elected);
        }
        else if (message is RepublishState)
        {
            Stash.Stash();
        }
        else if (IsQuery(message) || message is TestCheck or SetMaintenance or TestCheckDraft)
        {
            Sender.Tell(new QueryRefused
            {
                Reason = QueryRefusal.Unavailable,
                Text = "check history is still loading from the journal; if this persists, see the seed log",
            });
        }
    }

    private void RegisterUpdateHandlers()
    {
        Receive<CheckResults>(report =>
        {
            _engine.Apply(report, Now);
            _onDemandChecks.RecordResults(report);
            PublishChanges();
        });
        Receive<NodeStatusChanged>(change =>
        {
            // Load the checks that a rename changed before the new name can cancel their assignments.
            if (change.Identity is not null && HasConfigChanged)
            {
                ReloadConfig();
            }

            _engine.Apply(change);
        });
        Receive<SeedCondition>(condition => _engine.Apply(condition, Now));
        Receive<Fleet.Membership.SeedStopping>(_ => RecordLiveness());
        Receive<SeedPaused>(pause => _engine.Apply(pause, Now));
        Receive<SeedIsolationConfirmed>(_engine.Apply);
        Receive<LeaderElected>(elected => _pushes?.Apply(elected));
        Receive<NodeRemoved>(removed => _engine.RemoveNode(removed.NodeId));
        Receive<CheckConfigMismatchChanged>(mismatch =>
        {
            _seedsWithDifferentConfig = mismatch.Seeds;
            _engine.IncrementVersion();
        });
        Receive<TimerEvent>(timerEvent =>
        {
            switch (timerEvent)
            {
                case TimerEvent.Tick when HasConfigChanged:
                    ReloadConfig();
                    break;
                case TimerEvent.Tick:
                    OnTick();
                    break;
                case TimerEvent.ReportHash:
                    _dependencies.Peers?.Tell(new ChecksHashReported(_engine.ConfigHash), Self);
                    break;
                default:
                    RecordLiveness();
                    PublishDevices();
                    _haveStatesChanged = true;
                    break;
            }
        });
    }

    private void RegisterQueryHandlers()
    {
        Receive<ChecksPull>(
            pull => pull.After.Length > 0,
            pull =>
            {
                // Keep the version of the first page, so that the next poll includes the changes made between pages.
                var page = CreateFrame(knownVersion: 0, pull.After);
                page.Full = false;
                page.Version = pull.KnownVersion;
                Sender.Tell(page);
            });
        Receive<ChecksPull>(
            pull => pull.Check.Length == 0,
            pull =>
            {
                ApplyConfigChanges();
                _subscribers.HandlePoll(Sender, pull.SeedIncarnation, pull.KnownVersion, pull.MaxWaitMs, _engine.Version);
            });
        Receive<ChecksPull>(pull => WithCheck(pull.Check, check => Sender.Tell(new ChecksFrame
        {
            SeedIncarnation = _settings.SeedIncarnation,
            Full = true,
            TimeMs = Now.WallMs,
            Problem = _config.File.ErrorMessage,
            Checks = { _engine.GetCheckInfo(check, Now.WallMs, includeHistory: true) },
        })));
        Receive<MeshPull>(
            _ => Sender.Tell(_mesh?.CreateFrame(Now)
                ?? (object)new QueryRefused { Text = "the latency mesh is disabled (monitor.seed.mesh = off)" }));
        Receive<EventsQuery>(query => Sender.Tell(QueryEvents(query)));
        Receive<FleetStatusQuery>(query => Sender.Tell(
            new FleetStatus([.. _engine.Checks.Values.Where(s => !s.Check.IsDevice).Select(s => s.ToNode(query.TimeMs))])));
        Receive<CheckStatesQuery>(
            query => Sender.Tell(new CheckStates([.. _engine.Checks.Values.Select(s => s.ToStateAt(query.TimeMs))])));
        Receive<ScopeMatchQuery>(query => Sender.Tell(new ScopeMatches(_engine.Checks.Values
            .Where(s => query.Matches(s.Check.Name, s.Check.Labels))
            .ToDictionary(s => s.Check.Name, s => s.Check.Name, StringComparer.Ordinal))));
        Receive<StateTimelinesQuery>(query => Sender.Tell(
            State.GetTimelines(query) with { PausedNames = _config.PausedNames, EnabledNames = [.. _engine.Checks.Keys] }));
        Receive<CheckTimelinesQuery>(query => Sender.Tell(State.GetTimelines(query)));
        Receive<LongPollExpired>(expired => _subscribers.Respond(expired.Subscriber));
        Receive<TestCheck>(request => WithCheck(
            request.Check, check => StartOnDemandCheck(check.Check, _engine.Assigner.GetLocations(check.Check), check.Reason)));
        Receive<TestCheckDraft>(TestDraft);
        Receive<WorkloadsQuery>(q => Sender.Tell(PushJobList.Create(q, _engine.Checks.Values, _config.Paused, Now.WallMs)));
        Receive<SetMaintenance>(request => WithCheck(
            request.Node,
            check => HandleSetMaintenance(check, request),
            "node or check",
            "run `clustermonitor node list` to list nodes or `clustermonitor check list` to list checks"));
        Receive<MaintenanceDue>(due =>
        {
            _engine.ApplyMaintenance(due, Now);
            PublishChanges();
        });
        Receive<RepublishState>(_ =>
        {
            // The set of configured checks is unknown until the file has been loaded successfully.
            if (_configuredChecks is { } known)
            {
                _dependencies.Alerts.Tell(known, Self);
            }

            PublishStatuses(_engine.Checks.Values);
            _dependencies.Alerts.Tell(new ChecksRepublished(), Self);
        });
    }

    /// <summary>Returns state transitions, including those of removed checks.</summary>
    private IMessage QueryEvents(EventsQuery query)
    {
        if (query.ToMs < query.FromMs)
        {
            return new QueryRefused { Reason = QueryRefusal.BadRange, Text = "invalid time range: the end is before the start" };
        }

        ApplyConfigChanges();
        var scope = new ScopeMatcher(query.Scope);
        var histories = State.Checks
            .Where(s => (query.Node.Length == 0 || s.Key == query.Node) && scope.ContainsCheck(s.Key))
            .Select(s => s.Value)
            .ToList();
        return query.Node.Length > 0 && histories.Count == 0
            ? MembershipQueries.CreateUnknownNodeError(query.Node)
            : new EventsResponse { Checks = { AvailabilityHistory.Find(query, histories) } }
                .AddCorrections(query, histories.SelectMany(history => CorrectionEvents.Find(query, history.Transitions, isCheck: true)));
    }

    private void OnTick()
    {
        if (_settings.IsMeshEnabled() != (_mesh is not null))
        {
            _mesh = _mesh is null ? new AgentMesh(_settings.SeedName) : null;
            _engine.Assigner.SetMesh(_mesh);
        }

        // Measured here, because this tick can run before membership has reported the pause.
        var now = Now;
        var hasPaused = now.MonotonicMs - _lastTickMonotonicMs > AvailabilityTracker.StallThresholdMs;
        _lastTickMonotonicMs = now.MonotonicMs;
        try
        {
            foreach (var check in _pushes?.Tick(now, hasPaused) ?? [])
            {
                _engine.Refresh(check, now);
            }
        }
        catch (UserError e)
        {
            _log.Warning("Failed to register push checks: {Error}", e.Message);
        }

        if (_onDemandChecks.CompleteDueRuns(Now) | _engine.Tick(now, hasPaused))
        {
            PublishAssignments();
        }

        PublishChanges();
        if (_haveStatesChanged)
        {
            _haveStatesChanged = false;
            _dependencies.Fleet.Tell(new CheckStates([.. _engine.Checks.Values.Select(s => s.ToState())]), Self);
        }

        if (_publishedVersion != _engine.Version)
        {
            _publishedVersion = _engine.Version;
            _subscribers.RespondToAll();
        }
    }

    /// <summary>Lets a request see a change that its sender has just stored, without waiting for the next tick.</summary>
    private void ApplyConfigChanges()
    {
        if (HasConfigChanged)
        {
            ReloadConfig();
        }
    }

    private void ReloadConfig()
    {
        var previous = _config.File;
        _config = _dependencies.Config.Current.Checks;
        var checks = _config.Enabled;
        if (_config.File.Error is { } error && error.Message != previous.ErrorMessage)
        {
            _log.Error("Failed to load the checks file ({Effect}): {Error}", _config.File.Effect, error.Message);
        }

        foreach (var problem in _config.File.Warnings.Except(previous.Warnings))
        {
            _log.Warning("Loaded the checks file with a warning: {Problem}", problem.Text);
        }

        if (checks.Count > 0 || _engine.Checks.Count > 0)
        {
            _log.Info("Loaded {Checks}", Quantity.FormatCount(checks.Count, "check"));
        }

        _engine.SetNodeNames(_config.NodeNames);
        var names = _engine.UpdateChecks(checks, _config.PausedNames, Now, _config.IsComplete);
        _pushes?.Configure(_engine.Checks.Values, names, _config.PausedNames);
        _configuredChecks = new ChecksConfigured([.. names.Except(checks.Where(c => c.IsDevice).Select(c => c.Name))], _config.Paused);
        _configuredDevices = _engine.GetConfiguredDevices(names);
        _dependencies.Alerts.Tell(_configuredChecks, Self);
        _dependencies.Membership.Tell(_configuredDevices, Self);
        ReportWarnings(_config.Warnings);
        _dependencies.Problems.Replace(SeedPaths.Checks, SeedProblem.FromConfig(_config.Problems));
        _engine.IncrementVersion();
        _haveStatesChanged = true;
        OnTick();
    }

    private void ReportWarnings(IReadOnlyList<string> warnings)
    {
        var text = warnings.Count <= 1 ? string.Concat(warnings)
            : $"{warnings[0]} (and {warnings.Count - 1} more; run `clustermonitor check list` for details)";
        if (_dependencies.Problems.Set(SeedProblemKind.Notice, "check warnings", text) && text.Length > 0)
        {
            _log.Warning("Checks loaded with a warning: {Warning}", text);
        }
    }

    private void PublishChanges()
    {
        var events = _engine.DrainEvents();
        if (events.Count > 0)
        {
            // Persist seed liveness soon after a state transition. Otherwise, a seed crash could leave the outage with a duration of zero.
            Timers.StartSingleTimer(nameof(PublishChanges), TimerEvent.RecordLiveness, _settings.LivenessDelayAfterChange);
        }

        Commit(events);
        PublishStatuses(_engine.DrainChangedChecks());
    }

    private void PublishAssignments() =>
        _dependencies.Nodes.Tell(new CheckAssignmentsChanged(_engine.Assigner.GetAssignments(_onDemandChecks.Tasks)), Self);

    private void PublishStatuses(IEnumerable<MonitoredCheck> checks)
    {
        foreach (var check in checks)
        {
            _haveStatesChanged = true;
            _dependencies.Alerts.Tell(check.ToStatusChange(Now.WallMs), Self);
            if (check.Check.IsDevice)
            {
                _dependencies.Membership.Tell(check.TakeDeviceStatus(), Self);
            }
        }
    }

    /// <summary>Republishes all device states so that the membership actor can recover them after a restart.</summary>
    private void PublishDevices()
    {
        if (_configuredDevices is { } devices)
        {
            _dependencies.Membership.Tell(devices, Self);
            PublishStatuses(_engine.Checks.Values.Where(s => s.Check.IsDevice));
        }
    }

    private void TestDraft(TestCheckDraft draft)
    {
        try
        {
            var body = HoconReader.Read(draft.Body, draft.Name).WithValue([ConfigBody.EnabledKey], null);
            var check = CheckReader.Read(draft.Name, body)! with { IsDraft = true };
            StartOnDemandCheck(
                check, _engine.Assigner.PlanLocations(check, Now), "no connected agent matches \"from\" and can run the check");
        }
        catch (HoconException e)
        {
            Sender.Tell(new QueryRefused { Text = e.Problem });
        }
    }

    private void StartOnDemandCheck(Check check, IReadOnlyList<ProbeLocation> locations, string noLocationReason)
    {
        var replyTo = Sender;
        if (locations.Count == 0)
        {
            replyTo.Tell(OnDemandCheckTracker.CreateNoLocationError(check, noLocationReason));
            return;
        }

        _onDemandChecks.Start(check, locations, result => replyTo.Tell(result), Now);
        PublishAssignments();
    }

    private void HandleSetMaintenance(MonitoredCheck check, SetMaintenance request)
    {
        if (MembershipQueries.Validate(request) is { } rejection)
        {
            Sender.Tell(rejection);
            return;
        }

        _engine.ApplyMaintenance(check, request, Now);
        var replyTo = Sender;
        var name = check.Check.Name;
        var text = MembershipQueries.FormatMaintenanceResult(name, request, Now.WallMs);
        Commit(_engine.DrainEvents(), () => replyTo.Tell(new CommandSucceeded { Text = text, Node = name, Check = name }));
        PublishChanges();
    }

    /// <summary>Invokes the action with the named check, or replies with an error if the check is not found.</summary>
    /// <param name="subject">The resource type to use in the error message, such as "check".</param>
    private void WithCheck(
        string name,
        Action<MonitoredCheck> action,
        string subject = "check",
        string hint = "run `clustermonitor check list` to list checks")
    {
        ApplyConfigChanges();
        if (_engine.Checks.TryGetValue(name, out var check))
        {
            action(check);
        }
        else
        {
            Sender.Tell(new QueryRefused
            {
                Reason = QueryRefusal.UnknownNode,
                Text = $"{subject} \"{name}\" not found",
                Hint = hint,
            });
        }
    }

    private ChecksFrame CreateFrame(long knownVersion, string after)
    {
        var frame = _engine.CreateFrame(knownVersion, Now.WallMs);
        frame.SeedIncarnation = _settings.SeedIncarnation;
        frame.Problem = _config.File.ErrorMessage;
        frame.Differing.Add(_seedsWithDifferentConfig);
        frame.Paused.Add(_config.Paused);
        return ChecksFramePaginator.TrimToPage(frame, after, _maxFrameBytes);
    }
}
