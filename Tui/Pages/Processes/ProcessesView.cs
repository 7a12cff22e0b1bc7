namespace ClusterMonitor.Tui;

/// <summary>
/// All processes of the open node's machine, as its agent sees them while somebody looks; of the past, the busiest that are kept.
/// </summary>
internal sealed class ProcessesView : IView
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(6);

    // In the order of the columns.
    private static readonly ProcessOrder?[] Orders =
        [
            ProcessOrder.Pid, ProcessOrder.User, ProcessOrder.Cpu, ProcessOrder.Memory, ProcessOrder.Read, ProcessOrder.Write, null, null,
            ProcessOrder.Name,
        ];

    private readonly ProcessRows _rows = new();
    private readonly PageTable<ProcessRow> _table;
    private (string Node, long? AtMs) _of = ("", null);
    private ProcessList? _list;
    private string _refusal = "";

    public ProcessesView()
    {
        Keys = new KeyMap
        {
            { "", new('s', "sort", 1, _ => _rows.Step(1)), new('S', "", 0, _ => _rows.Step(-1)), new('r', "", 0, _ => _rows.Reverse()) },
            { "", new('v', "tree", 2, _ => _rows.ToggleTree()), new('/', "filter", 3, BeginFilter) },
            { "", ActionKeys.Act(Selected, 4) },
            { "", new(Key.Esc, "back", 4, Leave), new(Key.Backspace, "", 0, static state => state.ShowView<NodeView>()) },
            { "", PageKeys.Help.At(5), PageKeys.Quit.At(6), NodeView.NeighbourKeys.At(7), PageKeys.Time.At(8), PageKeys.Warn },
            { "", PageKey.Rows(_ => _rows) },
        };
        _table = new PageTable<ProcessRow>
        {
            { new("PID", 7, 7, 8, 3, RightAligned: true), (cell, row, _) => cell.Number(row.Process.Pid, cell.Muted) },
            {
                new("USER", 8, 10, 16, 4),
                (cell, row, _) => cell.Text(row.Process.User, row.Process.User == "root" ? cell.In(cell.Theme.Warn) : cell.Plain)
            },
            { new("CPU", 5, 5, 6, 0, RightAligned: true), (cell, row, _) => DrawCpu(cell, row.Process.CpuPermyriad / 10_000.0) },
            {
                new("MEM", 8, 8, 9, 1, RightAligned: true),
                (cell, row, _) => cell.Number(Quantity.Size(row.Process.ResidentBytes, cell.Buffer), cell.In(cell.Theme.Mauve))
            },
            {
                new("READ/s", 7, 8, 9, 5, RightAligned: true),
                (cell, row, _) => DrawRate(cell, row.Process.ReadBytesPerS, cell.Theme.Accent)
            },
            {
                new("WRITE/s", 7, 8, 9, 5, RightAligned: true),
                (cell, row, _) => DrawRate(cell, row.Process.WriteBytesPerS, cell.Theme.Serious)
            },
            { new("THR", 4, 4, 5, 7, RightAligned: true), (cell, row, _) => cell.Number(row.Process.Threads, cell.Muted) },
            { new("AGE", 7, 8, 8, 6, RightAligned: true), (cell, row, _) => DrawAge(cell, row.Process.StartedMs) },
            { new("NAME", 10, 24, 200, 0), (cell, row, _) => DrawName(cell, row) },
        };
    }

    public string Name => "processes";

    public bool IsTab => false;

    public long? ArrowMs(AppState state) => 1000;

    public string Argument => "NODE";

    public KeyMap Keys { get; }

    public IEnumerable<string> Choices(AppState state, string[] done) => done.Length == 0 ? PaletteCommands.NodeNames(state) : [];

    public string? Ask(AppState state, string argument) => NodeView.OpenNamed(state, argument);

    public bool IsReady(AppState state) => _of == (state.Node.Id, state.Past.AtMs) && (_list is not null || _refusal.Length > 0);

    public IEnumerable<SeedRequest> Questions(AppState state)
    {
        if (state.Node.Id is not { } id)
        {
            yield break;
        }

        var at = state.Past.AtMs;
        yield return new SeedRequest(
            $"processes {id} {at}", new ProcessesQuery { Node = id, TimeMs = at ?? 0 }, answer => Take((id, at), answer))
        {
            Every = at is null ? Every : null,
            Patience = Patience,
            Lane = "processes",
        };
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_table.HeadingAt(mouse) is { } column && Orders[column] is { } order)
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
        var node = state.Fleet.Find(state.Node.Id)?.Name ?? "";
        var isOf = _of == (state.Node.Id, state.Past.AtMs);
        var note = (isOf ? _list : null) switch
        {
            null => "",
            { BusiestOnly: true, Total: var total } => $"the busiest {total} of that second",
            { Total: var total } => _rows.Rows.Count == total ? $"{total}" : $"{_rows.Rows.Count} of {total}",
        };
        var inner = Panel.Draw(screen, area, theme, $"processes of {node}{(_rows.Filter.Length > 0 ? $": {_rows.Filter}" : "")}", note);
        if (!isOf || _list is null || _rows.Rows.Count == 0)
        {
            var text = state.Node.Id is null ? "no node is open: choose one in the nodes view (1)"
                : isOf && (_list is not null || _refusal.Length > 0) ? NothingListed
                : $"asking {node} {theme.Ellipsis}";
            Panel.Say(screen, inner, text, theme);
            return;
        }

        _table.Draw(screen, inner, _rows, state, theme, Array.IndexOf(Orders, _rows.Order));
    }

    private string NothingListed => _refusal.Length > 0 ? _refusal : "no process matches the filter";

    private void Take((string Node, long? AtMs) of, object answer)
    {
        if (answer is RequestFailed && _of == of && _list is not null)
        {
            return; // what was seen last stays in sight
        }

        _of = of;
        (_list, _refusal) = answer switch
        {
            ProcessList list => (list, ""),
            QueryRefused refused => (null, refused.Text),
            _ => (null, "the seed did not answer"),
        };
        _rows.Take(_list);
    }

    private static void DrawCpu(TableCell cell, double share) => cell.Number(
        Quantity.Percent(share, cell.Buffer), cell.In(share > 0.005 ? cell.Theme.Heat(Math.Min(1, share)) : cell.Theme.Muted));

    /// <param name="bytesPerS">Negative: not known.</param>
    private static void DrawRate(TableCell cell, long bytesPerS, uint colour) =>
        cell.Number(bytesPerS < 0 ? "-" : Quantity.Rate(bytesPerS, cell.Buffer), bytesPerS > 0 ? cell.In(colour) : cell.Muted);

    private void DrawAge(TableCell cell, long startedMs)
    {
        if (startedMs > 0)
        {
            var age = TimeSpan.FromMilliseconds(Math.Max(0, _list!.TimeMs - startedMs));
            cell.Number(Durations.Write(age, cell.Buffer), cell.Muted);
        }
    }

    private static void DrawName(TableCell cell, ProcessRow row)
    {
        var indent = Math.Min(2 * row.Depth, Math.Max(0, cell.Place.Width - 12));
        cell.Screen.Field(cell.Place.X + indent, cell.Y, row.Process.Name, cell.Place.Width - indent, cell.Name);
    }

    private ActionTarget? Selected(AppState state)
    {
        if (state.Past.Active)
        {
            state.Notice = ("this is the past: n goes back to now", false);
            return null;
        }

        return _rows.Selected?.Process is { } process && state.Live.Find(state.Node.Id) is { } node
            ? new ActionTarget(node, "") { Process = process }
            : null;
    }

    private void Leave(AppState state)
    {
        if (_rows.Filter.Length == 0)
        {
            state.ShowView<NodeView>();
        }

        _rows.FilterBy("");
    }

    private void BeginFilter(AppState state) =>
        state.Type(new Prompt("filter", "part of a name, a user, or a number") { Typed = _rows.FilterBy }, _rows.Filter);
}
