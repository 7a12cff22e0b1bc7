namespace ClusterMonitor.Seed.Alerting.Notifications.Formatting;

/// <summary>Formats notifications as plain text. The text is sanitized here, so channels only need to escape their own markup.</summary>
internal static class NotificationTextFormatter
{
    private const int MaxSubjectLength = 200;
    private const int MaxTextLength = 500;
    private const int MaxNameLength = 80;

    /// <summary>The maximum number of alerts for which details are shown. Larger notifications list one line per alert.</summary>
    private const int MaxDetailedAlerts = 5;

    private static readonly TimeSpan MaxCurrentChangesAge = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Formats a one-line summary such as <c>CRITICAL: web-1: /var is 93% full</c>. Delayed notifications include the event time.
    /// </summary>
    public static string FormatSubject(Notification notification) =>
        $"{FormatPrefix(notification)}: {FormatTitle(notification)}"
            + (notification.IsDelayed ? $" ({FormatTime(notification.Timestamp, notification.Zone)})" : "");

    /// <summary>Returns true if the notification has a single alert and the subject already identifies it.</summary>
    public static bool SubjectContainsAlertText(Notification notification) =>
        notification is { TruncatedAlertCount: 0, Alerts: [var alert] }
            && notification.Qualifiers.GetValueOrDefault(alert.Id) is not { IsRequired: true }
            && FormatTitle(notification).Contains(TextSanitizer.ToSingleLine(alert.Text), StringComparison.Ordinal);

    /// <summary>Returns the title without the severity or status prefix.</summary>
    public static string FormatTitle(Notification notification)
    {
        var title = TextSanitizer.ToSingleLine(notification.Title, MaxSubjectLength);

        // An escalation that was queued by an earlier release keeps its stored title.
        var legacyPrefix = $"unanswered, {FormatSeverity(notification.Severity)}: ";
        var prefix = notification.Kind == NotificationKind.Escalation && title.StartsWith(legacyPrefix, StringComparison.OrdinalIgnoreCase)
            ? legacyPrefix
            : $"{FormatPrefix(notification)}: ";
        var text = title.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) ? title[prefix.Length..] : title;
        return text + FormatDuration(notification);
    }

    /// <summary>Returns the duration suffix for a resolved alert, or an empty string for other notifications.</summary>
    public static string FormatDuration(Notification notification)
    {
        if (notification.Kind != NotificationKind.Resolved || notification.Alerts.Max(AlertFormatter.GetDurationMs) is not { } longestMs)
        {
            return "";
        }

        return FormatDuration(longestMs, isUpperBound: notification.Alerts is not [{ IsEndUnobserved: false }]);
    }

    private static string FormatDuration(long durationMs, bool isUpperBound) =>
        $" (lasted {(isUpperBound ? "up to " : "")}{Durations.Format(durationMs)})";

    public static string FormatPrefix(Notification notification) => notification.Kind switch
    {
        NotificationKind.Firing => FormatSeverity(notification.Severity),
        NotificationKind.Resolved => "RESOLVED",
        NotificationKind.Reminder => $"STILL {FormatSeverity(notification.Severity)}",
        NotificationKind.Escalation => $"UNACKNOWLEDGED {FormatSeverity(notification.Severity)}",
        NotificationKind.Report => "REPORT",
        NotificationKind.Acknowledged => "ACKNOWLEDGED",
        _ => "TEST",
    };

    /// <summary>Formats the notification body for email and chat. Each line ends with a line feed.</summary>
    public static string FormatBody(Notification notification, int maxAlerts)
    {
        var text = new StringBuilder();
        foreach (var line in FormatLines(notification, maxAlerts))
        {
            text.Append(line).Append('\n');
        }

        if (FormatChanges(notification) is [_, ..] changes)
        {
            text.Append('\n').AppendJoin("\n  ", changes).Append('\n');
        }

        foreach (var hint in new[] { FormatAcknowledgeHint(notification), FormatLinkLine(notification) }.OfType<string>())
        {
            text.Append('\n').Append(hint).Append('\n');
        }

        return text.ToString();
    }

    /// <summary>
    /// Returns one line per alert. For small notifications, each alert is followed by a line with its state, rule and labels.
    /// </summary>
    public static IEnumerable<string> FormatLines(Notification notification, int maxAlerts)
    {
        var includeDetails = notification.Alerts.Length <= MaxDetailedAlerts;
        foreach (var alert in notification.Alerts.Take(maxAlerts))
        {
            yield return FormatAlertLine(notification, alert);
            if (includeDetails)
            {
                yield return $"  {FormatAlertDetails(alert, notification.Zone)}";
            }
        }

        if (FormatOmittedCount(notification, maxAlerts) is { } overflowLine)
        {
            yield return overflowLine;
        }
    }

    /// <summary>Returns <see cref="FormatAlertText"/>, followed by the duration if the alert is resolved.</summary>
    public static string FormatAlertLine(Notification notification, AlertInfo alert) =>
        FormatAlertText(notification, alert)
            + (AlertFormatter.GetDurationMs(alert) is { } durationMs ? FormatDuration(durationMs, alert.IsEndUnobserved) : "");

    /// <summary>
    /// Formats an alert as one line, such as <c>web-1: disk is full (mountpoint=/var)</c>. The node is added only if the alert text
    /// does not name it.
    /// </summary>
    public static string FormatAlertText(Notification notification, AlertInfo alert)
    {
        var text = TextSanitizer.ToSingleLine(alert.Text, MaxTextLength);
        var node = FormatDisplayName(alert);
        return (node.Length == 0 || text.Contains(node, StringComparison.Ordinal) ? text : $"{node}: {text}")
            + (notification.Qualifiers.TryGetValue(alert.Id, out var qualifier) ? $" ({qualifier.Text})" : "");
    }

    public static string FormatAlertDetails(AlertInfo alert, TimeZoneInfo zone)
    {
        var labels = FormatPairs(alert.Labels);
        return $"{FormatState(alert)}{FormatPeriod(alert, zone)}, "
            + $"rule {TextSanitizer.ToSingleLine(alert.Rule, MaxNameLength)}, alert {TextSanitizer.ToSingleLine(alert.Id, MaxNameLength)}"
            + (labels.Length == 0 ? "" : $", {labels}");
    }

    /// <summary>Returns a heading followed by one line per change, or an empty array if the notification has no changes.</summary>
    public static string[] FormatChanges(Notification notification)
    {
        if (notification.Changes is not { } changes)
        {
            return [];
        }

        // The summary is computed when the alert fires. Reminders, escalations and postponed notifications repeat it.
        var time = Client.Formatting.TimestampFormat.ToDateTimeOffset(changes.ToMs);
        var suffix = changes.ToMs > 0 && notification.Timestamp - time >= MaxCurrentChangesAge
            ? $" before {FormatTime(time, notification.Zone)}"
            : "";
        return
        [
            $"What changed on {TextSanitizer.ToSingleLine(changes.Node, MaxNameLength)}{suffix}:",
            .. changes.Summary.Select(line => TextSanitizer.ToSingleLine(line, MaxSubjectLength)),
        ];
    }

    public static string? FormatOmittedCount(Notification notification, int listedCount)
    {
        var omittedCount = notification.TruncatedAlertCount + Math.Max(0, notification.Alerts.Length - listedCount);
        return omittedCount == 0 ? null : $"and {omittedCount:N0} more";
    }

    /// <summary>Returns the command that acknowledges all alerts in the notification, or null if there is nothing to acknowledge.</summary>
    public static string? FormatAcknowledgeCommand(Notification notification)
    {
        if (notification.Kind is not (NotificationKind.Firing or NotificationKind.Reminder or NotificationKind.Escalation)
            || notification.Id.Length == 0)
        {
            return null;
        }

        var id = notification.AcknowledgmentId.Length > 0 ? notification.AcknowledgmentId : notification.Id;
        return $"clustermonitor alert ack {ShellQuoting.QuoteIfNeeded(TextSanitizer.ToSingleLine(id, MaxNameLength))}";
    }

    public static string? FormatAcknowledgeHint(Notification notification) =>
        FormatAcknowledgeCommand(notification) is { } command ? $"Acknowledge: {command}" : null;

    public static string? FormatLinkLine(Notification notification) =>
        notification.Link.Length == 0 ? null : $"Details: {notification.Link}";

    /// <summary>Returns the label for a button or link that opens the alerts in the web UI.</summary>
    public static string GetLinkLabel(Notification notification) =>
        FormatAcknowledgeCommand(notification) is null ? "View in browser" : "View or acknowledge";

    public static string FormatNodeName(AlertInfo alert) =>
        alert.NodeId == AlertKey.SeedNode ? "" : TextSanitizer.ToSingleLine(alert.Node, MaxNameLength);

    public static string FormatDisplayName(AlertInfo alert) =>
        alert.CheckTitle.Length > 0 ? TextSanitizer.ToSingleLine(alert.CheckTitle, MaxSubjectLength) : FormatNodeName(alert);

    /// <summary>Returns the state name, such as <c>firing</c> or <c>resolved</c>, or <c>test</c> for a test notification.</summary>
    public static string FormatState(AlertInfo alert) => alert.State == AlertState.Unspecified ? "test" : alert.State.ToName();

    public static string FormatTime(DateTimeOffset time, TimeZoneInfo zone) =>
        string.Create(CultureInfo.InvariantCulture, $"{TimeZoneInfo.ConvertTime(time, zone):yyyy-MM-dd HH:mm:ss} {zone.Id}");

    /// <summary>Formats key-value pairs as <c>a=b, c=d</c>, sorted by key.</summary>
    public static string FormatPairs(IEnumerable<KeyValuePair<string, string>> pairs) =>
        TextSanitizer.ToSingleLine(
            string.Join(", ", pairs
                .OrderBy(p => p.Key, StringComparer.Ordinal)
                .Select(p => $"{TextSanitizer.ToSingleLine(p.Key, MaxNameLength)}={TextSanitizer.ToSingleLine(p.Value, MaxNameLength)}")),
            MaxTextLength);

    /// <summary>The end is the time when the condition cleared, which precedes the notification by the rule's resolve delay.</summary>
    private static string FormatPeriod(AlertInfo alert, TimeZoneInfo zone)
    {
        var start = Client.Formatting.TimestampFormat.ToDateTimeOffset(alert.SinceMs);
        if (AlertFormatter.GetDurationMs(alert) is { } durationMs)
        {
            var end = FormatTime(start.AddMilliseconds(durationMs), zone);
            return $", started {FormatTime(start, zone)}, {(alert.IsEndUnobserved ? "ended by" : "ended")} {end}";
        }

        return $"{(alert.State == AlertState.Resolved ? ", started" : " since")} {FormatTime(start, zone)}";
    }

    private static string FormatSeverity(Severity severity) => severity.ToName().ToUpperInvariant();
}
