using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>Composes the text of an open alert. The result is stored too, because clients read only the text.</summary>
internal static class AlertTextComposer
{
    public static string Compose(AlertTextParts parts)
    {
        string[] notes =
        [
            parts.Recovering ? "recovering" : "",
            FormatMeasurementTime(parts),
            parts.FlappingNote,
            parts.RemediationNote,
        ];
        return parts.Summary + string.Concat(notes.Where(note => note.Length > 0).Select(note => $" ({note})"));
    }

    /// <summary>Returns null if release 0.3.0 or earlier wrote the stored text, because it did not update the parts.</summary>
    public static AlertTextParts? GetParts(AlertInfo alert) => alert.TextParts is { } parts && Compose(parts) == alert.Text ? parts : null;

    /// <summary>Returns the parts for a current value, with the notes of the alert.</summary>
    public static AlertTextParts WithSummary(AlertInfo alert, string summary, bool isRecovering = false) =>
        new(GetParts(alert) ?? new AlertTextParts())
        {
            Summary = summary,
            Recovering = isRecovering,
            MeasuredMs = 0,
            IsMeasuredLowerBound = false,
        };

    /// <summary>Returns the text for a notification. A value that is back to normal would not explain why the alert fired.</summary>
    public static string ComposeForNotification(AlertInfo alert)
    {
        var text = GetParts(alert) is { Recovering: true } parts
            ? Compose(new AlertTextParts { Summary = alert.FiredText, Recovering = true, RemediationNote = parts.RemediationNote })
            : alert.Text;

        // Earlier notifications about the alert had that name.
        return alert.FormerNode.Length > 0 ? $"{text} (formerly {alert.FormerNode})" : text;
    }

    private static string FormatMeasurementTime(AlertTextParts parts) => parts.MeasuredMs > 0
        ? $"as of {TimestampFormat.Format(parts.MeasuredMs)} UTC{(parts.IsMeasuredLowerBound ? " or later" : "")}"
        : "";

    /// <summary>Also changes the alert's texts, because they are not rendered again while its node reports no data.</summary>
    public static void SetNodeName(AlertInfo alert, string name)
    {
        var previous = new Regex($@"(?<![\w.-]){Regex.Escape(alert.Node)}(?![\w-]|\.\w)", RegexOptions.CultureInvariant);
        var firedAs = alert.FormerNode.Length > 0 ? alert.FormerNode : alert.Node;
        alert.FormerNode = firedAs == name ? "" : firedAs;
        alert.Node = name;
        alert.Text = previous.Replace(alert.Text, name, count: 1);
        alert.FiredText = previous.Replace(alert.FiredText, name, count: 1);
        alert.TextParts?.Summary = previous.Replace(alert.TextParts.Summary, name, count: 1);
    }
}
