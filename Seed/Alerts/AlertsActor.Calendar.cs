using ClusterMonitor.Seed.Alerts.Grouping;
using ClusterMonitor.Seed.Alerts.Notify.Sending;

namespace ClusterMonitor.Seed.Alerts;

// Tasks of the speaker that are due by the clock: maintenance that comes back, reports, the sign of life.
internal sealed partial class AlertsActor
{
    private void FollowCalendar(ClockReading now)
    {
        _engine.PlanReports(now);
        foreach (var due in _engine.Evaluator.Rules.DueMaintenance(now.WallMs))
        {
            _needs.Membership.Tell(due, Self);
            _needs.Checks.Tell(due, Self);
        }
    }

    private IActorRef StartSignOfLife(AlertDependencies needs)
    {
        var self = Self;
        var membership = needs.Membership;
        var fleet = needs.Fleet;
        return Context.ActorOf(Props.Create(() => new DeadMansSwitch(self, membership, fleet)), "sign-of-life");
    }

    private void ShowLife() => _signOfLife.Tell(new ConfigureDeadMansSwitch(Follows ? null : _engine.Evaluator.Rules.SignOfLife));

    /// <summary>A report is written first, which takes a while, and comes back as a notification.</summary>
    private void Send(IEnumerable<PagePlanned> notifications)
    {
        foreach (var notification in notifications)
        {
            var written = NotificationBuilder.Write(notification, Book, _settings.Pages);
            if (notification.Report is { } report)
            {
                _needs.Reports.Tell(new GenerateReport(written, report), Self);
            }
            else
            {
                _needs.Pages.Tell(new SendNotification(written), Self);
            }
        }
    }
}
