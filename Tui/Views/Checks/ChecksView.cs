using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Views.Checks;

internal sealed class ChecksView : IView
{
    private const int MinHeightForLocations = 16;
    private const int MaxWaitMs = 1000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PausedPollInterval = TimeSpan.FromSeconds(30);

    private readonly CheckRowList _list = new();
    private readonly CheckLatencyChart _chart = new();
    private readonly LocationsTable _locations = new();
    private readonly ViewTable<ServiceInfo> _table = new()
    {
        { new("CHECK", 10, 20, 40, 0), (cell, check, _) => cell.DrawText(check.Name, cell.DefaultStyle.Bold) },
        { new("STATE", 14, 14, 14, 0), (cell, check, _) => DrawState(cell, check) },
        {
            new("SINCE", 6, 8, 12, 3, MinTableWidth: 86),
            (cell, check, state) => cell.DrawText(
                CheckRowList.IsPaused(check) ? "" : Durations.Write(state.Clock.GetAge(check.Standing.SinceMs), cell.Buffer),
                cell.MutedStyle)
        },
        {
            new("24h", 6, 7, 8, 2, RightAligned: true),
            (cell, check, _) => cell.DrawNumber(Quantity.Availability(check.Standing.Availability24H, cell.Buffer), cell.MutedStyle)
        },
        {
            new("LATENCY", 7, 7, 8, 4, RightAligned: true),
            (cell, check, _) =>
                cell.DrawNumber(CheckTableWriter.FormatLatency(CheckTableWriter.GetMaxLatencyUs(check), cell.Buffer), cell.MutedStyle)
        },
        { new("OK/ALL", 6, 6, 6, 5, RightAligned: true, MinTableWidth: 96), (cell, check, _) => DrawLocationCount(cell, check) },
        { new("REASON", 16, 60, 400, 1), (cell, check, _) => cell.DrawText(check.Standing.Reason, cell.DefaultStyle) },
    };

    public ChecksView() => Keys = new KeyMap
    {
        {
            "add a check",
            new KeyboardShortcut(
                'N', "new check", 1, static state => ConfigEditor.Add(state, ConfigKind.Checks)) { RequiresOperator = true }
        },
        { "edit the check", ConfigKeys.CreateEditKey(ConfigKind.Checks, () => _list.Selected?.Name, 2) },
        { "delete the check", ConfigKeys.CreateDeleteKey(ConfigKind.Checks, () => _list.Selected?.Name, 3) },
        { "pause or resume the check", ConfigKeys.CreatePauseKey(ConfigKind.Checks, () => _list.Selected?.Name, 3) },
        { "run the check now", ConfigKeys.Create('t', "test", 2, () => _list.Selected?.Name, EntryActions.TestCheck) },
        { "open the node that hosts the check", new KeyboardShortcut(Key.Enter, "node", 5, OpenNode) },
        {
            "chart the next or previous phase",
            new('s', "phase", 6, _ => _chart.CyclePhase(1)),
            new('S', "", 0, _ => _chart.CyclePhase(-1))
        },
        { "", KeyboardShortcut.ForZoom(static (state, offset) => state.Node.Zoom(offset), 7), new('/', "filter", 4, BeginFilter) },
        { "", CommonKeys.CreateBackKey(() => _list.Filter.Length > 0, () => _list.SetFilter("")) },
        { "", KeyboardShortcut.ForRowSelection(_ => _list, 9) },
    };

    public string Name => "checks";
    public string ArgumentName => "CHECK";
    public KeyMap Keys { get; }

    private ServiceInfo? ActiveCheck => _list.Selected is { } check && !CheckRowList.IsPaused(check) ? check : null;

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? _list.Rows.Select(s => s.Name) : [];

    public string? ApplyArgument(AppState state, string argument) =>
        _list.Select(argument)
            ? null
            : $"unknown check \"{argument}\"{SpellingSuggester.FormatHint(argument, _list.Rows.Select(s => s.Name))}";

    public void ShowItem(AppState state, string name) => _list.Reveal(name);

    public void OnEntryAdded(AppState state, string kindName, string name)
    {
        if (kindName == ConfigKind.Checks.Name)
        {
            _list.Reveal(name);
        }
    }

    public bool IsReady(AppState state) => _list.IsLoaded && (ActiveCheck is not { } check || _chart.IsReady(check));

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        yield return new SeedRequest("checks", _list.CreateRequest(MaxWaitMs), response =>
        {
            if (response is ChecksFrame frame)
            {
                _list.ApplyFrame(frame);
            }
        })
        { Interval = PollInterval };
        if (state.LiveFleet.Seed.SupportsConfig)
        {
            // A check that is paused elsewhere leaves the frames, which changes the key.
            var key = $"paused checks {state.CompletedCommandCount} {_list.ActiveCount}";
            yield return new SeedRequest(key, new ListConfig { Kind = ConfigKind.Checks.Name, DisabledOnly = true }, response =>
            {
                if (response is ConfigList list)
                {
                    _list.SetPaused(list);
                }
            })
            { Interval = PausedPollInterval };
        }

        foreach (var request in ActiveCheck is { } check ? _chart.GetRequests(check, state) : [])
        {
            yield return request;
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_list.OnMouse(mouse))
        {
            OpenNode(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var (upper, lower) = area.Height >= MinHeightForLocations && ActiveCheck is { } current
            ? area.SplitTop(area.Height - Math.Min(area.Height / 2, 4 + Math.Max(1, current.Places.Count)))
            : (area, default);
        (upper, var chart) = lower.Height > 0 ? CheckLatencyChart.Split(upper, _list.Rows.Count) : (upper, default);
        var title = _list.Filter.Length > 0 ? $"checks: {_list.Filter}" : "checks";
        var count = _list.IsLoaded ? $"{_list.Rows.Count}" : "";
        var inner = Panel.Draw(screen, upper, theme, title, _list.ConfigError.Length > 0 ? "invalid checks.conf" : count);
        Panel.DrawFooter(screen, upper, _list.ConfigMismatchWarning, theme.Warning, theme);
        if (_list.Selected is not { } selected)
        {
            var text = _list switch
            {
                { IsLoaded: false } => $"loading {theme.Ellipsis}",
                { ConfigError.Length: > 0 } => _list.ConfigError,
                { Filter.Length: > 0 } => "no checks match the filter",
                _ => state.IsOperator ? "no checks configured; press N to add one" : "no checks configured",
            };
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        _table.Draw(screen, inner, _list, state, theme);
        if (lower.Height > 0)
        {
            _locations.Draw(screen, lower, selected, state, theme);
        }

        if (chart.Height > 0)
        {
            _chart.Draw(screen, chart, selected, state, theme);
        }
    }

    private static void DrawState(TableCell cell, ServiceInfo check)
    {
        if (CheckRowList.IsPaused(check))
        {
            cell.DrawLabel(' ', "paused", cell.Theme.Muted);
        }
        else
        {
            var state = check.Standing.State;
            cell.DrawLabel(cell.Theme.GetStateGlyph(state), CheckRowList.FormatState(check), cell.Theme.GetStateColor(state));
        }
    }

    private static void DrawLocationCount(TableCell cell, ServiceInfo check)
    {
        var okCount = check.Places.Count(p => p.Says == PlaceSays.Good);
        var count = check.Places.Count(p => p.Says != PlaceSays.NotDone);
        cell.DrawNumber($"{okCount}/{count}", okCount == count ? cell.MutedStyle : cell.GetStyle(cell.Theme.Warning));
    }

    private void BeginFilter(AppState state) =>
        state.ShowPrompt(
            new Prompt("filter", "search by name, address, state or reason") { OnTextChanged = _list.SetFilter }, _list.Filter);

    private void OpenNode(AppState state)
    {
        if (_list.Selected is { } check && state.Fleet.FindByName(check.Machine) is { } node)
        {
            state.OpenNode(node.Id);
        }
    }
}
