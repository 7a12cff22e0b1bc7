namespace ClusterMonitor.Tui.Views.Checks;

/// <summary>Shows the round-trip latency between agents and between each agent and the seed, worst pairs first.</summary>
internal sealed class MeshView : IView
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private readonly ViewTable<MeshPair> _table = new()
    {
        { new("FROM", 6, 20, 40, 0), (cell, pair, _) => cell.DrawName(pair.From, cell.DefaultStyle.Bold), pair => pair.From },
        { new("TO", 6, 20, 40, 0), (cell, pair, _) => cell.DrawName(pair.To, cell.DefaultStyle.Bold), pair => pair.To },
        { new("METHOD", 6, 6, 6, 0), (cell, pair, _) => cell.DrawText(new LatencyDto(pair).By, cell.MutedStyle) },
        { new("ROUND TRIP", 10, 10, 10, 0, RightAligned: true), (cell, pair, _) => DrawRoundTrip(cell, pair) },
        {
            new("SINCE", 6, 8, 12, 1),
            (cell, pair, state) =>
                cell.DrawText(pair.SinceMs > 0 ? Durations.Write(state.Clock.GetAge(pair.SinceMs), cell.Buffer) : "", cell.MutedStyle)
        },
        {
            new("PREVIOUS", 8, 8, 8, 2, RightAligned: true),
            (cell, pair, _) => cell.DrawNumber(CheckTableWriter.FormatLatency(pair.BeforeUs, cell.Buffer), cell.MutedStyle)
        },
        { new("REASON", 12, 40, 400, 3), (cell, pair, _) => cell.DrawText(pair.Reason, cell.MutedStyle) },
    };

    private readonly RowList<MeshPair> _pairs =
        new(static (a, b) => a.From == b.From && a.To == b.To && a.IsSeed == b.IsSeed) { PinsFirstRow = true };

    private bool _isLoaded;

    public MeshView() => Keys = new KeyMap
    {
        { "", KeyboardShortcut.ForRowSelection(_ => _pairs, 1), new(Key.Enter, "open", 2, OpenSourceNode) },
        { "", CommonKeys.Back },
    };

    public string Name => "mesh";
    public KeyMap Keys { get; }

    public string? GetSelectedNodeId(AppState state) => state.Fleet.FindByName(_pairs.Selected?.From ?? "")?.Id;

    public bool IsReady(AppState state) => _isLoaded || state.LiveFleet.Seed.MeshDisabled;

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        yield return new SeedRequest("mesh", new MeshPull(), response =>
        {
            if (response is MeshFrame frame)
            {
                _isLoaded = true;
                _pairs.SetRows(frame.Pairs);
            }
        })
        { Interval = PollInterval };
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_pairs.OnMouse(mouse))
        {
            OpenSourceNode(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var inner = Panel.Draw(screen, area, theme, "latency mesh", $"{_pairs.Rows.Count}");
        if (_pairs.Rows.Count == 0)
        {
            var remedy = state.LiveFleet.Seed.MeshDisabled ? "turn on the mesh setting to use it" : "add a node, and wait 10 s";
            var text = IsReady(state)
                ? $"the mesh shows the latency between agents; {remedy}"
                : $"loading {theme.Ellipsis}";
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        _table.Draw(screen, inner, _pairs, state, theme);
    }

    private static void DrawRoundTrip(TableCell cell, MeshPair pair)
    {
        var isLost = pair is { RoundTripUs: 0, BeforeUs: > 0 };
        cell.DrawNumber(isLost ? "no reply" : CheckTableWriter.FormatLatency(pair.RoundTripUs, cell.Buffer), isLost
            ? cell.GetStyle(cell.Theme.Error)
            : cell.DefaultStyle);
    }

    private void OpenSourceNode(AppState state)
    {
        if (_pairs.Selected is { } pair && state.Fleet.FindByName(pair.From) is { } node)
        {
            state.OpenNode(node.Id);
        }
    }
}
