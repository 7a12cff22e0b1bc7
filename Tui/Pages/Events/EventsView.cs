namespace ClusterMonitor.Tui;

internal sealed class EventsView : IView
{
    private const long HistoryMs = 7L * 86_400_000;

    /// <summary>A part of the time after the event is shown too.</summary>
    private const long Aftermath = 10_000;
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly RowList<EventLine> _lines = new(static (a, b) => a == b) { StaysFirst = true };
    private readonly PageTable<EventLine> _table = TableWith(time: 8);
    private readonly PageTable<EventLine> _dated = TableWith(time: 15);
    private string _filter = "";

    public EventsView() => Keys = new KeyMap
    {
        { "the node as it was then", new PageKey(Key.Enter, "as it was then", 2, Open) },
        { "", PageKey.Rows(_ => _lines, 1), new('/', "filter", 3, BeginFilter), new(Key.Esc, "", 0, _ => _filter = "") },
        { "", PageKeys.NextView.At(4), PageKeys.Help.At(5), PageKeys.Quit.At(6) },
    };

    public string Name => "events";

    public IEnumerable<SeedRequest> Questions(AppState state)
    {
        var log = state.Events;
        var now = state.Clock.SeedNowMs;
        var query = new EventsQuery { FromMs = log.NewestMs > 0 ? log.NewestMs : now - HistoryMs, ToMs = now + 60_000, Limit = 1000 };
        yield return new SeedRequest("events", query, answer =>
        {
            if (answer is EventsAnswer events)
            {
                log.Take(events);
            }
        })
        { Every = Every, Patience = Patience };
        yield return new SeedRequest("actions of all nodes", log.AskForActions(now - HistoryMs, query.ToMs), answer =>
        {
            if (answer is AlertsAnswer actions)
            {
                log.Take(actions);
            }
        })
        { Every = Every, Patience = Patience };
    }

    public KeyMap Keys { get; }

    public string Argument => "WORDS";

    public string? Ask(AppState state, string argument)
    {
        _filter = argument;
        return null;
    }

    public bool IsReady(AppState state) => state.Events.Loaded;

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_lines.OnMouse(mouse))
        {
            Open(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        _lines.Show(Matching(state));
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        buffer.TryWrite($"{_lines.Rows.Count}", out var length);
        var title = _filter.Length > 0 ? $"events: {_filter}" : "events";
        var inner = Panel.Draw(screen, area, theme, title, _lines.Rows.Count > 0 ? buffer[..length] : "");
        if (_lines.Rows.Count == 0)
        {
            var text = !state.Events.Loaded ? $"asking the seed {theme.Ellipsis}"
                : state.Events.Lines.Count == 0 ? "nothing has happened in the last 7 days"
                : "no event matches the filter";
            Panel.Say(screen, inner, text, theme);
            return;
        }

        // The date takes room only when there is one to show.
        var isDated = state.Clock.Age(_lines.Rows[^1].TimeMs) >= TimeSpan.FromHours(20);
        (isDated ? _dated : _table).Draw(screen, inner, _lines, state, theme);
    }

    private static PageTable<EventLine> TableWith(int time) => new()
    {
        { new("WHEN", 8, time, time, 0), (cell, line, state) => cell.Text(cell.When(line.TimeMs, state.Clock), cell.Muted) },
        {
            new("AGO", 7, 7, 8, 4),
            (cell, line, state) => cell.Text(Durations.WriteAgo(state.Clock.Age(line.TimeMs), cell.Buffer), cell.Muted)
        },
        { new("NODE", 8, 18, 30, 0), (cell, line, _) => cell.Text(line.Name, cell.Plain.Bold) },
        { new("FROM", 14, 14, 14, 3), (cell, line, _) => DrawFrom(cell, line) },
        { new("TO", 14, 14, 14, 1), (cell, line, _) => DrawTo(cell, line) },
        { new("REASON", 12, 60, 400, 2), (cell, line, _) => cell.Text(line.Reason, cell.Plain) },
    };

    private static void DrawFrom(TableCell cell, EventLine line)
    {
        // Nothing came before a node's first state.
        if (line.IsChange && line.From != AvailabilityUnspecified)
        {
            cell.Word(cell.Theme.StateGlyph(line.From), line.From.Word(), cell.Theme.Muted);
        }
    }

    private static void DrawTo(TableCell cell, EventLine line)
    {
        if (line.IsChange)
        {
            cell.State(line.To);
        }
        else if (line.Action is { ExitCode: 0 })
        {
            cell.Word('>', line.ToWord, cell.Theme.Text);
        }
        else
        {
            cell.Word('!', line.ToWord, cell.Theme.Bad);
        }
    }

    private void BeginFilter(AppState state) =>
        state.Type(new Prompt("filter", "part of a name, a state or a reason") { Typed = text => _filter = text }, _filter);

    private List<EventLine> Matching(AppState state)
    {
        return _filter.Length == 0
            ? state.Events.Lines
            : [.. state.Events.Lines.Where(l => Has(l.Name) || Has(l.Reason) || Has(l.ToWord))];

        bool Has(string part) => part.Contains(_filter, StringComparison.OrdinalIgnoreCase);
    }

    private void Open(AppState state)
    {
        if (_lines.Selected is not { } line)
        {
            return;
        }

        if (line.IsService)
        {
            state.ShowView<ChecksView>();
            state.View.Ask(state, line.Name);
        }
        else if (state.Fleet.Find(line.NodeId) is { } node)
        {
            state.OpenNode(node.Id);
            state.TravelTo(line.TimeMs + Aftermath);
        }
    }
}
