using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>The role of the seed that evaluates the rules, executes operator commands and sends notifications.</summary>
internal sealed class AlertLeader
{
    private readonly AlertEngine _engine;
    private readonly AlertPublisher _publisher;
    private readonly AlertPeers _peers;
    private readonly AlertDependencies _dependencies;
    private readonly IActorRef _owner;
    private readonly NotificationDispatcher _notifications;
    private readonly AlertCommitter _committer;
    private readonly ActionRecorder _actions;
    private readonly UnmatchedNameMonitor _unmatchedNameMonitor;
    private readonly RuleHistoryFeed _history;
    private bool _hasEvaluated;

    /// <param name="commit">Persists events, and invokes the callback if the write succeeds.</param>
    public AlertLeader(
        AlertEngine engine,
        AlertPublisher publisher,
        AlertPeers peers,
        UnwrittenAlertKeeper unwritten,
        AlertSettings settings,
        AlertDependencies dependencies,
        IActorContext context,
        Action<IReadOnlyList<IMessage>, Action?> commit)
    {
        var log = context.GetLogger();
        _engine = engine;
        _publisher = publisher;
        _peers = peers;
        _dependencies = dependencies;
        _owner = context.Self;
        _notifications = new NotificationDispatcher(engine, settings, dependencies, _owner, log);
        _committer = new AlertCommitter(engine, peers, _notifications, unwritten, settings, dependencies, commit, _owner, log);
        _actions = new ActionRecorder(engine, dependencies.Actions, _owner, _committer.PersistAction);
        _unmatchedNameMonitor = new UnmatchedNameMonitor(
            log, text => dependencies.Problems.Set(SeedProblemKind.Notice, "unmatched names", text));
        _history = new RuleHistoryFeed(engine, settings, dependencies, context, log);
    }

    private ClockReading Now => ClockReading.From(_dependencies.Clock);

    /// <summary>Resets the rule history and the check for unmatched names. Called at startup and whenever the role changes.</summary>
    public void Reset()
    {
        _unmatchedNameMonitor.Reset(Now);
        _history.Reset(Now);
    }

    /// <summary>Requests the current node and check states, and queues the notifications that have not been delivered.</summary>
    public void Start()
    {
        _engine.MarkMetricAlertsUnknown(Now);
        _dependencies.Membership.Tell(new RepublishState(), _owner);
        _dependencies.Checks.Tell(new RepublishState(), _owner);
        _notifications.Start();
    }

    /// <summary>Publishes the alerts with the current names and maintenance windows, without waiting for the first tick.</summary>
    public void CompleteStart()
    {
        _engine.ApplyRenames(Now);
        _publisher.Refresh();
    }

    /// <summary>
    /// Cancels the notifications about alerts that were raised in isolation. Only this seed knows which of them cannot have arrived.
    /// </summary>
    public void StepDown()
    {
        var now = Now;
        if (_engine.Isolation.HasLostPeers)
        {
            _engine.UpdateIsolation(hasLostPeers: false, _engine.Isolation.HasLostAgents, now);
            _engine.Tick(now);
            _engine.PlanNotifications(now);
        }

        _engine.HandOverDeliveries(now);
        _committer.PersistEvents();
    }

    public void PersistEvents() => _committer.PersistEvents();

    public void Apply(AverageHistory history) => _history.Apply(history);

    public void OnRulesChanged()
    {
        _notifications.UpdateReceivers();
        _engine.ResolveOrphanedAlerts(Now);
    }

    /// <summary>Dispatches a message. Updates that are relevant only to the fleet actor are ignored.</summary>
    /// <param name="canWrite">Whether the journal is writable.</param>
    public void Handle(object message, IActorRef sender, bool canWrite)
    {
        switch (message)
        {
            case NodeSampleReceived sampled:
                _engine.Apply(sampled, Now);
                _history.Add(sampled);
                break;
            case QueryRuleResult result:
                _engine.Apply(result, Now);
                break;
            case NodeStatusChanged changed:
                _engine.Apply(changed, Now);
                break;
            case NodesRepublished:
                _engine.MarkNodesLoaded();
                break;
            case CheckStatusChanged changed:
                _engine.Apply(changed, Now);
                break;
            case ChecksConfigured configured:
                _engine.Apply(configured, Now);
                break;
            case NodeRemoved removed:
                _engine.RemoveNode(removed.NodeId, Now, removed.IsRetired);
                break;
            case TrendHistory history:
                _history.Apply(history);
                break;
            case AckAlert ack:
                ReplyAfterCommit(sender, _engine.ExecuteCommand(ack, Now), ack.Undo ? "change" : "acknowledgment");
                break;
            case SetMute set:
                ReplyAfterCommit(sender, _engine.ExecuteCommand(set, Now), "mute");
                break;
            case EndMute end:
                ReplyAfterCommit(sender, _engine.ExecuteCommand(end, Now), "change");
                break;
            case ActionRecord action:
                _actions.Record(action, sender, canWrite);
                break;
            case NotificationHealthQuery:
                sender.Tell(new NotificationHealthResponse(_engine.NotificationBlockedReason), _owner);
                break;
            case AttemptCompleted completed:
                _engine.Apply(completed, Now);
                _committer.PersistEvents();
                _notifications.SendDue();
                break;
            case ReceiverReached reached:
                _engine.Apply(reached, Now);
                break;
            case AlertEvidence evidence:
                _engine.RecordEvidence(evidence, Now);
                break;
            case ChangesRead read:
                _notifications.Apply(read);
                break;
            case ReportGenerated generated:
                _notifications.Apply(generated);
                break;
            case AlertsUpdate { Tested: { } tested }:
                _notifications.Apply(tested);
                break;
            case PeerMessage { Message: AlertsUpdate { Tested: { } tested } }:
                _notifications.Apply(tested);
                break;
            case PeerMessage { Message: AlertsUpdate { SnapshotRequested: true } } peer:
                _peers.SendSnapshot(_engine.State, peer.Name, Now);
                break;
        }
    }

    /// <summary>Converts the evaluation results since the last tick into events and notifications in one batch.</summary>
    /// <param name="canWrite">Whether the journal is writable.</param>
    public void Tick(bool canWrite)
    {
        var now = Now;
        _history.Tick(now);
        if (_engine.Tick(now) && _publisher.Throttle.GetDelayMs(now.MonotonicMs) == 0)
        {
            if (canWrite)
            {
                _actions.StartRemediations(now);
            }

            _engine.PlanNotifications(now);
            _publisher.Update(now);
            _publisher.Throttle.Record(now.MonotonicMs, Now.MonotonicMs);
        }

        _committer.PersistEvents();
        _committer.RunOverdue(now, canWrite);
        _notifications.SendDue();
        _hasEvaluated = true;
    }

    /// <summary>Starts scheduled reports and maintenance, and removes expired state.</summary>
    /// <returns>True if a tick has completed since the previous call.</returns>
    public bool Refresh()
    {
        var now = Now;
        _engine.PlanReports(now);
        foreach (var maintenance in _engine.Evaluator.Rules.GetDueMaintenance(now.WallMs))
        {
            _dependencies.Membership.Tell(maintenance, _owner);
            _dependencies.Checks.Tell(maintenance, _owner);
        }

        _actions.PollRunningActions();
        _engine.Sweep(now);
        _unmatchedNameMonitor.Check(_engine.Evaluator, now);
        var hasEvaluated = _hasEvaluated;
        _hasEvaluated = false;
        return hasEvaluated;
    }

    /// <summary>Replies once a command is stored. If it cannot be, the reply is an error, so that scripts notice it too.</summary>
    /// <param name="noun">What the command has created, for the error message.</param>
    private void ReplyAfterCommit(IActorRef requester, IMessage response, string noun) => _committer.PersistEvents(isStored =>
    {
        if (isStored || response is not CommandSucceeded)
        {
            requester.Tell(response);
            return;
        }

        requester.Tell(new QueryRefused
        {
            Reason = QueryRefusal.Unavailable,
            Text = $"the {noun} is not stored and lasts only until the seed restarts, unless the database recovers first",
            Hint = "the seed can write neither to its database nor to its data directory; see the seed log",
        });
    });
}
