namespace ClusterMonitor.Seed.Alerting.Notifications.Formatting;

/// <summary>
/// Renders a notification as HTML for email clients. The output uses only tables and inline styles, contains no scripts or images, and
/// links only to the seed. All text is HTML-encoded.
/// </summary>
internal static class NotificationHtmlRenderer
{
    public static string Render(Notification notification, int maxAlerts)
    {
        var html = new StringBuilder();
        html.Append("<!DOCTYPE html>\n<html><head><meta charset=\"utf-8\"></head>\n<body style=\"font-family:sans-serif;color:#222\">\n");
        html.Append("<p style=\"border-left:6px solid ").Append(GetColor(notification)).Append(";padding:6px 10px;font-size:115%\"><b>")
            .Append(Encode(NotificationTextFormatter.FormatPrefix(notification))).Append("</b> ")
            .Append(EncodeWithCode(NotificationTextFormatter.FormatTitle(notification)))
            .Append("<br><span style=\"font-size:85%\">")
            .Append(Encode(NotificationTextFormatter.FormatTime(notification.Timestamp, notification.Zone)))
            .Append("</span></p>\n");
        html.Append("<table cellpadding=\"4\" style=\"border-collapse:collapse;font-size:95%\">\n");
        foreach (var alert in notification.Alerts.Take(maxAlerts))
        {
            html.Append("<tr style=\"border-top:1px solid #ddd;vertical-align:top\"><td><b>")
                .Append(Encode(NotificationTextFormatter.FormatDisplayName(alert)))
                .Append("</b></td><td>").Append(EncodeWithCode(NotificationTextFormatter.FormatAlertLine(notification, alert)))
                .Append("<br><span style=\"color:#777;font-size:85%\">")
                .Append(Encode(NotificationTextFormatter.FormatAlertDetails(alert, notification.Zone)))
                .Append("</span></td></tr>\n");
        }

        html.Append("</table>\n");
        if (NotificationTextFormatter.FormatChanges(notification) is [_, ..] changes)
        {
            html.Append("<p>").AppendJoin("<br>&bull; ", changes.Select(Encode)).Append("</p>\n");
        }

        foreach (var line in new[]
        {
            NotificationTextFormatter.FormatOmittedCount(notification, maxAlerts),
            NotificationTextFormatter.FormatAcknowledgeHint(notification),
        }.OfType<string>())
        {
            html.Append("<p>").Append(Encode(line)).Append("</p>\n");
        }

        if (notification.Link.Length > 0)
        {
            html.Append("<p><a href=\"").Append(Encode(notification.Link)).Append("\">View in browser</a></p>\n");
        }

        return html.Append("</body></html>\n").ToString();
    }

    private static string Encode(string text) => WebUtility.HtmlEncode(text);

    private static string EncodeWithCode(string text) =>
        CodeSpans.Format(text, Encode, code => $"<code style=\"white-space:pre-wrap\">{Encode(code)}</code>");

    private static string GetColor(Notification notification) =>
        notification.Kind == NotificationKind.Resolved ? "#2a8f3c" : notification.Severity switch
        {
            Severity.Critical => "#c0261c",
            Severity.Warning => "#d08a00",
            _ => "#3a6ea5",
        };
}
