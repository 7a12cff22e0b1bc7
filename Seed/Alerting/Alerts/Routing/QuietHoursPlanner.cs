using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>
/// After quiet hours, plans one summary of the alerts that fired and resolved in the meantime. On-call services are skipped because they
/// have no open alert to attach the summary to.
/// </summary>
internal static class QuietHoursPlanner
{
    public const long RecheckMs = 15_000;

    public static PlanResult Plan(PlanningContext context)
    {
        var (rules, now) = (context.Rules, context.Now);
        var result = new PlanResult();
        foreach (var (receiver, alertIds) in context.Notifications.DeferredAlerts)
        {
            if (rules.QuietHoursByReceiver.TryGetValue(receiver, out var quiet) && quiet.ShouldDefer(Severity.Info, now.WallMs))
            {
                result.ScheduleRunAt(now.MonotonicMs + RecheckMs);
                continue;
            }

            var resolved = alertIds.Select(context.State.Find).OfType<AlertInfo>().Where(a => a.State == AlertState.Resolved).ToList();
            if (resolved.Count > 0 && rules.Receivers.ContainsKey(receiver)
                && rules.FindChannel(receiver) is not { TracksAlertState: true })
            {
                result.Events.Add(new NotificationAdded(CreateSummary(receiver, resolved, now)));
            }

            result.Events.Add(new QuietHoursEnded(receiver));
        }

        return result;
    }

    private static NotificationPlanned CreateSummary(string receiver, List<AlertInfo> resolved, ClockReading now)
    {
        var severity = resolved.Max(alert => alert.Severity);
        return new NotificationPlanned
        {
            Key = $"quiet-{now.WallMs:x}/{receiver}/1",
            Receiver = receiver,
            Kind = (int)NotificationKind.Resolved,
            TimeMs = now.WallMs,
            Severity = severity,
            Title = $"{NotificationBuilder.FormatTitle(NotificationKind.Resolved, severity, resolved)} (during quiet hours)",
            Alerts = { resolved.OrderBy(alert => alert.FiredMs).Select(alert => alert.Id) },
        };
    }
}
