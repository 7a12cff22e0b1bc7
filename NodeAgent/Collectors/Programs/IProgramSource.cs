namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>The attributes of the series of a program.</summary>
/// <param name="User">
/// The person who runs the program, an empty string for system accounts, or <see cref="UserMetrics.OtherPeople"/> while the name of the
/// person is being looked up.
/// </param>
internal readonly record struct ProgramId(string Name, string User = "");

/// <param name="Cores">The mean CPU usage since the previous reading.</param>
/// <param name="MemoryBytes">The memory, which can be an upper bound, or null if the program has exited since the previous reading.</param>
internal readonly record struct ProgramReading(ProgramId Id, double Cores, long? MemoryBytes)
{
    /// <summary>Gets whether the name can still change, in which case the program must not get a series.</summary>
    public bool IsNamePending { get; init; }
}

internal enum MemoryAccuracy
{
    Measured,

    /// <summary>The value is an estimate, and the first measurement is under way.</summary>
    Pending,

    /// <summary>The memory that the processes share cannot be measured.</summary>
    Estimated,
}

/// <param name="Bytes">The resident memory, with shared pages counted once.</param>
internal readonly record struct ProgramMemory(long Bytes, MemoryAccuracy Accuracy = MemoryAccuracy.Measured);

/// <summary>A collector that shares its process scan with <see cref="ProgramCollector"/>, which must run after it.</summary>
internal interface IProgramSource
{
    /// <summary>Gets the tick of the last successful scan.</summary>
    long LastReadTick { get; }

    /// <summary>Gets all programs, with distinct IDs.</summary>
    ReadOnlySpan<ProgramReading> Programs { get; }

    /// <summary>Gets the running programs that had another name before version 0.8.0.</summary>
    IEnumerable<(string Former, string Current)> RenamedPrograms => [];

    /// <summary>Gets why the processes of other users are missing, or null if they are not.</summary>
    string? HiddenReason => null;

    /// <summary>Returns the memory of one of the running <see cref="Programs"/>.</summary>
    ProgramMemory MeasureMemory(int index);
}
