namespace ClusterMonitor.Tui.Views.NodeDetails;

internal static class NodeHeaderRenderer
{
    /// <summary>Draws as many header lines as fit and returns the remaining area.</summary>
    public static Rect Draw(Screen screen, Rect area, FleetRow row, AppState state, Theme theme)
    {
        var y = area.Y;
        DrawState(screen, area, y++, row, state, theme);
        if (row.IsInMaintenance && area.Height >= 4)
        {
            var style = new Style(state.IsStale ? theme.Muted : theme.GetStateColor(AvailabilityExpectedOff));
            screen.Put(area.X + 1, y, theme.GetStateGlyph(AvailabilityExpectedOff), style);
            screen.DrawField(area.X + 3, y++, ReasonFormatter.FormatMaintenance(row.Status, state.Clock), area.Width - 4, style);
        }

        y += NodeAlertLines.Draw(screen, area.SplitTop(y - area.Y).Below, row, state, theme);
        y += CollectorErrorLines.Draw(screen, area.SplitTop(y - area.Y).Below, state, theme);
        if (area.Height >= 14)
        {
            screen.DrawField(area.X + 1, y++, FormatIdentity(row, state, theme), area.Width - 2, new Style(theme.Muted));
        }

        if (area.Height >= 20 && FormatNotes(row, state, theme) is { Length: > 0 } notes)
        {
            screen.DrawField(area.X + 1, y++, notes, area.Width - 2, new Style(theme.Muted));
        }

        if (area.Height >= 11)
        {
            DrawAvailability(screen, area, y++, row, state, theme);
        }

        return area.SplitTop(y - area.Y).Below;
    }

    private static void DrawState(Screen screen, Rect area, int y, FleetRow row, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var stateStyle = new Style(state.IsStale ? theme.Muted : theme.GetStateColor(row.State));
        var right = area.Right - 1;
        var note = state.Node.Error.Length > 0
            ? state.Node.Error
            : $"{(state.TimeTravel.IsActive ? "preceding" : "last")} {state.Node.Range.Name}";
        if (area.Width >= 60)
        {
            right -= DisplayWidth.GetTextWidth(note);
            screen.DrawText(right, y, note, new Style(theme.Muted));
            right -= 2;
        }

        var x = area.X + 1;
        screen.Put(x, y, theme.GetStateGlyph(row.State), stateStyle);
        var nameWidth = Math.Min(DisplayWidth.GetTextWidth(row.Name), Math.Max(8, (right - x) / 2));
        x = screen.DrawField(x + 2, y, row.Name, nameWidth, new Style(theme.Text).Bold);
        x = screen.DrawText(x + 2, y, StateNames.Format(row.State), stateStyle, right - x - 2);
        if (row.Status.SinceMs > 0)
        {
            // Avoid "up since", because this timestamp is reset when the seed restarts and may not match the node's uptime.
            var label = row.State == AvailabilityUp ? ", reporting since " : " since ";
            x = screen.DrawText(x, y, label, new Style(theme.Muted), right - x);
            x = screen.DrawText(x, y, state.Clock.FormatShortTime(row.Status.SinceMs, buffer), new Style(theme.Muted), right - x);
            var reason = ReasonFormatter.FormatCurrent(row.Status.Reason);
            if (reason is not ("" or "reporting" or "reporting resumed") && right - x > 8)
            {
                screen.DrawField(x + 2, y, reason, Math.Min(right - x - 2, DisplayWidth.GetTextWidth(reason)), new Style(theme.Text));
            }
        }
    }

    private static string FormatIdentity(FleetRow row, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var identity = row.Identity;
        var uptimeMs = identity.BootedMs > 0 && row.IsReporting ? state.Clock.ViewTimeMs - identity.BootedMs : 0;
        string[] parts =
        [
            row.Status.Ephemeral ? $"ephemeral (pool {row.Status.Pool})" : "",
            identity.Os,
            identity.Kernel,
            identity.Cores switch { <= 0 => "", 1 => "1 core", var cores => $"{cores} cores" },
            identity.MemoryBytes > 0 ? Quantity.Size(identity.MemoryBytes, buffer).ToString() : "",
            uptimeMs > 0 ? $"uptime {Durations.Write(TimeSpan.FromMilliseconds(uptimeMs), buffer)}" : "",
            identity.AgentVersion.Length > 0 ? $"agent {identity.AgentVersion}" : "",
            identity.Address[(identity.Address.LastIndexOf('@') + 1)..],
        ];
        return Join(parts, theme);
    }

    private static string Join(string[] parts, Theme theme) => string.Join($" {theme.DotGlyph} ", parts.Where(p => p.Length > 0));

    /// <summary>Formats the node's labels and any warnings, such as clock skew or a version mismatch.</summary>
    private static string FormatNotes(FleetRow row, AppState state, Theme theme)
    {
        var identity = row.Identity;
        var skewMs = row.Status.ClockSkewMs;
        var skew = string.Create(
            CultureInfo.InvariantCulture, $"clock is {Math.Abs(skewMs) / 1000.0:0.0} s {(skewMs > 0 ? "ahead" : "behind")}");
        string[] parts =
        [
            string.Join(' ', identity.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => $"{l.Key}={l.Value}")),
            Math.Abs(skewMs) > 500 ? skew : "",
            Release.Differs(identity.AgentVersion, state.Fleet.Seed.Version)
                ? $"version mismatch: install {state.Fleet.Seed.Version} to match the seed"
                : "",
            state.Node.Metrics?.UpdateStatus ?? "",
            state.Node.Detail is { SeedShedSamples: > 0 } detail
                ? $"{Quantity.Say(detail.SeedShedSamples, "{sample}")} dropped by the seed"
                : "",
        ];
        return Join(parts, theme);
    }

    private static void DrawAvailability(Screen screen, Rect area, int y, FleetRow row, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var x = screen.DrawText(area.X + 1, y, "availability", new Style(theme.Accent).Bold) + 2;
        AvailabilityRatio leastObserved = default;
        foreach (var (name, getRatio) in AvailabilityRatio.Windows)
        {
            if (x + 12 > area.Right)
            {
                return;
            }

            x = screen.DrawText(x, y, name, new Style(theme.Muted)) + 1;
            var ratio = getRatio(row.Status);
            if (ratio.IsPartial && ratio.Unobserved > leastObserved.Unobserved)
            {
                leastObserved = ratio;
            }

            var color = ratio.Value switch
            {
                double.NaN => theme.Muted,
                >= 0.999 => theme.Success,
                >= 0.99 => theme.Warning,
                _ => theme.Error,
            };
            x = screen.DrawText(x, y, ratio.FormatShort(buffer), new Style(state.IsStale ? theme.Muted : color)) + 2;
        }

        if (leastObserved.IsPartial && $"~ up to {leastObserved.FormatUnobserved()}" is var note && x + note.Length <= area.Right)
        {
            x = screen.DrawText(x, y, note, new Style(theme.Muted)) + 2;
        }

        var availableWidth = area.Right - x - 6;
        if (availableWidth >= 12 && state.Node.Detail is { } detail)
        {
            var width = Math.Min(availableWidth, 96);
            x = screen.DrawText(x, y, "24h ", new Style(theme.Muted));
            StateTimelineChart.Draw(
                screen,
                x,
                y,
                width,
                detail,
                state.LiveFleet.Find(row.Id)?.State ?? row.State,
                state.Clock.ViewTimeMs,
                TimeSpan.FromHours(24),
                theme);
        }
    }
}
