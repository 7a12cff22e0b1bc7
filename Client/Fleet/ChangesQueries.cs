namespace ClusterMonitor.Client.Fleet;

/// <summary>Creates <see cref="ChangesQuery"/> requests and defines their limits.</summary>
internal static class ChangesQueries
{
    public const long MinWindowMs = 10_000;
    public const long DefaultWindowMs = 10 * 60_000;
    public const long MaxWindowMs = 4 * 3_600_000;
    public const string WindowError = "the window must be a duration from 10s to 4h";

    private const string CheckIdPrefix = "service:";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns the ID of the alert's node or of the node that hosts its check, or an empty string if there is none.</summary>
    public static string GetNodeId(AlertInfo alert) =>
        alert.NodeId == "seed" || alert.NodeId.StartsWith(CheckIdPrefix, StringComparison.Ordinal) ? alert.MachineId : alert.NodeId;

    /// <summary>Returns the name of the alert's check, or an empty string if the alert is not about a check.</summary>
    public static string GetCheck(AlertInfo alert)
    {
        if (alert.NodeId.StartsWith(CheckIdPrefix, StringComparison.Ordinal))
        {
            return alert.NodeId[CheckIdPrefix.Length..];
        }

        return IsAboutProbe(alert) ? alert.Attributes["check"] : "";
    }

    /// <summary>
    /// Extends the window by the time that the alert was pending. Otherwise, the change that triggered a rule with a long <c>for</c>
    /// duration would be part of the baseline.
    /// </summary>
    public static ChangesQuery ForAlert(AlertInfo alert) => new()
    {
        Node = IsAboutProbe(alert) ? "" : GetNodeId(alert),
        Check = GetCheck(alert),
        AtMs = alert.FiredMs,
        WindowMs = Math.Clamp(DefaultWindowMs + alert.FiredMs - alert.SinceMs, DefaultWindowMs, MaxWindowMs),
        AlertSeries = alert.Metric.Length == 0 ? null : new MetricSelector { Metric = alert.Metric, Attributes = { alert.Attributes } },
    };

    /// <summary>Returns the window in milliseconds, or 0 for the default.</summary>
    /// <exception cref="UsageError">The text is not a duration within the limits.</exception>
    public static long ParseWindowMs(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return 0;
        }

        if (Hocon.HoconUnits.TryDuration(text, out var window) && window.TotalMilliseconds is >= MinWindowMs and <= MaxWindowMs)
        {
            return (long)window.TotalMilliseconds;
        }

        throw new UsageError(WindowError);
    }

    /// <summary>An alert on a metric of a check belongs to the node that runs the check, whose changes do not explain it.</summary>
    private static bool IsAboutProbe(AlertInfo alert) =>
        alert.Metric.StartsWith("check.", StringComparison.Ordinal) && alert.Attributes.ContainsKey("check");
}
