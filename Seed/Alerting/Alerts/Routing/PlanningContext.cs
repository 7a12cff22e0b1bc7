using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>The inputs of one planning run. Planners only read them, and return the changes as a <see cref="PlanResult"/>.</summary>
/// <param name="RemindBeforeMs">By alert ID, a time before which an accepted notification about the alert must be repeated.</param>
internal sealed record PlanningContext(
    AlertSuppressions Suppressions, DeliveryStatus Status, IReadOnlyDictionary<string, long> RemindBeforeMs, ClockReading Now)
{
    public AlertRoutes Routes { get; } = new(Suppressions.CurrentRules);

    public IdSequence Ids { get; init; } = IdSequence.SingleSeed;

    public AlertsState State => Suppressions.State;

    public NotificationState Notifications => Suppressions.State.Notifications;

    public RuleSet Rules => Suppressions.Rules;

    public List<AlertInfo> GetOpenAlerts(AlertGroup alertGroup) =>
        [.. alertGroup.AlertIds.Select(State.OpenAlerts.GetValueOrDefault).OfType<AlertInfo>()];

    /// <param name="cause">Why a notification is canceled, or an empty string if its alerts have changed.</param>
    public string FormatReason(NotificationPlanned notification, string cause) =>
        Notifications.Log.FormatReason(RecipientId.Of(notification), cause);

    /// <summary>The notifications of a recipient must not change while the result of an attempt is unknown.</summary>
    public bool IsAwaitingResult(RecipientRecord record) => record.Pending.Count > 0 && record.Pending.Any(Status.IsInFlight);
}

/// <summary>The events that a planner returns, and when it must run again.</summary>
internal sealed class PlanResult
{
    public List<DeliveryEvent> Events { get; } = [];

    /// <summary>The deadline for the next planning run, in monotonic milliseconds.</summary>
    public long NextRunMs { get; private set; } = long.MaxValue;

    /// <summary>Whether the planner must run again when an attempt ends.</summary>
    public bool IsAwaitingResult { get; set; }

    public void ScheduleRunAt(long monotonicMs) => NextRunMs = Math.Min(NextRunMs, monotonicMs);
}
