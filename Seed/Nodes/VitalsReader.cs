using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>Reads the summary of a node out of samples of one schema. Knows which columns count; pure.</summary>
internal sealed class VitalsReader
{
    // Machines of one kind have one schema.
    private static readonly ConditionalWeakTable<MetricSchema, VitalsReader> s_readers = [];

    private readonly MetricSchema _schema;

    /// <summary>Of each column of the summary, the columns of the schema that it is made of.</summary>
    private readonly int[][] _columns;
    private readonly int[] _busy;
    private readonly int[] _all;
    private readonly int[] _containers;

    private VitalsReader(MetricSchema schema)
    {
        _schema = schema;
        _columns = [.. SummaryColumn.All.Select(c => c.ColumnsOf(schema))];
        _busy = SummaryColumn.Cpu.ColumnsOf(schema);
        _containers = [.. Enumerable.Range(0, schema.Count).Where(i => schema.Descriptors[i].Name == "container.cpu.time")];
        _all = [.. _columns.SelectMany(c => c).Distinct().Order()];
    }

    public static VitalsReader Of(MetricSchema schema) => s_readers.GetValue(schema, s => new VitalsReader(s));

    /// <summary>The summary of a sample.</summary>
    /// <param name="previous">The one before it, of the same schema, or null: then there are no rates.</param>
    public NodeVitals Read(Sample sample, Sample? previous)
    {
        var vitals = new NodeVitals
        {
            TimeMs = sample.TimeMs,
            Containers = _containers.Count(column => sample.Values[column] != MetricValue.Missing),
        };
        for (var i = 0; i < _columns.Length; i++)
        {
            var column = SummaryColumn.All[i];
            var columns = _columns[i];
            var value = column.Unit.EndsWith("/s", StringComparison.Ordinal) ? Rate(columns, sample, previous)
                : column.IsHighest ? Max(columns, sample.Values)
                : Sum(columns, sample.Values);
            column.Set(vitals, column.Unit == "1" ? Clamp(value) : value);
        }

        return vitals;
    }

    /// <summary>Calls <paramref name="each"/> for each sample with its time and busy CPU (0 to 1).</summary>
    public void ReadBusy(SampleRun run, Action<long, double> each)
    {
        long[][] values = [.. _busy.Select(run.Values)];
        for (var i = 0; i < run.Count; i++)
        {
            var sum = new LevelSum();
            for (var c = 0; c < values.Length; c++)
            {
                sum.Add(_schema.Descriptors[_busy[c]], values[c][i]);
            }

            each(run.Samples.Times[i], Clamp(sum.Value));
        }
    }

    /// <summary>All columns that it reads, ascending.</summary>
    public int[] Columns() => _all;

    private static double Clamp(double fraction) => double.IsNaN(fraction) ? fraction : Math.Clamp(fraction, 0, 1);

    private double Sum(int[] columns, ReadOnlySpan<long> values)
    {
        var sum = new LevelSum();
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

    private double Rate(int[] columns, Sample sample, Sample? previous)
    {
        if (previous is null)
        {
            return double.NaN;
        }

        var rates = new RateSum();
        foreach (var column in columns)
        {
            if (sample.Values[column] != MetricValue.Missing)
            {
                rates.Add(CounterRate.PerSecond(
                    _schema.Descriptors[column], previous.Values[column], sample.Values[column], sample.TimeMs - previous.TimeMs));
            }
        }

        return rates.Value;
    }
}
