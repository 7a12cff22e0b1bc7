namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Reads, writes and busy time of whole disks. One that was never read or written is left out until it is.</summary>
internal sealed class PhysicalDiskCollector(IWindows windows) : ICollector
{
    // Their numbers have gaps, and disks come and go.
    private const int MostNumbers = 64;
    private const int SearchEvery = 60;

    // DISK_PERFORMANCE, times in 100 ns.
    private const int BytesReadAt = 0;
    private const int BytesWrittenAt = 8;
    private const int ReadTimeAt = 16;
    private const int WriteTimeAt = 24;
    private const int IdleTimeAt = 32;
    private const int ReadsAt = 40;
    private const int WritesAt = 44;
    private const int TimeAt = 56;
    private const int TicksPerMs = 10_000;

    private readonly DeviceTable _disks = new(SystemColumns.OfDisk);
    private readonly Dictionary<int, long> _firstBusy = [];
    private List<int> _numbers = [];
    private byte[] _buffer = [];

    public string Name => "disks";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<string> Faults { get; private set; } = [];

    /// <summary>The columns of a disk. Its busy time is counted from a time that means nothing.</summary>
    public static void Parse(in WindowsInfoBuffer answer, Span<long> row)
    {
        (row[0], row[1]) = (answer.At<long>(BytesReadAt), answer.At<long>(BytesWrittenAt));
        (row[2], row[3]) = (answer.At<uint>(ReadsAt), answer.At<uint>(WritesAt));
        (row[4], row[5]) = (answer.At<long>(ReadTimeAt) / TicksPerMs, answer.At<long>(WriteTimeAt) / TicksPerMs);
        row[6] = (answer.At<long>(TimeAt) - answer.At<long>(IdleTimeAt)) / TicksPerMs;
    }

    public void Read(in CollectorTick tick)
    {
        var searches = tick.Number % SearchEvery == 0;
        var faults = searches ? [] : Faults.ToList();
        var found = new List<int>();
        Span<long> row = stackalloc long[SystemColumns.OfDisk];
        _disks.BeginRead();
        foreach (var number in searches ? Enumerable.Range(0, MostNumbers) : _numbers)
        {
            try
            {
                var answer = windows.AskDisk(number, ref _buffer);
                if (answer.Bytes.IsEmpty)
                {
                    continue;
                }

                Parse(answer, row);
                found.Add(number);
                if (row[2] + row[3] > 0)
                {
                    row[6] -= _firstBusy.TryGetValue(number, out var first) ? first : _firstBusy[number] = row[6];
                    row.CopyTo(_disks.Add(Encoding.ASCII.GetBytes($"disk{number}")));
                }
            }
            catch (IOException e)
            {
                faults.Add($"disk{number} ({e.Message})");
            }
        }

        _numbers = found;
        Faults = faults.SequenceEqual(Faults) ? Faults : faults;
        if (_disks.EndRead())
        {
            Descriptors = _disks.Describe(SystemColumns.Disk);
        }
    }

    public void Write(Span<long> values) => _disks.CopyTo(values);
}
