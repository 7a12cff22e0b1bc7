namespace ClusterMonitor.Tui.Widgets;

/// <param name="Letter">The character used to draw the line when color or braille is unavailable.</param>
/// <param name="Values">One value per column, oldest first. NaN indicates a gap.</param>
internal readonly record struct ChartLine(uint Color, char Letter, ReadOnlyMemory<double> Values)
{
    /// <summary>Gets the lower edge of a band that is shaded up to the values. It is empty for a line.</summary>
    public ReadOnlyMemory<double> Lower { get; init; }
}

/// <summary>Draws several series as overlaid lines, with the same axes and gap handling as <see cref="AreaChart"/>.</summary>
internal static class LineChart
{
    /// <summary>The maximum number of lines that remain distinguishable in one chart.</summary>
    public const int MaxLines = 8;

    /// <summary>
    /// Returns a line color that is distinct in every theme. Lines are also labeled with a letter so that users with red-green color
    /// blindness can tell them apart.
    /// </summary>
    public static uint GetLineColor(int index, Theme theme) => index switch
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

    public static char GetLineLabel(int index) => (char)('a' + index);

    public static void Draw(
        Screen screen,
        Rect area,
        Theme theme,
        ChartStyle style,
        IReadOnlyList<ChartLine> lines,
        TimeSpan range,
        ReadOnlySpan<char> endLabel)
    {
        // The axis includes zero even if all values are negative.
        var peak = lines.Select(l => AreaChart.GetMax(l.Values.Span)).Append(-style.AxisOffset).Max();
        var scale = style.Unit == ChartUnit.Percent && peak <= 1.0001 ? 1 : AreaChart.RoundUpAxisMax(peak);
        DrawPlot(screen, Panel.Draw(screen, area, theme, style.Title), theme, style, lines, scale, range, endLabel);
    }

    /// <summary>Draws the axes and lines without a border.</summary>
    /// <param name="scale">The value at the top of the axis.</param>
    public static void DrawPlot(
        Screen screen,
        Rect inner,
        Theme theme,
        ChartStyle style,
        IReadOnlyList<ChartLine> lines,
        double scale,
        TimeSpan range,
        ReadOnlySpan<char> endLabel)
    {
        if (AreaChart.DrawAxes(screen, inner, theme, style, scale, range, endLabel) is not { } plot)
        {
            return;
        }

        var bits = new byte[plot.Width * plot.Height];
        var lineIndexes = new byte[plot.Width * plot.Height];
        for (var i = 0; i < lines.Count; i++)
        {
            PlotLine(lines[i], plot, scale, bits, lineIndexes, (byte)i);
        }

        for (var index = 0; index < bits.Length; index++)
        {
            if (bits[index] != 0)
            {
                var line = lines[lineIndexes[index]];
                var glyph = theme.Tier == GlyphTier.Full && !theme.IsMonochrome ? 0x2800u + bits[index] : line.Letter;
                screen.Put(plot.X + (index % plot.Width), plot.Y + (index / plot.Width), glyph, new Style(line.Color));
            }
        }
    }

    /// <summary>Sets the dots that connect consecutive values. Where lines share a cell, the line plotted last is visible.</summary>
    private static void PlotLine(ChartLine line, Rect plot, double scale, byte[] bits, byte[] lineIndexes, byte lineIndex)
    {
        var values = line.Values.Span;
        var isBand = !line.Lower.IsEmpty;
        var columns = Math.Min(values.Length, plot.Width * 2);
        var previousDot = -1;
        for (var i = 0; i < columns; i++)
        {
            var value = values[values.Length - columns + i];
            if (double.IsNaN(value))
            {
                previousDot = -1;
                continue;
            }

            var x = (plot.Width * 2) - columns + i;
            var dot = GetDot(value);
            var from = isBand ? GetDot(line.Lower.Span[values.Length - columns + i])
                : previousDot < 0 ? dot
                : previousDot + Math.Sign(dot - previousDot);
            for (var y = Math.Min(from, dot); y <= Math.Max(from, dot); y++)
            {
                // A band has two of the eight dots of each cell, so that lines stand out.
                if (isBand && from != dot && y % 4 != (x % 2 == 0 ? 0 : 2))
                {
                    continue;
                }

                var cell = ((plot.Height - 1 - (y / 4)) * plot.Width) + (x / 2);
                bits[cell] = (byte)((lineIndexes[cell] == lineIndex ? bits[cell] : 0) | GetDotMask(x % 2, y % 4));
                lineIndexes[cell] = lineIndex;
            }

            previousDot = dot;
        }

        int GetDot(double value) => (int)Math.Round(Math.Clamp(value / scale, 0, 1) * ((plot.Height * 4) - 1));
    }

    /// <summary>
    /// Returns the Unicode Braille Patterns bit for the dot in the given column and row, with rows counted from the bottom.
    /// </summary>
    private static byte GetDotMask(int column, int fromBottom) => (column, fromBottom) switch
    {
        (0, 0) => 0x40,
        (0, 1) => 0x04,
        (0, 2) => 0x02,
        (0, _) => 0x01,
        (_, 0) => 0x80,
        (_, 1) => 0x20,
        (_, 2) => 0x10,
        _ => 0x08,
    };
}
