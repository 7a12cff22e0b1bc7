using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.CommandPalette;
using ClusterMonitor.Tui.Views.Explorer;
using ClusterMonitor.Tui.Views.NodeDetails;

namespace ClusterMonitor.Tui.Views.Processes;

/// <summary>
/// Lists all processes on the open node. The agent collects the list on demand. For past times and for nodes that are not
/// reporting, only the stored top processes are available.
/// </summary>
internal sealed class ProcessesView : IView
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(6);

    // Indexed by table column; null marks a column that cannot be sorted.
    private static readonly ProcessOrder?[] ColumnSortOrders =
        [
            ProcessOrder.Name, ProcessOrder.Pid, ProcessOrder.User, ProcessOrder.Cpu, ProcessOrder.Memory, ProcessOrder.Read,
            ProcessOrder.Write, null, null,
        ];

    private readonly ProcessRowList _rows = new();
    private readonly ViewTable<ProcessRow> _table;
    private (string Node, long? AtMs) _loadedKey = ("", null);
    private ProcessList? _list;
    private string _error = "";

    public ProcessesView()
    {
        Keys = new KeyMap
        {
            { "chart the program's memory and CPU", new KeyboardShortcut(Key.Enter, "chart", 1, ChartSelected) },
            {
                "sort by another column",
                new('s', "sort", 1, _ => _rows.CycleSortOrder(1)),
                new('S', "previous sort", 0, _ => _rows.CycleSortOrder(-1))
            },
            { "reverse the sort order", new KeyboardShortcut('r', "reverse", 0, _ => _rows.Reverse()) },
            { "show or hide the process tree", new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "tree", 2, _ => _rows.ToggleTree()) },
            { "", new KeyboardShortcut('/', "filter", 3, BeginFilter) },
            { "kill the process", ActionKeys.CreateActionKey(GetSelectedTarget, 4) with { IsVisible = CanRunAction } },
            { "", CommonKeys.CreateBackKey(() => _rows.Filter.Length > 0, () => _rows.SetFilter("")) },
            { "previous or next node", NodeView.AdjacentNodeKeys.WithPosition(7) },
            { "", CommonKeys.TimeNavigation.WithPosition(8), CommonKeys.NewRule },
            { "", KeyboardShortcut.ForRowSelection(_ => _rows) },
        };
        _table = new ViewTable<ProcessRow>
        {
            { new("NAME", 22, 32, 60, 0), (cell, row, _) => DrawName(cell, row) },
            {
                new("PID", 7, 7, 8, 3, RightAligned: true),
                (cell, row, _) => cell.DrawNumber(ProcessFormatter.FormatPid(row.Process.Pid, row.Process.Count), cell.MutedStyle)
            },
            {
                new("USER", 8, 10, 16, 4),
                (cell, row, _) =>
                    cell.DrawName(row.Process.User, row.Process.User == "root" ? cell.GetStyle(cell.Theme.Warning) : cell.DefaultStyle)
            },
            { new("CPU", 5, 5, 6, 0, RightAligned: true), (cell, row, _) => DrawCpu(cell, row.Process.CpuPermyriad / 10_000.0) },
            {
                new("MEM", 8, 8, 9, 1, RightAligned: true),
                (cell, row, _) => cell.DrawNumber(
                    ProcessFormatter.FormatMemory(row.Process.ResidentBytes, row.Process.IsMemoryEstimated),
                    cell.GetStyle(cell.Theme.Mauve))
            },
            {
                new("READ/s", 7, 8, 9, 5, RightAligned: true),
                (cell, row, _) => DrawRate(cell, row.Process.ReadBytesPerS, cell.Theme.Accent)
            },
            {
                new("WRITE/s", 7, 8, 9, 5, RightAligned: true),
                (cell, row, _) => DrawRate(cell, row.Process.WriteBytesPerS, cell.Theme.SevereWarning)
            },
            { new("THR", 4, 4, 5, 7, RightAligned: true), (cell, row, _) => cell.DrawNumber(row.Process.Threads, cell.MutedStyle) },
            { new("AGE", 7, 8, 8, 6, RightAligned: true), (cell, row, _) => DrawAge(cell, row.Process.StartedMs) },
        };
    }

    public string Name => "processes";

    public long? GetArrowStepMs(AppState state) => 1000;

    public string ArgumentName => "NODE";

    public KeyMap Keys { get; }

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? PaletteCommands.GetNodeNames(state) : [];

    public string? ApplyArgument(AppState state, string argument) => NodeView.OpenByName(state, argument);

    public bool IsReady(AppState state) =>
        _loadedKey == (state.Node.Id, GetTimeMs(state)) && (_list is not null || _error.Length > 0);

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (state.Node.Id is not { } id)
        {
            yield break;
        }

        var atMs = GetTimeMs(state);
        yield return new SeedRequest(
            $"processes {id} {atMs}",
            new ProcessesQuery { Node = id, TimeMs = atMs ?? 0 },
            response => HandleResponse((id, atMs), response))
        {
            Interval = atMs is null ? PollInterval : null,
            Timeout = RequestTimeout,
            QueueName = "processes",
        };

        // The details provide the time of the last sample.
        if (atMs is null && state.Fleet.Find(id) is { HasCurrentMetrics: false })
        {
            yield return state.Node.CreateDetailRequest(id);
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_table.GetHeadingAt(mouse) is { } column && ColumnSortOrders[column] is { } order)
        {
            _rows.SortBy(order);
        }
        else
        {
            _rows.OnMouse(mouse);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var nodeName = state.Fleet.Find(state.Node.Id)?.Name ?? "";
        var isLoaded = _loadedKey == (state.Node.Id, GetTimeMs(state));
        var age = SampleAge.Format(state.Fleet.Find(state.Node.Id), state);
        var note = (isLoaded ? _list : null) switch
        {
            null => "",
            { Total: var total } when age is not null => $"top {total} (stale, {age})",
            { BusiestOnly: true, Total: var total } => $"top {total} (historical)",
            { Total: var total } => _rows.Rows.Count == total ? $"{total}" : $"{_rows.Rows.Count} of {total}",
        };
        if (isLoaded && _rows.Rows.Any(row => row.Process.IsMemoryEstimated))
        {
            note += $", {ProcessFormatter.EstimateLegend}";
        }

        // The legend is omitted if it would truncate the node name in the title. The frame takes eight columns.
        var title = $"processes on {nodeName}{(_rows.Filter.Length > 0 ? $": {_rows.Filter}" : "")}";
        var extendedNote = $"{note}, {ProcessFormatter.SharedMemoryLegend}";
        var rows = _rows.Rows.Select(row => (nodeName, row.Name, row.Process.User, row.Process.ResidentBytes));
        if (isLoaded && title.Length + extendedNote.Length + 8 < area.Width && ProcessFormatter.HasPool(rows))
        {
            note = extendedNote;
        }

        var inner = Panel.Draw(screen, area, theme, title, note);
        if (isLoaded && _list is { Notice.Length: > 0 })
        {
            inner = DrawNotice(screen, inner, _list.Notice, theme);
        }

        if (!isLoaded || _list is null || _rows.Rows.Count == 0)
        {
            var text = state.Node.Id is null ? "no node selected; select one in the nodes view (1)"
                : isLoaded && (_list is not null || _error.Length > 0) ? EmptyMessage
                : $"loading processes from {nodeName} {theme.Ellipsis}";
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        _table.Draw(screen, inner, _rows, state, theme, Array.IndexOf(ColumnSortOrders, _rows.Order));
        if (age is not null)
        {
            screen.SetForeground(inner, theme.Muted);
        }
    }

    private static long? GetTimeMs(AppState state) =>
        state.TimeTravel.SelectedTimeMs ?? SampleAge.GetStaleTimeMs(state.Fleet.Find(state.Node.Id), state);

    private string EmptyMessage => _error.Length > 0 ? _error : "no processes match the filter";

    private void HandleResponse((string Node, long? AtMs) key, object response)
    {
        if (response is RequestFailed && _loadedKey == key && _list is not null)
        {
            return; // Keep showing the previous result if a refresh fails.
        }

        _loadedKey = key;
        (_list, _error) = response switch
        {
            ProcessList list => (list, ""),
            QueryRefused refused => (null, refused.Text),
            _ => (null, "no response from the seed"),
        };
        _rows.Update(_list);
    }

    /// <summary>Returns the area below the notice.</summary>
    private static Rect DrawNotice(Screen screen, Rect area, string notice, Theme theme)
    {
        var lines = TextWrapper.Wrap(notice, Math.Max(1, area.Width - 2), maxLines: Math.Max(1, area.Height / 2));
        foreach (var (i, line) in lines.Index())
        {
            screen.DrawText(area.X + 1, area.Y + i, line, new Style(theme.Warning), area.Width - 2);
        }

        return area.SplitTop(lines.Count).Below;
    }

    private static void DrawCpu(TableCell cell, double fraction) => cell.DrawNumber(
        Quantity.Percent(fraction, cell.Buffer),
        cell.GetStyle(fraction > 0.005 ? cell.Theme.GetHeatColor(Math.Min(1, fraction)) : cell.Theme.Muted));

    /// <param name="bytesPerSecond">The rate in bytes per second, or a negative value if it is unknown.</param>
    private static void DrawRate(TableCell cell, long bytesPerSecond, uint color) =>
        cell.DrawNumber(bytesPerSecond < 0 ? "-" : Quantity.Rate(bytesPerSecond, cell.Buffer), bytesPerSecond > 0
            ? cell.GetStyle(color)
            : cell.MutedStyle);

    private void DrawAge(TableCell cell, long startedMs)
    {
        if (startedMs > 0)
        {
            var age = TimeSpan.FromMilliseconds(Math.Max(0, _list!.TimeMs - startedMs));
            cell.DrawNumber(Durations.Write(age, cell.Buffer), cell.MutedStyle);
        }
    }

    private static void DrawName(TableCell cell, ProcessRow row)
    {
        var indent = Math.Min(2 * row.Depth, Math.Max(0, cell.Position.Width - 12));
        var width = cell.Position.Width - indent;
        var name = ProcessFormatter.ShortenName(row.Name, width, $"{cell.Theme.Ellipsis}");
        cell.Screen.DrawField(cell.Position.X + indent, cell.Y, name, width, cell.NameStyle);
    }

    private static bool CanRunAction(AppState state) =>
        !state.TimeTravel.IsActive && state.LiveFleet.Find(state.Node.Id) is { HasCurrentMetrics: true };

    private ActionTarget? GetSelectedTarget(AppState state)
    {
        if (state.TimeTravel.IsActive)
        {
            state.Notice = ("cannot run actions while viewing history; press n to return to live data", false);
            return null;
        }

        // The PID of a stored row may have been reused, and a row of several processes has none.
        return _list is { BusiestOnly: false } && _rows.Selected?.Process is { } process
            && state.LiveFleet.Find(state.Node.Id) is { } node
            ? new ActionTarget(node, "") { Process = process }
            : null;
    }

    private void ChartSelected(AppState state)
    {
        if (_rows.Selected is { } selected)
        {
            ExplorerView.ShowProgram(state, _loadedKey.Node, selected.Process);
        }
    }

    private void BeginFilter(AppState state) =>
        state.ShowPrompt(new Prompt("filter", "search by name, PID or user:NAME") { OnTextChanged = _rows.SetFilter }, _rows.Filter);
}
