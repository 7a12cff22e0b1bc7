namespace ClusterMonitor.Tui;

internal sealed class NodeTables
{
    private readonly PageTable<ProcessEntry> _processes = new()
    {
        { new("PID", 7, 7, 8, 2, RightAligned: true), (cell, process, _) => cell.Number(process.Pid, cell.Muted) },
        { new("NAME", 10, 16, 40, 0), (cell, process, _) => cell.Text(process.Name, cell.Plain) },
        { new("CPU", 5, 5, 6, 0, RightAligned: true), (cell, process, _) => DrawCpu(cell, process.CpuPermyriad / 10_000.0) },
        {
            new("MEM", 8, 8, 9, 1, RightAligned: true),
            (cell, process, _) => cell.Number(Quantity.Size(process.ResidentBytes, cell.Buffer), cell.In(cell.Theme.Mauve))
        },
        { new("THR", 4, 4, 5, 3, RightAligned: true), (cell, process, _) => cell.Number(process.Threads, cell.Muted) },
    };

    private readonly PageTable<FilesystemUse> _filesystems = new()
    {
        { new("", 8, 19, 28, 0), (cell, use, _) => cell.Text(use.Mount, cell.Plain) },
        {
            new("", 6, 10, 30, 1),
            (cell, use, _) => Bar.Draw(cell.Screen, cell.Place.X, cell.Y, cell.Place.Width, use.Fraction, cell.Theme, default)
        },
        {
            new("", 4, 4, 4, 0),
            (cell, use, _) => cell.Number(Quantity.Percent(use.Fraction, cell.Buffer), cell.In(cell.Theme.Level(use.Fraction)))
        },
        { new("", 19, 19, 19, 2), (cell, use, _) => DrawUse(cell, use.Used, use.Limit) },
    };

    private readonly PageTable<InterfaceActivity> _interfaces = new()
    {
        { new("", 6, 10, 18, 0), (cell, link, _) => cell.Text(link.Device, cell.Plain) },
        { new("", 11, 11, 11, 0), (cell, link, _) => Labelled(cell, "rx", Quantity.Rate(link.Receive, cell.Buffer), cell.Theme.Cyan) },
        { new("", 11, 11, 11, 0), (cell, link, _) => Labelled(cell, "tx", Quantity.Rate(link.Transmit, cell.Buffer), cell.Theme.Mauve) },
        { new("", 11, 11, 16, 1), (cell, link, _) => DrawLost(cell, link) },
    };

    private readonly PageTable<DiskActivity> _disks = new()
    {
        { new("", 6, 10, 18, 0), (cell, disk, _) => cell.Text(disk.Device, cell.Plain) },
        { new("", 11, 11, 11, 0), (cell, disk, _) => Labelled(cell, "r", Quantity.Rate(disk.Read, cell.Buffer), cell.Theme.Accent) },
        { new("", 11, 11, 11, 0), (cell, disk, _) => Labelled(cell, "w", Quantity.Rate(disk.Write, cell.Buffer), cell.Theme.Serious) },
        { new("", 9, 9, 9, 1), (cell, disk, _) => DrawBusy(cell, disk.Busy) },
    };

    private readonly PageTable<HardwarePart> _hardware = new()
    {
        { new("", 8, 16, 28, 0), (cell, part, _) => cell.Text(part.Name, cell.Plain) },
        { new("", 10, 24, 44, 1), (cell, part, _) => cell.Text(part.Figures, cell.Muted) },
        { new("", 8, 10, 12, 0), (cell, part, _) => cell.Text(part.State, cell.In(Severity(part.Badness, cell.Theme))) },
    };

    private readonly PageTable<CustomMetric> _own = new()
    {
        { new("", 10, 30, 60, 0), (cell, own, _) => cell.Text(own.Name, cell.Plain) },
        { new("", 8, 12, 16, 0, RightAligned: true), (cell, own, _) => cell.Number(own.Value, cell.In(cell.Theme.Accent)) },
    };

    private readonly PageTable<WorkloadUse> _workloads = new()
    {
        { new("", 10, 20, 40, 0), (cell, workload, _) => cell.Text(workload.Name, cell.Plain) },
        { new("", 5, 5, 6, 0, RightAligned: true), (cell, workload, _) => DrawCpu(cell, workload.Cpu) },
        { new("", 19, 19, 19, 1), (cell, workload, _) => DrawUse(cell, workload.Memory, workload.Limit) },
    };

    public void Containers(Screen screen, Rect inner, AppState state, Theme theme) =>
        _workloads.Draw(screen, Framed(inner), state.Node.Metrics!.Containers, state, theme);

    public void Units(Screen screen, Rect inner, AppState state, Theme theme) =>
        _workloads.Draw(screen, Framed(inner), state.Node.Metrics!.Units, state, theme);

    public void Processes(Screen screen, Rect inner, AppState state, Theme theme) =>
        _processes.Draw(screen, Framed(inner), state.Node.Processes, state, theme);

    public void Filesystems(Screen screen, Rect inner, AppState state, Theme theme) =>
        _filesystems.Draw(screen, Framed(inner), state.Node.Metrics!.Filesystems, state, theme);

    public void Interfaces(Screen screen, Rect inner, AppState state, Theme theme) =>
        _interfaces.Draw(screen, Framed(inner), state.Node.Metrics!.Interfaces, state, theme);

    public void Disks(Screen screen, Rect inner, AppState state, Theme theme) =>
        _disks.Draw(screen, Framed(inner), state.Node.Metrics!.Disks, state, theme);

    public void Hardware(Screen screen, Rect inner, AppState state, Theme theme) =>
        _hardware.Draw(screen, Framed(inner), state.Node.Metrics!.Hardware, state, theme);

    public void Own(Screen screen, Rect inner, AppState state, Theme theme) =>
        _own.Draw(screen, Framed(inner), state.Node.Metrics!.Own, state, theme);

    public static void Temperatures(Screen screen, Rect inner, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        for (var i = 0; i < inner.Height && i < state.Node.Metrics!.Temperatures.Count; i++)
        {
            var sensor = state.Node.Metrics.Temperatures[i];
            screen.Field(inner.X, inner.Y + i, sensor.Name, inner.Width - 8, new Style(theme.Text));
            buffer.TryWrite(CultureInfo.InvariantCulture, $"{sensor.Celsius:0} {theme.Degree}C", out var length);
            screen.TextRight(inner.Right, inner.Y + i, buffer[..length], new Style(theme.Heat((sensor.Celsius - 30) / 60)));
        }
    }

    public static void Outages(Screen screen, Rect inner, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var outages = state.Node.Detail!.Outages;
        for (var i = 0; i < inner.Height && i < outages.Count; i++)
        {
            var outage = outages[i];
            var y = inner.Y + i;
            var x = screen.Text(inner.X, y, state.Clock.Exact(outage.FromMs, buffer), new Style(theme.Muted), inner.Width) + 2;
            var lasted = Durations.Write(TimeSpan.FromMilliseconds(Math.Max(0, outage.ToMs - outage.FromMs)), buffer);
            x = screen.Text(x, y, lasted, new Style(theme.Bad), inner.Right - x) + 2;
            if (inner.Right - x >= 6)
            {
                screen.Field(x, y, outage.Reason, inner.Right - x, new Style(theme.Text));
            }
        }
    }

    /// <summary>The newest transitions, with how long each state that was left had lasted.</summary>
    public static void Transitions(Screen screen, Rect inner, AppState state, Theme theme)
    {
        var all = state.Node.Detail!.Transitions;
        if (all.Count == 0)
        {
            screen.Text(inner.X, inner.Y, "no change of state is known", new Style(theme.Muted), inner.Width);
            return;
        }

        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        for (var i = 0; i < inner.Height && i < all.Count; i++)
        {
            var change = all[i];
            var y = inner.Y + i;
            var x = screen.Text(inner.X, y, state.Clock.Exact(change.TimeMs, buffer), new Style(theme.Muted), inner.Width) + 2;
            var ink = new Style(change.TimeMs > state.Clock.ViewMs ? theme.Faint : theme.StateColour(change.To));
            screen.Put(x, y, theme.StateGlyph(change.To), ink);
            x = screen.Text(x + 2, y, change.To.Word(), ink, inner.Right - x - 2) + 1;
            var until = i == 0 ? state.Clock.SeedNowMs : all[i - 1].TimeMs;
            var lasted = Durations.Write(TimeSpan.FromMilliseconds(Math.Max(0, until - change.TimeMs)), buffer);
            x = screen.Text(x, y, lasted, new Style(theme.Muted), inner.Right - x) + 2;
            if (inner.Right - x >= 6)
            {
                screen.Field(x, y, change.Reason, inner.Right - x, new Style(theme.Muted));
            }
        }
    }

    /// <summary>Tables leave a column free at both sides, which a pane has done already.</summary>
    private static Rect Framed(Rect inner) => inner with { X = inner.X - 1, Width = inner.Width + 2 };

    private static uint Severity(int badness, Theme theme) => badness switch
    {
        0 => theme.Muted,
        1 => theme.Warn,
        2 => theme.Serious,
        _ => theme.Bad,
    };

    private static void DrawCpu(TableCell cell, double share) =>
        cell.Number(Quantity.Percent(share, cell.Buffer), cell.In(cell.Theme.Heat(Math.Min(1, share))));

    /// <param name="limit">NaN: there is none.</param>
    private static void DrawUse(TableCell cell, double used, double limit)
    {
        cell.Screen.TextRight(cell.Place.Right - 11, cell.Y, Quantity.Size(used, cell.Buffer), cell.Plain);
        if (!double.IsNaN(limit))
        {
            cell.Screen.Put(cell.Place.Right - 10, cell.Y, '/', cell.Muted);
            cell.Number(Quantity.Size(limit, cell.Buffer), cell.Muted);
        }
    }

    private static void DrawLost(TableCell cell, InterfaceActivity link)
    {
        var bad = (double.IsNaN(link.Errors) ? 0 : link.Errors) + (double.IsNaN(link.Drops) ? 0 : link.Drops);
        if (bad > 0)
        {
            Labelled(cell, "lost/s", Quantity.Number(bad, cell.Buffer), cell.Theme.Bad);
        }
    }

    private static void DrawBusy(TableCell cell, double busy)
    {
        if (!double.IsNaN(busy))
        {
            Labelled(cell, "busy", Quantity.Percent(busy, cell.Buffer), cell.Theme.Level(busy));
        }
    }

    private static void Labelled(TableCell cell, string label, ReadOnlySpan<char> text, uint colour)
    {
        cell.Number(text, cell.In(colour));
        var right = Math.Max(cell.Place.X + label.Length, cell.Place.Right - Math.Max(8, text.Length) - 1);
        cell.Screen.TextRight(right, cell.Y, label, cell.Muted);
    }
}
