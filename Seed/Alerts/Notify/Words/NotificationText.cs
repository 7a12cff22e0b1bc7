using ClusterMonitor.Seed.Alerts.Evaluation;

namespace ClusterMonitor.Seed.Alerts.Notify.Words;

/// <summary>A notification in plain words. All of it is made harmless here, so that channels need only see to their own syntax.</summary>
internal static class NotificationText
{
    public const string TimeFormat = "yyyy-MM-dd HH:mm:ss 'UTC'";
    private const int LongestSubject = 200;
    private const int LongestText = 500;
    private const int LongestName = 80;

    /// <summary>Up to this many alerts are written in detail; more become a list of one line each.</summary>
    private const int InDetail = 5;

    /// <summary>The event in one line: <c>CRITICAL: web-1: /var is 93 % full</c>; of a late message with its time.</summary>
    public static string Subject(Notification notification) =>
        $"{Headword(notification)}: {Title(notification)}{(notification.IsLate ? $" ({Time(notification.At)})" : "")}";

    /// <summary>Whether the subject has all words of the only alert, so that a chat need not repeat them.</summary>
    public static bool SubjectSaysAll(Notification notification) =>
        notification is { LeftOut: 0, Alerts: [var only] } && Title(notification).Contains(TextSanitizer.Line(only.Text), StringComparison.Ordinal);

    /// <summary>The title without the first word of the subject.</summary>
    public static string Title(Notification notification)
    {
        var title = TextSanitizer.Line(notification.Title, LongestSubject);
        var mark = $"{Headword(notification)}: ";
        return title.StartsWith(mark, StringComparison.OrdinalIgnoreCase) ? title[mark.Length..] : title;
    }

    public static string Headword(Notification notification) => notification.Kind switch
    {
        NotificationKind.Firing => Loud(notification.Severity),
        NotificationKind.Resolved => "RESOLVED",
        NotificationKind.Reminder => $"STILL {Loud(notification.Severity)}",
        NotificationKind.Escalation => $"UNANSWERED, {Loud(notification.Severity)}",
        NotificationKind.Report => "REPORT",
        _ => "TEST",
    };

    /// <summary>The whole notification, as mail and chat show it. Lines end with a line feed.</summary>
    public static string Body(Notification notification, int most)
    {
        var text = new StringBuilder();
        foreach (var line in Lines(notification, most))
        {
            text.Append(line).Append('\n');
        }

        foreach (var hint in new[] { Acknowledge(notification), See(notification) }.OfType<string>())
        {
            text.Append('\n').Append(hint).Append('\n');
        }

        return text.ToString();
    }

    /// <summary>One line per alert, few with their attributes, labels and rule below.</summary>
    public static IEnumerable<string> Lines(Notification notification, int most)
    {
        var detailed = notification.Alerts.Length <= InDetail;
        foreach (var alert in notification.Alerts.Take(most))
        {
            yield return AlertLine(alert);
            if (detailed)
            {
                yield return $"  {Footnote(alert)}";
            }
        }

        if (More(notification, most) is { } more)
        {
            yield return more;
        }
    }

    /// <summary>
    /// An alert in one line: <c>web-1: /var is 93 % full (mountpoint=/var)</c>. A text that names the node is not given its name again.
    /// </summary>
    public static string AlertLine(AlertInfo alert)
    {
        var text = TextSanitizer.Line(alert.Text, LongestText);
        var node = Node(alert);
        var attributes = Pairs(alert.Attributes);
        return (node.Length == 0 || text.Contains(node, StringComparison.Ordinal) ? text : $"{node}: {text}")
            + (attributes.Length == 0 ? "" : $" ({attributes})");
    }

    public static string Footnote(AlertInfo alert)
    {
        var labels = Pairs(alert.Labels);
        var since = Time(Common.TimestampFormat.Instant(alert.SinceMs));
        return $"{State(alert)}{(alert.State == AlertState.Resolved ? ", began" : " since")} {since}, "
            + $"rule {TextSanitizer.Line(alert.Rule, LongestName)}, alert {TextSanitizer.Line(alert.Id, LongestName)}"
            + (labels.Length == 0 ? "" : $", {labels}");
    }

    public static string? More(Notification notification, int named)
    {
        var more = notification.LeftOut + Math.Max(0, notification.Alerts.Length - named);
        return more == 0 ? null : $"and {more:N0} more";
    }

    /// <summary>The command that acknowledges all of it, or null when there is nothing to acknowledge.</summary>
    public static string? Command(Notification notification)
    {
        if (notification.Kind is not (NotificationKind.Firing or NotificationKind.Reminder or NotificationKind.Escalation)
            || notification.Id.Length == 0)
        {
            return null;
        }

        return $"Tui ack {TextSanitizer.Line(notification.Id, LongestName)}";
    }

    public static string? Acknowledge(Notification notification) =>
        Command(notification) is { } command ? $"To take it on: {command}" : null;

    public static string? See(Notification notification) => notification.Link.Length == 0 ? null : $"To see it: {notification.Link}";

    /// <summary>For a button or link that leads to the page of its alerts.</summary>
    public static string LinkLabel(Notification notification) =>
        Command(notification) is null ? "See it in the browser" : "See or acknowledge it";

    public static string Node(AlertInfo alert) => alert.NodeId == AlertKey.SeedNode ? "" : TextSanitizer.Line(alert.Node, LongestName);

    /// <summary><c>firing</c>, <c>resolved</c>, …; that of a test message has no state.</summary>
    public static string State(AlertInfo alert) => alert.State == AlertState.Unspecified ? "test" : alert.State.Word();

    public static string Time(DateTimeOffset time) => time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    /// <summary><c>a=b, c=d</c>.</summary>
    public static string Pairs(IEnumerable<KeyValuePair<string, string>> pairs) =>
        TextSanitizer.Line(
            string.Join(", ", pairs
                .OrderBy(p => p.Key, StringComparer.Ordinal)
                .Select(p => $"{TextSanitizer.Line(p.Key, LongestName)}={TextSanitizer.Line(p.Value, LongestName)}")),
            LongestText);

    private static string Loud(Severity severity) => severity.Word().ToUpperInvariant();
}
