using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>Groups the scanned processes by program and owner, and measures the memory of only those that are reported.</summary>
internal sealed class ProgramTable(ProcessSources sources)
{
    private readonly PoolEstimator _estimator = new(sources.ProcPath, sources.Cgroups);
    private readonly PoolMeasurer _measurer = new(sources.ProcPath, sources.Helper);
    private readonly Dictionary<ProgramId, ProgramUsage> _programs = [];
    private readonly List<ProgramUsage> _active = [];
    private readonly List<ProgramReading> _readings = [];
    private TimeSpan _interval;

    /// <summary>Gets all programs as of the last update.</summary>
    public ReadOnlySpan<ProgramReading> Readings => CollectionsMarshal.AsSpan(_readings);

    /// <inheritdoc cref="PoolMeasurer.Completion"/>
    public Task MeasurementCompletion => _measurer.Completion;

    /// <param name="interval">The time between the last two scans.</param>
    public void Update(ProcessScanner scanner, long tick, TimeSpan interval)
    {
        _interval = interval;
        _measurer.Finish(tick);
        foreach (var program in _active)
        {
            program.Reset();
        }

        foreach (var process in scanner.Exited)
        {
            process.Program?.HasCompletedRun = true;
        }

        foreach (var process in scanner.Processes)
        {
            var account = sources.Users.Get(process.Identity);
            var program = GetProgram(process, account);
            program.AddCpuTime(process.Cpu.DeltaTicks);
            if (!process.Stat.IsExiting)
            {
                program.Add(process, account);
            }
        }

        for (var i = 0; i < scanner.ExitedTicks.Count; i++)
        {
            var (process, ticks) = scanner.ExitedTicks[i];
            process.Program = null;
            GetProgram(process, sources.Users.Get(process.Identity)).AddCpuTime(ticks);
        }

        _active.Clear();
        _readings.Clear();
        foreach (var program in _programs.Values)
        {
            if (program.IsActive)
            {
                _active.Add(program);
                _readings.Add(program.ToReading(interval));
            }
            else if (program.Pool.IsExpired(tick))
            {
                // A pool is kept until its measurement expires, so that a recurring one is not measured again.
                _programs.Remove(program.Id);
            }
        }
    }

    public ImmutableArray<ProcessSample> GetTop(long tick)
    {
        Span<int> indexes = stackalloc int[ProgramRanking.MaxCount];
        int count;
        bool hasEstimated;

        // An estimate lowers the memory of a program, which can move another program to the top.
        do
        {
            count = ProgramRanking.SelectTop(Readings, indexes);
            hasEstimated = false;
            foreach (var i in indexes[..count])
            {
                hasEstimated |= BeginMeasurement(i, tick);
            }
        }
        while (hasEstimated);

        var top = new ProcessSample[count];
        for (var place = 0; place < count; place++)
        {
            MeasureMemory(indexes[place], tick);
            top[place] = _active[indexes[place]].ToSample(_interval);
        }

        _measurer.Start(tick);
        return ImmutableCollectionsMarshal.AsImmutableArray(top);
    }

    /// <summary>Returns the memory of one of the <see cref="Readings"/>.</summary>
    public ProgramMemory MeasureMemory(int index, long tick)
    {
        // The scanner skips sleeping processes, so one that was swapped out would otherwise remain among the largest.
        if (_active[index].Processes is [var process])
        {
            PoolEstimator.RefreshResidentPages(process);
        }

        BeginMeasurement(index, tick);
        return _active[index].GetMemory();
    }

    /// <summary>Returns false if the last measurement is still valid.</summary>
    private bool BeginMeasurement(int index, long tick)
    {
        var program = _active[index];
        if (!program.Pool.NeedsMeasurement(program.Processes, tick))
        {
            return false;
        }

        var distinctPages = _estimator.EstimateDistinctPages(program.Processes);
        var residentPages = PoolMemory.SumResidentPages(program.Processes);
        program.Pool.BeginMeasurement(residentPages, (double)distinctPages / Math.Max(1, residentPages), tick);
        _measurer.Enqueue(program);
        _readings[index] = program.ToReading(_interval);
        return true;
    }

    private ProgramUsage GetProgram(TrackedProcess process, Account account)
    {
        var id = new ProgramId(process.Name.Text, account.Owner);
        if (process.Program?.Id != id)
        {
            ref var program = ref CollectionsMarshal.GetValueRefOrAddDefault(_programs, id, out _);
            process.Program = program ??= new ProgramUsage(id, process.Name);
        }

        return process.Program!;
    }
}
