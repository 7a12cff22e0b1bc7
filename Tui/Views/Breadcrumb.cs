namespace ClusterMonitor.Tui.Views;

/// <summary>Draws the back stack, followed by the current view and its siblings as sub-tabs.</summary>
internal static class Breadcrumb
{
    private const int SeparatorWidth = 3;
    private const int MinTitleWidth = 20;

    /// <summary>Draws the breadcrumb up to the given column, and returns the next column.</summary>
    public static int Draw(Screen screen, int y, int right, AppState state, Theme theme)
    {
        var tab = ViewCatalog.FindTab(state.View.Name);
        var title = state.View.GetTitle(state);
        var hasSubTabs = tab is { Views.Length: > 1 };

        // A long title would displace the clock, and the view repeats it.
        var titleWidth = Math.Min(DisplayWidth.GetTextWidth(title), Math.Max(MinTitleWidth, screen.Width / 3));
        var currentWidth = hasSubTabs ? MeasureSubTabs(tab!.Views, state) : titleWidth;
        var x = DrawBackStack(screen, y, right - Math.Min(currentWidth, right * 2 / 3), state, theme);
        if (hasSubTabs)
        {
            x = DrawSubTabs(screen, x - 1, y, right, tab!.Views, state, theme);
        }
        else if (state.BackStack.Count > 0)
        {
            x = screen.DrawField(x, y, title, Math.Min(currentWidth, right - x), new Style(theme.Text).Bold) + 1;
        }
        else if (tab is { Views: [var only] } && x + only.Description.Length <= right)
        {
            x = screen.DrawText(x, y, only.Description, new Style(theme.Muted));
        }

        var (key, label) = state.BackStack.Count > 0 ? ("Esc", "back") : ("Tab", "next");
        if ((hasSubTabs || state.BackStack.Count > 0) && x + key.Length + label.Length + 2 <= right)
        {
            x = screen.DrawText(x + 1, y, key, new Style(theme.Accent).Bold);
            x = screen.DrawText(x + 1, y, label, new Style(theme.Muted));
        }

        return x;
    }

    /// <summary>Omits the oldest views if there is no room for them.</summary>
    private static int DrawBackStack(Screen screen, int y, int right, AppState state, Theme theme)
    {
        var views = state.BackStack;
        var first = views.Count;
        var x = 1;
        for (var end = x; first > 0; first--)
        {
            end += DisplayWidth.GetTextWidth(views[first - 1].GetTitle(state)) + SeparatorWidth;
            if (end > right)
            {
                break;
            }
        }

        for (var i = first; i < views.Count; i++)
        {
            var end = screen.DrawText(x, y, views[i].GetTitle(state), new Style(theme.Muted));
            state.HeaderLinks.Add(new HeaderLink(new Rect(x, y, end - x, 1), views[i].Name, static (s, name) => s.Show(s.GetView(name))));
            screen.Put(end + 1, y, theme.BreadcrumbGlyph, new Style(theme.Muted));
            x = end + SeparatorWidth;
        }

        return x;
    }

    /// <summary>Scrolls the sub-tabs to keep the active one visible. An ellipsis marks those that do not fit.</summary>
    private static int DrawSubTabs(Screen screen, int x, int y, int right, ReadOnlySpan<ViewEntry> entries, AppState state, Theme theme)
    {
        var activeIndex = 0;
        while (entries[activeIndex].Name != state.View.Name)
        {
            activeIndex++;
        }

        var first = 0;
        while (first < activeIndex && x + MeasureSubTabs(entries, state) > right
            && x + MeasureSubTabs(entries[first..(activeIndex + 1)], state) + 2 > right)
        {
            first++;
        }

        if (first > 0)
        {
            screen.Put(++x, y, theme.Ellipsis, new Style(theme.Muted));
            x++;
        }

        for (var i = first; i < entries.Length; i++)
        {
            var width = MeasureSubTabs(entries.Slice(i, 1), state);
            if (i > activeIndex && x + width > right)
            {
                screen.Put(x, y, theme.Ellipsis, new Style(theme.Muted));
                return x + 1;
            }

            if (width > 0)
            {
                var style = i == activeIndex ? TabBar.GetActiveStyle(theme) : new Style(theme.Muted);
                screen.Fill(new Rect(x, y, width, 1), style.Background, style.Attributes);
                screen.DrawText(x + 1, y, entries[i].Label, style);
                state.HeaderLinks.Add(new HeaderLink(new Rect(x, y, width, 1), entries[i].Name, Navigator.OpenSubTab));
                x += width;
            }
        }

        return x;
    }

    private static int MeasureSubTabs(ReadOnlySpan<ViewEntry> entries, AppState state)
    {
        var width = 0;
        foreach (var entry in entries)
        {
            width += entry.Name == state.View.Name || entry.IsAvailable(state) ? entry.Label.Length + 2 : 0;
        }

        return width;
    }
}
