using ClusterMonitor.Tui.Views.Alerts;

namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Draws as many node charts as fit, giving more space to the most important ones.</summary>
internal sealed class NodeCharts
{
    // Indexes into the list returned by ChartDefinition.GetDefaults.
    private const int Cpu = 0;
    private const int Memory = 1;
    private const int Received = 2;
    private const int Sent = 3;
    private const int Read = 4;
    private const int Written = 5;
    private const int DiskUsed = 6;
    private const int Swap = 7;

    private const int MinChartHeight = 3;
    private const int PreferredChartHeight = 4;

    /// <summary>The number of rows that are shown even if they get less than the preferred height.</summary>
    private const int EssentialRowCount = 4;

    /// <summary>The width at which two panels each have room for a title and a rate.</summary>
    private const int MinWidthForSeparatePanels = 56;

    private static readonly int[][] ChartRows = [[Cpu], [Memory], [Received, Sent], [Read, Written], [DiskUsed, Swap]];
    private static readonly int[] OptionalDeviceCharts = [Cpu, Memory, DiskUsed, Swap];

    private double[] _columnValues = [];

    public void Draw(Screen screen, Rect area, FleetRow row, AppState state, Theme theme)
    {
        var chartRows = GetChartRows(row, state);
        var essentialCount = Math.Min(EssentialRowCount, area.Height / MinChartHeight);
        var count = Math.Clamp(Math.Max(essentialCount, area.Height / PreferredChartHeight), 1, chartRows.Length);

        // The first row is about 1.5 times as tall as the others.
        var rowHeight = Math.Min(area.Height / count, (int)Math.Round(area.Height / (count + 0.5)));
        var remaining = area;
        for (var i = 0; i < count; i++)
        {
            var (rowArea, below) = remaining.SplitTop(i == 0 ? area.Height - ((count - 1) * rowHeight) : rowHeight);
            DrawRow(screen, rowArea, chartRows[i], row, state, theme);
            remaining = below;
        }
    }

    public void DrawFirstRow(Screen screen, Rect area, FleetRow row, AppState state, Theme theme) =>
        DrawRow(screen, area, GetChartRows(row, state)[0], row, state, theme);

    /// <summary>Most SNMP devices report only traffic, so their other charts are shown only if they have the metric.</summary>
    private static int[][] GetChartRows(FleetRow row, AppState state)
    {
        if (!row.Identity.IsDevice)
        {
            return ChartRows;
        }

        return [[Received], [Sent], .. OptionalDeviceCharts.Where(IsReported).Select(index => new[] { index })];

        bool IsReported(int index) => state.Node.Charts[index].GetSelector("/") is { } selector
            && state.Node.Detail?.Metrics.Any(metric => metric.Name == selector.Metric) == true;
    }

    private static string FormatValue(int index, FleetRow row, AppState state)
    {
        var chart = state.Node.Charts[index];
        return AreaChart.FormatValue(chart.Style.Unit, row.GetMetricValue(chart.Column));
    }

    /// <summary>The memory chart includes the swap usage, because the swap chart needs a tall terminal.</summary>
    private static string FormatNote(int index, FleetRow row, AppState state)
    {
        if (SampleAge.FormatChartEnd(state) is { } end)
        {
            return end;
        }

        var value = FormatValue(index, row, state);
        var usesSwap = row.GetMetricValue(state.Node.Charts[Swap].Column) > 0;
        return index == Memory && usesSwap ? $"{value}  swap {FormatValue(Swap, row, state)}" : value;
    }

    private void DrawRow(Screen screen, Rect area, int[] indexes, FleetRow row, AppState state, Theme theme)
    {
        if (indexes is [Received or Read, _] && area.Width < MinWidthForSeparatePanels)
        {
            DrawRatesInOnePanel(screen, area, indexes[0], indexes[1], row, state, theme);
            return;
        }

        var remaining = area;
        for (var i = 0; i < indexes.Length; i++)
        {
            var (panel, right) = remaining.SplitLeft(remaining.Width / (indexes.Length - i));
            var inner = Panel.Draw(screen, panel, theme, state.Node.Charts[indexes[i]].Style.Title, FormatNote(indexes[i], row, state));
            DrawPlot(screen, inner, indexes[i], row, state, theme);
            remaining = right;
        }
    }

    private void DrawRatesInOnePanel(Screen screen, Rect area, int first, int second, FleetRow row, AppState state, Theme theme)
    {
        var (title, firstLabel, secondLabel) = first == Received ? ("net", "rx", "tx") : ("disk", "r", "w");
        var note = $"{firstLabel} {FormatValue(first, row, state)}  {secondLabel} {FormatValue(second, row, state)}";
        if (SampleAge.FormatChartEnd(state) is { } end)
        {
            title = $"{title} {firstLabel}, {secondLabel}";
            note = end;
        }

        var inner = Panel.Draw(screen, area, theme, title, note);
        var (left, right) = inner.SplitLeft(inner.Width / 2);
        DrawPlot(screen, left, first, row, state, theme);
        DrawPlot(screen, right, second, row, state, theme);
    }

    private void DrawPlot(Screen screen, Rect inner, int index, FleetRow row, AppState state, Theme theme)
    {
        var frame = new Rect(inner.X - 1, inner.Y - 1, inner.Width + 2, inner.Height + 2);
        var count = AreaChart.GetColumnCount(frame.Width);
        if (_columnValues.Length < count)
        {
            _columnValues = new double[count];
        }

        var columns = _columnValues.AsSpan(0, count);
        var nodeState = state.Node;
        nodeState.Series[index].Resample(columns, nodeState.DisplayedRange.Span, nodeState.ChartEndMs ?? state.Clock.ViewTimeMs);
        var chart = nodeState.Charts[index];
        Span<char> endLabelBuffer = stackalloc char[Quantity.BufferSize];
        var endLabel = nodeState.ChartEndMs is { } atMs ? state.Clock.FormatTimestamp(atMs, endLabelBuffer) : "now";
        var isStale = state.IsStale || (!state.TimeTravel.IsActive && !row.HasCurrentMetrics);
        AreaChart.DrawPlot(screen, inner, theme, chart.Style, columns, nodeState.DisplayedRange.Span, endLabel, isStale);
        var endMs = nodeState.ChartEndMs ?? state.Clock.ViewTimeMs;

        // Most alert markers are on the first chart, so the second one has the labels.
        var hasLabels = index == (row.Identity.IsDevice ? Sent : Memory);
        MarkRenderer.Draw(screen, frame, state.Marks.Items, endMs, nodeState.DisplayedRange.Span, theme, hasLabels);
        AlertMarkerRenderer.Draw(screen, frame, chart, index == (row.Identity.IsDevice ? Received : Cpu), state, theme);
    }
}
