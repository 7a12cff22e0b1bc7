using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Updates that wait, the age of their lists, and whether a newer kernel waits for a restart. They are counted again when
/// something was installed or the lists were renewed: that costs seconds.
/// </summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
internal sealed class UpdatesCollector(string root, HelperClient helper, TimeProvider time) : LowFrequencyCollector("updates", 60)
{
    // In ticks, which are seconds.
    private const int MinInterval = 600;
    private const int RetryInterval = 3600;
    private const int MaxInterval = 86_400;

    // Files that change when packages are installed. rpm writes its database in place, and queries touch only rpmdb.sqlite-shm.
    private static readonly string[] Installed =
    [
        "/var/lib/dpkg/status", "/lib/apk/db/installed", "/usr/lib/apk/db/installed",
        "/usr/lib/sysimage/rpm/rpmdb.sqlite", "/usr/lib/sysimage/rpm/rpmdb.sqlite-wal",
        "/var/lib/rpm/rpmdb.sqlite", "/var/lib/rpm/rpmdb.sqlite-wal", "/var/lib/rpm/Packages",
    ];

    // The same for the lists. Debian's are renewed without a change when nothing is new; then only the folder partial changes.
    private static readonly string[] Lists =
    [
        "/var/lib/apt/lists", "/var/lib/apt/lists/partial", "/var/lib/apt/periodic/update-success-stamp", "/var/cache/apk",
    ];

    // Only REPO/repodata below these shows a refresh: dnf 4 creates a lock file in the top folder on every run, and dnf5 leaves it alone.
    private static readonly string[] DnfCaches = ["/var/cache/dnf", "/var/cache/libdnf5"];

    private HelperReading<UpdateStatus>? _reading;
    private BackgroundRead<UpdateStatus?>? _withoutHelper;
    private (DateTime, DateTime) _counted;
    private long _countedAt;
    private UpdateStatus? _facts;

    /// <summary>Whether a newer kernel of the running flavor is installed.</summary>
    public static bool IsNewerInstalled(string running, IEnumerable<string> installed) =>
        installed.Any(release => new KernelRelease(release).IsNewerThan(new KernelRelease(running)));

    protected override void Look(Readings into, long tick, TimeSpan elapsed)
    {
        if (File.Exists($"{root}/run/systemd/container"))
        {
            return; // its kernel is another machine's, and its packages come with its image
        }

        if (IsRebootRequired() is { } isRequired)
        {
            into.Gauge("system.reboot.required", "1", 0, isRequired ? 1 : 0);
        }

        if (Newest(Installed.Select(p => root + p)) is not { } installed
            || Newest(Lists.Select(p => root + p).Concat(DnfMetadata())) is not { } lists)
        {
            return;
        }

        var hours = (long)Math.Max(0, Math.Floor((time.GetUtcNow().UtcDateTime - lists).TotalHours));
        into.Gauge("system.updates.age", "s", 0, hours * 3600);
        Count(tick, (installed, lists));
        if (_facts is { } facts)
        {
            into.Gauge("system.updates.waiting", "{update}", 0, (facts.Security ?? 0) + facts.Other);
            into.Gauge("system.updates.security", "{update}", 0, facts.Security ?? MetricValue.Missing);
        }
    }

    // Null: the kernel does not come from this machine's packages. Arch and Alpine delete the running kernel's modules on an upgrade.
    private bool? IsRebootRequired()
    {
        var running = KernelFile.TextOf($"{root}/proc/sys/kernel/osrelease");
        if (File.Exists($"{root}/run/reboot-required") || (running is not null && IsNewerInstalled(running, Kernels())))
        {
            return true;
        }

        return running is not null && Directory.Exists($"{root}/lib/modules/{running}") ? false : null;
    }

    private void Count(long tick, (DateTime, DateTime) changed)
    {
        var interval = changed != _counted ? MinInterval : Faults.Count > 0 ? RetryInterval : MaxInterval;
        if (_reading is null || tick - _countedAt >= interval)
        {
            _reading = new HelperReading<UpdateStatus>(helper, "updates", UpdateStatus.Parse, askEvery: int.MaxValue);
            _withoutHelper = root.Length > 0 || helper.IsThere || !File.Exists("/etc/alpine-release") ? null : OfAlpine();
            _counted = changed;
            _countedAt = tick;
        }

        var answer = _reading.Newest(tick);
        IsAnswerPending = answer is null;
        if (answer is not null)
        {
            Report(answer.Value.Fault);
        }

        _facts = (answer is { Facts: [var facts] } ? facts : _withoutHelper?.Newest(tick)) ?? _facts;
    }

    // It has no systemd, which starts the helper, and its package manager needs no rights and little memory.
    private static BackgroundRead<UpdateStatus?> OfAlpine() => new(
        "apk",
        () => UpdatesTask.CountAsync("", CancellationToken.None).GetAwaiter().GetResult(),
        readEvery: int.MaxValue,
        goodFor: int.MaxValue);

    // Packages of headers make a folder too, without this file.
    private IEnumerable<string> Kernels() => SysFolder.Folders($"{root}/lib/modules", "*")
        .Where(m => File.Exists($"{m}/modules.dep"))
        .Select(m => Path.GetFileName(m));

    private List<string> DnfMetadata()
    {
        var files = new List<string>();
        foreach (var repodata in DnfCaches.SelectMany(cache => SysFolder.Folders(root + cache, "*")).Select(repo => $"{repo}/repodata"))
        {
            try
            {
                files.AddRange(Directory.Exists(repodata) ? Directory.GetFiles(repodata) : []);
            }
            catch (Exception e) when (e is DirectoryNotFoundException or UnauthorizedAccessException)
            {
                // dnf is replacing the folder, or created it under a strict umask. Its own time still shows the last download.
                files.Add(repodata);
            }
        }

        return files;
    }

    private static DateTime? Newest(IEnumerable<string> paths) =>
        paths.Where(Path.Exists).Select(p => (DateTime?)File.GetLastWriteTimeUtc(p)).Max();
}
