namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects TCP, UDP and socket statistics. See networking/snmp_counter in the kernel documentation.</summary>
/// <remarks>The kernel sums hundreds of per-CPU counters for each read, so the files are not read on every tick.</remarks>
internal sealed class NetstatCollector(string procPath) : LowFrequencyCollector("netstat", 10)
{
    private readonly KernelFile _snmp = new($"{procPath}/net/snmp");
    private readonly KernelFile _netstat = new($"{procPath}/net/netstat");
    private readonly KernelFile _sockstat = new($"{procPath}/net/sockstat");

    public override void Dispose()
    {
        _snmp.Dispose();
        _netstat.Dispose();
        _sockstat.Dispose();
        base.Dispose();
    }

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        if (File.Exists(_snmp.Path))
        {
            var text = _snmp.Read();
            AddTcp(readings, FindSection(text, "Tcp:"u8));
            AddUdp(readings, FindSection(text, "Udp:"u8));
        }

        if (File.Exists(_netstat.Path))
        {
            var tcp = FindSection(_netstat.Read(), "TcpExt:"u8);
            readings.AddCounter("system.linux.tcp.listen_drops", "{segment}", 0, FindField(tcp, "ListenDrops"u8));
            readings.AddCounter("system.linux.tcp.listen_overflows", "{segment}", 0, FindField(tcp, "ListenOverflows"u8));
            readings.AddCounter("system.linux.tcp.syn_retransmits", "{segment}", 0, FindField(tcp, "TCPSynRetrans"u8));
        }

        if (File.Exists(_sockstat.Path))
        {
            AddSockets(readings, _sockstat.Read());
        }
    }

    private static void AddTcp(ReadingsBuilder readings, ReadOnlySpan<byte> tcp)
    {
        readings.AddGauge("system.linux.tcp.established", "{connection}", 0, FindField(tcp, "CurrEstab"u8));
        readings.AddCounter("system.linux.tcp.opens", "{connection}", 0, FindField(tcp, "ActiveOpens"u8), ("type", "active"));
        readings.AddCounter("system.linux.tcp.opens", "{connection}", 0, FindField(tcp, "PassiveOpens"u8), ("type", "passive"));
        readings.AddCounter("system.linux.tcp.segments", "{segment}", 0, FindField(tcp, "InSegs"u8), ("direction", "receive"));
        readings.AddCounter("system.linux.tcp.segments", "{segment}", 0, FindField(tcp, "OutSegs"u8), ("direction", "transmit"));
        readings.AddCounter("system.linux.tcp.retransmits", "{segment}", 0, FindField(tcp, "RetransSegs"u8));
        readings.AddCounter("system.linux.tcp.errors", "{segment}", 0, FindField(tcp, "InErrs"u8));
        readings.AddCounter("system.linux.tcp.resets", "{segment}", 0, FindField(tcp, "OutRsts"u8));
    }

    private static void AddUdp(ReadingsBuilder readings, ReadOnlySpan<byte> udp)
    {
        const string Unit = "{datagram}";
        readings.AddCounter("system.linux.udp.datagrams", Unit, 0, FindField(udp, "InDatagrams"u8), ("direction", "receive"));
        readings.AddCounter("system.linux.udp.datagrams", Unit, 0, FindField(udp, "OutDatagrams"u8), ("direction", "transmit"));
        readings.AddCounter("system.linux.udp.errors", Unit, 0, FindField(udp, "InErrors"u8), ("type", "receive"));
        readings.AddCounter("system.linux.udp.errors", Unit, 0, FindField(udp, "NoPorts"u8), ("type", "no_port"));
        readings.AddCounter("system.linux.udp.buffer_errors", Unit, 0, FindField(udp, "RcvbufErrors"u8), ("direction", "receive"));
        readings.AddCounter("system.linux.udp.buffer_errors", Unit, 0, FindField(udp, "SndbufErrors"u8), ("direction", "transmit"));
    }

    private static void AddSockets(ReadingsBuilder readings, ReadOnlySpan<byte> text)
    {
        var tcp = FindSection(text, "TCP:"u8);
        readings.AddGauge("system.linux.sockets", "{socket}", 0, KernelTextReader.FindNumber(text, "sockets: used "u8));
        readings.AddGauge("system.linux.tcp.sockets", "{socket}", 0, KernelTextReader.FindNumber(tcp, " inuse "u8));
        readings.AddGauge("system.linux.tcp.orphaned", "{socket}", 0, KernelTextReader.FindNumber(tcp, " orphan "u8));
        readings.AddGauge("system.linux.tcp.time_wait", "{socket}", 0, KernelTextReader.FindNumber(tcp, " tw "u8));
        readings.AddGauge("system.linux.tcp.allocated", "{socket}", 0, KernelTextReader.FindNumber(tcp, " alloc "u8));
        readings.AddGauge("system.linux.tcp.memory_pages", "{page}", 0, KernelTextReader.FindNumber(tcp, " mem "u8));
        readings.AddGauge("system.linux.udp.sockets", "{socket}", 0, KernelTextReader.FindNumber(text, "UDP: inuse "u8));
    }

    private static ReadOnlySpan<byte> FindSection(ReadOnlySpan<byte> text, ReadOnlySpan<byte> prefix)
    {
        var start = text.IndexOf(prefix);
        return start < 0 ? default : text[start..];
    }

    /// <summary>A section has a line of names and a line of values. The fields depend on the kernel version.</summary>
    private static long FindField(ReadOnlySpan<byte> section, ReadOnlySpan<byte> name)
    {
        var lines = new KernelTextReader(section);
        if (!lines.TryReadLine(out var names) || !lines.TryReadLine(out var values))
        {
            return MetricValue.Missing;
        }

        while (!names.Remaining.IsEmpty && !values.Remaining.IsEmpty)
        {
            if (names.ReadToken().SequenceEqual(name))
            {
                return values.ReadInt64();
            }

            values.Skip(1);
        }

        return MetricValue.Missing;
    }
}
