namespace ClusterMonitor.Tui;

internal sealed class TopView : IView
{
    private readonly PageTable<TopEntry> _table = new()
    {
        {
            new("#", 3, 3, 4, 2, RightAligned: true),
            (cell, entry, state) => cell.Number(state.Top.Answer!.Entries.IndexOf(entry) + 1, cell.Muted)
        },
        { new("NAME", 10, 18, 32, 0), (cell, entry, _) => cell.Text(TopAggregations.NameOf(entry), cell.Name) },
        { new("", 4, 20, 60, 3), (cell, entry, state) => DrawBar(cell, entry, state.Top) },
        { new("MEAN", 8, 8, 9, 0, RightAligned: true), (cell, entry, state) => DrawValue(cell, entry.Mean, state.Top, cell.Plain) },
        { new("MAX", 8, 8, 9, 1, RightAligned: true), (cell, entry, state) => DrawValue(cell, entry.Max, state.Top, cell.Plain) },
        { new("AT", 8, 8, 15, 5), (cell, entry, state) => cell.Text(cell.When(entry.MaxMs, state.Clock), cell.Muted) },
        { new("MIN", 8, 8, 9, 4, RightAligned: true), (cell, entry, state) => DrawValue(cell, entry.Min, state.Top, cell.Muted) },
        { new("LAST", 8, 8, 9, 6, RightAligned: true), (cell, entry, state) => DrawValue(cell, entry.Last, state.Top, cell.Muted) },
    };

    public TopView() => Keys = new KeyMap
    {
        {
            "the next or previous metric",
            new('s', "metric", 2, static state => state.Top.StepMetric(1)),
            new('S', "", 0, static state => state.Top.StepMetric(-1))
        },
        { "of the last 1m to 30d", PageKey.Zoom(static (state, by) => state.Top.Zoom(by), 3, "range") },
        {
            "by mean, max, min, last; least first",
            new('b', "by", 7, static state => state.Top.StepBy()),
            new('r', "reverse", 8, static state => state.Top.Reverse())
        },
        { "", new(Key.Enter, "open", 1, Open), PageKeys.Warn.At(4), PageKeys.Help.At(5), PageKeys.Quit.At(6) },
        { "", PageKeys.Time.At(9), PageKeys.NextView.At(10), PageKeys.Processes },
        { "", new(Key.Esc, "", 0, PageKeys.BackToNow), PageKey.Rows(static state => state.Top.Entries) },
    };

    public string Name => "top";

    public IEnumerable<SeedRequest> Questions(AppState state) => [state.Top.Question(state.Past.AtMs, state.Clock.SeedNowMs)];

    public long? ArrowMs(AppState state) => state.Top.Range.TenthMs;

    public KeyMap Keys { get; }

    public string Argument => "METRIC";

    public IEnumerable<string> Choices(AppState state, string[] done) => done.Length == 0 ? state.Metrics.Choices() : [];

    public string? Ask(AppState state, string argument)
    {
        if (MetricChoice.Parse(argument, out var complaint) is { } metric)
        {
            state.Top.Metric = metric;
        }

        return complaint.Length > 0 ? complaint : null;
    }

    public bool IsReady(AppState state) => state.Top.Answer is not null || state.Top.Refusal.Length > 0;

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (state.Top.Entries.OnMouse(mouse))
        {
            Open(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var top = state.Top;
        var title =
            $"{(top.Lowest ? "least" : "most")} {top.Metric.Title}, by {TopAggregations.Name(top.By)}, "
                + $"{(state.Past.Active ? "" : "last ")}{top.Range.Name}";
        var inner = Panel.Draw(screen, area, theme, title, Note(state));
        if (top.Answer is not { } answer || answer.Entries.Count == 0 || top.Refusal.Length > 0)
        {
            var text = top.Refusal.Length > 0 ? top.Refusal
                : top.Answer is null ? $"asking the seed {theme.Ellipsis}"
                : "no node measured this in that time";
            Panel.Say(screen, inner, text, theme);
            return;
        }

        var column = top.AnswerTo.By switch { TopBy.Max => 4, TopBy.Min => 6, TopBy.Last => 7, _ => 3 };
        _table.Draw(screen, inner, top.Entries, state, theme, column);
    }

    private static string Note(AppState state)
    {
        if (state.Top.Answer is not { } answer)
        {
            return "";
        }

        var waiting = state.Top.AnswerTo == state.Top.Wish(state.Past.AtMs) ? "" : "asking, ";
        var without = answer.NodesWithout > 0 ? $", {answer.NodesWithout} without" : "";
        return $"{waiting}{answer.Nodes} nodes{without}";
    }

    private static double Ranked(TopEntry entry, TopBy by) => by switch
    {
        TopBy.Max => entry.Max,
        TopBy.Min => entry.Min,
        TopBy.Last => entry.Last,
        _ => entry.Mean,
    };

    private static void DrawValue(TableCell cell, double value, TopPage top, Style style) =>
        cell.Number(Quantity.Measure(value, top.Answer!.Unit, cell.Buffer), style);

    /// <summary>Percent has a natural end; of anything else the largest on the list is a full bar.</summary>
    private static void DrawBar(TableCell cell, TopEntry entry, TopPage top)
    {
        var answer = top.Answer!;
        var isShare = answer.Unit == "1" && answer.Entries.All(e => e.Max <= 1.0001);
        var scale = isShare ? 1 : answer.Entries.Max(e => Ranked(e, top.AnswerTo.By));
        var fraction = scale > 0 ? Ranked(entry, top.AnswerTo.By) / scale : 0;
        Bar.Draw(cell.Screen, cell.Place.X, cell.Y, cell.Place.Width, fraction, cell.Theme, cell.Plain);
    }

    private static void Open(AppState state)
    {
        if (state.Top.Entries.Selected is { } entry)
        {
            state.OpenNode(entry.NodeId);
        }
    }
}
