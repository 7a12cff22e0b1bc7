using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Guests;

/// <summary>
/// Collects the CPU time of an LXC guest from its root cgroup. The /proc/stat of lxcfs lists the guest's cores, but with cgroup v2 their
/// times include the host and all other guests.
/// </summary>
internal sealed class GuestCpuCollector(string procPath, CgroupTree cgroups) : ICollector
{
    private const int CapacityIntervalTicks = 30;

    private readonly KernelFile _usageFile = new(
        $"{cgroups.GetDirectory("", "cpuacct")}{(cgroups.IsV2 ? "cpu.stat" : "cpuacct.stat")}");

    private readonly long[] _shares = new long[3];
    private (long User, long System)? _previousMicroseconds;
    private double _cores;

    public string Name => "guest-cpu";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } =
        [SystemMetrics.DescribeCpu(null, "user"), SystemMetrics.DescribeCpu(null, "system"), SystemMetrics.DescribeCpu(null, "idle")];

    public void Read(in CollectorTick tick)
    {
        // After a failed read, the previous value is older than one tick.
        var previous = _previousMicroseconds;
        _previousMicroseconds = null;
        if (previous is null || tick.Number % CapacityIntervalTicks == 0)
        {
            _cores = Math.Min(MachineInfoReader.CountCores(KernelFile.ReadAllBytes($"{procPath}/stat")), ReadQuotaCores());
        }

        var current = ReadMicroseconds();
        _previousMicroseconds = current;
        if (previous is not { } baseline)
        {
            Array.Fill(_shares, MetricValue.Missing);
            return;
        }

        var user = current.User - baseline.User;
        var system = current.System - baseline.System;
        var idle = (long)(tick.Elapsed.TotalMicroseconds * _cores) - user - system;
        PermyriadMath.FromDeltas([0, 0, 0], [user, system, idle], _shares);
    }

    public void Write(Span<long> values) => _shares.CopyTo(values);

    public void Dispose() => _usageFile.Dispose();

    private (long User, long System) ReadMicroseconds()
    {
        var text = _usageFile.Read();
        var user = KernelTextReader.FindNumber(text, cgroups.IsV2 ? "user_usec "u8 : "user "u8);
        var system = KernelTextReader.FindNumber(text, cgroups.IsV2 ? "system_usec "u8 : "system "u8);
        if (user == MetricValue.Missing || system == MetricValue.Missing)
        {
            throw new InvalidDataException($"CPU times not found in {_usageFile.Path}");
        }

        // cgroup v1 counts in units of USER_HZ, which is 100.
        return cgroups.IsV2 ? (user, system) : (user * 10_000, system * 10_000);
    }

    /// <summary>Returns infinity if there is no quota, which is written as "max" in cgroup v2 and as -1 in v1.</summary>
    private double ReadQuotaCores()
    {
        var directory = cgroups.GetDirectory("", "cpu");
        var text = cgroups.IsV2
            ? KernelFile.ReadTextOrNull($"{directory}cpu.max")
            : $"{KernelFile.ReadTextOrNull($"{directory}cpu.cfs_quota_us")} {KernelFile.ReadTextOrNull($"{directory}cpu.cfs_period_us")}";
        var fields = new KernelTextReader(Encoding.UTF8.GetBytes(text ?? ""));
        var quota = fields.ReadInt64();
        var period = fields.ReadInt64();
        return quota > 0 && period > 0 ? (double)quota / period : double.PositiveInfinity;
    }
}
