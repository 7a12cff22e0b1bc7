using ClusterMonitor.Tui.TimeTravel;

namespace ClusterMonitor.Tui.Views;

/// <summary>
/// Draws the tabs and the clock on the first line, and the breadcrumb and node counts on the second. Short screens omit the breadcrumb and
/// use one line. Banners follow below.
/// </summary>
internal static class Header
{
    private const string ProductName = "ClusterMonitor";
    private const int MinWidthForProductName = 130;
    private const int MinHeightForBreadcrumb = 14;
    private const int Gap = 2;

    /// <summary>The number of leading states in <see cref="StatePriority"/> that take precedence over tabs and the breadcrumb.</summary>
    private const int EssentialStateCount = 4;

    // States are listed in descending order of importance.
    private static readonly AvailabilityState[] StatePriority =
    [
        AvailabilityUp, AvailabilityDown, AvailabilityUnreachable, AvailabilityLeft, AvailabilitySuspect, AvailabilityJoining,
        AvailabilityUnknown, AvailabilityExpectedOff,
    ];

    /// <summary>Draws the header and returns its height in lines.</summary>
    public static int Draw(Screen screen, AppState state, Theme theme)
    {
        var lines = DrawNavigation(screen, state, theme);
        if (screen.Height >= 8)
        {
            lines += TimeTravelBar.Draw(screen, lines, state, theme) ? 1 : 0;
            lines += StatusBanner.Draw(screen, lines, state, theme);
        }

        return lines;
    }

    public static int CountDigits(int count) => (int)Math.Log10(count) + 1;

    private static int DrawNavigation(Screen screen, AppState state, Theme theme)
    {
        state.HeaderLinks.Clear();
        var y = screen.Height >= MinHeightForBreadcrumb ? 1 : 0;
        var right = screen.Width - 1;
        var countsX = right - MeasureCounts(state, showLabels: false, EssentialStateCount);
        var x = screen.Width >= MinWidthForProductName ? screen.DrawText(1, 0, ProductName, new Style(theme.Accent).Bold) + 1 : 0;

        // The padding of the last tab may extend past the edge.
        x = TabBar.Draw(screen, x, (y == 0 ? countsX : screen.Width) + 1, state, theme);
        var hasClock = y > 0 && DrawClock(screen, 0, x + 1, right, state, theme) < right;
        x = y > 0 ? Breadcrumb.Draw(screen, y, countsX, state, theme) : x - 1;
        if (!hasClock)
        {
            right = DrawClock(screen, y, x + MeasureCounts(state, showLabels: false, StatePriority.Length) + Gap, right, state, theme);
        }

        DrawCounts(screen, y, x, right, state, theme);
        return y + 1;
    }

    /// <summary>Draws the clock and the live indicator if they fit, and returns the right edge of the remaining space.</summary>
    private static int DrawClock(Screen screen, int y, int left, int right, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var clock = state.Clock.FormatTimeWithZone(state.Clock.SeedNowMs, buffer);
        var x = right - clock.Length;
        if (x < left)
        {
            return right;
        }

        screen.DrawText(x, y, clock, new Style(theme.Muted));
        var (label, color) = state.TimeTravel.IsActive ? ("now ", theme.Muted)
            : state.Connection == ConnectionStatus.Live ? ("live ", theme.Success)
            : ("", 0u);
        if (x - label.Length >= left)
        {
            x -= label.Length;
            screen.DrawText(x, y, label, new Style(color));
        }

        return x - Gap;
    }

    private static void DrawCounts(Screen screen, int y, int left, int right, AppState state, Theme theme)
    {
        // If the counts do not fit, drop the labels first and then the least important states.
        var showLabels = MeasureCounts(state, showLabels: true, StatePriority.Length) <= right - left;
        var stateCount = StatePriority.Length;
        while (stateCount > 0 && MeasureCounts(state, showLabels, stateCount) - 1 > right - left)
        {
            stateCount--;
        }

        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var x = right - MeasureCounts(state, showLabels, stateCount);
        foreach (var availability in StatePriority.AsSpan(0, stateCount))
        {
            if (state.Fleet.GetCount(availability) is > 0 and var count)
            {
                var style = new Style(state.IsStale ? theme.Muted : theme.GetStateColor(availability));
                screen.Put(x + Gap, y, theme.GetStateGlyph(availability), style);
                count.TryFormat(buffer, out var length, default, CultureInfo.InvariantCulture);
                x = screen.DrawText(x + Gap + 2, y, buffer[..length], style);
                if (showLabels)
                {
                    x = screen.DrawText(x + 1, y, StateNames.Format(availability), style);
                }
            }
        }
    }

    /// <summary>Returns the width of the node counts, including the gap before each.</summary>
    private static int MeasureCounts(AppState state, bool showLabels, int stateCount)
    {
        var sum = 0;
        foreach (var availability in StatePriority.AsSpan(0, stateCount))
        {
            var count = state.Fleet.GetCount(availability);
            sum += count > 0 ? Gap + 2 + CountDigits(count) + (showLabels ? 1 + StateNames.Format(availability).Length : 0) : 0;
        }

        return sum;
    }
}
