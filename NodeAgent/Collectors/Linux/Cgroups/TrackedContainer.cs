namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// A container over all its lives: its counters go on when it is started again, and when another one gets its name.
/// </summary>
/// <param name="since">Seconds since the agent's start, as all times here.</param>
internal sealed class TrackedContainer(CgroupTree tree, Cgroup cgroup, long since) : IDisposable
{
    /// <summary>Seconds for which a restart or a failed health check keeps a container's columns.</summary>
    private const int ProblemRetention = 60 * 60;

    private CgroupFiles? _files = cgroup.Path.Length > 0 ? new(tree, cgroup.Path) : null;
    private long _pendingRestarts;
    private long? _lastProblem;
    private long _killsBefore;
    private long _cpuBefore;

    public Cgroup Cgroup { get; private set; } = cgroup;

    /// <summary>Null until it is known; empty: it is of no interest.</summary>
    public string? Name { get; set; }

    public long Since { get; } = since;

    public long? Ended { get; private set; }

    /// <summary>Microseconds; missing while it doesn't run.</summary>
    public long Cpu { get; private set; } = MetricValue.Missing;

    /// <summary>CPU time between the last two calls of <see cref="Weigh"/>.</summary>
    public long RecentCpu { get; private set; }

    public CgroupUsage Usage { get; private set; } = CgroupUsage.None;

    /// <summary>When <see cref="Usage"/> was read, in milliseconds since the agent's start.</summary>
    public long UsageReadAtMs { get; private set; }

    public long Restarts { get; private set; }

    /// <summary>Counted across restarts; missing where the kernel doesn't count them.</summary>
    public long OomKills => Usage.OomKills != MetricValue.Missing ? _killsBefore + Usage.OomKills
        : _killsBefore > 0 ? _killsBefore
        : MetricValue.Missing;

    /// <summary>Whether its engine or the kubelet reports its restarts. Otherwise they are inferred from its cgroup.</summary>
    public bool HasRestartSource { get; set; }

    /// <summary>Whether its engine has ever reported a health status, or the state "dead".</summary>
    public bool HasHealthCheck { get; private set; }

    /// <summary>1 while it is dead, or runs and fails its health check; missing while its engine doesn't answer.</summary>
    public long Unhealthy { get; private set; } = MetricValue.Missing;

    /// <summary>A container that is only known from its restarts, or from being dead.</summary>
    public static TrackedContainer WithoutCgroup(CgroupTree tree, string name, long now, string id = "") =>
        new(tree, new Cgroup(new CgroupName(CgroupKind.Docker, id), ""), now) { Name = name, Ended = now, HasRestartSource = true };

    public bool HasProblem(long now) => now - _lastProblem < ProblemRetention;

    /// <summary>The restarts show in <see cref="Restarts"/> after <see cref="PublishRestarts"/>.</summary>
    public void AddRestarts(long count, long now)
    {
        _pendingRestarts += count;
        _lastProblem = now;
    }

    public void PublishRestarts()
    {
        Restarts += _pendingRestarts;
        _pendingRestarts = 0;
    }

    public void UpdateHealth(EngineSnapshot snapshot, long now)
    {
        var facts = snapshot.Containers.GetValueOrDefault(Cgroup.Name.Id);
        HasHealthCheck |= facts is { Health.Length: > 0 } or { State: "dead" };

        // A stopped container keeps its last health status, and Docker calls a paused one unhealthy.
        Unhealthy = facts is { State: "running", Health: "unhealthy" } or { State: "dead" } ? 1
            : facts is not null || (snapshot.Error is null && Ended is not null) ? 0
            : MetricValue.Missing;
        _lastProblem = Unhealthy == 1 ? now : _lastProblem;
    }

    /// <summary>Reads its CPU time, and notices an end and a start. Returns whether it has just ended.</summary>
    public bool ReadCpu(Span<byte> buffer, long now)
    {
        if (_files is null)
        {
            return false;
        }

        Cpu = _files.ReadCpu(buffer);
        var hasEnded = Cpu == MetricValue.Missing && Ended is null;
        if (hasEnded)
        {
            _killsBefore = Math.Max(OomKills, 0);
            Usage = CgroupUsage.None;
            _files.Dispose();
            Ended = now;

            // Within the same second another folder may have taken the place.
            Cpu = _files.ReadCpu(buffer);
        }

        if (Cpu != MetricValue.Missing && Ended is { } ended)
        {
            Start(ended, now);
        }

        return hasEnded;
    }

    public void Weigh()
    {
        var cpu = Math.Max(0, Cpu);
        RecentCpu = cpu - (cpu < _cpuBefore ? 0 : _cpuBefore);
        _cpuBefore = cpu;
    }

    /// <summary>Whether it has this name, or this name and a number: a second one of the same name is called web#2.</summary>
    public bool IsCalled(string name) => Name is not null && Name.StartsWith(name, StringComparison.Ordinal)
        && (Name.Length == name.Length || Name[name.Length] == '#');

    /// <summary>
    /// Reads everything but its CPU time, and returns how many of its processes were killed for want of memory since the last call.
    /// </summary>
    public long ReadUsage(Span<byte> buffer, DiskLayers disks, long nowMs)
    {
        UsageReadAtMs = nowMs;
        var before = Usage.OomKills;
        Usage = _files?.Read(buffer, disks) ?? CgroupUsage.None;
        return before == MetricValue.Missing || Usage.OomKills == MetricValue.Missing ? 0 : Math.Max(0, Usage.OomKills - before);
    }

    /// <summary>It ended for want of memory: the kernel's count went with its folder.</summary>
    public void CountKill() => _killsBefore++;

    /// <summary>Another container has its name, and continues its history.</summary>
    /// <param name="next">Only Kubernetes restarts a container by making another one, in the same pod.</param>
    public void Become(Cgroup next, long now)
    {
        var isRestart = next.Name.Pod.Length > 0 && next.Name.Pod == Cgroup.Name.Pod;
        _files?.Dispose();
        _files = new CgroupFiles(tree, next.Path);
        Cgroup = next;
        if (isRestart && Ended is { } ended)
        {
            Start(ended, now);
        }

        Ended = null;
    }

    public void Dispose() => _files?.Dispose();

    private void Start(long ended, long now)
    {
        Restarts += !HasRestartSource && now - ended <= RestartTracker.MaxRestartDelay ? 1 : 0;
        Ended = null;
    }
}
