namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>Reports the units and containers that recently wrote the most to each block device.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class DiskWriterCollector(string root, ContainerNameResolver names) : ICollector
{
    private const int ReadIntervalTicks = 5;

    // Finding containers is slower than finding units, because it lists the directory of every service.
    private const int ContainerDiscoveryIntervalTicks = 30;
    private const int MaxOpenFiles = 128;

    // Smaller writes are carried over to a later reading, so that the stored values rarely change.
    private const long MinWriteBytes = 1 << 20;

    private const string UserSlice = "user.slice";

    private readonly CgroupTree _tree = new($"{root}/sys");
    private readonly Dictionary<string, TrackedCgroup> _cgroupsByPath = new(StringComparer.Ordinal);
    private readonly DeviceInfoCache<string> _deviceNumbers = new(number => number);
    private readonly RecentWrites _writes = new();
    private readonly byte[] _buffer = new byte[16 * 1024];
    private readonly bool _hasCgroups = Directory.Exists($"{root}/sys/fs/cgroup");
    private TimeSpan _now;
    private bool _hasStarted;

    public string Name => "disk-writers";

    public ImmutableArray<MetricDescriptor> Descriptors => _writes.Descriptors;

    public void Read(in CollectorTick tick)
    {
        _now += tick.Elapsed;
        if (!_hasCgroups || tick.Number % ReadIntervalTicks != 0)
        {
            return;
        }

        foreach (var (path, tracked) in _cgroupsByPath)
        {
            if (!TryRead(tracked, isBaseline: false))
            {
                _cgroupsByPath.Remove(path);
            }
        }

        DiscoverUnits();
        if (!_hasStarted || tick.Number % ContainerDiscoveryIntervalTicks == 0)
        {
            TrackSlice(UserSlice);
            foreach (var container in _tree.Find())
            {
                TryTrack(container, isNew: _hasStarted);
            }
        }

        _hasStarted = true;
        _writes.Update(_now);
    }

    public void Write(Span<long> values) => _writes.Write(values);

    public void Dispose()
    {
        foreach (var tracked in _cgroupsByPath.Values)
        {
            tracked.File.Dispose();
        }
    }

    // IOAccounting= in the agent's unit also applies to its siblings and to those of system.slice, but not to their children. Login
    // sessions and instances of template units are therefore counted by their slice. See systemd.resource-control(5).
    private void DiscoverUnits()
    {
        foreach (var unit in _tree.Find(units: true))
        {
            if (unit.Path.StartsWith(UserSlice, StringComparison.Ordinal) || TryTrack(unit, isNew: _hasStarted))
            {
                continue;
            }

            if (Path.GetDirectoryName(unit.Path) is { Length: > 0 } slice && slice != "system.slice")
            {
                TrackSlice(slice);
            }
        }
    }

    // A slice outlives its units, so its counters can include old writes.
    private void TrackSlice(string path) =>
        TryTrack(new Cgroup(new CgroupName(CgroupKind.Unit, CgroupName.Unescape(Path.GetFileName(path))), path), isNew: false);

    /// <summary>Returns false if the cgroup has no I/O accounting.</summary>
    /// <param name="isNew">Whether the cgroup was created since the last discovery, in which case all of its writes are recent.</param>
    private bool TryTrack(Cgroup cgroup, bool isNew)
    {
        if (_cgroupsByPath.ContainsKey(cgroup.Path))
        {
            return true;
        }

        var tracked = new TrackedCgroup(cgroup, new CgroupFile(_tree.GetIoStatPath(cgroup.Path)), _now);
        return TryRead(tracked, isBaseline: !isNew) && _cgroupsByPath.TryAdd(cgroup.Path, tracked);
    }

    private bool TryRead(TrackedCgroup tracked, bool isBaseline)
    {
        var lines = new KernelTextReader(tracked.File.Read(_buffer));
        if (!tracked.File.IsOpen)
        {
            return false;
        }

        if (_cgroupsByPath.Count > MaxOpenFiles)
        {
            tracked.File.Dispose();
        }

        while (lines.TryReadLine(out var line))
        {
            // Some kernels omit the line break after a device without statistics, so the last device number on a line applies.
            var device = line.ReadToken();
            while (line.Remaining.Contains((byte)':'))
            {
                device = line.ReadToken();
            }

            var total = KernelTextReader.FindNumber(line.Remaining, _tree.IsV2 ? "wbytes="u8 : "Write "u8);
            if (total <= 0)
            {
                continue;
            }

            var number = _deviceNumbers.GetOrLoad(device);
            var counted = tracked.CountedBytesByDevice.GetValueOrDefault(number);
            if (isBaseline || TryRecord(tracked, number, total < counted ? total : total - counted))
            {
                tracked.CountedBytesByDevice[number] = total;
            }
        }

        return true;
    }

    private bool TryRecord(TrackedCgroup tracked, string deviceNumber, long bytes)
    {
        if (bytes < MinWriteBytes)
        {
            return false;
        }

        var (name, path) = tracked.Cgroup;
        tracked.Name ??= names.Resolve(name, _tree.GetDirectory(path), _now - tracked.FirstSeenAt);
        if (string.IsNullOrEmpty(tracked.Name))
        {
            return false;
        }

        var kind = name.Kind == CgroupKind.Unit ? "unit" : "container";
        _writes.Add(new DiskWriter(kind, tracked.Name, GetDeviceName(deviceNumber)), bytes, _now);
        return true;
    }

    /// <summary>Prefers the device mapper name, which is the one that appears in the mount table.</summary>
    private string GetDeviceName(string number)
    {
        var directory = $"{root}/sys/dev/block/{number}";
        var name = KernelFile.ReadTextOrNull($"{directory}/dm/name") ?? Path.GetFileName(new FileInfo(directory).LinkTarget);
        return NameSanitizer.Sanitize(name ?? number);
    }

    private sealed record TrackedCgroup(Cgroup Cgroup, CgroupFile File, TimeSpan FirstSeenAt)
    {
        public string? Name { get; set; }

        public Dictionary<string, long> CountedBytesByDevice { get; } = new(StringComparer.Ordinal);
    }
}
