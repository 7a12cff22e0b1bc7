namespace ClusterMonitor.Tui.Views.NodeDetails;

internal static class SampleAge
{
    /// <summary>Returns the time of the last sample if a live view shows a node that has stopped reporting, or null otherwise.</summary>
    public static long? GetStaleTimeMs(FleetRow? row, AppState state)
    {
        if (state.TimeTravel.IsActive || row is not { HasCurrentMetrics: false })
        {
            return null;
        }

        if (row.Metrics.TimeMs > 0)
        {
            return row.Metrics.TimeMs;
        }

        // After a seed restart, only the node details contain the last sample.
        return state.Node.Id == row.Id && state.Node.Detail?.Node.Summary is { TimeMs: > 0 } summary ? summary.TimeMs : null;
    }

    /// <summary>Returns text such as "3m ago", or null if the sample is not stale.</summary>
    public static string? Format(FleetRow? row, AppState state) => row is not null && GetStaleTimeMs(row, state) is { } timeMs
        ? $"{Durations.Format(Math.Max(0, state.Clock.SeedNowMs + row.Status.ClockSkewMs - timeMs))} ago"
        : null;

    /// <summary>Returns text such as "until 18:01" if the charts end at the last sample of a stopped node, or null otherwise.</summary>
    public static string? FormatChartEnd(AppState state) => !state.TimeTravel.IsActive && state.Node.StoppedAtMs is { } timeMs
        ? $"until {state.Clock.FormatShortTime(timeMs, stackalloc char[Quantity.BufferSize])}"
        : null;
}
