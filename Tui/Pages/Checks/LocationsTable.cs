namespace ClusterMonitor.Tui;

internal sealed class LocationsTable
{
    private readonly PageTable<PlaceSeen> _table = new()
    {
        { new("FROM", 8, 16, 26, 0), (cell, place, _) => cell.Text(place.Node, cell.Plain.Bold) },
        { new("SAYS", 8, 8, 8, 0), (cell, place, _) => cell.Text(place.Says.Word(), cell.In(Colour(place.Says, cell.Theme))) },
        { new("DNS", 6, 7, 8, 4, RightAligned: true), (cell, place, _) => DrawPhase(cell, place.Last?.Phases?.DnsUs) },
        { new("CONNECT", 7, 7, 8, 3, RightAligned: true), (cell, place, _) => DrawPhase(cell, place.Last?.Phases?.ConnectUs) },
        { new("TLS", 6, 7, 8, 4, RightAligned: true), (cell, place, _) => DrawPhase(cell, place.Last?.Phases?.TlsUs) },
        { new("ANSWER", 6, 7, 8, 3, RightAligned: true), (cell, place, _) => DrawPhase(cell, place.Last?.Phases?.FirstByteUs) },
        { new("ALL", 6, 7, 8, 1, RightAligned: true), (cell, place, _) => DrawPhase(cell, place.Last?.Phases?.AllUs) },
        { new("WHAT IT SAW", 12, 60, 400, 2), (cell, place, _) => cell.Text(place.Last?.Reason ?? "", cell.Muted) },
    };

    public void Draw(Screen screen, Rect area, ServiceInfo service, AppState state, Theme theme)
    {
        var title = service.Machine.Length > 0 ? $"{service.Name} on {service.Machine}" : service.Name;
        var inner = Panel.Draw(screen, area, theme, title, CheckTables.What(service));
        if (inner.Height < 3)
        {
            return;
        }

        screen.Field(inner.X + 1, inner.Y, service.Standing.Reason, inner.Width - 2, new Style(theme.Text));
        _table.Draw(screen, inner.CutTop(1).Below, service.Places, state, theme);
    }

    private static uint Colour(PlaceSays says, Theme theme) => says switch
    {
        PlaceSays.Good => theme.Good,
        PlaceSays.Bad or PlaceSays.Slow => theme.Bad,
        PlaceSays.Doubtful => theme.Warn,
        _ => theme.Muted,
    };

    private static void DrawPhase(TableCell cell, long? us) =>
        cell.Number(us > 0 ? CheckTables.Phase(us.Value, cell.Buffer) : "", cell.Muted);
}
