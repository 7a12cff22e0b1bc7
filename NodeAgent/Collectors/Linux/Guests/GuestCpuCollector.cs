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

    private readonly KernelFile _pressureFile = new($"{cgroups.GetDirectory("", "unified")}cpu.pressure");
    private readonly long[] _shares = new long[4];
    private (long User, long System, long Stalled)? _previousMicroseconds;
    private double _cores;
    private bool _hasQuota;
    private bool _hasPressure = true;

    public string Name => "guest-cpu";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } =
    [
        SystemMetrics.DescribeCpu(null, "user"),
        SystemMetrics.DescribeCpu(null, "system"),
        SystemMetrics.DescribeCpu(null, "steal"),
        SystemMetrics.DescribeCpu(null, "idle"),
    ];

    public void Read(in CollectorTick tick)
    {
        // After a failed read, the previous value is older than one tick.
        var previous = _previousMicroseconds;
        _previousMicroseconds = null;
        if (previous is null || tick.Number % CapacityIntervalTicks == 0)
        {
            var cores = MachineInfoReader.CountCores(KernelFile.ReadAllBytes($"{procPath}/stat"));
            _cores = Math.Min(cores, ReadQuotaCores());
            _hasQuota = _cores < cores;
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
        var unused = Math.Max(0, (long)(tick.Elapsed.TotalMicroseconds * _cores) - user - system);

        // Proxmox sets its CPU limit on a parent cgroup that the guest cannot see, so throttling is visible only as full CPU pressure.
        var steal = _hasQuota ? 0 : Math.Clamp((long)((current.Stalled - baseline.Stalled) * _cores), 0, unused);
        PermyriadMath.FromDeltas([0, 0, 0, 0], [user, system, steal, unused - steal], _shares);
    }

    public void Write(Span<long> values) => _shares.CopyTo(values);

    public void Dispose()
    {
        _usageFile.Dispose();
        _pressureFile.Dispose();
    }

    private (long User, long System, long Stalled) ReadMicroseconds()
    {
        var text = _usageFile.Read();
        var user = KernelTextReader.FindNumber(text, cgroups.IsV2 ? "user_usec "u8 : "user "u8);
        var system = KernelTextReader.FindNumber(text, cgroups.IsV2 ? "system_usec "u8 : "system "u8);
        if (user == MetricValue.Missing || system == MetricValue.Missing)
        {
            throw new InvalidDataException($"CPU times not found in {_usageFile.Path}");
        }

        // cgroup v1 counts in units of USER_HZ, which is 100.
        var factor = cgroups.IsV2 ? 1 : 10_000;
        return (user * factor, system * factor, ReadStalledMicroseconds());
    }

    /// <summary>Returns 0 if pressure stall information is disabled, or before Linux 5.13.</summary>
    private long ReadStalledMicroseconds()
    {
        if (!_hasPressure)
        {
            return 0;
        }

        try
        {
            Span<long> totals = stackalloc long[2];
            PressureCollector.Parse(_pressureFile.Read(), totals);
            return Math.Max(0, totals[1]);
        }
        catch (IOException)
        {
            _hasPressure = false;
            return 0;
        }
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
