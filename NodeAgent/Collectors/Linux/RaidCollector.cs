namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Arrays of the kernel's own RAID: /sys/block/mdN/md, see the kernel's admin-guide/md.</summary>
internal sealed class RaidCollector(string sys, HardwareInventory inventory) : LowFrequencyCollector("raid", 30)
{
    /// <param name="level">raid1, raid5, …</param>
    /// <param name="slots">Disks that it should have.</param>
    /// <param name="working">Disks that it has.</param>
    /// <param name="mostWorking">The most that it ever had.</param>
    /// <param name="hasFaulty">A disk that the kernel no longer uses is still in it.</param>
    /// <param name="isRunning">Whether it can be read.</param>
    public static PartState Judge(string level, long slots, long working, long mostWorking, bool hasFaulty, bool isRunning)
    {
        var needed = level switch
        {
            "raid1" => 1,
            "raid4" or "raid5" => slots - 1,
            "raid6" => slots - 2,
            "raid10" => slots / 2,
            _ => slots,
        };
        var isStriped = level is "raid0" or "linear";

        // Network storage keeps its system on a mirror with a slot for each bay, and most bays may be empty.
        return !isRunning || working < needed || (isStriped && hasFaulty) ? PartState.Failed
            : hasFaulty || (working < slots && (level != "raid1" || working < mostWorking)) ? PartState.Degraded
            : PartState.Good;
    }

    protected override void Look(Readings into, long tick, TimeSpan elapsed)
    {
        var arrays = new List<(string Name, PartState State)>();
        var started = new List<KnownPart>();
        foreach (var block in SysFolder.Folders($"{sys}/block", "md*"))
        {
            var name = Path.GetFileName(block);
            var array = $"{block}/md";
            var level = KernelFile.TextOf($"{array}/level");
            if (level is null or "container" || SysFolder.Number($"{array}/raid_disks") is not (> 0 and var slots))
            {
                continue; // a container of other arrays, or an array that was not started: the kernel knows no level before that
            }

            var missing = Math.Max(0, SysFolder.Number($"{array}/degraded"));
            var id = KernelFile.TextOf($"{array}/uuid") is { } uuid && uuid.AsSpan().ContainsAnyExcept("0-") ? uuid : name;
            var isRunning = KernelFile.TextOf($"{array}/array_state") is not ("inactive" or "clear" or "broken");
            var working = isRunning ? slots - missing : 0;
            var mostWorking = inventory.Best("raid", id, working);
            var hasFaulty = SysFolder.Folders(array, "dev-*")
                .Any(d => KernelFile.TextOf($"{d}/state")?.Contains("faulty", StringComparison.Ordinal) ?? false);

            // An array that never ran waits for its other disks, or came with a disk from elsewhere.
            arrays.Add((name, mostWorking == 0 ? PartState.Good : Judge(level, slots, working, mostWorking, hasFaulty, isRunning)));
            if (mostWorking > 0)
            {
                started.Add(new KnownPart(id, name));
            }
        }

        // Missing arrays first: an inactive one has the same name without the UUID, and the first state of a name counts.
        foreach (var (array, state) in inventory.Track("raid", started, tick))
        {
            into.Part("raid", array.Name, state);
        }

        arrays.ForEach(array => into.Part("raid", array.Name, array.State));
    }
}
