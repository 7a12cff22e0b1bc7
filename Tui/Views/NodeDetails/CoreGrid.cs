namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Draws per-core CPU usage as bars, percentages or one character per core, whichever fits all cores.</summary>
internal static class CoreGrid
{
    private const int CellWidth = 15;
    private const int CellWidthWithoutBar = 8;
    private const int MaxRows = 4;

    public static int GetRowCount(int coreCount, int width)
    {
        var rows = DivideRoundUp(coreCount, Math.Max(1, width / CellWidth));
        return rows <= MaxRows ? rows : DivideRoundUp(coreCount, Math.Max(1, width));
    }

    public static void Draw(Screen screen, Rect inner, AppState state, Theme theme)
    {
        var cores = state.Node.Metrics?.Cores ?? [];
        var perRow = Math.Max(Math.Max(1, inner.Width / CellWidth), DivideRoundUp(cores.Count, Math.Clamp(inner.Height, 1, MaxRows)));
        if (inner.Width / perRow < CellWidthWithoutBar)
        {
            DrawCompact(screen, inner, cores, theme);
            return;
        }

        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var width = inner.Width / Math.Min(perRow, Math.Max(1, cores.Count));
        for (var i = 0; i < cores.Count; i++)
        {
            var x = inner.X + (i % perRow * width);
            var y = inner.Y + (i / perRow);
            buffer.TryWrite($"{i,2}", out var length);
            screen.DrawText(x, y, buffer[..length], new Style(theme.Muted));
            if (width > 10)
            {
                BarGauge.Draw(screen, x + 3, y, width - 9, cores[i].Utilization, theme, default);
            }

            screen.DrawTextRight(x + width - 1, y, Quantity.Percent(cores[i].Utilization, buffer), new Style(theme.Text));
        }
    }

    private static void DrawCompact(Screen screen, Rect inner, IReadOnlyList<CoreUsage> cores, Theme theme)
    {
        for (var i = 0; i < cores.Count && i / inner.Width < inner.Height; i++)
        {
            if (double.IsNaN(cores[i].Utilization))
            {
                continue;
            }

            var level = Math.Clamp((int)(cores[i].Utilization * theme.LevelGlyphs.Length), 0, theme.LevelGlyphs.Length - 1);
            screen.Put(
                inner.X + (i % inner.Width),
                inner.Y + (i / inner.Width),
                theme.LevelGlyphs[level],
                new Style(theme.GetHeatColor(cores[i].Utilization)));
        }
    }

    private static int DivideRoundUp(int a, int b) => (a + b - 1) / b;
}
