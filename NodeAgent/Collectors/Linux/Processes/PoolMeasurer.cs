using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <param name="DistinctShare">The proportional set size (PSS) divided by the resident size, or null if it could not be read.</param>
/// <param name="IsComplete">Whether the processes that were read have nearly all of the memory.</param>
/// <param name="CostTicks">The extra time until the next measurement, which limits a pool to about 0.05 ms of CPU time per second.</param>
internal readonly record struct PoolMeasurement(double? DistinctShare, bool IsComplete, long CostTicks);

/// <summary>
/// Reads the PSS of pools in the background, because the kernel walks the page tables for it. That of another user's process requires
/// CAP_SYS_PTRACE, and is read by the helper. See proc_pid_smaps(5).
/// </summary>
internal sealed class PoolMeasurer(string procPath, HelperClient helper)
{
    // A walk delays the process's own memory allocations, so a larger pool is extrapolated from some of its processes.
    private const long MaxWalkedPages = 1 << 20;
    private const int MaxWalkedProcesses = 256;

    private const int MaxPoolsPerRequest = 10;
    private const double MinCompleteShare = 0.9;
    private const int TicksPerWalkedProcess = 3;
    private const int WalkedPagesPerTick = 2_000;

    /// <summary>Each request starts a helper process.</summary>
    private const int HelperIntervalTicks = 20;

    private readonly List<ProgramUsage> _waiting = [];
    private List<Pool> _pools = [];
    private Task<(Dictionary<int, long> Sizes, bool UsedHelper)>? _request;
    private long _nextRequestTick;

    /// <summary>Gets a task that completes when the current request has a result.</summary>
    public Task Completion => _request ?? Task.CompletedTask;

    public void Enqueue(ProgramUsage program)
    {
        if (!_waiting.Contains(program))
        {
            _waiting.Add(program);
        }
    }

    /// <summary>Applies the result of the current request, if it has one.</summary>
    public void Finish(long tick)
    {
        if (_request is not { IsCompleted: true } request)
        {
            return;
        }

        _request = null;
        var (sizes, usedHelper) = request.GetAwaiter().GetResult();
        _nextRequestTick = usedHelper ? tick + HelperIntervalTicks : tick;
        foreach (var pool in _pools)
        {
            pool.Memory.EndMeasurement(pool.Evaluate(sizes), tick);
        }
    }

    /// <summary>Starts a request for the waiting programs, unless one is under way.</summary>
    public void Start(long tick)
    {
        if (_waiting.Count == 0 || _request is not null || tick < _nextRequestTick)
        {
            return;
        }

        _pools = [];
        var programs = _waiting.Take(MaxPoolsPerRequest).ToList();
        _waiting.RemoveRange(0, programs.Count);
        foreach (var program in programs)
        {
            if (program.Processes.Count > 1)
            {
                _pools.Add(new Pool(program));
            }
            else
            {
                program.Pool.CancelMeasurement();
            }
        }

        _request = ReadAsync([.. _pools.SelectMany(pool => pool.Sample).Select(process => process.Pid)]);
    }

    private Task<(Dictionary<int, long> Sizes, bool UsedHelper)> ReadAsync(List<int> pids) =>
        Task.Factory.StartNew(() => Read(pids), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Returns the PSS in kibibytes by PID. A process whose size cannot be read is omitted.</summary>
    private (Dictionary<int, long> Sizes, bool UsedHelper) Read(List<int> pids)
    {
        var reads = pids.ConvertAll(pid => new ProcessFileRead($"{procPath}/{pid}/smaps_rollup"));
        using var guard = new ProcessReadGuard();
        guard.Run([.. reads]);
        Dictionary<int, long> sizes = [];
        List<string> denied = [];
        foreach (var (pid, read) in pids.Zip(reads).Where(pair => pair.Second.IsComplete))
        {
            if (ReadProcessMemoryTask.ParseSize(Encoding.UTF8.GetString(read.Content ?? [])) is { } size)
            {
                sizes[pid] = size;
            }
            else if (Directory.Exists($"{procPath}/{pid}"))
            {
                denied.Add($"{pid}");
            }
        }

        if (denied.Count == 0 || !helper.IsAvailable)
        {
            return (sizes, false);
        }

        try
        {
            foreach (var line in helper.RequestAsync(ReadProcessMemoryTask.Name, denied).GetAwaiter().GetResult())
            {
                var (pid, size) = ReadProcessMemoryTask.ParseLine(line);
                sizes[pid] = size;
            }
        }
        catch (IOException)
        {
            // The helper logs why it has refused or failed, and the memory of these pools is marked as an estimate.
        }

        return (sizes, true);
    }

    private sealed class Pool
    {
        private readonly long _residentPages;

        public Pool(ProgramUsage program)
        {
            Memory = program.Pool;
            _residentPages = PoolMemory.SumResidentPages(program.Processes);
            var stride = Math.Max(1 + ((_residentPages - 1) / MaxWalkedPages), 1 + ((program.Processes.Count - 1) / MaxWalkedProcesses));
            long walkedPages = 0;

            // The first process is usually the parent, which is not typical of the workers.
            foreach (var process in program.Processes.Where(process => process.ResidentPages > 0).Where((_, i) => (i + 1) % stride == 0))
            {
                if (walkedPages + process.ResidentPages <= MaxWalkedPages)
                {
                    walkedPages += process.ResidentPages;
                    Sample.Add((process.Pid, process.ResidentPages));
                }
            }

            // A sample that omits the largest processes would not represent the program.
            if (walkedPages * stride * 2 < _residentPages)
            {
                Sample.Clear();
            }
        }

        public PoolMemory Memory { get; }

        public List<(int Pid, long ResidentPages)> Sample { get; } = [];

        /// <summary>The PSS of a process already accounts for the pages that it shares with those that were not read.</summary>
        public PoolMeasurement Evaluate(Dictionary<int, long> sizes)
        {
            var read = Sample.FindAll(process => sizes.ContainsKey(process.Pid));
            var pages = read.Sum(process => process.ResidentPages);
            var costTicks = (read.Count * TicksPerWalkedProcess) + (pages / WalkedPagesPerTick);
            if (pages == 0 || 2 * pages < Sample.Sum(process => process.ResidentPages))
            {
                return new PoolMeasurement(null, IsComplete: false, costTicks);
            }

            var share = read.Sum(process => sizes[process.Pid]) * 1024.0 / (pages * Environment.SystemPageSize);
            return new PoolMeasurement(Math.Min(1, share), pages >= MinCompleteShare * _residentPages, costTicks);
        }
    }
}
