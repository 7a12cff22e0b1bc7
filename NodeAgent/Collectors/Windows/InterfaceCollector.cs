namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>
/// Collects byte, packet, error and drop counters for network adapters, identified by alias. Adapters without traffic are omitted.
/// </summary>
internal sealed class InterfaceCollector(IWindowsApi windows) : ICollector
{
    // MIB_IF_TABLE2 consists of a count followed by MIB_IF_ROW2 entries.
    private const int FirstRowOffset = 8;
    private const int RowSize = 1352;
    private const int AliasOffset = 28;
    private const int AliasBytes = 514;
    private const int PermanentAddressOffset = 1092;
    private const int MacAddressBytes = 6;
    private const int FlagsOffset = 1152;
    private const int OperStatusOffset = 1156;
    private const int OperStatusNotPresent = 6;
    private const int ReceiveCountersOffset = 1208;
    private const int SendCountersOffset = 1280;

    // Filter interfaces are listed alongside their adapter and count the same packets, so they must be excluded.
    private const int HardwareInterfaceFlag = 1;
    private const int FilterInterfaceFlag = 2;

    private readonly DeviceTable _adapters = new(SystemMetrics.NetworkSeriesCount);
    private byte[] _buffer = [];

    public string Name => "network";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>Parses a MIB_IF_TABLE2 structure. Returns true if the set of adapters changed.</summary>
    public static bool Parse(in WindowsInfoBuffer info, DeviceTable table)
    {
        table.BeginRead();
        Span<byte> name = stackalloc byte[2 * AliasBytes];
        for (int i = 0, count = info.Read<int>(0); i < count; i++)
        {
            var offset = FirstRowOffset + (i * RowSize);
            if (!IsHardware(info, offset))
            {
                continue;
            }

            var received = Counters.ReadFrom(info, offset + ReceiveCountersOffset);
            var sent = Counters.ReadFrom(info, offset + SendCountersOffset);
            if (received.Packets + sent.Packets > 0)
            {
                var alias = info.ReadString(info.Address + offset + AliasOffset);
                var row = table.Add(name[..Encoding.UTF8.GetBytes(alias, name)]);
                (row[0], row[2], row[4], row[6]) = (received.Bytes, received.Packets, received.Errors, received.Drops);
                (row[1], row[3], row[5], row[7]) = (sent.Bytes, sent.Packets, sent.Errors, sent.Drops);
            }
        }

        return table.EndRead();
    }

    /// <summary>Returns the permanent MAC addresses of the installed adapters. Windows also lists adapters that were removed.</summary>
    public static List<string> ReadMacAddresses(IWindowsApi windows)
    {
        byte[] buffer = [];
        var info = windows.Query(WindowsInfoClass.Interfaces, ref buffer);
        var addresses = new List<string>();
        for (int i = 0, count = info.Read<int>(0); i < count; i++)
        {
            var offset = FirstRowOffset + (i * RowSize);
            var address = info.Bytes.Slice(offset + PermanentAddressOffset, MacAddressBytes);
            var isPresent = info.Read<int>(offset + OperStatusOffset) != OperStatusNotPresent;
            if (isPresent && IsHardware(info, offset) && address.ContainsAnyExcept((byte)0))
            {
                addresses.Add(Convert.ToHexStringLower(address));
            }
        }

        return addresses;
    }

    public void Read(in CollectorTick tick)
    {
        if (Parse(windows.Query(WindowsInfoClass.Interfaces, ref _buffer), _adapters))
        {
            Descriptors = _adapters.CreateDescriptors(SystemMetrics.DescribeNetwork);
        }
    }

    public void Write(Span<long> values) => _adapters.CopyTo(values);

    private static bool IsHardware(in WindowsInfoBuffer info, int rowOffset) =>
        (info.Bytes[rowOffset + FlagsOffset] & (HardwareInterfaceFlag | FilterInterfaceFlag)) == HardwareInterfaceFlag;

    private readonly record struct Counters(long Bytes, long Packets, long Errors, long Drops)
    {
        /// <summary>Reads the counters in their native order: octets, unicast packets, non-unicast packets, discards and errors.</summary>
        public static Counters ReadFrom(in WindowsInfoBuffer info, int offset) => new(
            info.Read<long>(offset),
            info.Read<long>(offset + 8) + info.Read<long>(offset + 16),
            info.Read<long>(offset + 32),
            info.Read<long>(offset + 24));
    }
}
