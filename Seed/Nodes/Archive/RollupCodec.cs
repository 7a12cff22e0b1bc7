using ClusterMonitor.Messages.Metrics.Dense;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>
/// Rollups as columns of a block, five for each series, so that what follows from the rest is zero and costs nothing:
/// count; least; most - least; sum - count * least; last - least. Of a counter: last reading, and the sum less what the reading has grown
/// by since the bucket before, which is the same unless something is missing. Pure.
/// </summary>
internal static class RollupCodec
{
    /// <summary>Columns of a series.</summary>
    public const int Columns = 5;

    /// <summary>
    /// Sums of counters are compared with their readings; runs written before have 0 here and sum - count * least for counters too.
    /// </summary>
    public const int Form = 1;

    /// <summary>Rates are in thousandths: a counter that grows by one adds this much to the sum of the rates of each second.</summary>
    private const long Thousandths = 1000;

    /// <summary>A run of buckets of one schema.</summary>
    public static RollupRun Encode(RollupSeries series)
    {
        var columns = new long[series.Layout.Count * Columns][];
        for (var s = 0; s < series.Layout.Count; s++)
        {
            Split(series.Buckets[s], IsReading(series.Layout, s), columns.AsSpan(s * Columns, Columns));
        }

        var block = DenseBlock.Encode(series.Layout.Schema.Hash, new SampleColumns(series.Times, columns, [], []), neighbours: Columns);
        var run = new RollupRun { SchemaHash = series.Layout.Schema.Hash, Form = Form, Block = UnsafeByteOperations.UnsafeWrap(block) };
        foreach (var sum in series.Layout.Sums)
        {
            run.Sums.Add(new SumOfColumns { Columns = { sum } });
        }

        return run;
    }

    /// <summary>Whether the last of a series is a counter's reading, which has nothing to do with its rates.</summary>
    public static bool IsReading(RollupLayout layout, int series) =>
        series < layout.Schema.Count && layout.Schema.Descriptors[series].Kind == MetricKind.Counter;

    /// <summary>The expected sum of a bucket; only the difference is stored.</summary>
    /// <param name="bucket">Its count, minimum and last value are known.</param>
    public static long ExpectedSum(int form, bool isReading, in Rollup bucket, long lastBefore) => unchecked(
        form >= Form && isReading && lastBefore != MetricValue.Missing && bucket.Last != MetricValue.Missing
            ? Thousandths * (bucket.Last - lastBefore)
            : bucket.Count * bucket.Min);

    private static void Split(Rollup[] buckets, bool isReading, Span<long[]> into)
    {
        for (var c = 0; c < Columns; c++)
        {
            into[c] = new long[buckets.Length];
        }

        var lastBefore = MetricValue.Missing;
        for (var i = 0; i < buckets.Length; i++)
        {
            ref readonly var bucket = ref buckets[i];
            var has = bucket.Count > 0;
            into[0][i] = bucket.Count;
            into[1][i] = has ? bucket.Min : MetricValue.Missing;
            into[2][i] = has ? unchecked(bucket.Max - bucket.Min) : MetricValue.Missing;
            into[3][i] = has ? unchecked((long)bucket.Sum - ExpectedSum(Form, isReading, bucket, lastBefore)) : MetricValue.Missing;
            into[4][i] = bucket.Last == MetricValue.Missing ? MetricValue.Missing
                : isReading ? bucket.Last
                : unchecked(bucket.Last - bucket.Min);
            lastBefore = bucket.Last;
        }
    }
}

/// <summary>Reads single series of a run of buckets.</summary>
internal sealed class RollupRunReader
{
    private readonly SampleBlockReader _block;
    private readonly int _form;

    /// <summary>Opens a run.</summary>
    /// <param name="run">As it is stored in a row.</param>
    /// <param name="schema">What the columns were that it was made of.</param>
    /// <param name="like">The layout of another run, which is taken if it is the same.</param>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public RollupRunReader(RollupRun run, MetricSchema schema, RollupLayout? like = null)
    {
        Layout = like is not null && like.Schema.Hash == schema.Hash && like.Sums.Count == run.Sums.Count && IsSame(like.Sums, run.Sums)
            ? like
            : new RollupLayout(schema, [.. run.Sums.Select(s => s.Columns.ToArray())]);
        _block = SampleBlock.Open(run.Block.Memory);
        _form = run.Form;
        if (_block.Columns != Layout.Count * RollupCodec.Columns
            || Layout.Sums.Any(s => s.Length == 0 || s.Any(c => c < 0 || c >= schema.Count)) || _form is < 0 or > RollupCodec.Form)
        {
            throw new InvalidDataException($"a run of rollups of form {_form} has {_block.Columns} columns for {Layout.Count} series");
        }
    }

    /// <summary>Names the series that are in the run.</summary>
    public RollupLayout Layout { get; }

    /// <summary>Begin of each bucket.</summary>
    public ReadOnlySpan<long> Times => _block.Times;

    private static bool IsSame(IReadOnlyList<int[]> sums, IReadOnlyList<SumOfColumns> others)
    {
        for (var s = 0; s < sums.Count; s++)
        {
            var sum = sums[s];
            var other = others[s].Columns;
            for (var c = 0; c < sum.Length; c++)
            {
                if (other.Count != sum.Length || other[c] != sum[c])
                {
                    return false;
                }
            }
        }

        return true;
    }

    /// <summary>All buckets of all series.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public RollupSeries ReadAll() => new(Layout, Times.ToArray(), [.. Enumerable.Range(0, Layout.Count).Select(Read)]);

    /// <summary>The buckets of a series.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public Rollup[] Read(int series)
    {
        var columns = new long[RollupCodec.Columns][];
        for (var c = 0; c < columns.Length; c++)
        {
            _block.ReadColumn((series * RollupCodec.Columns) + c, columns[c] = new long[_block.Count]);
        }

        var isReading = RollupCodec.IsReading(Layout, series);
        var buckets = new Rollup[_block.Count];
        var lastBefore = MetricValue.Missing;
        for (var i = 0; i < buckets.Length; i++)
        {
            var count = columns[0][i];
            var least = columns[1][i];
            var last = columns[4][i];
            if (count is < 0 or > int.MaxValue)
            {
                throw new InvalidDataException($"a rollup counts {count} samples");
            }

            ref var bucket = ref buckets[i];
            bucket.Count = (int)count;
            bucket.Last = last == MetricValue.Missing || isReading ? last : unchecked(last + least);
            if (count > 0)
            {
                bucket.Min = least;
                bucket.Max = unchecked(least + columns[2][i]);
                bucket.Sum = unchecked(RollupCodec.ExpectedSum(_form, isReading, bucket, lastBefore) + columns[3][i]);
            }

            lastBefore = bucket.Last;
        }

        return buckets;
    }
}
