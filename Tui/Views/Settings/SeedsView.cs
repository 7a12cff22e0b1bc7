namespace ClusterMonitor.Tui.Views.Settings;

/// <summary>Lists the seeds, the cluster members and the backups of the selected seed.</summary>
internal sealed class SeedsView : IView
{
    private const int MaxDetailHeight = 8;

    private readonly MembersPanel _members = new();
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
    private bool _isSeedListFocused;

    public SeedsView() => Keys = new KeyMap
    {
        {
            "",
            new KeyboardShortcut(Key.Esc, "back", 20, static state => state.GoBack()),
            new KeyboardShortcut("←→", "switch list", 1, (Key.CursorLeft, SwitchList), (Key.CursorRight, SwitchList)),
            KeyboardShortcut.ForRowSelection(_ => _isSeedListFocused ? _list : _members.List)
        },
    };

    public string Name => "seeds";

    public KeyMap Keys { get; }

    public bool IsReady(AppState state) => _error is not null && _members.IsLoaded;

    public IEnumerable<SeedRequest> GetRequests(AppState state) =>
    [
        new(Name, new SeedListQuery(), response =>
        {
            _error = response is SeedList ? "" : (response as QueryRefused)?.Text ?? "no response from the seed";
            _list.SetRows(response is SeedList list ? [.. list.Seeds.Select(seed => CreateRow(SeedStatusDto.From(seed), state))] : []);
        })
        { Interval = TimeSpan.FromSeconds(5) },
        .. _members.GetRequests(state),
    ];

    public void OnMouse(AppState state, Mouse mouse)
    {
        _isSeedListFocused = _list.Frame.Contains(mouse.ScreenPosition);
        if (_isSeedListFocused)
        {
            _list.OnMouse(mouse);
        }
        else
        {
            _members.List.OnMouse(mouse);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (_list.Selected is not { } selected)
        {
            Panel.DrawMessage(screen, Panel.Draw(screen, area, theme, Name), _error ?? $"loading {theme.Ellipsis}", theme);
            return;
        }

        // The borders of a panel take two rows, and the heading of a table takes one.
        var lines = selected.Details.SelectMany(text => TextWrapper.Wrap(text, area.Width - 4)).ToList();
        var (upper, lower) = area.SplitTop(area.Height - (area.Height >= 14 ? Math.Min(lines.Count + 2, MaxDetailHeight) : 0));
        var (seeds, members) = upper.SplitTop(Math.Min(_list.Rows.Count + 3, Math.Max(4, upper.Height / 2)));
        _table.Draw(screen, Panel.Draw(screen, seeds, theme, Name), _list, state, theme);
        _members.Draw(screen, members, state, theme, hasFocus: !_isSeedListFocused);
        if (lower.Height > 0)
        {
            var details = Panel.Draw(screen, lower, theme, "backups");
            foreach (var (i, line) in lines.Take(details.Height).Index())
            {
                screen.DrawText(details.X + 1, details.Y + i, line, new Style(theme.Text), details.Width - 2);
            }
        }
    }

    private void SwitchList(AppState state) => _isSeedListFocused = !_isSeedListFocused;

    private static Style GetStyle(TableCell cell, bool isHealthy) => isHealthy ? cell.DefaultStyle : cell.GetStyle(cell.Theme.Error);

    private static Row CreateRow(SeedStatusDto seed, AppState state)
    {
        var problems = seed.Backups.Select(backup => backup.Problem).OfType<string>().Select(problem => $"Problem: {problem}").ToList();
        var files = seed.Backups.Where(backup => backup.File is not null)
            .Select(backup => $"Last good: {backup.File} ({Quantity.Format(backup.Bytes, "By")})");
        return new Row(
            seed,
            seed.FormatBackups(timeMs => state.Clock.FormatLongTime(timeMs, stackalloc char[Quantity.BufferSize]).ToString()),
            problems.Count > 0,
            seed.Backups.Count > 0 ? [.. problems, .. files] : ["To schedule backups, set monitor.seed.backup.directory in seed.conf."]);
    }

    private sealed record Row(SeedStatusDto Seed, string Backup, bool IsFailing, List<string> Details);
}
