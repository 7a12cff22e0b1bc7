namespace ClusterMonitor.Tui.Views.Alerts;

internal static class AlertDetailPanel
{
    public static void Draw(Screen screen, Rect area, AlertInfo alert, AppState state, Theme theme)
    {
        for (var x = area.X; x < area.Right; x++)
        {
            screen.Put(x, area.Y, theme.BoxGlyphs[4], new Style(theme.Faint));
        }

        AlertTextView.DrawHint(screen, area.X + 1, area.Y, theme);
        area = AlertMetricChart.Draw(screen, area.SplitTop(1).Below, alert, state, theme);
        var y = area.Y;
        var summary = AlertText.GetText(alert);

        // The text ends with the reason, so it continues on the row that is reserved for an action.
        if (alert.Actions.Count == 0 && summary.Length > area.Width - 2
            && TextWrapper.Wrap(summary, area.Width - 2).FirstOrDefault() is { } firstLine
            && summary.StartsWith(firstLine, StringComparison.Ordinal))
        {
            DrawLine(firstLine, new Style(theme.Text).Bold);
            summary = summary[firstLine.Length..].TrimStart();
        }

        DrawLine(summary, new Style(theme.Text).Bold);
        if (AlertFormatter.HasRecoveryText(alert))
        {
            DrawLine($"resolved: {alert.Text}", new Style(theme.Text));
        }

        DrawLine(FormatStatus(alert, state), new Style(theme.Text));
        DrawLine(FormatNotificationStatus(alert, state), new Style(theme.Text));

        // The deliveries take precedence over the evidence and the labels, which are also in the full text.
        var freeRows = area.Bottom - y - Math.Min(1, alert.Actions.Count);
        var deliveryRows = freeRows > DeliveryLines.GetPreferredHeight(alert) ? freeRows - 1 : freeRows;
        foreach (var (text, isFailure) in DeliveryLines.Arrange(alert, state.Clock, area.Width - 2, deliveryRows))
        {
            DrawLine(text, new Style(isFailure ? theme.Error : theme.Text));
        }

        if (alert.Actions is [.., var action])
        {
            DrawLine(ActionText.FormatSentence(action), new Style(action.ExitCode == 0 ? theme.Text : theme.Error));
        }

        if (alert.Evidence is not null)
        {
            DrawLine($"when it fired: {string.Join(" | ", AlertFormatter.GetEvidence(alert))}", new Style(theme.Text));
        }

        DrawLine(FormatLabels(alert), new Style(theme.Muted));

        void DrawLine(string text, Style style)
        {
            if (text.Length > 0 && y < area.Bottom)
            {
                screen.DrawField(area.X + 1, y++, text, area.Width - 2, style);
            }
        }
    }

    public static string FormatStatus(AlertInfo alert, AppState state)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var text =
            $"{alert.Severity.ToName()}, {AlertFormatter.FormatState(alert.State)}{(alert.Id.Length > 0 ? " " + alert.Id : "")}: started "
                + $"{state.Clock.FormatLongTime(alert.SinceMs, buffer)}";
        text += alert.FiredMs > 0 ? $", fired {state.Clock.FormatLongTime(alert.FiredMs, buffer)}" : "";
        text += alert.ResolvedMs > 0 ? $", resolved {state.Clock.FormatLongTime(alert.ResolvedMs, buffer)} ({alert.Ended})" : "";
        text += alert.FormerNode.Length > 0 ? $", formerly {alert.FormerNode}" : "";
        return text + (alert.Flapping ? ", flapping" : "");
    }

    public static string FormatNotificationStatus(AlertInfo alert, AppState state)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var parts = new List<string>();
        if (alert.Acknowledged is { } acknowledgment)
        {
            parts.Add(
                $"acknowledged by {acknowledgment.User} at {state.Clock.FormatLongTime(acknowledgment.TimeMs, buffer)}"
                    + $"{(acknowledgment.Reason.Length > 0 ? $": {acknowledgment.Reason}" : "")}");
        }

        var suppressions = alert.Suppressions.Count > 0
            ? AlertFormatter.FormatSuppressions(alert, state.Clock)
            : AlertFormatter.FormatMuteReason(alert);
        if (suppressions.Length > 0)
        {
            parts.Add(suppressions);
        }

        if (state.Alerts.Mutes.FirstOrDefault(s => s.Id == alert.MuteId) is { Set.Reason.Length: > 0 } mute)
        {
            parts.Add($"{mute.Id}: {mute.Set.Reason}");
        }

        if (alert.DelayReasons.Count > 0)
        {
            parts.Add($"delayed while {DeliveryFormatter.FormatDelayReason(alert)}");
        }

        if (alert.Deliveries.Count == 0)
        {
            parts.Add(AlertFormatter.FormatReceivers(alert));
        }

        return string.Join("; ", parts);
    }

    public static string FormatLabels(AlertInfo alert) => string.Join(
        "  ",
        alert.Attributes
            .OrderBy(a => a.Key, StringComparer.Ordinal)
            .Concat(alert.Labels.OrderBy(a => a.Key, StringComparer.Ordinal))
            .Select(p => $"{p.Key}={p.Value}")
            .Prepend($"rule {alert.Rule}"));
}
