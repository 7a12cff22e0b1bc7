using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>
/// Implements the core alerting logic without depending on clocks, files or actors. Converts node and receiver updates into events,
/// including notifications. The events are applied to the state immediately and must then be written to the journal. The engine consists of
/// <see cref="RuleEvaluator"/>, <see cref="AlertLifecycle"/>, <see cref="NotificationPipeline"/> and <see cref="DeliveryScheduler"/>.
/// </summary>
internal sealed class AlertEngine
{
    // Each update is written to the journal, so the interval grows with the number of updates to stay below 50 per second on average.
    private const long TextIntervalMs = 5_000;
    private const long TextIntervalPerAlertMs = 20;

    private readonly Dictionary<string, long> _staleSinceMsByAlertId = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _bootTimes = new(StringComparer.Ordinal);
    private readonly LagTracker _lag = new();
    private readonly FailureLog _failureLog;
    private readonly Random _random;
    private AlertEventLog _events = null!;
    private NotificationPipeline _planner = null!;
    private DeliveryScheduler _deliveries = null!;
    private ReceiverFailureMonitor _receiverFailures = null!;
    private InhibitionExtender _inhibitions = null!;
    private RenameHistory? _appliedRenames;
    private long? _appliedRevision;
    private bool _hasChanges;
    private bool _isPlanOutdated;
    private long _nextTextUpdateMs;
    private long _nextTimerCheckpointMs;

    /// <param name="random">The source of retry jitter.</param>
    public AlertEngine(AlertsState state, ClockReading now, FailureLog failureLog, Random random)
    {
        _random = random;
        _failureLog = failureLog;
        Resume(state, now);
    }

    public AlertsState State { get; private set; } = null!;
    public AlertLifecycle Lifecycle { get; private set; } = null!;
    public RuleEvaluator Evaluator { get; private set; } = null!;
    public MuteTargets MuteTargets { get; private set; } = null!;
    public AlertSuppressions Suppressions { get; private set; } = null!;
    public IsolationTracker Isolation { get; } = new();

    /// <summary>Gets or sets the numbers for new IDs and keys, which change when a seed is added or removed.</summary>
    public IdSequence Ids { get; set; } = IdSequence.SingleSeed;

    /// <summary>The reason why no notification can be delivered, or null if at least one recipient is reachable.</summary>
    public string? NotificationBlockedReason => Evaluator.Rules switch
    {
        { Receivers.IsEmpty: true, PausedReceivers.IsEmpty: false } => "all receivers are paused",
        { Receivers.IsEmpty: true } => "no receivers are configured",
        var rules when !rules.Receivers.Keys.Any(IsReachable) => "all receivers are unreachable",
        _ => null,
    };

    private bool HasRemediations => Evaluator.Rules.Rules.Any(r => r.Remediation is not null);

    /// <summary>Resumes from the given state. The current rules are preserved.</summary>
    public void Resume(AlertsState state, ClockReading now)
    {
        var rules = Evaluator?.Rules ?? RuleSet.Empty;
        State = state;
        _appliedRenames = null;
        _appliedRevision = null;
        _events = new AlertEventLog(state);
        Lifecycle = new AlertLifecycle(state, _events)
        {
            GetSuppression = id => Suppressions.Get(id),
            GetIds = () => Ids,
            NeedsConfirmation = Isolation.NeedsConfirmation,
        };
        _deliveries = new DeliveryScheduler(state, _events, _random);
        _receiverFailures = new ReceiverFailureMonitor(state, Lifecycle);
        _planner = new NotificationPipeline(_events);
        Evaluator = new RuleEvaluator(key => state.Find(key) is { } open ? open.State != AlertState.Unknown : null, _failureLog);
        MuteTargets = new MuteTargets(Evaluator);
        _inhibitions = new InhibitionExtender(state, alert => Evaluator.GetRenderer(AlertsState.GetKey(alert))?.RecoveryStartMs);
        Evaluator.RestoredTimers.Load(state.PendingTimers.GetElapsedMs(now.WallMs), now);
        Evaluator.SetRules(rules, now);
        _nextTextUpdateMs = now.MonotonicMs + TextIntervalMs;
        RefreshSuppressions(now);
        _hasChanges = _isPlanOutdated = true;
    }

    /// <summary>Marks firing metric alerts as unknown after a seed outage, until new samples confirm or resolve them.</summary>
    public void MarkMetricAlertsUnknown(ClockReading now)
    {
        foreach (var alert in State.OpenAlerts.Values
            .Where(a => a.State == AlertState.Firing
                && ((a.Metric.Length > 0 && a.NodeId != AlertKey.SeedNode) || Evaluator.QueryRules.Find(a.Rule) is not null))
            .ToList())
        {
            Lifecycle.Emit(
                new AlertChanged { Id = alert.Id, TimeMs = now.WallMs, State = AlertState.Unknown, Flapping = alert.Flapping }, now);
        }
    }

    /// <summary>Resolves alerts whose rule was removed, or whose rule no longer applies to the node.</summary>
    public void ResolveOrphanedAlerts(ClockReading now)
    {
        var rules = Evaluator.Rules;
        foreach (var alert in State.OpenAlerts.Values.Where(a => a.Rule != Rule.ReceiverFailureRuleName).ToList())
        {
            if (rules.Find(alert.Rule) is null || !Evaluator.RuleAppliesTo(alert))
            {
                ResolveAfterRuleChange(alert, now);
            }
        }
    }

    public void Apply(NodeSampleReceived sampled, ClockReading now)
    {
        _lag.Add(sampled, now.WallMs);
        Evaluator.EvaluateSample(sampled, now);
    }

    public void Apply(NodeStatusChanged changed, ClockReading now)
    {
        Evaluator.QueryNodes.Apply(changed);
        Evaluator.Pools.Update(changed.NodeId, changed.PoolMember);
        if (changed.Status is { Ephemeral: true, State: AvailabilityState.AvailabilityLeft or AvailabilityState.AvailabilityDown })
        {
            RemoveNode(changed.NodeId, "ephemeral node stopped", now);
            return;
        }

        if (changed.Status is { State: AvailabilityState.AvailabilityLeft } left && DeviceNode.IsDeviceId(changed.NodeId))
        {
            // A device enters the left state only when its check is paused, renamed or removed.
            RemoveNode(changed.NodeId, left.Reason, now);
            return;
        }

        if (changed.Identity is { } identity)
        {
            Evaluator.UpdateIdentity(changed.NodeId, identity, now);
            _bootTimes[changed.NodeId] = identity.BootedMs;
        }

        if (changed.Status is { } status)
        {
            Evaluator.UpdateOutageDetails(changed);
            _hasChanges |= Evaluator.UpdateStatus(changed.NodeId, status, now, changed.LeftBeforeUpgrade);
        }
    }

    public void MarkNodesLoaded()
    {
        MuteTargets.AreNodesLoaded = true;
        _hasChanges = true;
    }

    public void Apply(QueryRuleResult result, ClockReading now)
    {
        ApplyResults(now); // An alert whose resolution is still queued must not be restored.
        Evaluator.QueryRules.Apply(result, State.OpenAlerts.Values.Where(a => a.Rule == result.Rule.Name), now);
    }

    public void Apply(CheckStatusChanged change, ClockReading now) => _hasChanges |= Evaluator.UpdateCheckStatus(change, now);

    /// <summary>Removes all checks that are not in the given list and resolves their alerts.</summary>
    public void Apply(ChecksConfigured knownChecks, ClockReading now)
    {
        var ids = knownChecks.Names.Select(n => AlertSubject.CheckPrefix + n).ToHashSet(StringComparer.Ordinal);
        foreach (var removedId in Evaluator.CheckIds.Where(id => !ids.Contains(id)).ToList())
        {
            Evaluator.RemoveNode(removedId);
        }

        Evaluator.SetPausedChecks(knownChecks.Paused);
        MuteTargets.SetChecks(knownChecks.Names);
        _hasChanges = true;
        var pausedIds = knownChecks.Paused.Select(c => AlertSubject.CheckPrefix + c.Name).ToHashSet(StringComparer.Ordinal);
        ResolveWhere(a => pausedIds.Contains(a.NodeId), ChecksConfigured.PausedReason, now);
        ResolveWhere(
            a => a.NodeId.StartsWith(AlertSubject.CheckPrefix, StringComparison.Ordinal) && !ids.Contains(a.NodeId),
            ChecksConfigured.RemovedReason,
            now);
    }

    public void RemoveNode(string nodeId, ClockReading now, bool isRetired = false)
    {
        Evaluator.QueryNodes.Remove(nodeId, isRetired, now.WallMs);
        Evaluator.Pools.Update(nodeId, null);
        RemoveNode(nodeId, isRetired ? "node retired" : "node removed", now);
    }

    /// <param name="diskUsed">The used fraction of the seed's disk, from 0 to 1, or NaN if unknown.</param>
    public void RecordSeedMetrics(
        double diskUsed, ClockReading now, bool? isDatabaseUp = true, IReadOnlyList<SeedProblem>? problems = null)
    {
        var lagMs = Math.Max(_lag.TakeLagMs(), Evaluator.SeedCondition.BacklogMs);
        Evaluator.EvaluateSeedSample(
            SeedMetrics.CreateSeedSample(now.WallMs, diskUsed, lagMs, isDatabaseUp),
            problems ?? [],
            State.OpenAlerts.Values,
            now);
        _hasChanges |= Evaluator.HasActiveMaintenance; // A maintenance window may have expired.
    }

    public void PlanReports(ClockReading now)
    {
        foreach (var e in ReportPlanner.Plan(State, Evaluator.Rules, now))
        {
            _events.Emit(e, now);
            _hasChanges |= e is NotificationAdded;
        }
    }

    public IMessage ExecuteCommand(IMessage request, ClockReading now)
    {
        _hasChanges = true;
        _isPlanOutdated |= request is SetMute;
        return request switch
        {
            AckAlert ack => Acknowledge(ack, now),
            SetMute set => CreateMute(set, now),
            EndMute end => ExpireMute(end, now),
            _ => throw new ArgumentException($"unsupported command: {request.Descriptor.Name}", nameof(request)),
        };
    }

    /// <summary>Prepares to send the notifications that an earlier process or another seed has planned.</summary>
    public void TakeOverDeliveries(ClockReading now) => _deliveries.TakeOver(Evaluator.Rules, now);

    /// <inheritdoc cref="DeliveryScheduler.HandOver"/>
    public void HandOverDeliveries(ClockReading now) => _deliveries.HandOver(now);

    /// <inheritdoc cref="DeliveryScheduler.Add"/>
    public void AddNotification(QueuedNotification notification, bool isNew, ClockReading now)
    {
        _deliveries.Add(notification, isNew, now);
        _hasChanges |= State.Notifications.Log.Failures.ContainsKey(RecipientId.Of(notification.Planned));
    }

    /// <summary>
    /// Starts the attempts that are due. None are started after a restart, a new mute or a rule change until the planner has run.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<QueuedNotification>> StartDueAttempts(ClockReading now) =>
        _isPlanOutdated || !ReferenceEquals(Suppressions.Rules, Evaluator.Rules) ? [] : _deliveries.StartDueAttempts(Suppressions, now);

    public void Apply(AttemptCompleted completed, ClockReading now)
    {
        var failure = State.Notifications.Log.Failures.GetValueOrDefault(completed.Recipient);
        _hasChanges |= _deliveries.Apply(completed, now) || _planner.IsAwaitingResult;
        if (failure is { IsConfirmed: true } && !State.Notifications.Log.Failures.ContainsKey(completed.Recipient))
        {
            // Update the alert now. After a restart, an alert without a recorded failure would be treated as a legacy alert.
            _receiverFailures.Update(Evaluator.Rules, _deliveries.GetStatus(), now);
        }
    }

    public void Apply(ReceiverTested tested, ClockReading now)
    {
        _deliveries.Configure(Evaluator.Rules, now);
        _deliveries.Apply(tested, now);
        _receiverFailures.Update(Evaluator.Rules, _deliveries.GetStatus(), now);
        _hasChanges = true;
    }

    public void Apply(ReceiverReached reached, ClockReading now)
    {
        if (_deliveries.Apply(reached, now))
        {
            _receiverFailures.Update(Evaluator.Rules, _deliveries.GetStatus(), now);
            _hasChanges = true;
        }
    }

    /// <returns>True if the isolation has changed. No attempt starts until the planner has run again.</returns>
    public bool UpdateIsolation(bool hasLostPeers, bool hasLostAgents, ClockReading now)
    {
        var hasChanged = Isolation.Update(hasLostPeers, hasLostAgents, now);
        _hasChanges |= hasChanged;
        _isPlanOutdated |= hasChanged;
        return hasChanged;
    }

    public void RecordEvidence(AlertEvidence evidence, ClockReading now)
    {
        if (State.Find(evidence.AlertId) is not null && !evidence.Equals(State.Evidence.Find(evidence.AlertId)))
        {
            _events.Emit(evidence, now);
            _hasChanges = true;
        }
    }

    /// <summary>Resolves alerts that have no evaluated condition, such as those whose series disappeared while the seed was down.</summary>
    public void Sweep(ClockReading now)
    {
        _hasChanges |= Evaluator.HasActiveMaintenance;
        Evaluator.CheckRuleHealth(now);
        Evaluator.RemoveStaleInstances(now);
        _inhibitions.RemoveResolvedAlerts();
        foreach (var alert in State.OpenAlerts.Values.Where(a => a.Rule != Rule.ReceiverFailureRuleName).ToList())
        {
            var isEvaluated = Evaluator.IsEvaluated(AlertsState.GetKey(alert), alert.Attributes.GetValueOrDefault("mountpoint"));
            if (isEvaluated is not true && !Evaluator.RuleAppliesTo(alert))
            {
                // The node's name or labels have changed.
                _staleSinceMsByAlertId.Remove(alert.Id);
                ResolveAfterRuleChange(alert, now);
            }
            else if (isEvaluated is not false)
            {
                _staleSinceMsByAlertId.Remove(alert.Id);
            }
            else if (!_staleSinceMsByAlertId.TryAdd(alert.Id, now.MonotonicMs)
                && now.MonotonicMs - _staleSinceMsByAlertId[alert.Id] >= RuleEvaluator.StaleTimeoutMs)
            {
                _staleSinceMsByAlertId.Remove(alert.Id);
                Lifecycle.Resolve(alert, TransitionLog.DescribeEndedSeries(alert.Metric, alert.Attributes), now);
                _hasChanges = true;
            }
        }
    }

    /// <summary>A paused or removed receiver has no channel, so its incidents are assumed to need resolving.</summary>
    public bool TracksAlertState(string receiver) => Evaluator.Rules.FindChannel(receiver) is not { TracksAlertState: false };

    /// <summary>Forces the next <see cref="Tick"/> call to return true.</summary>
    public void MarkChanged() => _hasChanges = true;

    /// <summary>Moves open alerts and mutes to the current names of their nodes.</summary>
    public void ApplyRenames(ClockReading now)
    {
        if (_appliedRenames != Evaluator.Rules.NodeNames.History)
        {
            _appliedRenames = Evaluator.Rules.NodeNames.History;
            AlertRenamer.ApplyStoredRenames(State, Evaluator, Lifecycle, now);
            _hasChanges = true;
        }

        _hasChanges |= AlertRenamer.Apply(State, Evaluator, Lifecycle, now);
    }

    /// <summary>Advances time-based state. Returns true if <see cref="PlanNotifications"/> needs to be called.</summary>
    public bool Tick(ClockReading now)
    {
        Evaluator.Tick(now);
        ApplyResults(now);
        ApplyRenames(now);
        if (_appliedRevision != Evaluator.Revision)
        {
            _appliedRevision = Evaluator.Revision;
            UpdateSeverities(now);
        }

        if (now.MonotonicMs >= _nextTextUpdateMs)
        {
            UpdateTexts(now);
        }

        if (now.MonotonicMs >= _nextTimerCheckpointMs)
        {
            SavePendingTimers(now);
        }

        _hasChanges |= Lifecycle.Tick(now);
        _hasChanges |= _inhibitions.ExpireExtensions();
        _hasChanges |= Isolation.Review(State.OpenAlerts.Values, alert => Evaluator.GetRenderer(AlertsState.GetKey(alert)), now);
        return _hasChanges || now.MonotonicMs >= _planner.NextRunMs;
    }

    /// <summary>Returns the remediation actions for alerts that have just fired. Each action must be journaled before it runs.</summary>
    public IReadOnlyList<ActionRecord> PlanRemediations(ClockReading now) =>
        HasRemediations ? AutoRemediation.CreateActions(RefreshSuppressions(now), Evaluator.GetNodeName, now) : [];

    public void PlanNotifications(ClockReading now)
    {
        if (HasRemediations)
        {
            var suppressions = RefreshSuppressions(now);
            foreach (var alert in State.OpenAlerts.Values.ToList())
            {
                if (AutoRemediation.GetNote(alert, suppressions, now) is { } note
                    && AlertTextComposer.GetParts(alert) is { } parts && parts.RemediationNote != note)
                {
                    Lifecycle.Update(alert, new AlertTextParts(parts) { RemediationNote = note }, alert.Value, now);
                }
            }
        }

        _deliveries.Configure(Evaluator.Rules, now);
        var status = _deliveries.GetStatus();
        var remindBeforeMs = _receiverFailures.Update(Evaluator.Rules, status, now);
        var eventCount = _events.Count;
        _planner.Run(new PlanningContext(RefreshSuppressions(now), status, remindBeforeMs, now) { Ids = Ids });
        Lifecycle.RecordDelays(now);
        _isPlanOutdated = false;

        // Run again, because the planner may have abandoned the last pending notification of a failing recipient.
        _hasChanges = _events.Count > eventCount && State.Notifications.Log.Failures.Count > 0;
    }

    public AlertSuppressions RefreshSuppressions(ClockReading now) => Suppressions = new AlertSuppressions(
        State,
        Evaluator.Rules,
        [.. Evaluator.PendingResults.Select(f => (f.ToAlert(AlertState.Pending, now.ToWallMs(f.SinceMonotonicMs)), f.Condition.DueMs))],
        id => Evaluator.GetMaintenanceEndMs(id, now),
        _bootTimes,
        now,
        _inhibitions,
        Isolation.IsHeld,
        AlertRouter.ExplainMissingReceivers)
    {
        IsTargetRemoved = MuteTargets.IsRemoved,
    };

    /// <summary>Returns an event that records all <c>for</c> timers, including those that have only just started.</summary>
    public IMessage? CreateFinalCheckpoint(ClockReading now) =>
        State.PendingTimers.CreateCheckpoint(Evaluator.GetPendingTimers(now), now.WallMs, minElapsedMs: 0) is { } checkpoint
            ? AlertEventMapper.ToMessage(checkpoint)
            : null;

    /// <summary>Returns the events produced since the previous call, in the order in which they must be journaled.</summary>
    public IReadOnlyList<IMessage> DrainEvents() => _events.Drain();

    /// <summary>
    /// Creates a mute. A mute that matches nothing is accepted with a warning, because it may target a node that has not joined yet.
    /// </summary>
    private IMessage CreateMute(SetMute set, ClockReading now)
    {
        var response = Lifecycle.CreateMute(set, now, MuteTargets.Exists(set.Rule, set.Node));
        if (response is CommandSucceeded success)
        {
            success.Text += string.Concat(
                new UnmatchedNameFinder(Evaluator.Rules, [.. Evaluator.Subjects]).FindIn(set).Select(w => $". Warning: {w}"));
        }

        return response;
    }

    private IMessage ExpireMute(EndMute end, ClockReading now)
    {
        var mute = State.Mutes.GetValueOrDefault(end.Id);
        var alerts = State.OpenAlerts.Values.Where(alert => mute?.Matches(alert) ?? alert.Id == end.Id).ToList();
        var response = Lifecycle.ExpireMute(end, now);
        var scope = new ScopeMatcher(end.Scope);
        var view = new AlertView(RefreshSuppressions(now), scope);
        return UnmuteResult.AddRemainingSuppressions(response, alerts.Where(scope.ContainsAlert).Select(view.ToView));
    }

    private IMessage Acknowledge(AckAlert ack, ClockReading now)
    {
        var status = _deliveries.GetStatus();
        return Lifecycle.Acknowledge(ack, alert => IsAnnounced(alert, status), now);
    }

    private bool IsReachable(string receiver) =>
        Evaluator.Rules.GetRecipients(receiver).Any(address => _deliveries.IsReachable(new RecipientId(receiver, address)));

    /// <summary>
    /// Includes attempts in flight, because a webhook handler can acknowledge an alert before it responds to the request.
    /// </summary>
    private bool IsAnnounced(AlertInfo alert, DeliveryStatus status) => State.Notifications.GetNotifiedReceivers(alert.Id).Any()
        || State.Notifications.GetGroups(alert.Id)
            .SelectMany(alertGroup => alertGroup.Records)
            .Any(record => record.Owed.Contains(alert.Id) && record.Pending.Any(status.IsInFlight));

    private void ApplyResults(ClockReading now)
    {
        foreach (var result in Evaluator.DrainResults())
        {
            Lifecycle.ApplyResult(result, Evaluator.Rules.Flapping, now);
            _hasChanges = true;
        }
    }

    private void UpdateSeverities(ClockReading now)
    {
        foreach (var alert in State.OpenAlerts.Values.Where(a => a.Rule != Rule.ReceiverFailureRuleName).ToList())
        {
            if (Evaluator.FindSeverity(alert) is { } severity && severity != alert.Severity)
            {
                Lifecycle.SetSeverity(alert, severity, now);
                _hasChanges = true;
            }
        }
    }

    private void SavePendingTimers(ClockReading now)
    {
        _nextTimerCheckpointMs = now.MonotonicMs + PendingTimerTable.CheckpointIntervalMs;
        if (State.PendingTimers.CreateCheckpoint(Evaluator.GetPendingTimers(now), now.WallMs) is { } checkpoint)
        {
            _events.Emit(checkpoint, now);
        }
    }

    private void UpdateTexts(ClockReading now)
    {
        var count = AlertTextUpdater.Update(State, Evaluator, Lifecycle, now);
        _nextTextUpdateMs = now.MonotonicMs + TextIntervalMs + (count * TextIntervalPerAlertMs);

        // Pending alerts are not stored, so their texts are rendered whenever they are published.
        _hasChanges |= count > 0 || Suppressions.PendingAlerts.Count > 0;
    }

    private void RemoveNode(string nodeId, string reason, ClockReading now)
    {
        Evaluator.RemoveNode(nodeId);
        _hasChanges = true; // Pending alerts are removed without a transition.
        _bootTimes.Remove(nodeId);
        ResolveWhere(a => a.NodeId == nodeId, reason, now);
    }

    private void ResolveAfterRuleChange(AlertInfo alert, ClockReading now)
    {
        var change = Evaluator.Rules.Find(alert.Rule) is null ? "removed" : "no longer applies";
        if (Evaluator.Rules.IsPaused(alert.Rule))
        {
            change = "paused";
        }

        Lifecycle.Resolve(alert, $"rule {change}", now, $"rule {alert.Rule} {change}");
        _hasChanges = true;
    }

    private void ResolveWhere(Func<AlertInfo, bool> predicate, string reason, ClockReading now)
    {
        foreach (var alert in State.OpenAlerts.Values.Where(predicate).ToList())
        {
            Lifecycle.Resolve(alert, reason, now);
            _hasChanges = true;
        }
    }
}
