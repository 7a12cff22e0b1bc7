using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Guests;

/// <summary>
/// Collects the swap, page fault and OOM kill counters of an LXC guest from its root cgroup, because /proc/vmstat describes the host. See
/// admin-guide/cgroup-v2 in the kernel documentation.
/// </summary>
internal sealed class GuestPagingCollector(CgroupTree cgroups) : ICollector
{
    private const int V1OomIntervalTicks = 5;

    private readonly string _directory = cgroups.GetDirectory("", "memory");
    private readonly KernelFile _statFile = new($"{cgroups.GetDirectory("", "memory")}memory.stat");
    private readonly KernelFile _eventsFile = new($"{cgroups.GetDirectory("", "memory")}memory.events");
    private readonly long[] _values = new long[VmstatCollector.Counters.Length];
    private Dictionary<string, long> _v1KillsByFile = [];
    private long _v1Kills;

    public string Name => "guest-paging";

    public ImmutableArray<MetricDescriptor> Descriptors => VmstatCollector.Counters;

    public void Read(in CollectorTick tick)
    {
        var text = _statFile.Read();
        var faults = FindCounter(text, "\ntotal_pgfault "u8);
        var majorFaults = FindCounter(text, "\ntotal_pgmajfault "u8);
        var swappedIn = FindCounter(text, "\ntotal_pswpin "u8);
        if (swappedIn == MetricValue.Missing)
        {
            // Older kernels have no swap counters per cgroup, but an anonymous page can only be refaulted from swap.
            swappedIn = FindCounter(text, "\ntotal_workingset_refault_anon "u8);
        }

        _values[0] = swappedIn;
        _values[1] = FindCounter(text, "\ntotal_pswpout "u8);
        _values[2] = majorFaults;
        _values[3] = faults == MetricValue.Missing || majorFaults == MetricValue.Missing ? MetricValue.Missing : faults - majorFaults;
        if (cgroups.IsV2)
        {
            _values[4] = KernelTextReader.FindNumber(_eventsFile.Read(), "\noom_kill "u8);
        }
        else if (_v1KillsByFile.Count == 0 || tick.Number % V1OomIntervalTicks == 0)
        {
            _values[4] = CountV1Kills();
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    public void Dispose()
    {
        _statFile.Dispose();
        _eventsFile.Dispose();
    }

    /// <param name="v1Key">The key that includes descendant cgroups. In cgroup v2, it has no "total_" prefix.</param>
    private long FindCounter(ReadOnlySpan<byte> text, ReadOnlySpan<byte> v1Key)
    {
        if (!cgroups.IsV2)
        {
            return KernelTextReader.FindNumber(text, v1Key);
        }

        var name = v1Key["\ntotal_".Length..];
        Span<byte> key = stackalloc byte[1 + name.Length];
        key[0] = (byte)'\n';
        name.CopyTo(key[1..]);
        return KernelTextReader.FindNumber(text, key);
    }

    // cgroup v1 counts a kill only in the cgroup of the victim. Increases are accumulated, because cgroups are removed and recreated.
    private long CountV1Kills()
    {
        var killsByFile = new Dictionary<string, long>(StringComparer.Ordinal);
        var options = new EnumerationOptions { RecurseSubdirectories = true };
        foreach (var path in Directory.EnumerateFiles(_directory, "memory.oom_control", options))
        {
            var text = Encoding.UTF8.GetBytes(KernelFile.ReadTextOrNull(path) ?? "");
            var kills = Math.Max(0, KernelTextReader.FindNumber(text, "oom_kill "u8));
            var previous = _v1KillsByFile.GetValueOrDefault(path);
            _v1Kills += kills >= previous ? kills - previous : kills;
            killsByFile[path] = kills;
        }

        _v1KillsByFile = killsByFile;
        return _v1Kills;
    }
}
