namespace ClusterMonitor.Tui.Views.Checks;

internal sealed class LocationsTable
{
    private readonly ViewTable<LocationStatus> _table = new()
    {
        { new("LOCATION", 14, 16, 26, 0), (cell, location, _) => cell.DrawName(location.Node, cell.DefaultStyle.Bold) },
        {
            new("RESULT", 8, 8, 8, 0),
            (cell, location, _) =>
                cell.DrawText(CheckTableWriter.FormatResult(location.Result), cell.GetStyle(GetColor(location.Result, cell.Theme)))
        },
        { new("DNS", 6, 7, 8, 4, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.DnsUs) },
        { new("CONNECT", 7, 7, 8, 3, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.ConnectUs) },
        { new("TLS", 6, 7, 8, 4, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.TlsUs) },
        { new("TTFB", 6, 7, 8, 3, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.FirstByteUs) },
        { new("TOTAL", 6, 7, 8, 1, RightAligned: true), (cell, location, _) => DrawPhase(cell, location.Last?.Phases?.TotalUs) },
        {
            new("REASON", 12, 60, 400, 2),
            (cell, location, _) => cell.DrawText(CheckTableWriter.FormatLocationReason(location), cell.MutedStyle)
        },
    };

    /// <summary>Returns the locations, failing ones first. Skipped locations are listed only if they explain why nothing runs.</summary>
    public static List<LocationStatus> GetListed(CheckInfo check)
    {
        var hasResults = check.Locations.Any(location => location.Result != LocationResult.NotRun);
        return
        [
            .. check.Locations
                .Where(location => !hasResults || location.Result != LocationResult.NotRun)
                .OrderBy(location =>
                    location.Result switch { LocationResult.Failed or LocationResult.Slow => 0, LocationResult.Passed => 2, _ => 1 }),
        ];
    }

    public void Draw(Screen screen, Rect area, CheckInfo check, AppState state, Theme theme)
    {
        var title = check.HostNode.Length > 0 ? $"{check.Name} on {check.HostNode}" : check.Name;
        var inner = Panel.Draw(screen, area, theme, title, CheckTableWriter.FormatTarget(check));
        if (inner.Height < 3)
        {
            return;
        }

        screen.DrawField(inner.X + 1, inner.Y, check.Status.Reason, inner.Width - 2, new Style(theme.Text));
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
            var skippedCount = check.Locations.Count - locations.Count;
            var note = (hiddenCount > 0 ? $" {hiddenCount} more " : "") + (skippedCount > 0 ? $" {skippedCount} skipped " : "");
            screen.DrawTextRight(area.Right - 2, area.Bottom - 1, note, new Style(theme.Muted));
        }
    }

    private static uint GetColor(LocationResult result, Theme theme) => result switch
    {
        LocationResult.Passed => theme.Success,
        LocationResult.Failed or LocationResult.Slow => theme.Error,
        LocationResult.Unconfirmed => theme.Warning,
        _ => theme.Muted,
    };

    private static void DrawPhase(TableCell cell, long? durationUs) =>
        cell.DrawNumber(durationUs > 0 ? CheckTableWriter.FormatLatency(durationUs.Value, cell.Buffer) : "", cell.MutedStyle);
}
