namespace ClusterMonitor.Tui.Widgets;

/// <summary>Draws marks, such as deployments, on the bottom border of a chart.</summary>
internal static class MarkRenderer
{
    public const char Glyph = '^';

    private const int MinLabelWidth = 4;

    /// <param name="frame">The area of the chart, including its border.</param>
    /// <param name="marks">The marks, newest first.</param>
    public static void Draw(
        Screen screen, Rect frame, IReadOnlyList<NodeEvent> marks, long endMs, TimeSpan span, Theme theme, bool hasLabels = true)
    {
        var plotWidth = frame.Width - 2 - AreaChart.AxisWidth;
        if (plotWidth < MinLabelWidth || frame.Height < 3)
        {
            return;
        }

        var spanMs = (long)span.TotalMilliseconds;
        var style = new Style(theme.Accent);
        var y = frame.Bottom - 1;

        // Each label ends at its mark, because recent marks are at the right edge.
        for (var i = 0; i < marks.Count; i++)
        {
            if (GetColumn(marks[i]) is not { } x)
            {
                continue;
            }

            var previousX = i + 1 < marks.Count ? GetColumn(marks[i + 1]) : null;
            var text = marks[i].Event.Subject;
            var width = Math.Min(DisplayWidth.GetTextWidth(text), x - (previousX ?? frame.X) - 3);
            if (hasLabels && width >= Math.Min(MinLabelWidth, text.Length))
            {
                var label = TruncateStart(text, width, theme.Ellipsis);
                var labelX = x - DisplayWidth.GetTextWidth(label) - 1;
                screen.Put(labelX - 1, y, ' ', style);
                screen.DrawText(labelX, y, label, style, width);
                screen.Put(x - 1, y, ' ', style);
            }

            screen.Put(x, y, Glyph, style.Bold);
        }

        int? GetColumn(NodeEvent mark) =>
            endMs - mark.Event.TimeMs is >= 0 and var ageMs && ageMs < spanMs ? frame.Right - 2 - (int)(ageMs * plotWidth / spanMs) : null;
    }

    /// <summary>Keeps the end of the text, because marks usually differ in a trailing version.</summary>
    private static string TruncateStart(string text, int width, char ellipsis)
    {
        if (DisplayWidth.GetTextWidth(text) <= width)
        {
            return text;
        }

        var rest = text.AsSpan();
        while (!rest.IsEmpty && DisplayWidth.GetTextWidth(rest) >= width)
        {
            rest = rest[StringInfo.GetNextTextElementLength(rest)..];
        }

        return $"{ellipsis}{rest}";
    }
}
