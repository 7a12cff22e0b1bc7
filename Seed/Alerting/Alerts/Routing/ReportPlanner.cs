using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>Schedules one report per receiver after each week or month ends, outside quiet hours.</summary>
internal static class ReportPlanner
{
    /// <summary>The maximum number of missed reports to send after an outage. The most recent ones are sent.</summary>
    private const int MaxMissedReports = 2;

    public static List<DeliveryEvent> Plan(AlertsState state, RuleSet rules, ClockReading now)
    {
        List<DeliveryEvent> events = [];
        foreach (var (receiver, schedule) in rules.Reports)
        {
            var current = ReportPeriod.FromTimestamp(schedule.PeriodKind, schedule.Zone, now.WallMs);
            if (!state.ReportedUntilMs.TryGetValue(receiver, out var untilMs) || untilMs >= current.ToMs)
            {
                // Start from the current period on first use, or if the stored time is in the future because of a clock error.
                events.Add(new ReportsPlanned(receiver, current.FromMs));
                continue;
            }

            if (rules.QuietHoursByReceiver.TryGetValue(receiver, out var quiet) && quiet.ShouldDefer(Severity.Info, now.WallMs))
            {
                continue;
            }

            foreach (var period in GetDuePeriods(current, untilMs))
            {
                var report = new NotificationPlanned
                {
                    // The key includes the time, so that a report resent after a clock correction is not dropped as a duplicate.
                    Key = $"report-{period.Id}-{now.WallMs:x}/{receiver}",
                    Receiver = receiver,
                    Kind = (int)NotificationKind.Report,
                    TimeMs = now.WallMs,
                    Title = $"{period.Name} report",
                    Severity = Severity.Info,
                    Report = new ReportQuery { Period = period.Id, Zone = period.Zone.Id, DecimalComma = schedule.UseDecimalComma },
                };
                events.Add(new NotificationAdded(report));
                events.Add(new ReportsPlanned(receiver, period.ToMs));
            }
        }

        return events;
    }

    /// <summary>Returns the completed periods that have not been reported, oldest first.</summary>
    private static IEnumerable<ReportPeriod> GetDuePeriods(ReportPeriod current, long untilMs)
    {
        var missed = new Stack<ReportPeriod>();

        // Compare midpoints, because a time zone change shifts period boundaries by a few hours.
        for (var candidate = current.Previous; missed.Count < MaxMissedReports
            && (candidate.FromMs + candidate.ToMs) / 2 > untilMs; candidate = candidate.Previous)
        {
            missed.Push(candidate);
        }

        return missed;
    }
}
