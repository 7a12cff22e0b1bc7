using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Grouping;

/// <summary>Decides when a receiver gets a report: once for each week or month, when it is over, and not in quiet hours. Pure.</summary>
internal static class ReportPlanner
{
    /// <summary>Of reports that fell due while no seed ran, the newest are sent.</summary>
    private const int MostMissed = 2;

    public static void Plan(AlertsState book, AlertLifecycle life, RuleSet rules, ClockReading now)
    {
        foreach (var (receiver, plan) in rules.Reports)
        {
            var current = ReportPeriod.At(plan.Length, plan.Zone, now.WallMs);
            if (!book.ReportsUntil.TryGetValue(receiver, out var untilMs) || untilMs >= current.ToMs)
            {
                // The first report is about the first whole period; a time in the future comes from a clock that was wrong.
                Note(current.FromMs);
                continue;
            }

            if (rules.Quiet.TryGetValue(receiver, out var quiet) && quiet.Hold(Severity.Info, now.WallMs))
            {
                continue;
            }

            foreach (var due in Due(current, untilMs))
            {
                life.Do(
                    new PagePlanned
                    {
                        // A report that was sent early by a wrong clock is sent again, and must not be taken for a duplicate.
                        Key = $"report-{due.Id}-{now.WallMs:x}/{receiver}",
                        Receiver = receiver,
                        Kind = (int)NotificationKind.Report,
                        TimeMs = now.WallMs,
                        Title = $"report about {due.Name}",
                        Severity = Severity.Info,
                        Report = new ReportQuery { Period = due.Id, Zone = due.Zone.Id, DecimalComma = plan.DecimalComma },
                    },
                    now);
                Note(due.ToMs);
            }

            void Note(long toMs) => life.Do(new ReportsTold { Receiver = receiver, UntilMs = toMs }, now);
        }
    }

    /// <summary>Periods that are over and not reported, oldest first.</summary>
    private static IEnumerable<ReportPeriod> Due(ReportPeriod current, long untilMs)
    {
        var missed = new Stack<ReportPeriod>();

        // Another time zone moves the end of a period by some hours: one that was reported by more than half is not due again.
        for (var over = current.Before; missed.Count < MostMissed && (over.FromMs + over.ToMs) / 2 > untilMs; over = over.Before)
        {
            missed.Push(over);
        }

        return missed;
    }
}
