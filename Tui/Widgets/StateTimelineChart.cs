namespace ClusterMonitor.Tui.Widgets;

/// <summary>
/// Draws the corrected history as a row of cells, with the newest on the right. Each cell shows the worst state in its interval.
/// </summary>
internal static class StateTimelineChart
{
    /// <summary>The maximum number of transitions that the seed returns.</summary>
    private const int MaxTransitions = 100;

    private static readonly AvailabilityState[] StatesBySeverity =
    [
        AvailabilityUnspecified, AvailabilityJoining, AvailabilityUp, AvailabilityLeft, AvailabilityExpectedOff, AvailabilityUnknown,
        AvailabilitySuspect, AvailabilityUnreachable, AvailabilityDown,
    ];

    public static void Draw(
        Screen screen, int x, int y, int width, NodeDetail detail, AvailabilityState currentState, long nowMs, TimeSpan span, Theme theme)
    {
        var stepMs = (long)span.TotalMilliseconds / Math.Max(1, width);
        for (var i = 0; i < width; i++)
        {
            var intervalEndMs = nowMs - ((width - 1 - i) * stepMs);
            var state = GetWorstState(detail, currentState, intervalEndMs - stepMs, intervalEndMs);
            DrawCell(screen, x + i, y, state, default, theme);
        }
    }

    public static void DrawCell(Screen screen, int x, int y, AvailabilityState state, Style style, Theme theme)
    {
        var isKnown = state != AvailabilityUnspecified;
        uint glyph = !isKnown ? theme.DotGlyph : state == AvailabilityUp ? theme.StateTimelineGlyph : theme.GetStateGlyph(state);
        screen.Put(x, y, glyph, style with { Foreground = isKnown ? theme.GetStateColor(state) : theme.Faint });
    }

    /// <summary>
    /// Returns the worst state in the given interval, or unspecified if there is no data. Transitions must be ordered newest first.
    /// </summary>
    public static AvailabilityState GetWorstState(NodeDetail detail, AvailabilityState currentState, long fromMs, long toMs)
    {
        if (detail.FirstSeenMs > 0 && toMs < detail.FirstSeenMs)
        {
            return AvailabilityUnspecified;
        }

        var state = currentState;
        var worst = AvailabilityUnspecified;
        foreach (var transition in detail.Transitions)
        {
            // At this point, `state` holds the state that began with this transition.
            if (transition.TimeMs <= toMs)
            {
                worst = MaxBySeverity(worst, GetWorstCorrectedState(transition, state, Math.Max(fromMs, transition.TimeMs), toMs));
                toMs = transition.TimeMs;
            }

            if (transition.TimeMs <= fromMs)
            {
                return worst;
            }

            state = transition.From;
        }

        // The state before the oldest transition can be used only if the list was not truncated.
        return detail.Transitions.Count >= MaxTransitions ? worst : MaxBySeverity(worst, state);
    }

    public static AvailabilityState MaxBySeverity(AvailabilityState a, AvailabilityState b) =>
        Array.IndexOf(StatesBySeverity, b) > Array.IndexOf(StatesBySeverity, a) ? b : a;

    private static AvailabilityState GetWorstCorrectedState(StateChanged transition, AvailabilityState state, long fromMs, long toMs)
    {
        if (transition.ScaledInMs > 0 && transition.ScaledInMs <= fromMs)
        {
            return AvailabilityLeft;
        }

        var worst = AvailabilityUnspecified;
        var uncorrectedMs = toMs - fromMs;
        for (var i = 0; i < transition.Corrections.Count; i++)
        {
            var correction = transition.Corrections[i];
            var overlapMs = Math.Min(toMs, correction.ToMs) - Math.Max(fromMs, correction.FromMs);
            if (overlapMs > 0)
            {
                worst = MaxBySeverity(worst, correction.State);
                uncorrectedMs -= overlapMs;
            }
        }

        return uncorrectedMs > 0 ? MaxBySeverity(worst, state) : worst;
    }
}
