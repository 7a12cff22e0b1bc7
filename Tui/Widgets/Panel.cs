namespace ClusterMonitor.Tui.Widgets;

internal static class Panel
{
    public static Rect Draw(
        Screen screen, Rect area, Theme theme, string title, ReadOnlySpan<char> note = default, bool highlighted = false)
    {
        if (area.Width < 2 || area.Height < 2)
        {
            return area.Inner;
        }

        var borderStyle = new Style(highlighted ? theme.Accent : theme.Faint);
        var box = theme.BoxGlyphs;
        int right = area.Right - 1, bottom = area.Bottom - 1;
        for (var x = area.X + 1; x < right; x++)
        {
            screen.Put(x, area.Y, box[4], borderStyle);
            screen.Put(x, bottom, box[4], borderStyle);
        }

        for (var y = area.Y + 1; y < bottom; y++)
        {
            screen.Put(area.X, y, box[5], borderStyle);
            screen.Put(right, y, box[5], borderStyle);
        }

        screen.Put(area.X, area.Y, box[0], borderStyle);
        screen.Put(right, area.Y, box[1], borderStyle);
        screen.Put(area.X, bottom, box[2], borderStyle);
        screen.Put(right, bottom, box[3], borderStyle);
        DrawTitle(screen, area.Y == screen.LiveTitleRow ? DrawLiveLabel(screen, area, theme) : area, theme, title, note);
        return area.Inner;
    }

    /// <summary>Draws a centered message in an otherwise empty panel.</summary>
    public static void DrawMessage(Screen screen, Rect inner, string text, Theme theme)
    {
        var lines = TextWrapper.Wrap(text, inner.Width - 2, inner.Height);
        var count = Math.Min(lines.Count, inner.Height);
        for (var i = 0; i < count; i++)
        {
            var line = lines[i];
            var width = Math.Min(inner.Width - 2, DisplayWidth.GetTextWidth(line));
            var y = inner.Y + ((inner.Height - count + 1) / 2) + i;
            screen.DrawField(inner.X + Math.Max(1, (inner.Width - width) / 2), y, line, width, new Style(theme.Muted));
        }
    }

    /// <summary>Labels the title of a view that ignores the selected time, and returns the area that remains for the title.</summary>
    public static Rect DrawLiveLabel(Screen screen, Rect area, Theme theme)
    {
        const string Label = " LIVE ";
        screen.DrawText(area.X + 2, area.Y, Label, theme.GetBadgeStyle(theme.Accent), area.Width - 4);
        return area.SplitLeft(Label.Length).Right;
    }

    /// <summary>Draws text on the bottom border of a panel.</summary>
    public static void DrawFooter(Screen screen, Rect area, string text, uint color, Theme theme)
    {
        if (text.Length > 0 && area.Width > 8)
        {
            var width = Math.Min(area.Width - 6, DisplayWidth.GetTextWidth(text));
            screen.Put(area.X + 2, area.Bottom - 1, ' ', default);
            screen.DrawField(area.X + 3, area.Bottom - 1, text, width, new Style(color));
            screen.Put(area.X + 3 + width, area.Bottom - 1, ' ', default);
        }
    }

    private static void DrawTitle(Screen screen, Rect area, Theme theme, string title, ReadOnlySpan<char> note)
    {
        var noteWidth = DisplayWidth.GetTextWidth(note);
        var maxTitleWidth = area.Width - 6 - (noteWidth > 0 ? noteWidth + 3 : 0);
        if (maxTitleWidth < Math.Min(6, DisplayWidth.GetTextWidth(title)))
        {
            // The panel is too narrow for both the title and the note, so omit the note.
            noteWidth = 0;
            maxTitleWidth = area.Width - 4;
        }

        if (title.Length > 0 && maxTitleWidth > 0)
        {
            var x = DrawSpace(area.X + 2);
            x = screen.DrawField(x, area.Y, title, Math.Min(maxTitleWidth, DisplayWidth.GetTextWidth(title)), new Style(theme.Accent).Bold);
            DrawSpace(x);
        }

        if (noteWidth > 0)
        {
            var x = DrawSpace(area.Right - noteWidth - 4);
            x = screen.DrawText(x, area.Y, note, new Style(theme.Muted));
            DrawSpace(x);
        }

        int DrawSpace(int x)
        {
            screen.Put(x, area.Y, ' ', default);
            return x + 1;
        }
    }
}
