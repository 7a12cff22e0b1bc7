namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects load averages and the thread count from /proc/loadavg. See proc_loadavg(5).</summary>
internal sealed class LoadavgCollector(string procPath) : ProcFileCollector($"{procPath}/loadavg")
{
    public override ImmutableArray<MetricDescriptor> Descriptors { get; } =
    [
        MetricDescriptor.Of("system.cpu.load_average.1m", "{thread}", MetricKind.Gauge, -2),
        MetricDescriptor.Of("system.cpu.load_average.5m", "{thread}", MetricKind.Gauge, -2),
        MetricDescriptor.Of("system.cpu.load_average.15m", "{thread}", MetricKind.Gauge, -2),
        MetricDescriptor.Of("system.linux.threads", "{thread}", MetricKind.Gauge, 0),
    ];

    /// <summary>
    /// Parses a line such as "0.08 0.25 0.18 1/99 8508", which contains the load averages, runnable/total threads and the most recent PID.
    /// </summary>
    public override void Parse(ReadOnlySpan<byte> text, Span<long> values)
    {
        var reader = new KernelTextReader(text);
        values[0] = reader.ReadFixedPoint(2);
        values[1] = reader.ReadFixedPoint(2);
        values[2] = reader.ReadFixedPoint(2);
        values[3] = reader.TryReadTo((byte)'/', out _) ? reader.ReadInt64() : MetricValue.Missing;
    }
}
