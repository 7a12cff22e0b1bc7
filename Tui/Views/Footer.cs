using ClusterMonitor.Tui.Views.Alerts;

namespace ClusterMonitor.Tui.Views;

/// <summary>Draws the bottom line of the screen, which shows the key hints, the active prompt or the result of the last command.</summary>
internal static class Footer
{
    private const int Gap = 2;
    private const int MinWidthForAllGlobalKeys = 70;
    private const int MinWidthForFullLabels = 100;

    private static readonly KeyboardShortcut[] GlobalKeysFromRight = [CommonKeys.Quit, CommonKeys.Help, CommonKeys.Command];
    private static readonly KeyboardShortcut[] NarrowGlobalKeys = [CommonKeys.Help];

    public static void Draw(Screen screen, AppState state, Theme theme)
    {
        var y = screen.Height - 1;
        if (state.Prompt is { } prompt)
        {
            DrawPrompt(screen, y, prompt, theme);
            return;
        }

        if (GetNotice(state) is { Text.Length: > 0 } notice)
        {
            screen.DrawField(
                1,
                y,
                notice.Text,
                MeasureWidth(notice.Text, screen.Width),
                new Style(notice.IsSuccess ? theme.Success : theme.Warning));
        }

        // A form captures all keys and lists its own in its title.
        if (state.Form is null)
        {
            foreach (var (key, x) in ArrangeKeys(screen.Width, state, theme))
            {
                var end = screen.DrawText(x, y, theme.FormatKeyName(key.Name), new Style(theme.Accent).Bold);
                screen.DrawText(end + 1, y, key.Label, new Style(theme.Muted));
            }
        }
    }

    /// <summary>Returns the key whose hint is at the given column, or null if there is no hint or the hint covers several keys.</summary>
    public static Key? GetKeyAt(int x, int width, AppState state, Theme theme) => state.Prompt is not null
        ? null
        : ArrangeKeys(width, state, theme).FirstOrDefault(h => x >= h.X && x < h.X + MeasureWidth(h.Key, theme)).Key?.ClickKey;

    /// <summary>Right-aligns the global shortcuts and fills the remaining space with the view's shortcuts.</summary>
    private static IEnumerable<(KeyboardShortcut Key, int X)> ArrangeKeys(int width, AppState state, Theme theme)
    {
        var left = GetKeyHintsStart(state, width);
        var right = width - 1;
        var globalKeys = width >= MinWidthForAllGlobalKeys ? GlobalKeysFromRight : NarrowGlobalKeys;
        foreach (var key in globalKeys)
        {
            var x = right - MeasureWidth(key, theme);
            if (x < left)
            {
                break;
            }

            yield return (key, x);
            right = x - Gap;
        }

        foreach (var shortcut in state.View.Keys.Hints)
        {
            if (!shortcut.IsAllowed(state) || !shortcut.IsVisible(state))
            {
                continue;
            }

            var label = GetLabelOverride(shortcut, width);
            var key = label is null ? shortcut : shortcut with { Label = label };
            if (left + MeasureWidth(key, theme) > right)
            {
                break;
            }

            yield return (key, left);
            left += MeasureWidth(key, theme) + Gap;
        }
    }

    /// <summary>Returns null if the shortcut's own label applies. The name of a command needs no label.</summary>
    private static string? GetLabelOverride(KeyboardShortcut shortcut, int width)
    {
        if (shortcut.IsPaletteOnly)
        {
            return "";
        }

        return shortcut.GetLabel?.Invoke() ?? (width < MinWidthForFullLabels ? shortcut.ShortLabel : null);
    }

    /// <summary>Returns the result of the last command. The result is empty in the alerts view, which displays notices itself.</summary>
    private static (string Text, bool IsSuccess) GetNotice(AppState state) => state.View is AlertsView ? ("", true) : state.Notice;

    private static int GetKeyHintsStart(AppState state, int width) =>
        GetNotice(state).Text is { Length: > 0 } notice ? MeasureWidth(notice, width) + 4 : 1;

    private static int MeasureWidth(string notice, int width) => Math.Min(DisplayWidth.GetTextWidth(notice), width - 2);

    private static int MeasureWidth(KeyboardShortcut key, Theme theme) =>
        DisplayWidth.GetTextWidth(theme.FormatKeyName(key.Name)) + (key.Label.Length > 0 ? 1 + key.Label.Length : 0);

    private static void DrawErrorAbove(Screen screen, int y, string error, Theme theme)
    {
        var lines = TextWrapper.Wrap(error, screen.Width - 2);
        var count = Math.Min(lines.Count, y);
        screen.Fill(new Rect(0, y - count, screen.Width, count));
        for (var i = 0; i < count; i++)
        {
            screen.DrawField(1, y - count + i, lines[i], screen.Width - 2, new Style(theme.Error));
        }
    }

    private static void DrawPrompt(Screen screen, int y, Prompt prompt, Theme theme)
    {
        const int MinInputWidth = 12;
        var labelWidth = Math.Clamp(screen.Width - MinInputWidth, 0, DisplayWidth.GetTextWidth(prompt.Label));
        screen.DrawField(1, y, prompt.Label, labelWidth, new Style(theme.Accent).Bold);
        var x = labelWidth + 2;

        x = InputLineRenderer.Draw(screen, new Rect(x, y, screen.Width - x - 1, 1), prompt.Text, prompt.Cursor, theme);
        if (prompt.Error.Length > 0 && DisplayWidth.GetTextWidth(prompt.Error) > screen.Width - x - 2)
        {
            DrawErrorAbove(screen, y, prompt.Error, theme);
        }
        else if (prompt.Error.Length > 0)
        {
            screen.DrawText(x + 1, y, prompt.Error, new Style(theme.Error));
        }
        else if (prompt.Text.Length == 0)
        {
            screen.DrawField(x + 1, y, prompt.Hint, Math.Min(prompt.Hint.Length, screen.Width - x - 2), new Style(theme.Muted));
        }
    }
}
