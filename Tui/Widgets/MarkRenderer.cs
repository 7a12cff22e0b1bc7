namespace ClusterMonitor.Tui.Widgets;

/// <summary>Draws marks, such as deployments, on the bottom border of a chart.</summary>
internal static class MarkRenderer
{
    public const char Glyph = '^';

    private const int MinPlotWidth = 4;

    /// <summary>A mark with less room than this shares a label with the previous one.</summary>
    private const int MinLabelWidth = 8;

    /// <summary>The previous mark and the spaces around a label.</summary>
    private const int LabelMargin = 3;

    /// <param name="frame">The area of the chart, including its border.</param>
    /// <param name="marks">The marks, newest first.</param>
    public static void Draw(
        Screen screen, Rect frame, IReadOnlyList<NodeEvent> marks, long endMs, TimeSpan span, Theme theme, bool hasLabels = true)
    {
        var plotWidth = frame.Width - 2 - AreaChart.AxisWidth;
        if (plotWidth < MinPlotWidth || frame.Height < 3)
        {
            return;
        }

        var spanMs = (long)span.TotalMilliseconds;
        var style = new Style(theme.Accent);
        var y = frame.Bottom - 1;

        // Each label ends at the oldest mark of its group, because recent marks are at the right edge.
        var groupStart = 0;
        for (var i = 0; i < marks.Count; i++)
        {
            if (GetColumn(marks[i]) is not { } x)
            {
                groupStart = i + 1;
                continue;
            }

            screen.Put(x, y, Glyph, style.Bold);
            var previousX = i + 1 < marks.Count ? GetColumn(marks[i + 1]) : null;
            var width = x - (previousX ?? frame.X) - LabelMargin;
            var minWidth = i > groupStart ? MinLabelWidth : Math.Min(MinLabelWidth, DisplayWidth.GetTextWidth(marks[i].Event.Subject));
            if (!hasLabels || (width < minWidth && previousX is not null))
            {
                continue;
            }

            var label = FormatLabel([.. marks.Take(groupStart..(i + 1)).Select(mark => mark.Event.Subject)], width, theme.Ellipsis);
            var labelX = x - DisplayWidth.GetTextWidth(label) - 1;
            screen.Put(labelX - 1, y, ' ', style);
            screen.DrawText(labelX, y, label, style, width);
            screen.Put(x - 1, y, ' ', style);
            groupStart = i + 1;
        }

        int? GetColumn(NodeEvent mark) =>
            endMs - mark.Event.TimeMs is >= 0 and var ageMs && ageMs < spanMs ? frame.Right - 2 - (int)(ageMs * plotWidth / spanMs) : null;
    }

    /// <param name="texts">The texts of a group of marks, newest first.</param>
    private static string FormatLabel(List<string> texts, int width, char ellipsis)
    {
        if (texts is [var text])
        {
            return TruncateStart(text, width, ellipsis);
        }

        var count = $"{texts.Count} marks";
        string[] labels =
        [
            $"{count}: {string.Join(", ", Enumerable.Reverse(texts))}",
            $"{count} (see :events), last: {texts[0]}",
            $"{count} (see :events)",
            count,
        ];
        return Array.Find(labels, label => DisplayWidth.GetTextWidth(label) <= width) ?? $"{texts.Count}";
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
