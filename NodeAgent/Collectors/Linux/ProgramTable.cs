using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Groups the scanned processes by program, and measures the memory of only those programs that rank at the top.</summary>
internal sealed class ProgramTable(ProcessScanner scanner, ProgramMemoryReader memoryReader)
{
    private readonly Dictionary<(string Name, string Script), ProgramUsage> _programs = [];
    private readonly List<ProgramUsage> _running = [];
    private readonly List<ProcessSample> _samples = [];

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
                var program = _running[i];
                if (program.NeedsMeasurement(tick))
                {
                    program.SetMemory(memoryReader.Read(program), tick);
                    samples[i] = program.ToSample(tick, interval);
                    hasMeasured = true;
                }
            }
        }
        while (hasMeasured);

        var top = ImmutableArray.CreateBuilder<ProcessSample>(count);
        foreach (var i in indexes[..count])
        {
            var sample = samples[i];
            if (sample.Count == 1)
            {
                // The scanner skips sleeping processes, so one that was swapped out would otherwise remain among the largest.
                ref var process = ref scanner.Processes[_running[i].ProcessIndex];
                process.ResidentPages = scanner.ReadMemoryPages(process).Resident;
                sample = sample with { ResidentBytes = process.ResidentPages * Environment.SystemPageSize };
            }

            top.Add(sample);
        }

        return top.MoveToImmutable();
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
