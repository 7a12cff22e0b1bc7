using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects total and per-core CPU time by state, context switches and process creation counts from /proc/stat. See proc_stat(5).
/// </summary>
internal sealed class StatCollector(string procPath) : ICollector
{
    /// <summary>The CPU states in the order used by /proc/stat. Guest time is included in user time.</summary>
    public static readonly ImmutableArray<string> States = ["user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal"];

    private readonly KernelFile _file = new($"{procPath}/stat");
    private StatSnapshot _current = new();
    private StatSnapshot _previous = new();
    private bool _hasBaseline;

    public string Name => "stat";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public static void Parse(ReadOnlySpan<byte> text, StatSnapshot snapshot)
    {
        snapshot.Clear();
        var lines = new KernelTextReader(text);
        while (lines.TryReadLine(out var line) && line.ReadToken() is var key && key.StartsWith("cpu"u8))
        {
            var core = new KernelTextReader(key[3..]);
            snapshot.AddRow(key.Length == 3 ? StatSnapshot.AllCores : (int)core.ReadInt64(), ref line);
        }

        snapshot.Counters[0] = KernelTextReader.FindNumber(text, "\nctxt "u8);
        snapshot.Counters[1] = KernelTextReader.FindNumber(text, "\nprocesses "u8);
        snapshot.Counters[2] = KernelTextReader.FindNumber(text, "\nprocs_running "u8);
        snapshot.Counters[3] = KernelTextReader.FindNumber(text, "\nprocs_blocked "u8);
        snapshot.Counters[4] = KernelTextReader.FindNumber(text, "\nbtime "u8);
    }

    public void Read(in CollectorTick tick)
    {
        (_previous, _current) = (_current, _previous);
        Parse(_file.Read(), _current);
        _hasBaseline = _current.HasSameRows(_previous);
        if (!_hasBaseline || Descriptors.IsEmpty)
        {
            Descriptors = CreateDescriptors(_current.Rows);
        }
    }

    public void Write(Span<long> values)
    {
        for (var row = 0; row < _current.Rows.Count; row++)
        {
            var rowValues = values.Slice(row * States.Length, States.Length);
            if (_hasBaseline)
            {
                PermyriadMath.FromDeltas(_previous.GetCpuTimes(row), _current.GetCpuTimes(row), rowValues);
            }
            else
            {
                rowValues.Fill(MetricValue.Missing);
            }
        }

        _current.Counters.CopyTo(values[^_current.Counters.Length..]);
    }

    public void Dispose() => _file.Dispose();

    private static ImmutableArray<MetricDescriptor> CreateDescriptors(IReadOnlyList<int> rows)
    {
        var descriptors = ImmutableArray.CreateBuilder<MetricDescriptor>((rows.Count * States.Length) + 5);
        foreach (var core in rows)
        {
            foreach (var state in States)
            {
                descriptors.Add(SystemMetrics.DescribeCpu(core == StatSnapshot.AllCores ? null : core, state));
            }
        }

        descriptors.Add(MetricDescriptor.Of("system.linux.context_switches", "{switch}", MetricKind.Counter, 0));
        descriptors.Add(MetricDescriptor.Of("system.processes.created", "{process}", MetricKind.Counter, 0));
        descriptors.Add(MetricDescriptor.Of("system.linux.threads.runnable", "{thread}", MetricKind.Gauge, 0));
        descriptors.Add(MetricDescriptor.Of("system.linux.threads.blocked", "{thread}", MetricKind.Gauge, 0));
        descriptors.Add(MetricDescriptor.Of("system.linux.boot_time", "s", MetricKind.Gauge, 0));
        return descriptors.MoveToImmutable();
    }
}

internal sealed class StatSnapshot
{
    public const int AllCores = -1;

    private readonly List<int> _rows = [];
    private long[] _times = [];

    public IReadOnlyList<int> Rows => _rows;

    /// <summary>
    /// Gets the counts of context switches, processes created, runnable threads and threads blocked on I/O, followed by the boot time.
    /// </summary>
    public long[] Counters { get; } = new long[5];

    /// <summary>Returns the clock ticks spent in each CPU state for the given row.</summary>
    public ReadOnlySpan<long> GetCpuTimes(int row) => _times.AsSpan(row * StatCollector.States.Length, StatCollector.States.Length);

    public bool HasSameRows(StatSnapshot other) =>
        CollectionsMarshal.AsSpan(_rows).SequenceEqual(CollectionsMarshal.AsSpan(other._rows));

    public void Clear() => _rows.Clear();

    /// <summary>Adds a row for a core. Duplicate and out-of-order cores are ignored.</summary>
    public void AddRow(int core, ref KernelTextReader reader)
    {
        // Core numbers must be strictly increasing to prevent duplicate series.
        if (_rows.Count > 0 && core <= _rows[^1])
        {
            return;
        }

        _rows.Add(core);
        var width = StatCollector.States.Length;
        if (_times.Length < _rows.Count * width)
        {
            Array.Resize(ref _times, Math.Max(2 * _times.Length, _rows.Count * width));
        }

        var times = _times.AsSpan((_rows.Count - 1) * width, width);
        foreach (ref var time in times)
        {
            time = reader.ReadInt64();
        }
    }
}
