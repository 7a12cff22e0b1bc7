using ClusterMonitor.Tui.Views.Alerts;
using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Views;

/// <summary>Draws the numbered tabs, with the number of failing checks and unacknowledged alerts as badges.</summary>
internal static class TabBar
{
    /// <summary>The order in which inactive tabs drop their names, and then disappear, if space is limited.</summary>
    private const string ShrinkOrder = "765849123";

    private enum TabSize
    {
        /// <summary>The full name with padding on both sides. Only this size shows badge counts.</summary>
        Padded,
        Compact,

        /// <summary>No space between the number and the name, so that all names fit in 80 columns.</summary>
        Tight,
        Number,
        Hidden,
    }

    /// <summary>Draws the tabs on the first line between two columns, and returns the next column.</summary>
    public static int Draw(Screen screen, int x, int right, AppState state, Theme theme)
    {
        var active = ViewCatalog.FindTab(Navigator.GetActiveTabView(state).Name);
        Span<TabSize> sizes = stackalloc TabSize[ViewCatalog.Tabs.Length];
        Arrange(sizes, right - x, active, state);
        for (var i = 0; i < sizes.Length; i++)
        {
            if (sizes[i] != TabSize.Hidden)
            {
                var tab = ViewCatalog.Tabs[i];
                var end = DrawTab(screen, x, tab, sizes[i], tab == active, state, theme);
                state.HeaderLinks.Add(new HeaderLink(new Rect(x, 0, end - x, 1), tab.GetDefaultView(state).Name, Navigator.OpenTab));
                x = end;
            }
        }

        return sizes.Contains(TabSize.Padded) ? x : x + 1;
    }

    public static Style GetActiveStyle(Theme theme) => new(theme.Text, theme.Selection, TextStyle.Bold | theme.SelectionAttributes);

    private static void Arrange(Span<TabSize> sizes, int width, ViewTab? active, AppState state)
    {
        var tabs = ViewCatalog.Tabs;
        var excess = -width;
        for (var i = 0; i < tabs.Length; i++)
        {
            sizes[i] = tabs[i] == active || tabs[i].GetDefaultView(state).IsAvailable(state) ? TabSize.Padded : TabSize.Hidden;
            excess += Measure(tabs[i], sizes[i], state);
        }

        // These sizes apply to all tabs at once. One space follows the last tab.
        for (var size = TabSize.Compact; size <= TabSize.Tight && excess > 0; size++)
        {
            excess = 1 - width;
            for (var i = 0; i < tabs.Length; i++)
            {
                if (sizes[i] != TabSize.Hidden)
                {
                    sizes[i] = size;
                }

                excess += Measure(tabs[i], sizes[i], state);
            }
        }

        Shrink(sizes, TabSize.Number, isActive: false);
        Shrink(sizes, TabSize.Hidden, isActive: false);
        Shrink(sizes, TabSize.Number, isActive: true);

        void Shrink(Span<TabSize> current, TabSize size, bool isActive)
        {
            foreach (var key in ShrinkOrder)
            {
                for (var i = 0; i < tabs.Length && excess > 0; i++)
                {
                    if (tabs[i].Key == key && (tabs[i] == active) == isActive && current[i] < size
                        && (size != TabSize.Hidden || GetBadges(tabs[i], state) == default))
                    {
                        excess -= Measure(tabs[i], current[i], state) - Measure(tabs[i], size, state);
                        current[i] = size;
                    }
                }
            }
        }
    }

    private static (int Down, int Critical, int Warning) GetBadges(ViewTab tab, AppState state) => tab.Name switch
    {
        "checks" => (state.LiveFleet.ChecksDown, 0, 0),
        "alerts" => (0, state.Alerts.Counts.Critical, state.Alerts.Counts.Warning),
        _ => default,
    };

    /// <summary>Reserves room for the badges, so that the tabs do not move when an alert fires.</summary>
    private static int Measure(ViewTab tab, TabSize size, AppState state)
    {
        var badgeCount = tab.Name switch { "checks" => 1, "alerts" => 2, _ => 0 };
        var (down, critical, warning) = GetBadges(tab, state);
        var countsWidth = MeasureBadge(down) + MeasureBadge(critical) + MeasureBadge(warning);
        return size switch
        {
            TabSize.Hidden => 0,
            TabSize.Number => 2 + Math.Min(badgeCount, 1),
            TabSize.Padded => 4 + tab.Name.Length + Math.Max(2 * badgeCount, countsWidth),
            TabSize.Compact => 3 + tab.Name.Length + Math.Min(badgeCount, 1),
            _ => 2 + tab.Name.Length + Math.Min(badgeCount, 1),
        };

        static int MeasureBadge(int count) => count > 0 ? 1 + Header.CountDigits(count) : 0;
    }

    private static int DrawTab(Screen screen, int x, ViewTab tab, TabSize size, bool isActive, AppState state, Theme theme)
    {
        var style = isActive ? GetActiveStyle(theme) : new Style(theme.Muted);
        var end = x + Measure(tab, size, state);
        x = screen.DrawText(x, 0, " ", size == TabSize.Padded ? style : default);
        screen.Put(x++, 0, tab.Key, isActive ? style : new Style(theme.Accent).Bold);
        if (size != TabSize.Number)
        {
            x = screen.DrawText(x, 0, size == TabSize.Tight ? "" : " ", style);
            x = screen.DrawText(x, 0, tab.Name, style);
        }

        var (down, critical, warning) = GetBadges(tab, state);
        DrawBadge(theme.GetStateGlyph(AvailabilityDown), down, theme.Error);
        DrawBadge(AlertColors.GetGlyph(Severity.Critical), critical, theme.Error);
        DrawBadge(AlertColors.GetGlyph(Severity.Warning), warning, theme.Warning);
        screen.DrawText(x, 0, size == TabSize.Padded ? " " : "", style);
        return end;

        void DrawBadge(char glyph, int count, uint color)
        {
            if (count > 0 && x < end)
            {
                Span<char> buffer = stackalloc char[Quantity.BufferSize];
                buffer[0] = glyph;
                count.TryFormat(buffer[1..], out var length, default, CultureInfo.InvariantCulture);
                var badge = buffer[..(size == TabSize.Padded ? length + 1 : 1)];
                x = screen.DrawText(x, 0, badge, style.Bold with { Foreground = state.IsStale ? theme.Muted : color });
            }
        }
    }
}
