using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Views.Compare;

/// <summary>Overlays the marked nodes on shared charts, either for the default metrics or for one selected metric.</summary>
internal sealed class CompareView : IView, IMetricView
{
    /// <summary>The maximum number of lines that remain distinguishable in one chart.</summary>
    public const int MaxLines = 8;

    private static readonly MetricSelection[] DefaultMetrics = [.. new[]
    {
        "cpu",
        "mem",
        "rx",
        "write",
    }.Select(name => MetricSelection.FromColumn(SummaryColumn.Find(name)!))];

    private readonly Dictionary<(string Node, string Metric), ComparisonSeries> _series = [];
    private MetricSelection? _metric;

    public CompareView() => Keys = new KeyMap
    {
        { "", new('s', "metric", 1, _ => CycleMetric(1)), new('S', "", 0, _ => CycleMetric(-1)) },
        { "", KeyboardShortcut.ForZoom(static (state, offset) => state.Node.Zoom(offset), 2), CommonKeys.TimeNavigation.WithPosition(6) },
        { "", CommonKeys.Back },
        {
            "", new KeyboardShortcut('u', "unmark all", 3, static state =>
            {
                state.Nodes.MarkedIds.Clear();
                state.SwitchTo(state.Views[0]);
            })
        },
        {
            "",
            CommonKeys.NewAlert,
            CommonKeys.Processes
        },
    };

    public string Name => "compare";

    public long? GetArrowStepMs(AppState state) => state.Node.Range.PanStepMs;

    public MetricSelection? Metric => _metric;
    public string ArgumentName => "METRIC";
    private IReadOnlyList<MetricSelection> Metrics => _metric is { } selected ? [selected] : DefaultMetrics;
    public KeyMap Keys { get; }

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? state.Metrics.GetCompletions() : [];

    public string? ApplyArgument(AppState state, string argument)
    {
        if (MetricSelection.Parse(argument, out var error) is { } metric)
        {
            _metric = metric;
        }

        return error.Length > 0 ? error : null;
    }

    public bool IsReady(AppState state) => GetMarkedNodes(state).All(n => Metrics.All(m => GetOrAddSeries(n, m).IsLoaded));

    public IEnumerable<SeedRequest> GetRequests(AppState state) =>
        from metric in Metrics
        from node in GetMarkedNodes(state)
        select GetOrAddSeries(node, metric)
            .CreateRequest(node.Id, metric, state.Node.Range, state.TimeTravel.SelectedTimeMs, state.Clock.ViewTimeMs);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var nodes = GetMarkedNodes(state);
        if (nodes.Count == 0)
        {
            var inner = Panel.Draw(screen, area, theme, "compare");
            Panel.DrawMessage(screen, inner, "no nodes marked; press Space in the nodes view (1) to mark one", theme);
            return;
        }

        var (legend, body) = area.SplitTop(1);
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

    private static List<FleetRow> GetMarkedNodes(AppState state) =>
        [.. state.Nodes.MarkedIds.Select(state.Fleet.Find).OfType<FleetRow>().Take(MaxLines)];

    /// <summary>
    /// Returns a line color that is distinct in every theme. Lines are also labeled with a letter so that users with red-green color
    /// blindness can tell them apart.
    /// </summary>
    internal static uint GetLineColor(int index, Theme theme) => index switch
    {
        0 => theme.Accent,
        1 => theme.SevereWarning,
        2 => theme.Success,
        3 => theme.Mauve,
        4 => theme.Warning,
        5 => theme.Cyan,
        6 => theme.Error,
        _ => theme.Text,
    };

    internal static char GetLineLabel(int index) => (char)('a' + index);

    private static void DrawLegend(Screen screen, Rect line, List<FleetRow> nodes, AppState state, Theme theme)
    {
        var x = line.X + 1;
        var maxNameWidth = Math.Max(4, ((line.Width - 2) / nodes.Count) - 4);
        for (var i = 0; i < nodes.Count && x < line.Right - 4; i++)
        {
            var style = new Style(GetLineColor(i, theme)).Bold;
            screen.Put(x, line.Y, GetLineLabel(i), style);
            x = screen.DrawField(
                x + 2,
                line.Y,
                nodes[i].Name,
                Math.Min(maxNameWidth, DisplayWidth.GetTextWidth(nodes[i].Name)),
                nodes[i].HasCurrentMetrics || state.TimeTravel.IsActive ? style : new Style(theme.Muted)) + 2;
        }

        if (state.Nodes.MarkedIds.Count > MaxLines)
        {
            screen.DrawText(x, line.Y, $"and {state.Nodes.MarkedIds.Count - MaxLines} more", new Style(theme.Muted), line.Right - x - 1);
        }
    }

    private void DrawChart(Screen screen, Rect area, MetricSelection metric, List<FleetRow> nodes, AppState state, Theme theme)
    {
        var count = AreaChart.GetColumnCount(area.Width);
        var unit = metric.Column?.Unit ?? "";
        var lines = new List<ChartLine>();
        for (var i = 0; i < nodes.Count; i++)
        {
            var series = GetOrAddSeries(nodes[i], metric);
            if (!state.TimeTravel.IsActive && metric.Column is { } column && column != SummaryColumn.Disk)
            {
                series.Append(nodes[i], column, state.Node.Range);
            }

            var values = new double[count];
            series.Resample(values, state.Node.Range.Span, state.Clock.ViewTimeMs);
            lines.Add(new ChartLine(state.IsStale ? theme.Muted : GetLineColor(i, theme), GetLineLabel(i), values));
            unit = unit.Length == 0 ? series.Unit : unit;
        }

        Span<char> endLabelBuffer = stackalloc char[Quantity.BufferSize];
        LineChart.Draw(
            screen,
            area,
            theme,
            new ChartStyle(metric.Title, AreaChart.ParseUnit(unit)),
            lines,
            state.Node.Range.Span,
            state.TimeTravel.SelectedTimeMs is { } atMs ? state.Clock.FormatTimestamp(atMs, endLabelBuffer) : "now");
    }

    private ComparisonSeries GetOrAddSeries(FleetRow node, MetricSelection metric)
    {
        if (!_series.TryGetValue((node.Id, metric.Text), out var series))
        {
            _series[(node.Id, metric.Text)] = series = new ComparisonSeries();
        }

        return series;
    }

    /// <summary>Cycles through the default metric set and then each summary column.</summary>
    private void CycleMetric(int offset)
    {
        var all = SummaryColumn.All.Select(MetricSelection.FromColumn).Prepend(null).ToList();
        _metric = all[(Math.Max(0, all.IndexOf(_metric)) + offset + all.Count) % all.Count];
    }
}
