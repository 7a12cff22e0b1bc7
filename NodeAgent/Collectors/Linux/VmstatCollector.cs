namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects swap, page fault and OOM kill counters from /proc/vmstat. See proc_vmstat(5).</summary>
internal sealed class VmstatCollector(string procPath) : ProcFileCollector($"{procPath}/vmstat")
{
    public static readonly ImmutableArray<MetricDescriptor> Counters =
    [
        MetricDescriptor.Of("system.paging.operations", "{operation}", MetricKind.Counter, 0, ("direction", "in")),
        MetricDescriptor.Of("system.paging.operations", "{operation}", MetricKind.Counter, 0, ("direction", "out")),
        MetricDescriptor.Of("system.paging.faults", "{fault}", MetricKind.Counter, 0, ("type", "major")),
        MetricDescriptor.Of("system.paging.faults", "{fault}", MetricKind.Counter, 0, ("type", "minor")),
        MetricDescriptor.Of("system.linux.memory.oom_kills", "{process}", MetricKind.Counter, 0),
    ];

    public override ImmutableArray<MetricDescriptor> Descriptors => Counters;

    /// <summary>Searches for individual keys because only five of the roughly 200 lines are needed.</summary>
    public override void Parse(ReadOnlySpan<byte> text, Span<long> values)
    {
        var totalFaults = KernelTextReader.FindNumber(text, "\npgfault "u8);
        values[0] = KernelTextReader.FindNumber(text, "\npswpin "u8);
        values[1] = KernelTextReader.FindNumber(text, "\npswpout "u8);
        values[2] = KernelTextReader.FindNumber(text, "\npgmajfault "u8);
        values[3] = totalFaults == MetricValue.Missing || values[2] == MetricValue.Missing ? MetricValue.Missing : totalFaults - values[2];
        values[4] = KernelTextReader.FindNumber(text, "\noom_kill "u8);
    }
}
