using ClusterMonitor.Tui.Views.Alerts;

namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Lists the open alerts of a node, most urgent first.</summary>
internal static class NodeAlertLines
{
    /// <summary>Limits the list to one alert per this many rows, to leave room for the charts.</summary>
    private const int RowsPerAlert = 6;

    /// <summary>Limits the top consumers to one line per this many rows.</summary>
    private const int RowsPerConsumerLine = 10;

    private const int MinWidthForNote = 60;

    public static List<AlertInfo> GetAlerts(string? nodeId, AppState state)
    {
        // Only current alerts are available, so hide them during time travel.
        if (state.TimeTravel.IsActive)
        {
            return [];
        }

        var alerts = state.FilteredAlerts.Select(state.Alerts, nodeId ?? "", "").Alerts;
        var open = alerts.Where(a => a.NodeId == nodeId && AlertListState.IsOpen(a.State));
        return [.. AlertListState.OrderByUrgency(AlertListState.WithoutSymptoms(open))];
    }

    /// <summary>Draws the alerts and their top consumers at the top of the area and returns the number of lines used.</summary>
    public static int Draw(Screen screen, Rect area, FleetRow row, AppState state, Theme theme)
    {
        var alerts = GetAlerts(row.Id, state);
        var omittedCount = state.FilteredAlerts.Select(state.Alerts, row.Id, "").OmittedFiringByNode.GetValueOrDefault(row.Id)?.Count ?? 0;
        var shownConsumers = new HashSet<string>(StringComparer.Ordinal);
        var maxConsumerLines = Math.Max(1, area.Height / RowsPerConsumerLine);
        var y = area.Y;
        var lineCount = Math.Min(alerts.Count, area.Height / RowsPerAlert);
        for (var i = 0; i < lineCount; i++)
        {
            var hiddenCount = i == lineCount - 1 ? alerts.Count + omittedCount - lineCount : 0;
            var note = hiddenCount > 0 ? $"+{hiddenCount} more" : area.Width >= MinWidthForNote ? FormatNote(alerts[i], state) : "";

            // Use any spare lines to wrap long alert texts.
            var maxLines = area.Height / RowsPerAlert / lineCount;
            y += DrawAlert(screen, new Rect(area.X + 1, y, area.Width - 2, maxLines), alerts[i], row, note, state, theme);
            var hasRoom = shownConsumers.Count < maxConsumerLines;
            var consumers = alerts[i].Evidence is { } evidence ? evidence.DiskUsage.Concat(evidence.Consumers).FirstOrDefault() : null;
            if (hasRoom && consumers is not null && shownConsumers.Add(consumers))
            {
                screen.DrawField(area.X + 3, y++, $"when it fired: {consumers}", Math.Max(0, area.Width - 4), new Style(theme.Text));
            }
        }

        return y - area.Y;
    }

    /// <returns>The number of lines used.</returns>
    private static int DrawAlert(Screen screen, Rect line, AlertInfo alert, FleetRow row, string note, AppState state, Theme theme)
    {
        var style = new Style(state.IsStale ? theme.Muted : AlertColors.GetColor(alert, theme));
        screen.Put(line.X, line.Y, AlertColors.GetGlyph(alert.Severity), style.Bold);
        var x = screen.DrawText(line.X + 2, line.Y, $"alert {alert.Id}", new Style(theme.Muted)) + 2;
        var textWidth = line.Right - x - (note.Length > 0 ? DisplayWidth.GetTextWidth(note) + 2 : 0);
        screen.DrawTextRight(line.Right, line.Y, note, new Style(theme.Muted));

        // The header already shows the reason for the node's state.
        var summary = AlertText.GetSummary(alert);
        var reason = $": {ReasonFormatter.FormatCurrent(row.Status.Reason)}";
        if (summary.EndsWith(reason, StringComparison.Ordinal))
        {
            summary = summary[..^reason.Length];
        }

        if (alert.State == AlertState.Unknown)
        {
            summary = $"{AlertFormatter.NoData}: {summary}";
        }

        var parts = line.Height > 1 ? TextWrapper.Wrap(summary, Math.Max(1, textWidth), line.Height) : [summary];
        var count = Math.Clamp(parts.Count, 1, line.Height);
        for (var i = 0; i < count; i++)
        {
            screen.DrawField(x, line.Y + i, parts.ElementAtOrDefault(i), Math.Max(0, textWidth), style);
        }

        return count;
    }

    private static string FormatNote(AlertInfo alert, AppState state) => AlertListState.GetCategory(alert) switch
    {
        AlertCategory.Acknowledged => "acknowledged",
        AlertCategory.Muted => AlertFormatter.SummarizeSuppressions(alert, state.Clock),
        _ => $"started {state.Clock.FormatShortTime(alert.SinceMs, stackalloc char[Quantity.BufferSize])}",
    };
}
