using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Client.Dtos;

/// <summary>A line of <c>process list --json</c>.</summary>
/// <param name="isStored">Whether the line is from a past time, for which no disk rates are stored.</param>
internal readonly struct ListedProcessDto(string node, ProcessLine process, bool isStored)
{
    public string Node => node;
    public int? Pid => ProcessFormatter.GetPid(process.Pid, process.Count);
    public int? ParentPid => process.Parent > 0 ? process.Parent : null;
    public string Name => ProcessSample.FormatName(process.Name, process.Script, process.Count);

    /// <summary>Gets the number of processes that the values are summed over.</summary>
    public int Count => Math.Max(1, process.Count);
    public string? User => Json.NullIfEmpty(process.User);

    /// <summary>Gets the CPU usage, in cores.</summary>
    public double Cpu => process.CpuPermyriad / 10_000.0;
    public long MemoryBytes => process.ResidentBytes;
    public bool MemoryEstimated => process.IsMemoryEstimated;
    public long? ReadBytesPerS => isStored || process.ReadBytesPerS < 0 ? null : process.ReadBytesPerS;
    public long? WriteBytesPerS => isStored || process.WriteBytesPerS < 0 ? null : process.WriteBytesPerS;
    public int? Threads => process.Threads > 0 ? process.Threads : null;
    public DateTimeOffset? Started => Json.ToTimestamp(process.StartedMs);
    public string ExplorerMetric => ProcessFormatter.GetExplorerMetric(process.Name, process.Script, process.User, process.IsPerson);
}
