using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Boards;
using ClusterMonitor.Tui.Views.Changes;
using ClusterMonitor.Tui.Views.CommandPalette;

namespace ClusterMonitor.Tui.Views.NodeDetails;

internal sealed class NodeView : IView
{
    private const int PanesPerPage = 3;

    public static readonly KeyboardShortcut AdjacentNodeKeys =
        new(", .", "prev/next", 0, (',', static state => OpenAdjacentNode(state, -1)), ('.', static state => OpenAdjacentNode(state, 1)));

    private readonly NodeDetailRenderer _detailRenderer = new();
    private readonly BoardView _board = new();
    private bool _showDiagnostics;

    public NodeView() => Keys = new KeyMap
    {
        { "zoom the charts, 1m to 30d", KeyboardShortcut.ForZoom(static (state, offset) => state.Node.ZoomCharts(offset), 1) },
        {
            "show the full text of alerts",
            AlertTextView.CreateKey(1, static state => AlertTextView.Open(state, NodeAlertLines.GetAlerts(state.Node.Id, state))) with
            {
                IsVisible = static state => NodeAlertLines.GetAlerts(state.Node.Id, state).Count > 0,
            }
        },
        { "previous or next node", AdjacentNodeKeys.WithPosition(9) },
        { "show what changed", ChangesView.CreateNodeKey(3) },
        { "show what fills the disk", DiskScans.DiskUsageView.CreateNodeKey(11) },
        { "scroll the tables", KeyboardShortcut.ForScrolling(_detailRenderer.Scroll, static () => PanesPerPage, 10) },
        { "expand the state details", CommonKeys.CreateExpandKey("state", 7, () => _showDiagnostics = !_showDiagnostics) },
        { "show its applications", new KeyboardShortcut('P', "applications", 4) },
        {
            "open a device's board",
            new KeyboardShortcut(Key.Enter, "board", 2, OpenBoard) { IsVisible = static state => FindBoard(state) is not null }
        },
        { "mute its alerts", Settings.NodeKeys.Mute.WithPosition(3) },
        { "plan downtime", Settings.NodeKeys.Maintenance.WithPosition(12) },
        { "edit its labels", Settings.NodeKeys.Labels.WithPosition(6) },
        { "remove a stopped node", Settings.NodeKeys.Remove.WithPosition(5) },
        { "rename the node", Settings.NodeKeys.Rename },
        { "retire the node", Settings.NodeKeys.Retire.WithPosition(5) },
        { "search its logs", Logs.LogsView.CreateKey(4) },
        { "list or sort its processes", CommonKeys.Processes.WithPosition(2), new KeyboardShortcut('s', "sort", 13, ToggleProcessOrder) },
        { "create an alert rule", CommonKeys.NewRule.WithPosition(3) with { ShortLabel = "rule" } },
        { "", CommonKeys.TimeNavigation.WithPosition(8) },
        { "open it in the explorer", CommonKeys.Compare with { Label = "explore", Position = 7 } },
        { "", CommonKeys.CreateBackKey(() => _showDiagnostics, () => _showDiagnostics = false) },
    };

    public string Name => "node";

    public string GetTitle(AppState state) => state.LiveFleet.Find(state.Node.Id)?.Name ?? Name;

    public string? GetChartedNodeId(AppState state) => state.Node.Id;

    public IEnumerable<SeedRequest> GetRequests(AppState state) =>
        state.Node.GetRequests()
            .Concat(state.FilteredAlerts.GetRequests(state.Alerts, state.Node.Id ?? "", ""))
            .Concat(GetBoard(state)?.GetRequests(state) ?? []);

    public long? GetArrowStepMs(AppState state) => state.Node.DisplayedRange.PanStepMs;

    public KeyMap Keys { get; }

    public string ArgumentName => "NODE";

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? PaletteCommands.GetNodeNames(state) : [];

    public string? ApplyArgument(AppState state, string argument) => OpenByName(state, argument);

    public static string? OpenByName(AppState state, string name)
    {
        if (state.Fleet.FindByName(name) is not { } node)
        {
            return $"unknown node \"{name}\"{SpellingSuggester.FormatHint(name, PaletteCommands.GetNodeNames(state))}";
        }

        state.Nodes.Select(node.Id);
        state.Node.Open(node.Id);
        return null;
    }

    public bool IsReady(AppState state) => NodeDetailRenderer.IsReady(state) && GetBoard(state)?.IsReady(state) != false;

    public void OnMouse(AppState state, Mouse mouse) => _detailRenderer.Scroll(Math.Sign(mouse.WheelDelta));

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var row = state.Fleet.Find(state.Node.Id);
        if (row is null)
        {
            var inner = Panel.Draw(screen, area, theme, "node");
            var text = state.Node.Id is null ? "no node selected; select one in the nodes view (1)"
                : state.TimeTravel.Fleet is not null ? "the node did not exist at this time; press n to return to live data"
                : "the node no longer exists";
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        _detailRenderer.Draw(screen, area, row, state, theme, GetBoard(state));
        if (_showDiagnostics)
        {
            NodeDiagnosticsPanel.Draw(screen, area, row, state, theme);
        }
    }

    /// <summary>Returns the board that replaces the charts of a node without host metrics.</summary>
    private static (string Name, string Node)? FindBoard(AppState state) => state.Fleet.Find(state.Node.Id) switch
    {
        { Identity.IsDevice: true } row => (BoardFormat.DevicesBoard, row.Name),
        { AreHostMetricsDisabled: true } row when state.Node.Metrics is { ReadsKubernetes: true } =>
            (BoardFormat.KubernetesBoard, row.Name),
        _ => null,
    };

    private static void OpenBoard(AppState state)
    {
        if (FindBoard(state) is { } board)
        {
            BoardView.Open(state, board.Name, board.Node);
        }
    }

    private BoardView? GetBoard(AppState state)
    {
        if (FindBoard(state) is not { } board)
        {
            return null;
        }

        _board.SelectInstance(board.Name, board.Node);
        _board.ZoomTo(state.Node.RangeIndex);
        return _board;
    }

    private static void ToggleProcessOrder(AppState state) => state.Node.SortsProcessesByMemory = !NodePanes.SortsProcessesByMemory(state);

    private static void OpenAdjacentNode(AppState state, int offset)
    {
        if (state.Node.Id is { } id)
        {
            state.Nodes.Select(id);
        }

        state.Nodes.MoveSelection(offset);
        if (state.Nodes.Selected is { } selected)
        {
            state.Node.Open(selected.Id);
        }
    }
}
