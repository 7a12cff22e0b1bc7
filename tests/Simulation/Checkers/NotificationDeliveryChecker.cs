namespace ClusterMonitor.Simulation.Checkers;

/// <summary>
/// Verifies that each long outage produces one firing and one resolved notification. A notification may be repeated only with the same key
/// after an unacknowledged attempt, or if the seed stopped before it recorded the delivery.
/// </summary>
internal sealed class NotificationDeliveryChecker : IChecker
{
    /// <summary>
    /// Allows for the rule's 10 s delay and three delivery attempts of up to 8 s each: a failure, another notification sent in between, and
    /// a second failure.
    /// </summary>
    private static readonly TimeSpan DeliveryDeadline = TimeSpan.FromSeconds(40);

    /// <summary>A notification can refer to an event that failed to persist up to this long before delivery.</summary>
    private static readonly TimeSpan DiskFaultWindow = TimeSpan.FromSeconds(25);

    public IEnumerable<string> Check(RunRecord run)
    {
        var notifications = run.Entries.OfType<NotificationDelivered>().ToList();
        return FindDuplicates(run, notifications).Concat(FindUnresolved(run, notifications))
            .Concat(FindResolvedWithoutFiring(notifications))
            .Concat(FindUnreportedOutages(run, notifications));
    }

    private static IEnumerable<string> FindDuplicates(RunRecord run, List<NotificationDelivered> notifications) =>
        from alertGroup in notifications.GroupBy(p => (p.AlertId, p.IsResolved))
        from pair in alertGroup.Zip(alertGroup.Skip(1))
        where (pair.First.IsAcknowledged || pair.First.Key != pair.Second.Key)
            && run.IsHealthy(Fleet.SeedHost, pair.First.At, pair.Second.At)
        select $"duplicate notification: {pair.First}; {pair.Second}";

    /// <summary>
    /// All nodes are healthy at the end of a run, so every firing notification must be resolved, unless the seed was killed before it could
    /// persist the alert.
    /// </summary>
    private static IEnumerable<string> FindUnresolved(RunRecord run, List<NotificationDelivered> notifications) =>
        from notification in notifications
        where !notification.IsResolved
            && !(run.FaultWindows.Any(
                t => t.Host == FaultWindow.Disk && t.From <= notification.At && t.To >= notification.At - DiskFaultWindow)
                && run.FaultWindows.Any(t => t.Host == Fleet.SeedHost && t.To >= notification.At))
        where !notifications.Exists(p => p.IsResolved && p.AlertId == notification.AlertId)
        select $"missing resolved notification for: {notification}";

    private static IEnumerable<string> FindResolvedWithoutFiring(List<NotificationDelivered> notifications) =>
        notifications
            .Where(resolved =>
                resolved.IsResolved && !notifications.Exists(p => !p.IsResolved && p.AlertId == resolved.AlertId && p.At < resolved.At))
            .Select(resolved => $"resolved notification without a firing notification: {resolved}");

    private static IEnumerable<string> FindUnreportedOutages(RunRecord run, List<NotificationDelivered> notifications)
    {
        var outageStarts = new Dictionary<string, StateObserved>();
        foreach (var observation in run.Entries.OfType<StateObserved>())
        {
            if (observation.State is AvailabilityUnreachable or AvailabilityDown)
            {
                outageStarts.TryAdd(observation.Node, observation);
            }
            else if (outageStarts.Remove(observation.Node, out var outageStart)
                && observation.At - outageStart.At > DeliveryDeadline
                && run.IsHealthy(Fleet.SeedHost, outageStart.At, outageStart.At + DeliveryDeadline)
                && notifications.FindLast(
                    p => p.At <= outageStart.At + DeliveryDeadline && p.Node == observation.Node) is not { IsResolved: false })
            {
                yield return $"no notification within the deadline for outage: {outageStart}";
            }
        }
    }
}
