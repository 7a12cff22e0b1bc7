using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using ClusterMonitor.Tui.Views.Alerts;

namespace ClusterMonitor.Tui.Views.Checks;

internal sealed class ChecksView : IView, IEntryList
{
    private const string EmptyText = "a check probes a website, port, certificate or DNS record";
    private const int MinHeightForLocations = 16;
    private const int MaxWaitMs = 1000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PausedPollInterval = TimeSpan.FromSeconds(30);

    private readonly CheckRowList _list = new() { PinsFirstRow = true };
    private readonly CheckHistoryBars _history = new();
    private readonly CheckLatencyChart _chart = new();
    private readonly LocationsTable _locations = new();
    private readonly Dictionary<(bool WithGroups, bool IsLive), ViewTable<CheckInfo>> _tables = [];
    private string _addedName = "";
    private bool _isChartRequested;

    public ChecksView() => Keys = new KeyMap
    {
        {
            "add a check",
            new KeyboardShortcut(
                'N', "new check", 1, static state => ConfigEditor.Add(state, ConfigKind.Checks))
            { RequiresOperator = true, ShortLabel = "new" }
        },
        {
            "edit or delete the check",
            ConfigKeys.CreateEditKey(ConfigKind.Checks, () => _list.Selected?.Name, 2),
            ConfigKeys.CreateDeleteKey(ConfigKind.Checks, () => _list.Selected?.Name, 5)
        },
        { "pause or resume the check", ConfigKeys.CreatePauseKey(ConfigKind.Checks, () => _list.Selected?.Name, 3) },
        { "run the check now", ConfigKeys.Create('T', "test", 2, () => GetSelectedName(isPush: false), EntryActions.TestCheck) },
        {
            "show or replace the URL of a push check",
            ConfigKeys.Create(KeyboardShortcut.PaletteOnly, "URL", 2, () => GetSelectedName(isPush: true), ShowPushUrl)
        },
        { "duplicate the check", ConfigKeys.Create(KeyboardShortcut.PaletteOnly, "duplicate", 8, () => _list.Selected?.Name, Duplicate) },
        { "mute its alerts", ConfigKeys.Create('m', "mute", 2, () => _list.Selected?.Name, Mute) },
        {
            "plan downtime",
            ConfigKeys.Create(KeyboardShortcut.PaletteOnly, "start maintenance", 9, () => _list.Selected?.Name, StartMaintenance)
        },
        {
            "warn if the check is slow",
            ConfigKeys.Create(
                KeyboardShortcut.PaletteOnly, "warn if slow", 8, () => GetSelectedName(isPush: false), CheckForm.EditSlowWarning)
        },
        {
            "show the full reason or error",
            AlertTextView.CreateKey(2, state => AlertTextView.Open(state, [], FormatFullText())) with
            {
                IsVisible = _ => FormatFullText().Length > 0,
            }
        },
        { "expand the chart or the list", CommonKeys.CreateExpandKey("chart", 3, () => _isChartRequested = !_isChartRequested) },
        {
            "label or group the selected or marked checks",
            ConfigKeys.Create(KeyboardShortcut.PaletteOnly, "label", 8, () => _list.Selected?.Name, Label)
        },
        {
            "open its node or what changed",
            new KeyboardShortcut(Key.Enter, "node", 5, OpenNode) { IsVisible = state => GetSelectedNodeId(state) is not null },
            Changes.ChangesView.CreateKey(7, ShowChanges) with { IsVisible = _ => ActiveCheck is not null }
        },
        {
            "chart another phase",
            new('y', "phase", 6, _ => _chart.CyclePhase(1)),
            new('Y', "previous phase", 0, _ => _chart.CyclePhase(-1))
        },
        { "", KeyboardShortcut.ForZoom(static (state, offset) => state.Node.Zoom(offset), 7), new('/', "filter", 4, BeginFilter) },
        { "", CommonKeys.CreateBackKey(() => _list.Filter.Length > 0, () => _list.SetFilter("")), CommonKeys.Mark.WithPosition(4) },
        { "", KeyboardShortcut.ForRowSelection(_ => _list, 9) },
    };

    public string Name => "checks";
    public string ArgumentName => "CHECK";
    public KeyMap Keys { get; }

    public IEnumerable<(string Name, bool IsEnabled)> MarkedEntries =>
        _list.Marked.Select(check => (check.Name, !CheckFilter.IsPaused(check)));

    private CheckInfo? ActiveCheck => _list.Selected is { } check && !CheckFilter.IsPaused(check) ? check : null;

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? _list.Rows.Select(s => s.Name) : [];

    public string? ApplyArgument(AppState state, string argument) =>
        _list.Select(argument)
            ? null
            : $"unknown check \"{argument}\"{SpellingSuggester.FormatHint(argument, _list.Rows.Select(s => s.Name))}";

    public string? GetSelectedNodeId(AppState state) => state.Fleet.FindByName(_list.Selected?.HostNode ?? "")?.Id;

    public void ShowItem(AppState state, string name)
    {
        _isChartRequested = true;
        _list.ClearMarks();
        _list.Reveal(name);
    }

    /// <summary>Returns to the top, where the failing checks are.</summary>
    public void OnTabOpened()
    {
        _isChartRequested = false;
        _list.Select(0);
    }

    public void OnEntryAdded(AppState state, string kindName, string name)
    {
        if (kindName == ConfigKind.Checks.Name)
        {
            _list.Reveal(_addedName = name);
        }
    }

    public long? GetArrowStepMs(AppState state) => state.Node.Range.PanStepMs;

    public bool IsReady(AppState state) =>
        _list.IsLoaded && !_list.IsLoadingHistory && (ActiveCheck is not { } check || _chart.IsReady(check));

    public string? GetChartedNodeId(AppState state) => GetSelectedNodeId(state) ?? "";

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        _list.SetTime(state.TimeTravel.SelectedTimeMs);
        yield return new SeedRequest("checks", _list.CreateRequest(MaxWaitMs), response =>
        {
            if (response is ChecksFrame frame)
            {
                _list.SetAlerts(state.Alerts.Alerts, state.Alerts.Version);
                _list.ApplyFrame(frame);
                if (_list.Selected is { } check && check.Name == _addedName)
                {
                    _addedName = "";
                    state.Form ??= check.Kind == CheckKind.Push && state.Prompt is null ? new PushUrlForm(state, check.Name) : null;
                }
            }
        })
        { Interval = PollInterval };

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

        if (_list.CreateHistoryRequest() is { } historyRequest)
        {
            yield return historyRequest;
        }

        if (_history.IsVisible)
        {
            yield return _history.CreateRequest(_list, state.Clock.SeedNowMs);
        }

        if (ActiveCheck is { } check)
        {
            foreach (var request in _chart.GetRequests(check, state))
            {
                yield return request;
            }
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
        _list.SetAlerts(state.Alerts.Alerts, state.Alerts.Version);
        _list.SetTime(state.TimeTravel.SelectedTimeMs);
        _history.IsVisible = false;

        // The results of each location are not recorded, so history shows only the list and the chart.
        var isLive = !state.TimeTravel.IsActive;
        var hasDetails = area.Height >= MinHeightForLocations;
        var (upper, lower) = hasDetails && isLive && ActiveCheck is { } current
            ? area.SplitTop(area.Height - 4 - Math.Clamp(LocationsTable.GetListed(current).Count, 1, area.Height / 5))
            : (area, default);
        (upper, var chart) = hasDetails && ActiveCheck is { Kind: not CheckKind.Push }
            ? CheckLatencyChart.Split(upper, _list.Rows.Count, _isChartRequested)
            : (upper, default);
        var title = _list.Filter.Length > 0 ? $"checks: {_list.Filter}" : "checks";
        var marked = _list.HasMarks ? $"{_list.Marked.Count()} marked of " : "";
        var count = _list.IsLoaded ? $"{marked}{_list.Rows.Count}" : "";
        var inner = Panel.Draw(screen, upper, theme, title, _list.ConfigError.Length > 0 ? "invalid checks.conf" : count);
        Panel.DrawFooter(screen, upper, _list.ConfigMismatchWarning, theme.Warning, theme);
        if (_list.Selected is not { } selected)
        {
            var text = _list switch
            {
                { IsLoaded: false } or { IsLoadingHistory: true } => $"loading {theme.Ellipsis}",
                { HistoryError.Length: > 0 } => _list.HistoryError,
                { ConfigError.Length: > 0 } => _list.ConfigError,
                { Filter.Length: > 0 } => _list.FilterError ?? "no checks match the filter",
                _ when !isLive => "no checks ran at this time; press n to return to live data",
                _ => state.IsOperator ? $"{EmptyText}; press N to add one" : EmptyText,
            };
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        if (!_tables.TryGetValue((_list.HasGroupsOrLabels, isLive), out var table))
        {
            table = _tables[(_list.HasGroupsOrLabels, isLive)] = CreateTable(_list.HasGroupsOrLabels, isLive);
        }

        table.Draw(screen, inner, _list, state, theme);
        if (lower.Height > 0)
        {
            _locations.Draw(screen, lower, selected, state, theme);
        }

        if (chart.Height > 0)
        {
            _chart.Draw(screen, chart, selected, state, theme);
        }
    }

    /// <summary>Returns the selected check's reason if it is unhealthy, followed by any error in the checks file.</summary>
    private string FormatFullText()
    {
        var reason = ActiveCheck is { } check && (check.Status.State != AvailabilityUp || check.HasWarning)
            ? $"{check.Name}: {check.Status.Reason}"
            : "";
        return $"{reason}\n{_list.ConfigError}".Trim();
    }

    private static void DrawState(TableCell cell, CheckInfo check)
    {
        if (CheckFilter.IsPaused(check))
        {
            cell.DrawLabel(' ', "paused", cell.Theme.Muted);
        }
        else
        {
            var state = check.Status.State;
            cell.DrawLabel(cell.Theme.GetStateGlyph(state), CheckFilter.FormatState(check), cell.Theme.GetStateColor(state));
        }
    }

    private static void DrawLocationCount(TableCell cell, CheckInfo check)
    {
        if (check.Kind == CheckKind.Push)
        {
            return;
        }

        var okCount = check.Locations.Count(p => p.Result == LocationResult.Passed);
        var count = check.Locations.Count(p => p.Result != LocationResult.NotRun);
        cell.DrawNumber($"{okCount}/{count}", okCount == count ? cell.MutedStyle : cell.GetStyle(cell.Theme.Warning));
    }

    private static void ShowPushUrl(AppState state, string name) => state.Form = new PushUrlForm(state, name);

    private static void Duplicate(AppState state, string name) => state.Send(new GetConfig { Kind = "checks", Name = name }, response =>
    {
        if (response is not ConfigItem item)
        {
            state.Notice = (EntryActions.GetError(response), false);
        }
        else if (state.Form is null && state.Prompt is null)
        {
            state.Form = new CheckForm(item: null, original: new LoadedEntry(item));
        }
    });

    private ViewTable<CheckInfo> CreateTable(bool withGroups, bool isLive)
    {
        ViewTable<CheckInfo> table = new()
        {
            { new("CHECK", withGroups ? 16 : 10, 20, 40, 0), (cell, check, _) => DrawName(cell, check), GetDisplayName },
            { new("STATE", 14, 14, 14, 0), (cell, check, _) => DrawState(cell, check) },
        };
        if (isLive)
        {
            table.Add(new("SINCE", 6, 8, 12, 3, MinTableWidth: 86), (cell, check, state) => cell.DrawText(
                CheckFilter.IsPaused(check) ? "" : Durations.Write(state.Clock.GetAge(check.Status.GetStartMs()), cell.Buffer),
                cell.MutedStyle));
            table.Add(CheckHistoryBars.Layout, (cell, check, _) => _history.Draw(cell, check));
        }

        table.Add(new("24h", 7, 7, 8, 2, RightAligned: true), (cell, check, _) =>
            cell.DrawNumber(AvailabilityRatio.GetLastDay(check.Status).FormatShort(cell.Buffer), cell.MutedStyle));
        if (isLive)
        {
            table.Add(new("RESPONSE TIME", 13, 13, 13, 4, RightAligned: true), (cell, check, _) =>
                cell.DrawNumber(CheckTableWriter.FormatLatency(CheckTableWriter.GetMaxLatencyUs(check), cell.Buffer), cell.MutedStyle));
            table.Add(new("OK/ALL", 6, 6, 6, 5, RightAligned: true, MinTableWidth: 96), (cell, check, _) => DrawLocationCount(cell, check));
        }

        if (withGroups)
        {
            table.Add(new("GROUP, LABELS", 13, 13, 40, 3), (cell, check, _) => cell.DrawText(
                string.Join(' ', CheckRowList.GetListedLabels(check).Prepend(check.Group)).TrimStart(),
                cell.MutedStyle));
        }

        table.Add(new("REASON", 16, 60, 400, 1), (cell, check, _) => cell.DrawText(check.Status.Reason, cell.DefaultStyle));
        return table;
    }

    private static string GetDisplayName(CheckInfo check) => check.Title.Length > 0 ? check.Title : check.Name;

    private static void DrawName(TableCell cell, CheckInfo check) => cell.DrawName(GetDisplayName(check), cell.DefaultStyle.Bold);

    private string? GetSelectedName(bool isPush) =>
        _list.Selected is { } check && (check.Kind == CheckKind.Push) == isPush ? check.Name : null;

    private void ShowChanges(AppState state)
    {
        if (ActiveCheck is { } check)
        {
            Changes.ChangesView.OpenCheck(state, check.Name, GetSelectedNodeId(state), alert: null);
        }
    }

    private void Label(AppState state, string _) =>
        state.Form = CheckSelectionForm.ForLabels([.. _list.MarkedOrSelected.Select(check => check.Name)]);

    private void Mute(AppState state, string _) => MutePrompt.Show(state, [.. _list.MarkedOrSelected.Select(check => check.Name)]);

    private void StartMaintenance(AppState state, string _) =>
        state.Form = new MaintenanceForm(state, nodes: string.Join(", ", _list.MarkedOrSelected.Select(check => check.Name)));

    private void BeginFilter(AppState state) =>
        state.ShowPrompt(new Prompt("filter", CheckFilter.Hint) { OnTextChanged = _list.SetFilter }, _list.Filter);

    private void OpenNode(AppState state)
    {
        if (GetSelectedNodeId(state) is { } id)
        {
            state.OpenNode(id);
        }
    }
}
