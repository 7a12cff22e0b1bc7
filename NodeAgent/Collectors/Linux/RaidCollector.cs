namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the state of Linux software RAID arrays from /sys/block/mdN/md. See admin-guide/md in the kernel documentation.
/// </summary>
internal sealed class RaidCollector(string sysPath, HardwareInventory inventory) : LowFrequencyCollector("raid", 30)
{
    /// <param name="level">The RAID level, such as raid1 or raid5.</param>
    /// <param name="totalDisks">The configured number of disks.</param>
    /// <param name="activeDisks">The number of active disks.</param>
    /// <param name="maxActiveDisks">The highest number of active disks ever observed.</param>
    /// <param name="hasFaulty">Whether the array contains a disk that is marked faulty.</param>
    /// <param name="isRunning">Whether the array is active and readable.</param>
    public static HardwareState EvaluateState(
        string level, long totalDisks, long activeDisks, long maxActiveDisks, bool hasFaulty, bool isRunning)
    {
        var requiredDisks = level switch
        {
            "raid1" => 1,
            "raid4" or "raid5" => totalDisks - 1,
            "raid6" => totalDisks - 2,
            "raid10" => totalDisks / 2,
            _ => totalDisks,
        };
        var isStriped = level is "raid0" or "linear";

        // NAS devices keep the OS on a mirror with one slot per drive bay, so empty RAID 1 slots alone do not indicate degradation.
        return !isRunning || activeDisks < requiredDisks || (isStriped && hasFaulty) ? HardwareState.Failed
            : hasFaulty || (activeDisks < totalDisks && (level != "raid1" || activeDisks < maxActiveDisks)) ? HardwareState.Degraded
            : HardwareState.Good;
    }

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        var arrays = new List<(string Name, HardwareState State)>();
        var startedArrays = new List<ExpectedHardwarePart>();
        foreach (var block in Sysfs.GetDirectories($"{sysPath}/block", "md*"))
        {
            var name = Path.GetFileName(block);
            var array = $"{block}/md";
            var level = KernelFile.ReadTextOrNull($"{array}/level");
            if (level is null or "container" || Sysfs.ReadNumber($"{array}/raid_disks") is not (> 0 and var totalDisks))
            {
                continue; // Skip RAID containers and arrays that have not been started.
            }

            var missingDisks = Math.Max(0, Sysfs.ReadNumber($"{array}/degraded"));
            var id = KernelFile.ReadTextOrNull($"{array}/uuid") is { } uuid && uuid.AsSpan().ContainsAnyExcept("0-") ? uuid : name;
            var isRunning = KernelFile.ReadTextOrNull($"{array}/array_state") is not ("inactive" or "clear" or "broken");
            var activeDisks = isRunning ? totalDisks - missingDisks : 0;
            var maxActiveDisks = inventory.UpdateBestState("raid", id, activeDisks);
            var hasFaulty = Sysfs.GetDirectories(array, "dev-*")
                .Any(d => KernelFile.ReadTextOrNull($"{d}/state")?.Contains("faulty", StringComparison.Ordinal) ?? false);

            // An array that has never run is still being assembled or belongs to a disk from another host, so it is not reported as failed.
            var state = maxActiveDisks == 0
                ? HardwareState.Good
                : EvaluateState(level, totalDisks, activeDisks, maxActiveDisks, hasFaulty, isRunning);

            // A mirror with one member has no redundancy, even if it never had another one.
            var isSingleMember = level == "raid1" && activeDisks == 1 && totalDisks > 1;
            if (inventory.ShouldReport("raid", id, isSingleMember) && state == HardwareState.Good)
            {
                state = HardwareState.Degraded;
            }

            arrays.Add((name, state));
            if (maxActiveDisks > 0)
            {
                startedArrays.Add(new ExpectedHardwarePart(id, name));
            }
        }

        // Add missing arrays first. An inactive array has the same name but no UUID, and the first state added for a name takes precedence.
        foreach (var (array, state) in inventory.Track("raid", startedArrays, tick))
        {
            readings.AddHealth("raid", array.Name, state);
        }

        foreach (var array in arrays)
        {
            readings.AddHealth("raid", array.Name, array.State);
        }
    }
}
