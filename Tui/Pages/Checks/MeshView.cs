namespace ClusterMonitor.Tui;

/// <summary>How far agents are from each other and from the seed, worst pairs first.</summary>
internal sealed class MeshView : IView
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(2);

    private readonly PageTable<MeshPair> _table = new()
    {
        { new("FROM", 8, 20, 40, 0), (cell, pair, _) => cell.Text(pair.From, cell.Plain.Bold) },
        { new("TO", 8, 20, 40, 0), (cell, pair, _) => cell.Text(pair.To, cell.Plain.Bold) },
        { new("ROUND TRIP", 10, 10, 10, 0, RightAligned: true), (cell, pair, _) => DrawRoundTrip(cell, pair) },
        {
            new("SINCE", 6, 8, 12, 1),
            (cell, pair, state) =>
                cell.Text(pair.SinceMs > 0 ? Durations.Write(state.Clock.Age(pair.SinceMs), cell.Buffer) : "", cell.Muted)
        },
        {
            new("BEFORE", 6, 7, 8, 2, RightAligned: true),
            (cell, pair, _) => cell.Number(CheckTables.Phase(pair.BeforeUs, cell.Buffer), cell.Muted)
        },
        { new("REASON", 12, 40, 400, 3), (cell, pair, _) => cell.Text(pair.Reason, cell.Muted) },
    };

    private readonly RowList<MeshPair> _pairs = new(static (a, b) => a.From == b.From && a.To == b.To) { StaysFirst = true };
    private bool _isKnown;

    public MeshView() => Keys = new KeyMap
    {
        { "", PageKey.Rows(_ => _pairs, 1), new(Key.Enter, "open", 2, Open) },
        { "", new(Key.Esc, "back", 3, PageKeys.ToNodes), new(Key.Backspace, "", 0, PageKeys.ToNodes) },
        { "", PageKeys.NextView.At(4), PageKeys.Help.At(5), PageKeys.Quit.At(6) },
    };

    public string Name => "mesh";
    public bool IsTab => false;
    public KeyMap Keys { get; }

    public bool IsReady(AppState state) => _isKnown;

    public IEnumerable<SeedRequest> Questions(AppState state)
    {
        yield return new SeedRequest("mesh", new MeshPull(), answer =>
        {
            if (answer is MeshFrame frame)
            {
                _isKnown = true;
                _pairs.Show(frame.Pairs);
            }
        })
        { Every = Every };
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_pairs.OnMouse(mouse))
        {
            Open(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var inner = Panel.Draw(screen, area, theme, "who is far from whom", $"{_pairs.Rows.Count}");
        if (_pairs.Rows.Count == 0)
        {
            var text = _isKnown ? "nothing was measured yet: agents start within 10 s" : $"asking the seed {theme.Ellipsis}";
            Panel.Say(screen, inner, text, theme);
            return;
        }

        _table.Draw(screen, inner, _pairs, state, theme);
    }

    private static void DrawRoundTrip(TableCell cell, MeshPair pair)
    {
        var isLost = pair is { RoundTripUs: 0, BeforeUs: > 0 };
        cell.Number(isLost ? "none" : CheckTables.Phase(pair.RoundTripUs, cell.Buffer), isLost ? cell.In(cell.Theme.Bad) : cell.Plain);
    }

    private void Open(AppState state)
    {
        if (_pairs.Selected is { } pair && state.Fleet.FindByName(pair.From) is { } node)
        {
            state.OpenNode(node.Id);
        }
    }
}
