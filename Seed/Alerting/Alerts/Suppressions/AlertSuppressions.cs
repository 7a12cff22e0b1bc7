using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Suppressions;

/// <summary>A snapshot of the open and pending alerts and their suppressions. A new snapshot is built after every change.</summary>
internal sealed class AlertSuppressions
{
    private const int MaxActionsPerAlert = 5;

    private readonly Dictionary<string, Suppression> _suppressions = new(StringComparer.Ordinal);
    private readonly ILookup<string, ActionRecord> _actions;
    private readonly ClockReading _now;

    /// <param name="pending">The pending alerts, which have no IDs yet, and the monotonic times at which they will fire.</param>
    /// <param name="getMaintenanceEndMs">Returns <see cref="Suppression.MaintenanceUntilMs"/> for the ID of a node or check.</param>
    public AlertSuppressions(
        AlertsState state,
        RuleSet rules,
        IReadOnlyList<(AlertInfo Alert, long DueMs)> pending,
        Func<string, long?> getMaintenanceEndMs,
        IReadOnlyDictionary<string, long> bootTimes,
        ClockReading now,
        InhibitionExtender? extender = null,
        Predicate<string>? isAwaitingConfirmation = null,
        Func<AlertInfo, RuleSet, AlertSuppression?>? explainMissingReceivers = null)
    {
        _now = now;
        BootTimes = bootTimes;
        State = state;
        Rules = rules;
        CurrentRules = rules.WithActiveRoutes(now.WallMs);
        PendingAlerts = pending;
        _actions = state.AuditLog.Select(d => d.Action).OfType<ActionRecord>().ToLookup(a => a.Alert, StringComparer.Ordinal);
        var inhibitor = new Inhibitor(rules, state.OpenAlerts.Values.Concat(pending.Select(p => p.Alert)));
        List<Mute> mutes = [.. ActiveMutes.OrderByDescending(mute => mute.Info.UntilMs)];
        foreach (var alert in state.OpenAlerts.Values)
        {
            var inhibitedBy = inhibitor.FindInhibitingAlert(alert);
            long?[] maintenanceEndsMs = [getMaintenanceEndMs(alert.NodeId), getMaintenanceEndMs(alert.MachineId)];
            var isUnsent = !state.Notifications.Log.IsSentOrPending(alert.Id);
            _suppressions.Add(alert.Id, new Suppression
            {
                Mutes = [.. mutes.Where(mute => mute.Matches(alert)).Select(mute => mute.Info)],
                MaintenanceUntilMs = maintenanceEndsMs.Max(),
                InhibitedBy = extender?.Apply(alert, inhibitedBy) ?? inhibitedBy,
                RemediationWaitMs = AutoRemediation.GetRemainingWaitMs(alert, this, now),
                IsAwaitingConfirmation = isAwaitingConfirmation?.Invoke(alert.Id) ?? false,
                MissingReceivers = isUnsent ? explainMissingReceivers?.Invoke(alert, CurrentRules) : null,
            });
        }
    }

    /// <summary>
    /// The milliseconds until the earliest remediation wait expires, or <see cref="long.MaxValue"/> if no alert is waiting.
    /// </summary>
    public long NextRemediationWaitMs =>
        _suppressions.Values.Where(h => h.RemediationWaitMs > 0).Select(h => h.RemediationWaitMs).DefaultIfEmpty(long.MaxValue).Min();

    public AlertsState State { get; }

    public IEnumerable<Mute> ActiveMutes => State.Mutes.Values.Where(s => !s.IsExpired(_now));

    /// <inheritdoc cref="MuteTargets.IsRemoved"/>
    public Func<MuteInfo, bool> IsTargetRemoved { get; init; } = static _ => false;

    public RuleSet Rules { get; }

    /// <summary>Gets the rules with only the routes that apply at the time of this snapshot.</summary>
    public RuleSet CurrentRules { get; }

    /// <summary>The boot time of each node in Unix milliseconds, keyed by node ID.</summary>
    public IReadOnlyDictionary<string, long> BootTimes { get; }

    public IReadOnlyList<(AlertInfo Alert, long DueMs)> PendingAlerts { get; }

    /// <summary>Returns the mutes that can match an alert. The others are kept, because a node, check or rule can come back.</summary>
    public IEnumerable<MuteInfo> ListMutes() => ActiveMutes.Where(CanMatch).Select(mute => mute.Info);

    public Suppression Get(string id) => _suppressions.GetValueOrDefault(id, Suppression.None);

    /// <summary>Returns true if the alert is firing, unacknowledged and not suppressed.</summary>
    public bool ShouldNotify(AlertInfo alert) => alert.State == AlertState.Firing && IsActive(alert);

    /// <summary>Returns true if an open alert is neither acknowledged nor suppressed, even if its data is missing.</summary>
    public bool IsActive(AlertInfo alert) => alert.Acknowledged is null && Get(alert.Id).IsEmpty;

    /// <summary>Returns an open or resolved alert with its suppression, deliveries, evidence and actions.</summary>
    public AlertInfo ToView(AlertInfo alert)
    {
        var view = alert.Clone();
        view.Actions.Add(_actions[alert.Id].TakeLast(MaxActionsPerAlert));
        view.Evidence = State.Evidence.Find(alert.Id);
        AddDeliveries(view);
        view.RecoveryDeliveries.Add(State.Notifications.GetRecoveryDeliveries(alert));
        if (!State.Notifications.IsDueOrDeferred(alert.Id))
        {
            view.DelayReasons.Clear();
        }

        if (alert.State != AlertState.Resolved)
        {
            var suppression = Get(alert.Id);
            view.TextParts = null;
            view.Suppressions.Add(suppression.Explain());
            if (suppression.Mutes is [var longest, ..])
            {
                view.MuteId = longest.Id;
                view.MutedUntilMs = longest.UntilMs;
            }

            view.Held = suppression.IsInMaintenance;
            view.Cause = suppression.InhibitedBy;
            view.GroupId = alert.GroupIds.LastOrDefault("");
        }

        return view;
    }

    /// <summary>Returns true if the fields that <see cref="ToView"/> added to an unchanged alert are still up to date.</summary>
    public bool IsUpToDate(AlertInfo view) =>
        (view.State == AlertState.Resolved || HasCurrentSuppression(view))
        && (view.DelayReasons.Count == 0 || State.Notifications.IsDueOrDeferred(view.Id))
        && ReferenceEquals(view.Evidence, State.Evidence.Find(view.Id))
        && view.Deliveries.SequenceEqual(State.Notifications.Log.GetView(view.Id))
        && view.RecoveryDeliveries.SequenceEqual(State.Notifications.GetRecoveryDeliveries(view))
        && view.Actions.SequenceEqual(_actions[view.Id].TakeLast(MaxActionsPerAlert));

    /// <summary>Returns whether a mute can match an alert. Always true if it was created before its target existed.</summary>
    private bool CanMatch(Mute mute) => mute.Info switch
    {
        { Subject: { } subject } info => State.Find(AlertsState.GetKey(subject)) is not null || !IsTargetRemoved(info),
        { AlertId.Length: > 0 } info => State.OpenAlerts.ContainsKey(info.AlertId),
        { HadTarget: true } info => !IsTargetRemoved(info) || State.OpenAlerts.Values.Any(mute.Matches),
        _ => true,
    };

    private bool HasCurrentSuppression(AlertInfo view) => view.Suppressions.SequenceEqual(Get(view.Id).Explain());

    private void AddDeliveries(AlertInfo view)
    {
        var deliveries = State.Notifications.Log.GetView(view.Id);
        if (deliveries.Count == 0)
        {
            return;
        }

        // For an alert that a release before 0.6.0 resolved, only the notifications that were still pending have an entry.
        var withoutEntry = view.Notified.Except(deliveries.Select(delivery => delivery.Receiver)).ToList();
        view.Deliveries.Add(deliveries);
        view.Deliveries.Add(withoutEntry.Select(receiver => new AlertDelivery { Receiver = receiver, State = DeliveryState.Delivered }));
        view.Notified.Clear();
        view.Notified.Add(State.Notifications.GetNotifiedReceivers(view.Id).Concat(withoutEntry).Order(StringComparer.Ordinal));
    }
}
