namespace ClusterMonitor.Tui.Views.NodeDetails;

internal static class NodeDiagnosticsPanel
{
    private const int LabelWidth = 16;

    public static void Draw(Screen screen, Rect area, FleetRow row, AppState state, Theme theme)
    {
        var lines = CreateLines(row, state);
        var width = Math.Min(area.Width, 84);
        var height = Math.Min(area.Height, lines.Count + 2);
        var box = new Rect(area.X + ((area.Width - width) / 2), area.Y + ((area.Height - height) / 2), width, height);
        screen.Fill(box, theme.IsMonochrome ? Rgb.Default : theme.Panel);
        var inner = Panel.Draw(
            screen, box, theme, $"state details: {row.Name} is {StateNames.Format(row.State)}", "e close", highlighted: true);
        for (var i = 0; i < lines.Count && i < inner.Height; i++)
        {
            var (label, text) = lines[i];
            screen.DrawText(inner.X + 1, inner.Y + i, label, new Style(theme.Muted), LabelWidth - 1);
            var x = inner.X + 1 + LabelWidth;
            screen.DrawField(x, inner.Y + i, text, Math.Min(DisplayWidth.GetTextWidth(text), inner.Right - x - 1), new Style(theme.Text));
        }
    }

    private static List<(string Label, string Text)> CreateLines(FleetRow row, AppState state)
    {
        var lines = new List<(string, string)>
        {
            ("state", $"{StateNames.Format(row.State)} since {FormatTimestampWithAge(row.Status.GetStartMs(), state)}"),
            ("reason", row.Status.Reason.Length > 0 ? ReasonFormatter.FormatCurrent(row.Status.Reason) : "-"),
        };
        if (state.Node.Detail is not { } detail)
        {
            lines.Add(("evidence", state.Node.Error.Length > 0 ? state.Node.Error : "loading"));
            return lines;
        }

        if (state.TimeTravel.SelectedTimeMs is { } atMs)
        {
            // When viewing a past time, use the evidence from the last state transition at or before that time.
            AddEvidence(lines, detail.Transitions.FirstOrDefault(t => t.TimeMs <= atMs)?.Evidence ?? new Evidence(), state);
            AddTransitions(lines, detail.Transitions.Where(t => t.TimeMs <= atMs), state);
            return lines;
        }

        AddEvidence(lines, detail.Evidence ?? new Evidence(), state);
        lines.Add(("clock skew", FormatClockSkew(row.Status.ClockSkewMs)));
        lines.Add(("incarnation", row.Identity.Incarnation.ToString("x16", CultureInfo.InvariantCulture)));
        AddCounters(lines, detail);
        foreach (var maintenance in detail.Maintenance)
        {
            lines.Add(
                ("maintenance",
                    $"{FormatTimestampWithAge(maintenance.FromMs, state)} until {FormatTimestampWithAge(maintenance.ToMs, state)}, "
                        + $"{maintenance.User}: "
                        + $"{maintenance.Reason}"));
        }

        AddTransitions(lines, detail.Transitions, state);
        return lines;
    }

    private static void AddTransitions(List<(string, string)> lines, IEnumerable<StateChanged> transitions, AppState state)
    {
        lines.Add(("", ""));
        foreach (var transition in transitions.Take(8))
        {
            foreach (var correction in transition.Corrections.Reverse().Take(8))
            {
                lines.Add((FormatTimestamp(correction.FromMs, state), ReasonFormatter.FormatCorrection(correction)));
            }

            lines.Add(
                (FormatTimestamp(transition.TimeMs, state),
                    $"{StateNames.Format(transition.From)} -> {StateNames.Format(transition.To)}  {transition.Reason}"));
        }
    }

    private static void AddEvidence(List<(string, string)> lines, Evidence evidence, AppState state)
    {
        lines.Add(("observer", evidence.Observer.Length > 0 ? evidence.Observer : "-"));
        lines.Add(("link", evidence.Link switch
        {
            LinkState.LinkAlive => "connected",
            LinkState.LinkBroken => "disconnected",
            LinkState.LinkSilent => "connected, not responding",
            _ => "unknown",
        }));
        lines.Add(("last heartbeat", FormatTimestampWithAge(evidence.LastHeartbeatMs, state)));
        lines.Add(("last sample", FormatTimestampWithAge(evidence.LastSampleMs, state)));
        lines.Add(("phi", evidence.Phi > 0 ? evidence.Phi.ToString("0.00", CultureInfo.InvariantCulture) : "-"));
        lines.Add(("member status", ReasonFormatter.FormatMemberStatus(evidence.MemberStatus)));
        if (evidence.Detail.Length > 0)
        {
            lines.Add(("details", ReasonFormatter.ShortenAddresses(evidence.Detail)));
        }
    }

    private static void AddCounters(List<(string, string)> lines, NodeDetail detail)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        if (detail.Counters is { } counters)
        {
            lines.Add(("agent ticks", $"{counters.MissedTicks} missed, {counters.LateTicks} late"));
            lines.Add(
                ("agent outbox", $"{FormatBlockCount(counters.OutboxBlocks)}, {Quantity.Size(counters.OutboxBytes, buffer)}; "
                    + $"{counters.ThinnedSamples} downsampled, {counters.ShedSamples} dropped"));
        }

        lines.Add(
            ("stored on seed",
                $"{FormatBlockCount(detail.BlocksStored)}, {Quantity.Size(detail.BytesStored, buffer)}; {detail.SeedShedSamples} live "
                    + "samples dropped"));
    }

    private static string FormatBlockCount(long count) => count == 1 ? "1 block" : $"{count} blocks";

    private static string FormatClockSkew(long ms) => ms switch
    {
        0 => "none",
        > 0 => string.Create(CultureInfo.InvariantCulture, $"{ms / 1000.0:0.000} s ahead of the seed"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{-ms / 1000.0:0.000} s behind the seed"),
    };

    private static string FormatTimestamp(long ms, AppState state)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        return state.Clock.FormatLongTime(ms, buffer).ToString();
    }

    private static string FormatTimestampWithAge(long ms, AppState state)
    {
        if (ms <= 0)
        {
            return "never";
        }

        // Ages are relative to the time being viewed.
        Span<char> timestampBuffer = stackalloc char[Quantity.BufferSize];
        Span<char> ageBuffer = stackalloc char[Quantity.BufferSize];
        var nowMs = state.TimeTravel.SelectedTimeMs ?? state.Clock.SeedNowMs;
        return ms > nowMs
            ? state.Clock.FormatLongTime(ms, timestampBuffer).ToString()
            : $"{state.Clock.FormatLongTime(ms, timestampBuffer)} ({Durations.WriteAgo(TimeSpan.FromMilliseconds(nowMs - ms), ageBuffer)})";
    }
}
