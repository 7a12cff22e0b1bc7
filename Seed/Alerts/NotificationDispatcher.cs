using ClusterMonitor.Seed.Alerts.Routing;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Notifications.Delivery;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>Builds planned notifications and passes them to the sender.</summary>
/// <param name="owner">The actor that receives delivery results and generated reports.</param>
internal sealed class NotificationDispatcher(AlertEngine engine, AlertSettings settings, AlertDependencies dependencies, IActorRef owner)
{
    public void UpdateReceivers() => dependencies.NotificationSender.Tell(new UpdateReceivers(engine.Evaluator.Rules.Channels), owner);

    public void Stop() => dependencies.NotificationSender.Tell(new StopSending(), owner);

    /// <summary>Reports are first generated asynchronously, and then return through <see cref="SendReport"/>.</summary>
    public void Send(IEnumerable<PagePlanned> notifications)
    {
        foreach (var notification in notifications)
        {
            var rendered = NotificationBuilder.Build(notification, engine.State, settings.GetExternalUrl());
            if (notification.Report is { } report)
            {
                dependencies.Reports.Tell(new GenerateReport(rendered, report), owner);
            }
            else
            {
                var changes = rendered.Kind == NotificationKind.Resolved ? null : dependencies.Changes?.Find(rendered.Alerts);
                dependencies.NotificationSender.Tell(new SendNotification(rendered with { Changes = changes }), owner);
            }
        }
    }

    public void SendReport(SendNotification generated)
    {
        if (engine.State.PendingNotifications.ContainsKey(generated.Notification.Key))
        {
            dependencies.NotificationSender.Tell(generated, owner);
        }
    }
}
