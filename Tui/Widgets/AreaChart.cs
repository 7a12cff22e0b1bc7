namespace ClusterMonitor.Tui.Widgets;

internal enum ChartUnit
{
    /// <summary>A fraction between 0 and 1.</summary>
    Percent,

    /// <summary>Bytes per second.</summary>
    Rate,

    /// <summary>A value that is 0 or 1, or the mean of such values.</summary>
    Flag,

    /// <summary>A plain number, used for all other units.</summary>
    Number,
}

/// <param name="Color">The fill color, or 0 to use the heat gradient.</param>
internal readonly record struct ChartStyle(string Title, ChartUnit Unit, uint Color = Rgb.Default)
{
    /// <summary>Gets the value at the bottom of the axis, which the caller has subtracted from the values.</summary>
    public double AxisOffset { get; init; }
}

/// <summary>Draws a time series as an area chart with axes, labels and gaps, using braille characters (2x4 dots per cell).</summary>
internal static class AreaChart
{
    public const int AxisWidth = 6;

    /// <summary>Maps a UCUM metric unit to a chart unit.</summary>
    public static ChartUnit ParseUnit(string unit) => unit switch
    {
        "1" => ChartUnit.Percent,
        "By/s" => ChartUnit.Rate,
        Quantity.FlagUnit => ChartUnit.Flag,
        _ => ChartUnit.Number,
    };

    public static int GetColumnCount(int width) => Math.Max(0, width - 2 - AxisWidth) * 2;

    /// <param name="values">One value per column, oldest first. NaN indicates a gap.</param>
    /// <param name="currentValue">The latest value, which is shown next to the title.</param>
    /// <param name="endLabel">The label for the right edge, either "now" or a timestamp.</param>
    public static void Draw(
        Screen screen, Rect area, Theme theme, ChartStyle style, ReadOnlySpan<double> values, double currentValue, TimeSpan range,
        ReadOnlySpan<char> endLabel, bool isStale = false)
    {
        var inner = Panel.Draw(screen, area, theme, style.Title, FormatValue(style.Unit, currentValue));
        DrawPlot(screen, inner, theme, style, values, range, endLabel, isStale);
    }

    public static string FormatValue(ChartUnit unit, double value)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var text = unit switch
        {
            ChartUnit.Percent => Quantity.Percent(value, buffer),
            ChartUnit.Rate => Quantity.Rate(value, buffer),
            ChartUnit.Flag => Quantity.Measure(value, Quantity.FlagUnit, buffer),
            _ => Quantity.Number(value, buffer),
        };
        return unit == ChartUnit.Rate && !double.IsNaN(value) ? $"{text}/s" : text.ToString();
    }

    /// <summary>Draws the axes and values without a frame.</summary>
    public static void DrawPlot(
        Screen screen, Rect inner, Theme theme, ChartStyle style, ReadOnlySpan<double> values, TimeSpan range, ReadOnlySpan<char> endLabel,
        bool isStale = false)
    {
        var scale = style.Unit == ChartUnit.Percent ? 1 : RoundUpAxisMax(GetMax(values));
        if (DrawAxes(screen, inner, theme, style, scale, range, endLabel) is not { } plot)
        {
            return;
        }

        var color = isStale ? theme.Muted : style.Color;
        if (theme.Tier == GlyphTier.Full)
        {
            DrawBraille(screen, plot, theme, color, values, scale, isStale);
        }
        else
        {
            DrawBlocks(screen, plot, theme, color, values, scale, isStale);
        }
    }

    /// <summary>Draws both axes and returns the plot area, or null if there is no room for a plot.</summary>
    public static Rect? DrawAxes(
        Screen screen, Rect inner, Theme theme, ChartStyle style, double scale, TimeSpan range, ReadOnlySpan<char> endLabel)
    {
        if (inner.Width <= AxisWidth + 1 || inner.Height < 1)
        {
            return null;
        }

        var hasTimeAxis = inner.Height >= 5;
        var plot = new Rect(inner.X + AxisWidth, inner.Y, inner.Width - AxisWidth, inner.Height - (hasTimeAxis ? 1 : 0));
        DrawValueAxis(screen, inner, plot, theme, style, scale);
        if (hasTimeAxis)
        {
            DrawTimeAxis(screen, plot, theme, range, endLabel);
        }

        return plot;
    }

    /// <summary>Returns the highest value, or 0 if there are no positive values.</summary>
    public static double GetMax(ReadOnlySpan<double> values)
    {
        var peak = 0.0;
        foreach (var value in values)
        {
            if (value > peak)
            {
                peak = value;
            }
        }

        return peak;
    }

    /// <summary>Rounds up to 1, 2, 3, 4, 5, 6 or 8 times a power of ten. Returns 1000 if the value is not positive.</summary>
    public static double RoundUpAxisMax(double value)
    {
        if (!(value > 0))
        {
            return 1000;
        }

        var power = Math.Pow(10, Math.Floor(Math.Log10(value)));
        return power * (value / power) switch
        {
            <= 1 => 1,
            <= 2 => 2,
            <= 3 => 3,
            <= 4 => 4,
            <= 5 => 5,
            <= 6 => 6,
            <= 8 => 8,
            _ => 10,
        };
    }

    private static void DrawValueAxis(Screen screen, Rect inner, Rect plot, Theme theme, ChartStyle style, double scale)
    {
        for (var y = plot.Y; y < plot.Bottom; y++)
        {
            screen.Put(plot.X - 1, y, theme.BoxGlyphs[5], new Style(theme.Faint));
        }

        DrawLabel(plot.Y, scale);
        if (plot.Height >= 3)
        {
            DrawLabel(plot.Bottom - 1, 0);
        }

        if (plot.Height >= 7)
        {
            DrawLabel(plot.Y + (plot.Height / 2), scale / 2);
        }

        void DrawLabel(int y, double value)
        {
            Span<char> buffer = stackalloc char[Quantity.BufferSize];
            value += style.AxisOffset;
            var text = style.Unit == ChartUnit.Percent ? Quantity.Percent(value, buffer) : Quantity.Short(Math.Abs(value), buffer);

            // The short format rounds small values, such as response times, to 0.
            if (style.Unit != ChartUnit.Percent && Math.Abs(value) is > 1e-12 and < 0.1 and var small)
            {
                small.TryFormat(buffer, out var length, small < 0.0005 ? "0e0" : "#.####", CultureInfo.InvariantCulture);
                text = buffer[..length];
            }

            screen.DrawTextRight(inner.X + AxisWidth - 1, y, value < 0 ? $"-{text}" : text, new Style(theme.Muted));
        }
    }

    private static void DrawTimeAxis(Screen screen, Rect plot, Theme theme, TimeSpan range, ReadOnlySpan<char> endLabel)
    {
        var style = new Style(theme.Faint);
        var muted = new Style(theme.Muted);
        for (var x = plot.X; x < plot.Right; x++)
        {
            screen.Put(x, plot.Bottom, theme.BoxGlyphs[4], style);
        }

        screen.Put(plot.X - 1, plot.Bottom, theme.BoxGlyphs[2], style);
        screen.DrawTextRight(plot.Right, plot.Bottom, endLabel, muted);
        DrawLabel(plot.X, range);
        if (plot.Width >= 36)
        {
            DrawLabel(plot.X + (plot.Width / 2), range / 2);
        }

        void DrawLabel(int x, TimeSpan age)
        {
            Span<char> buffer = stackalloc char[Quantity.BufferSize];
            buffer[0] = '-';
            var length = 1 + FormatDuration(age, buffer[1..]);
            screen.DrawText(x, plot.Bottom, buffer[..length], muted);
        }
    }

    private static int FormatDuration(TimeSpan time, Span<char> buffer)
    {
        var culture = System.Globalization.CultureInfo.InvariantCulture;
        var written = 0;
        _ = time.TotalMinutes switch
        {
            < 1 => buffer.TryWrite(culture, $"{time.TotalSeconds:0}s", out written),
            < 60 => buffer.TryWrite(culture, $"{time.TotalMinutes:0.#}m", out written),
            <= 1440 => buffer.TryWrite(culture, $"{time.TotalHours:0.#}h", out written),
            _ => buffer.TryWrite(culture, $"{time.TotalDays:0.#}d", out written),
        };
        return written;
    }

    private static void DrawBraille(
        Screen screen, Rect plot, Theme theme, uint color, ReadOnlySpan<double> values, double scale, bool isStale)
    {
        for (var cellX = 0; cellX < plot.Width; cellX++)
        {
            var left = GetDotHeight(values, plot, cellX * 2, scale);
            var right = GetDotHeight(values, plot, (cellX * 2) + 1, scale);
            if (left < 0 && right < 0)
            {
                screen.Put(plot.X + cellX, plot.Bottom - 1, theme.DotGlyph, new Style(theme.Faint));
                continue;
            }

            for (var cellY = 0; cellY < plot.Height; cellY++)
            {
                var dotsBelow = (plot.Height - 1 - cellY) * 4;
                var bits = GetLeftDotMask(left - dotsBelow) | GetRightDotMask(right - dotsBelow);
                if (bits != 0)
                {
                    screen.Put(plot.X + cellX, plot.Y + cellY, 0x2800u + bits, new Style(GetRowColor(theme, color, plot, cellY, isStale)));
                }
            }
        }
    }

    /// <summary>
    /// Returns the height of a column in dots, or -1 for a gap. A value of zero is drawn one dot high to distinguish it from a gap.
    /// </summary>
    private static int GetDotHeight(ReadOnlySpan<double> values, Rect plot, int column, double scale)
    {
        var index = values.Length - (plot.Width * 2) + column;
        return index < 0 || double.IsNaN(values[index])
            ? -1
            : Math.Max(1, (int)Math.Round(Math.Clamp(values[index] / scale, 0, 1) * plot.Height * 4));
    }

    // In Unicode Braille Patterns, the left column is dots 1, 2, 3 and 7, and the right column is dots 4, 5, 6 and 8. Columns fill from the
    // bottom.
    private static uint GetLeftDotMask(int dots) => dots switch { <= 0 => 0, 1 => 0x40, 2 => 0x44, 3 => 0x46, _ => 0x47 };

    private static uint GetRightDotMask(int dots) => dots switch { <= 0 => 0, 1 => 0x80, 2 => 0xA0, 3 => 0xB0, _ => 0xB8 };

    private static void DrawBlocks(
        Screen screen, Rect plot, Theme theme, uint color, ReadOnlySpan<double> values, double scale, bool isStale)
    {
        var columns = Math.Min(values.Length / 2, plot.Width);
        for (var i = 0; i < columns; i++)
        {
            var index = values.Length - (2 * (columns - i));
            var value = MaxIgnoringNaN(values[index], values[index + 1]);
            var x = plot.Right - columns + i;
            if (double.IsNaN(value))
            {
                screen.Put(x, plot.Bottom - 1, theme.DotGlyph, new Style(theme.Faint));
                continue;
            }

            var height = Math.Max(1, (int)Math.Round(Math.Clamp(value / scale, 0, 1) * plot.Height));
            for (var k = 0; k < height; k++)
            {
                var glyph = theme.IsAscii ? (k == height - 1 ? '*' : ':') : '█';
                screen.Put(x, plot.Bottom - 1 - k, glyph, new Style(GetRowColor(theme, color, plot, plot.Height - 1 - k, isStale)));
            }
        }
    }

    private static double MaxIgnoringNaN(double a, double b) => double.IsNaN(a) ? b : double.IsNaN(b) ? a : Math.Max(a, b);

    /// <summary>Returns the color of a chart row. The default is the heat gradient; an explicit color darkens toward the bottom.</summary>
    private static uint GetRowColor(Theme theme, uint color, Rect plot, int row, bool isStale)
    {
        var height = 1 - ((row + 0.5) / plot.Height);
        return color == Rgb.Default ? theme.GetGradientColor(height)
            : isStale ? color
            : theme.GetShade(color, height);
    }
}
