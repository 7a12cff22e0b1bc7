using System.Security.Cryptography;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

internal static class NotificationBuilder
{
    private const int MaxListedNodes = 3;

    /// <summary>Keeps a link within Pushover's limit of 512 characters.</summary>
    private const int MaxLinkedAlerts = 40;

    private const string MissedNote = " (not delivered earlier)";

    /// <summary>Returns a one-line title: the alert text for a single alert, or a summary of the rules and nodes for a group.</summary>
    public static string FormatTitle(NotificationKind kind, Severity severity, IReadOnlyList<AlertInfo> alerts)
    {
        var prefix = kind switch
        {
            NotificationKind.Resolved => "resolved",
            NotificationKind.Acknowledged => "acknowledged",
            NotificationKind.Reminder => "still " + severity.ToName(),
            NotificationKind.Escalation => "unacknowledged " + severity.ToName(),
            _ => severity.ToName(),
        };
        if (alerts is [var single])
        {
            return $"{prefix}: {AlertTextComposer.ComposeForNotification(single)}";
        }

        if (alerts.FirstOrDefault(a => a.SeedImpairment.Length > 0) is { } affected)
        {
            prefix += $": {affected.SeedImpairment}";
        }

        // Workload names do not identify the cluster.
        if (alerts.Count > 0 && alerts.All(a => KubernetesObjects.GetName(a) is not null && a.Node == alerts[0].Node))
        {
            prefix += $": {alerts[0].Node}";
        }

        var rules = alerts.Select(a => a.Rule).Distinct(StringComparer.Ordinal).ToList();
        var nodes = alerts.Select(AlertTargets.GetTitle).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        var nodeList = string.Join(", ", nodes.Take(MaxListedNodes))
            + (nodes.Count > MaxListedNodes ? $" and {nodes.Count - MaxListedNodes} more" : "");
        var summary = rules is [var rule] ? rule : $"{alerts.Count} alerts";
        var isFiring = kind is not (NotificationKind.Resolved or NotificationKind.Acknowledged);
        var firingCount = isFiring && rules.Count == 1 ? $" ({alerts.Count} firing)" : "";
        return nodes.Count == 1
            ? $"{prefix}: {summary} on {nodeList}{firingCount}"
            : $"{prefix}: {summary} on {FormatSubjectCounts(alerts)}: {nodeList}";
    }

    /// <summary>Returns the title of a notification about an alert group from the current state of its alerts.</summary>
    public static string FormatTitle(NotificationPlanned planned, AlertsState state)
    {
        var alerts = planned.Alerts.Select(state.Find).OfType<AlertInfo>().ToList();
        if (alerts.Count == 0)
        {
            // The alerts have expired from the history.
            return planned.Title.Length > 0 ? planned.Title : $"resolved: alert group {planned.GroupId}";
        }

        var title = FormatTitle(planned.GetKind(), planned.Severity, alerts) + (planned.IsMissed ? MissedNote : "");
        if (planned.IsPartial && state.Notifications.FindRecord(planned)?.AlertIds.Count(state.OpenAlerts.ContainsKey) is > 0 and var count)
        {
            title += $" ({Quantity.FormatCount(count, "other alert")} still open)";
        }

        return title;
    }

    /// <summary>Returns the alerts of notifications, most important first.</summary>
    public static List<AlertInfo> GetAlerts(IEnumerable<NotificationPlanned> notifications, AlertsState state) =>
    [
        .. notifications.SelectMany(planned => planned.Alerts)
            .Distinct()
            .Select(state.Find)
            .OfType<AlertInfo>()
            .OrderByDescending(a => a.Severity)
            .ThenBy(a => a.Node, StringComparer.Ordinal)
            .ThenBy(a => a.Instance, StringComparer.Ordinal),
    ];

    /// <summary>Builds the notification of one attempt. Several notifications about missed alerts are merged into a summary.</summary>
    /// <param name="externalUrl">The base URL of the web UI with a trailing slash, or an empty string if not configured.</param>
    public static Notification Build(List<NotificationPlanned> parts, AlertsState state, string externalUrl) =>
        Build(parts is [var single] ? single : Merge(parts, state), state, externalUrl);

    /// <summary>Builds the complete notification from the current state of its alerts.</summary>
    /// <param name="externalUrl">The base URL of the web UI with a trailing slash, or an empty string if not configured.</param>
    public static Notification Build(NotificationPlanned planned, AlertsState state, string externalUrl = "")
    {
        var alerts = GetAlerts([planned], state);
        var isGrouped = planned.GroupId.Length > 0;
        var record = state.Notifications.FindRecord(planned);
        var listed = GetListedAlerts(planned, alerts, state);
        var qualifiers = AlertQualifiers.Create([.. listed.Select(entry => entry.Alert).DistinctBy(a => a.Id)], state.OpenAlerts.Values);
        var notification = new Notification(
            planned.Key,
            planned.Receiver,
            planned.GetKind(),
            planned.Severity,
            isGrouped ? FormatTitle(planned, state) : planned.Title,
            [.. listed.Select(e => new AlertInfo(e.Alert) { Id = e.Id, Text = AlertTextComposer.ComposeForNotification(e.Alert) })],
            TimestampFormat.ToDateTimeOffset(planned.TimeMs))
        {
            Recipient = planned.Recipient,
            TruncatedAlertCount = Math.Max(0, alerts.Count - Notification.MaxAlerts),
            Qualifiers = listed.Where(e => qualifiers.ContainsKey(e.Alert.Id)).ToDictionary(e => e.Id, e => qualifiers[e.Alert.Id]),
            GroupId = planned.GroupId,
            AcknowledgmentId = isGrouped && alerts.Count > 1 ? AcknowledgmentTarget.Format(planned.GroupId, planned.Alerts) : "",
            IsPartial = planned.IsPartial,
            Reopens = planned.AnnouncesOpenAlerts() && record is { IsAcknowledged: true },
            FirstMessageId = record?.FirstMessageId ?? planned.FirstMessage,
            PreviousSeverities = [.. planned.EarlierSeverities],
        };
        return externalUrl.Length == 0 ? notification : notification with { Link = externalUrl + GetLinkPath(notification) };
    }

    /// <summary>
    /// Pairs each alert with the ID that the recipients of the group know. If two seeds have announced it to the same group with different
    /// IDs, its recovery lists it once for each.
    /// </summary>
    private static List<(string Id, AlertInfo Alert)> GetListedAlerts(
        NotificationPlanned planned, List<AlertInfo> alerts, AlertsState state)
    {
        var announcedIds = state.Notifications.Groups.GetValueOrDefault(planned.GroupId)?.GetAnnouncedIds();
        var maxIds = planned.GetKind() == NotificationKind.Resolved ? int.MaxValue : 1;
        return
        [
            .. from alert in alerts.Take(Notification.MaxAlerts)
               from id in (announcedIds?[alert.Id] ?? []).DefaultIfEmpty(alert.Id).Take(maxIds)
               select (id, alert),
        ];
    }

    /// <summary>A summary of resolved alerts belongs to no group, so its link lists the alerts.</summary>
    private static string GetLinkPath(Notification notification) => notification switch
    {
        { GroupId: "", Alerts.Length: > MaxLinkedAlerts } => "alerts?state=resolved",
        { GroupId: "", Alerts.Length: > 1 } => $"alerts?id={string.Join(',', notification.Alerts.Select(alert => alert.Id))}",
        _ => $"alerts?id={Uri.EscapeDataString(notification.Id)}",
    };

    /// <summary>Merges notifications into a summary. Its key is derived from their keys, so that it is stable across retries.</summary>
    private static NotificationPlanned Merge(List<NotificationPlanned> parts, AlertsState state)
    {
        var alerts = GetAlerts(parts, state);
        var severity = parts.Max(part => part.Severity);
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', parts.Select(part => part.Key).Order(StringComparer.Ordinal))));
        return new NotificationPlanned
        {
            Key = $"missed-{Convert.ToHexStringLower(hash, 0, 8)}/{parts[0].Receiver}/1",
            Receiver = parts[0].Receiver,
            Recipient = parts[0].Recipient,
            Kind = (int)NotificationKind.Resolved,
            TimeMs = parts.Max(part => part.TimeMs),
            Severity = severity,
            Title = FormatTitle(NotificationKind.Resolved, severity, alerts) + MissedNote,
            Alerts = { alerts.Select(alert => alert.Id) },
        };
    }

    /// <summary>Returns text such as "2 nodes" or "1 node and 3 checks". Devices count as nodes.</summary>
    private static string FormatSubjectCounts(IReadOnlyList<AlertInfo> alerts) => string.Join(
        " and ",
        alerts.Select(a => (Title: AlertTargets.GetTitle(a), Noun: GetSubjectNoun(a)))
            .Distinct()
            .CountBy(subject => subject.Noun)
            .OrderByDescending(count => count.Key, StringComparer.Ordinal)
            .Select(count => Quantity.FormatCount(count.Value, count.Key)));

    private static string GetSubjectNoun(AlertInfo alert)
    {
        if (alert.CheckTitle.Length > 0 || alert.NodeId.StartsWith(AlertSubject.CheckPrefix, StringComparison.Ordinal))
        {
            return "check";
        }

        return KubernetesObjects.IsMetric(alert.Metric) && alert.Attributes.ContainsKey("workload") ? "workload" : "node";
    }
}
