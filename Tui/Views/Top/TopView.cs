using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Views.Top;

internal sealed class TopView : IView
{
    private readonly ViewTable<TopEntry> _table = new()
    {
        {
            new("#", 3, 3, 4, 2, RightAligned: true),
            (cell, entry, state) => cell.DrawNumber(state.Top.Response!.Entries.IndexOf(entry) + 1, cell.MutedStyle)
        },
        {
            new("NAME", 10, 18, 32, 0),
            (cell, entry, _) => cell.DrawName(TopAggregations.GetDisplayName(entry), cell.NameStyle),
            TopAggregations.GetDisplayName
        },
        { new("", 4, 20, 60, 3), (cell, entry, state) => DrawBar(cell, entry, state.Top) },
        { new("MEAN", 8, 8, 9, 0, RightAligned: true), (cell, entry, state) => DrawValue(cell, entry.Mean, state.Top, cell.DefaultStyle) },
        { new("MAX", 8, 8, 9, 1, RightAligned: true), (cell, entry, state) => DrawValue(cell, entry.Max, state.Top, cell.DefaultStyle) },
        { new("MAX AT", 8, 8, 15, 5), (cell, entry, state) => cell.DrawText(cell.FormatTime(entry.MaxMs, state.Clock), cell.MutedStyle) },
        { new("MIN", 8, 8, 9, 4, RightAligned: true), (cell, entry, state) => DrawValue(cell, entry.Min, state.Top, cell.MutedStyle) },
        { new("LAST", 8, 8, 9, 6, RightAligned: true), (cell, entry, state) => DrawValue(cell, entry.Last, state.Top, cell.MutedStyle) },
    };

    public TopView() => Keys = new KeyMap
    {
        {
            "next or previous metric",
            new('y', "metric", 2, static state => state.Top.CycleMetric(1)),
            new('Y', "previous metric", 0, static state => state.Top.CycleMetric(-1))
        },
        { "change the range, 1m to 30d", KeyboardShortcut.ForZoom(static (state, offset) => state.Top.Zoom(offset), 3, "range") },
        { "rank by mean, max, min, last", new KeyboardShortcut('s', "rank", 3, static state => state.Top.CycleAggregation()) },
        { "reverse the sort order", new KeyboardShortcut('r', "reverse", 8, static state => state.Top.Reverse()) },
        {
            "",
            new(Key.Enter, "open", 1, OpenSelected),
            CommonKeys.NewRule.WithPosition(4)
        },
        { "", CommonKeys.TimeNavigation.WithPosition(9), CommonKeys.Processes },
        { "", new KeyboardShortcut(Key.Esc, "", 0, CommonKeys.ReturnToLiveOrGoBack) },
        { "", KeyboardShortcut.ForRowSelection(static state => state.Top.Entries) },
    };

    public string Name => "top";

    public string? GetSelectedNodeId(AppState state) => state.Top.Entries.Selected?.NodeId;

    public IEnumerable<SeedRequest> GetRequests(AppState state) =>
        [state.Top.CreateRequest(state.TimeTravel.SelectedTimeMs, state.Clock.SeedNowMs)];

    public long? GetArrowStepMs(AppState state) => state.Top.Range.PanStepMs;

    public KeyMap Keys { get; }

    public string ArgumentName => "METRIC";

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? state.Metrics.GetCompletions() : [];

    public string? ApplyArgument(AppState state, string argument)
    {
        if (MetricSelection.Parse(argument, out var error) is { } metric)
        {
            state.Top.Metric = metric;
        }

        return error.Length > 0 ? error : null;
    }

    public bool IsReady(AppState state) => state.Top.Response is not null || state.Top.Error.Length > 0;

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (state.Top.Entries.OnMouse(mouse))
        {
            OpenSelected(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var top = state.Top;
        var title =
            $"{(top.LowestFirst ? "lowest" : "highest")} {top.Metric.Title} by {TopAggregations.GetName(top.Aggregation)}, "
                + $"{(state.TimeTravel.IsActive ? "" : "last ")}{top.Range.Name}";
        var inner = Panel.Draw(screen, area, theme, title, FormatNote(state));
        if (top.Response is not { } response || response.Entries.Count == 0 || top.Error.Length > 0)
        {
            var text = top.Error.Length > 0 ? top.Error
                : top.Response is null ? $"loading {theme.Ellipsis}"
                : "no data for this metric in the selected range";
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        var sortColumn = top.ResponseSelection.Aggregation switch { TopBy.Max => 4, TopBy.Min => 6, TopBy.Last => 7, _ => 3 };
        _table.Draw(screen, inner, top.Entries, state, theme, sortColumn);
    }

    private static string FormatNote(AppState state)
    {
        if (state.Top.Response is not { } response)
        {
            return "";
        }

        var loadingPrefix = state.Top.ResponseSelection == state.Top.GetSelection(state.TimeTravel.SelectedTimeMs) ? "" : "loading, ";
        var noDataSuffix = response.NodesWithout > 0 ? $", {response.NodesWithout} without data" : "";
        var failedSuffix = response.NodesFailed > 0 ? $", {response.NodesFailed} could not be read" : "";
        return $"{loadingPrefix}{Quantity.Format(response.Nodes, "{node}")}{noDataSuffix}{failedSuffix}";
    }

    private static double GetRankedValue(TopEntry entry, TopBy aggregation) => aggregation switch
    {
        TopBy.Max => entry.Max,
        TopBy.Min => entry.Min,
        TopBy.Last => entry.Last,
        _ => entry.Mean,
    };

    private static void DrawValue(TableCell cell, double value, TopViewState top, Style style) =>
        cell.DrawNumber(Quantity.Measure(value, top.FormatUnit, cell.Buffer), style);

    /// <summary>Ratios are drawn on a scale of 0 to 100%. Other values are scaled to the largest entry in the list.</summary>
    private static void DrawBar(TableCell cell, TopEntry entry, TopViewState top)
    {
        var response = top.Response!;
        var isRatio = response.Unit == "1" && response.Entries.All(e => e.Max <= 1.0001);
        var scale = isRatio ? 1 : response.Entries.Max(e => GetRankedValue(e, top.ResponseSelection.Aggregation));
        var fraction = scale > 0 ? GetRankedValue(entry, top.ResponseSelection.Aggregation) / scale : 0;
        BarGauge.Draw(cell.Screen, cell.Position.X, cell.Y, cell.Position.Width, fraction, cell.Theme, cell.DefaultStyle);
    }

    private static void OpenSelected(AppState state)
    {
        if (state.Top.Entries.Selected is { } entry)
        {
            state.OpenNode(entry.NodeId);
        }
    }
}
