namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// The use of containers, by name. CPU time is read each second, the rest of each container every 5 s, and the list of containers every
/// 30 s. A machine without containers has no columns.
/// </summary>
/// <param name="watched">Services of systemd that rules name, to be measured instead of containers.</param>
internal sealed class CgroupCollector(string root, ContainerNames names, WatchedCommands? watched = null) : ICollector, ISlowCounters
{
    private const int FindEvery = 30;
    private const int ReadEvery = 5;

    // After an end another container often takes the place, and an engine answers within a second.
    private const int FindSoon = 5;

    // Most of those that live for less are never listed, and need no name.
    private const int NameAfter = 40;

    // A rule sees a counter rise only between two samples with the same columns.
    private const int PublishRestartsAfter = 2;

    private const int ColumnsPerContainer = 8;

    private readonly ContainerStatusReader? _status =
        watched is null ? new ContainerStatusReader(root, new CgroupTree($"{root}/sys"), names.Engines) : null;
    private readonly CgroupTree _tree = new($"{root}/sys");
    private readonly DiskLayers _disks = new($"{root}/sys", "dev/block");
    private readonly CgroupFile _vmstat = new($"{root}/proc/vmstat");
    private readonly ContainerColumns _columns = new();
    private readonly List<TrackedContainer> _all = [];
    private readonly byte[] _buffer = new byte[16 * 1024];
    private ImmutableArray<TrackedContainer> _shown = [];
    private ImmutableArray<TrackedContainer> _withHealth = [];
    private ImmutableArray<string> _units = [];
    private (long All, long Open, long Noticed) _kills = (MetricValue.Missing, 0, -1);
    private double _seconds;
    private long _nextFind;
    private long _columnsChanged;

    public string Name => watched is null ? "containers" : "units";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<string> Faults => _status?.Faults ?? [];

    private long Now => (long)_seconds;

    public void Read(in CollectorTick tick)
    {
        _seconds += tick.Elapsed.TotalSeconds;
        if (tick.Number >= _nextFind || _status is { HasUpdate: true } || (watched is not null && watched.MeasuredUnits != _units))
        {
            _units = watched?.MeasuredUnits ?? [];
            _nextFind = tick.Number + (Find() ? FindSoon : FindEvery);
        }

        _status?.PollIfDue(tick.Number, _all);
        if (_shown.Length == 0)
        {
            return;
        }

        var ended = _shown.Where(c => c.ReadCpu(_buffer, Now)).ToList();
        if (ended.Count > 0)
        {
            _nextFind = Math.Min(_nextFind, tick.Number + FindSoon);
            _status?.PollBy(tick.Number + FindSoon);
        }

        if (ended.Count > 0 || tick.Number % ReadEvery == 0)
        {
            FindKills(tick.Number);
        }

        for (var i = 0; i < _shown.Length; i++)
        {
            var container = _shown[i];
            if (Now - _columnsChanged >= PublishRestartsAfter)
            {
                container.PublishRestarts();
            }

            if (container.Ended is null
                && ((tick.Number + i) % ReadEvery == 0 || _kills.Noticed == tick.Number || container.Usage == CgroupUsage.None))
            {
                _kills.Open -= container.ReadUsage(_buffer, _disks, (long)(_seconds * 1000));
            }
        }

        foreach (var container in ended.Where(_ => _kills.Open > 0))
        {
            container.CountKill();
            _kills.Open--;
        }
    }

    public void Write(Span<long> values)
    {
        var at = 0;
        foreach (var container in _shown)
        {
            var usage = container.Usage;
            values[at++] = container.Cpu;
            values[at++] = usage.Throttled;
            values[at++] = usage.Memory;
            values[at++] = usage.MemoryLimit;
            values[at++] = usage.Read;
            values[at++] = usage.Written;
            values[at++] = container.Restarts;
            values[at++] = container.OomKills;
        }

        foreach (var container in _withHealth)
        {
            values[at++] = container.Unhealthy;
        }
    }

    // Restarts and OOM kills are events: they are counted in the second in which they are noticed.
    public bool IsSlow(int column) => Descriptors[column].Name.Split('.')[^1] is "throttled_time" or "io";

    public ReadingTime ReadAt(int column) => new(_shown[column / ColumnsPerContainer].UsageReadAtMs);

    public void Dispose()
    {
        _all.ForEach(c => c.Dispose());
        _vmstat.Dispose();
    }

    /// <summary>The columns of a container, or of a service of systemd.</summary>
    internal static IEnumerable<MetricDescriptor> DescriptorsOf(string name, bool isUnit = false)
    {
        yield return Of("cpu.time", "s", MetricKind.Counter, -6);
        yield return Of("cpu.throttled_time", "s", MetricKind.Counter, -6);
        yield return Of("memory.working_set", "By", MetricKind.Gauge, 0);
        yield return Of("memory.limit", "By", MetricKind.Gauge, 0);
        yield return Of("disk.io", "By", MetricKind.Counter, 0, ("direction", "read"));
        yield return Of("disk.io", "By", MetricKind.Counter, 0, ("direction", "write"));
        yield return Of("restarts", "{restart}", MetricKind.Counter, 0);
        yield return Of("oom_kills", "{process}", MetricKind.Counter, 0);

        MetricDescriptor Of(string metric, string unit, MetricKind kind, int scale, params ReadOnlySpan<(string Key, string Value)> more) =>
            isUnit
                ? MetricDescriptor.Of($"systemd.unit.{metric}", unit, kind, scale, [("unit", name), .. more])
                : MetricDescriptor.Of($"container.{metric}", unit, kind, scale, [("container", name), .. more]);
    }

    /// <summary>The additional column of a container that has a health check.</summary>
    internal static MetricDescriptor HealthDescriptorOf(string name) =>
        MetricDescriptor.Of("container.unhealthy", "1", MetricKind.Gauge, 0, ("container", name));

    /// <summary>Returns whether something is about to change, so that the next look should be soon.</summary>
    private bool Find()
    {
        var found = watched is null ? _tree.Find() : _units.IsEmpty ? [] : _tree.Find(units: true).FindAll(c => IsWanted(c.Name));
        var snapshot = names.Engines.Latest;
        var known = _all.Select(c => c.Cgroup.Path).ToHashSet(StringComparer.Ordinal);

        // A container may be one of many that live for seconds. A unit has columns at once.
        var since = watched is null ? Now : 0;
        _all.AddRange(found.Where(c => !known.Contains(c.Path)).Select(c => new TrackedContainer(_tree, c, since)));
        foreach (var container in _all)
        {
            if (!_shown.Contains(container))
            {
                container.ReadCpu(_buffer, Now);
            }

            container.Weigh();
        }

        var isSoon = NameThem();
        _status?.Apply(snapshot, _all, Now);
        Forget();
        UpdateColumns();
        return isSoon;
    }

    private void UpdateColumns()
    {
        var hasChanged = _columns.Choose(
            _all.Where(c => !string.IsNullOrEmpty(c.Name) && IsWanted(c.Cgroup.Name))
                .Select(c => new ColumnCandidate(c.Name!, c.Since, c.Ended, c.RecentCpu) { HasProblem = c.HasProblem(Now) }),
            Now,
            isIncomplete: _all.Exists(c => c is { Since: 0, Name: null, Ended: null }));
        if (!hasChanged && _shown.Count(c => c.HasHealthCheck) == _withHealth.Length)
        {
            return;
        }

        // A fallback name stays in the set until its next change, although the container has got its real name.
        _shown = [.. _columns.Names.Select(n => _all.Find(c => c.Name == n)).OfType<TrackedContainer>()];
        _withHealth = [.. _shown.Where(c => c.HasHealthCheck)];
        Descriptors =
        [
            .. _shown.SelectMany(c => DescriptorsOf(c.Name!, watched is not null)),
            .. _withHealth.Select(c => HealthDescriptorOf(c.Name!)),
        ];
        _columnsChanged = Now;
    }

    /// <summary>Whether rules name it, if it is a unit.</summary>
    private bool IsWanted(CgroupName name) => watched is null || _units.Contains(name.Id);

    /// <summary>
    /// Returns whether an engine is about to answer, or a container may be about to take the place of one that has ended.
    /// </summary>
    private bool NameThem()
    {
        var hasEnded = _shown.Any(c => c.Ended is { } ended && Now - ended is >= 2 and < 2 * FindEvery);
        var isWaiting = hasEnded;
        foreach (var container in _all.Where(c => c.Ended is null && (c.Name is null || c.Name == c.Cgroup.Name.FallbackName)).ToList())
        {
            var age = Now - container.Since;
            if (container.Since > 0 && age < NameAfter && !hasEnded)
            {
                continue;
            }

            var folder = _tree.FolderOf(container.Cgroup.Path);
            var name = names.Of(container.Cgroup.Name, folder, container.Since == 0 ? TimeSpan.MaxValue : TimeSpan.FromSeconds(age));
            isWaiting |= name is null;
            if (name is null || name == container.Name)
            {
                continue;
            }

            if (name.Length > 0 && _all.Find(c => c.Ended is not null && c.IsCalled(name)) is { } former)
            {
                former.Become(container.Cgroup, Now);
                _all.Remove(container);
                container.Dispose();
            }
            else
            {
                container.Name = name.Length == 0 ? "" : SafeName.Unlike(name, [.. _all.Select(c => c.Name).OfType<string>()]);
            }
        }

        return isWaiting;
    }

    private void Forget()
    {
        var gone = _all
            .Where(c => !IsWanted(c.Cgroup.Name) || (c.Ended is { } ended && Now - ended > FindEvery && !c.HasProblem(Now)))
            .Where(c => !_columns.Names.Contains(c.Name ?? ""))
            .ToList();
        foreach (var container in gone)
        {
            container.Dispose();
            _all.Remove(container);
        }
    }

    /// <summary>
    /// The count of a container that was ended for want of memory is gone with its folder, but the machine's count has risen. What no
    /// container has counted belongs to the one that ends within the next seconds.
    /// </summary>
    private void FindKills(long tick)
    {
        var all = KernelText.Find(_vmstat.Read(_buffer), "\noom_kill "u8);
        if (all > _kills.All && _kills.All >= 0)
        {
            _kills = (all, Math.Max(0, _kills.Open) + all - _kills.All, tick);
        }
        else
        {
            _kills = (all, tick - _kills.Noticed < ReadEvery ? _kills.Open : 0, _kills.Noticed);
        }
    }
}
