using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Maps HOST-RESOURCES-MIB (RFC 2790) to CPU, memory and file system metrics.</summary>
internal static class HostResourcesMib
{
    public const int MaxFilesystems = 64;

    private const int MaxNameChars = 200;
    private const string WindowsRamName = "Physical Memory";
    private const string JunosMountSeparator = ", mounted on: ";
    private const uint RamType = 2;
    private const uint VirtualMemoryType = 3;
    private const uint FixedDiskType = 4;
    private const uint FlashMemoryType = 9;
    private const int ReadOnlyAccess = 2;
    private const uint Iso9660FsType = 12;
    private const uint RockRidgeFsType = 13;
    private const uint NfsFsType = 14;

    // Smaller file systems are virtual, such as devfs, and always full.
    private const long MinFilesystemBytes = 1 << 20;

    private static readonly SnmpOid StorageTypes = SnmpOid.Parse("1.3.6.1.2.1.25.2.1");
    private static readonly SnmpOid StorageType = SnmpOid.Parse("1.3.6.1.2.1.25.2.3.1.2");
    private static readonly SnmpOid StorageDescr = SnmpOid.Parse("1.3.6.1.2.1.25.2.3.1.3");
    private static readonly SnmpOid AllocationUnits = SnmpOid.Parse("1.3.6.1.2.1.25.2.3.1.4");
    private static readonly SnmpOid StorageSize = SnmpOid.Parse("1.3.6.1.2.1.25.2.3.1.5");
    private static readonly SnmpOid StorageUsed = SnmpOid.Parse("1.3.6.1.2.1.25.2.3.1.6");
    private static readonly SnmpOid ProcessorLoad = SnmpOid.Parse("1.3.6.1.2.1.25.3.3.1.2");
    private static readonly SnmpOid FsMountPoint = SnmpOid.Parse("1.3.6.1.2.1.25.3.8.1.2");
    private static readonly SnmpOid FsType = SnmpOid.Parse("1.3.6.1.2.1.25.3.8.1.4");
    private static readonly SnmpOid FsAccess = SnmpOid.Parse("1.3.6.1.2.1.25.3.8.1.5");
    private static readonly SnmpOid FsStorageIndex = SnmpOid.Parse("1.3.6.1.2.1.25.3.8.1.7");
    private static readonly SnmpOid FsTypes = SnmpOid.Parse("1.3.6.1.2.1.25.3.9");

    // dskTable of UCD-SNMP-MIB. The available space is in KiB, and is split into two 32-bit halves.
    private static readonly SnmpOid DiskPath = SnmpOid.Parse("1.3.6.1.4.1.2021.9.1.2");
    private static readonly SnmpOid DiskAvailableLow = SnmpOid.Parse("1.3.6.1.4.1.2021.9.1.13");
    private static readonly SnmpOid DiskAvailableHigh = SnmpOid.Parse("1.3.6.1.4.1.2021.9.1.14");

    // Net-SNMP and Junos report these virtual file systems and read-only images as fixed disks.
    private static readonly string[] IgnoredMountPoints =
        ["/dev/", "/proc/", "/sys/", "/run/", "/snap/", "/junos/", "/packages/", "/.mount/packages/"];

    // Net-SNMP also reports the tmpfs mounts of each container, which would count toward the limit.
    private static readonly string[] ContainerMountSegments = ["/shm/", "/kubernetes.io~projected/", "/kubernetes.io~secret/"];

    public static IReadOnlyList<SnmpOid> Columns { get; } =
    [
        StorageType, StorageDescr, AllocationUnits, StorageSize, StorageUsed, ProcessorLoad, FsMountPoint, FsType, FsAccess, FsStorageIndex,
        DiskPath, DiskAvailableLow, DiskAvailableHigh,
    ];

    public static void AddReadings(SnmpTable table, ReadingsBuilder readings, SnmpWarnings warnings)
    {
        AddCpu(table, readings);
        var rows = table.GetRows(StorageType).Select(index => ReadStorage(table, index)).OfType<Storage>().ToList();

        // A used value greater than the size indicates a 32-bit overflow.
        var overflowed = rows.FindAll(row => row.Used > row.Size);
        if (overflowed.Count > 0)
        {
            warnings.Add($"omitted volumes with an invalid size: {SnmpWarnings.FormatNames(overflowed.ConvertAll(row => row.Name))}");
            rows.RemoveAll(overflowed.Contains);
        }

        AddMemory(rows, readings);
        if (rows.Find(row => row is { Type: VirtualMemoryType, Name: "Swap space" }) is { } swap)
        {
            AddUsage(readings, "system.paging", swap.Used, swap.Size - swap.Used);
            readings.AddGauge("system.paging.utilization", "1", -4, PermyriadMath.FromRatio(swap.Used, swap.Size), ("state", "used"));
        }

        var filesystems = JoinFsTable(table, rows).Where(IsFilesystem).DistinctBy(row => row.Name).ToList();
        warnings.ApplyLimit(filesystems, MaxFilesystems, "file systems", row => row.Name);
        var availableBytes = ReadAvailableBytes(table);
        foreach (var row in filesystems)
        {
            long? available = availableBytes.TryGetValue(row.Name, out var bytes) ? bytes : null;
            AddFilesystem(readings, row.Name, row.Type == FixedDiskType ? "disk" : "flash", row.Used, row.Size, available);
        }
    }

    /// <param name="busy">The utilization in units of 1/10000.</param>
    public static void AddCpu(ReadingsBuilder readings, long busy)
    {
        readings.AddGauge("system.cpu.utilization", "1", -4, busy, ("state", "busy"));
        readings.AddGauge("system.cpu.utilization", "1", -4, 10_000 - busy, ("state", "idle"));
    }

    /// <param name="available">The bytes that users other than root can write, or null if the device does not report them.</param>
    public static void AddFilesystem(ReadingsBuilder readings, string name, string type, long used, long size, long? available = null)
    {
        (string, string)[] attributes = [("device", name), ("mountpoint", name), ("type", type)];
        var free = Math.Min(available ?? long.MaxValue, size - used);
        AddUsage(readings, "system.filesystem", used, free, attributes);
        if (available is not null)
        {
            readings.AddGauge("system.filesystem.usage", "By", 0, size - used - free, [.. attributes, ("state", "reserved")]);
        }

        readings.AddGauge("system.filesystem.limit", "By", 0, size, attributes);
        readings.AddGauge("system.filesystem.utilization", "1", -4, PermyriadMath.FromRatio(used, used + free), attributes);
    }

    public static void AddUsage(ReadingsBuilder readings, string prefix, long used, long free, params (string, string)[] attributes)
    {
        readings.AddGauge($"{prefix}.usage", "By", 0, used, [.. attributes, ("state", "used")]);
        readings.AddGauge($"{prefix}.usage", "By", 0, free, [.. attributes, ("state", "free")]);
    }

    /// <summary>HOST-RESOURCES-MIB counts the blocks that are reserved for root as free. Net-SNMP excludes them in dskTable.</summary>
    private static Dictionary<string, long> ReadAvailableBytes(SnmpTable table)
    {
        const long MaxHighHalf = 1 << 20;
        Dictionary<string, long> bytesByPath = new(StringComparer.Ordinal);
        foreach (var row in table.GetRows(DiskPath))
        {
            if (table.Get(DiskAvailableLow, row).Number is >= 0 and <= uint.MaxValue and { } low
                && table.Get(DiskAvailableHigh, row).Number is >= 0 and < MaxHighHalf and { } high)
            {
                bytesByPath[table.Get(DiskPath, row).GetText(MaxNameChars)] = ((high << 32) + low) * 1024;
            }
        }

        return bytesByPath;
    }

    // The MIB does not divide the load into user and system time.
    private static void AddCpu(SnmpTable table, ReadingsBuilder readings)
    {
        if (table.GetColumn(ProcessorLoad).Select(load => load.Value.Number).Where(n => n is >= 0 and <= 100).Average() is { } percent)
        {
            AddCpu(readings, (long)Math.Round(100 * percent));
        }
    }

    // Linux devices count buffers and the page cache as used memory, so both are subtracted. The row names are those used by Net-SNMP and
    // Arista EOS.
    private static void AddMemory(List<Storage> rows, ReadingsBuilder readings)
    {
        if (rows.Find(row => row.Type == RamType) is not { } ram)
        {
            return;
        }

        var reclaimable = rows.Find(row => row.Name == "Available memory") is { } available
            ? available.Size - (ram.Size - ram.Used)
            : (GetUsed("Memory buffers", "RAM (Buffers)") ?? 0) + GetUsed("Cached memory", "RAM (Cache)");
        var cached = reclaimable > 0 && reclaimable <= ram.Used ? reclaimable.Value : 0;
        readings.AddGauge("system.memory.limit", "By", 0, ram.Size);
        AddUsage(readings, "system.memory", ram.Used - cached, ram.Size - ram.Used);
        readings.AddGauge("system.memory.usage", "By", 0, cached, ("state", "cached"));

        // Utilization is meaningful only if it excludes the cache. Windows already excludes it from used memory.
        if (reclaimable is not null || ram.Name == WindowsRamName)
        {
            var utilization = PermyriadMath.FromRatio(ram.Used - cached, ram.Size);
            readings.AddGauge("system.memory.utilization", "1", -4, utilization, ("state", "used"));
        }

        long? GetUsed(params string[] names) => rows.Find(row => names.Contains(row.Name))?.Used;
    }

    // Read-only images are always full, and network shares should be monitored on the file server.
    private static IEnumerable<Storage> JoinFsTable(SnmpTable table, List<Storage> rows)
    {
        var fsRows = table.GetRows(FsStorageIndex).ToLookup(index => table.Get(FsStorageIndex, index).Number);
        foreach (var row in rows)
        {
            var name = GetMountPoint(row.Name);
            if (fsRows[row.Index].ToList() is not [var fs, ..])
            {
                yield return row with { Name = name };
            }
            else if (table.Get(FsAccess, fs).Number != ReadOnlyAccess
                && table.Get(FsType, fs).Oid.GetChildId(FsTypes) is not (Iso9660FsType or RockRidgeFsType or NfsFsType))
            {
                // AIX names storage rows after the block device, such as /dev/hd9var.
                var isBlockDevice = name.StartsWith("/dev/", StringComparison.Ordinal)
                    && !name.Contains(JunosMountSeparator, StringComparison.Ordinal);
                yield return row with { Name = isBlockDevice ? table.Get(FsMountPoint, fs).GetText(MaxNameChars) : name };
            }
        }
    }

    // Windows format: "C:\ Label:Data  Serial Number 1a2b". Junos format: "/dev/da0s1f, mounted on: /var". Junos /dev/md devices are memory
    // disks (mostly read-only package images) and are returned unchanged so that they match the ignore list.
    private static string GetMountPoint(string description) => description is [_, ':', '\\', ' ', ..] ? description[..2]
        : description.StartsWith("/dev/md", StringComparison.Ordinal) ? description
        : description.Split(JunosMountSeparator)[^1];

    private static bool IsFilesystem(Storage row) =>
        row is { Type: FixedDiskType or FlashMemoryType, Size: >= MinFilesystemBytes, Name: not "" }
            && !ContainerMountSegments.Any(segment => $"{row.Name}/".Contains(segment, StringComparison.Ordinal))
            && !IgnoredMountPoints.Any(prefix => $"{row.Name}/".StartsWith(prefix, StringComparison.Ordinal));

    // Sizes are Integer32, so large volumes overflow into negative numbers.
    private static Storage? ReadStorage(SnmpTable table, SnmpOid index) =>
        table.Get(AllocationUnits, index).Number is > 0 and <= int.MaxValue and { } unitBytes
            && (uint?)table.Get(StorageSize, index).Number is > 0 and { } size
            && (uint?)table.Get(StorageUsed, index).Number is { } used
            ? new Storage(
                index.Parts[^1],
                table.Get(StorageType, index).Oid.GetChildId(StorageTypes),
                table.Get(StorageDescr, index).GetText(MaxNameChars),
                size * unitBytes,
                used * unitBytes)
            : null;

    /// <summary>A row of hrStorageTable, with sizes in bytes.</summary>
    private sealed record Storage(uint Index, uint? Type, string Name, long Size, long Used);
}
