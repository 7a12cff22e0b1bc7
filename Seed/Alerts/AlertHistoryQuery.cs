using ClusterMonitor.Seed.Alerts.Grouping;

namespace ClusterMonitor.Seed.Alerts;

internal static class AlertHistoryQuery
{
    private const int DefaultLimit = 1_000;

    public static IMessage Answer(AlertsQuery query, AlertSuppressions situation)
    {
        if (query.ToMs < query.FromMs)
        {
            return new QueryRefused { Reason = QueryRefusal.BadRange, Text = "the range ends before it starts" };
        }

        var book = situation.Book;
        var limit = query.Limit > 0 ? query.Limit : DefaultLimit;
        var found = book.Over.Select(situation.ShowOver).Concat(book.Open.Values.Select(situation.Show))
            .Where(a => query.Id.Length > 0
                ? a.Id == query.Id
                : a.FiredMs < query.ToMs && (a.ResolvedMs == 0 || a.ResolvedMs >= query.FromMs))
            .Where(a => query.Node.Length == 0 || IsOn(query.Node, a.Node, a.NodeId))
            .OrderBy(a => a.FiredMs)
            .ToList();
        var answer = new AlertsAnswer();
        answer.Alerts.Add(found.Skip(found.Count - limit));
        answer.Deeds.Add(
            book.Deeds.Where(d => d.Word.TimeMs >= query.FromMs && d.Word.TimeMs < query.ToMs
                && (query.Id.Length == 0 || d.AlertId == query.Id)
                && (query.Node.Length == 0 || (d.Action is { } a && IsOn(query.Node, a.Node, a.NodeId)))));
        return answer;
    }

    private static bool IsOn(string wanted, string name, string id) =>
        name.Equals(wanted, StringComparison.OrdinalIgnoreCase) || id == wanted;
}
