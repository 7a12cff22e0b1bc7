using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// The health of disks by their own account (SMART), from the helper: only root may ask them. They are asked once an hour, and when the
/// kernel's list of disks changes.
/// </summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
internal sealed class DiskHealthCollector(string root, HelperClient helper, HardwareInventory inventory)
    : LowFrequencyCollector("disk-health", 60)
{
    private const string Type = "disk";

    // In ticks, which are seconds.
    private const int Interval = 3600;
    private const int RetryInterval = 600;
    private const int StartGrace = 60;

    private HelperReading<DiskHealth>? _request;
    private long _requestedAt;
    private long _measuredAt;
    private string? _devices;
    private bool _needsRetry;
    private bool _isAvailable = true;
    private List<DiskHealth>? _disks;

    protected override void Look(Readings into, long tick, TimeSpan elapsed)
    {
        Update(tick);
        if (_disks is null)
        {
            // The columns exist before the first answer, so that a restart of the agent does not resolve an open alert.
            foreach (var part in _isAvailable ? inventory.Expected(Type) : [])
            {
                into.Part(Type, part.Name, null, SerialAttribute(SerialOf(part)));
            }

            return;
        }

        into.MeasuredAt = _measuredAt;
        foreach (var disk in _disks)
        {
            var serial = SerialAttribute(disk.Serial);
            (string, string)[] id = [("device", disk.Name), .. serial];
            into.Part(Type, disk.Name, disk.IsHealthy is { } isHealthy ? isHealthy ? PartState.Good : PartState.Failed : null, serial);
            var left = disk.PercentLeft ?? MetricValue.Missing;
            into.Gauge("hw.physical_disk.endurance_utilization", "1", -2, left, [.. id, ("state", "remaining")]);
            into.Counter("hw.errors", "{error}", 0, disk.Errors ?? MetricValue.Missing, [("type", Type), .. id]);
        }

        var expected = inventory.Expected(Type);
        var present = _disks.Where(d => (!d.IsRemovable && IsIdentified(d)) || expected.Contains(PartOf(d))).Select(PartOf);
        var missing = inventory.Track(Type, [.. present], tick);

        // After a boot the kernel may still be finding disks.
        var isStarting = tick < StartGrace || (tick < 2 * StartGrace && _request is not null);
        foreach (var (part, state) in missing)
        {
            var name = _disks.Exists(d => d.Name == part.Name) ? $"{part.Id} (was {part.Name})" : part.Name;
            into.Part(Type, name, isStarting ? null : state, SerialAttribute(SerialOf(part)));
        }

        _needsRetry |= missing.Count > 0;
    }

    private static bool IsIdentified(DiskHealth disk) => disk.Serial is not null || (disk.IsHealthy is not null && !disk.IsUnresponsive);

    private static KnownPart PartOf(DiskHealth disk) => new(disk.Serial ?? disk.Name, disk.Name);

    private static string? SerialOf(KnownPart part) => part.Id == part.Name ? null : part.Id;

    private static (string, string)[] SerialAttribute(string? serial) => serial is null ? [] : [("serial", serial)];

    private void Update(long tick)
    {
        if (_request is null)
        {
            var block = $"{root}/sys/block";
            var devices = string.Join(' ', SysFolder.Folders(block, "sd*").Concat(SysFolder.Folders(block, "nvme*")));
            if (devices == _devices && tick - _requestedAt < (_needsRetry ? RetryInterval : Interval))
            {
                return;
            }

            _devices = devices;
            _requestedAt = tick;
            _request = new HelperReading<DiskHealth>(helper, "disks", DiskHealth.Parse, askEvery: int.MaxValue);
        }

        if (_request.Newest(tick) is not var (disks, fault))
        {
            IsAnswerPending = true;
            return;
        }

        _request = null;
        _devices = helper.IsThere ? _devices : null; // ask as soon as it is installed
        _needsRetry = fault is not null || (disks?.Any(d => d.IsUnresponsive) ?? false);
        Report(fault);
        if (fault is null)
        {
            // Without smartctl or the permission to run it, no disk is missing.
            _isAvailable = disks is not null && MachineTool.Find(root, "smartctl") is not null;
            _disks = _isAvailable ? Identify(disks!) : null;
            _measuredAt = _requestedAt;
        }
    }

    /// <summary>A disk that sleeps or does not respond has no serial number, so it is matched to a known one by name.</summary>
    private List<DiskHealth> Identify(IReadOnlyList<DiskHealth> answer)
    {
        var previous = _disks ?? [];
        List<DiskHealth> disks = [.. answer.Select(d => d with { Serial = d.Serial is null ? null : SafeName.Of(d.Serial, 60) })];
        var unmatched = previous.Where(IsIdentified).Select(PartOf).Concat(inventory.Expected(Type)).DistinctBy(p => p.Id)
            .Where(part => !disks.Exists(d => IsIdentified(d) && PartOf(d).Id == part.Id))
            .ToList();
        Match((disk, part) =>
            part.Name == disk.Name && (!disk.IsRemovable || previous.Exists(d => d.IsRemovable && PartOf(d) == part)));

        // After a reboot two disks may have swapped their names.
        Match((disk, part) => !disk.IsRemovable && disks.Exists(d => d.Name == part.Name));
        return [.. disks.OrderBy(d => d.Name, StringComparer.Ordinal)];

        void Match(Func<DiskHealth, KnownPart, bool> isSame)
        {
            for (var i = 0; i < disks.Count; i++)
            {
                var disk = disks[i];
                if (!IsIdentified(disk) && unmatched.Find(p => isSame(disk, p)) is { } part)
                {
                    // One that sleeps keeps what it said when it was awake.
                    var awake = disk.IsHealthy is null ? previous.Find(d => PartOf(d).Id == part.Id && !d.IsUnresponsive) : null;
                    disks[i] = (awake ?? disk) with { Name = disk.Name, Serial = SerialOf(part) };
                    unmatched.Remove(part);
                }
            }
        }
    }
}
