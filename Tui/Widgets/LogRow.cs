using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Widgets;

/// <summary>One screen row of a wrapped log line.</summary>
/// <param name="Line">The whole line, which is needed to highlight a match that spans two rows.</param>
/// <param name="PrefixLength">The number of leading characters of the line that show the time, node and source.</param>
internal readonly record struct LogRow(string Line, int Start, int End, uint Color, int PrefixLength = 0)
{
    private const int Indent = 2;

    /// <summary>Wraps a line at spaces and indents the continuation rows. Words that are wider than a row are split.</summary>
    public static List<LogRow> Wrap(string line, int width, uint color, int prefixLength = 0)
    {
        var rows = new List<LogRow>();
        var start = 0;
        do
        {
            var end = FindRowEnd(line, start, start == 0 ? width : width - Indent, width - Indent);
            rows.Add(new LogRow(line, start, end, color, prefixLength));
            start = line.Length - line.AsSpan(end).TrimStart(' ').Length;
        }
        while (start < line.Length);

        return rows;
    }

    /// <param name="match">The text to highlight, ignoring case, or an empty string.</param>
    public void Draw(Screen screen, Rect area, string match, Theme theme)
    {
        var row = this;
        var x = area.X + (Start > 0 ? Indent : 0);
        var position = Start;
        DrawUpTo(PrefixLength, new Style(theme.Muted));
        for (var from = PrefixLength; match.Length > 0 && position < End;)
        {
            var index = Line.IndexOf(match, from, StringComparison.OrdinalIgnoreCase);
            if (index < 0)
            {
                break;
            }

            from = index + match.Length;
            DrawUpTo(index, new Style(Color));
            DrawUpTo(from, new Style(theme.Warning, Rgb.Default, TextStyle.Bold | TextStyle.Reverse));
        }

        DrawUpTo(End, new Style(Color));

        void DrawUpTo(int end, Style style)
        {
            end = Math.Clamp(end, position, row.End);
            x = screen.DrawText(x, area.Y, row.Line.AsSpan(position, end - position), style, area.Right - x);
            position = end;
        }
    }

    private static int FindRowEnd(string line, int start, int width, int nextWidth)
    {
        var end = start;
        for (var usedWidth = 0; end < line.Length;)
        {
            var length = StringInfo.GetNextTextElementLength(line, end);
            usedWidth += Math.Max(0, DisplayWidth.GetTextWidth(line.AsSpan(end, length)));
            if (usedWidth > width && end > start)
            {
                var space = line.LastIndexOf(' ', end, end - start);
                var word = line.AsSpan(Math.Max(space + 1, start));
                var wordLength = word.IndexOf(' ') is >= 0 and var index ? index : word.Length;
                return space > start && wordLength <= nextWidth ? space : end;
            }

            end += length;
        }

        return end;
    }
}
