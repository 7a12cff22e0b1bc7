using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Tui.Views.NodeDetails;

internal sealed class NodeTables
{
    private const int MinWidthForUser = 48;

    private readonly ViewTable<ProcessEntry> _processes = new()
    {
        {
            new("NAME", 15, 24, 40, 0),
            (cell, process, _) => cell.DrawText(
                ProcessFormatter.ShortenName(
                    ProcessSample.FormatName(process.Name, process.Script, process.Count), cell.Position.Width, $"{cell.Theme.Ellipsis}"),
                cell.DefaultStyle)
        },
        {
            new("PID", 7, 7, 8, 3, RightAligned: true, MinTableWidth: 58),
            (cell, process, _) => cell.DrawNumber(ProcessFormatter.FormatPid(process.Pid, process.Count), cell.MutedStyle)
        },
        { new("USER", 8, 8, 16, 2, MinTableWidth: MinWidthForUser), (cell, process, _) => cell.DrawName(process.User, cell.MutedStyle) },
        { new("CPU", 5, 5, 6, 0, RightAligned: true), (cell, process, _) => DrawCpu(cell, process.CpuPermyriad / 10_000.0) },
        {
            new("MEM", 8, 8, 9, 1, RightAligned: true),
            (cell, process, _) => cell.DrawNumber(
                ProcessFormatter.FormatMemory(process.ResidentBytes, process.IsMemoryEstimated), cell.GetStyle(cell.Theme.Mauve))
        },
        {
            new("THR", 4, 4, 5, 4, RightAligned: true, MinTableWidth: 66),
            (cell, process, _) => cell.DrawNumber(process.Threads, cell.MutedStyle)
        },
    };

    private readonly ViewTable<FilesystemUsage> _filesystems = new()
    {
        { new("", 8, 19, 28, 0), (cell, usage, _) => DrawMount(cell, usage) },
        { new("", 10, 10, 30, 0), (cell, usage, _) => DrawFilesystemGauge(cell, usage) },
        {
            new("", 4, 4, 4, 0),
            (cell, usage, _) =>
                cell.DrawNumber(
                    Quantity.Percent(usage.Utilization, cell.Buffer), cell.GetStyle(cell.Theme.GetLevelColor(usage.Utilization)))
        },
        { new("", 19, 19, 19, 2), (cell, usage, _) => DrawUsage(cell, usage.UsedBytes, usage.LimitBytes) },
    };

    private readonly ViewTable<InterfaceActivity> _interfaces = new()
    {
        { new("", 6, 10, 18, 0), (cell, nic, _) => cell.DrawText(nic.Device, cell.DefaultStyle) },
        {
            new("", 11, 11, 11, 0),
            (cell, nic, _) => DrawLabeledValue(cell, "rx", Quantity.Rate(nic.ReceiveRate, cell.Buffer), cell.Theme.Cyan)
        },
        {
            new("", 11, 11, 11, 0),
            (cell, nic, _) => DrawLabeledValue(cell, "tx", Quantity.Rate(nic.TransmitRate, cell.Buffer), cell.Theme.Mauve)
        },
        { new("", 11, 11, 16, 1), (cell, nic, _) => DrawPacketLoss(cell, nic) },
    };

    private readonly ViewTable<DevicePort> _ports = new()
    {
        { new("PORT", 8, 12, 28, 0), (cell, port, _) => cell.DrawText(port.Activity.Device, cell.DefaultStyle) },
        {
            new("LINK", 4, 4, 4, 0),
            (cell, port, _) => cell.DrawText(
                port.Link switch { 0 => "down", 1 => "up", _ => "-" }, port.Link == 0 ? cell.GetStyle(cell.Theme.Error) : cell.MutedStyle)
        },
        {
            new("RX/s", 7, 7, 8, 1, RightAligned: true),
            (cell, port, _) => cell.DrawNumber(Quantity.Rate(port.Activity.ReceiveRate, cell.Buffer), cell.GetStyle(cell.Theme.Cyan))
        },
        {
            new("TX/s", 7, 7, 8, 1, RightAligned: true),
            (cell, port, _) => cell.DrawNumber(Quantity.Rate(port.Activity.TransmitRate, cell.Buffer), cell.GetStyle(cell.Theme.Mauve))
        },
        { new("", 15, 15, 16, 2), (cell, port, _) => DrawPacketLoss(cell, port.Activity) },
    };

    private readonly ViewTable<DiskActivity> _disks = new()
    {
        { new("", 6, 10, 18, 0), (cell, disk, _) => cell.DrawText(disk.Device, cell.DefaultStyle) },
        {
            new("", 11, 11, 11, 0),
            (cell, disk, _) => DrawLabeledValue(cell, "r", Quantity.Rate(disk.ReadRate, cell.Buffer), cell.Theme.Accent)
        },
        {
            new("", 11, 11, 11, 0),
            (cell, disk, _) => DrawLabeledValue(cell, "w", Quantity.Rate(disk.WriteRate, cell.Buffer), cell.Theme.SevereWarning)
        },
        { new("", 9, 9, 9, 1), (cell, disk, _) => DrawDiskUtilization(cell, disk.Utilization) },
    };

    private readonly ViewTable<ApplicationHealth> _applications = new()
    {
        { new("", 10, 12, 24, 0), (cell, application, _) => cell.DrawText(application.Name, cell.DefaultStyle) },
        { new("", 10, 20, 30, 0), DrawApplicationState },
    };

    private readonly ViewTable<CustomMetric> _customMetrics = new()
    {
        { new("", 10, 30, 60, 0), (cell, metric, _) => cell.DrawText(metric.Name, cell.DefaultStyle) },
        { new("", 8, 12, 16, 0, RightAligned: true), (cell, metric, _) => cell.DrawNumber(metric.Value, cell.GetStyle(cell.Theme.Accent)) },
    };

    private readonly ViewTable<WorkloadUsage> _workloads = new()
    {
        { new("", 10, 20, 40, 0), (cell, workload, _) => cell.DrawName(workload.Name, cell.DefaultStyle) },
        { new("", 5, 5, 6, 0, RightAligned: true), (cell, workload, _) => DrawCpu(cell, workload.CpuCores) },
        { new("", 19, 19, 19, 1), (cell, workload, _) => DrawUsage(cell, workload.MemoryBytes, workload.MemoryLimitBytes) },
    };

    public void DrawContainers(Screen screen, Rect inner, AppState state, Theme theme) =>
        _workloads.Draw(screen, RemovePadding(inner), state.Node.Metrics!.Containers, state, theme);

    public void DrawUnits(Screen screen, Rect inner, AppState state, Theme theme) =>
        _workloads.Draw(screen, RemovePadding(inner), state.Node.Metrics!.Units, state, theme);

    public void DrawProcesses(Screen screen, Rect inner, List<ProcessEntry> processes, AppState state, Theme theme)
    {
        var rows = inner.Width < MinWidthForUser ? processes.Select(PrefixAmbiguousName) : processes;
        _processes.Draw(screen, RemovePadding(inner), rows, state, theme);

        // Without the USER column, the same program of two users could not be told apart.
        ProcessEntry PrefixAmbiguousName(ProcessEntry process) =>
            processes.Exists(other => other.Name == process.Name && other.Script == process.Script && other.User != process.User)
                ? new ProcessEntry(process) { Name = $"{process.User}: {process.Name}" }
                : process;
    }

    public void DrawFilesystems(Screen screen, Rect inner, IEnumerable<FilesystemUsage> filesystems, AppState state, Theme theme) =>
        _filesystems.Draw(screen, RemovePadding(inner), filesystems, state, theme);

    public void DrawInterfaces(Screen screen, Rect inner, AppState state, Theme theme) =>
        _interfaces.Draw(screen, RemovePadding(inner), state.Node.Metrics!.Interfaces, state, theme);

    public void DrawDisks(Screen screen, Rect inner, AppState state, Theme theme) =>
        _disks.Draw(screen, RemovePadding(inner), state.Node.Metrics!.Disks, state, theme);

    public void DrawPorts(Screen screen, Rect inner, IEnumerable<DevicePort> ports, AppState state, Theme theme) =>
        _ports.Draw(screen, RemovePadding(inner), ports, state, theme);

    public void DrawApplications(Screen screen, Rect inner, AppState state, Theme theme) =>
        _applications.Draw(screen, RemovePadding(inner), state.Node.Metrics!.Applications, state, theme);

    public void DrawCustomMetrics(Screen screen, Rect inner, AppState state, Theme theme) =>
        _customMetrics.Draw(screen, RemovePadding(inner), state.Node.Metrics!.CustomMetrics, state, theme);

    /// <summary>Avoids the word "up", because a server that refuses the agent's login also responds.</summary>
    private static void DrawApplicationState(TableCell cell, ApplicationHealth application, AppState state)
    {
        var isStale = SampleAge.GetStaleTimeMs(state.Fleet.Find(state.Node.Id), state) is not null;
        var (text, color) = application.Up switch
        {
            _ when isStale => ("stale", cell.Theme.Muted),
            1 => ("responding", cell.Theme.Success),
            0 => (application.ErrorCode > 0 ? ApplicationErrorMetric.Format(application.ErrorCode) : "down", cell.Theme.Error),
            _ => ("unknown", cell.Theme.Muted),
        };
        cell.DrawText(text, cell.GetStyle(color));
    }

    public static void DrawTemperatures(Screen screen, Rect inner, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        for (var i = 0; i < inner.Height && i < state.Node.Metrics!.Temperatures.Count; i++)
        {
            var sensor = state.Node.Metrics.Temperatures[i];
            screen.DrawField(inner.X, inner.Y + i, sensor.Name, inner.Width - 8, new Style(theme.Text));
            buffer.TryWrite(CultureInfo.InvariantCulture, $"{sensor.Celsius:0} {theme.DegreeGlyph}C", out var length);
            screen.DrawTextRight(inner.Right, inner.Y + i, buffer[..length], new Style(theme.GetHeatColor((sensor.Celsius - 30) / 60)));
        }
    }

    public static void DrawOutages(Screen screen, Rect inner, AppState state, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var outages = state.Node.Detail!.Outages;
        for (var i = 0; i < inner.Height && i < outages.Count; i++)
        {
            var outage = outages[i];
            var y = inner.Y + i;
            var x = screen.DrawText(inner.X, y, state.Clock.FormatLongTime(outage.FromMs, buffer), new Style(theme.Muted), inner.Width) + 2;
            var duration = Durations.Write(TimeSpan.FromMilliseconds(Math.Max(0, outage.ToMs - outage.FromMs)), buffer);
            x = screen.DrawText(x, y, duration, new Style(theme.Error), inner.Right - x) + 2;
            if (inner.Right - x >= 6)
            {
                screen.DrawField(x, y, ReasonFormatter.FormatCurrent(outage.Reason), inner.Right - x, new Style(theme.Text));
            }
        }
    }

    /// <summary>Draws the most recent state transitions with their durations and corrections.</summary>
    public static void DrawTransitions(Screen screen, Rect inner, AppState state, Theme theme)
    {
        var transitions = state.Node.Detail!.Transitions;
        if (transitions.Count == 0)
        {
            screen.DrawText(inner.X, inner.Y, "no state changes recorded", new Style(theme.Muted), inner.Width);
            return;
        }

        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        foreach (var (i, row) in GetHistoryRows(transitions, state.Clock.SeedNowMs).Take(inner.Height).Index())
        {
            var y = inner.Y + i;
            var x = screen.DrawText(inner.X, y, state.Clock.FormatLongTime(row.FromMs, buffer), new Style(theme.Muted), inner.Width) + 2;
            var style = new Style(row.FromMs > state.Clock.ViewTimeMs ? theme.Faint : theme.GetStateColor(row.State));
            screen.Put(x, y, theme.GetStateGlyph(row.State), style);
            x = screen.DrawText(x + 2, y, StateNames.Format(row.State), style, inner.Right - x - 2) + 1;
            var duration = Durations.Write(TimeSpan.FromMilliseconds(Math.Max(0, row.ToMs - row.FromMs)), buffer);
            x = screen.DrawText(x, y, duration, new Style(theme.Muted), inner.Right - x) + 2;
            if (inner.Right - x >= 6)
            {
                screen.DrawField(x, y, row.Reason, inner.Right - x, new Style(theme.Muted));
            }
        }
    }

    private static IEnumerable<(AvailabilityState State, long FromMs, long ToMs, string Reason)> GetHistoryRows(
        IEnumerable<StateChanged> transitions, long endMs)
    {
        foreach (var transition in transitions)
        {
            foreach (var correction in transition.Corrections.Reverse())
            {
                yield return (correction.State, correction.FromMs, Math.Min(correction.ToMs, endMs), $"corrected: {correction.Reason}");
            }

            yield return (transition.To, transition.TimeMs, endMs, transition.Reason);
            endMs = transition.TimeMs;
        }
    }

    /// <summary>Widens the area by one column on each side, because both the pane and the table add padding.</summary>
    private static Rect RemovePadding(Rect inner) => inner with { X = inner.X - 1, Width = inner.Width + 2 };

    private static void DrawCpu(TableCell cell, double fraction) =>
        cell.DrawNumber(Quantity.Percent(fraction, cell.Buffer), cell.GetStyle(cell.Theme.GetHeatColor(Math.Min(1, fraction))));

    /// <summary>Shortens a long path at its start, because mount points often differ only at the end.</summary>
    private static void DrawMount(TableCell cell, FilesystemUsage usage)
    {
        var width = Math.Max(1, cell.Position.Width);
        var text = usage.Mount.Length > width ? cell.Theme.Ellipsis + usage.Mount[^(width - 1)..] : usage.Mount;
        cell.DrawText(text, usage.Fault.Length > 0 ? cell.GetStyle(cell.Theme.GetLevelColor(1)) : cell.DefaultStyle);
    }

    private static void DrawFilesystemGauge(TableCell cell, FilesystemUsage usage)
    {
        if (usage.Fault.Length > 0)
        {
            cell.DrawText(usage.Fault, cell.GetStyle(cell.Theme.GetLevelColor(1)));
        }
        else if (usage.IsUnmeasured)
        {
            cell.DrawText(usage.Remark, cell.MutedStyle);
        }
        else if (usage.LimitedBy.Length > 0)
        {
            cell.DrawText(usage.LimitedBy, cell.GetStyle(cell.Theme.GetLevelColor(usage.Utilization)));
        }
        else
        {
            BarGauge.Draw(cell.Screen, cell.Position.X, cell.Y, cell.Position.Width, usage.Utilization, cell.Theme, default);
        }
    }

    /// <param name="limit">The limit in bytes, or NaN if there is no limit.</param>
    private static void DrawUsage(TableCell cell, double used, double limit)
    {
        cell.Screen.DrawTextRight(cell.Position.Right - 11, cell.Y, Quantity.Size(used, cell.Buffer), cell.DefaultStyle);
        if (!double.IsNaN(limit))
        {
            cell.Screen.Put(cell.Position.Right - 10, cell.Y, '/', cell.MutedStyle);
            cell.DrawNumber(Quantity.Size(limit, cell.Buffer), cell.MutedStyle);
        }
    }

    private static void DrawPacketLoss(TableCell cell, InterfaceActivity nic)
    {
        var lostPerSecond = (double.IsNaN(nic.ErrorRate) ? 0 : nic.ErrorRate) + (double.IsNaN(nic.DropRate) ? 0 : nic.DropRate);
        if (lostPerSecond > 0)
        {
            DrawLabeledValue(cell, "lost/s", Quantity.Number(lostPerSecond, cell.Buffer), cell.Theme.Error);
        }
    }

    private static void DrawDiskUtilization(TableCell cell, double busy)
    {
        if (!double.IsNaN(busy))
        {
            DrawLabeledValue(cell, "busy", Quantity.Percent(busy, cell.Buffer), cell.Theme.GetLevelColor(busy));
        }
    }

    private static void DrawLabeledValue(TableCell cell, string label, ReadOnlySpan<char> text, uint color)
    {
        cell.DrawNumber(text, cell.GetStyle(color));
        var right = Math.Max(cell.Position.X + label.Length, cell.Position.Right - Math.Max(8, text.Length) - 1);
        cell.Screen.DrawTextRight(right, cell.Y, label, cell.MutedStyle);
    }
}
