namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>The CPU time of a process that has been counted, in clock ticks.</summary>
internal sealed class CpuAccount
{
    public long OwnTicks { get; set; }

    public long ChildTicks { get; set; }

    /// <summary>Gets or sets the time of exited children that was seen in the previous scan, but has not been counted yet.</summary>
    public long HeldChildTicks { get; set; }

    /// <summary>Gets or sets whether a child is read before the process, and can therefore exit between the two reads.</summary>
    public bool HasEarlierChild { get; set; }

    /// <summary>Gets or sets the time between the last two scans.</summary>
    public long DeltaTicks { get; set; }
}

/// <summary>
/// Counts all CPU time once. The kernel adds the whole time of a process to the ancestor that waits for it, so the part that has already
/// been counted is subtracted there. The rest is the time of processes that were too short to be seen, and the last moments of the others.
/// </summary>
internal sealed class CpuAccountant
{
    /// <summary>Guards against a cycle of parents, which reused PIDs could cause.</summary>
    private const int MaxDepth = 256;

    private readonly List<TrackedProcess> _unmatched = [];
    private readonly List<(TrackedProcess Process, long Ticks)> _exitedTicks = [];

    /// <summary>Gets the time that belongs to exited processes, because their ancestor runs as another user.</summary>
    public IReadOnlyList<(TrackedProcess Process, long Ticks)> ExitedTicks => _exitedTicks;

    /// <summary>Marks the time that a process used before the first scan as counted.</summary>
    public static void SkipPast(TrackedProcess process)
    {
        process.Cpu.OwnTicks = process.Stat.CpuTicks;
        process.Cpu.ChildTicks = process.Stat.ChildCpuTicks;
    }

    /// <param name="exited">The processes that have exited since the previous scan.</param>
    public void Update(ReadOnlySpan<TrackedProcess> running, List<TrackedProcess> exited)
    {
        _exitedTicks.Clear();
        foreach (var process in running)
        {
            if (process.Parent is { } parent && parent.Pid > process.Pid)
            {
                parent.Cpu.HasEarlierChild = true;
            }
        }

        if (_unmatched.Count > 0 || exited.Count > 0)
        {
            MatchExited(exited);
        }

        foreach (var process in running)
        {
            var account = process.Cpu;
            var childTicks = GetUncountedChildTicks(process);
            var counted = account.HasEarlierChild ? Math.Min(childTicks, account.HeldChildTicks) : childTicks;
            account.DeltaTicks = Math.Max(0, process.Stat.CpuTicks - account.OwnTicks) + counted;
            account.OwnTicks = process.Stat.CpuTicks;
            account.ChildTicks += counted;
            account.HeldChildTicks = childTicks - counted;
            account.HasEarlierChild = false;
        }
    }

    public void Reset() => _unmatched.Clear();

    private static long GetCountedTicks(TrackedProcess process) => process.Cpu.OwnTicks + process.Cpu.ChildTicks;

    private static long GetUncountedChildTicks(TrackedProcess process) => Math.Max(0, process.Stat.ChildCpuTicks - process.Cpu.ChildTicks);

    /// <summary>
    /// Finds the closest ancestor that has received the time of a process. That is not the parent if the parent has exited first.
    /// </summary>
    private static TrackedProcess? FindReaper(TrackedProcess process)
    {
        var ticks = GetCountedTicks(process);
        var ancestor = process.Parent;
        for (var depth = 0; ancestor is not null && depth < MaxDepth; depth++)
        {
            if (!ancestor.HasExited && GetUncountedChildTicks(ancestor) >= ticks)
            {
                return ancestor;
            }

            ancestor = ancestor.Parent;
        }

        return null;
    }

    /// <summary>
    /// An ancestor that was read just before the exit shows the time one scan later. It never does if it ignores SIGCHLD, so the match is
    /// tried only twice.
    /// </summary>
    private void MatchExited(List<TrackedProcess> exited)
    {
        var candidates = _unmatched.Concat(exited).OrderByDescending(GetCountedTicks).ToList();
        var retried = _unmatched.ToHashSet();
        _unmatched.Clear();
        Dictionary<TrackedProcess, TrackedProcess> otherUsersChildren = [];
        foreach (var process in candidates)
        {
            if (FindReaper(process) is { } reaper)
            {
                reaper.Cpu.ChildTicks += GetCountedTicks(process);
                if (process.Identity.UserId is { } userId && userId != reaper.Identity.UserId)
                {
                    otherUsersChildren.TryAdd(reaper, process);
                }
            }
            else if (!retried.Contains(process))
            {
                _unmatched.Add(process);
            }
        }

        // Otherwise, the end of each job would count as the time of sshd, sudo or a batch scheduler.
        foreach (var (reaper, child) in otherUsersChildren)
        {
            if (GetUncountedChildTicks(reaper) is > 0 and var ticks && !reaper.Cpu.HasEarlierChild)
            {
                reaper.Cpu.ChildTicks += ticks;
                _exitedTicks.Add((child, ticks));
            }
        }
    }
}
