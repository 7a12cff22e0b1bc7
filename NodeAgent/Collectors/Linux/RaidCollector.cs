namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the state of Linux software RAID arrays from /sys/block/mdN/md. See admin-guide/md in the kernel documentation.
/// </summary>
internal sealed class RaidCollector(string sysPath, HardwareInventory inventory) : LowFrequencyCollector("raid", 30)
{
    /// <summary>The IDs of the arrays that were degraded or failed at the last poll. They stay degraded during a rebuild.</summary>
    private readonly HashSet<string> _degradedArrays = new(StringComparer.Ordinal);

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
        var arrays = new List<(string Name, ArrayState State)>();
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

            var id = KernelFile.ReadTextOrNull($"{array}/uuid") is { } uuid && uuid.AsSpan().ContainsAnyExcept("0-") ? uuid : name;
            if (ReadState(array, id, level, totalDisks) is { } state)
            {
                arrays.Add((name, state));
                startedArrays.Add(new ExpectedHardwarePart(id, name));
            }
        }

        _degradedArrays.IntersectWith(startedArrays.Select(array => array.Id));

        // Add missing arrays first. An inactive array has the same name but no UUID, and the first state added for a name takes precedence.
        foreach (var (array, state) in inventory.Track("raid", startedArrays, tick))
        {
            readings.AddMissing("raid", array.Name, state);
        }

        foreach (var array in arrays)
        {
            readings.AddHealth("raid", array.Name, array.State.Health);
            readings.AddStatus("raid", array.Name, "rebuilding", array.State.IsRebuilding);
            if (array.State.IsRecovering)
            {
                readings.AddStatus("raid", array.Name, "recovering", true);
            }

            foreach (var member in array.State.FaultyMembers)
            {
                readings.AddFaultyMember("raid", array.Name, member);
            }
        }
    }

    /// <summary>Returns null if the array has never run, because it is still being assembled or comes from another host.</summary>
    private ArrayState? ReadState(string array, string id, string level, long totalDisks)
    {
        // The kernel reports "broken" only for an array that has been started.
        var arrayState = KernelFile.ReadTextOrNull($"{array}/array_state");
        var isRunning = arrayState is not ("inactive" or "clear" or "broken");
        var missingDisks = Math.Max(0, Sysfs.ReadNumber($"{array}/degraded"));
        var activeDisks = isRunning ? totalDisks - missingDisks : 0;
        var maxActiveDisks = inventory.UpdateBestState("raid", id, activeDisks);
        if (maxActiveDisks == 0 && arrayState != "broken")
        {
            return null;
        }

        var members = Sysfs.GetDirectories(array, "dev-*").Select(ReadMember).ToList();
        var memberFlags = members.SelectMany(member => member.Flags).ToList();
        var hasFaulty = memberFlags.Contains("faulty");
        var syncAction = KernelFile.ReadTextOrNull($"{array}/sync_action");

        // mdadm recovers onto a spare when it creates a RAID 5 array or converts an array to a higher level. In sysfs, that looks the
        // same as a rebuild that started before the agent was installed, so both are reported as rebuilding.
        var isBeingBuilt = isRunning && !hasFaulty && activeDisks >= maxActiveDisks && !_degradedArrays.Contains(id)
            && syncAction is "recover" or "reshape"
            && memberFlags.Count(flag => flag == "spare") >= missingDisks;
        var state = isBeingBuilt ? HardwareState.Good : EvaluateState(level, totalDisks, activeDisks, maxActiveDisks, hasFaulty, isRunning);

        // A mirror with one member has no redundancy, even if it never had another one. Neither do the blocks that a member failed to
        // write, which the kernel records in the bad block log instead of failing the member.
        var isSingleMember = level == "raid1" && activeDisks == 1 && totalDisks > 1 && !isBeingBuilt;
        if (inventory.ShouldReport("raid", id, isSingleMember || memberFlags.Contains("write_error")) && state == HardwareState.Good)
        {
            state = HardwareState.Degraded;
        }

        if (state == HardwareState.Good)
        {
            _degradedArrays.Remove(id);
        }
        else
        {
            _degradedArrays.Add(id);
        }

        var isRecovering = state == HardwareState.Degraded && syncAction == "recover";
        var faulty = members.Where(member => member.Flags.Contains("faulty") || member.Flags.Contains("write_error"));
        return new ArrayState(state, IsRebuilding: isBeingBuilt && missingDisks > 0, isRecovering)
        {
            FaultyMembers = state == HardwareState.Good ? [] : [.. faulty.Select(member => member.Name)],
        };
    }

    private static (string Name, string[] Flags) ReadMember(string directory) =>
        (Path.GetFileName(directory)["dev-".Length..], KernelFile.ReadTextOrNull($"{directory}/state")?.Split(',') ?? []);

    /// <param name="IsRecovering">Whether a degraded array is copying data to a replacement disk.</param>
    private readonly record struct ArrayState(HardwareState Health, bool IsRebuilding, bool IsRecovering)
    {
        public required IReadOnlyList<string> FaultyMembers { get; init; }
    }
}
