using ClusterMonitor.Seed.Alerts.Routing;

namespace ClusterMonitor.Seed.Alerts;

internal static class AlertHistoryQuery
{
    private const int DefaultLimit = 1_000;

    public static IMessage Execute(AlertsQuery query, AlertSuppressions suppressions)
    {
        if (query.ToMs < query.FromMs)
        {
            return new QueryRefused { Reason = QueryRefusal.BadRange, Text = "invalid time range: end is before start" };
        }

        var view = new AlertView(suppressions, new ScopeMatcher(query.Scope));
        var limit = query.Limit > 0 ? query.Limit : DefaultLimit;
        var matches = view.ResolvedAlerts.Concat(view.OpenAlerts)
            .Where(a => query.Id.Length > 0
                ? a.Id == query.Id
                : a.FiredMs < query.ToMs && (a.ResolvedMs == 0 || a.ResolvedMs >= query.FromMs))
            .Where(a => query.Node.Length == 0 || MatchesNode(query.Node, a.Node, a.NodeId))
            .OrderBy(a => a.FiredMs)
            .ToList();
        var response = new AlertsAnswer();
        response.Alerts.Add(matches.Skip(matches.Count - limit));
        response.Deeds.Add(
            view.AuditEntries.Where(d => d.Word.TimeMs >= query.FromMs && d.Word.TimeMs < query.ToMs
                && (query.Id.Length == 0 || d.AlertId == query.Id)
                && (query.Node.Length == 0 || (d.Action is { } a && MatchesNode(query.Node, a.Node, a.NodeId)))));
        return response;
    }

    private static bool MatchesNode(string nodeFilter, string name, string id) =>
        name.Equals(nodeFilter, StringComparison.OrdinalIgnoreCase) || id == nodeFilter;
}
