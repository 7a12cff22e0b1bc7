namespace ClusterMonitor.Tui;

/// <summary>Containers, services and jobs of all machines, or of one. Agents look only while somebody watches.</summary>
internal abstract class WorkloadsView : IView
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    private readonly WorkloadKind _kind;
    private readonly WorkloadRows _rows = new();
    private readonly PageTable<WorkloadLine> _table;
    private readonly WorkloadOrder?[] _orders;
    private string _node = "";
    private string _answered = "?";
    private WorkloadList? _list;
    private string _refusal = "";

    /// <param name="orders">By which the columns sort; null: by none.</param>
    protected WorkloadsView(string name, WorkloadKind kind, PageTable<WorkloadLine> table, WorkloadOrder?[] orders)
    {
        Name = name;
        _kind = kind;
        _table = table;
        _orders = orders;
        Keys = new KeyMap
        {
            { "", PageKey.Rows(_ => _rows), new(Key.Enter, "its machine", 1, Open) },
            { "", new('s', "sort", 2, _ => _rows.Step(1)), new('S', "", 0, _ => _rows.Step(-1)), new('r', "", 0, _ => _rows.Reverse()) },
            { "", new PageKey('/', "filter", 3, BeginFilter) },
            { "", ActionKeys.Act(Selected, 3), ActionKeys.Log(Selected, 3) },
            { "", new(Key.Esc, "back", 4, Leave), new(Key.Backspace, "", 0, PageKeys.ToNodes) },
            { "", PageKeys.Help.At(5), PageKeys.Quit.At(6), PageKeys.NextView.At(7) },
        };
    }

    public string Name { get; }

    public bool IsTab => false;

    public string Argument => "NODE";

    public bool CanShowAll => true;

    public KeyMap Keys { get; }

    public IEnumerable<string> Choices(AppState state, string[] done) => done.Length == 0 ? PaletteCommands.NodeNames(state) : [];

    /// <summary>An empty argument: those of all nodes.</summary>
    public string? Ask(AppState state, string argument)
    {
        if (argument.Length > 0 && state.Fleet.FindByName(argument) is null)
        {
            return $"there is no node {argument}{DidYouMean.Hint(argument, PaletteCommands.NodeNames(state))}";
        }

        _node = argument;
        return null;
    }

    public bool IsReady(AppState state) => _answered == _node;

    public IEnumerable<SeedRequest> Questions(AppState state)
    {
        var node = _node;
        yield return new SeedRequest(
            $"{Name} {node}", new WorkloadsQuery { Node = node, Kind = _kind }, answer => Take(node, answer))
        {
            Every = Every,
            Patience = Patience,
            Lane = Name,
        };
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_table.HeadingAt(mouse) is { } column && _orders[column] is { } order)
        {
            _rows.SortBy(order);
        }
        else if (_rows.OnMouse(mouse))
        {
            Open(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var list = _answered == _node ? _list : null;
        var note = list is null ? "" : _rows.Rows.Count == list.Total ? $"{list.Total}" : $"{_rows.Rows.Count} of {list.Total}";
        var silent = list is { Silent: > 0 } ? $", {list.Silent} silent" : "";
        var title = $"{Name} of {(_node.Length > 0 ? _node : "all nodes")}{(_rows.Filter.Length > 0 ? $": {_rows.Filter}" : "")}";
        var inner = Panel.Draw(screen, area, theme, title, note + silent);
        if (list is null || _rows.Rows.Count == 0)
        {
            var text = _answered != _node ? $"asking {(_node.Length > 0 ? _node : "all nodes")} {theme.Ellipsis}"
                : _refusal.Length > 0 ? _refusal
                : _rows.Filter.Length > 0 ? $"none of the {Name} match the filter"
                : $"there are no {Name}";
            Panel.Say(screen, inner, text, theme);
            return;
        }

        _table.Draw(screen, inner, _rows, state, theme, Array.IndexOf(_orders, _rows.Order));
    }

    private static void Open(AppState state, WorkloadLine workload)
    {
        if (state.Fleet.FindByName(workload.Node) is { } node)
        {
            state.OpenNode(node.Id);
        }
    }

    private void Take(string node, object answer)
    {
        if (answer is RequestFailed && _answered == node && _list is not null)
        {
            return; // what was seen last stays in sight
        }

        _answered = node;
        (_list, _refusal) = answer switch
        {
            WorkloadList list => (list, ""),
            QueryRefused refused => (null, refused.Text),
            _ => (null, "the seed did not answer"),
        };
        _rows.Take(_list);
    }

    private ActionTarget? Selected(AppState state) => _rows.Selected is { } workload ? ActionTarget.Of(workload, state) : null;

    private void Open(AppState state)
    {
        if (_rows.Selected is { } workload)
        {
            Open(state, workload);
        }
    }

    private void Leave(AppState state)
    {
        if (_rows.Filter.Length == 0)
        {
            state.ShowView<NodesView>();
        }

        _rows.FilterBy("");
    }

    private void BeginFilter(AppState state) =>
        state.Type(new Prompt("filter", "part of a name, a node, an image or a state") { Typed = _rows.FilterBy }, _rows.Filter);
}
