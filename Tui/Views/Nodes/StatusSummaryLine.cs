namespace ClusterMonitor.Tui.Views.Nodes;

/// <summary>Draws the seed's summary on the top border of a panel.</summary>
internal static class StatusSummaryLine
{
    /// <summary>Draws the summary after the panel's title, and its detail at the right end if there is room.</summary>
    /// <param name="title">The panel's title, or empty if it has none.</param>
    /// <param name="noteLength">The length of the note at the right end of the border, or 0 if there is none.</param>
    public static void Draw(Screen screen, Rect panel, string title, int noteLength, AppState state, Theme theme)
    {
        if (state.Fleet.Status is not { } status)
        {
            return;
        }

        var (left, right) = GetFreeRange(panel, title, noteLength);
        var color = status.Severity switch { Severity.Critical => theme.Error, Severity.Warning => theme.Warning, _ => theme.Success };
        var style = new Style(state.IsStale ? theme.Muted : color);
        var text = Shorten(status.Text, right - left - 2);
        left = DrawLabel(screen, left, panel.Y, text, right - left - 2, title.Length == 0 ? style.Bold : style) + 1;
        var detail = Shorten(status.Detail, right - left - 2);
        var width = DisplayWidth.GetTextWidth(detail);
        if (width <= right - left - 2)
        {
            DrawLabel(screen, right - width - 2, panel.Y, detail, width, new Style(theme.Muted));
        }
    }

    /// <summary>Draws muted text in place of the summary.</summary>
    public static void DrawSubtitle(Screen screen, Rect panel, string title, int noteLength, string text, Theme theme)
    {
        var (left, right) = GetFreeRange(panel, title, noteLength);
        DrawLabel(screen, left, panel.Y, text, right - left - 2, new Style(theme.Muted));
    }

    private static (int Left, int Right) GetFreeRange(Rect panel, string title, int noteLength) => (
        panel.X + 2 + (title.Length > 0 ? DisplayWidth.GetTextWidth(title) + 3 : 0),
        panel.Right - 2 - (noteLength > 0 ? noteLength + 3 : 0));

    /// <summary>Drops clauses from the end, where the least important ones are, until the text fits or only one is left.</summary>
    private static ReadOnlySpan<char> Shorten(ReadOnlySpan<char> text, int maxWidth)
    {
        while (DisplayWidth.GetTextWidth(text) > maxWidth && text.LastIndexOf(", ") is > 0 and var clauseStart)
        {
            text = text[..clauseStart];
        }

        return text;
    }

    private static int DrawLabel(Screen screen, int x, int y, ReadOnlySpan<char> text, int maxWidth, Style style)
    {
        const int MinTruncatedWidth = 10;
        var width = DisplayWidth.GetTextWidth(text);
        if (width == 0 || maxWidth < Math.Min(width, MinTruncatedWidth))
        {
            return x;
        }

        screen.Put(x, y, ' ', default);
        x = screen.DrawField(x + 1, y, text, Math.Min(width, maxWidth), style);
        screen.Put(x, y, ' ', default);
        return x + 1;
    }
}
