namespace ClusterMonitor.Tui.Views;

internal static class DashboardRenderer
{
    /// <summary>The minimum screen size. Smaller screens show only the node count and a size warning.</summary>
    private const int MinWidth = 20;
    private const int MinHeight = 6;

    public static void Draw(Screen screen, AppState state)
    {
        var theme = state.Theme;
        screen.Ellipsis = theme.Ellipsis;
        screen.Clear();
        if (screen.Width < MinWidth || screen.Height < MinHeight)
        {
            DrawTooSmallMessage(screen, state, theme);
            return;
        }

        var headerHeight = Header.Draw(screen, state, theme);
        var bannerHeight = state.View == state.Views[0] ? FirstAdminBanner.Draw(screen, state.GetFirstAdminLink?.Invoke() ?? "", theme) : 0;
        var body = new Rect(0, headerHeight, screen.Width, screen.Height - headerHeight - bannerHeight - 1);
        screen.LiveTitleRow = state.TimeTravel.IsActive && state.View.IgnoresSelectedTime(state) ? body.Y : null;
        state.View.Draw(screen, body, state, theme);
        screen.LiveTitleRow = null;
        if (state.CommandInput.Prompt is not null)
        {
            state.CommandInput.Draw(screen, theme);
        }

        Footer.Draw(screen, state, theme);
    }

    private static void DrawTooSmallMessage(Screen screen, AppState state, Theme theme)
    {
        var upCount = state.Fleet.GetCount(AvailabilityUp);
        var total = state.Fleet.Counts.ActiveCount;
        var y = screen.DrawText(0, 0, state.Fleet.IsLoaded ? $"{upCount}/{total} up" : "connecting", new Style(theme.Text)) >= 0
            ? 1
            : 0;
        screen.DrawText(0, y, "too small", new Style(theme.Warning));
        screen.DrawText(0, y + 1, "q quit", new Style(theme.Muted));
    }
}
