namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Bytes, packets, errors and drops of network cards, by the names that Windows shows. One without traffic is left out.</summary>
internal sealed class InterfaceCollector(IWindows windows) : ICollector
{
    // MIB_IF_TABLE2: a count, and rows of MIB_IF_ROW2.
    private const int FirstRowAt = 8;
    private const int RowBytes = 1352;
    private const int AliasAt = 28;
    private const int AliasBytes = 514;
    private const int FlagsAt = 1152;
    private const int ReceivedAt = 1208;
    private const int SentAt = 1280;

    // Windows lays filters over each card, lists them too, and counts each packet at all of them.
    private const int Hardware = 1;
    private const int Filter = 2;

    private readonly DeviceTable _cards = new(SystemColumns.OfNetwork);
    private byte[] _buffer = [];

    public string Name => "network";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>True when the cards are others than before.</summary>
    public static bool Parse(in WindowsInfoBuffer answer, DeviceTable into)
    {
        into.BeginRead();
        Span<byte> name = stackalloc byte[2 * AliasBytes];
        for (int i = 0, count = answer.At<int>(0); i < count; i++)
        {
            var at = FirstRowAt + (i * RowBytes);
            if ((answer.Bytes[at + FlagsAt] & (Hardware | Filter)) != Hardware)
            {
                continue;
            }

            var received = Counters.At(answer, at + ReceivedAt);
            var sent = Counters.At(answer, at + SentAt);
            if (received.Packets + sent.Packets > 0)
            {
                var alias = answer.Text(answer.Address + at + AliasAt);
                var row = into.Add(name[..Encoding.UTF8.GetBytes(alias, name)]);
                (row[0], row[2], row[4], row[6]) = (received.Bytes, received.Packets, received.Errors, received.Drops);
                (row[1], row[3], row[5], row[7]) = (sent.Bytes, sent.Packets, sent.Errors, sent.Drops);
            }
        }

        return into.EndRead();
    }

    public void Read(in CollectorTick tick)
    {
        if (Parse(windows.Ask(WindowsInfoClass.Interfaces, ref _buffer), _cards))
        {
            Descriptors = _cards.Describe(SystemColumns.Network);
        }
    }

    public void Write(Span<long> values) => _cards.CopyTo(values);

    private readonly record struct Counters(long Bytes, long Packets, long Errors, long Drops)
    {
        /// <summary>Bytes, packets to one and to many machines, drops, errors.</summary>
        public static Counters At(in WindowsInfoBuffer answer, int at) => new(
            answer.At<long>(at),
            answer.At<long>(at + 8) + answer.At<long>(at + 16),
            answer.At<long>(at + 32),
            answer.At<long>(at + 24));
    }
}
