namespace ClusterMonitor.Tui;

internal static class NodeIdentityLines
{
    private static readonly (string Name, Func<NodeStanding, double> Value)[] Windows =
    [
        ("1h", s => s.Availability1H), ("24h", s => s.Availability24H), ("7d", s => s.Availability7D), ("30d", s => s.Availability30D),
    ];

    /// <summary>Draws as many as fit and returns what is left.</summary>
    public static Rect Draw(Screen screen, Rect area, FleetRow row, AppState state, Theme theme)
    {
        var y = area.Y;
        DrawState(screen, area, y++, row, state, theme);
        if (area.Height >= 14)
        {
            screen.Field(area.X + 1, y++, Identity(row, state, theme), area.Width - 2, new Style(theme.Muted));
        }

        if (area.Height >= 20 && Remarks(row, state, theme) is { Length: > 0 } remarks)
        {
            screen.Field(area.X + 1, y++, remarks, area.Width - 2, new Style(theme.Muted));
        }

        if (area.Height >= 11)
        {
            DrawAvailability(screen, area, y++, row, state, theme);
        }

        return area.CutTop(y - area.Y).Below;
    }

    private static void DrawState(Screen screen, Rect area, int y, FleetRow row, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var colour = new Style(state.Stale ? theme.Muted : theme.StateColour(row.State));
        var right = area.Right - 1;
        var note = state.Node.Refusal.Length > 0
            ? state.Node.Refusal
            : $"{(state.Past.Active ? "until then" : "last")} {state.Node.Range.Name}";
        if (area.Width >= 60)
        {
            right -= Width.OfText(note);
            screen.Text(right, y, note, new Style(theme.Muted));
            right -= 2;
        }

        var x = area.X + 1;
        screen.Put(x, y, theme.StateGlyph(row.State), colour);
        var nameWidth = Math.Min(Width.OfText(row.Name), Math.Max(8, (right - x) / 2));
        x = screen.Field(x + 2, y, row.Name, nameWidth, new Style(theme.Text).Bold);
        x = screen.Text(x + 2, y, row.State.Word(), colour, right - x - 2);
        if (row.Standing.SinceMs > 0)
        {
            x = screen.Text(x, y, " since ", new Style(theme.Muted), right - x);
            x = screen.Text(x, y, state.Clock.Moment(row.Standing.SinceMs, buffer), new Style(theme.Muted), right - x);
            if (row.Standing.Reason.Length > 0 && right - x > 8)
            {
                screen.Field(
                    x + 2, y, row.Standing.Reason, Math.Min(right - x - 2, Width.OfText(row.Standing.Reason)), new Style(theme.Text));
            }
        }
    }

    private static string Identity(FleetRow row, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var identity = row.Identity;
        var upMs = identity.BootedMs > 0 && row.HasNumbers ? state.Clock.ViewMs - identity.BootedMs : 0;
        string[] parts =
        [
            identity.Os,
            identity.Kernel,
            identity.Cores switch { <= 0 => "", 1 => "1 core", var cores => $"{cores} cores" },
            identity.MemoryBytes > 0 ? Quantity.Size(identity.MemoryBytes, buffer).ToString() : "",
            upMs > 0 ? $"up {Durations.Write(TimeSpan.FromMilliseconds(upMs), buffer)}" : "",
            identity.AgentVersion.Length > 0 ? $"agent {identity.AgentVersion}" : "",
            identity.Address[(identity.Address.LastIndexOf('@') + 1)..],
        ];
        return Join(parts, theme);
    }

    private static string Join(string[] parts, Theme theme) => string.Join($" {theme.Dot} ", parts.Where(p => p.Length > 0));

    /// <summary>Labels, and what is odd about this node.</summary>
    private static string Remarks(FleetRow row, AppState state, Theme theme)
    {
        var identity = row.Identity;
        var skewMs = row.Standing.ClockSkewMs;
        var skew = string.Create(
            CultureInfo.InvariantCulture, $"its clock is {Math.Abs(skewMs) / 1000.0:0.0} s {(skewMs > 0 ? "ahead" : "behind")}");
        string[] parts =
        [
            string.Join(' ', identity.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => $"{l.Key}={l.Value}")),
            Math.Abs(skewMs) > 500 ? skew : "",
            Release.Differs(identity.AgentVersion, state.Fleet.Seed.Version)
                ? $"the seed has release {state.Fleet.Seed.Version}: install the same here"
                : "",
            state.Node.Metrics?.Upkeep ?? "",
            identity.FailedCollectors.Count > 0 ? "not measured: " + string.Join(", ", identity.FailedCollectors) : "",
            state.Node.Detail is { SeedShedSamples: > 0 } detail ? $"{detail.SeedShedSamples} samples shed by the seed" : "",
        ];
        return Join(parts, theme);
    }

    private static void DrawAvailability(Screen screen, Rect area, int y, FleetRow row, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var x = screen.Text(area.X + 1, y, "availability", new Style(theme.Accent).Bold) + 2;
        foreach (var (name, value) in Windows)
        {
            if (x + 12 > area.Right)
            {
                return;
            }

            x = screen.Text(x, y, name, new Style(theme.Muted)) + 1;
            var fraction = value(row.Standing);
            var ink = fraction switch
            {
                double.NaN => theme.Muted,
                >= 0.999 => theme.Good,
                >= 0.99 => theme.Warn,
                _ => theme.Bad,
            };
            x = screen.Text(x, y, Quantity.Availability(fraction, buffer), new Style(state.Stale ? theme.Muted : ink)) + 2;
        }

        var room = area.Right - x - 6;
        if (room >= 12 && state.Node.Detail is { } detail)
        {
            var width = Math.Min(room, 96);
            x = screen.Text(x, y, "24h ", new Style(theme.Muted));
            StateStrip.Draw(
                screen,
                x,
                y,
                width,
                detail,
                state.Live.Find(row.Id)?.State ?? row.State,
                state.Clock.ViewMs,
                TimeSpan.FromHours(24),
                theme);
        }
    }
}
