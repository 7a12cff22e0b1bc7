namespace ClusterMonitor.Tui.Widgets;

internal static class BarGauge
{
    /// <summary>
    /// Draws a bar of <paramref name="width"/> cells filled to <paramref name="fraction"/> (0 to 1). NaN draws an empty bar.
    /// </summary>
    public static void Draw(Screen screen, int x, int y, int width, double fraction, Theme theme, Style rowStyle, uint color = Rgb.Default)
    {
        var cells = double.IsNaN(fraction) ? 0 : Math.Clamp(fraction, 0, 1) * width;
        var fullCells = (int)cells;
        var hasHalfCell = cells - fullCells >= 0.5;

        // Round small values up to half a cell so that they remain visible.
        hasHalfCell |= fullCells == 0 && cells > 0.04;
        for (var i = 0; i < width; i++)
        {
            var fillColor = color == Rgb.Default ? theme.GetHeatColor((i + 0.5) / width) : color;
            var (glyph, foreground) = i < fullCells ? (theme.FullBarGlyph, fillColor)
                : i == fullCells && hasHalfCell && theme.HalfBarGlyph != theme.EmptyBarGlyph ? (theme.HalfBarGlyph, fillColor)
                : (theme.EmptyBarGlyph, theme.Faint);
            screen.Put(x + i, y, glyph, rowStyle with { Foreground = foreground });
        }
    }
}
