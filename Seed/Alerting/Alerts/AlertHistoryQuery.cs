using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts;

internal static class AlertHistoryQuery
{
    private const int DefaultLimit = 1_000;
    private const int MaxRenames = 500;

    public static IMessage Execute(AlertsQuery query, AlertSuppressions suppressions)
    {
        if (query.ToMs < query.FromMs)
        {
            return new QueryRefused { Reason = QueryRefusal.BadRange, Text = "invalid time range: end is before start" };
        }

        var scope = new ScopeMatcher(query.Scope);
        var view = new AlertView(suppressions, scope);
        var limit = query.Limit > 0 ? query.Limit : DefaultLimit;
        var ids = query.Id.Split(',').Select(id => suppressions.State.Find(id)?.Id ?? id).ToHashSet(StringComparer.Ordinal);
        var candidates = suppressions.State.ResolvedAlerts.Concat(query.ResolvedOnly ? [] : suppressions.State.OpenAlerts.Values)
            .Where(scope.ContainsAlert)
            .Where(a => query.Id.Length > 0
                ? ids.Contains(a.Id) || a.GroupIds.Any(ids.Contains)
                : a.FiredMs < query.ToMs && (a.ResolvedMs == 0 || a.ResolvedMs >= query.FromMs));
        if (query.ChangedOnly)
        {
            candidates = candidates.Where(a => GetLastChangeMs(a, query.ToMs) >= query.FromMs);
        }

        var names = suppressions.Rules.NodeNames;
        var filter = new AlertFilter(query.Node, query.Filter);
        var matches = view.Filter(candidates.Select(alert => WithCurrentName(alert, names)), filter, query.IgnoreJobOutput)
            .OrderBy(a => query.ChangedOnly ? GetLastChangeMs(a, query.ToMs) : a.FiredMs)
            .ToList();
        var newestFirst = matches.TakeLast(limit).Reverse().Select(view.ToView).ToList();

        // Outputs and reports use a higher limit. They need complete results, and the frame size does not apply within the seed.
        if (limit <= DefaultLimit)
        {
            newestFirst = [.. newestFirst.Take(DeliveryBudget.GetMaxAlerts(newestFirst))];
            DeliveryBudget.RemoveExcessDetails(newestFirst);
        }

        var response = new AlertsResponse { Omitted = matches.Count - newestFirst.Count, Alerts = { Enumerable.Reverse(newestFirst) } };
        response.OperatorEvents.Add(
            view.AuditEntries.Select(d => WithCurrentName(d, names))
                .Where(d => d.Attribution.TimeMs >= query.FromMs && d.Attribution.TimeMs < query.ToMs
                && (query.Id.Length == 0 || (d.AlertId.Length > 0 && ids.Contains(d.AlertId)))
                && (query.Node.Length == 0 || (d.Action is { } a && MatchesNode(query.Node, a.Node, a.NodeId)))));
        if (query.Id.Length == 0)
        {
            var renames = GetRenames(query, names, scope).OrderBy(entry => entry.Attribution.TimeMs).ToList();
            response.OperatorEvents.Add(renames.TakeLast(MaxRenames));
            response.OmittedRenames = Math.Max(0, renames.Count - MaxRenames);
        }

        return response;
    }

    private static IEnumerable<OperatorEvent> GetRenames(AlertsQuery query, AssignedNames names, ScopeMatcher scope) =>
        from node in names.ByNodeId
        where scope.ContainsNode(node.Key) && (query.Node.Length == 0 || MatchesNode(query.Node, node.Value.Name, node.Key))
        from rename in node.Value.Renames
        where rename.TimeMs >= query.FromMs && rename.TimeMs < query.ToMs
        select new OperatorEvent
        {
            Attribution = new Attribution { User = rename.User, TimeMs = rename.TimeMs },
            Description = $"renamed {rename.From} to {rename.To}",
            IsRename = true,
        };

    /// <summary>The texts keep the name that the notifications had.</summary>
    private static AlertInfo WithCurrentName(AlertInfo alert, AssignedNames names) =>
        names.ApplyPendingRename(alert.NodeId, alert.Node) is var name && name != alert.Node ? new AlertInfo(alert) { Node = name } : alert;

    private static OperatorEvent WithCurrentName(OperatorEvent entry, AssignedNames names) =>
        entry.Action is { } action && names.ApplyPendingRename(action.NodeId, action.Node) is var name && name != action.Node
            ? new OperatorEvent(entry) { Action = new ActionRecord(action) { Node = name } }
            : entry;

    private static long GetLastChangeMs(AlertInfo alert, long toMs) =>
        alert.ResolvedMs > 0 && alert.ResolvedMs < toMs ? alert.ResolvedMs : alert.FiredMs;

    private static bool MatchesNode(string nodeFilter, string name, string id) =>
        name.Equals(nodeFilter, StringComparison.OrdinalIgnoreCase) || id == nodeFilter;
}
