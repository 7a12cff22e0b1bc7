namespace ClusterMonitor.Tui;

internal sealed class NodeView : IView
{
    private const int ChartsAPage = 3;

    public static readonly PageKey NeighbourKeys =
        new(", .", "other node", 0, (',', static state => Neighbour(state, -1)), ('.', static state => Neighbour(state, 1)));

    private readonly NodeBody _body = new();
    private bool _evidence;

    public NodeView() => Keys = new KeyMap
    {
        { "charts of 1m 5m 15m 1h 3h 6h 12h 24h 3d 7d 30d", PageKey.Zoom(static (state, by) => state.Node.Zoom(by), 1) },
        { "the node before or after", NeighbourKeys.At(9) },
        { "scroll the tables", PageKey.Scroll(_body.Scroll, static () => ChartsAPage, 10) },
        { "why it has this state: the evidence", new PageKey('e', "why this state", 7, _ => _evidence = !_evidence) },
        { "back to the nodes", new PageKey(Key.Esc, "back", 4, Leave) },
        { "", PageKeys.Processes.At(2), PageKeys.Warn.At(3), PageKeys.Help.At(5), PageKeys.Quit.At(6), PageKeys.Time.At(8) },
        { "its containers", PageKeys.Containers },
        { "", new(Key.Backspace, "", 0, Leave), PageKeys.Compare },
    };

    public string Name => "node";

    public IEnumerable<SeedRequest> Questions(AppState state) => state.Node.Questions();

    public long? ArrowMs(AppState state) => state.Node.Range.TenthMs;

    public KeyMap Keys { get; }

    public string Argument => "NODE";

    public IEnumerable<string> Choices(AppState state, string[] done) => done.Length == 0 ? PaletteCommands.NodeNames(state) : [];

    public string? Ask(AppState state, string argument) => OpenNamed(state, argument);

    public static string? OpenNamed(AppState state, string name)
    {
        if (state.Fleet.FindByName(name) is not { } node)
        {
            return $"there is no node {name}{DidYouMean.Hint(name, PaletteCommands.NodeNames(state))}";
        }

        state.Nodes.Select(node.Id);
        state.Node.Open(node.Id);
        return null;
    }

    public bool IsReady(AppState state) => NodeBody.IsReady(state);

    public void OnMouse(AppState state, Mouse mouse) => _body.Scroll(Math.Sign(mouse.Wheel));

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var row = state.Fleet.Find(state.Node.Id);
        if (row is null)
        {
            var inner = Panel.Draw(screen, area, theme, "node");
            var text = state.Node.Id is null ? "no node is open: choose one in the nodes view (1)"
                : state.Past.Fleet is not null ? "this node was not known then; n leads back to now"
                : "the seed no longer knows this node";
            Panel.Say(screen, inner, text, theme);
            return;
        }

        _body.Draw(screen, area, row, state, theme);
        if (_evidence)
        {
            EvidencePanel.Draw(screen, area, row, state, theme);
        }
    }

    private void Leave(AppState state)
    {
        if (_evidence)
        {
            _evidence = false;
        }
        else
        {
            state.ShowView<NodesView>();
        }
    }

    private static void Neighbour(AppState state, int by)
    {
        if (state.Node.Id is { } id)
        {
            state.Nodes.Select(id);
        }

        state.Nodes.Move(by);
        if (state.Nodes.Selected is { } selected)
        {
            state.Node.Open(selected.Id);
        }
    }
}
