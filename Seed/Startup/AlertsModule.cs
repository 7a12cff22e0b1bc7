using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Notifications.Delivery;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Startup;

internal static class AlertsModule
{
    /// <summary>Starts the notification sender and the alerts actor. Messages missed because of the startup order are resent.</summary>
    /// <param name="isSoleNotifier">True if no other seed can send notifications concurrently.</param>
    public static IActorRef Start(
        IActorRefFactory actorFactory,
        SeedOptions options,
        ulong incarnation,
        INodeHistory history,
        IActorRef fleet,
        SeedActorRefs actorRefs,
        JournalHealth journal,
        bool isSoleNotifier)
    {
        var channels = new ChannelDependencies(options.Time, options.GetEnvironmentVariable).WithSettings(options.Settings);
        var queue = new NotificationQueue(RetryPolicy.Default);
        var senderDependencies = new NotificationSenderDependencies(actorRefs.Alerts, channels, new Random(options.Random.Next()));
        var notificationSender = actorFactory.ActorOf(
            Props.Create(() => new NotificationSender(queue, senderDependencies)), SeedPaths.Notifications);

        var rulesFile = new RulesFile(options.RulesFile, options.GetEnvironmentVariable, channels);
        var alertDependencies = new AlertDependencies(
            actorRefs.Membership, actorRefs.Nodes, fleet, notificationSender, history, rulesFile, options.GetDiskUsage, options.Time)
        {
            Peers = actorRefs.Peers,
            Journal = journal,
            Checks = actorRefs.Checks,
            Reports = actorRefs.Reports,
            Actions = actorRefs.RequestRouter,
        };
        var settings = new AlertSettings(incarnation)
        {
            RequiresLeaderElection = !isSoleNotifier && options.Seeds.Current.Seeds.Any(s => s.Name != options.Name),
            ExternalUrl = AlertSettings.GetExternalUrl(options.Settings),
        };
        var pendingEvents = new PendingEvents(settings.Persistence.MaxPendingEvents);
        return actorFactory.ActorOf(Props.Create(() => new AlertsActor(settings, alertDependencies, pendingEvents)), SeedPaths.Alerts);
    }
}
