using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Alerts.Grouping;

internal static class NotificationBuilder
{
    private const int NamedNodes = 3;

    /// <summary>One line: an alert's own words, or how many of which rule on which nodes.</summary>
    public static string Title(NotificationKind kind, Severity severity, IReadOnlyList<AlertInfo> alerts)
    {
        var mark = kind switch
        {
            NotificationKind.Resolved => "resolved",
            NotificationKind.Reminder => "still " + severity.Word(),
            NotificationKind.Escalation => "unanswered, " + severity.Word(),
            _ => severity.Word(),
        };
        if (alerts is [var only])
        {
            return $"{mark}: {only.Text}";
        }

        var rules = alerts.Select(a => a.Rule).Distinct(StringComparer.Ordinal).ToList();
        var nodes = alerts.Select(a => a.Node).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        var named = string.Join(", ", nodes.Take(NamedNodes))
            + (nodes.Count > NamedNodes ? $" and {nodes.Count - NamedNodes} more" : "");
        var what = rules is [var rule] ? rule : $"{alerts.Count} alerts";
        if (kind == NotificationKind.Resolved)
        {
            what = rules is [var one] ? $"{one} is over" : $"{alerts.Count} alerts are over";
        }

        var things = alerts.All(a => a.NodeId.StartsWith(AlertSubject.ServicePrefix, StringComparison.Ordinal)) ? "services" : "nodes";
        return nodes.Count == 1
            ? $"{mark}: {what}{(kind == NotificationKind.Resolved ? "" : $": {alerts.Count}")} on {named}"
            : $"{mark}: {what} on {nodes.Count} {things}: {named}";
    }

    /// <summary>The notification with everything that a channel may use. The state of its alerts is the current one.</summary>
    /// <param name="pages">Address of the seed's web pages, which ends with a slash; empty: not known.</param>
    public static Notification Write(PagePlanned planned, AlertsState book, string pages = "")
    {
        var alerts = planned.Alerts
            .Select(book.Find)
            .OfType<AlertInfo>()
            .OrderByDescending(a => a.Severity)
            .ThenBy(a => a.Node, StringComparer.Ordinal)
            .ThenBy(a => a.Instance, StringComparer.Ordinal)
            .ToList();
        var notification = new Notification(
            planned.Key,
            planned.Receiver,
            (NotificationKind)planned.Kind,
            planned.Severity,
            planned.Title,
            [.. alerts.Take(Notification.MostAlerts)],
            TimestampFormat.Instant(planned.TimeMs))
        {
            LeftOut = Math.Max(0, alerts.Count - Notification.MostAlerts),
            Incident = planned.Incident,
            FirstMessage = planned.FirstMessage,
            EarlierSeverities = [.. planned.EarlierSeverities],
        };
        return pages.Length == 0
            ? notification
            : notification with { Link = $"{pages}alerts?id={Uri.EscapeDataString(notification.Id)}" };
    }
}
