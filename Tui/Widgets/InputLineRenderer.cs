using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Widgets;

internal static class InputLineRenderer
{
    /// <summary>Draws the input line and returns the next column. Text that does not fit is scrolled to keep the cursor visible.</summary>
    /// <param name="cursor">The cursor offset in the text, or -1 to hide the cursor.</param>
    public static int Draw(Screen screen, Rect area, ReadOnlySpan<char> text, int cursor, Theme theme)
    {
        var textStyle = new Style(theme.Text);
        if (cursor < 0)
        {
            return screen.DrawText(area.X, area.Y, text, textStyle, area.Width);
        }

        var beforeCursor = text[..cursor];
        while (beforeCursor.Length > 0 && DisplayWidth.GetTextWidth(beforeCursor) > area.Width - 1)
        {
            beforeCursor = beforeCursor[StringInfo.GetNextTextElementLength(beforeCursor)..];
        }

        var x = screen.DrawText(area.X, area.Y, beforeCursor, textStyle, area.Width);
        var afterCursor = text[cursor..];
        var underCursor = afterCursor.Length == 0 ? " " : afterCursor[..StringInfo.GetNextTextElementLength(afterCursor)];
        x = screen.DrawText(x, area.Y, underCursor, textStyle with { Attributes = TextStyle.Reverse }, area.Right - x);
        return afterCursor.Length == 0 ? x : screen.DrawText(x, area.Y, afterCursor[underCursor.Length..], textStyle, area.Right - x);
    }
}
