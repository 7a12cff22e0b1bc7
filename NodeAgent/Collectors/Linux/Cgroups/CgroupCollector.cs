namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Collects resource usage per container name. CPU time is read every second, other resource metrics every 5 seconds, and the container
/// list every 30 seconds. Hosts without containers produce no series.
/// </summary>
/// <param name="watched">If set, the systemd units referenced by alert rules are measured instead of containers.</param>
internal sealed class CgroupCollector(string root, ContainerNameResolver names, WatchList? watched = null) : ICollector, ISlowCounterSource
{
    private const int DiscoveryIntervalTicks = 30;
    private const int UsageIntervalTicks = 5;

    // The discovery interval while a change is expected. An exited container is often replaced immediately, and container engines respond
    // within a second.
    private const int FastDiscoveryIntervalTicks = 5;

    // Containers that exit sooner than this are rarely reported, so their names do not need to be resolved.
    private const int NameResolutionDelaySeconds = 40;

    // Events are published after a delay because alert rules detect a counter increase only if the series is present in two samples.
    private const int EventPublishDelaySeconds = 2;

    // The time that a container runtime has to remove the cgroup of an OOM-killed pod container.
    private const int PodExitTimeoutTicks = 10;

    private readonly ContainerStatusReader? _statusReader =
        watched is null ? new ContainerStatusReader(root, new CgroupTree($"{root}/sys"), names.Poller) : null;
    private readonly CgroupTree _tree = new($"{root}/sys");
    private readonly PhysicalDiskFilter _diskFilter = new($"{root}/sys", "dev/block");
    private readonly CgroupFile _vmstatFile = new($"{root}/proc/vmstat");

    // The watch list already limits the units, and each of them can also have a canonical name.
    private readonly ContainerSelector _selector = new(watched is null ? ContainerSelector.MaxContainers : 2 * WatchList.MaxNames);
    private readonly ContainerSeries _series = new(isUnit: watched is not null);
    private readonly List<TrackedContainer> _containers = [];
    private readonly byte[] _buffer = new byte[16 * 1024];
    private ImmutableArray<TrackedContainer> _reportedContainers = [];
    private ImmutableArray<TrackedContainer> _unreportedPodContainers = [];
    private ImmutableArray<string> _units = [];
    private (long All, long Open, long DetectedAtTick) _oomKills = (MetricValue.Missing, 0, -1);
    private IReadOnlyList<CollectorError> _statusErrors = [];
    private string? _deniedDirectory;
    private string? _deniedPath;
    private bool _hasOmittedUnhealthy;
    private bool _isLogAccessDenied;
    private double _elapsedSeconds;
    private long _nextDiscoveryTick;
    private long _lastSeriesChangeSeconds;

    public string Name => watched is null ? CollectorNames.Containers : CollectorNames.Units;

    public ImmutableArray<MetricDescriptor> Descriptors => _series.Descriptors;

    public IReadOnlyList<CollectorError> Errors { get; private set; } = [];

    /// <summary>Gets the source of the causes of OOM kills, or null if they are not reported.</summary>
    public OomKillTracker? OomKills { get; init; }

    public OomVictimTracker? OomVictims { get; init; }

    private long NowSeconds => (long)_elapsedSeconds;

    public void Read(in CollectorTick tick)
    {
        _elapsedSeconds += tick.Elapsed.TotalSeconds;
        var isDiscoveryDue = tick.Number >= _nextDiscoveryTick || _statusReader is { HasUpdate: true }
            || (watched is not null && watched.MeasuredUnits != _units);

        // The kubelet creates a log link after the cgroup, so links are read first.
        var changedPods = isDiscoveryDue || _statusReader is { HasPodUpdate: true } ? _statusReader?.ReadChangedPods() : null;

        // Exits are detected regularly, so that a later OOM kill is not attributed to them.
        var isExitCheckDue = isDiscoveryDue || tick.Number % UsageIntervalTicks == 0;
        var unreportedExits = _unreportedPodContainers.IsEmpty ? null : FindUnreportedExits(isExitCheckDue, changedPods);
        if (isDiscoveryDue)
        {
            _units = watched?.MeasuredUnits ?? [];
            _nextDiscoveryTick = tick.Number + (Discover() ? FastDiscoveryIntervalTicks : DiscoveryIntervalTicks);
        }
        else if (changedPods is { Count: > 0 })
        {
            AddContainers(_tree.Find(podUids: changedPods));
            UpdateContainers();
        }

        _statusReader?.PollIfDue(tick.Number, _containers);
        _statusReader?.PollAfterOomKill(tick.Number, OomKills?.TotalKills ?? 0);
        UpdateErrors();
        var hasUnreportedContainers = !_unreportedPodContainers.IsEmpty || unreportedExits is { Count: > 0 };
        if (_reportedContainers.IsEmpty && !hasUnreportedContainers)
        {
            return;
        }

        var exitedContainers = FindExits(_reportedContainers);
        if (exitedContainers.Count > 0)
        {
            _nextDiscoveryTick = Math.Min(_nextDiscoveryTick, tick.Number + FastDiscoveryIntervalTicks);
            _statusReader?.SchedulePoll(tick.Number + FastDiscoveryIntervalTicks);
        }

        if (exitedContainers.Count > 0 || hasUnreportedContainers || tick.Number % UsageIntervalTicks == 0)
        {
            UpdateOomKills(tick.Number, hasUnreportedContainers ? PodExitTimeoutTicks : UsageIntervalTicks);
        }

        for (var i = 0; i < _reportedContainers.Length; i++)
        {
            var container = _reportedContainers[i];
            if (NowSeconds - _lastSeriesChangeSeconds >= EventPublishDelaySeconds)
            {
                container.PublishEvents();
            }

            if (container.ExitedAt is null
                && ((tick.Number + i) % UsageIntervalTicks == 0 || _oomKills.DetectedAtTick == tick.Number
                    || container.Usage == CgroupUsage.None))
            {
                _oomKills.Open -= container.ReadUsage(_buffer, _diskFilter, (long)(_elapsedSeconds * 1000));
            }
        }

        if (_oomKills.Open > 0)
        {
            // A container whose memory limit is too low is usually killed before it is old enough to be reported.
            unreportedExits ??= [];
            unreportedExits.AddRange(FindExits(_unreportedPodContainers));
            AttributeOomKills(exitedContainers, unreportedExits, tick.Number);
        }

        if (ExplainOomKills())
        {
            UpdateDescriptors();
        }
    }

    public void Write(Span<long> values) => _series.Write(values, _selector.OmittedCount, OomVictims is { IsDelayingKills: true });

    // Restarts and OOM kills are events, so they are attributed to the second in which they are detected.
    public bool IsSlow(int column) => Descriptors[column].Name.Split('.')[^1] is "throttled_time" or "io";

    public ReadingTime GetReadingTime(int column) => _series.GetReadingTime(column);

    public void Dispose()
    {
        foreach (var container in _containers)
        {
            container.Dispose();
        }

        _vmstatFile.Dispose();
        names.Poller.StopWatching();
    }

    /// <summary>Users own the cgroups that systemd delegates to them, and can make them private.</summary>
    private static bool IsSystemCgroup(string path) => !path.Contains("/user@", StringComparison.Ordinal);

    private List<TrackedContainer> FindUnreportedExits(bool checkAll, HashSet<string>? changedPods) =>
        FindExits(_unreportedPodContainers.Where(c => checkAll || changedPods?.Contains(c.Cgroup.Name.Pod) == true));

    /// <summary>Updates the container list. Returns true if a change is expected and discovery should run again soon.</summary>
    private bool Discover()
    {
        AddContainers(FindCgroups());
        foreach (var container in _containers.Except(_reportedContainers).Except(_unreportedPodContainers))
        {
            container.ReadCpu(_buffer, NowSeconds);
        }

        foreach (var container in _containers)
        {
            container.UpdateRecentCpu();
        }

        return UpdateContainers();
    }

    private List<Cgroup> FindCgroups()
    {
        _deniedDirectory = null;
        if (watched is not null && _units.IsEmpty)
        {
            return [];
        }

        return _tree.Find(units: watched is not null, onDenied: RecordDeniedDirectory).FindAll(c => ShouldMonitor(c.Name));
    }

    private void RecordDeniedDirectory(string directory)
    {
        if (IsSystemCgroup(directory))
        {
            _deniedDirectory ??= directory;
        }
    }

    private void AddContainers(List<Cgroup> discovered)
    {
        var knownPaths = _containers.Select(c => c.Cgroup.Path).ToHashSet(StringComparer.Ordinal);

        // New containers can be short-lived and are reported after a delay. Units are reported immediately.
        var firstSeenAt = watched is null ? NowSeconds : 0;
        _containers.AddRange(discovered.Where(c => !knownPaths.Contains(c.Path)).Select(c => new TrackedContainer(_tree, c, firstSeenAt)));
    }

    /// <summary>Updates the names, status and series of the containers. Returns true if a change is expected.</summary>
    private bool UpdateContainers()
    {
        var snapshot = names.Poller.Latest;
        var isChangePending = ResolveNames();
        _statusReader?.Apply(snapshot, _containers, NowSeconds);
        ExplainOomKills();
        RemoveStaleContainers();
        UpdateDescriptors();
        _unreportedPodContainers =
            [.. _containers.Where(c => c.ExitedAt is null && _statusReader?.IsPodContainer(c) == true).Except(_reportedContainers)];
        return isChangePending;
    }

    /// <summary>Reads the CPU time of each container, and returns those that have exited since their previous read.</summary>
    private List<TrackedContainer> FindExits(IEnumerable<TrackedContainer> containers) =>
        [.. containers.Where(c => c.ReadCpu(_buffer, NowSeconds))];

    private void AttributeOomKills(List<TrackedContainer> exitedContainers, List<TrackedContainer> unreportedExits, long tick)
    {
        var unattributedKills = _oomKills.Open;
        foreach (var container in exitedContainers.Where(c => _oomKills.Open > 0 && ReadPodOomKills(c) != 0))
        {
            container.RecordOomKill(NowSeconds);
            _oomKills.Open--;
        }

        foreach (var container in unreportedExits.Where(c => _oomKills.Open > 0 && ReadPodOomKills(c) > 0))
        {
            _statusReader?.AddOomKill(container.Cgroup.Name.Id, _containers, NowSeconds);
            _oomKills.Open--;
            _nextDiscoveryTick = tick + 1;
        }

        // Kubernetes sets memory.oom.group, so the remaining kills are other processes of the same containers.
        if (_oomKills.Open < unattributedKills && (unreportedExits.Count > 0 || exitedContainers.Exists(c => c.Cgroup.Name.Pod.Length > 0)))
        {
            _oomKills.Open = 0;
        }
    }

    /// <summary>Returns true if the cause or the victim of a container's last OOM kill changed.</summary>
    private bool ExplainOomKills()
    {
        var hasChanged = false;
        foreach (var container in _containers)
        {
            hasChanged |= container.ExplainOomKill(OomKills);
            hasChanged |= container.UpdateOomVictim(OomVictims);
        }

        return hasChanged;
    }

    /// <summary>Returns the OOM kills of the container's pod, or <see cref="MetricValue.Missing"/> if they are unknown.</summary>
    private long ReadPodOomKills(TrackedContainer container)
    {
        // Only with cgroup v2 does the counter of a pod include its containers.
        if (!_tree.IsV2 || container.Cgroup.Name.Pod.Length == 0)
        {
            return MetricValue.Missing;
        }

        using var pod = new CgroupFiles(_tree, Path.GetDirectoryName(container.Cgroup.Path)!);
        return pod.Read(_buffer, _diskFilter).OomKills;
    }

    private void UpdateErrors()
    {
        var statusErrors = _statusReader?.Errors ?? _statusErrors;
        var hasOmittedUnhealthy = watched is null && _selector.OmittedUnhealthyCount > 0;
        var isLogAccessDenied = watched is null && names.IsLogAccessDenied;
        var deniedPath = _deniedDirectory ?? _containers.Find(c => c.DeniedPath is { } path && IsSystemCgroup(path))?.DeniedPath;
        if (_statusErrors == statusErrors && _hasOmittedUnhealthy == hasOmittedUnhealthy && _isLogAccessDenied == isLogAccessDenied
            && _deniedPath == deniedPath)
        {
            return;
        }

        _statusErrors = statusErrors;
        _hasOmittedUnhealthy = hasOmittedUnhealthy;
        _isLogAccessDenied = isLogAccessDenied;
        _deniedPath = deniedPath;

        // Resource usage is read from cgroups, so it remains available without the status from the container engine.
        List<CollectorError> errors = [.. _statusErrors.Select(error => new CollectorError(error) { Subject = "container status" })];
        if (deniedPath is not null)
        {
            errors.Add(new(Name, $"permission denied; allow the agent to read {NameSanitizer.Sanitize(deniedPath, 190)}"));
        }

        if (_isLogAccessDenied)
        {
            errors.Add(new("containers", "pod names and restarts are missing; make /var/log/containers readable and restart the agent"));
        }

        if (hasOmittedUnhealthy)
        {
            errors.Add(
                new("containers", $"more than {ContainerSelector.MaxContainers} failed in the last hour, so some are not monitored"));
        }

        Errors = errors;
    }

    private void UpdateDescriptors()
    {
        var hasChanged = _selector.Update(
            _containers.Where(c => !string.IsNullOrEmpty(c.Name) && ShouldMonitor(c.Cgroup.Name))
                .Select(
                    c =>
                        new ContainerCandidate(
                            c.Name!,
                            c.FirstSeenAt,
                            c.ExitedAt,
                            c.RecentCpuMicroseconds)
                        { WasRecentlyUnhealthy = c.WasRecentlyUnhealthy(NowSeconds) }),
            NowSeconds);
        hasChanged |= _series.AddOmittedGaugeIfNeeded(_selector.OmittedCount);
        if (hasChanged)
        {
            // A container is reported under its fallback name until the selection changes, even if its real name has been resolved.
            _reportedContainers = [.. _selector.Names.Select(n => _containers.Find(c => c.Name == n)).OfType<TrackedContainer>()];
        }

        if (!hasChanged && _containers.Count == 0)
        {
            return;
        }

        if (watched is null)
        {
            AssignNetworks();
        }

        if (hasChanged || _series.HasOptionalSeriesChanged())
        {
            _series.Rebuild(_reportedContainers);
            _lastSeriesChangeSeconds = NowSeconds;
        }
    }

    private void AssignNetworks()
    {
        foreach (var container in _containers.Where(c => c.NetworkId is not null && !_reportedContainers.Contains(c)))
        {
            container.SetNetwork(null);
        }

        var assignments = ContainerNetwork.Assign(
            $"{root}/proc",
            _reportedContainers.Where(c => c.ExitedAt is null && c.NetworkId is null),
            c => _tree.GetDirectory(c.Cgroup.Path),
            _reportedContainers.Select(c => c.NetworkId).OfType<long>());
        foreach (var (container, network) in assignments)
        {
            container.SetNetwork(network);
        }
    }

    /// <summary>Returns true for all containers, and for units that are referenced by an alert rule.</summary>
    private bool ShouldMonitor(CgroupName name) => watched is null || _units.Contains(name.Id);

    /// <summary>
    /// Resolves container names. Returns true if an engine response is pending or an exited container might be replaced soon.
    /// </summary>
    private bool ResolveNames()
    {
        var hasRecentExit = _reportedContainers.Any(
            c => c.ExitedAt is { } exitedAt && NowSeconds - exitedAt is >= 2 and < 2 * DiscoveryIntervalTicks);
        var isChangePending = hasRecentExit;
        foreach (var container in _containers.Where(c => c.ExitedAt is null && (c.Name is null || c.Name == c.Cgroup.Name.FallbackName))
            .ToList())
        {
            var age = NowSeconds - container.FirstSeenAt;
            if (container.FirstSeenAt > 0 && age < NameResolutionDelaySeconds && !hasRecentExit)
            {
                continue;
            }

            var directory = _tree.GetDirectory(container.Cgroup.Path);
            var name = names.Resolve(
                container.Cgroup.Name, directory, container.FirstSeenAt == 0 ? TimeSpan.MaxValue : TimeSpan.FromSeconds(age));
            isChangePending |= name is null;
            if (name is null || name == container.Name)
            {
                continue;
            }

            if (name.Length > 0 && _containers.Find(c => c.ExitedAt is not null && c.MatchesName(name)) is { } predecessor)
            {
                predecessor.ReplaceCgroup(container.Cgroup, NowSeconds);
                _containers.Remove(container);
                container.Dispose();
            }
            else
            {
                container.Name = name.Length == 0
                    ? ""
                    : NameSanitizer.MakeUnique(name, [.. _containers.Select(c => c.Name).OfType<string>()]);
            }
        }

        return isChangePending;
    }

    private void RemoveStaleContainers()
    {
        var stale = _containers
            .Where(c => !ShouldMonitor(c.Cgroup.Name)
                || (c.ExitedAt is { } exitedAt && NowSeconds - exitedAt > DiscoveryIntervalTicks && !c.WasRecentlyUnhealthy(NowSeconds)))
            .Where(c => !_selector.Names.Contains(c.Name ?? ""))
            .ToList();
        foreach (var container in stale)
        {
            container.Dispose();
            _containers.Remove(container);
        }
    }

    /// <summary>
    /// Attributes OOM kills to containers. When a container is OOM-killed, its counter is removed along with its cgroup, but the host
    /// counter still increases. Kills that are not counted by any cgroup are attributed to a container that exits within the next few
    /// seconds.
    /// </summary>
    private void UpdateOomKills(long tick, int timeoutTicks)
    {
        var totalKills = KernelTextReader.FindNumber(_vmstatFile.Read(_buffer), "\noom_kill "u8);
        if (totalKills > _oomKills.All && _oomKills.All >= 0)
        {
            _oomKills = (totalKills, Math.Max(0, _oomKills.Open) + totalKills - _oomKills.All, tick);
        }
        else
        {
            _oomKills = (totalKills, tick - _oomKills.DetectedAtTick < timeoutTicks ? _oomKills.Open : 0, _oomKills.DetectedAtTick);
        }
    }
}
