namespace ClusterMonitor.Tui.Widgets;

/// <summary>Draws the last minute of CPU usage as a one-row bar chart, with the newest value on the right.</summary>
internal static class Sparkline
{
    /// <summary>
    /// Draws the maximum of each bucket of <paramref name="secondsPerCell"/> seconds. Buckets are aligned to multiples of their length, so
    /// values stay stable and the row shifts only once per bucket. This reduces output on slow connections.
    /// </summary>
    public static void Draw(TableCell tableCell, CpuTrail trail, long lastSecond, int secondsPerCell, bool isStale)
    {
        var theme = tableCell.Theme;
        var width = tableCell.Position.Width;
        for (var i = 0; i < width; i++)
        {
            var bucket = (lastSecond / secondsPerCell) - (width - 1 - i);
            var value = trail.Peak(((bucket + 1) * secondsPerCell) - 1, secondsPerCell);
            if (double.IsNaN(value))
            {
                continue;
            }

            var level = Math.Clamp((int)(value * theme.SparklineGlyphs.Length), 0, theme.SparklineGlyphs.Length - 1);
            tableCell.Screen.Put(tableCell.Position.X
                + i, tableCell.Y, theme.SparklineGlyphs[level], tableCell.GetStyle(isStale ? theme.Faint : theme.GetHeatColor(value)));
        }
    }
}
