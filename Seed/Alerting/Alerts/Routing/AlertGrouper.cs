using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>Assigns firing alerts to groups after the group wait, which starts again after a restart.</summary>
internal sealed class AlertGrouper
{
    private readonly Dictionary<(string GroupKey, string Policy), long> _groupWaitStartMs = [];

    public PlanResult Plan(PlanningContext context)
    {
        var (suppressions, now) = (context.Suppressions, context.Now);
        var result = new PlanResult();
        var groups = new Dictionary<(string GroupKey, string Policy), List<string>>();
        foreach (var alert in context.State.OpenAlerts.Values.Where(suppressions.ShouldNotify))
        {
            foreach (var destination in context.Routes.GetDestinations(alert).Where(d => !IsAlreadyGrouped(alert, d, context)))
            {
                var key = (destination.GroupKey, destination.Policy);
                if (!groups.TryGetValue(key, out var alerts))
                {
                    groups.Add(key, alerts = []);
                }

                alerts.Add(alert.Id);
            }
        }

        foreach (var staleKey in _groupWaitStartMs.Keys.Where(g => !groups.ContainsKey(g)).ToList())
        {
            _groupWaitStartMs.Remove(staleKey);
        }

        if (groups.Count == 0)
        {
            return result;
        }

        var newGroupCount = 0;
        var existingGroups = context.Notifications.Groups.Values.ToLookup(g => g.GroupKey, StringComparer.Ordinal);
        var pendingDueTimes = suppressions.PendingAlerts
            .Where(p => p.DueMs <= now.MonotonicMs + suppressions.Rules.Grouping.MaxPendingWaitMs)
            .SelectMany(p => AlertRouter.GetDestinations(p.Alert, suppressions.CurrentRules).Select(d => (d.GroupKey, d.Policy, p.DueMs)))
            .ToLookup(p => (p.GroupKey, p.Policy), p => p.DueMs);
        foreach (var (key, alerts) in groups)
        {
            _groupWaitStartMs.TryAdd(key, now.MonotonicMs);
            var flushAtMs = GetFlushTimeMs(pendingDueTimes[key], _groupWaitStartMs[key], suppressions);
            if (now.MonotonicMs < flushAtMs)
            {
                result.ScheduleRunAt(flushAtMs);
                continue;
            }

            _groupWaitStartMs.Remove(key);
            var candidates = existingGroups[key.GroupKey].Where(alertGroup => HasPolicy(alertGroup, key.Policy, context));
            var joined = new AlertsGrouped
            {
                Id = FindJoinableGroup(candidates, context)
                    ?? $"i{context.Ids.Next(context.State.LastGroupNumber, skipped: newGroupCount++)}",
                Group = key.GroupKey,
                TimeMs = now.WallMs,
            };
            joined.Alerts.Add(alerts);
            result.Events.Add(new GroupExtended(joined));
        }

        return result;
    }

    /// <summary>
    /// Returns the time at which a group is flushed. The flush is delayed if pending alerts in the same group are about to fire.
    /// </summary>
    private static long GetFlushTimeMs(IEnumerable<long> pendingDueTimes, long waitStartMs, AlertSuppressions suppressions)
    {
        var grouping = suppressions.Rules.Grouping;
        var flushAtMs = waitStartMs + grouping.WaitMs;
        foreach (var dueMs in pendingDueTimes)
        {
            // Add a margin because the pending alert only fires on the next tick.
            var due = Math.Min(dueMs + grouping.WaitMs, waitStartMs + Math.Max(grouping.WaitMs, grouping.MaxPendingWaitMs));
            if (due > flushAtMs && dueMs <= waitStartMs + grouping.MaxPendingWaitMs)
            {
                flushAtMs = due;
            }
        }

        return flushAtMs;
    }

    /// <summary>Returns the ID of the newest joinable alert group, or null if there is none.</summary>
    private static string? FindJoinableGroup(IEnumerable<AlertGroup> groups, PlanningContext context)
    {
        return groups.Where(IsJoinable).MaxBy(alertGroup => alertGroup.OpenedMonotonicMs)?.Id;

        // On-call services do not page for alerts that are added to an acknowledged incident.
        bool IsJoinable(AlertGroup alertGroup) =>
            (alertGroup.AnnouncedMonotonicMs is not { } last || context.Now.MonotonicMs - last < context.Rules.Grouping.IntervalMs)
            && context.GetOpenAlerts(alertGroup) is { Count: > 0 } open
            && open.TrueForAll(alert => alert.Acknowledged is null);
    }

    private static bool HasPolicy(AlertGroup alertGroup, string policy, PlanningContext context) =>
        context.GetOpenAlerts(alertGroup).TrueForAll(alert => context.Routes.FindDestination(alert, alertGroup)?.Policy == policy);

    private static bool IsAlreadyGrouped(AlertInfo alert, Destination destination, PlanningContext context) =>
        context.Notifications.GetGroups(alert.Id).Any(alertGroup =>
            context.Routes.FindDestination(alert, alertGroup)?.GroupKey == destination.GroupKey
            || destination.Steps[0].Receivers.Any(receiver => alertGroup.IsAddressedTo(receiver, alert.Id)));
}
