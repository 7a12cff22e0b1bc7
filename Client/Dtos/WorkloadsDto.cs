namespace ClusterMonitor.Client.Dtos;

internal readonly struct WorkloadsDto(WorkloadList list)
{
    public DateTimeOffset? Time => Json.ToTimestamp(list.TimeMs);

    /// <summary>Gets the number of nodes that did not respond.</summary>
    public int Silent => list.Silent;

    public int Total => list.Total;
    public IEnumerable<WorkloadDto> Workloads => list.Workloads.Select(c => new WorkloadDto(c));
}

internal readonly struct WorkloadDto(WorkloadLine workload)
{
    public string Node => workload.Node;
    public string? Engine => Json.NullIfEmpty(workload.Engine);
    public string Name => workload.Name;
    public string? Id => Json.NullIfEmpty(workload.Id);
    public string? Image => Json.NullIfEmpty(workload.Image);
    public string State => workload.State;
    public string? Health => Json.NullIfEmpty(workload.Health);
    public DateTimeOffset? Started => Json.ToTimestamp(workload.StartedMs);
    public bool Trouble => workload.HasProblem;

    /// <summary>Gets the duration of the job's last run, in seconds.</summary>
    public double? Duration => workload.DurationMs > 0 ? workload.DurationMs / 1000.0 : null;

    /// <summary>Gets the job's next scheduled start time, or null if it is unknown.</summary>
    public DateTimeOffset? Next => Json.ToTimestamp(workload.NextMs);

    /// <summary>Gets the last line of output from a failed job.</summary>
    public string? Output => Json.NullIfEmpty(workload.Output);

    /// <summary>Gets the CPU usage, in cores.</summary>
    public double Cpu => workload.CpuPermyriad / 10_000.0;

    public double Throttled => workload.ThrottledPermyriad / 10_000.0;
    public long? MemoryBytes => NullIfNegative(workload.MemoryBytes);
    public long? MemoryLimitBytes => NullIfNegative(workload.MemoryLimitBytes);
    public long? ReadBytesPerS => NullIfNegative(workload.ReadBytesPerS);
    public long? WriteBytesPerS => NullIfNegative(workload.WriteBytesPerS);
    public long? RxBytesPerS => workload.HasRxBytesPerS ? workload.RxBytesPerS : null;
    public long? TxBytesPerS => workload.HasTxBytesPerS ? workload.TxBytesPerS : null;

    private static long? NullIfNegative(long value) => value < 0 ? null : value;
}
