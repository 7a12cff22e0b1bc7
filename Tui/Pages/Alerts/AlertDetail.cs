namespace ClusterMonitor.Tui;

internal static class AlertDetail
{
    public static void Draw(Screen screen, Rect area, AlertInfo alert, AppState state, Theme theme)
    {
        for (var x = area.X; x < area.Right; x++)
        {
            screen.Put(x, area.Y, theme.Box[4], new Style(theme.Faint));
        }

        area = AlertCurveChart.Draw(screen, area.CutTop(1).Below, alert, state, theme);
        var y = area.Y;
        Line(alert.Text, new Style(theme.Text).Bold);
        Line(Condition(alert, state), new Style(theme.Text));
        Line(Handling(alert, state), new Style(theme.Text));
        if (alert.Actions is [.., var action])
        {
            Line(ActionWords.Sentence(action), new Style(action.ExitCode == 0 ? theme.Text : theme.Bad));
        }

        Line(Pairs(alert), new Style(theme.Muted));

        void Line(string text, Style style)
        {
            if (text.Length > 0 && y < area.Bottom)
            {
                screen.Field(area.X + 1, y++, text, area.Width - 2, style);
            }
        }
    }

    private static string Condition(AlertInfo alert, AppState state)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var since =
            $"{alert.Severity.Word()}, {alert.State.Word()}{(alert.Id.Length > 0 ? " " + alert.Id : "")}: so since "
                + $"{state.Clock.Exact(alert.SinceMs, buffer)}";
        since += alert.FiredMs > 0 ? $", fired {state.Clock.Exact(alert.FiredMs, buffer)}" : "";
        since += alert.ResolvedMs > 0 ? $", over {state.Clock.Exact(alert.ResolvedMs, buffer)} ({alert.Ended})" : "";
        return since + (alert.Flapping ? ", flapping" : "");
    }

    private static string Handling(AlertInfo alert, AppState state)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var parts = new List<string>();
        if (alert.Acknowledged is { } word)
        {
            parts.Add(
                $"acknowledged by {word.Who} at {state.Clock.Exact(word.TimeMs, buffer)}{(word.Why.Length > 0 ? $": {word.Why}" : "")}");
        }

        if (state.Alerts.Silences.FirstOrDefault(s => s.Id == alert.SilenceId) is { } silence)
        {
            parts.Add(
                $"silence {silence.Id} until {state.Clock.Moment(silence.UntilMs, buffer)} by "
                    + $"{silence.Set?.Who}{(silence.Set?.Why.Length > 0 ? $": {silence.Set.Why}" : "")}");
        }
        else if (AlertFormatter.Quiet(alert) is { Length: > 0 } quiet)
        {
            parts.Add(quiet);
        }

        parts.Add(alert.Told.Count > 0 ? $"sent to {string.Join(", ", alert.Told)}" : "sent to nobody");
        return string.Join("; ", parts);
    }

    private static string Pairs(AlertInfo alert) => string.Join(
        "  ",
        alert.Attributes
            .OrderBy(a => a.Key, StringComparer.Ordinal)
            .Concat(alert.Labels.OrderBy(a => a.Key, StringComparer.Ordinal))
            .Select(p => $"{p.Key}={p.Value}")
            .Prepend($"rule {alert.Rule}"));
}
