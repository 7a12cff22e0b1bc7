namespace ClusterMonitor.Messages.Metrics;

/// <summary>Flags that describe how a sample was collected.</summary>
[Flags]
public enum SampleFlags : byte
{
    /// <summary>No flags are set.</summary>
    None = 0,

    /// <summary>The sample was collected more than 100 ms after its scheduled time.</summary>
    Late = 1,

    /// <summary>
    /// The sample is a 10-second average. The outbox produces these samples by downsampling its oldest data when it is full.
    /// </summary>
    Thinned = 2,
}

/// <summary>Represents one of the top programs in a sample, summed over its processes.</summary>
/// <param name="Pid">The process ID. It has no meaning if there are several processes.</param>
/// <param name="Name">The name of the executable or interpreter. Treat it as untrusted input.</param>
/// <param name="CpuPermyriad">The CPU usage since the previous sample, in units of 1/10000 of a core.</param>
/// <param name="ResidentBytes">The resident memory in bytes. Pages that the processes share count once.</param>
/// <param name="Threads">The number of threads.</param>
public readonly record struct ProcessSample(int Pid, string Name, int CpuPermyriad, long ResidentBytes, int Threads)
{
    // Null if empty, so that equality does not depend on whether the property was set.
    private readonly string? _script;
    private readonly string? _user;

    // Excludes the first process, so that the default count is 1.
    private readonly int _additionalCount;

    /// <summary>Gets the script that an interpreter runs, or an empty string. Treat it as untrusted input.</summary>
    public string Script
    {
        get => _script ?? "";
        init => _script = string.IsNullOrEmpty(value) ? null : value;
    }

    /// <summary>
    /// Gets the account of the processes, <see cref="UserMetrics.SystemAccounts"/> if there are several, or an empty string if it is
    /// unknown. Treat it as untrusted input.
    /// </summary>
    public string User
    {
        get => _user ?? "";
        init => _user = string.IsNullOrEmpty(value) ? null : value;
    }

    /// <summary>Gets whether the memory is an estimate, because the pages that the processes share could not be measured.</summary>
    public bool IsMemoryEstimated { get; init; }

    /// <summary>Gets the number of processes, which is at least 1.</summary>
    public int Count
    {
        get => _additionalCount + 1;
        init => _additionalCount = Math.Max(1, value) - 1;
    }

    /// <summary>Converts a message to a sample.</summary>
    public static ProcessSample FromProto(ProcessEntry entry) =>
        new(entry.Pid, entry.Name, entry.CpuPermyriad, entry.ResidentBytes, entry.Threads)
        {
            Script = entry.Script,
            Count = entry.Count,
            User = entry.User,
            IsMemoryEstimated = entry.IsMemoryEstimated,
        };

    /// <summary>Determines whether another sample has the same name, script and user.</summary>
    public bool IsSameProgram(in ProcessSample other) => Name == other.Name && Script == other.Script && User == other.User;

    /// <summary>Converts the sample to a message.</summary>
    public ProcessEntry ToProto() => new()
    {
        Pid = Pid,
        Name = Name,
        Script = Script,
        Count = Count > 1 ? Count : 0,
        User = User,
        CpuPermyriad = CpuPermyriad,
        ResidentBytes = ResidentBytes,
        IsMemoryEstimated = IsMemoryEstimated,
        Threads = Threads,
    };

    /// <summary>Returns the name of a process followed by its script, if any.</summary>
    public static string FormatName(string name, string script) => string.IsNullOrEmpty(script) ? name : $"{name} {script}";

    /// <summary>Returns the name and script of a program, followed by the number of processes if there are several.</summary>
    public static string FormatName(string name, string script, int count) =>
        count > 1 ? FormattableString.Invariant($"{FormatName(name, script)} ×{count}") : FormatName(name, script);
}

/// <summary>Represents the metric values of a node for one second.</summary>
/// <param name="TimeMs">The timestamp in Unix milliseconds, according to the agent's clock.</param>
/// <param name="Values">One value per schema column, or <see cref="MetricValue.Missing"/> if the value was not measured.</param>
/// <param name="Processes">The top three programs by memory and the top five of the others by CPU usage.</param>
/// <param name="Flags">Flags that describe how the sample was collected.</param>
public sealed record Sample(long TimeMs, long[] Values, ImmutableArray<ProcessSample> Processes, SampleFlags Flags = SampleFlags.None);
