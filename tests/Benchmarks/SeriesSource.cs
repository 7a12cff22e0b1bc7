using System.Globalization;
using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Derives samples for many nodes from the recording of one node (bench/record-node.py). Each node starts at a different offset and scales
/// counter increments and gauges by its own factor (0.5 to 2), preserving the recorded gauge granularity. Data repeats only if more seconds
/// are requested than were recorded. The top-process columns are converted to process samples.
/// </summary>
internal sealed class SeriesSource
{
    private static readonly string[] UnscaledMetrics = ["pid", "threads", "MemTotal", "SwapTotal", "fs_size", "fs_files", "procs_", "load"];

    private const int TopProcessCount = 5;

    private readonly Dictionary<string, int> _columnIndexes;
    private readonly long[][] _columns;
    private readonly MetricSchema _recordedSchema;
    private readonly int[] _metricColumns;
    private readonly bool[] _isCounter;
    private readonly long[] _granularity;
    private readonly bool[] _isConstant;

    private SeriesSource(MetricSchema schema, long[] times, long[][] columns)
    {
        _columnIndexes = schema.Descriptors.Select((d, c) => (d.Name, c)).ToDictionary(d => d.Name, d => d.c);
        _metricColumns = [.. Enumerable.Range(0, schema.Count)
            .Where(c => !schema.Descriptors[c].Name.StartsWith("top", StringComparison.Ordinal))];
        Schema = new MetricSchema(_metricColumns.Select(c => schema.Descriptors[c]));
        _recordedSchema = schema;
        Times = times;
        _columns = columns;
        _isCounter = [.. schema.Descriptors.Select(d => d.Kind == MetricKind.Counter)];
        _granularity = [.. columns.Select(c => c.Max(Math.Abs) > 1 << 20 ? 4096L : 1L)];
        _isConstant = [.. columns.Select(c => c.All(v => v == c[0]))];
    }

    public MetricSchema Schema { get; }

    public long[] Times { get; }

    /// <summary>The number of values recorded per second, including process values.</summary>
    public int ValuesPerSecond => _columns.Length;

    public static SeriesSource Load(string path)
    {
        var lines = File.ReadAllLines(path);
        var header = lines[0].Split(',')[1..];
        var rows = lines[1..].Select(l => l.Split(',')).Where(r => r.Length == header.Length + 1).ToArray();
        var times = rows.Select(r => long.Parse(r[0], CultureInfo.InvariantCulture)).ToArray();
        var columns = new long[header.Length][];
        var descriptors = new List<MetricDescriptor>();
        for (var c = 0; c < header.Length; c++)
        {
            // The kernel prints fixed-point values with at most two decimal places.
            var isDecimal = rows.Any(r => r[c + 1].Contains('.', StringComparison.Ordinal));
            columns[c] = [.. rows.Select(r => (long)(decimal.Parse(r[c + 1], CultureInfo.InvariantCulture) * (isDecimal ? 100 : 1)))];
            descriptors.Add(MetricDescriptor.Of(
                header[c].Split(':')[0],
                "1",
                header[c].EndsWith(":c", StringComparison.Ordinal) ? MetricKind.Counter : MetricKind.Gauge,
                isDecimal ? -2 : 0));
        }

        return new SeriesSource(new MetricSchema(descriptors), times, columns);
    }

    /// <summary>Creates the series for one node.</summary>
    /// <param name="node">The node index. Node 0 is the unmodified recording.</param>
    /// <param name="seconds">The duration in seconds. The recording repeats if it is shorter.</param>
    public NodeSeries CreateNodeSeries(int node, int seconds)
    {
        var random = new Random((1_000_003 * node) + 1);
        var offset = node == 0 ? 0 : random.Next(Times.Length);
        var factor = node == 0 ? 1 : Math.Pow(2, (random.NextDouble() * 2) - 1);
        var columns = new long[_columns.Length][];
        for (var c = 0; c < columns.Length; c++)
        {
            var scale = UnscaledMetrics.Any(n => _recordedSchema.Descriptors[c].Name.Contains(n, StringComparison.Ordinal)) ? 1 : factor;
            Fill(columns[c] = new long[seconds], c, scale, offset);
        }

        long[][] GetProcessColumns(string suffix) =>
            _columnIndexes.ContainsKey("top0_pid")
                ? [.. Enumerable.Range(0, TopProcessCount).Select(rank => columns[_columnIndexes[$"top{rank}_{suffix}"]])]
                : [];
        return new NodeSeries([.. _metricColumns.Select(c => columns[c])], GetProcessColumns("pid"), GetProcessColumns(
            "cpu_ticks"), GetProcessColumns("rss"), GetProcessColumns("threads"));
    }

    private void Fill(long[] values, int c, double scale, int offset)
    {
        var column = _columns[c];
        var total = (long)(column[0] * scale);
        var carry = 0.0;
        for (var t = 0; t < values.Length; t++)
        {
            var index = (offset + t) % column.Length;
            if (!_isCounter[c])
            {
                var level = (long)(column[index] * scale);
                values[t] = _isConstant[c] ? column[0] : level / _granularity[c] * _granularity[c];
                continue;
            }

            // Counters keep increasing when the recording wraps around.
            var step = (Math.Max(0, index == 0 ? 0 : column[index] - column[index - 1]) * scale) + carry;
            carry = scale == 1 ? 0 : step - Math.Floor(step);
            total += (long)step;
            values[t] = total;
        }
    }
}

/// <summary>The values of one node, indexed by [column][second].</summary>
internal sealed record NodeSeries(long[][] Metrics, long[][] Pids, long[][] Ticks, long[][] Resident, long[][] Threads)
{
    /// <summary>One CPU tick is 10 ms.</summary>
    private const int PermyriadPerTick = 100;

    /// <summary>Returns the samples for a range of seconds.</summary>
    /// <param name="from">The index of the first second.</param>
    /// <param name="startMs">The Unix time of second 0, in milliseconds.</param>
    public Sample[] GetSamples(int from, int count, long startMs) =>
        [.. Enumerable.Range(from, count)
            .Select(t => new Sample(
                startMs + (t * 1000L),
                [.. Metrics.Select(m => m[t])],
                [.. Enumerable.Range(0, Pids.Length).Select(rank => GetProcessSample(rank, t))]))];

    private ProcessSample GetProcessSample(int rank, int t) =>
        new((int)Pids[rank][t], "", (int)Ticks[rank][t] * PermyriadPerTick, Resident[rank][t], (int)Threads[rank][t]);
}
