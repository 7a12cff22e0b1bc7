using System.Text.Json.Serialization;
using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Dtos;

/// <summary>
/// The active and recently resolved alerts, together with mutes and alerting errors. Resolved alerts are included for one hour.
/// </summary>
internal readonly struct AlertsDto(AlertsFrame frame, IEnumerable<AlertInfo> alerts)
{
    public DateTimeOffset? Time => Json.ToTimestamp(frame.TimeMs);
    public int Firing => frame.Counts is { } counts ? AlertFormatter.CountFiring(counts) : 0;
    public IEnumerable<AlertDto> Alerts => alerts.Select(a => new AlertDto(a));
    public IEnumerable<MuteDto> Silences => frame.Mutes.Select(s => new MuteDto(s));
    public IEnumerable<string> Troubles => AlertFormatter.FormatErrors(frame.ReceiverErrors, frame.RulesProblem);

    /// <summary>Gets the number of matching active alerts that exceed the limit of the list.</summary>
    public int Omitted => AlertFormatter.CountActive(frame.Omitted);

    public IEnumerable<OmittedAlertsDto> OmittedGroups => frame.Omitted.Select(group => new OmittedAlertsDto(group));
}

internal readonly struct OmittedAlertsDto(OmittedAlerts group)
{
    public string Rule => group.Rule;
    public string State => group.State.ToName();
    public string Severity => group.Severity.ToName();
    public bool Acknowledged => group.Acknowledged;
    public bool Muted => group.Muted;
    public bool Inhibited => group.Inhibited;
    public int Count => group.Count;
}

internal readonly struct AlertDto(AlertInfo alert)
{
    public string Id => alert.Id;
    public string State => alert.State.ToName();
    public string Severity => alert.Severity.ToName();
    public string Rule => alert.Rule;
    public string Node => alert.Node;
    public string NodeId => alert.NodeId;

    /// <summary>
    /// Gets the ID of the node that hosts the checked service, or null if the node is unknown or the alert is not for a check.
    /// </summary>
    public string? MachineId => Json.NullIfEmpty(alert.MachineId);

    public string Text => alert.Text;

    /// <summary>Gets the text with which the alert fired, if it has changed since.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? FiredText => Json.NullIfEmpty(alert.FiredText);

    public string Metric => alert.Metric;
    public double? Value => Json.FiniteOrNull(alert.Value);
    public string Unit => alert.Unit;
    public DateTimeOffset? Since => Json.ToTimestamp(alert.SinceMs);
    public DateTimeOffset? Fired => Json.ToTimestamp(alert.FiredMs);
    public DateTimeOffset? Resolved => Json.ToTimestamp(alert.ResolvedMs);

    /// <summary>Gets how long the condition of a resolved alert was true, as reported in its notification.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? DurationSeconds => AlertFormatter.GetDurationMs(alert) / 1000.0;

    /// <summary>Gets the text of the event at which the alert resolved.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Resolution => alert.State == AlertState.Resolved ? AlertFormatter.GetEventText(alert, isResolved: true) : null;

    public string Ended => alert.Ended;
    public OperatorNoteDto? Acknowledged => alert.Acknowledged is { } note ? new OperatorNoteDto(note) : null;
    public DateTimeOffset? SilencedUntil => Json.ToTimestamp(alert.MutedUntilMs);
    public string Silence => alert.MuteId;
    public bool Maintenance => alert.Held;
    public string Cause => alert.Cause;
    public string Incident => alert.GroupId;
    public bool Flapping => alert.Flapping;

    /// <summary>Gets the receivers for which at least one recipient accepted a notification.</summary>
    public IEnumerable<string> Told => alert.Notified;

    /// <summary>Gets whether the alert was resolved by a release that did not record its receivers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? ToldUnknown => AlertFormatter.AreReceiversUnknown(alert) ? true : null;

    /// <summary>Gets the outcome of the first notification for each receiver, failures first.</summary>
    public IEnumerable<AlertDeliveryDto> Deliveries => AlertDeliveryDto.From(alert, isRecovery: false);

    /// <summary>Gets the outcome of the resolved notification for each receiver, if one is due and its outcome was recorded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IEnumerable<AlertDeliveryDto>? RecoveryDeliveries =>
        alert.RecoveryDeliveries.Count > 0 ? AlertDeliveryDto.From(alert, isRecovery: true) : null;

    /// <summary>Gets the mutes, inhibitions, maintenance or quiet hours that delayed the first notification.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DelayReason => Json.NullIfEmpty(DeliveryFormatter.FormatDelayReason(alert));

    /// <summary>Gets why an open alert is not being sent. The reason that ends last is first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IEnumerable<AlertSuppressionDto>? Suppressions =>
        alert.Suppressions.Count > 0 ? alert.Suppressions.Select(suppression => new AlertSuppressionDto(suppression)) : null;

    /// <summary>Gets why no notification was due for a resolved alert, if it was muted, inhibited or in maintenance.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SuppressionReason => Json.NullIfEmpty(alert.SuppressionReason);

    /// <summary>Gets the name that the node had when the alert fired, if it was renamed while the alert was open.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? FormerNode => Json.NullIfEmpty(alert.FormerNode);

    /// <summary>Gets the top consumers and the changes that were found when the alert fired.</summary>
    public IEnumerable<string> Evidence => AlertFormatter.GetEvidence(alert);

    public SortedList<string, string> Attributes => Json.ToSortedMap(alert.Attributes);
    public SortedList<string, string> Labels => Json.ToSortedMap(alert.Labels);
    public IEnumerable<ActionDto> Actions => alert.Actions.Select(a => new ActionDto(a));
}

internal readonly struct AlertSuppressionDto(AlertSuppression suppression)
{
    /// <inheritdoc cref="AlertSuppression.Kind"/>
    public string Kind => suppression.Kind;

    public string Reason => suppression.Reason;

    /// <summary>Gets the end time, or null if there is none.</summary>
    public DateTimeOffset? Until => Json.ToTimestamp(suppression.UntilMs);
}

internal readonly struct AlertDeliveryDto(AlertInfo alert, AlertDelivery delivery)
{
    public string Receiver => delivery.Receiver;

    /// <summary>Gets the email addresses or phone numbers in this state. Empty if the state applies to the whole receiver.</summary>
    public IEnumerable<string> Recipients => delivery.Recipients;

    /// <summary>
    /// Gets the state: <c>sending</c>, <c>retrying</c>, <c>delivered</c>, <c>accepted</c>, <c>not-delivered</c> or, for a recovery,
    /// <c>waiting</c>.
    /// </summary>
    public string State => DeliveryFormatter.FormatState(delivery.State).Replace(' ', '-');

    /// <summary>Gets the time of delivery, or the time at which the notification became due if it was not delivered.</summary>
    public DateTimeOffset? Time => Json.ToTimestamp(delivery.TimeMs);

    public string? Error => Json.NullIfEmpty(delivery.Error);

    /// <summary>Gets the display text that precedes the time.</summary>
    public string Label => DeliveryFormatter.FormatLabel(alert, delivery);

    public static IEnumerable<AlertDeliveryDto> From(AlertInfo alert, bool isRecovery) => DeliveryFormatter.OrderByUrgency(alert)
        .Where(delivery => delivery.IsRecovery == isRecovery)
        .Select(delivery => new AlertDeliveryDto(alert, delivery));
}

internal readonly struct OperatorNoteDto(Attribution note)
{
    public string Who => note.User;
    public DateTimeOffset? Time => Json.ToTimestamp(note.TimeMs);
    public string Why => note.Reason;
}

internal readonly struct MuteDto(MuteInfo mute)
{
    public string Id => mute.Id;
    public string Rule => mute.Rule;
    public string Node => mute.Node;
    public string Alert => mute.AlertId;
    public string Description => AlertFormatter.Format(mute);
    public SortedList<string, string> Labels => Json.ToSortedMap(mute.Labels);
    public DateTimeOffset? Until => Json.ToTimestamp(mute.UntilMs);
    public string? Who => mute.Set?.User;
    public string? Why => mute.Set?.Reason;
}
