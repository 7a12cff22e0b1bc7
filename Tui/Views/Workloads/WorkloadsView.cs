using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.CommandPalette;

namespace ClusterMonitor.Tui.Views.Workloads;

/// <summary>
/// Base class for the views that list applications, containers, units, jobs or Kubernetes objects on one node or on all nodes. Agents
/// send this data only while a view requests it.
/// </summary>
internal abstract class WorkloadsView : IView
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(8);

    private readonly WorkloadKind _kind;
    private readonly ViewTable<WorkloadLine> _table;
    private readonly WorkloadOrder?[] _sortOrders;
    private string _loadedNodeName = "?";
    private WorkloadList? _list;
    private string _error = "";
    private bool _hasRefreshFailed;

    /// <param name="sortOrders">The sort order for each column, or null for a column that cannot be sorted.</param>
    protected WorkloadsView(string name, WorkloadKind kind, ViewTable<WorkloadLine> table, WorkloadOrder?[] sortOrders)
    {
        Name = name;
        _kind = kind;
        _table = table;
        _sortOrders = sortOrders;
        var opensBoard = kind is WorkloadKind.WorkloadApplications or WorkloadKind.WorkloadKubernetes;
        var open = new KeyboardShortcut(Key.Enter, opensBoard ? "board" : "node", 1, Open)
        {
            GetLabel = () => OpenLabel,
            IsVisible = _ => Rows.Selected is not null,
        };
        Keys = new KeyMap
        {
            { "", KeyboardShortcut.ForRowSelection(_ => Rows), open },
            {
                "sort by another column",
                new('s', "sort", 4, _ => Rows.CycleSortOrder(1, sortOrders)),
                new('S', "previous sort", 0, _ => Rows.CycleSortOrder(-1, sortOrders))
            },
            { "reverse the sort order", new KeyboardShortcut('r', "reverse", 0, _ => Rows.Reverse()) },
            { "", new KeyboardShortcut('/', "filter", 2, BeginFilter) },
        };
        if (kind != WorkloadKind.WorkloadKubernetes)
        {
            Keys.Add("run an action", ActionKeys.CreateActionKey(GetSelectedTarget, 3) with { IsVisible = IsNodeReporting });
            Keys.Add("follow the log", ActionKeys.CreateLogKey(GetSelectedTarget, 3) with { IsVisible = IsNodeReporting });
        }

        Keys.Add("", CommonKeys.CreateBackKey(() => Rows.Filter.Length > 0, () => Rows.SetFilter("")));
    }

    public string Name { get; }

    /// <summary>Gets the node whose workloads are listed, or an empty string for all nodes.</summary>
    public string NodeName { get; private set; } = "";

    public string ArgumentName => "NODE";

    public bool ShowsAllByDefault => true;

    public KeyMap Keys { get; }

    protected WorkloadRowList Rows { get; } = new();

    protected virtual string OpenLabel => "node";

    protected virtual string ItemsName => Name;

    protected virtual string FilterHint => "search by name, node, image or state";

    /// <summary>Gets the text that explains how items get into an empty list.</summary>
    protected abstract string EmptyHint { get; }

    public virtual string? GetSelectedNodeId(AppState state) => state.Fleet.FindByName(Rows.Selected?.Node ?? NodeName)?.Id;

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? PaletteCommands.GetNodeNames(state) : [];

    /// <summary>Selects the node whose workloads are listed. An empty argument selects all nodes.</summary>
    public string? ApplyArgument(AppState state, string argument)
    {
        if (argument.Length > 0 && state.Fleet.FindByName(argument) is null)
        {
            return $"unknown node \"{argument}\"{SpellingSuggester.FormatHint(argument, PaletteCommands.GetNodeNames(state))}";
        }

        NodeName = argument;
        return null;
    }

    public void ShowItem(AppState state, string name)
    {
        NodeName = "";
        Rows.SetFilter(name);
    }

    public virtual bool IsReady(AppState state) => _loadedNodeName == NodeName;

    public virtual IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        var node = NodeName;
        var query = new WorkloadsQuery { Node = node, Kind = _kind };
        if (_kind == WorkloadKind.WorkloadKubernetes)
        {
            query.Namespace = Rows.Namespace;
        }

        yield return new SeedRequest($"{Name} {node} {query.Namespace}", query, response => HandleResponse(node, response))
        {
            Interval = PollInterval,
            Timeout = RequestTimeout,
            QueueName = Name,
        };
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_table.GetHeadingAt(mouse) is { } column && _sortOrders[column] is { } order)
        {
            Rows.SortBy(order);
        }
        else if (Rows.OnMouse(mouse))
        {
            Open(state);
        }
    }

    public virtual void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var list = _loadedNodeName == NodeName ? _list : null;
        var note = list is null ? "" : Rows.Rows.Count == list.Total ? $"{list.Total}" : $"{Rows.Rows.Count} of {list.Total}";
        var unresponsiveSuffix = list is { Silent: > 0 } ? $", {Quantity.FormatCount(list.Silent, "node")} not responding" : "";
        var title = $"{ItemsName} on {(NodeName.Length > 0 ? NodeName : "all nodes")}{(Rows.Filter.Length > 0 ? $": {Rows.Filter}" : "")}";
        var staleSuffix = list is not null && _hasRefreshFailed ? ", stale" : "";
        var inner = Panel.Draw(screen, area, theme, title, note + unresponsiveSuffix + staleSuffix);
        if (list is null || Rows.Rows.Count == 0)
        {
            var text = _loadedNodeName != NodeName ? $"loading from {(NodeName.Length > 0 ? NodeName : "all nodes")} {theme.Ellipsis}"
                : _error.Length > 0 ? _error
                : Rows.Filter.Length > 0 ? $"no {ItemsName} match the filter"
                : $"no {ItemsName} found; {EmptyHint}";
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        var sortIndicator = Rows.IsDescending ? theme.SortDescendingGlyph : theme.SortAscendingGlyph;
        _table.Draw(screen, inner, Rows, state, theme, Array.IndexOf(_sortOrders, Rows.Order), sortIndicator);
        Panel.DrawFooter(screen, area, GetFooter(), theme.Text, theme);
    }

    /// <summary>The output explains a failure or gives the age of a stale row, and most screens have no room for it in a column.</summary>
    protected virtual string GetFooter() => Rows.Selected?.Output ?? "";

    protected virtual void Open(AppState state) => OpenNode(state);

    protected void OpenNode(AppState state)
    {
        if (Rows.Selected is { } workload && state.Fleet.FindByName(workload.Node) is { } node)
        {
            state.OpenNode(node.Id);
        }
    }

    private void HandleResponse(string node, object response)
    {
        _hasRefreshFailed = response is RequestFailed;
        if (_hasRefreshFailed && _loadedNodeName == node && _list is not null)
        {
            return; // Keep showing the previous result if a refresh fails.
        }

        _loadedNodeName = node;
        (_list, _error) = response switch
        {
            WorkloadList list => (list, ""),
            QueryRefused refused => (null, refused.Text),
            _ => (null, "no response from the seed"),
        };
        Rows.Update(_list);
    }

    private bool IsNodeReporting(AppState state) =>
        Rows.Selected is { } workload && state.LiveFleet.FindByName(workload.Node) is { IsReporting: true };

    private ActionTarget? GetSelectedTarget(AppState state) => Rows.Selected is { } workload ? ActionTarget.From(workload, state) : null;

    private void BeginFilter(AppState state) =>
        state.ShowPrompt(new Prompt("filter", FilterHint) { OnTextChanged = Rows.SetFilter }, Rows.Filter);
}
