using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>Combines the scans of an interval into one reading per program.</summary>
internal sealed class ProgramReadings(IProgramSource source)
{
    private readonly Dictionary<ProgramId, double> _cpuSeconds = [];
    private readonly Dictionary<ProgramId, int> _runningIndexes = [];
    private readonly List<ProgramReading> _all = [];
    private double _elapsedSeconds;

    /// <summary>Gets the programs that were running at the end of the interval or used CPU time in it.</summary>
    public IReadOnlyList<ProgramReading> All => _all;

    /// <summary>Gets whether the CPU usage is known, which takes two scans.</summary>
    public bool HasCpuUsage => _elapsedSeconds > 0;

    public void StartInterval()
    {
        _cpuSeconds.Clear();
        _elapsedSeconds = 0;
    }

    public void AddScan(double seconds)
    {
        _elapsedSeconds += seconds;
        foreach (ref readonly var program in source.Programs)
        {
            if (program.Cores > 0)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(_cpuSeconds, program.Id, out _) += seconds * program.Cores;
            }
        }
    }

    public void EndInterval()
    {
        _all.Clear();
        _runningIndexes.Clear();
        var programs = source.Programs;
        for (var i = 0; i < programs.Length; i++)
        {
            if (programs[i].MemoryBytes is not null)
            {
                _runningIndexes[programs[i].Id] = i;
                _all.Add(programs[i] with { Cores = GetCores(programs[i].Id) ?? 0 });
            }
        }

        foreach (var id in _cpuSeconds.Keys)
        {
            if (!_runningIndexes.ContainsKey(id))
            {
                _all.Add(new ProgramReading(id, GetCores(id) ?? 0, MemoryBytes: null));
            }
        }
    }

    /// <summary>Returns the mean CPU usage, or null if it is unknown or the program has not run in the interval.</summary>
    public double? GetCores(ProgramId id) =>
        HasCpuUsage && (_cpuSeconds.TryGetValue(id, out var seconds) || _runningIndexes.ContainsKey(id)) ? seconds / _elapsedSeconds : null;

    /// <summary>Returns null if the program is not running.</summary>
    public ProgramMemory? MeasureMemory(ProgramId id) =>
        _runningIndexes.TryGetValue(id, out var index) ? source.MeasureMemory(index) : null;

    /// <summary>Returns the total usage of running programs, or nulls if there are none.</summary>
    public (double? Cores, ProgramMemory? Memory) Sum(IReadOnlyList<ProgramId> programs)
    {
        if (programs.Count == 0)
        {
            return (null, null);
        }

        var parts = programs.Select(id => source.MeasureMemory(_runningIndexes[id])).ToList();
        var accuracy = parts.Exists(part => part.Accuracy == MemoryAccuracy.Pending)
            ? MemoryAccuracy.Pending
            : parts.Max(part => part.Accuracy);
        return (HasCpuUsage ? programs.Sum(GetCores) : null, new ProgramMemory(parts.Sum(part => part.Bytes), accuracy));
    }
}
