using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Client.Dtos;

/// <summary>A line of <c>process list --json</c>.</summary>
/// <param name="isStored">Whether the line is from a past time, for which no disk rates are stored.</param>
internal readonly struct ListedProcessDto(ProcessLine process, bool isStored)
{
    public int Pid => process.Pid;
    public int? ParentPid => process.Parent > 0 ? process.Parent : null;
    public string Name => ProcessSample.FormatName(process.Name, process.Script, process.Count);
    public string? User => Json.NullIfEmpty(process.User);

    /// <summary>Gets the CPU usage, in cores.</summary>
    public double Cpu => process.CpuPermyriad / 10_000.0;
    public long MemoryBytes => process.ResidentBytes;
    public long? ReadBytesPerS => isStored || process.ReadBytesPerS < 0 ? null : process.ReadBytesPerS;
    public long? WriteBytesPerS => isStored || process.WriteBytesPerS < 0 ? null : process.WriteBytesPerS;
    public int? Threads => process.Threads > 0 ? process.Threads : null;
    public DateTimeOffset? Started => Json.ToTimestamp(process.StartedMs);
}
