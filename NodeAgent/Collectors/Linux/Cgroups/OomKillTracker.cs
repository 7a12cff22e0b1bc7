using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Splits the OOM kills of the host by cause, and matches the kills at a memory limit with their containers and units. A victim's cgroup is
/// usually removed before it can be read, so the container engine or systemd supplies the name later. This class is not thread-safe.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="systemd">Reports the services that ended with an OOM kill, or null.</param>
internal sealed class OomKillTracker(string root, SystemdWatcher? systemd = null)
{
    /// <summary>Regular scans let the events that caused no kill expire, so that they cannot explain a later one.</summary>
    private const int ScanIntervalSeconds = 30;

    /// <summary>The time after which a kill without an owner is reported under the name of its cgroup. It covers an engine poll.</summary>
    private const int NamingTimeoutSeconds = 45;

    private const int RetentionSeconds = 120;
    private const int MaxRecentKills = 200;

    private readonly List<RecentKill> _recentKills = [];
    private OomKillScanner? _scanner;
    private long _initialTotal = MetricValue.Missing;
    private long _total = MetricValue.Missing;
    private long _now;
    private long _nextScanAt;
    private long? _lastHostKillAt;

    /// <summary>Gets whether the cause of a kill can be determined on this host.</summary>
    public bool IsSupported { get; } = OomKillScanner.IsSupported(new CgroupTree($"{root}/sys"), $"{root}/proc");

    /// <summary>Gets the number of kills since the agent started that no memory limit accounts for.</summary>
    public long HostKills { get; private set; }

    /// <summary>Gets the number of kills at a memory limit since the agent started.</summary>
    public long LimitKills { get; private set; }

    public long TotalKills => HostKills + LimitKills;

    /// <summary>Gets the units in which a process was recently killed at a memory limit.</summary>
    public OomKilledUnits Units { get; } = new();

    /// <param name="total">The <c>oom_kill</c> counter in /proc/vmstat.</param>
    /// <param name="now">Seconds since the agent started.</param>
    public void Update(long total, long now)
    {
        _now = now;
        if (_scanner is null)
        {
            _scanner = new OomKillScanner(new CgroupTree($"{root}/sys"));

            // The time of earlier events is unknown, so they must not explain later kills.
            _scanner.Scan(now - RetentionSeconds);
            _initialTotal = total;
        }

        if (total != _total || now >= _nextScanAt)
        {
            _total = total;
            Scan();
        }

        // A scan can include a kill that happened after the total was read.
        if (total - _initialTotal - LimitKills > HostKills)
        {
            HostKills = total - _initialTotal - LimitKills;
            _lastHostKillAt = now;
        }

        while (systemd is not null && systemd.TryDequeueOomKill(out var service))
        {
            // systemd reports the same result if the host ran out of memory.
            if (service.LimitBytes > 0 && Claim($"/{service.Name}", path: "") is not null)
            {
                Units.Add(service.Name, DescribeLimit(service.LimitBytes), now);
            }
        }

        ReportUnclaimedKills();
        Units.Expire(now);
    }

    /// <summary>Returns the cause of a kill in a container, or null if it is unknown.</summary>
    /// <param name="cgroup">The cgroup of the container. Its path is empty if it was never discovered.</param>
    /// <param name="limitBytes">The memory limit of the container, or a value below 1 if it is unknown.</param>
    public string? ExplainContainerKill(Cgroup cgroup, long limitBytes)
    {
        if (_scanner is null)
        {
            return null;
        }

        Scan();
        if (Claim(cgroup.Name.Id, cgroup.Path) is not { Kill: var kill })
        {
            return _now - _lastHostKillAt <= RetentionSeconds ? "the node ran out of memory" : null;
        }

        if (kill.LimitBytes <= 0)
        {
            return DescribeLimit(limitBytes);
        }

        return kill.Path.Contains(cgroup.Name.Id, StringComparison.Ordinal)
            ? DescribeLimit(kill.LimitBytes)
            : $"{GetName(kill.Path)} reached its memory limit of {Quantity.Format(kill.LimitBytes, "By")}";
    }

    private static string DescribeLimit(long bytes) =>
        bytes > 0 ? $"it reached its memory limit of {Quantity.Format(bytes, "By")}" : "a memory limit was reached";

    private static string GetName(string path) => NameSanitizer.Sanitize(path[(path.LastIndexOf('/') + 1)..]);

    private void Scan()
    {
        _nextScanAt = _now + ScanIntervalSeconds;
        foreach (var kill in _scanner!.Scan(_now))
        {
            LimitKills += kill.Count;
            _recentKills.Add(new RecentKill(kill, _now));
        }

        _recentKills.RemoveRange(0, Math.Max(0, _recentKills.Count - MaxRecentKills));
    }

    /// <summary>Finds the kills in the workload's own cgroup, or else one in an ancestor that other workloads have not used up.</summary>
    /// <param name="id">A part of the name of the workload's cgroup.</param>
    /// <param name="path">The path of that cgroup, or an empty string if it is unknown.</param>
    private RecentKill? Claim(string id, string path)
    {
        var kills = _recentKills.FindAll(k => id.Length > 0 && k.Kill.Path.Contains(id, StringComparison.Ordinal));
        if (kills.Count == 0)
        {
            kills = _recentKills.FindAll(k => k.Claims < k.Kill.Count
                && (path.Length == 0 ? k.Kill.LimitBytes <= 0 : path.StartsWith($"{k.Kill.Path}/", StringComparison.Ordinal)));
        }

        var claimed = kills.Find(k => k.Claims == 0) ?? kills.LastOrDefault();
        claimed?.Claims += 1;
        return claimed;
    }

    private void ReportUnclaimedKills()
    {
        if (_recentKills.Count == 0)
        {
            return;
        }

        foreach (var recent in _recentKills.Where(k => k.Claims == 0 && !k.IsReported))
        {
            var kill = recent.Kill;
            var isService = kill.LimitBytes > 0 && CgroupName.FromPath(kill.Path)?.Kind == CgroupKind.Unit;
            if (isService || _now - recent.Time >= NamingTimeoutSeconds)
            {
                // A slow engine can still claim a kill that was reported under the name of a slice.
                recent.Claims += isService ? 1 : 0;
                recent.IsReported = true;
                Units.Add(GetName(kill.Path), DescribeLimit(kill.LimitBytes), _now);
            }
        }

        _recentKills.RemoveAll(k => _now - k.Time > RetentionSeconds);
    }

    private sealed record RecentKill(LimitKill Kill, long Time)
    {
        public int Claims { get; set; }

        public bool IsReported { get; set; }
    }
}
