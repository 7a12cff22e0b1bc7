using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Notify.Sending;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Journal;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed;

internal static class AlertsModule
{
    /// <summary>Starts both. Messages that one missed before the other was there are repeated.</summary>
    /// <param name="isAlone">No other seed may speak to people now.</param>
    public static IActorRef Start(
        IActorRefFactory place,
        SeedOptions options,
        ulong incarnation,
        INodeHistory history,
        IActorRef fleet,
        SeedActorRefs later,
        JournalHealth journal,
        bool isAlone)
    {
        var channels = new ChannelDependencies(options.Time, options.Variable).With(options.Settings);
        var queue = new NotificationQueue(RetryPolicy.Default);
        var needs = new NotificationSenderDependencies(later.Alerts, channels, new Random(options.Dice.Next()));
        var pages = place.ActorOf(Props.Create(() => new NotificationSender(queue, needs)), SeedPaths.Notifications);

        var file = new RulesFile(options.RulesFile, options.Variable, channels);
        var alerts = new AlertDependencies(
            later.Membership, later.Nodes, fleet, pages, history, file, options.DiskUsed, options.Time)
        {
            Peers = later.Peers,
            Journal = journal,
            Checks = later.Checks,
            Reports = later.Reports,
            Actions = later.Door,
        };
        var settings = new AlertSettings(incarnation)
        {
            MayBeSecond = !isAlone && options.Seeds.Now.Seeds.Any(s => s.Name != options.Name),
            Pages = AlertSettings.PagesOf(options.Settings),
        };
        var unwritten = new PendingEvents(settings.Pace.MostUnwritten);
        return place.ActorOf(Props.Create(() => new AlertsActor(settings, alerts, unwritten)), SeedPaths.Alerts);
    }
}
