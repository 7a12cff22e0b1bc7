using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.TimeTravel;

internal static class TimeTravelBar
{
    public static bool Draw(Screen screen, int y, AppState state, Theme theme)
    {
        if (state.TimeTravel.SelectedTimeMs is not { } atMs)
        {
            return false;
        }

        screen.Fill(new Rect(0, y, screen.Width, 1), theme.IsMonochrome ? Rgb.Default : theme.Panel);
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var badgeStyle = theme.IsMonochrome
            ? new Style(0, 0, TextStyle.Reverse | TextStyle.Bold)
            : new Style(theme.Panel, theme.Warning, TextStyle.Bold);
        var x = screen.DrawText(1, y, " HISTORY ", badgeStyle) + 1;
        x = screen.DrawText(x, y, state.Clock.FormatTimestamp(atMs, buffer), new Style(theme.Warning).Bold) + 2;
        x = screen.DrawText(
            x,
            y,
            Durations.Write(TimeSpan.FromMilliseconds(state.Clock.SeedNowMs - atMs), buffer),
            new Style(theme.Text),
            screen.Width - x - 1);
        x = screen.DrawText(x, y, " ago", new Style(theme.Text), screen.Width - x - 1) + 2;
        if (state.TimeTravel.Error.Length > 0)
        {
            screen.DrawField(x, y, state.TimeTravel.Error, screen.Width - x - 1, new Style(theme.Error));
            return true;
        }

        if (state.TimeTravel.IsLoading)
        {
            screen.Put(x - 1, y, theme.Ellipsis, new Style(theme.Muted));
        }

        DrawHints(screen, x + 1, y, theme);
        return true;
    }

    private static void DrawHints(Screen screen, int x, int y, Theme theme)
    {
        foreach (var (key, label) in TimeNavigationKeyHandler.Hints)
        {
            var width = key.Length + 1 + label.Length;
            if (x + width > screen.Width - 1)
            {
                return;
            }

            x = screen.DrawText(x, y, key, new Style(theme.Accent).Bold) + 1;
            x = screen.DrawText(x, y, label, new Style(theme.Muted)) + 2;
        }
    }
}
