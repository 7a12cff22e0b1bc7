using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Processes;
using ClusterMonitor.NodeAgent.Collectors.Programs;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Names the programs and users of recent OOM kills, from the kernel log and the process scan. This class is not thread-safe.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class OomVictimTracker(string root, ProcessSources sources, ProcessScanner scanner)
{
    private const int MaxDelaySeconds = 5;
    private const int RetentionSeconds = 600;
    private const int MaxVictims = 50;

    private readonly List<Victim> _victims = [];
    private readonly Dictionary<int, TrackedProcess> _exited = [];
    private (Task<List<OomKillRecord>> Task, long Total)? _lookup;
    private long _delayedSince;
    private long? _knownCount;
    private long _lastSequence = -1;

    /// <summary>Gets whether new kills must not be reported yet, so that the first notification can name their victims.</summary>
    public bool IsDelayingKills { get; private set; }

    /// <summary>Gets a number that changes whenever the victims do.</summary>
    public int Version { get; private set; }

    /// <summary>Gets a task that completes when the current lookup has a result.</summary>
    public Task Completion => _lookup?.Task ?? Task.CompletedTask;

    /// <param name="total">The <c>oom_kill</c> counter in /proc/vmstat.</param>
    /// <param name="now">Seconds since the agent started.</param>
    public void Update(long total, long now)
    {
        if (total == MetricValue.Missing)
        {
            return;
        }

        _knownCount ??= total;
        if (_victims is [var oldest, ..] && now - oldest.Time > RetentionSeconds)
        {
            Forget(1);
        }

        if (_lookup is null && total <= _knownCount)
        {
            _exited.Clear();
            IsDelayingKills = false;
            return;
        }

        foreach (var process in scanner.Exited)
        {
            _exited[process.Pid] = process;
        }

        if (_lookup is { Task.IsCompleted: true } finished)
        {
            AddVictims(finished.Task.GetAwaiter().GetResult(), finished.Total, now);
            _lookup = null;
        }

        if (_lookup is null && total > _knownCount)
        {
            var knownCount = _knownCount.Value;
            _lookup = (Task.Run(() => ReadKillsAsync(knownCount)), total);
            if (!IsDelayingKills)
            {
                _delayedSince = now;
            }
        }

        IsDelayingKills = _lookup is not null && now - _delayedSince < MaxDelaySeconds;
        if (_lookup is not null && !IsDelayingKills)
        {
            // Kills are now reported whose victims are unknown.
            Forget(_victims.Count);
        }
    }

    /// <summary>Returns the victim of the last kill, such as "python3 train.py (user ann)", or null if it is unknown.</summary>
    /// <param name="isAtLimit">The cause of the kill, or null for any cause.</param>
    /// <param name="workload">The name of a cgroup or the ID of a container that contained the victim, or null for any.</param>
    public string? Find(bool? isAtLimit, string? workload = null)
    {
        foreach (var victim in Enumerable.Reverse(_victims).Where(victim => isAtLimit is null || victim.IsAtLimit == isAtLimit))
        {
            if (workload is null || victim.Workloads.Contains(workload))
            {
                return victim.Text;
            }

            if (victim.Workloads.Count == 0)
            {
                return null; // The victim may have belonged to this workload.
            }
        }

        return null;
    }

    /// <summary>Returns the path of a cgroup and those of its ancestors, without leading slashes.</summary>
    private static List<string> GetPaths(string cgroup)
    {
        var names = cgroup.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return [.. names.Select((_, index) => string.Join('/', names[..(index + 1)]))];
    }

    private async Task<List<OomKillRecord>> ReadKillsAsync(long knownCount)
    {
        try
        {
            if (!sources.Helper.IsAvailable)
            {
                return ReadOomKillsTask.Read(root, knownCount);
            }

            var lines = await sources.Helper.RequestAsync(ReadOomKillsTask.Name, $"{knownCount}").ConfigureAwait(false);
            return [.. lines.Select(ReadOomKillsTask.ParseLine)];
        }
        catch (IOException)
        {
            // An unprivileged agent may not read the log, and the helper logs why it has refused or failed. The alert names no victim.
            return [];
        }
    }

    /// <param name="total">The counter at the start of the lookup. The log can contain later kills.</param>
    private void AddVictims(List<OomKillRecord> kills, long total, long now)
    {
        var newCount = Math.Max(total, kills.LastOrDefault()?.Number ?? 0);
        kills.RemoveAll(kill => kill.Sequence <= _lastSequence);
        if (kills.Count < newCount - _knownCount)
        {
            // A kill without a record could otherwise be reported with an earlier victim.
            Forget(_victims.Count);
        }

        foreach (var kill in kills)
        {
            _victims.Add(CreateVictim(kill, now));
            _lastSequence = kill.Sequence;
            Version++;
        }

        Forget(_victims.Count - MaxVictims);
        _knownCount = newCount;
    }

    private Victim CreateVictim(OomKillRecord kill, long now)
    {
        var paths = GetPaths(kill.Cgroup);
        var owners = paths.Select(path => CgroupName.FromPath(path)).OfType<CgroupName>().ToList();
        var process = FindProcess(kill);
        var identity = process?.Identity ?? new ProcessIdentity(new ProgramName(kill.Name))
        {
            UserId = kill.UserId,
            IsContainerAccount = owners.Exists(owner => owner.Kind is not (CgroupKind.Unit or CgroupKind.VirtualMachine)),
        };
        var program = ProgramMetrics.GetProgramName(process?.Name.Text ?? NameSanitizer.Sanitize(kill.Name));
        var text = sources.Users.Get(identity).Name is { Length: > 0 } user ? $"{program} (user {user})" : program;
        HashSet<string> workloads = [.. paths.Select(path => Path.GetFileName(path)), .. owners.Select(owner => owner.Id)];
        return new Victim(text, kill.IsAtLimit, workloads, now);
    }

    /// <summary>Compares the name too, because a process can start another program between two scans.</summary>
    private TrackedProcess? FindProcess(OomKillRecord kill)
    {
        var process = _exited.GetValueOrDefault(kill.Pid) ?? Array.Find(scanner.Processes.ToArray(), other => other.Pid == kill.Pid);
        return process?.Stat.Name.ToString() == kill.Name && process.Identity.UserId is not null ? process : null;
    }

    private void Forget(int count)
    {
        if (count > 0)
        {
            _victims.RemoveRange(0, count);
            Version++;
        }
    }

    private sealed record Victim(string Text, bool IsAtLimit, HashSet<string> Workloads, long Time);
}
