namespace ClusterMonitor.Tui.TimeTravel;

/// <summary>
/// Handles the history navigation keys shared by all time-based views. Each pair of bracket keys moves by a successively larger step. On
/// terminals that report modifiers, Shift, Ctrl and Alt also increase the step of the arrow keys.
/// </summary>
internal static class TimeNavigationKeyHandler
{
    /// <summary>
    /// The key hints for the history bar, most useful first. The arrow keys are omitted because their step depends on the view.
    /// </summary>
    public static readonly (string Key, string Label)[] Hints =
        [("n", "now"), ("[ ]", "10 s"), ("{ }", "1 min"), ("( )", "10 min"), ("< >", "1 h"), ("t", "go to")];

    private static readonly (char Back, char Forward, long Step)[] BracketKeySteps =
    [
        ('[', ']', 10 * TimeSpan.MillisecondsPerSecond),
        ('{', '}', TimeSpan.MillisecondsPerMinute),
        ('(', ')', 10 * TimeSpan.MillisecondsPerMinute),
        ('<', '>', TimeSpan.MillisecondsPerHour),
    ];

    /// <summary>Returns true if the key was handled as a history navigation key.</summary>
    public static bool TryHandle(AppState state, Key key)
    {
        if (state.View.GetArrowStepMs(state) is not { } arrowMs)
        {
            return false;
        }

        if (key.WithoutModifiers == Key.CursorLeft || key.WithoutModifiers == Key.CursorRight)
        {
            var stepMs = GetArrowStepMs(key, arrowMs);
            if (stepMs > 0)
            {
                state.SeekBy(key.WithoutModifiers == Key.CursorLeft ? -stepMs : stepMs);
            }

            return stepMs > 0;
        }

        var typed = key.TypedRune?.Value;
        foreach (var (back, forward, stepMs) in BracketKeySteps)
        {
            if (typed == back || typed == forward)
            {
                state.SeekBy(typed == back ? -stepMs : stepMs);
                return true;
            }
        }

        if (typed == 't')
        {
            const string hint = "examples: 20:15, 20:15:30, 2026-11-20 08:00, 90s, 10m, 2h (ago), now";
            state.ShowPrompt(new Prompt("time", hint) { OnSubmit = text => GoToTime(state, text) });
            return true;
        }

        return false;
    }

    private static long GetArrowStepMs(Key key, long baseStepMs) => (key.IsShift, key.IsCtrl, key.IsAlt) switch
    {
        (false, false, false) => baseStepMs,
        (true, false, false) => Math.Max(baseStepMs, 10 * TimeSpan.MillisecondsPerSecond),
        (false, true, false) => Math.Max(baseStepMs, TimeSpan.MillisecondsPerMinute),
        (false, false, true) => Math.Max(baseStepMs, 10 * TimeSpan.MillisecondsPerMinute),
        _ => Math.Max(baseStepMs, TimeSpan.MillisecondsPerHour),
    };

    private static string? GoToTime(AppState state, string text)
    {
        if (!state.Clock.TryParse(text, out var timeMs))
        {
            return "invalid time";
        }

        state.SeekTo(timeMs);
        return null;
    }
}
