using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Views.Alerts;

internal sealed class AlertsTable
{
    private const int NoteColumn = 6;

    private readonly ViewTable<AlertInfo> _table;

    /// <param name="list">The list whose category determines the content of the last column.</param>
    public AlertsTable(AlertList list) => _table = new ViewTable<AlertInfo>
    {
        { new("", 1, 1, 1, 0), DrawSeverityGlyph },
        { new("ID", 4, 5, 8, 3), (cell, alert, _) => cell.DrawText(alert.Id, cell.MutedStyle) },
        {
            new("SINCE", 8, 8, 15, 2),
            (cell, alert, state) => cell.DrawText(FormatStartTime(cell, alert.SinceMs, state.Clock), cell.MutedStyle)
        },
        { new("TARGET", 8, 16, 26, 0), DrawTarget, alert => alert.Node },
        { new("SUMMARY", 20, 70, 400, 1), (cell, alert, _) => DrawSummary(cell, alert, list.Category) },
        { new("RULE", 22, 22, 26, 5, MinTableWidth: 126), (cell, alert, _) => cell.DrawText(alert.Rule, cell.MutedStyle) },
        { new("", 14, 24, 40, 4, MinTableWidth: 96), (cell, alert, state) => DrawNote(cell, alert, list.Category, state) },
    };

    public void Draw(Screen screen, Rect area, AlertList list, AppState state, Theme theme)
    {
        _table.Draw(screen, area, list, state, theme);
        if (_table[NoteColumn] is { IsVisible: true } note)
        {
            screen.DrawText(note.X, area.Y, GetNoteTitle(list.Category), theme.HeadingStyle, note.Width);
        }
    }

    private static void DrawSeverityGlyph(TableCell cell, AlertInfo alert, AppState state)
    {
        var color = state.IsStale ? cell.Theme.Muted : AlertColors.GetColor(alert, cell.Theme);
        cell.Screen.Put(cell.Position.X, cell.Y, AlertColors.GetGlyph(alert.Severity), cell.GetStyle(color).Bold);
    }

    private static void DrawTarget(TableCell cell, AlertInfo alert, AppState state)
    {
        if (KubernetesObjects.GetName(alert) is { } name)
        {
            KubernetesView.DrawName(cell, name);
        }
        else
        {
            cell.DrawName(alert.Node, cell.NameStyle);
        }
    }

    private static ReadOnlySpan<char> FormatStartTime(TableCell cell, long timeMs, Clock clock) =>
        cell.Position.Width >= 15 || clock.GetAge(timeMs) < TimeSpan.FromHours(20)
            ? cell.FormatTime(timeMs, clock)
            : Durations.WriteAgo(clock.GetAge(timeMs), cell.Buffer);

    private static bool IsDeliveryInNote(AlertInfo alert, AlertCategory category) =>
        category == AlertCategory.Firing && alert is { State: AlertState.Firing, Flapping: false };

    private static void DrawNote(TableCell cell, AlertInfo alert, AlertCategory category, AppState state)
    {
        var isFailure = IsDeliveryInNote(alert, category) && alert.Deliveries.Any(DeliveryFormatter.IsFailure);
        cell.DrawText(FormatNote(alert, category, state), isFailure ? cell.GetStyle(cell.Theme.Error) : cell.MutedStyle);
    }

    /// <summary>Draws the summary, prefixed with the failed deliveries unless the last column shows them.</summary>
    private void DrawSummary(TableCell cell, AlertInfo alert, AlertCategory category)
    {
        if (DeliveryFormatter.GetAll(alert).Any(DeliveryFormatter.IsFailure)
            && !(_table[NoteColumn].IsVisible && IsDeliveryInNote(alert, category)))
        {
            var failures = DeliveryFormatter.OrderByUrgency(alert).Where(DeliveryFormatter.IsFailure);
            var text = $"[{DeliveryFormatter.Summarize(failures)}]";
            var (x, width) = cell.Position;
            var usedWidth = Math.Min(DisplayWidth.GetTextWidth(text), width * 3 / 5);
            cell.Screen.DrawField(x, cell.Y, text, usedWidth, cell.GetStyle(cell.Theme.Error));
            cell = cell with { Position = new ColumnPosition(x + usedWidth + 1, width - usedWidth - 1) };
        }

        cell.DrawText(FormatSummary(alert), alert.State == AlertState.Firing ? cell.DefaultStyle : cell.MutedStyle);
    }

    private string FormatSummary(AlertInfo alert)
    {
        var summary = alert.State == AlertState.Resolved
            ? AlertText.GetSummary(alert)
            : KubernetesObjects.GetSummary(alert) ?? AlertText.GetSummary(alert);
        summary = AlertFormatter.RemoveSubject(summary, alert.Node);
        var isStateInNote = _table[NoteColumn].IsVisible && AlertListState.GetCategory(alert) == AlertCategory.Firing;
        var isResolutionInNote = _table[NoteColumn].IsVisible && alert.State == AlertState.Resolved;
        return isStateInNote || isResolutionInNote || alert.State == AlertState.Firing
            ? summary
            : $"{AlertFormatter.FormatState(alert.State)}: {summary}";
    }

    private static string GetNoteTitle(AlertCategory category) => category switch
    {
        AlertCategory.Firing => "DELIVERY",
        AlertCategory.Acknowledged => "BY",
        AlertCategory.Muted => "REASON",
        _ => "RESOLVED",
    };

    private static string FormatNote(AlertInfo alert, AlertCategory category, AppState state)
    {
        return category switch
        {
            AlertCategory.Acknowledged => alert.Acknowledged?.User ?? "",
            AlertCategory.Muted => AlertFormatter.SummarizeSuppressions(alert, state.Clock),
            AlertCategory.History when alert.ResolvedMs > 0 =>
                $"after {Durations.Format(AlertFormatter.GetListedDurationMs(alert))}, {alert.Ended}",
            _ when alert.State != AlertState.Firing => AlertFormatter.FormatState(alert.State),
            _ when alert.Suppressions.Count > 0 => AlertFormatter.SummarizeSuppressions(alert, state.Clock),
            _ when alert.Flapping => "flapping",
            _ when alert.Deliveries.Count > 0 => DeliveryFormatter.Summarize(DeliveryFormatter.OrderByUrgency(alert)),
            _ => alert.Notified.Count > 0 ? AlertFormatter.FormatReceivers(alert) : "",
        };
    }
}
