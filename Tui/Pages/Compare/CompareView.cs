namespace ClusterMonitor.Tui;

/// <summary>The marked nodes: the same charts of all of them over one another, or one chart of any metric.</summary>
internal sealed class CompareView : IView, IMetricPage
{
    /// <summary>More lines in a chart can't be told apart.</summary>
    public const int Most = 8;

    private static readonly MetricChoice[] Usual = [.. new[]
    {
        "cpu",
        "mem",
        "rx",
        "write",
    }.Select(w => MetricChoice.Of(SummaryColumn.Find(w)!))];

    private readonly Dictionary<(string Node, string Metric), CompareSeries> _series = [];
    private MetricChoice? _metric;

    public CompareView() => Keys = new KeyMap
    {
        { "", new('s', "metric", 1, _ => Step(1)), new('S', "", 0, _ => Step(-1)) },
        { "", PageKey.Zoom(static (state, by) => state.Node.Zoom(by), 2), PageKeys.Time.At(6) },
        { "", new(Key.Esc, "back", 3, PageKeys.ToNodes), new(Key.Backspace, "", 0, PageKeys.ToNodes) },
        {
            "", new PageKey('u', "unmark all", 7, static state =>
            {
                state.Nodes.Marked.Clear();
                PageKeys.ToNodes(state);
            })
        },
        { "", PageKeys.Help.At(4), PageKeys.Quit.At(5), PageKeys.Command.At(8), PageKeys.Warn, PageKeys.Processes },
    };

    public string Name => "compare";

    public bool IsTab => false;

    public long? ArrowMs(AppState state) => state.Node.Range.TenthMs;

    public MetricChoice? Metric => _metric;
    public string Argument => "METRIC";
    private IReadOnlyList<MetricChoice> Metrics => _metric is { } one ? [one] : Usual;
    public KeyMap Keys { get; }

    public IEnumerable<string> Choices(AppState state, string[] done) => done.Length == 0 ? state.Metrics.Choices() : [];

    public string? Ask(AppState state, string argument)
    {
        if (MetricChoice.Parse(argument, out var complaint) is { } metric)
        {
            _metric = metric;
        }

        return complaint.Length > 0 ? complaint : null;
    }

    public bool IsReady(AppState state) => Nodes(state).All(n => Metrics.All(m => Of(n, m).Loaded));

    public IEnumerable<SeedRequest> Questions(AppState state) =>
        from metric in Metrics
        from node in Nodes(state)
        select Of(node, metric).Question(node.Id, metric, state.Node.Range, state.Past.AtMs, state.Clock.ViewMs);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var nodes = Nodes(state);
        if (nodes.Count == 0)
        {
            var inner = Panel.Draw(screen, area, theme, "compare");
            Panel.Say(screen, inner, "no node is marked: Space marks one in the nodes view (1)", theme);
            return;
        }

        var (legend, body) = area.CutTop(1);
        DrawLegend(screen, legend, nodes, state, theme);
        var columns = Metrics.Count > 1 && body.Width >= 100 ? 2 : 1;
        var rows = Math.Min((Metrics.Count + columns - 1) / columns, Math.Max(1, body.Height / 5));
        for (var i = 0; i < Math.Min(Metrics.Count, rows * columns); i++)
        {
            var column = i % columns;
            var row = i / columns;
            var left = body.Width * column / columns;
            var top = body.Height * row / rows;
            DrawChart(
                screen,
                new Rect(body.X + left, body.Y + top, (body.Width * (column + 1) / columns) - left, (body.Height * (row + 1) / rows) - top),
                Metrics[i],
                nodes,
                state,
                theme);
        }
    }

    private static List<FleetRow> Nodes(AppState state) => [.. state.Nodes.Marked.Select(state.Fleet.Find).OfType<FleetRow>().Take(Most)];

    /// <summary>Colours that differ in every theme, also for people who see no red or green: each line has a letter too.</summary>
    internal static uint Colour(int index, Theme theme) => index switch
    {
        0 => theme.Accent,
        1 => theme.Serious,
        2 => theme.Good,
        3 => theme.Mauve,
        4 => theme.Warn,
        5 => theme.Cyan,
        6 => theme.Bad,
        _ => theme.Text,
    };

    internal static char Letter(int index) => (char)('a' + index);

    private static void DrawLegend(Screen screen, Rect line, List<FleetRow> nodes, AppState state, Theme theme)
    {
        var x = line.X + 1;
        var room = Math.Max(4, ((line.Width - 2) / nodes.Count) - 4);
        for (var i = 0; i < nodes.Count && x < line.Right - 4; i++)
        {
            var style = new Style(Colour(i, theme)).Bold;
            screen.Put(x, line.Y, Letter(i), style);
            x = screen.Field(
                x + 2,
                line.Y,
                nodes[i].Name,
                Math.Min(room, Width.OfText(nodes[i].Name)),
                nodes[i].HasNumbers || state.Past.Active ? style : new Style(theme.Muted)) + 2;
        }

        if (state.Nodes.Marked.Count > Most)
        {
            screen.Text(x, line.Y, $"and {state.Nodes.Marked.Count - Most} more", new Style(theme.Muted), line.Right - x - 1);
        }
    }

    private void DrawChart(Screen screen, Rect area, MetricChoice metric, List<FleetRow> nodes, AppState state, Theme theme)
    {
        var count = AreaChart.ColumnsFor(area.Width);
        var unit = metric.Column?.Unit ?? "";
        var lines = new List<ChartLine>();
        for (var i = 0; i < nodes.Count; i++)
        {
            var series = Of(nodes[i], metric);
            if (!state.Past.Active && metric.Column is { } column && column != SummaryColumn.Disk)
            {
                series.Append(nodes[i], column, state.Node.Range);
            }

            var values = new double[count];
            series.Sample(values, state.Node.Range.Span, state.Clock.ViewMs);
            lines.Add(new ChartLine(state.Stale ? theme.Muted : Colour(i, theme), Letter(i), values));
            unit = unit.Length == 0 ? series.Unit : unit;
        }

        Span<char> end = stackalloc char[Quantity.BufferSize];
        LineChart.Draw(
            screen,
            area,
            theme,
            new ChartStyle(metric.Title, AreaChart.UnitOf(unit)),
            lines,
            state.Node.Range.Span,
            state.Past.AtMs is { } at ? state.Clock.Stamp(at, end) : "now");
    }

    private CompareSeries Of(FleetRow node, MetricChoice metric)
    {
        if (!_series.TryGetValue((node.Id, metric.Text), out var series))
        {
            _series[(node.Id, metric.Text)] = series = new CompareSeries();
        }

        return series;
    }

    /// <summary>The usual ones together, then each column of the summary alone.</summary>
    private void Step(int by)
    {
        var all = SummaryColumn.All.Select(MetricChoice.Of).Prepend(null).ToList();
        _metric = all[(Math.Max(0, all.IndexOf(_metric)) + by + all.Count) % all.Count];
    }
}
