namespace ClusterMonitor.Seed.Alerting.Notifications.Formatting;

/// <summary>Converts a notification to the time zone of a receiver, including the measurement time in the text of a stale alert.</summary>
internal static class NotificationTimeConverter
{
    public static Notification Convert(Notification notification, TimeZoneInfo zone)
    {
        if (zone.Id == notification.Zone.Id)
        {
            return notification;
        }

        return notification with
        {
            Zone = zone,
            Title = notification.Alerts is [var single] ? ConvertNote(notification.Title, single) : notification.Title,
            Alerts = [.. notification.Alerts.Select(ConvertAlert)],
        };

        AlertInfo ConvertAlert(AlertInfo alert) =>
            ConvertNote(alert.Text, alert) is var text && text != alert.Text ? new AlertInfo(alert) { Text = text } : alert;

        string ConvertNote(string text, AlertInfo alert)
        {
            if (alert.TextParts is not { MeasuredMs: > 0 } parts)
            {
                return text;
            }

            var time = Client.Formatting.TimestampFormat.ToDateTimeOffset(parts.MeasuredMs);
            return text.Replace(
                NotificationTextFormatter.FormatTime(time, TimeZoneInfo.Utc),
                NotificationTextFormatter.FormatTime(time, zone),
                StringComparison.Ordinal);
        }
    }
}
