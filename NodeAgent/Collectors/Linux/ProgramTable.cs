using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Groups the scanned processes by program, and measures the memory of only those that are reported.</summary>
internal sealed class ProgramTable(ProcessScanner scanner, ProgramMemoryReader memoryReader)
{
    private readonly Dictionary<(string Name, string Script), ProgramUsage> _programs = [];
    private readonly List<ProgramUsage> _running = [];
    private readonly List<ProcessSample> _samples = [];

    /// <summary>Gets all programs as of the last call to <see cref="GetTop"/>.</summary>
    public ReadOnlySpan<ProcessSample> Samples => CollectionsMarshal.AsSpan(_samples);

    /// <param name="interval">The time between the last two scans.</param>
    public ImmutableArray<ProcessSample> GetTop(long tick, TimeSpan interval)
    {
        Group(tick, interval);
        var samples = CollectionsMarshal.AsSpan(_samples);
        Span<int> indexes = stackalloc int[ProgramRanking.MaxCount];
        int count;
        bool hasMeasured;

        // A measurement lowers the memory of a program, which can move another program to the top.
        do
        {
            count = ProgramRanking.SelectTop(samples, indexes);
            hasMeasured = false;
            foreach (var i in indexes[..count])
            {
                hasMeasured |= MeasureSharedMemory(i, tick, interval);
            }
        }
        while (hasMeasured);

        var top = ImmutableArray.CreateBuilder<ProcessSample>(count);
        foreach (var i in indexes[..count])
        {
            var bytes = MeasureMemory(i, tick, interval);
            top.Add(samples[i] with { ResidentBytes = bytes });
        }

        return top.MoveToImmutable();
    }

    /// <summary>Returns the resident memory of one of the <see cref="Samples"/> in bytes.</summary>
    public long MeasureMemory(int index, long tick, TimeSpan interval)
    {
        if (_running[index].Count > 1)
        {
            MeasureSharedMemory(index, tick, interval);
            return _samples[index].ResidentBytes;
        }

        // The scanner skips sleeping processes, so one that was swapped out would otherwise remain among the largest.
        ref var process = ref scanner.Processes[_running[index].ProcessIndex];
        process.ResidentPages = scanner.ReadMemoryPages(process).Resident;
        return process.ResidentPages * Environment.SystemPageSize;
    }

    /// <summary>Returns false if the last measurement is still valid.</summary>
    private bool MeasureSharedMemory(int index, long tick, TimeSpan interval)
    {
        var program = _running[index];
        if (!program.NeedsMeasurement(tick))
        {
            return false;
        }

        program.SetMemory(memoryReader.Read(program), tick);
        _samples[index] = program.ToSample(tick, interval);
        return true;
    }

    private void Group(long tick, TimeSpan interval)
    {
        foreach (var program in _running)
        {
            program.Reset();
        }

        var processes = scanner.Processes;
        for (var i = 0; i < processes.Length; i++)
        {
            ref var process = ref processes[i];
            process.Program ??= GetOrAddProgram(process);
            process.Program.Add(process, i);
        }

        _running.Clear();
        _samples.Clear();
        foreach (var program in _programs.Values)
        {
            if (program.IsExpired(tick))
            {
                _programs.Remove(program.Key);
            }
            else if (program.Count > 0)
            {
                _running.Add(program);
                _samples.Add(program.ToSample(tick, interval));
            }
        }
    }

    private ProgramUsage GetOrAddProgram(in ProcessSlot process)
    {
        // Kernel threads have no memory and no command line.
        var name = process.Name.ToString();
        var script = process.ResidentPages > 0 ? scanner.ReadScript(process) : "";
        if (!_programs.TryGetValue((name, script), out var program))
        {
            program = new ProgramUsage(name, script);
            _programs.Add(program.Key, program);
        }

        return program;
    }
}
