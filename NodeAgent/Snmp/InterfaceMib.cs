using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Maps IF-MIB (RFC 2863) to network metrics, and keeps the counters of each port between polls.</summary>
internal sealed class InterfaceMib(TimeProvider timeProvider, SnmpVersion version)
{
    public const int MaxPorts = 512;
    public const string LinkStateMetric = "hw.network.up";

    private const int MaxNameChars = 100;
    private const int SoftwareLoopbackType = 24;
    private const int StatusUp = 1;
    private const int StatusDown = 2;
    private const int StatusUnknown = 4;
    private const int StatusDormant = 5;
    private const ulong Counter32Range = 1UL << 32;

    // A wraparound that implies a larger increase is treated as a counter reset.
    private const ulong MaxErrorIncrease = 1 << 24;

    // Devices cache counters, so the time between two readings can exceed the poll interval.
    private const double MaxCacheSeconds = 15;

    // Five minutes in hundredths of a second, which covers a failover or a restart of the polling agent.
    private const uint RecentChangeTicks = 30_000;

    private static readonly SnmpOid Descr = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.2");
    private static readonly SnmpOid Type = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.3");
    private static readonly SnmpOid Speed = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.5");
    private static readonly SnmpOid AdminStatus = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.7");
    private static readonly SnmpOid OperStatus = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.8");
    private static readonly SnmpOid LastChange = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.9");
    private static readonly SnmpOid InOctets = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.10");
    private static readonly SnmpOid InDiscards = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.13");
    private static readonly SnmpOid InErrors = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.14");
    private static readonly SnmpOid OutOctets = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.16");
    private static readonly SnmpOid OutDiscards = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.19");
    private static readonly SnmpOid OutErrors = SnmpOid.Parse("1.3.6.1.2.1.2.2.1.20");
    private static readonly SnmpOid Name = SnmpOid.Parse("1.3.6.1.2.1.31.1.1.1.1");
    private static readonly SnmpOid HCInOctets = SnmpOid.Parse("1.3.6.1.2.1.31.1.1.1.6");
    private static readonly SnmpOid HCOutOctets = SnmpOid.Parse("1.3.6.1.2.1.31.1.1.1.10");
    private static readonly SnmpOid HighSpeed = SnmpOid.Parse("1.3.6.1.2.1.31.1.1.1.15");
    private static readonly SnmpOid DiscontinuityTime = SnmpOid.Parse("1.3.6.1.2.1.31.1.1.1.19");

    // Ports are identified by name, because devices renumber them when they restart.
    private readonly Dictionary<string, Port> _ports = new(StringComparer.Ordinal);
    private readonly StaleInterfaceFilter _staleFilter = new();

    public static IReadOnlyList<SnmpOid> Columns { get; } =
    [
        Descr, Type, Speed, AdminStatus, OperStatus, LastChange, InOctets, InDiscards, InErrors, OutOctets, OutDiscards, OutErrors,
        Name, HCInOctets, HCOutOctets, HighSpeed, DiscontinuityTime,
    ];

    /// <param name="restartCount">See <see cref="SnmpUptimeTracker.RestartCount"/>.</param>
    /// <param name="uptimeTicks">The device's uptime in hundredths of a second, or null if it is unknown.</param>
    public PortStates AddSeries(SnmpTable table, int restartCount, long? uptimeTicks, List<SnmpSeries> series, SnmpWarnings warnings)
    {
        var interfaces = ReadRows(table, uptimeTicks);
        _staleFilter.RemoveStaleRows(interfaces, restartCount);
        var namedRows = GetNamedRows(table, interfaces, warnings);
        var rowsByUse = namedRows.ToLookup(row => _ports.ContainsKey(row.Name) || HasBeenUp(table, row.Index));
        var rows = rowsByUse[true].ToList();
        warnings.ApplyLimit(rows, MaxPorts, "ports", row => row.Name);

        var timestamp = timeProvider.GetTimestamp();
        var ambiguousPorts = new List<string>();
        foreach (var (index, name) in rows)
        {
            if (!_ports.TryGetValue(name, out var port))
            {
                _ports[name] = port = new Port(name) { Index = index, Timestamp = timestamp };
                port.ExpectsLink = GetLastChangeAge(table, index, uptimeTicks) <= RecentChangeTicks;
            }

            var seconds = timeProvider.GetElapsedTime(port.Timestamp, timestamp).TotalSeconds;
            port.Timestamp = timestamp;
            if (!AddPort(port, table, index, restartCount, seconds, series))
            {
                ambiguousPorts.Add(name);
            }
        }

        // A port that has been down since a reboot looks unused to a new poller. The seed fills in its link state.
        series.AddRange(rowsByUse[false]
            .Where(row => !IsDisabled(table, row.Index))
            .Take(MaxPorts)
            .Select(row => new SnmpSeries(DescribeLinkState(row.Name), MetricValue.Missing)));

        if (ambiguousPorts.Count > 0)
        {
            var remedy = version == SnmpVersion.V1 ? "use SNMPv2c or SNMPv3, or shorten the interval" : "shorten the interval";
            warnings.Add($"traffic may be underreported for {SnmpWarnings.FormatNames(ambiguousPorts)}: 32-bit counters can wrap more than "
                + $"once between polls; {remedy}");
        }

        // Ports can be temporarily absent while a device boots, so evict them only when the cache exceeds its limit.
        if (_ports.Count > 2 * MaxPorts)
        {
            foreach (var (name, _) in _ports.Where(entry => entry.Value.Timestamp != timestamp).ToList())
            {
                _ports.Remove(name);
            }
        }

        return new PortStates(
            Used: [.. rows.Select(row => row.Name).Where(name => _ports[name].ExpectsLink)],
            Disabled: [.. namedRows.Where(row => IsDisabled(table, row.Index)).Select(row => row.Name)],
            Down: [.. namedRows.Where(row => IsDown(table, row.Index)).Select(row => row.Name)]);
    }

    private static bool IsDisabled(SnmpTable table, SnmpOid index) => table.Get(AdminStatus, index).Number == StatusDown;

    private static bool IsDown(SnmpTable table, SnmpOid index) =>
        !IsDisabled(table, index) && table.Get(OperStatus, index).Number is not (null or StatusUp or StatusUnknown or StatusDormant);

    /// <returns>False if a traffic counter may have wrapped more than once.</returns>
    private static bool AddPort(Port port, SnmpTable table, SnmpOid index, int restartCount, double seconds, List<SnmpSeries> series)
    {
        var discontinuityTime = table.Get(DiscontinuityTime, index).Number ?? port.DiscontinuityTime;
        var wasReset = restartCount != port.RestartCount;
        if (!wasReset && (index.CompareTo(port.Index) != 0 || discontinuityTime != (port.DiscontinuityTime ?? discontinuityTime)))
        {
            // Readings of different interfaces, or from both sides of a discontinuity (RFC 2863, section 3.1.5), are not comparable.
            foreach (var counter in port.Counters)
            {
                counter.DiscardBaseline();
            }
        }

        port.Index = index;
        port.RestartCount = restartCount;
        port.DiscontinuityTime = discontinuityTime;

        var bytesPerSecond = GetBitsPerSecond(table, index) / 8;
        var maxOctets = bytesPerSecond is { } rate ? (ulong)(rate * (seconds + MaxCacheSeconds)) : Counter32Range;
        ReadOnlySpan<SnmpValue> readings =
        [
            GetOctets(table, index, HCInOctets, InOctets), GetOctets(table, index, HCOutOctets, OutOctets),
            table.Get(InErrors, index), table.Get(OutErrors, index), table.Get(InDiscards, index), table.Get(OutDiscards, index),
        ];
        for (var i = 0; i < readings.Length; i++)
        {
            var total = port.Counters[i].Update(readings[i], wasReset, i < 2 ? maxOctets : MaxErrorIncrease);
            series.Add(new SnmpSeries(port.CounterDescriptors[i], total));
        }

        var status = table.Get(OperStatus, index).Number;
        AddLinkState(port, status, IsDisabled(table, index), series);
        series.Add(new SnmpSeries(port.Bandwidth, bytesPerSecond ?? MetricValue.Missing));

        // A counter that stays at zero cannot wrap. Cisco's null interface has such a counter and a nominal speed of 10 Gbit/s.
        return !(status == StatusUp && readings[0].Number > 0 && bytesPerSecond * seconds > Counter32Range);
    }

    // Omit the series for disabled ports to resolve their alerts. Report an unknown state as a missing value, which preserves the alert
    // state across a poller failover.
    private static void AddLinkState(Port port, long? status, bool isDisabled, List<SnmpSeries> series)
    {
        port.ExpectsLink = !isDisabled && (port.ExpectsLink || status == StatusUp);
        if (!isDisabled)
        {
            // A dormant interface, such as an idle dial-on-demand link, is waiting for an external event (RFC 2863, section 3.1.13).
            var isKnown = port.ExpectsLink && status is not (null or StatusUnknown or StatusDormant);
            series.Add(new SnmpSeries(port.Up, !isKnown ? MetricValue.Missing : status == StatusUp ? 1 : 0));
        }
    }

    private static MetricDescriptor DescribeLinkState(string port) =>
        MetricDescriptor.Of(LinkStateMetric, "1", MetricKind.Gauge, 0, ("device", port));

    // ifLastChange is the value of sysUpTime at the last change, or 0 if that was before the SNMP service started.
    private static uint? GetLastChangeAge(SnmpTable table, SnmpOid index, long? uptimeTicks) =>
        table.Get(LastChange, index).Number is > 0 and { } changed && uptimeTicks is { } now ? unchecked((uint)(now - changed)) : null;

    // Some devices have 64-bit counters for only some ports, or leave them at zero.
    private static SnmpValue GetOctets(SnmpTable table, SnmpOid index, SnmpOid column64, SnmpOid column32)
    {
        var value64 = table.Get(column64, index);
        var value32 = table.Get(column32, index);
        return value64.Type == SnmpType.Counter64 && (value64.Bits > 0 || value32.Bits == 0) ? value64 : value32;
    }

    // ifSpeed saturates at 4.3 Gbit/s or overflows, and ifHighSpeed is rounded to Mbit/s.
    private static long? GetBitsPerSecond(SnmpTable table, SnmpOid index)
    {
        var speed = table.Get(Speed, index).Number;
        var megabits = table.Get(HighSpeed, index).Number;
        return speed is > 0 and < uint.MaxValue && (megabits is not > uint.MaxValue / 1_000_000 || megabits == speed) ? speed
            : megabits is > 0 and <= uint.MaxValue ? megabits * 1_000_000
            : null;
    }

    private static bool HasBeenUp(SnmpTable table, SnmpOid index) =>
        table.Get(OperStatus, index).Number == StatusUp || GetOctets(table, index, HCInOctets, InOctets).Bits > 0;

    private static List<InterfaceRow> ReadRows(SnmpTable table, long? uptimeTicks) =>
    [
        .. new[] { OperStatus, Descr, Name, InOctets }.SelectMany(table.GetRows)
            .Where(index => index.Parts.Length == 1)
            .DistinctBy(index => index.Parts[0])
            .OrderBy(index => index.Parts[0])
            .Where(index => table.Get(Type, index).Number != SoftwareLoopbackType)
            .Select(index => new InterfaceRow(
                index,
                table.Get(Name, index).GetText(MaxNameChars),
                table.Get(Descr, index).GetText(MaxNameChars),
                IsUp: table.Get(OperStatus, index).Number == StatusUp,
                IsDisabled(table, index),
                HasTraffic: GetOctets(table, index, HCInOctets, InOctets).Bits > 0
                    || GetOctets(table, index, HCOutOctets, OutOctets).Bits > 0,
                GetLastChangeAge(table, index, uptimeTicks))),
    ];

    // Names are assigned before unused ports are removed, so that a suffix does not change when a port comes up.
    private static List<(SnmpOid Index, string Name)> GetNamedRows(SnmpTable table, List<InterfaceRow> rows, SnmpWarnings warnings)
    {
        var nameCounts = rows.CountBy(row => row.IfName).ToDictionary();
        var names = new SnmpNameSet();
        var namedRows = new List<(SnmpOid, string)>();
        var unnamedCount = 0;
        foreach (var row in rows)
        {
            var name = (row.IfName == "" || nameCounts[row.IfName] > 1) && row.Description != "" ? row.Description : row.IfName;
            if (name != "")
            {
                namedRows.Add((row.Index, names.AddUnique(name)));
            }
            else if (HasBeenUp(table, row.Index))
            {
                unnamedCount++;
            }
        }

        if (unnamedCount > 0)
        {
            warnings.Add($"omitted {Quantity.FormatCount(unnamedCount, "port")} because ifName and ifDescr are missing");
        }

        return namedRows;
    }

    private sealed class Port(string name)
    {
        /// <summary>Gets the descriptors of bytes, errors and discards, each for receive and transmit.</summary>
        public MetricDescriptor[] CounterDescriptors { get; } =
            [.. SystemMetrics.DescribeNetwork(name).Where(descriptor => descriptor.Name != "system.network.packets")];

        public SnmpCounter[] Counters { get; } = [new(), new(), new(), new(), new(), new()];

        public MetricDescriptor Up { get; } = DescribeLinkState(name);

        public MetricDescriptor Bandwidth { get; } =
            MetricDescriptor.Of("hw.network.bandwidth.limit", "By/s", MetricKind.Gauge, 0, ("device", name));

        public SnmpOid Index { get; set; }

        /// <summary>Gets or sets whether the link has been up since the port was enabled. If so, link down is a failure.</summary>
        public bool ExpectsLink { get; set; }

        public long Timestamp { get; set; }

        public int RestartCount { get; set; }

        public long? DiscontinuityTime { get; set; }
    }
}
