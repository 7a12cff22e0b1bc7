using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>The rolled-up series of a schema: each column, and the sums that people get by leaving attributes out. Pure.</summary>
internal sealed class RollupLayout
{
    // A column with n attributes matches 2^n selectors. Few metrics have more than three attributes.
    private const int MaxAttributes = 5;

    private ILookup<int, int>? _sumsWith;

    /// <summary>Looks for the sums of a schema.</summary>
    public RollupLayout(MetricSchema schema)
        : this(schema, FindSums(schema))
    {
    }

    /// <summary>With sums that were found before.</summary>
    public RollupLayout(MetricSchema schema, IReadOnlyList<int[]> sums)
    {
        Schema = schema;
        Sums = sums;
    }

    /// <summary>The sums that a column is part of.</summary>
    public IEnumerable<int> SumsWith(int column) =>
        (_sumsWith ??= Sums.SelectMany((columns, sum) => columns.Select(c => (Column: c, Sum: sum))).ToLookup(p => p.Column, p => p.Sum))
            [column];

    /// <summary>The schema whose columns are the first series.</summary>
    public MetricSchema Schema { get; }

    /// <summary>Columns of each sum; they follow the schema's own series.</summary>
    public IReadOnlyList<int[]> Sums { get; }

    public int Count => Schema.Count + Sums.Count;

    /// <summary>The series whose columns these are, or -1.</summary>
    public int Find(int[] columns)
    {
        if (columns.Length == 1)
        {
            return columns[0];
        }

        for (var i = 0; i < Sums.Count; i++)
        {
            if (Sums[i].AsSpan().SequenceEqual(columns))
            {
                return Schema.Count + i;
            }
        }

        return -1;
    }

    /// <summary>The metric of a series; of a sum, that of its first column.</summary>
    public MetricDescriptor Metric(int series) => Schema.Descriptors[series < Schema.Count ? series : Sums[series - Schema.Count][0]];

    // Linear in the number of columns: each one is added to the selectors that it matches, and each selector is resolved once.
    private static List<int[]> FindSums(MetricSchema schema)
    {
        var selectors = new OrderedDictionary<string, (string[] Keys, List<int> Columns)>(StringComparer.Ordinal);
        foreach (var (column, metric) in schema.Descriptors.Index().Where(c => SeriesPlan.CanBeSummed(c.Item)))
        {
            var attributes = metric.Attributes.Length <= MaxAttributes ? metric.Attributes : [];
            for (var mask = 0; mask < 1 << attributes.Length; mask++)
            {
                var kept = attributes.Where((_, a) => (mask & (1 << a)) != 0).ToList();
                var key = string.Join('\0', kept.Select(a => $"{a.Key}={a.Value}").Prepend(metric.Name));
                if (!selectors.TryGetValue(key, out var selector))
                {
                    selectors.Add(key, selector = ([.. kept.Select(a => a.Key)], []));
                }

                selector.Columns.Add(column);
            }
        }

        var sums = selectors.Values
            .Select(s => SumOf(schema, s.Keys, s.Columns))
            .OfType<int[]>()
            .DistinctBy(columns => string.Join(',', columns))
            .ToList();
        return [.. sums, .. sums.Select(schema.Rates.OfAll).OfType<int[]>()];
    }

    /// <summary>The columns that a selector adds up, if there are several and they have the same scale and kind.</summary>
    private static int[]? SumOf(MetricSchema schema, string[] keys, List<int> columns) =>
        SeriesPlan.TryNarrow(schema, key => !keys.Contains(key), ref columns)
        && columns.Count > 1
        && columns.DistinctBy(c => (schema.Descriptors[c].Scale, schema.Descriptors[c].Kind)).Count() == 1
            ? [.. columns]
            : null;
}

/// <summary>One series in one bucket. Rates are in thousandths of the metric's stored integer per second.</summary>
internal struct Rollup
{
    /// <summary>As many of these as a block may have samples make no more than a <see cref="long"/>.</summary>
    private const long SmallEnough = long.MaxValue / SampleBlock.MaxSamples;

    /// <summary>Levels, or rates, that were there.</summary>
    public int Count;

    /// <summary>The least value.</summary>
    public long Min;

    /// <summary>The highest value.</summary>
    public long Max;

    /// <summary>The sum of the values.</summary>
    public Int128 Sum;

    /// <summary>
    /// The last level; of a counter its last reading; of a sum of counters the last rate. <see cref="MetricValue.Missing"/> if there was
    /// none.
    /// </summary>
    public long Last;

    /// <summary>A bucket that has no value yet.</summary>
    public static Rollup Empty => new() { Last = MetricValue.Missing };

    /// <summary>Takes levels or rates; those that are missing are left out.</summary>
    public void Add(ReadOnlySpan<long> levels)
    {
        var count = 0;
        var least = long.MaxValue;
        var most = long.MinValue;
        var sum = 0L;
        foreach (var level in levels)
        {
            if (level != MetricValue.Missing)
            {
                count++;
                least = Math.Min(least, level);
                most = Math.Max(most, level);
                sum = unchecked(sum + level);
            }
        }

        if (count == 0)
        {
            return;
        }

        (Min, Max) = Count == 0 ? (least, most) : (Math.Min(Min, least), Math.Max(Max, most));
        Sum += least > -SmallEnough && most < SmallEnough ? sum : ExactSum(levels);
        Count += count;
    }

    /// <summary>Takes a bucket that follows this one, or lies within it.</summary>
    public void Add(in Rollup later)
    {
        if (later.Count > 0)
        {
            (Min, Max) = Count == 0 ? (later.Min, later.Max) : (Math.Min(Min, later.Min), Math.Max(Max, later.Max));
            Sum += later.Sum;
            Count += later.Count;
        }

        Last = later.Last == MetricValue.Missing ? Last : later.Last;
    }

    private static Int128 ExactSum(ReadOnlySpan<long> levels)
    {
        Int128 sum = 0;
        foreach (var level in levels)
        {
            sum += level == MetricValue.Missing ? 0 : level;
        }

        return sum;
    }
}

/// <summary>The rollups of one schema.</summary>
/// <param name="Layout">The series, and the columns of each.</param>
/// <param name="Times">Start of each bucket, ascending.</param>
/// <param name="Buckets">By index of the series, then of the minute or hour.</param>
internal sealed record RollupSeries(RollupLayout Layout, long[] Times, Rollup[][] Buckets);
