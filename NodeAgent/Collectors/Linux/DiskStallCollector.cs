using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Reports block devices that have requests in flight but complete none between two polls. Such a device returns no errors, so the file
/// systems on it look healthy. A device has a series only while it is stalled and for an hour afterward.
/// </summary>
internal sealed class DiskStallCollector(string procPath, string sysPath) : LowFrequencyCollector("disk-stall", 15)
{
    // One tick is one second.
    private const int RetentionTicks = 3600;

    private readonly KernelFile _file = new($"{procPath}/diskstats") { IsOptional = true };
    private readonly SortedDictionary<string, long> _lastReportedTicks = new(StringComparer.Ordinal);
    private Dictionary<string, BusyDevice> _busyDevices = [];

    public override void Dispose()
    {
        _file.Dispose();
        base.Dispose();
    }

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        _busyDevices = ReadBusyDevices();
        foreach (var name in _busyDevices.Keys.Where(name => IsStalled(name) && !HasStalledLowerDevice(name)))
        {
            _lastReportedTicks[NameSanitizer.Sanitize(DeviceMapperNames.Read(GetDirectory(name))?.DisplayName ?? name)] = tick;
        }

        foreach (var (name, reportedTick) in _lastReportedTicks.ToList())
        {
            if (tick - reportedTick < RetentionTicks)
            {
                readings.AddStatus("disk", name, "stalled", reportedTick == tick);
            }
            else
            {
                _lastReportedTicks.Remove(name);
            }
        }
    }

    /// <summary>
    /// After the name, field 9 counts the requests in flight, and fields 4, 8, 15 and 17 sum the durations of completed requests. See
    /// admin-guide/iostats in the kernel documentation. The request counts are unsuitable, because on some kernels, including Linux 6.1,
    /// device-mapper counts a request when it starts.
    /// </summary>
    private Dictionary<string, BusyDevice> ReadBusyDevices()
    {
        var devices = new Dictionary<string, BusyDevice>(StringComparer.Ordinal);
        Span<long> fields = stackalloc long[18];
        var lines = new KernelTextReader(_file.Read());
        while (lines.TryReadLine(out var line))
        {
            line.Skip(2);
            var rawName = line.ReadToken();
            for (var field = 1; field < fields.Length; field++)
            {
                fields[field] = line.ReadInt64();
            }

            if (fields[9] > 0)
            {
                // sysfs lists cciss/c0d0 as cciss!c0d0.
                var name = Encoding.UTF8.GetString(rawName).Replace('/', '!');
                var completedMs = unchecked(fields[4] + fields[8] + fields[15] + fields[17]);
                var hasProgressed = _busyDevices.GetValueOrDefault(name)?.CompletedMs != completedMs;
                devices[name] = new BusyDevice(completedMs, hasProgressed);
            }
        }

        return devices;
    }

    private bool IsStalled(string name) => _busyDevices.GetValueOrDefault(name) is { HasProgressed: false } && HasReliableCounters(name);

    /// <summary>
    /// Accepts whole disks that have a request queue, and device-mapper devices. Other drivers, such as md and bcache, do their own
    /// accounting, and an accounting error would make an idle device look stalled. Their underlying disks are still monitored.
    /// </summary>
    private bool HasReliableCounters(string name)
    {
        var directory = GetDirectory(name);
        if (Directory.Exists($"{directory}/mq"))
        {
            return Sysfs.ReadNumber($"{directory}/queue/iostats") != 0;
        }

        return Directory.Exists($"{directory}/dm");
    }

    /// <summary>Returns whether an underlying device is stalled and is therefore the cause of the stall.</summary>
    private bool HasStalledLowerDevice(string name)
    {
        foreach (var lower in Sysfs.GetDirectories($"{GetDirectory(name)}/slaves", "*").Select(GetDiskName))
        {
            if (IsStalled(lower) || HasStalledLowerDevice(lower))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Resolves a partition to its disk, which is the partition's parent directory in sysfs.</summary>
    private static string GetDiskName(string link) =>
        File.Exists($"{link}/partition") && Path.GetDirectoryName(new FileInfo(link).LinkTarget) is { } disk
            ? Path.GetFileName(disk)
            : Path.GetFileName(link);

    private string GetDirectory(string name) => $"{sysPath}/block/{name}";

    /// <param name="HasProgressed">Whether the device was idle at the previous poll, or has completed a request since.</param>
    private sealed record BusyDevice(long CompletedMs, bool HasProgressed);
}
