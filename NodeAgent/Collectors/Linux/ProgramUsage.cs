namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Sums the processes that have the same name and script.</summary>
internal sealed class ProgramUsage(string name, string script)
{
    private const double MaxGrowthBetweenMeasurements = 1.25;

    private long _residentPages;
    private long _largestPages;
    private long _cpuTicks;
    private long _threads;
    private (long CpuTicks, long Pages) _busiestUsage;
    private int _busiestPid;
    private ProgramMemory _measured;
    private long _nextMeasurementTick;
    private double _nextMeasurementPages;

    public (string Name, string Script) Key => (name, script);

    public int Count { get; private set; }

    /// <summary>Gets the index of one of the processes in the last scan.</summary>
    public int ProcessIndex { get; private set; }

    public void Reset()
    {
        Count = 0;
        _residentPages = 0;
        _largestPages = 0;
        _cpuTicks = 0;
        _threads = 0;
    }

    public void Add(in ProcessSlot process, int index)
    {
        var usage = (process.CpuDelta, process.ResidentPages);
        if (Count == 0 || usage.CompareTo(_busiestUsage) > 0)
        {
            _busiestUsage = usage;
            _busiestPid = process.Pid;
            ProcessIndex = index;
        }

        Count++;
        _residentPages += process.ResidentPages;
        _largestPages = Math.Max(_largestPages, process.ResidentPages);
        _cpuTicks += process.CpuDelta;
        _threads += process.Threads;
    }

    /// <summary>A program without processes is kept until its measurement expires, so that a recurring one is not measured again.</summary>
    public bool IsExpired(long tick) => Count == 0 && tick >= _nextMeasurementTick;

    public bool NeedsMeasurement(long tick) =>
        Count > 1 && (tick >= _nextMeasurementTick || _residentPages > _nextMeasurementPages);

    public void SetMemory(ProgramMemory memory, long tick)
    {
        // The next scan restores the approximate sizes from /proc/PID/stat, which must not count as growth.
        _nextMeasurementPages = Math.Max(_residentPages, memory.ResidentPages) * MaxGrowthBetweenMeasurements;
        _measured = memory;
        _residentPages = memory.ResidentPages;
        _largestPages = memory.LargestPages;
        _nextMeasurementTick = tick + memory.LifetimeTicks;
    }

    /// <summary>The memory is an upper bound if the program needs a measurement.</summary>
    public ProcessSample ToSample(long tick, TimeSpan interval)
    {
        var pages = _residentPages;
        if (Count > 1 && !NeedsMeasurement(tick) && _measured.ResidentPages > 0)
        {
            var distinctShare = (double)_measured.DistinctPages / _measured.ResidentPages;
            pages = Math.Max(_largestPages, (long)Math.Round(_residentPages * distinctShare));
        }

        var cpu = ProcessCollector.ToCpuPermyriad(_cpuTicks, interval);
        return new ProcessSample(_busiestPid, name, cpu, pages * Environment.SystemPageSize, (int)Math.Min(_threads, int.MaxValue))
        {
            Script = script,
            Count = Count,
        };
    }
}
