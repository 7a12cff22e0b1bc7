namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Finds the workloads that used the most of a resource. No baseline is used, because it would hide a slow leak.</summary>
internal static class TopConsumers
{
    private const int MaxNames = 3;

    /// <summary>A helper program is listed above this size, because it may then have caused a memory alert.</summary>
    private const long MaxHelperBytes = 256 << 20;

    /// <summary>Returns the programs with the highest peak resident memory, or null if there is no process data.</summary>
    public static string? DescribeMemory(IEnumerable<SampleColumns> runs)
    {
        var peaks = new Dictionary<ProgramKey, ProcessSample>();

        // An estimate can be several times too high, so it counts only if the pool was not measured afterward.
        var measured = new HashSet<ProgramKey>();
        foreach (var process in runs.SelectMany(run => run.Processes).SelectMany(processes => processes).Reverse())
        {
            var program = ProgramKey.From(process);
            if (process is { Count: > 1, IsMemoryEstimated: false })
            {
                measured.Add(program);
            }

            var isSuperseded = process.IsMemoryEstimated && measured.Contains(program);
            if (!isSuperseded && process.ResidentBytes >= Math.Max(1, peaks.GetValueOrDefault(program).ResidentBytes))
            {
                peaks[program] = process;
            }
        }

        var largest = peaks
            .Where(p => !p.Key.IsSuperseded(peaks.Keys))
            .Where(p => p.Value.ResidentBytes >= MaxHelperBytes
                || !HelperPrograms.IsRunByAgent(ProcessSample.FormatName(p.Key.Name, p.Key.Script), hasPackageChanges: false))
            .OrderByDescending(p => p.Value.ResidentBytes);
        return Format("peak memory", largest.Select(p => FormatMemory(p.Value)), separator: "; ");
    }

    /// <summary>Returns the units and containers that wrote the most, or null if no writes were recorded.</summary>
    /// <param name="device">The device of a file system or disk, or null for all devices.</param>
    public static string? DescribeWrites(ChangeWindow window, string? device)
    {
        // Each value covers the preceding minutes, so the first values of the window include writes from before it.
        var periodMs = RecentWritesMetric.WindowMinutes * TimeSpan.MillisecondsPerMinute;
        var fromMs = Math.Min(window.FromMs + periodMs, window.History.EndMs - 1);
        var firstStep = window.History.GetStep(Math.Max(window.FromMs, fromMs));
        var writers = window.History.Series
            .Where(series => series.Metric.Name == RecentWritesMetric.Name)
            .Select(series => new Writer(
                series.Metric.Attribute("unit") ?? $"container {series.Metric.Attribute("container")}",
                series.Metric.Attribute("device") ?? "",
                series.Max.Skip(firstStep).Aggregate(0.0, double.MaxNumber)))
            .Where(writer => writer.Bytes > 0)
            .OrderByDescending(writer => writer.Bytes)
            .ToList();
        var period = $"in {RecentWritesMetric.WindowMinutes}m";
        if (device is not null && writers.FindAll(writer => IsOnDisk(Path.GetFileName(device), writer.Disk)) is [var top, ..] matches)
        {
            return Format($"top writers to {top.Disk} {period}", matches.Select(writer => writer.Text));
        }

        // Names such as /dev/root do not identify a disk. Totals are not summed, because stacked devices count the same writes.
        return Format($"top writers across all disks {period}", writers.DistinctBy(w => w.Name).Select(w => $"{w.Text} ({w.Disk})"));
    }

    /// <summary>The kernel counts writes per disk. Partitions are named sda1, or nvme0n1p1 if the disk name ends in a digit.</summary>
    public static bool IsOnDisk(string device, string disk)
    {
        var partitionPrefix = disk is [.., >= '0' and <= '9'] ? $"{disk}p" : disk;
        return device == disk || device.AsSpan().TrimEnd("0123456789").SequenceEqual(partitionPrefix);
    }

    private static string FormatMemory(ProcessSample program)
    {
        var name = ProcessSample.FormatName(program.Name, program.Script, program.Count);
        var size = (program.IsMemoryEstimated ? "an estimated " : "") + Quantity.Format(program.ResidentBytes, "By");
        var user = ProgramKey.From(program).User;
        if (program.Count > 1)
        {
            return user.Length == 0 ? $"{name}, {size}" : $"{name}, {size} (user {user})";
        }

        return user.Length == 0 ? $"{name} {size} (PID {program.Pid})" : $"{name} {size} (user {user}, PID {program.Pid})";
    }

    private static string? Format(string label, IEnumerable<string> consumers, string separator = ", ")
    {
        var text = string.Join(separator, consumers.Take(MaxNames));
        return text.Length == 0 ? null : $"{label}: {text}";
    }

    private sealed record Writer(string Name, string Disk, double Bytes)
    {
        public string Text => $"{Name} {Quantity.Format(Bytes, "By")}";
    }
}
