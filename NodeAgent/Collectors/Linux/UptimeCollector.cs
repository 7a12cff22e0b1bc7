namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects the system uptime from /proc/uptime. See proc_uptime(5).</summary>
internal sealed class UptimeCollector(string procPath) : ProcFileCollector($"{procPath}/uptime")
{
    public override ImmutableArray<MetricDescriptor> Descriptors { get; } = [SystemMetrics.Uptime];

    /// <summary>Parses a line such as "987.14 1805.04", which contains the uptime and the total idle time in seconds.</summary>
    public override void Parse(ReadOnlySpan<byte> text, Span<long> values) => values[0] = new KernelTextReader(text).ReadFixedPoint(2);
}
