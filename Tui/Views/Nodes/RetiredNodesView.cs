using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Views.NodeDetails;

namespace ClusterMonitor.Tui.Views.Nodes;

/// <summary>Lists the retired nodes, and opens a node at the time when it was last up.</summary>
internal sealed class RetiredNodesView : IView
{
    private readonly RowList<Row> _list = new(static (a, b) => a.Node.NodeId == b.Node.NodeId);
    private readonly ViewTable<Row> _table = new()
    {
        { new("NODE", 8, 24, 60, 0), (cell, row, _) => cell.DrawName(row.Node.Name, cell.NameStyle) },
        { new("FIRST SEEN", 19, 20, 24, 2), (cell, row, _) => cell.DrawText(row.FirstSeen, cell.DefaultStyle) },
        { new("LAST SEEN", 19, 20, 24, 1), (cell, row, _) => cell.DrawText(row.LastSeen, cell.DefaultStyle) },
        { new("RETIRED BY", 10, 12, 24, 3), (cell, row, _) => cell.DrawText(row.RetiredBy, cell.MutedStyle) },
        { new("LABELS", 10, 24, 400, 4), (cell, row, _) => cell.DrawText(row.Labels, cell.MutedStyle) },
    };

    private string _selector = "";
    private string _title = "retired nodes";
    private string? _emptyText;

    public RetiredNodesView() => Keys = new KeyMap
    {
        { "open it at its last sample", new KeyboardShortcut(Key.Enter, "history", 1, OpenNode) },
        { "delete the node's history", new KeyboardShortcut('D', "remove", 2, ConfirmRemoval) { RequiresOperator = true } },
        { "", new KeyboardShortcut(Key.Esc, "back", 20, static state => state.GoBack()), KeyboardShortcut.ForRowSelection(_ => _list) },
    };

    public string Name => "retired";

    public KeyMap Keys { get; }

    public string ArgumentName => "NODES";

    public bool ShowsAllByDefault => true;

    public string? ApplyArgument(AppState state, string argument)
    {
        _selector = argument;
        _emptyText = null;
        _list.SetRows([]);
        return null;
    }

    public bool IsReady(AppState state) => _emptyText is not null;

    public IEnumerable<SeedRequest> GetRequests(AppState state) =>
    [
        new($"{Name} {_selector}", new ListRetiredNodes { Selector = _selector }, response =>
        {
            var list = response as RetiredNodeList ?? new RetiredNodeList();
            _emptyText = response is RetiredNodeList
                ? "no retired nodes; type :retire on a stopped node to remove it from the list but keep its history"
                : (response as QueryRefused)?.Text ?? "no response from the seed";
            _title = list.Total > list.Nodes.Count
                ? $"retired nodes: {list.Nodes.Count} of {list.Total}; filter with :retired NODES"
                : $"retired nodes {_selector}".TrimEnd();
            _list.SetRows([.. list.Nodes.Select(node => new Row(node, Format(node.FirstSeenMs, state), Format(node.LastSeenMs, state)))]);
        })
        { Interval = TimeSpan.FromSeconds(5) },
    ];

    public void OnMouse(AppState state, Mouse mouse) => _list.OnMouse(mouse);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var inner = Panel.Draw(screen, area, theme, _title);
        if (_list.Selected is null)
        {
            Panel.DrawMessage(screen, inner, _emptyText ?? $"loading {theme.Ellipsis}", theme);
            return;
        }

        _table.Draw(screen, inner, _list, state, theme);
    }

    private static string Format(long timeMs, AppState state) =>
        state.Clock.FormatLongTime(timeMs, stackalloc char[Quantity.BufferSize]).ToString();

    private void OpenNode(AppState state)
    {
        if (_list.Selected is { Node: var node })
        {
            state.SeekTo(node.LastSeenMs - 1);
            state.Node.Open(node.NodeId);
            state.ShowView<NodeView>();
        }
    }

    private void ConfirmRemoval(AppState state)
    {
        if (_list.Selected is { Node: var node })
        {
            state.Form = new ConfirmationForm(
                "Remove node",
                $"Remove {node.Name} and delete its history?",
                "Remove",
                (current, complete) => current.SendCommand(new ForgetNode { Node = node.NodeId }, complete));
        }
    }

    private sealed record Row(RetiredNode Node, string FirstSeen, string LastSeen)
    {
        public string RetiredBy => Node.RetiredBy.Length > 0 ? Node.RetiredBy : "system";

        public string Labels { get; } = string.Join(' ', Node.Labels.Select(label => $"{label.Key}={label.Value}"));
    }
}
