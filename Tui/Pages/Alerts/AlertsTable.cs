namespace ClusterMonitor.Tui;

internal sealed class AlertsTable
{
    private const int NoteColumn = 6;

    private readonly PageTable<AlertInfo> _table;

    /// <param name="list">The last column depends on its shelf.</param>
    public AlertsTable(AlertList list) => _table = new PageTable<AlertInfo>
    {
        { new("", 1, 1, 1, 0), DrawSign },
        { new("ID", 4, 5, 8, 3), (cell, alert, _) => cell.Text(alert.Id, cell.Muted) },
        { new("SINCE", 8, 8, 15, 2), (cell, alert, state) => cell.Text(Since(cell, AlertList.SinceMs(alert), state.Clock), cell.Muted) },
        { new("NODE", 8, 14, 26, 0), (cell, alert, _) => cell.Text(alert.Node, cell.Name) },
        {
            new("WHAT", 20, 70, 400, 1),
            (cell, alert, _) => cell.Text(What(alert), alert.State == AlertState.Firing ? cell.Plain : cell.Muted)
        },
        { new("RULE", 10, 16, 22, 5), (cell, alert, _) => cell.Text(alert.Rule, cell.Muted) },
        { new("", 8, 14, 40, 4), (cell, alert, state) => cell.Text(Note(alert, list.Shelf, state), cell.Muted) },
    };

    public void Draw(Screen screen, Rect area, AlertList list, AppState state, Theme theme)
    {
        _table.Draw(screen, area, list, state, theme);
        if (_table[NoteColumn] is { Shown: true } note)
        {
            screen.Text(note.X, area.Y, NoteTitle(list.Shelf), theme.Heading, note.Width);
        }
    }

    private static void DrawSign(TableCell cell, AlertInfo alert, AppState state)
    {
        var colour = state.Stale ? cell.Theme.Muted : AlertColours.Of(alert, cell.Theme);
        cell.Screen.Put(cell.Place.X, cell.Y, AlertColours.Glyph(alert.Severity), cell.In(colour).Bold);
    }

    private static ReadOnlySpan<char> Since(TableCell cell, long ms, Clock clock) =>
        cell.Place.Width >= 15 || clock.Age(ms) < TimeSpan.FromHours(20)
            ? cell.When(ms, clock)
            : Durations.WriteAgo(clock.Age(ms), cell.Buffer);

    /// <summary>The node has a column of its own.</summary>
    private static string What(AlertInfo alert) =>
        alert.Text.StartsWith(alert.Node, StringComparison.Ordinal) && alert.Text.AsSpan(alert.Node.Length).StartsWith(": ")
            ? alert.Text[(alert.Node.Length + 2)..]
            : alert.Text;

    private static string NoteTitle(AlertCategory shelf) => shelf switch
    {
        AlertCategory.Firing => "TOLD",
        AlertCategory.Acknowledged => "BY",
        AlertCategory.Silenced => "BECAUSE OF",
        _ => "ENDED",
    };

    private static string Note(AlertInfo alert, AlertCategory shelf, AppState state)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        return shelf switch
        {
            AlertCategory.Acknowledged => alert.Acknowledged?.Who ?? "",
            AlertCategory.Silenced when alert.SilencedUntilMs > 0 =>
                $"{AlertFormatter.Quiet(alert)} until {state.Clock.Moment(alert.SilencedUntilMs, buffer)}",
            AlertCategory.Silenced => AlertFormatter.Quiet(alert),
            AlertCategory.History when alert.ResolvedMs > 0 =>
                $"after {Durations.Write(TimeSpan.FromMilliseconds(alert.ResolvedMs - alert.FiredMs), buffer)}, {alert.Ended}",
            _ when alert.State != AlertState.Firing => alert.State.Word(),
            _ when alert.Flapping => "flapping",
            _ => string.Join(", ", alert.Told),
        };
    }
}
