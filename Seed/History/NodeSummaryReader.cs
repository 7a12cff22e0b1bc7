using System.Runtime.CompilerServices;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.History;

/// <summary>Computes node summaries from samples that share a schema.</summary>
internal sealed class NodeSummaryReader
{
    // Readers are cached because similar hosts share a schema.
    private static readonly ConditionalWeakTable<MetricSchema, NodeSummaryReader> ReadersBySchema = [];

    private readonly MetricSchema _schema;

    /// <summary>The schema columns that contribute to each summary column.</summary>
    private readonly int[][] _sourceColumns;
    private readonly int[] _cpuColumns;
    private readonly int[] _inodeColumns;
    private readonly int[] _metadataColumns;
    private readonly int[] _rebootColumns;
    private readonly int[] _allColumns;
    private readonly int[] _containerColumns;
    private readonly int _applicationCount;

    private NodeSummaryReader(MetricSchema schema)
    {
        _schema = schema;
        _sourceColumns = [.. SummaryColumn.All.Select(c => c.ColumnsOf(schema))];
        _cpuColumns = SummaryColumn.Cpu.ColumnsOf(schema);
        _inodeColumns = (SummaryColumn.Disk with { Metric = DiskResource.Inodes.Metric }).ColumnsOf(schema);
        _metadataColumns = (SummaryColumn.Disk with { Metric = DiskResource.Metadata.Metric }).ColumnsOf(schema);
        _containerColumns = [.. Enumerable.Range(0, schema.Count).Where(i => schema.Descriptors[i].Name == "container.cpu.time")];
        _rebootColumns = [.. Enumerable.Range(0, schema.Count).Where(i => schema.Descriptors[i].Name == "system.reboot.required")];
        _applicationCount = schema.Descriptors.Count(d => d.Name == "application.up");
        _allColumns = [.. _sourceColumns.SelectMany(c => c).SelectMany(c => new[] { c, schema.Rates.Of(c) }).Where(c => c >= 0)
            .Concat(_inodeColumns).Concat(_metadataColumns).Concat(_rebootColumns).Distinct().Order()];
    }

    public static NodeSummaryReader ForSchema(MetricSchema schema) => ReadersBySchema.GetValue(schema, s => new NodeSummaryReader(s));

    /// <summary>Computes the summary of a sample.</summary>
    /// <param name="previous">The preceding sample with the same schema, or null if rates cannot be calculated.</param>
    public NodeSummary Read(Sample sample, Sample? previous)
    {
        var summary = new NodeSummary
        {
            TimeMs = sample.TimeMs,
            Containers = _containerColumns.Count(column => sample.Values[column] != MetricValue.Missing),
            Applications = _applicationCount,
            Inodes = Max(_inodeColumns, sample.Values) is > 0 and var inodes ? (float)inodes : 0,
            DiskMetadata = Max(_metadataColumns, sample.Values) is > 0 and var metadata ? (float)metadata : 0,
        };
        if (Max(_rebootColumns, sample.Values) is var reboot and not double.NaN)
        {
            summary.RebootRequired = reboot > 0;
        }

        for (var i = 0; i < _sourceColumns.Length; i++)
        {
            var column = SummaryColumn.All[i];
            var columns = _sourceColumns[i];
            var value = column.Unit.EndsWith("/s", StringComparison.Ordinal) ? SumRates(columns, sample, previous)
                : column.IsHighest ? Max(columns, sample.Values)
                : Sum(columns, sample.Values);
            column.Set(summary, column.Unit == "1" ? Clamp(value) : value);
        }

        return summary;
    }

    /// <summary>Invokes <paramref name="callback"/> with the timestamp and CPU utilization (0 to 1) of each sample.</summary>
    public void ReadCpuUsage(SampleRun run, Action<long, double> callback)
    {
        long[][] values = [.. _cpuColumns.Select(run.GetValues)];
        for (var i = 0; i < run.Count; i++)
        {
            var sum = new GaugeSum();
            for (var c = 0; c < values.Length; c++)
            {
                sum.Add(_schema.Descriptors[_cpuColumns[c]], values[c][i]);
            }

            callback(run.Samples.Times[i], Clamp(sum.Value));
        }
    }

    /// <summary>Returns the indexes of all columns that contribute to the summary, in ascending order.</summary>
    public int[] GetColumns() => _allColumns;

    private static double Clamp(double fraction) => double.IsNaN(fraction) ? fraction : Math.Clamp(fraction, 0, 1);

    private double Sum(int[] columns, ReadOnlySpan<long> values)
    {
        var sum = new GaugeSum();
        foreach (var column in columns)
        {
            sum.Add(_schema.Descriptors[column], values[column]);
        }

        return sum.Value;
    }

    private double Max(int[] columns, ReadOnlySpan<long> values)
    {
        var max = double.NaN;
        foreach (var column in columns)
        {
            var value = _schema.Descriptors[column].ToDouble(values[column]);
            if (!double.IsNaN(value) && !(max >= value))
            {
                max = value;
            }
        }

        return max;
    }

    private double SumRates(int[] columns, Sample sample, Sample? previous)
    {
        var rates = new RateSum();
        foreach (var column in columns)
        {
            if (sample.Values[column] != MetricValue.Missing)
            {
                rates.Add(CounterRate.GetDisplayValue(_schema, column, sample, previous));
            }
        }

        return rates.Value;
    }
}
