namespace ClusterMonitor.Tui;

/// <param name="Letter">Draws it where there are neither colours nor braille.</param>
/// <param name="Values">A value for each column, the newest last; NaN is a gap.</param>
internal readonly record struct ChartLine(uint Colour, char Letter, ReadOnlyMemory<double> Values);

/// <summary>Several series over one another, each a line; axes and gaps are those of <see cref="AreaChart"/>.</summary>
internal static class LineChart
{
    public static void Draw(
        Screen screen, Rect area, Theme theme, ChartStyle style, IReadOnlyList<ChartLine> lines, TimeSpan range, ReadOnlySpan<char> end)
    {
        var inner = Panel.Draw(screen, area, theme, style.Title);
        var peak = lines.Select(l => AreaChart.Peak(l.Values.Span)).DefaultIfEmpty().Max();
        var scale = style.Unit == ChartUnit.Percent && peak <= 1.0001 ? 1 : AreaChart.NiceCeiling(peak);
        if (AreaChart.DrawAxes(screen, inner, theme, style, scale, range, end) is not { } plot)
        {
            return;
        }

        var bits = new byte[plot.Width * plot.Height];
        var owners = new byte[plot.Width * plot.Height];
        for (var i = 0; i < lines.Count; i++)
        {
            Trace(lines[i].Values.Span, plot, scale, bits, owners, (byte)i);
        }

        for (var at = 0; at < bits.Length; at++)
        {
            if (bits[at] != 0)
            {
                var line = lines[owners[at]];
                var glyph = theme.Tier == GlyphTier.Full && !theme.Mono ? 0x2800u + bits[at] : line.Letter;
                screen.Put(plot.X + (at % plot.Width), plot.Y + (at / plot.Width), glyph, new Style(line.Colour));
            }
        }
    }

    /// <summary>Sets the dots of a line: from each value to the next without a hole. Where lines cross, the later one is seen.</summary>
    private static void Trace(ReadOnlySpan<double> values, Rect plot, double scale, byte[] bits, byte[] owners, byte owner)
    {
        var columns = Math.Min(values.Length, plot.Width * 2);
        var before = -1;
        for (var i = 0; i < columns; i++)
        {
            var value = values[values.Length - columns + i];
            if (double.IsNaN(value))
            {
                before = -1;
                continue;
            }

            var x = (plot.Width * 2) - columns + i;
            var dot = (int)Math.Round(Math.Clamp(value / scale, 0, 1) * ((plot.Height * 4) - 1));
            var from = before < 0 ? dot : before + Math.Sign(dot - before);
            for (var y = Math.Min(from, dot); y <= Math.Max(from, dot); y++)
            {
                var cell = ((plot.Height - 1 - (y / 4)) * plot.Width) + (x / 2);
                bits[cell] = (byte)((owners[cell] == owner ? bits[cell] : 0) | Dot(x % 2, y % 4));
                owners[cell] = owner;
            }

            before = dot;
        }
    }

    /// <summary>Of a cell's eight dots, the one in this column, counted from the bottom (Unicode, Braille Patterns).</summary>
    private static byte Dot(int column, int fromBottom) => (column, fromBottom) switch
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
