namespace ClusterMonitor.Seed.Alerts.Notify.Words;

/// <summary>
/// A notification as a text of limited length: the subject, as many alerts as fit in a line each, the number of the others, and how to
/// acknowledge them.
/// </summary>
internal static class ChatText
{
    private const int MostNamed = 45;

    /// <summary>For the line that counts the others.</summary>
    private const int RoomForMore = 24;

    /// <param name="most">UTF-16 units of the whole text.</param>
    /// <param name="encode">Takes the service's syntax out of a line; null: it has none.</param>
    /// <param name="bold">Stands on both sides of the subject.</param>
    public static string Of(Notification notification, int most, Func<string, string>? encode = null, string bold = "")
    {
        encode ??= line => line;
        var subject = $"{bold}{encode(NotificationText.Subject(notification))}{bold}";
        return subject + Below(notification, most - subject.Length, encode, NotificationText.SubjectSaysAll(notification) ? 1 : 0);
    }

    /// <summary>The same for services that show the subject as a title; never empty.</summary>
    public static string WithoutSubject(Notification notification, int most) =>
        Below(notification, most, line => line, named: 0) is { Length: > 0 } text ? text[1..] : NotificationText.Title(notification);

    private static string Below(Notification notification, int most, Func<string, string> encode, int named)
    {
        var end = NotificationText.Acknowledge(notification) is { } acknowledge ? $"\n{encode(acknowledge)}" : "";

        // Chats make a link of it as it is. Escaped signs would break it.
        end += NotificationText.See(notification) is { } see ? $"\n{see}" : "";
        var text = new StringBuilder();
        foreach (var alert in notification.Alerts.Skip(named).Take(MostNamed))
        {
            var line = encode(TextSanitizer.Short(NotificationText.AlertLine(alert), most / 4));
            if (text.Length + line.Length + end.Length + RoomForMore > most)
            {
                break;
            }

            text.Append("\n• ").Append(line);
            named++;
        }

        return text.Append(NotificationText.More(notification, named) is { } more ? $"\n{encode(more)}" : "").Append(end).ToString();
    }
}
