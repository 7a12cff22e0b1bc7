namespace ClusterMonitor.Client;

internal readonly struct WorkloadsDto(WorkloadList list)
{
    public DateTimeOffset? Time => Json.Time(list.TimeMs);

    /// <summary>Nodes that did not answer.</summary>
    public int Silent => list.Silent;

    public int Total => list.Total;
    public IEnumerable<WorkloadDto> Workloads => list.Workloads.Select(c => new WorkloadDto(c));
}

internal readonly struct WorkloadDto(WorkloadLine line)
{
    public string Node => line.Node;
    public string? Engine => Json.Known(line.Engine);
    public string Name => line.Name;
    public string? Id => Json.Known(line.Id);
    public string? Image => Json.Known(line.Image);
    public string State => line.State;
    public string? Health => Json.Known(line.Health);
    public DateTimeOffset? Started => Json.Time(line.StartedMs);
    public bool Trouble => line.InTrouble;

    /// <summary>Duration of a job's last run, in seconds.</summary>
    public double? Duration => line.DurationMs > 0 ? line.DurationMs / 1000.0 : null;

    /// <summary>A job's next start.</summary>
    public DateTimeOffset? Next => Json.Time(line.NextMs);

    /// <summary>The last line that a failed job printed.</summary>
    public string? Output => Json.Known(line.Output);

    /// <summary>In cores.</summary>
    public double Cpu => line.CpuPermyriad / 10_000.0;

    public double Throttled => line.ThrottledPermyriad / 10_000.0;
    public long? MemoryBytes => Counted(line.MemoryBytes);
    public long? MemoryLimitBytes => Counted(line.MemoryLimitBytes);
    public long? ReadBytesPerS => Counted(line.ReadBytesPerS);
    public long? WriteBytesPerS => Counted(line.WriteBytesPerS);

    private static long? Counted(long value) => value < 0 ? null : value;
}
