using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Merging;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Storage.Journal;
using ClusterMonitor.Seed.Storage.Legacy;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>
/// Recovers and persists the state of the <see cref="AlertEngine"/>, and runs it as leader or follower. With multiple seeds, only the
/// <see cref="AlertLeader"/> evaluates alerts. Each <see cref="AlertFollower"/> persists the same events, so that it can take over.
/// </summary>
internal sealed class AlertsActor : WriteBehindActor<AlertsState>
{
    private readonly AlertSettings _settings;
    private readonly AlertDependencies _dependencies;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly AlertEngine _engine;
    private readonly AlertPublisher _publisher;
    private readonly AlertPeers _peers;
    private readonly SeedMonitor _seedMonitor;
    private readonly RuleDistributor _rules;
    private readonly UnwrittenAlertKeeper _unwritten;
    private readonly AlertLeader _leader;
    private readonly AlertFollower _follower;
    private readonly RefreshThrottle _refreshThrottle = new();
    private bool _hasStarted;
    private bool _isEvaluating;

    /// <param name="pendingEvents">
    /// The events that have not been persisted yet. The instance survives actor restarts to prevent duplicate notifications.
    /// </param>
    public AlertsActor(AlertSettings settings, AlertDependencies dependencies, PendingEventBuffer pendingEvents)
        : base(SeedPaths.Alerts, settings.Persistence, dependencies.Clock, pendingEvents)
    {
        _settings = settings;
        _dependencies = dependencies;
        _engine = new AlertEngine(State, Now, new FailureLog(_log), new Random(settings.SeedIncarnation.GetHashCode()));
        _publisher = new AlertPublisher(_engine, settings.SeedIncarnation, dependencies, this);
        _peers = new AlertPeers(Context, settings.RequiresLeaderElection);
        _seedMonitor = new SeedMonitor(_engine, dependencies, _log);
        _rules = new RuleDistributor(_engine, _publisher, dependencies, Context, _log);
        _unwritten = new UnwrittenAlertKeeper(
            dependencies.Unwritten, Context, () => ((AlertsSnapshot)State.ToSnapshot(Now), LastSequenceNr));
        _leader = new AlertLeader(_engine, _publisher, _peers, _unwritten, settings, dependencies, Context, Commit);
        _follower = new AlertFollower(_engine, _publisher, _peers, dependencies, ReplaceState, events => ApplyEvents(events), _log);
        AwaitRecovery(HandleWhileLoading);
    }

    private enum TimerKind
    {
        Tick,
        Refresh,
        MigrationTimeout,
        RepublishTimeout,
    }

    protected override void PostStop()
    {
        _publisher.CompletePolls();
        var hasUnwrittenEvents = _hasStarted && !IsStateWritten;
        if (_isEvaluating && _engine.CreateFinalCheckpoint(Now) is { } checkpoint)
        {
            // The event stays in the buffer, from which the next instance restores the timers.
            ApplyEvents([checkpoint]);
        }

        if (hasUnwrittenEvents)
        {
            _unwritten.SaveNow();
        }
    }

    protected override bool IsQuery(object message) =>
        message is AlertsPull or AlertsQuery or NotificationHealthQuery or MaintenanceQuery or ReceiverStatusQuery or RuleStatusQuery;

    /// <summary>Called after recovery to load notifications left undelivered by release 0.1.0.</summary>
    protected override void OnRecovered()
    {
        if (IsStateInherited)
        {
            CompleteStartup();
            return;
        }

        var legacyJournal = Context.ActorOf(Props.Create(() => new LegacyNotificationMigrator()), "former-outbox");
        Become(() =>
        {
            RegisterJournalHandlers();
            Receive<LegacyNotificationsLoaded>(notifications => MigrateLegacyNotifications(notifications, legacyJournal));
            Receive<LegacyNotificationsDeleted>(_ => CompleteStartup());
            Receive<TimerKind>(_ => CompleteStartup());
            Receive<IMessage>(_ => Stash.Stash(), IsClientRequest);
            ReceiveAny(HandleWhileLoading);
        });
    }

    protected override void OnJournalStatusChanged(string? error) => _seedMonitor.ReportJournalStatus(error);

    protected override void OnClockCorrected(ClockCorrection correction)
    {
        _leader.PersistEvents();
        IMessage[] events = [AlertEventMapper.ToMessage(correction)];
        ApplyEvents(events);
        _engine.MarkChanged();
        if (!_peers.IsFollower)
        {
            _peers.Replicate(events);
        }
    }

    private static bool IsClientRequest(IMessage message) =>
        message is AlertsPull or AlertsQuery or MaintenanceQuery or ReceiverStatusQuery or RuleStatusQuery or AckAlert or SetMute
            or EndMute;

    /// <summary>Rejects or stashes messages until the alert state has been recovered.</summary>
    private void HandleWhileLoading(object message)
    {
        // Samples can be dropped because new ones arrive every second. Other messages are sent only once.
        if (IsQuery(message) || message is AckAlert or SetMute or EndMute or ActionRecord)
        {
            Sender.Tell(new QueryRefused
            {
                Reason = QueryRefusal.Unavailable,
                Text = "alerts are still loading from the journal; if this persists, check the seed log",
            });
        }
        else if (message is LeaderElected elected)
        {
            _peers.Leader = elected;
        }
        else if (message is JournalStatusChanged status)
        {
            _seedMonitor.Apply(status);
        }
        else if (message is not NodeSampleReceived)
        {
            Stash.Stash();
        }
    }

    /// <summary>
    /// Imports notifications left undelivered by release 0.1.0. They are sent after the legacy journal is deleted, so that a crash cannot
    /// cause duplicates. If the migration cannot be persisted, they are sent after a timeout.
    /// </summary>
    private void MigrateLegacyNotifications(LegacyNotificationsLoaded legacy, IActorRef journal)
    {
        if (legacy.IsEmpty)
        {
            CompleteStartup();
            return;
        }

        ApplyEvents(legacy.GetMigrationEvents(State.Notifications.Pending), () => journal.Tell(new DeleteLegacyNotifications()));
        Timers.StartSingleTimer(TimerKind.MigrationTimeout, TimerKind.MigrationTimeout, _settings.CommitTimeout);
    }

    private void CompleteStartup()
    {
        Timers.Cancel(TimerKind.MigrationTimeout);
        RestoreUnwrittenStates();
        _hasStarted = true;
        SwitchToCurrentRole();
    }

    /// <summary>Adds what earlier processes could not write to the journal, before any of their notifications can be repeated.</summary>
    private void RestoreUnwrittenStates()
    {
        foreach (var unwritten in _unwritten.TakeAll())
        {
            _log.Info("Restoring the alerts, mutes and deliveries that were not written to the journal");
            var saved = UnwrittenAlertsCodec.Decode(unwritten);
            var recovered = (AlertsSnapshot)State.ToSnapshot(Now);
            var (newer, older) = unwritten.SequenceNr >= LastSequenceNr ? (saved, recovered) : (recovered, saved);
            var rules = _dependencies.Config.Current.Rules.RuleSet;
            var state = new AlertsState();
            state.Load(AlertsMerger.Merge(newer, older, receiver => rules.FindChannel(receiver) is { TracksAlertState: true }), Now);
            ReplaceState(state);
            CorrectRecoveredTimes();
        }
    }

    /// <summary>Switches to leader or follower behavior. Called at startup and whenever the role changes.</summary>
    private void SwitchToCurrentRole()
    {
        _engine.Resume(State, Now);
        _isEvaluating = !_peers.IsFollower;
        ReportProgress();
        _leader.Reset();
        Become(_peers.IsFollower ? FollowerBehavior : StartingLeaderBehavior);
        _rules.UpdateDeadMansSwitch(_isEvaluating);
        ReloadRules();
        _publisher.SendToFleet();
        Timers.StartPeriodicTimer(TimerKind.Refresh, TimerKind.Refresh, _settings.RefreshInterval);
        Timers.Cancel(TimerKind.Tick);
        Stash.UnstashAll();
        if (_peers.IsFollower)
        {
            Timers.Cancel(TimerKind.RepublishTimeout);
            _publisher.Refresh();
            return;
        }

        _leader.Start();
        Timers.StartSingleTimer(TimerKind.RepublishTimeout, TimerKind.RepublishTimeout, _settings.RepublishTimeout);
    }

    private void RegisterCommonHandlers()
    {
        RegisterJournalHandlers();
        Receive<JournalStatusChanged>(_seedMonitor.Apply);
        Receive<UnwrittenAlertsSaved>(_unwritten.Apply);
        Receive<PeerConnected>(HandlePeerConnected);
        Receive<PeerDisconnected>(peer =>
        {
            _peers.Remove(peer);
            UpdateIsolation();
        });
        Receive<SeedCondition>(condition =>
        {
            _engine.Evaluator.SeedCondition = condition;
            UpdateIsolation(condition.HasLostAgents);
        });
        Receive<LeaderElected>(HandleLeaderElected);
        Receive<RepublishState>(_ => _publisher.SendToFleet());
        Receive<AlertsPull>(pull => _publisher.HandlePoll(pull, Sender));
        Receive<LongPollExpired>(_publisher.HandleExpiredPoll);
        Receive<MaintenanceQuery>(_ =>
        {
            ApplyConfigChanges(); // The caller may have added a schedule since the last tick.
            Sender.Tell(_engine.Evaluator.ListMaintenance(Now.WallMs));
        });
        Receive<ReceiverStatusQuery>(_ => Sender.Tell(ReceiverStatusReader.Read(State, _engine.Evaluator.Rules)));
        Receive<AverageHistory>(_leader.Apply);
        Receive<AlertsQuery>(query => Sender.Tell(AlertHistoryQuery.Execute(query, _engine.Suppressions)));
    }

    private void HandlePeerConnected(PeerConnected peer)
    {
        _peers.Add(peer);
        UpdateIsolation();
        if (!_peers.IsFollower)
        {
            _peers.SendSnapshot(State, peer.Name, Now);
        }
    }

    /// <param name="hasLostAgents">The value that membership has reported, or null if it is unchanged.</param>
    private void UpdateIsolation(bool? hasLostAgents = null)
    {
        _engine.Ids = _settings.GetIds();
        var isolation = _engine.Isolation;
        if (_engine.UpdateIsolation(_peers.IsDisconnected && _engine.Ids.SeedCount > 1, hasLostAgents ?? isolation.HasLostAgents, Now))
        {
            // A follower probes the receivers too, because it may be about to take over.
            _dependencies.NotificationSender.Tell(new UpdateReceivers(_engine.Evaluator.Rules.Channels), Self);
            _dependencies.NotificationSender.Tell(new IsolationChanged(isolation.HasLostPeers, isolation.HasLostAgents), Self);
        }
    }

    private void HandleLeaderElected(LeaderElected elected)
    {
        var wasFollower = _peers.IsFollower;
        if (!wasFollower && elected.Address is not null)
        {
            _leader.StepDown();
        }

        _peers.Leader = elected;
        if (wasFollower == _peers.IsFollower)
        {
            return;
        }

        _log.Info(_peers.IsFollower
            ? "Seed {Seed} is the notification leader; this seed is a follower"
            : "This seed ({Seed}) is now the notification leader", elected.Name);
        SwitchToCurrentRole();
        if (_peers.IsFollower)
        {
            _peers.RequestSnapshot();
            return;
        }

        CorrectRecoveredTimes();
        _peers.SendSnapshot(State, seedName: null, Now);
    }

    /// <summary>Adds what another writer knows to the leader's state, and continues from the result as after a takeover.</summary>
    private void MergeState(AlertsSnapshot other)
    {
        _engine.HandOverDeliveries(Now);
        _leader.PersistEvents();
        var own = (AlertsSnapshot)State.ToSnapshot(Now);
        var merged = AlertsMerger.Merge(own, other, _engine.TracksAlertState);
        if (merged.Equals(own))
        {
            return;
        }

        _log.Info("Merged the alerts, mutes and deliveries of another seed");
        var state = new AlertsState();
        state.Load(merged, Now);
        if (_engine.CreateFinalCheckpoint(Now) is { } checkpoint)
        {
            state.Apply(checkpoint, Now);
        }

        ReplaceState(state);
        _peers.SendSnapshot(state, seedName: null, Now);
        SwitchToCurrentRole();
    }

    private void ApplyConfigChanges()
    {
        if (_rules.HasChanges)
        {
            ReloadRules();
        }
    }

    private void ReloadRules()
    {
        var hasReloaded = _rules.TryReload(_isEvaluating, _leader.OnRulesChanged);
        _rules.UpdateWatchLists();
        _seedMonitor.PollProblems(Now);
        UpdateIsolation();
        if (_peers.IsFollower && (hasReloaded || _publisher.IsOutdated))
        {
            _publisher.Refresh();
        }
    }

    /// <summary>
    /// Holds requests and notifications until the nodes and checks are known, because the alert state does not include their current
    /// names and maintenance windows.
    /// </summary>
    private void StartingLeaderBehavior()
    {
        HashSet<string> awaited = [SeedPaths.Membership, SeedPaths.Checks];
        Receive<NodesRepublished>(_ =>
        {
            _engine.MarkNodesLoaded();
            RecordRepublished(SeedPaths.Membership);
        });
        Receive<ChecksRepublished>(_ => RecordRepublished(SeedPaths.Checks));
        Receive<TimerKind>(timer => timer == TimerKind.RepublishTimeout, _ =>
        {
            _log.Warning("Evaluating alerts without the state of {Actors}, which is still loading", string.Join(" and ", awaited));
            CompleteLeaderStart();
        });
        Receive<IMessage>(_ => Stash.Stash(), IsClientRequest);
        LeaderBehavior();

        void RecordRepublished(string actorName)
        {
            awaited.Remove(actorName);
            if (awaited.Count == 0)
            {
                CompleteLeaderStart();
            }
        }
    }

    private void CompleteLeaderStart()
    {
        Timers.Cancel(TimerKind.RepublishTimeout);
        _leader.CompleteStart();
        Timers.StartPeriodicTimer(TimerKind.Tick, TimerKind.Tick, _settings.TickInterval);
        Become(LeaderBehavior);
        Stash.UnstashAll();
    }

    private void LeaderBehavior()
    {
        RegisterCommonHandlers();
        Receive<RuleStatusQuery>(query =>
        {
            ApplyConfigChanges(); // The caller may have added a rule since the last tick.
            Sender.Tell(RuleStatusReader.Read(query, _engine.Evaluator, Now.WallMs));
        });
        Receive<TimerKind>(timer => timer == TimerKind.Tick, _ =>
        {
            ApplyConfigChanges();
            _leader.Tick(canWrite: JournalError is null);
        });
        Receive<TimerKind>(timer => timer == TimerKind.Refresh, _ => RefreshLeader());
        Receive<NodeStatusChanged>(change => change.Identity is not null, change =>
        {
            ApplyConfigChanges(); // Load the rules that a rename changed before evaluating the node.
            _leader.Handle(change, Sender, canWrite: JournalError is null);
        });
        Receive<PeerMessage>(
            peer => peer.Message is AlertsUpdate { Unmerged: not null }, peer => MergeState(((AlertsUpdate)peer.Message).Unmerged));
        ReceiveAny(message => _leader.Handle(message, Sender, canWrite: JournalError is null));
    }

    /// <summary>On an overloaded seed, a refresh can take longer than its interval, and would delay state changes without limit.</summary>
    private void RefreshLeader()
    {
        var startMs = Now.MonotonicMs;
        if (_engine.Evaluator.SeedCondition.IsBehind && _refreshThrottle.GetDelayMs(startMs) > 0)
        {
            return;
        }

        foreach (var copy in _unwritten.TakeCopies())
        {
            MergeState(UnwrittenAlertsCodec.Decode(copy));
        }

        _unwritten.RemoveWritten(IsStateWritten);
        ReloadRules();
        _seedMonitor.Sample(Now);
        if (_leader.Refresh())
        {
            ReportProgress();
        }

        _refreshThrottle.Record(startMs, Now.MonotonicMs);
    }

    private void FollowerBehavior()
    {
        RegisterCommonHandlers();
        Receive<IMessage>(
            _peers.ForwardToLeader, request => request is AckAlert or SetMute or EndMute or ActionRecord or RuleStatusQuery);
        Receive<AlertsUpdate>(_peers.SendToLeader);
        Receive<PeerMessage>(peer =>
        {
            if (peer.Message is AlertsUpdate replicated && peer.Name == _peers.Leader?.Name)
            {
                _follower.Apply(replicated, peer.Name);
                RefreshFollowerView();
            }
        });
        Receive<TimerKind>(timer => timer == TimerKind.Tick, _ => RefreshFollowerView());
        Receive<TimerKind>(timer => timer == TimerKind.Refresh, _ =>
        {
            // A follower makes progress by keeping its rules current, so that it can take over.
            ReloadRules();
            _unwritten.RemoveWritten(IsStateWritten);
            ReportProgress();
        });
        ReceiveAny(_ => { });
    }

    private void RefreshFollowerView()
    {
        if (!_follower.TryRefreshView(out var retryAfter))
        {
            Timers.StartSingleTimer(TimerKind.Tick, TimerKind.Tick, retryAfter);
        }
    }

    /// <summary>Applies and persists events that originated outside the local engine.</summary>
    private void ApplyEvents(IReadOnlyList<IMessage> events, Action? onCommitted = null)
    {
        var now = Now;
        foreach (var e in events)
        {
            State.Apply(e, now);
        }

        Commit(events, onCommitted);
    }

    private void ReportProgress() => Context.Parent.Tell(new ProgressMade(MonitoringHealth.RuleEvaluation), Self);
}
