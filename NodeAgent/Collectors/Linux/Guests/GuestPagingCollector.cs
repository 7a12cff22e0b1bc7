using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Guests;

/// <summary>
/// Collects the swap, page fault and OOM kill counters of an LXC guest from its root cgroup, because /proc/vmstat describes the host. See
/// admin-guide/cgroup-v2 in the kernel documentation.
/// </summary>
internal sealed class GuestPagingCollector(string procPath, CgroupTree cgroups) : ICollector
{
    private const int OomScanIntervalTicks = 5;

    private readonly string _directory = cgroups.GetDirectory("", "memory");
    private readonly KernelFile _statFile = new($"{cgroups.GetDirectory("", "memory")}memory.stat") { IsOptional = true };
    private readonly KernelFile _eventsFile = new($"{cgroups.GetDirectory("", "memory")}memory.events");
    private readonly long[] _values = new long[VmstatCollector.Counters.Length];
    private readonly bool _hasHierarchicalEvents = cgroups.IsV2 && !CgroupTree.HasLocalEventsOption(procPath);
    private Dictionary<string, long> _killsByFile = [];
    private long _kills;
    private long _swappedIn;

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
            swappedIn = EstimateSwappedIn(text);
        }

        _values[0] = swappedIn;
        _values[1] = FindCounter(text, "\ntotal_pswpout "u8);
        _values[2] = majorFaults;
        _values[3] = faults == MetricValue.Missing || majorFaults == MetricValue.Missing ? MetricValue.Missing : faults - majorFaults;
        if (_hasHierarchicalEvents)
        {
            _values[4] = KernelTextReader.FindNumber(_eventsFile.Read(), "\noom_kill "u8);
        }
        else if (_killsByFile.Count == 0 || tick.Number % OomScanIntervalTicks == 0)
        {
            _values[4] = CountKills();
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    public void Dispose()
    {
        _statFile.Dispose();
        _eventsFile.Dispose();
    }

    /// <summary>Older kernels have no swap counters per cgroup, but an anonymous page can only be refaulted from swap or zswap.</summary>
    private long EstimateSwappedIn(ReadOnlySpan<byte> text)
    {
        var refaults = FindCounter(text, "\ntotal_workingset_refault_anon "u8);
        if (refaults == MetricValue.Missing)
        {
            return MetricValue.Missing;
        }

        // The two counters are not updated together, and a decrease would look like a counter reset.
        _swappedIn = Math.Max(_swappedIn, refaults - Math.Max(0, FindCounter(text, "\ntotal_zswpin "u8)));
        return _swappedIn;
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

    /// <summary>
    /// Cgroup v1, and v2 with the memory_localevents option, count a kill only in the cgroup of the victim. Increases are accumulated,
    /// because cgroups are removed and recreated.
    /// </summary>
    private long CountKills()
    {
        var killsByFile = new Dictionary<string, long>(StringComparer.Ordinal);
        var options = new EnumerationOptions { RecurseSubdirectories = true };
        foreach (var path in Directory.EnumerateFiles(_directory, cgroups.IsV2 ? "memory.events" : "memory.oom_control", options))
        {
            var text = Encoding.UTF8.GetBytes(KernelFile.ReadTextOrNull(path) ?? "");
            var kills = Math.Max(0, KernelTextReader.FindNumber(text, "oom_kill "u8));
            var previous = _killsByFile.GetValueOrDefault(path);
            _kills += kills >= previous ? kills - previous : kills;
            killsByFile[path] = kills;
        }

        _killsByFile = killsByFile;
        return _kills;
    }
}
