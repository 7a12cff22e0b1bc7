namespace ClusterMonitor.Tui.Views.NodeDetails;

internal static class NodeHeaderRenderer
{
    /// <summary>Fits the pane of eight processes and the fullest file system.</summary>
    private const int MinBodyHeight = 14;

    /// <summary>Draws as many header lines as fit and returns the remaining area.</summary>
    public static Rect Draw(Screen screen, Rect area, FleetRow row, AppState state, Theme theme)
    {
        var y = area.Y;
        var afterState = DrawState(screen, area, y++, row, state, theme);
        y += DrawReason(screen, area, afterState, row, theme);
        if (row.IsInMaintenance && area.Height >= 4)
        {
            var style = new Style(state.IsStale ? theme.Muted : theme.GetStateColor(AvailabilityExpectedOff));
            screen.Put(area.X + 1, y, theme.GetStateGlyph(AvailabilityExpectedOff), style);
            screen.DrawField(area.X + 3, y++, ReasonFormatter.FormatMaintenance(row.Status, state.Clock), area.Width - 4, style);
        }

        y += NodeAlertLines.Draw(screen, area.SplitTop(y - area.Y).Below, row, state, theme);
        y += CollectorErrorLines.Draw(screen, area.SplitTop(y - area.Y).Below, state, theme);
        var isLive = !state.TimeTravel.IsActive;
        var facts = NodeFacts.GetActivity(row, state);
        if (isLive)
        {
            facts.AddRange(NodeFacts.GetIdentity(row));
        }

        if (area.Height >= 14)
        {
            DrawFacts(screen, area, y++, facts, theme);
        }

        // Alerts and errors take the place of the remaining lines, not of the charts and tables.
        var lastOptionalY = area.Bottom - Math.Min(MinBodyHeight, area.Height * 2 / 3) - 1;
        if (isLive)
        {
            facts.InsertRange(0, NodeFacts.GetNotes(row, state));
        }

        if (area.Height >= 20 && facts.Count > 0 && y <= lastOptionalY)
        {
            DrawFacts(screen, area, y++, facts, theme);
        }

        if (area.Height >= 11 && y <= lastOptionalY)
        {
            DrawAvailability(screen, area, y++, row, state, theme);
        }

        return area.SplitTop(y - area.Y).Below;
    }

    /// <summary>Draws the reason for the state beside it, or below it if it does not fit. Returns the number of additional lines.</summary>
    private static int DrawReason(Screen screen, Rect area, Rect afterState, FleetRow row, Theme theme)
    {
        var reason = ReasonFormatter.FormatCurrent(row.Status.Reason);
        if (row.Status.SinceMs == 0 || reason is "" or "reporting" or "reporting resumed")
        {
            return 0;
        }

        var fits = DisplayWidth.GetTextWidth(reason) <= afterState.Width;
        var line = fits ? afterState : new Rect(area.X + 3, area.Y + 1, area.Width - 4, 1);
        screen.DrawField(line.X, line.Y, reason, line.Width, new Style(theme.Text));
        return fits ? 0 : 1;
    }

    private static string FormatPeriod(AppState state)
    {
        var range = state.Node.DisplayedRange.Name;
        if (state.TimeTravel.IsActive)
        {
            return $"preceding {range}";
        }

        return SampleAge.FormatChartEnd(state) is { } end ? $"{range} {end}" : $"last {range}";
    }

    /// <summary>Returns the unused part of the line.</summary>
    private static Rect DrawState(Screen screen, Rect area, int y, FleetRow row, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var stateStyle = new Style(state.IsStale ? theme.Muted : theme.GetStateColor(row.State));
        var right = area.Right - 1;
        var note = state.Node.Error.Length > 0 ? state.Node.Error : FormatPeriod(state);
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
            // Avoid "up since", because it would be mistaken for the boot time.
            var label = row.State == AvailabilityUp ? ", reporting since " : " since ";
            x = screen.DrawText(x, y, label, new Style(theme.Muted), right - x);
            x = screen.DrawText(x, y, state.Clock.FormatShortTime(row.Status.GetStartMs(), buffer), new Style(theme.Muted), right - x);
        }

        return new Rect(x + 2, y, Math.Max(0, right - x - 2), 1);
    }

    /// <summary>Draws the first facts that fit in one line, and removes them from the list. The system pane has all facts.</summary>
    private static void DrawFacts(Screen screen, Rect area, int y, List<string> facts, Theme theme)
    {
        var width = area.Width - 2;
        var line = "";
        while (facts is [var fact, ..])
        {
            var longer = line.Length == 0 ? fact : $"{line} {theme.DotGlyph} {fact}";
            if (line.Length > 0 && DisplayWidth.GetTextWidth(longer) > width)
            {
                break;
            }

            line = longer;
            facts.RemoveAt(0);
        }

        screen.DrawField(area.X + 1, y, line, width, new Style(theme.Muted));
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
