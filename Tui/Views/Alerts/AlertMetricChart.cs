namespace ClusterMonitor.Tui.Views.Alerts;

internal static class AlertMetricChart
{
    private const int MinAreaWidth = 100;
    private const int MaxChartWidth = 72;

    /// <summary>Draws the alert's metric on the right side of the area, if there is enough room and data is available.</summary>
    /// <returns>The area that remains for text.</returns>
    public static Rect Draw(Screen screen, Rect area, AlertInfo alert, AppState state, Theme theme)
    {
        var curve = state.AlertChartData;
        if (area.Width < MinAreaWidth || area.Height < 5 || !curve.HasDataFor(alert))
        {
            return area;
        }

        var (textArea, chartArea) = area.SplitLeft(area.Width - Math.Min(MaxChartWidth, area.Width * 2 / 5));
        Span<double> columns = stackalloc double[AreaChart.GetColumnCount(chartArea.Width)];
        curve.Resample(columns);
        var unit = AreaChart.ParseUnit(curve.Unit);
        Span<char> endLabelBuffer = stackalloc char[Quantity.BufferSize];
        var color = unit == ChartUnit.Percent ? Rgb.Default : AlertColors.GetColor(alert.Severity, theme);
        AreaChart.Draw(
            screen,
            chartArea,
            theme,
            new ChartStyle(alert.Metric, unit, color),
            columns,
            GetLatestValue(columns),
            curve.Span,
            state.Clock.FormatTimeOfDay(curve.EndMs, endLabelBuffer),
            state.IsStale);
        AlertMarkerRenderer.DrawMarkers(screen, chartArea, alert, curve.EndMs, (long)curve.Span.TotalMilliseconds, theme);
        return textArea;
    }

    private static double GetLatestValue(ReadOnlySpan<double> columns)
    {
        var index = columns.Length - 1;
        while (index > 0 && double.IsNaN(columns[index]))
        {
            index--;
        }

        return index < 0 ? double.NaN : columns[index];
    }
}
