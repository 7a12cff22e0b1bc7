namespace ClusterMonitor.Seed.Common;

/// <summary>Applies the size limits of alert lists.</summary>
internal static class AlertRows
{
    public const int MaxOpenAlerts = 2_000;
    public const int MaxPendingAlerts = 1_000;
    public const int MaxResolvedAlerts = 500;
    public const long ResolvedRetentionMs = 3_600_000;

    /// <summary>Limits the frame size. The counts still include all open alerts.</summary>
    public static IEnumerable<AlertInfo> Truncate(List<AlertInfo> open)
    {
        if (open.Count <= MaxOpenAlerts)
        {
            return open;
        }

        return open.OrderByDescending(a => a.State == AlertState.Firing)
            .ThenByDescending(a => a.Severity)
            .ThenByDescending(a => a.FiredMs)
            .Take(MaxOpenAlerts);
    }

    /// <summary>Returns the number of open alerts that a full frame counts but does not list.</summary>
    public static int CountOmitted(AlertsFrame frame)
    {
        var counts = frame.Counts ?? new AlertCounts();
        var openCount = counts.Critical + counts.Warning + counts.Info + counts.Acknowledged + counts.Silenced + counts.Unknown;
        return Math.Max(0, openCount - MaxOpenAlerts);
    }

    /// <summary>Returns the rows of a node or check. Queries its alerts if the frame may have been truncated.</summary>
    public static async Task<(List<AlertInfo> Alerts, int OmittedCount)> SelectNodeRowsAsync(
        AlertsFrame frame, string node, Func<AlertsQuery, Task<AlertsAnswer>> queryAlerts)
    {
        var rows = frame.Alerts.Where(a => a.NodeId == node || a.Node.Equals(node, StringComparison.OrdinalIgnoreCase)).ToList();
        if (CountOmitted(frame) == 0 && frame.Alerts.Count(a => a.State == AlertState.Resolved) < MaxResolvedAlerts)
        {
            return (rows, 0);
        }

        var fromMs = frame.TimeMs - ResolvedRetentionMs;
        var query = new AlertsQuery { Node = node, FromMs = fromMs, ToMs = long.MaxValue, Limit = int.MaxValue };
        var alerts = (await queryAlerts(query).ConfigureAwait(false)).Alerts;
        var open = alerts.Where(a => a.State != AlertState.Resolved).ToList();
        var pending = rows.Where(a => a.State == AlertState.Pending);
        var resolved = alerts.Where(a => a.State == AlertState.Resolved).OrderByDescending(a => a.ResolvedMs).Take(MaxResolvedAlerts);
        return ([.. Truncate(open), .. pending, .. resolved], Math.Max(0, open.Count - MaxOpenAlerts));
    }
}
