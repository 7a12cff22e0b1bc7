namespace ClusterMonitor.Tui.Forms;

/// <summary>Draws the value that a rule tests together with its threshold.</summary>
internal static class BacktestChart
{
    public const int Height = 9;

    private const int MinHeight = 5;

    /// <param name="isAbove">Whether the rule fires above the threshold. Each column shows the value that is most likely to fire.</param>
    public static void Draw(Screen screen, Rect area, Theme theme, ReplayedSeries series, long toMs, bool isAbove)
    {
        var columns = AreaChart.GetColumnCount(area.Width);
        if (area.Height < MinHeight || columns == 0 || series.Values is not { TimeMs: [var fromMs, ..] } points)
        {
            return;
        }

        var rangeMs = Math.Max(series.StepMs, toMs - fromMs);
        var values = Enumerable.Repeat(double.NaN, columns).ToArray();
        foreach (var (point, timeMs) in points.TimeMs.Index())
        {
            for (var column = GetColumn(timeMs); column <= GetColumn(timeMs + series.StepMs - 1); column++)
            {
                values[column] = isAbove
                    ? double.MaxNumber(values[column], points.MaxOf(point))
                    : double.MinNumber(values[column], points.MinOf(point));
            }
        }

        var unit = KnownMetric.GetFormatUnit(series.Selectors.FirstOrDefault()?.Metric, series.Unit);
        var style = new ChartStyle($"{series.Node} {series.Instance}".TrimEnd(), AreaChart.ParseUnit(unit));
        var threshold = Enumerable.Repeat(series.Threshold, columns).ToArray();
        ChartLine[] lines = [new(theme.Warning, '-', threshold), new(theme.Accent, '*', values)];
        LineChart.Draw(screen, area, theme, style, lines, TimeSpan.FromMilliseconds(rangeMs), "now");

        int GetColumn(long timeMs) => (int)Math.Clamp((timeMs - fromMs) * columns / rangeMs, 0, columns - 1);
    }
}
