namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>A collector that shares its process scan with <see cref="ProgramCollector"/>, which must run after it.</summary>
internal interface IProgramSource
{
    /// <summary>Gets the tick of the last successful scan.</summary>
    long LastReadTick { get; }

    /// <summary>Gets all running programs. The memory of a program can be an upper bound.</summary>
    ReadOnlySpan<ProcessSample> Programs { get; }

    /// <summary>Returns the resident memory of one of the <see cref="Programs"/> in bytes, with shared pages counted once.</summary>
    long MeasureMemory(int index);
}
