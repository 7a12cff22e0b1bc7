namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects byte, packet, error and drop counters from /proc/net/dev. See proc_net(5).</summary>
/// <remarks>
/// Only interfaces that carry external traffic are included (see <see cref="NetworkInterfaceClassifier"/>), so the sum over all devices
/// equals the host total. Interfaces with no packets are omitted.
/// </remarks>
internal sealed class NetDevCollector(string procPath, string sysPath)
    : DeviceCollector("netdev", $"{procPath}/net/dev", SystemMetrics.NetworkSeriesCount)
{
    private readonly NetworkInterfaceClassifier _classifier = new(sysPath);

    /// <summary>
    /// Parses two header lines followed by one line per interface with 16 counters: eight for receive (bytes, packets, errors, drops, fifo,
    /// frame, compressed, multicast) and eight for transmit.
    /// </summary>
    /// <returns>True if the set of interfaces changed.</returns>
    public static bool Parse(ReadOnlySpan<byte> text, NetworkInterfaceClassifier classifier, DeviceTable table)
    {
        var rank = FindLowestRank(text, classifier);
        table.BeginRead();
        var lines = new KernelTextReader(text);
        while (TryReadActiveInterface(ref lines, out var name, out var received, out var sent))
        {
            if (rank < NetworkInterfaceClassifier.ExcludedRank && classifier.GetRank(name, rank == 0) == rank)
            {
                var row = table.Add(name);
                (row[0], row[2], row[4], row[6]) = received;
                (row[1], row[3], row[5], row[7]) = sent;
            }
        }

        return table.EndRead();
    }

    protected override void ClearDeviceCache() => _classifier.ClearCache();

    protected override bool Parse(ReadOnlySpan<byte> text, DeviceTable table) => Parse(text, _classifier, table);

    private static int FindLowestRank(ReadOnlySpan<byte> text, NetworkInterfaceClassifier classifier)
    {
        var lowest = NetworkInterfaceClassifier.ExcludedRank;
        foreach (var physicalOnly in (ReadOnlySpan<bool>)[true, false])
        {
            var lines = new KernelTextReader(text);
            while (lowest > 0 && TryReadActiveInterface(ref lines, out var name, out _, out _))
            {
                lowest = Math.Min(lowest, classifier.GetRank(name, physicalOnly));
            }
        }

        return lowest;
    }

    /// <summary>Reads the next interface that has sent or received at least one packet.</summary>
    private static bool TryReadActiveInterface(
        ref KernelTextReader lines, out ReadOnlySpan<byte> name, out Counters received, out Counters sent)
    {
        while (lines.TryReadLine(out var line))
        {
            // Legacy alias names contain colons, so split at the last colon.
            var colon = line.Remaining.LastIndexOf((byte)':');
            if (colon < 0)
            {
                continue;
            }

            name = line.Remaining[..colon].Trim((byte)' ');
            var reader = new KernelTextReader(line.Remaining[(colon + 1)..]);
            received = Counters.Read(ref reader);
            reader.Skip(4);
            sent = Counters.Read(ref reader);
            if (!name.IsEmpty && (received.Packets > 0 || sent.Packets > 0))
            {
                return true;
            }
        }

        name = [];
        received = sent = default;
        return false;
    }

    protected override IEnumerable<MetricDescriptor> CreateDescriptors(string device) => SystemMetrics.DescribeNetwork(device);

    private readonly record struct Counters(long Bytes, long Packets, long Errors, long Drops)
    {
        public static Counters Read(ref KernelTextReader reader) =>
            new(reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64());
    }
}
