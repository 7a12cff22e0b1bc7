using ClusterMonitor.Seed.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Applies the size limits of an alert frame.</summary>
internal static class AlertRows
{
    private const int MaxOpenAlerts = 2_000;
    private const int MaxPendingAlerts = 1_000;
    private const int MaxResolvedAlerts = 500;

    /// <summary>Reserved for each category and for the first alert of each node and rule, so that a storm cannot hide them.</summary>
    private const int ReservedRows = 300;

    /// <summary>Returns the alerts to list, and records the number of remaining alerts in the frame.</summary>
    public static List<AlertInfo> Truncate(IEnumerable<AlertInfo> alerts, AlertsFrame frame)
    {
        var byState = alerts.ToLookup(a => a.State is AlertState.Pending or AlertState.Resolved ? a.State : AlertState.Firing);
        List<AlertInfo> rows = [];
        List<AlertInfo> omitted = [];

        // With dozens of receivers, fewer rows fit in a frame. Pending alerts have no deliveries.
        var maxWithDeliveries = DeliveryBudget.GetMaxAlerts(byState[AlertState.Firing].Concat(byState[AlertState.Resolved]));
        var maxResolved = Math.Min(MaxResolvedAlerts, maxWithDeliveries / ((MaxOpenAlerts + MaxResolvedAlerts) / MaxResolvedAlerts));
        var maxOpen = Math.Min(MaxOpenAlerts, maxWithDeliveries - maxResolved);
        Add(Prioritize([.. byState[AlertState.Firing]], maxOpen), maxOpen);
        Add(Prioritize([.. byState[AlertState.Pending]], MaxPendingAlerts), MaxPendingAlerts);
        Add([.. byState[AlertState.Resolved]], maxResolved);
        DeliveryBudget.RemoveExcessDetails(rows);

        foreach (var (group, count) in omitted.CountBy(GetGroup))
        {
            frame.Omitted.Add(new OmittedAlerts(group) { Count = count });
        }

        if (omitted.Count == 0)
        {
            return rows;
        }

        var omittedFiring = AlertListState.WithoutSymptoms([.. omitted, .. rows])
            .Except<AlertInfo>(rows, ReferenceEqualityComparer.Instance)
            .Where(a => AlertListState.IsOpen(a.State) && !AlertTargets.IsCheck(a.NodeId));
        foreach (var node in omittedFiring.GroupBy(a => a.NodeId))
        {
            // Omitted alerts are already sorted by urgency.
            var summary = GetGroup(node.First());
            summary.Count = node.Count();
            frame.OmittedFiringByNode[node.Key] = summary;
        }

        return rows;

        void Add(List<AlertInfo> candidates, int limit)
        {
            rows.AddRange(candidates.Take(limit));
            omitted.AddRange(candidates.Skip(limit));
        }
    }

    private static List<AlertInfo> Prioritize(List<AlertInfo> alerts, int limit)
    {
        if (alerts.Count <= limit)
        {
            return alerts;
        }

        var sorted = alerts.OrderByDescending(a => a.State == AlertState.Firing)
            .ThenBy(AlertListState.GetCategory)
            .ThenByDescending(a => a.Severity)
            .ThenByDescending(a => a.FiredMs)
            .ToList();
        var firstByCategory = sorted.GroupBy(AlertListState.GetCategory).SelectMany(category => category.Take(ReservedRows));
        var firstByNodeAndRule = sorted.DistinctBy(a => (a.NodeId, a.Rule)).Take(ReservedRows);
        return [.. firstByCategory.Concat(firstByNodeAndRule).Concat(sorted).Distinct<AlertInfo>(ReferenceEqualityComparer.Instance)];
    }

    private static OmittedAlerts GetGroup(AlertInfo alert) => new()
    {
        Rule = alert.Rule,
        State = alert.State,
        Severity = alert.Severity,
        Acknowledged = alert.Acknowledged is not null,
        Muted = AlertListState.IsMuted(alert),
        Inhibited = alert.Cause.Length > 0,
    };
}
