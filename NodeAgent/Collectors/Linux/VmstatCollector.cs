using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects swap, page fault and OOM kill counters from /proc/vmstat. See proc_vmstat(5).</summary>
/// <param name="oomKills">Splits the OOM kills by cause, or null to report only their total.</param>
internal sealed class VmstatCollector(string procPath, OomKillTracker? oomKills = null) : ProcFileCollector($"{procPath}/vmstat")
{
    public static readonly ImmutableArray<MetricDescriptor> Counters =
    [
        MetricDescriptor.Of("system.paging.operations", "{operation}", MetricKind.Counter, 0, ("direction", "in")),
        MetricDescriptor.Of("system.paging.operations", "{operation}", MetricKind.Counter, 0, ("direction", "out")),
        MetricDescriptor.Of("system.paging.faults", "{fault}", MetricKind.Counter, 0, ("type", "major")),
        MetricDescriptor.Of("system.paging.faults", "{fault}", MetricKind.Counter, 0, ("type", "minor")),
        MetricDescriptor.Of("system.linux.memory.oom_kills", "{process}", MetricKind.Counter, 0),
    ];

    private const int OomKillColumn = 4;
    private const int SwapDetectionIntervalTicks = 15;

    private static readonly ImmutableArray<MetricDescriptor> ZramCounters =
    [
        MetricDescriptor.Of("system.paging.operations", "{operation}", MetricKind.Counter, 0, ("direction", "in"), ("swap", "zram")),
        MetricDescriptor.Of("system.paging.operations", "{operation}", MetricKind.Counter, 0, ("direction", "out"), ("swap", "zram")),
        .. Counters[2..],
    ];

    private readonly KernelFile _swapsFile = new($"{procPath}/swaps", initialBufferSize: 512);
    private readonly OomKillTracker? _oomKills = oomKills is { IsSupported: true } ? oomKills : null;
    private (ImmutableArray<MetricDescriptor> Counters, ImmutableArray<MetricDescriptor> Units, int VictimVersion) _sources;
    private ImmutableArray<MetricDescriptor> _victimDescriptors = [];
    private (long Host, long Limit) _reportedKills;
    private ImmutableArray<MetricDescriptor> _descriptors = Counters;
    private bool _swapsOnlyToZram;
    private double _elapsedSeconds;
    private long _totalOomKills = MetricValue.Missing;

    public override ImmutableArray<MetricDescriptor> Descriptors => _descriptors;

    public OomVictimTracker? OomVictims { get; init; }

    public static MetricDescriptor CreateOomKillDescriptor(string cause) =>
        MetricDescriptor.Of(Counters[OomKillColumn].Name, "{process}", MetricKind.Counter, 0, ("cause", cause));

    public override void Read(in CollectorTick tick)
    {
        if (tick.Number % SwapDetectionIntervalTicks == 0)
        {
            _swapsOnlyToZram = File.Exists(_swapsFile.Path) && SwapsOnlyToZram(_swapsFile.Read());
        }

        base.Read(tick);
        _elapsedSeconds += tick.Elapsed.TotalSeconds;
        _oomKills?.Update(_totalOomKills, (long)_elapsedSeconds);
        OomVictims?.Update(_totalOomKills, (long)_elapsedSeconds);

        var counters = _swapsOnlyToZram ? ZramCounters : Counters;
        var units = _oomKills?.Units.Descriptors ?? [];
        var sources = (counters, units, OomVictims?.Version ?? 0);
        if (_sources != sources)
        {
            _sources = sources;
            _victimDescriptors = [.. DescribeVictims()];
            ImmutableArray<MetricDescriptor> kills = _oomKills is null
                ? [counters[OomKillColumn]]
                : [CreateOomKillDescriptor("host"), CreateOomKillDescriptor("limit"), .. units];
            _descriptors = [.. counters[..OomKillColumn], .. kills, .. _victimDescriptors];
        }
    }

    public override void Write(Span<long> values)
    {
        var isDelayed = OomVictims is { IsDelayingKills: true };
        if (!isDelayed)
        {
            _reportedKills = _oomKills is null || _totalOomKills == MetricValue.Missing
                ? (_totalOomKills, MetricValue.Missing)
                : (_oomKills.HostKills, _oomKills.LimitKills);
        }

        Values[..OomKillColumn].CopyTo(values);
        values[OomKillColumn] = _reportedKills.Host;
        if (_oomKills is not null)
        {
            values[OomKillColumn + 1] = _reportedKills.Limit;
            _oomKills.Units.Write(values[(OomKillColumn + 2)..], isDelayed);
        }

        values.Slice(_descriptors.Length - _victimDescriptors.Length, _victimDescriptors.Length).Fill(1);
    }

    public override void Dispose()
    {
        base.Dispose();
        _swapsFile.Dispose();
    }

    /// <summary>Searches for individual keys because only five of the roughly 200 lines are needed.</summary>
    public override void Parse(ReadOnlySpan<byte> text, Span<long> values)
    {
        var totalFaults = KernelTextReader.FindNumber(text, "\npgfault "u8);
        values[0] = KernelTextReader.FindNumber(text, "\npswpin "u8);
        values[1] = KernelTextReader.FindNumber(text, "\npswpout "u8);
        values[2] = KernelTextReader.FindNumber(text, "\npgmajfault "u8);
        values[3] = totalFaults == MetricValue.Missing || values[2] == MetricValue.Missing ? MetricValue.Missing : totalFaults - values[2];
        _totalOomKills = KernelTextReader.FindNumber(text, "\noom_kill "u8);
        values[OomKillColumn] = _totalOomKills;
    }

    /// <summary>After the header, each line is "FILE TYPE SIZE USED PRIORITY". The kernel counts zram like any other swap device.</summary>
    private static bool SwapsOnlyToZram(ReadOnlySpan<byte> text)
    {
        var lines = new KernelTextReader(text);
        var hasZram = false;
        lines.TryReadLine(out _);
        while (lines.TryReadLine(out var line))
        {
            var isZram = line.ReadToken().StartsWith("/dev/zram"u8);
            line.Skip(2);
            if (!isZram && line.ReadInt64() > 0)
            {
                return false;
            }

            hasZram |= isZram;
        }

        return hasZram;
    }

    private IEnumerable<MetricDescriptor> DescribeVictims()
    {
        const string Fault = ReasonMetrics.OomVictimFault;
        if (_oomKills is null)
        {
            if (OomVictims?.Find(isAtLimit: null) is { } victim)
            {
                yield return ReasonMetrics.ForHost([], Fault, victim);
            }

            yield break;
        }

        foreach (var cause in (string[])["host", "limit"])
        {
            if (OomVictims?.Find(isAtLimit: cause == "limit") is { } victim)
            {
                yield return ReasonMetrics.ForHost([("cause", cause)], Fault, victim);
            }
        }

        foreach (var unit in _oomKills.Units.Names)
        {
            if (OomVictims?.Find(isAtLimit: true, unit) is { } victim)
            {
                yield return ReasonMetrics.ForUnit(unit, Fault, victim);
            }
        }
    }
}
