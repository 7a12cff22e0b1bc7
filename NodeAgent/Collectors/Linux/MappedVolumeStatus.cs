using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>The state of a device-mapper RAID array, mirror, multipath device or snapshot.</summary>
internal sealed record MappedVolumeStatus(string Type, string Name, HardwareState? State) : DeviceMapperStatus(Type, Name, State)
{
    public const string Raid = "raid";
    public const string Multipath = "multipath";
    public const string Snapshot = "snapshot";

    private static readonly string[] Types = [Raid, Multipath, Snapshot];

    /// <summary>Gets the legs or paths that have failed, each as "MAJOR:MINOR".</summary>
    public IReadOnlyList<string> FaultyMembers { get; init; } = [];

    /// <summary>Gets the number of legs or paths, without those that were split off or are being rebuilt.</summary>
    public int MemberCount { get; init; }

    /// <summary>Gets whether data is being copied to some of the legs.</summary>
    public bool IsRebuilding { get; init; }

    /// <summary>Returns the volumes of the last successful query, with an unknown state.</summary>
    public static IEnumerable<MappedVolumeStatus> GetKnown(HardwareInventory inventory) =>
        Types.SelectMany(type => inventory.GetIds(GetPartType(type)).Select(name => new MappedVolumeStatus(type, name, State: null)));

    /// <summary>Adds the series of all volumes on the host, and forgets the volumes that no longer exist.</summary>
    /// <param name="isStarting">Whether volumes may still appear, as multipath devices do after the iSCSI login at boot.</param>
    public static void AddAll(
        IReadOnlyList<MappedVolumeStatus> volumes, ReadingsBuilder readings, HardwareInventory inventory, string sysPath,
        bool isStarting = false)
    {
        // A volume has a status for each of its segments, and the first state that is added takes precedence.
        foreach (var volume in volumes.OrderByDescending(volume => volume.State))
        {
            volume.AddTo(readings, inventory, sysPath);
        }

        if (isStarting)
        {
            return;
        }

        foreach (var type in Types)
        {
            inventory.RemoveAllExcept(GetPartType(type), volumes.Where(volume => volume.Type == type).Select(volume => volume.Name));
        }
    }

    // The prefix separates these parts from md arrays.
    private static string GetPartType(string type) => $"dm-{type}";

    /// <summary>Each leg of an LVM volume is a hidden volume, so the disks below it are more useful than its own name.</summary>
    private static IEnumerable<string> GetDiskNames(string sysPath, string deviceNumber)
    {
        var device = new DirectoryInfo($"{sysPath}/dev/block/{deviceNumber}");
        var disks = Sysfs.GetDirectories($"{device.FullName}/slaves", "*").Select(disk => GetName(disk, Path.GetFileName(disk))).ToList();
        return disks.Count > 0 ? disks : [GetName(device.FullName, Path.GetFileName(device.LinkTarget) ?? deviceNumber)];

        static string GetName(string directory, string kernelName) =>
            NameSanitizer.Sanitize(DeviceMapperNames.Read(directory)?.DisplayName ?? kernelName);
    }

    private void AddTo(ReadingsBuilder readings, HardwareInventory inventory, string sysPath)
    {
        // A healthy array with fewer legs than before was converted on purpose.
        if (Type == Raid && State == HardwareState.Good && !IsRebuilding
            && MemberCount < inventory.UpdateBestState(GetPartType(Type), Name, MemberCount))
        {
            inventory.Remove(GetPartType(Type), Name);
        }

        // multipathd drops a path when the kernel removes its device, and the rebuild of a failed leg looks like the addition of a new
        // one. Only the earlier number of members reveals these faults.
        var hasFewerMembers = MemberCount < inventory.UpdateBestState(GetPartType(Type), Name, MemberCount);
        var hasLostMembers = inventory.ShouldReport(GetPartType(Type), Name, hasFewerMembers && (Type == Multipath || IsRebuilding));
        var state = State == HardwareState.Good && hasLostMembers ? HardwareState.Degraded : State;
        readings.AddHealth(Type, Name, state);
        if (state == HardwareState.Degraded && IsRebuilding && FaultyMembers.Count == 0)
        {
            readings.AddStatus(Type, Name, "recovering", true);
        }

        foreach (var disk in FaultyMembers.SelectMany(member => GetDiskNames(sysPath, member)))
        {
            readings.AddFaultyMember(Type, Name, disk);
        }
    }
}
