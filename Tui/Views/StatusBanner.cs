namespace ClusterMonitor.Tui.Views;

/// <summary>Draws the line below the header that shows connection errors and the seed's warnings.</summary>
internal static class StatusBanner
{
    /// <summary>Draws the banners and returns their height in lines.</summary>
    public static int Draw(Screen screen, int y, AppState state, Theme theme)
    {
        var (text, color) = state switch
        {
            { IsConnectionLost: true } => (FormatStaleMessage(state), theme.Error),
            { LiveFleet.Seed.Warning.Length: > 0 } => ($"seed {state.LiveFleet.Seed.Name}: {state.LiveFleet.Seed.Warning}", theme.Warning),
            { LiveFleet.Seed.FramesShed: > 0 } =>
                ($"{Quantity.Format(state.LiveFleet.Seed.FramesShed, "{sample}")} dropped in the last minute: "
                    + $"an agent exceeded its rate limit", theme.Warning),
            { LiveFleet: { IsLoaded: true, Status: null }, View.Name: "nodes" } =>
                ("upgrade the seed to see problems and the order of urgency", theme.Warning),
            _ => ("", 0u),
        };
        var lines = 0;
        if (text.Length > 0)
        {
            screen.Put(1, y, '!', new Style(color).Bold);
            screen.DrawField(3, y + lines++, text, screen.Width - 4, new Style(color));
        }

        if (state is { IsConnectionLost: false, TimeTravel.IsActive: false, LiveFleet.Status.Warnings: [_, ..] warnings }
            && ViewCatalog.FindTab(state.View.Name)?.Name is "nodes" or "checks" or "alerts" or "settings"
            && (lines == 0 || screen.Height >= 16))
        {
            DrawNotificationWarning(screen, y + lines++, warnings, state, theme);
        }

        return lines;
    }

    private static void DrawNotificationWarning(Screen screen, int y, IList<NotificationWarning> warnings, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var moreLength = 0;
        if (warnings.Count > 1)
        {
            buffer.TryWrite($" (+{warnings.Count - 1} more)", out moreLength);
        }

        var hint = !state.IsOperator || ViewCatalog.FindTab(state.View.Name)?.Name == "settings" || screen.Width < 60 ? ""
            : warnings[0].Kind is NotificationWarningKind.NoRoute or NotificationWarningKind.EscalationIgnored
                or NotificationWarningKind.OnCallGap ? " (type :routes)"
            : warnings[0].Kind == NotificationWarningKind.Muted ? " (type :unmute)"
            : warnings[0].Kind == NotificationWarningKind.RulePaused ? " (type :rules)"
            : " (type :receivers)";
        var text = warnings[0].Text;
        var width = Math.Min(DisplayWidth.GetTextWidth(text), screen.Width - 4 - moreLength - hint.Length);
        screen.Put(1, y, '!', new Style(theme.Warning).Bold);
        var x = screen.DrawField(3, y, text, width, new Style(theme.Warning));
        x = screen.DrawText(x, y, buffer[..moreLength], new Style(theme.Warning));
        screen.DrawText(x, y, hint, new Style(theme.Muted));
    }

    private static string FormatStaleMessage(AppState state)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var age = Durations.Write(state.Clock.Now - state.LastFrameAt, buffer).ToString();
        var reasonSuffix = state.ConnectionError.Text.Length > 0 ? ": " + state.ConnectionError.Text : "";
        return state.TimeTravel.Fleet is not null
            ? $"seed {state.SeedAddress} unreachable for {age}{reasonSuffix}"
            : $"seed {state.SeedAddress} unreachable for {age}, data from "
                + $"{state.Clock.FormatTimeOfDay(state.LiveFleet.TimeMs, buffer)}{reasonSuffix}";
    }
}
