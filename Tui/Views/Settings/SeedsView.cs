namespace ClusterMonitor.Tui.Views.Settings;

/// <summary>Lists the seeds, with the backups of the selected seed below.</summary>
internal sealed class SeedsView : IView
{
    private const int DetailHeight = 8;

    private readonly RowList<Row> _list = new(static (a, b) => a.Seed.Name == b.Seed.Name);
    private readonly ViewTable<Row> _table = new()
    {
        { new("SEED", 8, 16, 40, 0), (cell, row, _) => cell.DrawText(row.Seed.Name, cell.NameStyle) },
        { new("STATE", 6, 12, 12, 2), (cell, row, _) => cell.DrawText(row.Seed.State, GetStyle(cell, row.Seed.State == "up")) },
        { new("ROLE", 8, 8, 8, 3), (cell, row, _) => cell.DrawText(row.Seed.Role, cell.DefaultStyle) },
        { new("VERSION", 8, 10, 20, 4), (cell, row, _) => cell.DrawText(row.Seed.Version ?? "", cell.MutedStyle) },
        { new("LAST BACKUP", 24, 26, 40, 1), (cell, row, _) => cell.DrawText(row.Backup, GetStyle(cell, !row.IsFailing)) },
        { new("ADDRESS", 16, 24, 400, 5), (cell, row, _) => cell.DrawText(row.Seed.Address, cell.MutedStyle) },
    };

    private string? _error;

    public SeedsView() => Keys = new KeyMap
    {
        { "", new KeyboardShortcut(Key.Esc, "back", 20, static state => state.GoBack()), KeyboardShortcut.ForRowSelection(_ => _list) },
    };

    public string Name => "seeds";

    public KeyMap Keys { get; }

    public bool IsReady(AppState state) => _error is not null;

    public IEnumerable<SeedRequest> GetRequests(AppState state) =>
    [
        new(Name, new SeedListQuery(), response =>
        {
            _error = response is SeedList ? "" : (response as QueryRefused)?.Text ?? "no response from the seed";
            _list.SetRows(response is SeedList list ? [.. list.Seeds.Select(seed => CreateRow(SeedStatusDto.From(seed), state))] : []);
        })
        { Interval = TimeSpan.FromSeconds(5) },
    ];

    public void OnMouse(AppState state, Mouse mouse) => _list.OnMouse(mouse);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var (upper, lower) = area.SplitTop(area.Height - (_list.Selected is not null && area.Height >= 14 ? DetailHeight : 0));
        var inner = Panel.Draw(screen, upper, theme, Name);
        if (_list.Selected is not { } selected)
        {
            Panel.DrawMessage(screen, inner, _error ?? $"loading {theme.Ellipsis}", theme);
            return;
        }

        _table.Draw(screen, inner, _list, state, theme);
        if (lower.Height > 0)
        {
            var details = Panel.Draw(screen, lower, theme, "backups");
            var lines = selected.Details.SelectMany(text => TextWrapper.Wrap(text, details.Width - 2));
            foreach (var (i, line) in lines.Take(details.Height).Index())
            {
                screen.DrawText(details.X + 1, details.Y + i, line, new Style(theme.Text), details.Width - 2);
            }
        }
    }

    private static Style GetStyle(TableCell cell, bool isHealthy) => isHealthy ? cell.DefaultStyle : cell.GetStyle(cell.Theme.Error);

    private static Row CreateRow(SeedStatusDto seed, AppState state)
    {
        var problems = seed.Backups.Select(backup => backup.Problem).OfType<string>().Select(problem => $"Problem: {problem}").ToList();
        var files = seed.Backups.Where(backup => backup.File is not null)
            .Select(backup => $"Last good: {backup.File} ({Quantity.Say(backup.Bytes, "By")})");
        return new Row(
            seed,
            seed.FormatBackups(timeMs => state.Clock.FormatLongTime(timeMs, stackalloc char[Quantity.BufferSize]).ToString()),
            problems.Count > 0,
            seed.Backups.Count > 0 ? [.. problems, .. files] : ["To schedule backups, set monitor.seed.backup.directory in seed.conf."]);
    }

    private sealed record Row(SeedStatusDto Seed, string Backup, bool IsFailing, List<string> Details);
}
