using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>Reports the starts and stops of containers by scanning the cgroup tree.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class ContainerRunWatcher(string root, ContainerNameResolver names, WorkloadTracker tracker, TimeProvider time)
{
    private const int MillisecondsPerClockTick = 10;

    /// <summary>Start times are calculated from the uptime, so they vary slightly between scans.</summary>
    private const long StartToleranceMs = 1_000;

    /// <summary>Applies to engines that do not use systemd scopes, whose changes trigger a scan.</summary>
    private static readonly TimeSpan ScanInterval = TimeSpan.FromSeconds(30);

    private readonly CgroupTree _tree = new($"{root}/sys");
    private readonly CgroupProcessReader _processReader = new($"{root}/proc");
    private readonly Dictionary<string, PendingStart> _pendingByPath = new(StringComparer.Ordinal);
    private (long Timestamp, long TimeMs, int ScopeChangeCount)? _lastScan;

    public void Poll(int scopeChangeCount)
    {
        if (_lastScan is not { } last || last.ScopeChangeCount != scopeChangeCount || time.GetElapsedTime(last.Timestamp) >= ScanInterval)
        {
            var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            Scan(nowMs);
            _lastScan = (time.GetTimestamp(), nowMs, scopeChangeCount);
        }

        // The engine provides the name of a new container in the background.
        foreach (var (path, pending) in _pendingByPath.ToList())
        {
            if (names.Resolve(pending.Name, _tree.GetDirectory(path), time.GetElapsedTime(pending.FoundTimestamp)) is { } name)
            {
                Start(path, name);
            }
        }
    }

    private void Scan(long nowMs)
    {
        var cgroups = _tree.Find();
        var paths = cgroups.Select(cgroup => cgroup.Path).ToHashSet(StringComparer.Ordinal);
        foreach (var (path, pending) in _pendingByPath.Where(entry => !paths.Contains(entry.Key)).ToList())
        {
            Start(path, pending.Name.FallbackName);
        }

        foreach (var run in tracker.List().Where(run => run.Kind == ChangeEventKind.Container && !paths.Contains(run.Key)))
        {
            tracker.Stop(run.Key, nowMs, _lastScan is null ? WorkloadTracker.StoppedUnobserved : WorkloadTracker.Stopped);
        }

        foreach (var cgroup in cgroups.Where(cgroup => !_pendingByPath.ContainsKey(cgroup.Path)))
        {
            var startTicks = _processReader.GetStartTicks(_tree.GetDirectory(cgroup.Path));
            if (startTicks == 0)
            {
                continue;
            }

            var startedMs = nowMs - KernelUptime.ReadMs($"{root}/proc") + (startTicks * MillisecondsPerClockTick);
            if (IsNewRun(cgroup.Path, startedMs))
            {
                _pendingByPath[cgroup.Path] = new PendingStart(cgroup.Name, startedMs, time.GetTimestamp(), IsInitial: _lastScan is null);
            }
        }
    }

    /// <summary>A restarted container reuses its path, and is recognized by an oldest process that started after the last scan.</summary>
    private bool IsNewRun(string path, long startedMs) => tracker.Find(path) is not { } run
        || (startedMs > run.StartedMs + StartToleranceMs && startedMs + StartToleranceMs > (_lastScan?.TimeMs ?? tracker.KnownUntilMs));

    private void Start(string path, string name)
    {
        _pendingByPath.Remove(path, out var pending);

        // A pod sandbox has no name.
        if (name.Length > 0)
        {
            var run = new WorkloadRun { Key = path, Kind = ChangeEventKind.Container, Name = name, StartedMs = pending.StartedMs };
            tracker.Start(run, pending.IsInitial);
        }
    }

    private readonly record struct PendingStart(CgroupName Name, long StartedMs, long FoundTimestamp, bool IsInitial);
}
