using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>Sums the processes of a program that belong to one person, or to any system accounts.</summary>
internal sealed class ProgramUsage(ProgramId id, ProgramName name)
{
    private long _cpuTicks;
    private long _threads;
    private string _user = "";

    public ProgramId Id => id;

    public List<TrackedProcess> Processes { get; } = [];

    public PoolMemory Pool { get; } = new();

    /// <summary>Gets or sets whether a process has exited under this name, which is then final even if it lacks a directory.</summary>
    public bool HasCompletedRun { get; set; }

    /// <summary>Gets whether the program has processes, or has used CPU time since the previous scan.</summary>
    public bool IsActive => Processes.Count > 0 || _cpuTicks > 0;

    public void Reset()
    {
        Processes.Clear();
        _cpuTicks = 0;
        _threads = 0;
    }

    public void Add(TrackedProcess process, Account account)
    {
        var user = account.IsPerson ? account.Owner : account.Name;
        _user = Processes.Count == 0 || _user == user ? user : UserMetrics.SystemAccounts;
        Processes.Add(process);
        _threads += process.Stat.Threads;
    }

    public void AddCpuTime(long ticks) => _cpuTicks += ticks;

    /// <summary>The memory of several processes is an upper bound until it has been estimated or measured.</summary>
    public ProgramMemory GetMemory()
    {
        if (Processes is [var process])
        {
            return new ProgramMemory(process.ResidentPages * Environment.SystemPageSize);
        }

        // Kernel threads have no memory.
        var pages = Pool.GetDistinctPages(Processes);
        return new ProgramMemory(pages * Environment.SystemPageSize, pages == 0 ? MemoryAccuracy.Measured : Pool.Accuracy);
    }

    /// <param name="interval">The time between the last two scans.</param>
    public ProgramReading ToReading(TimeSpan interval) =>
        new(id, ProcessCollector.ToCpuPermyriad(_cpuTicks, interval) / 10_000.0, Processes.Count > 0 ? GetMemory().Bytes : null)
        {
            IsNamePending = Processes.Count > 0 && !HasCompletedRun && Processes.TrueForAll(process => process.IsNamePending),
        };

    /// <param name="interval">The time between the last two scans.</param>
    public ProcessSample ToSample(TimeSpan interval)
    {
        var pid = Processes is [var process] ? process.Pid : 0;
        var cpu = ProcessCollector.ToCpuPermyriad(_cpuTicks, interval);
        var memory = GetMemory();
        return new ProcessSample(pid, name.Executable, cpu, memory.Bytes, (int)Math.Min(_threads, int.MaxValue))
        {
            Script = name.Script,
            Count = Processes.Count,
            User = _user,
            IsMemoryEstimated = memory.Accuracy != MemoryAccuracy.Measured || (Processes.Count > 1 && Pool.IsOutdated(Processes)),
        };
    }
}
