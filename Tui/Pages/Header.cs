using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui;

/// <summary>
/// The first line: name, tabs, number of nodes in each state, the time. A second line names a fault, if there is one.
/// </summary>
internal static class Header
{
    private const string Product = "ClusterMonitor";
    private const string ShortProduct = "CM";

    // The most important first.
    private static readonly AvailabilityState[] Order =
    [
        AvailabilityUp, AvailabilityDown, AvailabilityUnreachable, AvailabilitySuspect, AvailabilityJoining, AvailabilityUnknown,
        AvailabilityExpectedOff, AvailabilityLeft,
    ];

    /// <summary>Draws it and returns the number of lines it took.</summary>
    public static int Draw(Screen screen, AppState state, Theme theme)
    {
        var x = DrawTabs(screen, state, theme);
        DrawRight(screen, x + 1, state, theme);
        var lines = 1;
        if (screen.Height >= 8)
        {
            lines += TimeTravelBar.Draw(screen, lines, state, theme) ? 1 : 0;
            lines += DrawBanner(screen, lines, state, theme) ? 1 : 0;
        }

        return lines;
    }

    public static IView? TabAt(int x, int width, AppState state)
    {
        var at = TabsStart(width);
        foreach (var view in AllTabs(width) ? state.Views : [state.View])
        {
            if (!view.IsTab && view != state.View)
            {
                continue;
            }

            var end = at + view.Name.Length + 2;
            if (x >= at && x < end)
            {
                return view;
            }

            at = end;
        }

        return null;
    }

    /// <summary>All views; on a narrow screen only the one that is shown, as the states matter more.</summary>
    private static bool AllTabs(int width) => width >= 60;

    private static string NameFor(int width) => width >= 84 ? Product : width >= 50 ? ShortProduct : "";

    private static int TabsStart(int width) => NameFor(width) is { Length: > 0 } name ? name.Length + 3 : 1;

    private static int DrawTabs(Screen screen, AppState state, Theme theme)
    {
        screen.Text(1, 0, NameFor(screen.Width), new Style(theme.Accent).Bold);
        var x = TabsStart(screen.Width);
        for (var i = 0; i < state.Views.Count; i++)
        {
            var view = state.Views[i];
            var on = view == state.View;
            if (!on && (!view.IsTab || !AllTabs(screen.Width)))
            {
                continue;
            }

            var style = on
                ? new Style(theme.Text, theme.Selection, TextStyle.Bold | theme.SelectionAttributes)
                : new Style(theme.Muted);
            x = screen.Text(x, 0, " ", style);
            x = screen.Text(x, 0, view.Name, style);
            x = screen.Text(x, 0, " ", style);
        }

        return x;
    }

    private static void DrawRight(Screen screen, int left, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var right = screen.Width - 1;
        var clock = state.Clock.Zoned(state.Clock.SeedNowMs, buffer);
        if (right - clock.Length >= left)
        {
            right -= clock.Length;
            screen.Text(right, 0, clock, new Style(theme.Muted));
            right -= DrawTense(screen, right - 1, left, state, theme) + 3;
        }

        right -= DrawAlerts(screen, right, left, state, theme);

        // With words if all of them fit, else numbers; and if not even those do, what matters least goes first.
        var words = CountsWidth(state, words: true, Order.Length) <= right - left;
        var shown = Order.Length;
        while (!words && shown > 0 && CountsWidth(state, words: false, shown) > right - left)
        {
            shown--;
        }

        for (var i = shown - 1; i >= 0; i--)
        {
            var count = state.Fleet.CountOf(Order[i]);
            if (count > 0)
            {
                right -= CountWidth(Order[i], count, words);
                DrawCount(screen, right, Order[i], count, words, state.Stale, theme);
                right -= 2;
            }
        }
    }

    /// <summary>How many alerts fire that nobody has acknowledged, by severity. Returns the width that they took.</summary>
    private static int DrawAlerts(Screen screen, int right, int left, AppState state, Theme theme)
    {
        var x = right;
        Add(Severity.Warning, state.Alerts.Counts.Warning);
        Add(Severity.Critical, state.Alerts.Counts.Critical);
        return right - x;

        void Add(Severity severity, int count)
        {
            Span<char> buffer = stackalloc char[Quantity.BufferSize];
            buffer.TryWrite($"{AlertColours.Glyph(severity)}{count}", out var length);
            if (count > 0 && x - length >= left)
            {
                x -= length;
                screen.Text(x, 0, buffer[..length], new Style(state.Stale ? theme.Muted : AlertColours.Of(severity, theme)).Bold);
                x -= 2;
            }
        }
    }

    /// <summary>Shows whether the clock's time is that of the numbers below, where there is room. Returns its width.</summary>
    private static int DrawTense(Screen screen, int right, int left, AppState state, Theme theme)
    {
        var (word, colour) = state.Past.Active ? ("now", theme.Muted)
            : state.Connection == ConnectionStatus.Live ? ("live", theme.Good)
            : ("", 0u);
        if (word.Length == 0 || right - word.Length - 3 - CountsWidth(state, words: false, Order.Length) < left)
        {
            return 0;
        }

        screen.TextRight(right, 0, word, new Style(colour));
        return word.Length + 1;
    }

    private static void DrawCount(Screen screen, int x, AvailabilityState of, int count, bool words, bool stale, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var style = new Style(stale ? theme.Muted : theme.StateColour(of));
        screen.Put(x, 0, theme.StateGlyph(of), style);
        buffer.TryWrite($"{count}", out var length);
        x = screen.Text(x + 2, 0, buffer[..length], style);
        if (words)
        {
            screen.Text(x + 1, 0, of.Word(), style);
        }
    }

    private static int CountsWidth(AppState state, bool words, int shown)
    {
        var sum = 0;
        foreach (var of in Order.AsSpan(0, shown))
        {
            var count = state.Fleet.CountOf(of);
            sum += count > 0 ? CountWidth(of, count, words) + 2 : 0;
        }

        return sum;
    }

    private static int CountWidth(AvailabilityState of, int count, bool words)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        count.TryFormat(buffer, out var digits);
        return 2 + digits + (words ? 1 + of.Word().Length : 0);
    }

    private static bool DrawBanner(Screen screen, int y, AppState state, Theme theme)
    {
        var (text, colour) = state switch
        {
            { Lost: true } => (StaleText(state), theme.Bad),
            { Live.Seed.Warning.Length: > 0 } => ($"seed {state.Live.Seed.Name}: {state.Live.Seed.Warning}", theme.Warn),
            { Live.Seed.FramesShed: > 0 } =>
                ($"{state.Live.Seed.FramesShed} messages of the last minute were dropped: an agent sends more than its share", theme.Warn),
            _ => ("", 0u),
        };
        if (text.Length == 0)
        {
            return false;
        }

        screen.Put(1, y, '!', new Style(colour).Bold);
        screen.Field(3, y, text, screen.Width - 4, new Style(colour));
        return true;
    }

    private static string StaleText(AppState state)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var age = Durations.Write(state.Clock.Now - state.LastFrameAt, buffer).ToString();
        var why = state.ConnectionProblem.Length > 0 ? ": " + state.ConnectionProblem : "";
        return state.Past.Fleet is not null
            ? $"no word from seed {state.SeedAddress} for {age}{why}"
            : $"no word from seed {state.SeedAddress} for {age}, what you see is of "
                + $"{state.Clock.TimeOfDay(state.Live.TimeMs, buffer)}{why}";
    }
}
