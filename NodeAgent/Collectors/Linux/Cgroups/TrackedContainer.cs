namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>Tracks a logical container. Counters continue across restarts and when a new container takes over the same name.</summary>
/// <param name="firstSeenAt">The time the container was first seen. All times are in seconds since the agent started.</param>
internal sealed class TrackedContainer(CgroupTree tree, Cgroup cgroup, long firstSeenAt) : IDisposable
{
    /// <summary>How long, in seconds, a container continues to be reported after a restart, crash or failed health check.</summary>
    private const int UnhealthyRetentionSeconds = 60 * 60;

    /// <summary>An engine event within this many seconds of a kill that was seen in the cgroup describes the same kill.</summary>
    private const int OomEventDelaySeconds = 90;

    private const int MaxReasonLength = 250;

    private CgroupFiles? _files = cgroup.Path.Length > 0 ? new(tree, cgroup.Path) : null;
    private CgroupFile? _networkFile;
    private long _pendingRestarts;
    private long _pendingOomKills;
    private long? _lastUnhealthyAt;
    private long _previousOomKills;
    private long _reportedOomKills = MetricValue.Missing;
    private string? _lastOomKillId;
    private long _previousCpuMicroseconds;
    private long _memoryLimitBytes;
    private long? _lastOomKillAt;
    private string? _unexplainedOomKillId;

    public Cgroup Cgroup { get; private set; } = cgroup;

    /// <summary>Gets or sets the container name. The value is null until resolved, and empty if the container should be ignored.</summary>
    public string? Name { get; set; }

    public long FirstSeenAt { get; } = firstSeenAt;

    public long? ExitedAt { get; private set; }

    /// <summary>Gets the CPU time in microseconds, or <see cref="MetricValue.Missing"/> if the container is not running.</summary>
    public long CpuMicroseconds { get; private set; } = MetricValue.Missing;

    /// <summary>Gets the CPU time in microseconds that was used between the last two calls to <see cref="UpdateRecentCpu"/>.</summary>
    public long RecentCpuMicroseconds { get; private set; }

    public CgroupUsage Usage { get; private set; } = CgroupUsage.None;

    public NetworkUsage NetworkUsage { get; private set; } = NetworkUsage.None;

    /// <summary>Gets the network namespace whose traffic is counted for this container, or null.</summary>
    public long? NetworkId { get; private set; }

    /// <summary>Gets whether <see cref="NetworkId"/> has ever been set.</summary>
    public bool HasNetwork { get; private set; }

    /// <summary>Gets the time at which <see cref="Usage"/> was read, in milliseconds since the agent started.</summary>
    public long UsageReadAtMs { get; private set; }

    /// <inheritdoc cref="CgroupFiles.DeniedPath"/>
    public string? DeniedPath => _files?.DeniedPath;

    public long Restarts { get; private set; }

    /// <summary>
    /// Gets the number of OOM kills across restarts, or <see cref="MetricValue.Missing"/> if the kernel does not track them.
    /// </summary>
    public long OomKills => Usage.OomKills != MetricValue.Missing ? _previousOomKills + Usage.OomKills
        : _previousOomKills > 0 || _pendingOomKills > 0 ? _previousOomKills
        : MetricValue.Missing;

    /// <summary>Gets or sets whether the engine or the kubelet reports restarts. If false, restarts are inferred from the cgroup.</summary>
    public bool HasExternalRestartCount { get; set; }

    /// <summary>Gets whether the engine has ever reported a health status or the "dead" state for this container.</summary>
    public bool HasHealthCheck { get; private set; }

    /// <summary>
    /// Gets the health metric value: 1 if the container is dead or failing its health check, 0 if it is not, or
    /// <see cref="MetricValue.Missing"/> if the engine is unreachable.
    /// </summary>
    public long UnhealthyGaugeValue { get; private set; } = MetricValue.Missing;

    /// <summary>
    /// Gets the crash metric value: 1 if this is a service container that should be running but is not, 0 if it is not, or
    /// <see cref="MetricValue.Missing"/> if it was down when its engine became unreachable.
    /// </summary>
    public long CrashedGaugeValue { get; private set; }

    /// <summary>Gets whether the container has ever been down.</summary>
    public bool HasCrashed { get; private set; }

    /// <summary>Gets why the container is down, or null.</summary>
    public string? CrashReason { get; private set; }

    /// <summary>Gets the cause of the last OOM kill, or null if it is unknown.</summary>
    public string? OomReason { get; private set; }

    /// <summary>Gets the program and the user of the last OOM kill, or null if they are unknown.</summary>
    public string? OomVictim { get; private set; }

    /// <summary>Creates an entry for a restarting, crashed or dead container whose cgroup was not discovered.</summary>
    public static TrackedContainer CreateWithoutCgroup(CgroupTree tree, string name, long now, string id = "") =>
        new(tree, new Cgroup(new CgroupName(CgroupKind.Docker, id), ""), now)
        {
            Name = name,
            ExitedAt = now,
            HasExternalRestartCount = true,
        };

    public bool WasRecentlyUnhealthy(long now) => now - _lastUnhealthyAt < UnhealthyRetentionSeconds;

    /// <summary>Records restarts. They are not reflected in <see cref="Restarts"/> until <see cref="PublishEvents"/> is called.</summary>
    public void AddRestarts(long count, long now)
    {
        _pendingRestarts += count;
        _lastUnhealthyAt = now;
    }

    /// <summary>Records an OOM kill that is not counted until <see cref="PublishEvents"/> is called.</summary>
    public void AddOomKill(long now)
    {
        _pendingOomKills++;
        _lastUnhealthyAt = now;
        NoteOomKill(now);
    }

    /// <summary>Records an OOM kill that the engine reported, unless it has already been counted.</summary>
    public void AddEngineOomKill(ContainerOomKill kill, long now)
    {
        if (now - _lastOomKillAt < OomEventDelaySeconds)
        {
            return;
        }

        _memoryLimitBytes = kill.LimitBytes > 0 || kill.Id != Cgroup.Name.Id ? kill.LimitBytes : _memoryLimitBytes;
        AddOomKill(now);
        _unexplainedOomKillId = kill.Id;
    }

    /// <summary>Determines the cause of a new OOM kill. Returns true if <see cref="OomReason"/> changed.</summary>
    public bool ExplainOomKill(OomKillTracker? tracker)
    {
        if (_unexplainedOomKillId is not { } id)
        {
            return false;
        }

        var previous = OomReason;
        var cgroup = id == Cgroup.Name.Id ? Cgroup : new Cgroup(Cgroup.Name with { Id = id }, "");
        OomReason = tracker?.ExplainContainerKill(cgroup, _memoryLimitBytes);
        _lastOomKillId = id;
        _unexplainedOomKillId = null;
        return OomReason != previous;
    }

    /// <summary>Returns true if <see cref="OomVictim"/> changed.</summary>
    public bool UpdateOomVictim(OomVictimTracker? victims)
    {
        var previous = OomVictim;
        OomVictim = _lastOomKillId is null ? null : victims?.Find(isAtLimit: null, _lastOomKillId);
        return OomVictim != previous;
    }

    /// <summary>Returns <see cref="OomKills"/>, or the previous result while new kills are delayed.</summary>
    public long ReportOomKills(bool isDelayed)
    {
        if (!isDelayed)
        {
            _reportedOomKills = OomKills;
        }

        return _reportedOomKills;
    }

    /// <param name="network">The network namespace to measure, or null to release it.</param>
    public void SetNetwork(ContainerNetwork? network)
    {
        _networkFile?.Dispose();
        _networkFile = network is null ? null : new CgroupFile(network.Value.Path);
        NetworkId = network?.Id;
        NetworkUsage = NetworkUsage.None;
        HasNetwork |= network is not null;
    }

    public void PublishEvents()
    {
        _previousOomKills += _pendingOomKills;
        _pendingOomKills = 0;
        Restarts += _pendingRestarts;
        _pendingRestarts = 0;
    }

    /// <param name="crash">The crash, or null if the container is not down.</param>
    public void UpdateCrashState(CrashedContainer? crash, long now)
    {
        if (crash is null)
        {
            CrashedGaugeValue = 0;
            CrashReason = null;
            return;
        }

        CrashedGaugeValue = crash.Reason is null ? MetricValue.Missing : 1;
        CrashReason = crash.Reason is null ? CrashReason : NameSanitizer.SanitizeMessage(crash.Reason, MaxReasonLength);
        HasCrashed = true;
        _lastUnhealthyAt = now;
    }

    public void UpdateHealth(EngineSnapshot snapshot, long now)
    {
        var info = snapshot.Containers.GetValueOrDefault(Cgroup.Name.Id);
        HasHealthCheck |= info is { Health.Length: > 0 } or { State: "dead" };

        // A stopped container retains its last health status, and Docker reports paused containers as unhealthy.
        UnhealthyGaugeValue = info is { State: "running", Health: "unhealthy" } or { State: "dead" } ? 1
            : info is not null || (!snapshot.UnknownIds.Contains(Cgroup.Name.Id) && ExitedAt is not null) ? 0
            : MetricValue.Missing;
        if (UnhealthyGaugeValue == 1)
        {
            _lastUnhealthyAt = now;
        }
    }

    /// <summary>Reads the CPU time and detects exits and starts. Returns true if the container exited since the last call.</summary>
    public bool ReadCpu(Span<byte> buffer, long now)
    {
        if (_files is null)
        {
            return false;
        }

        CpuMicroseconds = _files.ReadCpu(buffer);
        var hasExited = CpuMicroseconds == MetricValue.Missing && ExitedAt is null && !_files.IsCpuDenied;
        if (hasExited)
        {
            _previousOomKills = Math.Max(OomKills, 0);
            Usage = CgroupUsage.None;
            _files.Dispose();
            SetNetwork(null);
            ExitedAt = now;

            // The cgroup might have been recreated within the same second.
            CpuMicroseconds = _files.ReadCpu(buffer);
        }

        if (CpuMicroseconds != MetricValue.Missing && ExitedAt is { } exitedAt)
        {
            MarkStarted(exitedAt, now);
        }

        return hasExited;
    }

    public void UpdateRecentCpu()
    {
        var cpu = Math.Max(0, CpuMicroseconds);
        RecentCpuMicroseconds = cpu - (cpu < _previousCpuMicroseconds ? 0 : _previousCpuMicroseconds);
        _previousCpuMicroseconds = cpu;
    }

    /// <summary>Returns true if the name matches, ignoring any suffix added to duplicate names, as in web#2.</summary>
    public bool MatchesName(string name) => Name is not null && Name.StartsWith(name, StringComparison.Ordinal)
        && (Name.Length == name.Length || Name[name.Length] == '#');

    /// <summary>Reads all usage values except CPU time. Returns the number of OOM kills since the last call.</summary>
    public long ReadUsage(Span<byte> buffer, PhysicalDiskFilter disks, long nowMs)
    {
        UsageReadAtMs = nowMs;
        var previousKills = Usage.OomKills;
        Usage = _files?.Read(buffer, disks) ?? CgroupUsage.None;
        NetworkUsage = _networkFile is null ? NetworkUsage.None : NetworkUsage.Parse(_networkFile.Read(buffer));
        if (_networkFile is { IsOpen: false })
        {
            // The process exited before its file was opened.
            SetNetwork(null);
        }

        if (Usage.WorkingSetBytes != MetricValue.Missing)
        {
            _memoryLimitBytes = Usage.MemoryLimitBytes;
        }

        if (previousKills == MetricValue.Missing || Usage.OomKills <= previousKills)
        {
            return 0;
        }

        NoteOomKill(nowMs / 1000);
        return Usage.OomKills - previousKills;
    }

    /// <summary>Records an OOM kill that is missing from the cgroup counter because the cgroup was removed.</summary>
    public void RecordOomKill(long now)
    {
        _previousOomKills++;
        NoteOomKill(now);
    }

    /// <summary>Continues tracking with the cgroup of a new container that has the same name.</summary>
    /// <param name="replacement">The new cgroup. The replacement counts as a restart only within the same Kubernetes pod.</param>
    public void ReplaceCgroup(Cgroup replacement, long now)
    {
        var isRestart = replacement.Name.Pod.Length > 0 && replacement.Name.Pod == Cgroup.Name.Pod;
        _files?.Dispose();
        _files = new CgroupFiles(tree, replacement.Path);
        Cgroup = replacement;
        if (isRestart && ExitedAt is { } exitedAt)
        {
            MarkStarted(exitedAt, now);
        }

        ExitedAt = null;
    }

    public void Dispose()
    {
        _files?.Dispose();
        _networkFile?.Dispose();
    }

    private void NoteOomKill(long now)
    {
        _lastOomKillAt = now;
        _unexplainedOomKillId = Cgroup.Name.Id;
    }

    private void MarkStarted(long exitedAt, long now)
    {
        Restarts += !HasExternalRestartCount && now - exitedAt <= RestartTracker.MaxRestartDelaySeconds ? 1 : 0;
        ExitedAt = null;
    }
}
