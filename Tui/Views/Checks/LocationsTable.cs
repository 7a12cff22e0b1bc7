namespace ClusterMonitor.Tui.Views.Checks;

internal sealed class LocationsTable
{
    private readonly ViewTable<PlaceSeen> _table = new()
    {
        { new("LOCATION", 14, 16, 26, 0), (cell, location, _) => cell.DrawName(location.Node, cell.DefaultStyle.Bold) },
        {
            new("RESULT", 8, 8, 8, 0),
            (cell, location, _) =>
                cell.DrawText(CheckTableWriter.FormatResult(location.Says), cell.GetStyle(GetColor(location.Says, cell.Theme)))
        },
        { new("DNS", 6, 7, 8, 4, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.DnsUs) },
        { new("CONNECT", 7, 7, 8, 3, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.ConnectUs) },
        { new("TLS", 6, 7, 8, 4, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.TlsUs) },
        { new("TTFB", 6, 7, 8, 3, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.FirstByteUs) },
        { new("TOTAL", 6, 7, 8, 1, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.AllUs) },
        {
            new("REASON", 12, 60, 400, 2),
            (cell, location, _) => cell.DrawText(CheckTableWriter.FormatLocationReason(location), cell.MutedStyle)
        },
    };

    /// <summary>Returns the locations, failing ones first. Skipped locations are listed only if they explain why nothing runs.</summary>
    public static List<PlaceSeen> GetListed(ServiceInfo check)
    {
        var hasResults = check.Places.Any(location => location.Says != PlaceSays.NotDone);
        return
        [
            .. check.Places
                .Where(location => !hasResults || location.Says != PlaceSays.NotDone)
                .OrderBy(location => location.Says switch { PlaceSays.Bad or PlaceSays.Slow => 0, PlaceSays.Good => 2, _ => 1 }),
        ];
    }

    public void Draw(Screen screen, Rect area, ServiceInfo check, AppState state, Theme theme)
    {
        var title = check.Machine.Length > 0 ? $"{check.Name} on {check.Machine}" : check.Name;
        var inner = Panel.Draw(screen, area, theme, title, CheckTableWriter.FormatTarget(check));
        if (inner.Height < 3)
        {
            return;
        }

        screen.DrawField(inner.X + 1, inner.Y, check.Standing.Reason, inner.Width - 2, new Style(theme.Text));
        Panel.DrawFooter(screen, area, check.Description.ReplaceLineEndings(" "), theme.Muted, theme);
        if (check.Push is { } push)
        {
            screen.DrawField(inner.X + 1, inner.Y + 1, CheckTableWriter.FormatPush(push, state.Clock), inner.Width - 2, new(theme.Muted));
        }
        else
        {
            var locations = GetListed(check);
            _table.Draw(screen, inner.SplitTop(1).Below, locations, state, theme);
            var hiddenCount = locations.Count - (inner.Height - 2);
            var skippedCount = check.Places.Count - locations.Count;
            var note = (hiddenCount > 0 ? $" {hiddenCount} more " : "") + (skippedCount > 0 ? $" {skippedCount} skipped " : "");
            screen.DrawTextRight(area.Right - 2, area.Bottom - 1, note, new Style(theme.Muted));
        }
    }

    private static uint GetColor(PlaceSays result, Theme theme) => result switch
    {
        PlaceSays.Good => theme.Success,
        PlaceSays.Bad or PlaceSays.Slow => theme.Error,
        PlaceSays.Doubtful => theme.Warning,
        _ => theme.Muted,
    };

    private static void DrawPhase(TableCell cell, long? durationUs) =>
        cell.DrawNumber(durationUs > 0 ? CheckTableWriter.FormatLatency(durationUs.Value, cell.Buffer) : "", cell.MutedStyle);
}
