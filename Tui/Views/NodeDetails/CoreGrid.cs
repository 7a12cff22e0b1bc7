namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Draws per-core CPU usage as one bar per core, or as one character per core if the bars do not fit.</summary>
internal static class CoreGrid
{
    private const int CellWidth = 15;
    private const int MaxRows = 4;

    public static int GetRowCount(int coreCount, int width)
    {
        var rows = DivideRoundUp(coreCount, Math.Max(1, width / CellWidth));
        return rows <= MaxRows ? rows : Math.Min(MaxRows, DivideRoundUp(coreCount, Math.Max(1, width)));
    }

    public static void Draw(Screen screen, Rect inner, AppState state, Theme theme)
    {
        var cores = state.Node.Metrics?.CoreUtilization ?? [];
        var perRow = Math.Max(1, inner.Width / CellWidth);
        if (DivideRoundUp(cores.Count, perRow) > MaxRows)
        {
            DrawCompact(screen, inner, cores, state, theme);
            return;
        }

        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var width = inner.Width / Math.Min(perRow, Math.Max(1, cores.Count));
        for (var i = 0; i < cores.Count && i / perRow < inner.Height; i++)
        {
            var x = inner.X + (i % perRow * width);
            var y = inner.Y + (i / perRow);
            buffer.TryWrite($"{i,2}", out var length);
            screen.DrawText(x, y, buffer[..length], new Style(theme.Muted));
            BarGauge.Draw(screen, x + 3, y, width - 9, cores[i], theme, default, state.IsStale ? theme.Muted : Rgb.Default);
            screen.DrawTextRight(x + width - 1, y, Quantity.Percent(cores[i], buffer), new Style(state.IsStale ? theme.Muted : theme.Text));
        }
    }

    private static void DrawCompact(Screen screen, Rect inner, IReadOnlyList<double> cores, AppState state, Theme theme)
    {
        for (var i = 0; i < cores.Count && i / inner.Width < inner.Height; i++)
        {
            if (double.IsNaN(cores[i]))
            {
                continue;
            }

            var level = Math.Clamp((int)(cores[i] * theme.LevelGlyphs.Length), 0, theme.LevelGlyphs.Length - 1);
            screen.Put(
                inner.X + (i % inner.Width),
                inner.Y + (i / inner.Width),
                theme.LevelGlyphs[level],
                new Style(state.IsStale ? theme.Muted : theme.GetHeatColor(cores[i])));
        }
    }

    private static int DivideRoundUp(int a, int b) => (a + b - 1) / b;
}
