namespace ClusterMonitor.Tui.Views.Alerts;

internal static class AlertText
{
    /// <summary>Returns the alert text without the node name prefix, for views that show the node separately.</summary>
    public static string GetSummary(AlertInfo alert)
    {
        var text = GetText(alert);
        return text.StartsWith(alert.Node, StringComparison.Ordinal) && text.AsSpan(alert.Node.Length).StartsWith(": ")
            ? text[(alert.Node.Length + 2)..]
            : text;
    }

    /// <summary>
    /// Returns the alert text for display. For alerts without a metric, the text can include a node state reason that becomes stale.
    /// </summary>
    public static string GetText(AlertInfo alert) => alert is { Metric.Length: 0, State: not AlertState.Resolved }
        ? ReasonFormatter.FormatCurrent(alert.Text)
        : AlertFormatter.GetProblemText(alert);
}
