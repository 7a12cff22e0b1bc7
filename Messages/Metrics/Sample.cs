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

/// <summary>Represents one of the top processes in a sample.</summary>
/// <param name="Pid">The process ID.</param>
/// <param name="Name">The kernel's <c>comm</c> value, at most 15 bytes long. Treat it as untrusted input.</param>
/// <param name="CpuPermyriad">The CPU usage since the previous sample, in units of 1/10000 of a core.</param>
/// <param name="ResidentBytes">The resident set size, in bytes.</param>
/// <param name="Threads">The number of threads.</param>
public readonly record struct ProcessSample(int Pid, string Name, int CpuPermyriad, long ResidentBytes, int Threads)
{
    // Null if empty, so that equality does not depend on whether the property was set.
    private readonly string? _script;

    /// <summary>Gets the script that an interpreter runs, or an empty string. Treat it as untrusted input.</summary>
    public string Script
    {
        get => _script ?? "";
        init => _script = string.IsNullOrEmpty(value) ? null : value;
    }

    /// <summary>Returns the name of a process followed by its script, if any.</summary>
    public static string FormatName(string name, string script) => string.IsNullOrEmpty(script) ? name : $"{name} {script}";
}

/// <summary>Represents the metric values of a node for one second.</summary>
/// <param name="TimeMs">The timestamp in Unix milliseconds, according to the agent's clock.</param>
/// <param name="Values">One value per schema column, or <see cref="MetricValue.Missing"/> if the value was not measured.</param>
/// <param name="Processes">The top five processes by CPU usage and the top three by memory, without duplicates.</param>
/// <param name="Flags">Flags that describe how the sample was collected.</param>
public sealed record Sample(long TimeMs, long[] Values, ImmutableArray<ProcessSample> Processes, SampleFlags Flags = SampleFlags.None);
