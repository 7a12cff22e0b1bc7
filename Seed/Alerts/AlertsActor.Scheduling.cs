using ClusterMonitor.Seed.Alerts.Routing;
using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Notifications.Delivery;

namespace ClusterMonitor.Seed.Alerts;

// Scheduled tasks of the leader: recurring maintenance, reports, seed metrics and the heartbeat.
internal sealed partial class AlertsActor
{
    private string _configWarning = "";
    private IReadOnlyList<ConfigProblem>? _checkConfigProblems;

    private void RunScheduledTasks(ClockReading now)
    {
        _engine.PlanReports(now);
        foreach (var maintenance in _engine.Evaluator.Rules.GetDueMaintenance(now.WallMs))
        {
            _dependencies.Membership.Tell(maintenance, Self);
            _dependencies.Checks.Tell(maintenance, Self);
        }
    }

    private void RecordSeedMetrics()
    {
        var problems = new ConfigProblemReport(_dependencies.GetConfigProblems(), _dependencies.RulesFile.Problems, _checkConfigProblems);
        problems = problems with { Backups = _dependencies.GetBackupProblems() };
        _engine.RecordSeedMetrics(_dependencies.GetDiskUsage(), Now, isDatabaseUp: !_dependencies.Journal.IsFailing, problems);

        // The problems with rules and checks have their own dashboard warnings.
        if (string.Join("; ", problems.Seeds) is var warning && warning != _configWarning)
        {
            _configWarning = warning;
            _dependencies.Fleet.Tell(new WarningRaised("seed-config", warning), Self);
        }
    }

    private IActorRef StartDeadMansSwitch(AlertDependencies dependencies)
    {
        var self = Self;
        var membership = dependencies.Membership;
        var fleet = dependencies.Fleet;
        return Context.ActorOf(Props.Create(() => new DeadMansSwitch(self, membership, fleet)), "heartbeat");
    }

    private void UpdateDeadMansSwitch() =>
        _deadMansSwitch.Tell(new ConfigureDeadMansSwitch(IsFollower ? null : _engine.Evaluator.Rules.Heartbeat));

    /// <summary>
    /// Passes notifications to the sender. Reports are first generated asynchronously and then returned to this actor for delivery.
    /// </summary>
    private void SendNotifications(IEnumerable<PagePlanned> notifications)
    {
        foreach (var notification in notifications)
        {
            var rendered = NotificationBuilder.Build(notification, State, _settings.GetExternalUrl());
            if (notification.Report is { } report)
            {
                _dependencies.Reports.Tell(new GenerateReport(rendered, report), Self);
            }
            else
            {
                var changes = rendered.Kind == NotificationKind.Resolved ? null : _dependencies.Changes?.Find(rendered.Alerts);
                _dependencies.NotificationSender.Tell(new SendNotification(rendered with { Changes = changes }), Self);
            }
        }
    }
}
