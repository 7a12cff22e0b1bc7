using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui;

internal static class TimeTravelBar
{
    public static bool Draw(Screen screen, int y, AppState state, Theme theme)
    {
        if (state.Past.AtMs is not { } at)
        {
            return false;
        }

        screen.Fill(new Rect(0, y, screen.Width, 1), theme.Mono ? Rgb.Default : theme.Panel);
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var badge = theme.Mono ? new Style(0, 0, TextStyle.Reverse | TextStyle.Bold) : new Style(theme.Panel, theme.Warn, TextStyle.Bold);
        var x = screen.Text(1, y, " PAST ", badge) + 1;
        x = screen.Text(x, y, state.Clock.Stamp(at, buffer), new Style(theme.Warn).Bold) + 2;
        x = screen.Text(
            x,
            y,
            Durations.Write(TimeSpan.FromMilliseconds(state.Clock.SeedNowMs - at), buffer),
            new Style(theme.Text),
            screen.Width - x - 1);
        x = screen.Text(x, y, " ago", new Style(theme.Text), screen.Width - x - 1) + 2;
        if (state.Past.Problem.Length > 0)
        {
            screen.Field(x, y, state.Past.Problem, screen.Width - x - 1, new Style(theme.Bad));
            return true;
        }

        if (state.Past.Loading)
        {
            screen.Put(x - 1, y, theme.Ellipsis, new Style(theme.Muted));
        }

        DrawHints(screen, x + 1, y, theme);
        return true;
    }

    private static void DrawHints(Screen screen, int x, int y, Theme theme)
    {
        foreach (var (key, meaning) in TimeKeys.Hints)
        {
            var width = key.Length + 1 + meaning.Length;
            if (x + width > screen.Width - 1)
            {
                return;
            }

            x = screen.Text(x, y, key, new Style(theme.Accent).Bold) + 1;
            x = screen.Text(x, y, meaning, new Style(theme.Muted)) + 2;
        }
    }
}
