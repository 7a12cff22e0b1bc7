using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Parses the output of the status functions in the kernel's dm-raid.c, dm-raid1.c, dm-mpath.c and dm-snap.c.</summary>
internal static class MappedVolumeParser
{
    public static string GetComponentType(string target) => target switch
    {
        "raid" or "mirror" => MappedVolumeStatus.Raid,
        "multipath" => MappedVolumeStatus.Multipath,
        "snapshot" or "snapshot-merge" => MappedVolumeStatus.Snapshot,
        _ => throw new FormatException($"unexpected device-mapper target: {target}"),
    };

    /// <summary>Returns null if the status has an unexpected format.</summary>
    /// <param name="fields">The fields that follow the target type.</param>
    public static MappedVolumeStatus? Parse(string name, string target, string[] fields)
    {
        var healthy = new MappedVolumeStatus(GetComponentType(target), name, HardwareState.Good);
        return target switch
        {
            "raid" => ParseRaid(healthy, fields),
            "mirror" => ParseMirror(healthy, fields),
            "multipath" => ParseMultipath(healthy, fields),
            _ => ParseSnapshot(healthy, fields),
        };
    }

    /// <summary>
    /// Parses "LEVEL COUNT HEALTH …". Each leg is in sync (A), not in sync (a), dead (D) or absent (-). All legs are "a" during the
    /// initial sync or a reshape, and "A" during a check. The table ends with the metadata device and the data device of each leg.
    /// </summary>
    private static MappedVolumeStatus? ParseRaid(MappedVolumeStatus healthy, string[] fields)
    {
        if (fields is not [var level, var count, var legs, ..] || ParseCount(count) != legs.Length
            || legs.AsSpan().ContainsAnyExcept("AaD-"))
        {
            return null;
        }

        var isRebuilding = legs.Contains('A', StringComparison.Ordinal) && legs.Contains('a', StringComparison.Ordinal);
        var rebuildingCount = isRebuilding ? legs.Count(leg => leg == 'a') : 0;
        var lostCount = legs.Count(leg => leg is 'D' or '-');

        // `lvconvert --splitmirrors --trackchanges` leaves an absent leg, which is harmless while two others have the data.
        var isRedundantMirror = level == "raid1" && !legs.Contains('D', StringComparison.Ordinal) && legs.Count(leg => leg == 'A') >= 2;
        var state = HardwareState.Good;
        if (lostCount > 0 && !isRedundantMirror)
        {
            // The level can include a layout, as in raid5_ls.
            var baseLevel = level.Split('_')[0];
            var activeCount = legs.Length - lostCount - rebuildingCount;
            state = RaidCollector.EvaluateState(baseLevel, legs.Length, activeCount, legs.Length, hasFaulty: true, isRunning: true);
        }

        // The table is read first, and is outdated if the number of legs has changed since.
        var table = fields.SkipWhile(field => field != ReadDeviceMapperTask.TableSeparator).TakeLast((2 * legs.Length) + 1).ToList();
        var devices = table.FirstOrDefault() == count ? table.Skip(1).Chunk(2).Select(pair => pair[^1]) : [];
        return healthy with
        {
            State = state,
            FaultyMembers = [.. devices.Where((_, index) => legs[index] == 'D')],
            MemberCount = legs.Length - rebuildingCount - (isRedundantMirror ? lostCount : 0),
            IsRebuilding = isRebuilding,
        };
    }

    /// <summary>
    /// Parses "COUNT DEVICE… SYNCED/TOTAL 1 HEALTH LOG". Each leg is alive (A) or has had an error. After a read error (R), it still has
    /// all data. A log on a disk is "3 disk DEVICE HEALTH".
    /// </summary>
    private static MappedVolumeStatus? ParseMirror(MappedVolumeStatus healthy, string[] fields)
    {
        var count = ParseCount(fields.FirstOrDefault());
        if (fields.Skip(1 + count).ToArray() is not [_, "1", var legs, .. var log] || legs.Length != count)
        {
            return null;
        }

        var faulty = fields.Skip(1).Take(count).Where((_, index) => legs[index] != 'A').ToList();
        if (log is [_, "disk", var logDevice, not "A"])
        {
            faulty.Add(logDevice);
        }

        return healthy with { State = GetState(legs.AsSpan().ContainsAny('A', 'R'), faulty.Count), FaultyMembers = faulty };
    }

    /// <summary>
    /// Each path is "MAJOR:MINOR STATE", and is active (A) or has failed (F). No other field contains a colon. The state of a path group
    /// is ignored, because only one group is in use at a time.
    /// </summary>
    private static MappedVolumeStatus? ParseMultipath(MappedVolumeStatus healthy, string[] fields)
    {
        var paths = fields.Zip(fields.Skip(1), (device, state) => (Device: device, State: state))
            .Where(path => path.Device.Contains(':', StringComparison.Ordinal))
            .ToList();
        if (ParseCount(fields.FirstOrDefault()) < 0 || paths.Exists(path => path.State is not ("A" or "F")))
        {
            return null;
        }

        var faulty = paths.Where(path => path.State == "F").Select(path => path.Device).ToList();
        var state = GetState(isUsable: faulty.Count < paths.Count, faulty.Count);
        return healthy with { State = state, FaultyMembers = faulty, MemberCount = paths.Count };
    }

    /// <summary>A valid snapshot reports "USED/TOTAL METADATA", or "Unknown" if its store does not track its usage.</summary>
    private static MappedVolumeStatus? ParseSnapshot(MappedVolumeStatus healthy, string[] fields) => fields switch
    {
        ["Invalid" or "Overflow"] or ["Merge", "failed"] => healthy with { State = HardwareState.Failed },
        ["Unknown"] => healthy,
        [var usage, ..] when usage.Contains('/', StringComparison.Ordinal) => healthy,
        _ => null,
    };

    private static HardwareState GetState(bool isUsable, int faultyCount)
    {
        if (!isUsable)
        {
            return HardwareState.Failed;
        }

        return faultyCount > 0 ? HardwareState.Degraded : HardwareState.Good;
    }

    private static int ParseCount(string? field) =>
        int.TryParse(field, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : -1;
}
