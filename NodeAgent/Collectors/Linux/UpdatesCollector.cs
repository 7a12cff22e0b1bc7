using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the number of pending updates, the package index age, and whether a reboot is required. Counting updates takes several seconds,
/// so the result is cached and refreshed when the package database or index changes.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class UpdatesCollector(string root, HelperClient helper, TimeProvider time) : LowFrequencyCollector("updates", 60)
{
    // Intervals are in collector ticks (one per second).
    private const int MinIntervalTicks = 600;
    private const int RetryIntervalTicks = 3600;
    private const int MaxIntervalTicks = 86_400;

    // These files change when packages are installed. rpm updates its database in place, and queries modify only rpmdb.sqlite-shm.
    private static readonly string[] PackageDatabasePaths =
    [
        "/var/lib/dpkg/status", "/lib/apk/db/installed", "/usr/lib/apk/db/installed",
        "/usr/lib/sysimage/rpm/rpmdb.sqlite", "/usr/lib/sysimage/rpm/rpmdb.sqlite-wal",
        "/var/lib/rpm/rpmdb.sqlite", "/var/lib/rpm/rpmdb.sqlite-wal", "/var/lib/rpm/Packages",
    ];

    // These paths change when the package index is refreshed. If there are no new packages, apt modifies only the "partial" directory.
    private static readonly string[] PackageIndexPaths =
    [
        "/var/lib/apt/lists", "/var/lib/apt/lists/partial", "/var/lib/apt/periodic/update-success-stamp", "/var/cache/apk",
    ];

    // Only a change to REPO/repodata indicates an index refresh. The cache root is unreliable: dnf 4 creates a lock file there on every
    // run, and dnf5 does not modify it.
    private static readonly string[] DnfCachePaths = ["/var/cache/dnf", "/var/cache/libdnf5"];

    private CachedHelperQuery<UpdateStatus>? _helperQuery;
    private BackgroundReader<UpdateStatus?>? _directReader;
    private (DateTime, DateTime) _lastWriteTimes;
    private long _lastQueryTick;
    private UpdateStatus? _status;

    /// <summary>Returns true if a newer kernel of the same flavor as the running kernel is installed.</summary>
    public static bool IsNewerKernelInstalled(string running, IEnumerable<string> installed) =>
        installed.Any(release => new KernelRelease(release).IsNewerThan(new KernelRelease(running)));

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        if (IsRebootRequired() is { } isRequired)
        {
            readings.AddGauge("system.reboot.required", "1", 0, isRequired ? 1 : 0);
        }

        if (GetLatestWriteTime(PackageDatabasePaths.Select(p => root + p)) is not { } databaseWriteTime
            || GetLatestWriteTime(PackageIndexPaths.Select(p => root + p).Concat(GetDnfMetadataFiles())) is not { } indexWriteTime)
        {
            return;
        }

        var ageHours = (long)Math.Max(0, Math.Floor((time.GetUtcNow().UtcDateTime - indexWriteTime).TotalHours));
        readings.AddGauge("system.updates.age", "s", 0, ageHours * 3600);
        RefreshUpdateCount(tick, (databaseWriteTime, indexWriteTime));
        if (_status is { } status)
        {
            readings.AddGauge("system.updates.waiting", "{update}", 0, (status.SecurityUpdateCount ?? 0) + status.OtherUpdateCount);
            readings.AddGauge("system.updates.security", "{update}", 0, status.SecurityUpdateCount ?? MetricValue.Missing);
        }
    }

    // Returns null if the running kernel has no modules directory. Either the kernel is not managed by the local package manager, or an
    // upgrade deleted its modules, as on Arch and Alpine.
    private bool? IsRebootRequired()
    {
        if (File.Exists($"{root}/run/reboot-required"))
        {
            return true;
        }

        // A container runs the kernel of its host, so only the file of Debian and Ubuntu can request a reboot.
        if (File.Exists($"{root}/run/systemd/container"))
        {
            return Directory.Exists($"{root}/var/lib/dpkg") ? false : null;
        }

        var running = KernelFile.ReadTextOrNull($"{root}/proc/sys/kernel/osrelease");
        if (running is not null && IsNewerKernelInstalled(running, GetInstalledKernels()))
        {
            return true;
        }

        return running is not null && Directory.Exists($"{root}/lib/modules/{running}") ? false : null;
    }

    private void RefreshUpdateCount(long tick, (DateTime, DateTime) writeTimes)
    {
        var interval = writeTimes != _lastWriteTimes ? MinIntervalTicks : Errors.Count > 0 ? RetryIntervalTicks : MaxIntervalTicks;
        if (_helperQuery is null || tick - _lastQueryTick >= interval)
        {
            _helperQuery = new CachedHelperQuery<UpdateStatus>(helper, "updates", UpdateStatus.Parse, intervalTicks: int.MaxValue);
            _directReader = root.Length > 0 || helper.IsAvailable || !File.Exists("/etc/alpine-release") ? null : CreateAlpineReader();
            _lastWriteTimes = writeTimes;
            _lastQueryTick = tick;
        }

        var response = _helperQuery.GetLatest(tick);
        IsResponsePending = response is null;
        if (response is not null)
        {
            SetError(response.Value.Error);
        }

        _status = (response is { Items: [var status] } ? status : _directReader?.GetLatest(tick)) ?? _status;
    }

    // Runs apk directly from the agent, which is possible because apk requires no privileges and uses little memory. Alpine does not have
    // systemd to start the helper.
    private static BackgroundReader<UpdateStatus?> CreateAlpineReader() => new(
        "apk",
        () => CountPendingUpdatesTask.CountAsync("", CancellationToken.None).GetAwaiter().GetResult(),
        intervalTicks: int.MaxValue,
        maxAgeTicks: int.MaxValue);

    // Header packages also create a directory under /lib/modules, but without modules.dep.
    private IEnumerable<string> GetInstalledKernels() => Sysfs.GetDirectories($"{root}/lib/modules", "*")
        .Where(m => File.Exists($"{m}/modules.dep"))
        .Select(m => Path.GetFileName(m));

    private List<string> GetDnfMetadataFiles()
    {
        var files = new List<string>();
        foreach (var repodata in DnfCachePaths.SelectMany(cache => Sysfs.GetDirectories(root + cache, "*"))
            .Select(repo => $"{repo}/repodata"))
        {
            try
            {
                files.AddRange(Directory.Exists(repodata) ? Directory.GetFiles(repodata) : []);
            }
            catch (Exception e) when (e is DirectoryNotFoundException or UnauthorizedAccessException)
            {
                // The directory cannot be read because dnf is replacing it or created it with a restrictive umask. Its timestamp still
                // reflects the last download.
                files.Add(repodata);
            }
        }

        return files;
    }

    private static DateTime? GetLatestWriteTime(IEnumerable<string> paths) =>
        paths.Where(Path.Exists).Select(p => (DateTime?)File.GetLastWriteTimeUtc(p)).Max();
}
