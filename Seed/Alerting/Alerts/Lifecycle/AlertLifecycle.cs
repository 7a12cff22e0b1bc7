using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;

/// <summary>
/// Converts evaluation results and operator commands into journal events. Each event is applied to the state immediately, so an alert
/// cannot fire twice or resolve without having fired.
/// </summary>
internal sealed class AlertLifecycle(AlertsState state, AlertEventLog events)
{
    private int _retainedMuteCount;

    /// <summary>Returns the current suppression of an open alert, given its ID.</summary>
    public Func<string, Suppression> GetSuppression { get; init; } = static _ => Suppression.None;

    public Func<IdSequence> GetIds { get; init; } = static () => IdSequence.SingleSeed;

    /// <summary>Returns whether an alert that fires now may result from the seed's own isolation.</summary>
    public Func<AlertInfo, ClockReading, bool> NeedsConfirmation { get; init; } = static (_, _) => false;

    public void ApplyResult(ConditionResult result, FlappingConfig flapping, ClockReading now)
    {
        var alert = state.Find(result.Condition.Key);
        switch (result.Step)
        {
            case ConditionTransition.Fired when alert is null:
                Fire(result, flapping, now);
                break;
            case ConditionTransition.Fired or ConditionTransition.Confirmed when alert is not null:
                var parts = result.Text.Length > 0 ? AlertTextComposer.WithSummary(alert, result.Text) : null;
                EmitChange(alert, now, AlertState.Firing, parts, result.Condition.Value);
                break;
            case ConditionTransition.DataLost when alert is { State: AlertState.Firing }:
                EmitChange(alert, now, AlertState.Unknown);
                break;
            case ConditionTransition.Removed when alert is not null:
                Resolve(alert, result.Reason, now);
                break;
            case ConditionTransition.Cleared when alert is not null:
                var remediationSuffix = state.FindRemediation(alert.Id) is { ExitCode: 0, EndedMs: > 0 } r
                    ? $" (after {r.Verb} of {r.Target})"
                    : "";
                var resolution = CreateResolution(alert, result.Text + remediationSuffix, result.Condition.Value, result.Reason, now);
                resolution.ClearDelayMs = result.Condition.ClearDelayMs;
                resolution.IsEndUnobserved = result.Condition.IsEndUnobserved;
                Emit(resolution, now);
                break;
        }
    }

    /// <summary>Records what suppresses the alerts that have not been sent, because a mute is deleted when it ends.</summary>
    public void RecordDelays(ClockReading now)
    {
        var suppressed = state.OpenAlerts.Values
            .Where(alert => alert.DelayReasons.Count < DelayReasons.MaxCount && GetSuppression(alert.Id).Explain().Count > 0)
            .Where(alert => !state.Notifications.Log.IsSentOrPending(alert.Id));
        foreach (var alert in suppressed.ToList())
        {
            if (GetSuppression(alert.Id).Describe() is { Length: > 0 } reason && !alert.DelayReasons.Contains(reason))
            {
                var change = CreateChange(alert, now);
                change.SuppressionReason = reason;
                Emit(change, now);
            }
        }
    }

    /// <summary>Creates an event that preserves the state of an alert.</summary>
    public static AlertChanged CreateChange(AlertInfo alert, ClockReading now) =>
        new() { Id = alert.Id, TimeMs = now.WallMs, State = alert.State, Flapping = alert.Flapping };

    /// <summary>Fires the alert for a failing receiver or updates its text, and returns the alert.</summary>
    public AlertInfo FireReceiverFailure(string receiver, string text, long sinceMs, ClockReading now)
    {
        var key = ReceiverFailureAlerts.GetKey(receiver);
        if (state.Find(key) is not { } open)
        {
            var alert = new AlertInfo
            {
                Rule = key.Rule,
                NodeId = key.NodeId,
                Node = key.NodeId,
                Instance = key.Instance,
                Severity = Severity.Critical,
                State = AlertState.Firing,
                TextParts = new AlertTextParts { Summary = text },
                SinceMs = sinceMs,
                Attributes = { [ReceiverFailureAlerts.ReceiverAttribute] = receiver },
            };
            Fire(alert, double.NaN, now);
        }
        else if (open.Text != text)
        {
            Update(open, AlertTextComposer.WithSummary(open, text), double.NaN, now);
        }

        return state.Find(key)!;
    }

    /// <summary>Resolves an alert for a reason other than its condition clearing.</summary>
    /// <param name="reason">The reason, displayed after the node or receiver name.</param>
    /// <param name="description">The text to display instead of the reason, or null to display the reason.</param>
    public void Resolve(AlertInfo alert, string reason, ClockReading now, string? description = null)
    {
        var subject = alert.Attributes.TryGetValue(ReceiverFailureAlerts.ReceiverAttribute, out var receiver)
            ? $"receiver {receiver}"
            : AlertTargets.GetTitle(alert);
        description ??= reason;
        if (KubernetesObjects.GetName(alert) is { } name)
        {
            // Object names do not identify the cluster.
            subject = description.Contains($" {name} ", StringComparison.Ordinal) ? alert.Node : $"{alert.Node}: {name}";
        }

        Emit(CreateResolution(alert, $"{subject}: {description}", alert.Value, reason, now), now);
    }

    public void SetSeverity(AlertInfo alert, Severity severity, ClockReading now)
    {
        var change = CreateChange(alert, now);
        change.Severity = severity;
        Emit(change, now);
    }

    public void Update(AlertInfo alert, AlertTextParts parts, double value, ClockReading now) =>
        EmitChange(alert, now, alert.State, parts, value);

    /// <summary>Expires mutes and adjusts them for clock changes. Returns true if any mute expired or applies again.</summary>
    public bool Tick(ClockReading now)
    {
        var expired = state.Mutes.Values.Where(s => s.CanDelete(now)).ToList();
        foreach (var mute in expired)
        {
            // Persist the expiry, so that a clock change cannot revive the mute after a restart.
            Emit(new MuteChanged { Mute = mute.Info, Ended = CreateAuditInfo("", "expired", now) }, now);
        }

        foreach (var adjusted in state.Mutes.Values.Select(s => s.AdjustForClockChange(now)).OfType<MuteInfo>().ToList())
        {
            Emit(new MuteChanged { Mute = adjusted }, now);
        }

        var previousCount = _retainedMuteCount;
        _retainedMuteCount = state.Mutes.Values.Count(s => s.IsExpired(now));
        return expired.Count > 0 || _retainedMuteCount != previousCount;
    }

    /// <summary>Applies an event to the state and queues it for the journal.</summary>
    public void Emit(IMessage e, ClockReading now) => events.Emit(e, now);

    /// <param name="isAnnounced">Returns true for an alert that has been delivered or is being sent.</param>
    public IMessage Acknowledge(AckAlert ack, Predicate<AlertInfo> isAnnounced, ClockReading now)
    {
        var target = AcknowledgmentTarget.Parse(ack.Id);
        var single = state.Find(ack.Id);
        List<AlertInfo> members = single is null ? state.FindGroupMembers(target.GroupId) : [single];
        var isGroup = single is null && members.Count > 0;
        var alerts = target.Select(members, alert => ack.Undo || isAnnounced(alert)).FindAll(a => a.State != AlertState.Resolved);
        var others = members.Where(a => a.State != AlertState.Resolved && a.Acknowledged is null).Select(a => a.Id)
            .Except(alerts.Select(a => a.Id))
            .ToList();
        if (isGroup && !members.Exists(alert => target.IsInRange(alert)))
        {
            return Reject($"\"{ack.Id}\" matches no alert in group {target.GroupId}");
        }

        if (alerts.Count == 0 && isGroup)
        {
            return others.Count == 0
                ? Reject($"all alerts in {ack.Id} are already resolved")
                : Reject($"the notified alerts are already resolved; still unacknowledged: {SeedProblem.Summarize(others)}");
        }

        if (alerts.Count == 0)
        {
            return single is not null
                ? Reject($"{ack.Id} is already resolved")
                : Reject($"alert \"{ack.Id}\" not found", hint: "run `clustermonitor alert list` to list alerts");
        }

        alerts.RemoveAll(a => ack.Undo && a.Acknowledged is null);
        if (alerts.Count == 0)
        {
            return Reject($"{ack.Id} is not acknowledged");
        }

        foreach (var alert in alerts)
        {
            Emit(new AlertAcknowledged { Id = alert.Id, Attribution = CreateAuditInfo(ack.User, ack.Reason, now), Undone = ack.Undo }, now);
        }

        var subject = alerts is [var only] ? only.Id : $"{alerts.Count} alerts";
        var texts = SeedProblem.Summarize(alerts.Select(alert => alert.Text));
        var note = others.Count == 0 ? "" : $". Still unacknowledged (not in the notification): {SeedProblem.Summarize(others)}";
        return CreateResult(ack.Undo ? $"Unacknowledged {subject}" : $"Acknowledged {subject}: {texts}{note}", alerts);
    }

    public IMessage CreateMute(SetMute request, ClockReading now, bool hasTarget)
    {
        if (request.ForMs is <= 0 or > 366L * 86_400_000)
        {
            return Reject("duration must be positive and at most 366 days", QueryRefusal.BadRange);
        }

        if (request.Rule.Length + request.Node.Length + request.AlertId.Length + request.Labels.Count == 0)
        {
            return Reject("a rule, node, label or alert ID is required");
        }

        if (request.Labels.Any(label => string.IsNullOrWhiteSpace(label.Key) || string.IsNullOrWhiteSpace(label.Value)))
        {
            return Reject("each label needs a name and a value; an empty value would mute every alert that lacks the label");
        }

        var alert = state.Find(request.AlertId);
        if (request.AlertId.Length > 0 && alert is null)
        {
            return Reject($"alert \"{request.AlertId}\" not found", hint: "run `clustermonitor alert list` to list alerts");
        }

        var mute = new MuteInfo
        {
            Id = GetNextMuteId(),
            Rule = request.Rule,
            Node = request.Node,
            AlertId = request.AlertId,
            Subject = alert is null ? null : Mute.CreateSubject(alert),
            HadTarget = hasTarget,
            FromMs = now.WallMs,
            UntilMs = now.WallMs + request.ForMs,
            Set = CreateAuditInfo(request.User, request.Reason, now),
        };
        mute.Labels.Add(request.Labels);

        // An earlier mute of the same alert would outlast the time that the response states.
        foreach (var replaced in FindMutesOf(alert).Where(other => HasSameMatchers(other, mute)).ToList())
        {
            Emit(new MuteChanged { Mute = replaced, Ended = new Attribution { TimeMs = now.WallMs } }, now);
        }

        Emit(new MuteChanged { Mute = mute }, now);
        var period = $"for {Durations.Format(request.ForMs)}, until {TimestampFormat.Format(mute.UntilMs)} UTC";
        return CreateResult($"Muted {Mute.Describe(mute)} {period} ({mute.Id})", mute);
    }

    public string GetNextMuteId() => $"s{GetIds().Next(state.LastMuteNumber)}";

    /// <summary>Ends a mute, or all mutes that were created for an alert. Those that match it by a pattern remain.</summary>
    public IMessage ExpireMute(EndMute request, ClockReading now)
    {
        var alert = state.Find(request.Id);
        List<MuteInfo> mutes = state.Mutes.TryGetValue(request.Id, out var named) ? [named.Info] : [.. FindMutesOf(alert)];
        if (mutes.Count == 0)
        {
            return alert is null
                ? Reject($"mute \"{request.Id}\" not found", hint: "run `clustermonitor alert list` to see the IDs")
                : Reject($"{alert.Id} has no mute of its own", hint: "to end a mute that matches several alerts, pass the ID of that mute");
        }

        foreach (var mute in mutes)
        {
            Emit(new MuteChanged { Mute = mute, Ended = CreateAuditInfo(request.User, "", now) }, now);
        }

        return CreateResult($"Unmuted {Mute.Describe(mutes[0])}", mutes[0]);
    }

    private static bool HasSameMatchers(MuteInfo first, MuteInfo second) =>
        first.Rule == second.Rule && first.Node == second.Node && first.Labels.Equals(second.Labels);

    /// <summary>Returns the mutes that were created for an alert or for another occurrence of it.</summary>
    private IEnumerable<MuteInfo> FindMutesOf(AlertInfo? alert) =>
        state.Mutes.Values.Where(mute => alert is not null && mute.Info.AlertId.Length > 0 && mute.MatchesSubject(alert))
            .Select(mute => mute.Info);

    /// <summary>
    /// Creates the result of a mute operation. The subject is omitted if the mute uses patterns or labels, which can match multiple
    /// nodes.
    /// </summary>
    private CommandSucceeded CreateResult(string text, MuteInfo mute) => (state.Find(mute.AlertId) ?? mute.Subject) is { } alert
        ? CreateResult(text, [alert])
        : new CommandSucceeded
        {
            Text = text,
            Node = mute.Labels.Count > 0 || mute.Node.AsSpan().ContainsAny("*?=,") ? "" : mute.Node,
        };

    private static CommandSucceeded CreateResult(string text, List<AlertInfo> alerts) =>
        alerts.Select(AlertTargets.GetNames).Distinct().ToList() is [var (node, check)]
            ? new CommandSucceeded { Text = text, Node = node, Check = check }
            : new CommandSucceeded { Text = text };

    private static QueryRefused Reject(string text, QueryRefusal reason = QueryRefusal.Unspecified, string hint = "") =>
        new() { Reason = reason, Text = text, Hint = hint };

    private static Attribution CreateAuditInfo(string user, string reason, ClockReading now) =>
        new() { User = user, Reason = reason, TimeMs = now.WallMs };

    private void Fire(ConditionResult result, FlappingConfig flapping, ClockReading now)
    {
        var conditionState = result.Condition;
        var rule = result.Condition.Rule;
        var since = Math.Min(now.WallMs, now.ToWallMs(result.SinceMonotonicMs - rule.ForMs));
        var alert = result.ToAlert(AlertState.Firing, since);
        alert.TextParts = new AlertTextParts { Summary = result.Text };
        var fireCount = state.FlapDetector.CountSince(conditionState.Key, now.WallMs - flapping.WindowMs) + 1;
        if (fireCount >= flapping.FireCountThreshold)
        {
            alert.Flapping = true;
            alert.TextParts.FlappingNote = $"flapping: fired {fireCount} times in {Durations.Format(flapping.WindowMs)}";
            conditionState.StableForMs = flapping.StableForMs;
        }

        Fire(alert, conditionState.Value, now);
    }

    private void Fire(AlertInfo alert, double value, ClockReading now)
    {
        alert.Id = $"a{GetIds().Next(state.LastAlertNumber)}";
        alert.NeedsConfirmation = NeedsConfirmation(alert, now);
        alert.Text = AlertTextComposer.Compose(alert.TextParts);
        alert.Value = value;
        alert.FiredMs = now.WallMs;
        Emit(new AlertFired { Alert = alert }, now);
    }

    /// <param name="parts">The new text, or null if the text and the value are unchanged.</param>
    private void EmitChange(AlertInfo alert, ClockReading now, AlertState newState, AlertTextParts? parts = null, double value = double.NaN)
    {
        var change = new AlertChanged
        {
            Id = alert.Id,
            TimeMs = now.WallMs,
            State = newState,
            Text = parts is null ? "" : AlertTextComposer.Compose(parts),
            TextParts = parts,
            Value = value,
            Flapping = alert.Flapping,
        };
        Emit(change, now);
    }

    private AlertChanged CreateResolution(AlertInfo alert, string text, double value, string reason, ClockReading now)
    {
        // An alert that has deliveries keeps its own entry in the history, and they show who was notified.
        var suppression = state.Notifications.Log.GetView(alert.Id).Count == 0 ? GetSuppression(alert.Id) : Suppression.None;
        return new AlertChanged
        {
            Id = alert.Id,
            TimeMs = now.WallMs,
            State = AlertState.Resolved,
            Text = text,
            Value = value,
            Ended = reason,
            Cause = state.Find(suppression.InhibitedBy)?.Id ?? "",
            SuppressionReason = suppression.Describe(),
            Flapping = alert.Flapping,
        };
    }
}
