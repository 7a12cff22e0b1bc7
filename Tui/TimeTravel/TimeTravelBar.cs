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
        var x = screen.DrawText(1, y, " HISTORY ", theme.GetBadgeStyle(theme.Warning)) + 1;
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

        // Only the key that returns to live data works in a view without history.
        var hints = TimeNavigationKeyHandler.Hints.AsSpan();
        DrawHints(screen, x + 1, y, state.View.GetArrowStepMs(state) is null ? hints[..1] : hints, theme);
        return true;
    }

    private static void DrawHints(Screen screen, int x, int y, ReadOnlySpan<(string Key, string Label)> hints, Theme theme)
    {
        foreach (var (key, label) in hints)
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
