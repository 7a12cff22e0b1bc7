using ClusterMonitor.Tui.Views.Alerts;

namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Draws as many node charts as fit, giving more space to the most important ones.</summary>
internal sealed class NodeCharts
{
    private const int MinChartHeight = 4;

    // Each row contains indexes into the list returned by ChartDefinition.GetDefaults. Rows are in priority order.
    private static readonly int[][] ChartRows = [[0], [2, 3], [1], [4, 5], [6, 7]];
    private static readonly int[] OptionalDeviceCharts = [0, 1, 6, 7];

    private double[] _columnValues = [];

    public void Draw(Screen screen, Rect area, FleetRow row, AppState state, Theme theme)
    {
        var chartRows = GetChartRows(row, state);
        var count = Math.Clamp(area.Height / MinChartHeight, 1, chartRows.Length);

        // The first row is 1.5 times as tall as the others.
        var rowHeight = area.Height / (count + 0.5);
        var remaining = area;
        for (var i = 0; i < count; i++)
        {
            var height = i == count - 1 ? remaining.Height : i == 0 ? (int)Math.Round(rowHeight * 1.5) : (int)Math.Round(rowHeight);
            var (rowArea, below) = remaining.SplitTop(height);
            DrawRow(screen, rowArea, chartRows[i], row, state, theme);
            remaining = below;
        }
    }

    public void DrawFirstRow(Screen screen, Rect area, FleetRow row, AppState state, Theme theme) =>
        DrawRow(screen, area, GetChartRows(row, state)[0], row, state, theme);

    /// <summary>Most SNMP devices report only traffic, so their other charts are shown only if they have the metric.</summary>
    private static int[][] GetChartRows(FleetRow row, AppState state)
    {
        return row.Identity.IsDevice ? [[2], [3], .. OptionalDeviceCharts.Where(IsReported).Select(index => new[] { index })] : ChartRows;

        bool IsReported(int index) => state.Node.Charts[index].GetSelector("/") is { } selector
            && state.Node.Detail?.Metrics.Any(metric => metric.Name == selector.Metric) == true;
    }

    private void DrawRow(Screen screen, Rect rowArea, int[] chartIndexes, FleetRow row, AppState state, Theme theme)
    {
        var remaining = rowArea;
        for (var i = 0; i < chartIndexes.Length; i++)
        {
            var (area, right) = remaining.SplitLeft(remaining.Width / (chartIndexes.Length - i));
            DrawChart(screen, area, chartIndexes[i], row, state, theme);
            remaining = right;
        }
    }

    private void DrawChart(Screen screen, Rect area, int index, FleetRow row, AppState state, Theme theme)
    {
        var count = AreaChart.GetColumnCount(area.Width);
        if (_columnValues.Length < count)
        {
            _columnValues = new double[count];
        }

        var columns = _columnValues.AsSpan(0, count);
        var nodeState = state.Node;
        nodeState.Series[index].Resample(columns, nodeState.Range.Span, state.Clock.ViewTimeMs);
        var chart = nodeState.Charts[index];
        Span<char> endLabelBuffer = stackalloc char[Quantity.BufferSize];
        var endLabel = state.TimeTravel.SelectedTimeMs is { } atMs ? state.Clock.FormatTimestamp(atMs, endLabelBuffer) : "now";
        var currentValue = row.GetMetricValue(chart.Column);
        AreaChart.Draw(
            screen,
            area,
            theme,
            chart.Style,
            columns,
            currentValue,
            nodeState.Range.Span,
            endLabel,
            state.IsStale || (!state.TimeTravel.IsActive && !row.HasCurrentMetrics));
        AlertMarkerRenderer.Draw(screen, area, chart, index == (row.Identity.IsDevice ? 2 : 0), state, theme);
    }
}
