namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>A reading that a later one is compared with.</summary>
internal readonly record struct EarlierSample(MetricSchema Schema, long TimeMs, IReadOnlyList<long> Values)
{
    public static EarlierSample LastOf(SampleRun run) => new(run.Schema, run.LastMs, run.Samples.Row(run.Count - 1));
}

/// <summary>
/// Rolls the samples of an hour up into minutes. The result depends on nothing but the samples, so an hour can be rolled up again. Pure.
/// </summary>
/// <param name="layoutOf">Returns the series of a schema.</param>
internal sealed class RollupBuilder(Func<MetricSchema, RollupLayout> layoutOf)
{
    private readonly Dictionary<ulong, EarlierSample> _before = [];

    /// <summary>The last reading of an incarnation before the hour: the first rate of the hour needs it.</summary>
    public void Begin(ulong incarnation, EarlierSample reading) => _before[incarnation] = reading;

    /// <summary>The minutes of all samples of the hour, by schema.</summary>
    /// <param name="runs">In the order of time.</param>
    public List<RollupSeries> Minutes(IReadOnlyList<SampleRun> runs)
    {
        var parts = new List<(SampleRun Run, EarlierSample Before)>();
        foreach (var run in runs)
        {
            parts.Add((run, _before.GetValueOrDefault(run.Incarnation)));
            _before[run.Incarnation] = EarlierSample.LastOf(run);
        }

        return [.. parts.GroupBy(p => p.Run.Schema.Hash).Select(same => RollUp(layoutOf(same.First().Run.Schema), [.. same]))];
    }

    private static RollupSeries RollUp(RollupLayout layout, IReadOnlyList<(SampleRun Run, EarlierSample Before)> parts)
    {
        long[] minutes = [.. parts
            .SelectMany(p => p.Run.Samples.Times)
            .Select(t => ArchiveTimes.Floor(t, ArchiveTimes.MinuteMs))
            .Distinct()
            .Order()];
        var buckets = new Rollup[layout.Count][];
        for (var s = 0; s < buckets.Length; s++)
        {
            Array.Fill(buckets[s] = new Rollup[minutes.Length], Rollup.Empty);
        }

        foreach (var (run, before) in parts)
        {
            Add(layout, buckets, run.Samples, new RateMaker(run, before), SpansOf(run.Samples.Times, minutes));
        }

        return new RollupSeries(layout, minutes, buckets);
    }

    private static void Add(RollupLayout layout, Rollup[][] buckets, SampleColumns samples, RateMaker rates, List<BucketSpan> spans)
    {
        var sums = new SumMaker(layout, samples.Count);
        for (var c = 0; c < samples.Values.Length; c++)
        {
            var values = samples.Values[c];
            var isCounter = layout.Schema.Descriptors[c].Kind == MetricKind.Counter;
            var levels = isCounter ? rates.Of(c) : values;
            Add(buckets[c], levels, values, spans);
            sums.Add(c, levels, values);
        }

        for (var s = 0; s < layout.Sums.Count; s++)
        {
            var sum = sums.Of(s);
            Add(buckets[layout.Schema.Count + s], sum, sum, spans);
        }
    }

    /// <param name="levels">Levels or rates.</param>
    /// <param name="readings">Of which the last is kept.</param>
    /// <param name="spans">Which samples belong to which bucket.</param>
    private static void Add(Rollup[] buckets, long[] levels, long[] readings, List<BucketSpan> spans)
    {
        foreach (var (bucket, from, to) in spans)
        {
            buckets[bucket].Add(levels.AsSpan(from, to - from));
            var last = readings.AsSpan(from, to - from).LastIndexOfAnyExcept(MetricValue.Missing);
            if (last >= 0)
            {
                buckets[bucket].Last = readings[from + last];
            }
        }
    }

    private static List<BucketSpan> SpansOf(long[] times, long[] minutes)
    {
        var spans = new List<BucketSpan>();
        for (var from = 0; from < times.Length;)
        {
            var minute = ArchiveTimes.Floor(times[from], ArchiveTimes.MinuteMs);
            var to = from + 1;
            while (to < times.Length && times[to] < minute + ArchiveTimes.MinuteMs)
            {
                to++;
            }

            spans.Add(new BucketSpan(Array.BinarySearch(minutes, minute), from, to));
            from = to;
        }

        return spans;
    }

    /// <summary>Samples [<paramref name="From"/>, <paramref name="To"/>) belong to a bucket.</summary>
    private readonly record struct BucketSpan(int Bucket, int From, int To);
}

/// <summary>
/// The rates of a run's counters since the reading before, in thousandths per second; missing across a gap, a reset or a wrap.
/// </summary>
internal sealed class RateMaker(SampleRun run, EarlierSample before)
{
    // The largest value that can be multiplied by a million.
    private const long SmallEnough = long.MaxValue / 1_000_000;

    private readonly long[] _rates = new long[run.Count];

    /// <summary>The values of one column; valid until the next call.</summary>
    public long[] Of(int column)
    {
        var times = run.Samples.Times;
        var values = run.Samples.Values[column];
        var earlier = Earlier(column);
        var earlierMs = before.Schema is null ? long.MinValue / 2 : before.TimeMs;
        for (var i = 0; i < times.Length; i++)
        {
            var elapsed = times[i] - earlierMs;
            var value = values[i];
            _rates[i] = elapsed is > 0 and <= CounterRate.LongestGapMs && earlier != MetricValue.Missing && value >= earlier
                ? Rate(earlier, value, elapsed)
                : MetricValue.Missing;
            earlier = value;
            earlierMs = times[i];
        }

        return _rates;
    }

    private long Earlier(int column)
    {
        if (before.Schema is null)
        {
            return MetricValue.Missing;
        }

        var there = before.Schema.Hash == run.Schema.Hash ? column : before.Schema.IndexOf(run.Schema.Descriptors[column]);
        return there < 0 ? MetricValue.Missing : before.Values[there];
    }

    private static long Rate(long earlier, long later, long elapsedMs)
    {
        var grown = unchecked(later - earlier);
        if (grown is >= 0 and < SmallEnough)
        {
            return elapsedMs == 1000 ? grown * 1000 : grown * 1_000_000 / elapsedMs;
        }

        var rate = ((Int128)later - earlier) * 1_000_000 / elapsedMs;
        return rate < long.MaxValue ? (long)rate : MetricValue.Missing;
    }
}

/// <summary>
/// Adds columns up to the sums of a layout, as <see cref="RateSum"/> and <see cref="LevelSum"/> do: an unknown rate makes the sum unknown,
/// a level that is not there is left out.
/// </summary>
internal sealed class SumMaker
{
    private const long Unknown = long.MaxValue;

    private readonly RollupLayout _layout;
    private readonly long[][] _sums;

    /// <summary>Begins with nothing.</summary>
    public SumMaker(RollupLayout layout, int samples)
    {
        _layout = layout;
        _sums = new long[layout.Sums.Count][];
        for (var s = 0; s < _sums.Length; s++)
        {
            Array.Fill(_sums[s] = new long[samples], MetricValue.Missing);
        }
    }

    /// <summary>Adds a column to all sums that it is part of.</summary>
    /// <param name="column">The place of the column in its schema.</param>
    /// <param name="levels">Levels or rates.</param>
    /// <param name="readings">What was measured: a rate that is unknown though there is a reading makes the sum unknown.</param>
    public void Add(int column, long[] levels, long[] readings)
    {
        foreach (var s in _layout.SumsWith(column))
        {
            var sum = _sums[s];
            for (var i = 0; i < sum.Length; i++)
            {
                if (levels[i] == MetricValue.Missing)
                {
                    sum[i] = readings[i] == MetricValue.Missing ? sum[i] : Unknown;
                }
                else if (sum[i] != Unknown)
                {
                    sum[i] = sum[i] == MetricValue.Missing ? levels[i] : Both(sum[i], levels[i]);
                }
            }
        }
    }

    /// <summary>A sum, once all columns were added.</summary>
    public long[] Of(int sum)
    {
        var metric = _layout.Metric(_layout.Schema.Count + sum);

        // Shares that were rounded one by one make no more than the whole.
        var whole = metric.Kind == MetricKind.Gauge && metric.Unit == "1" && metric.Scale <= 0
            ? (long)Math.Pow(10, -metric.Scale)
            : long.MaxValue;
        var values = _sums[sum];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = values[i] == Unknown ? MetricValue.Missing : Math.Min(values[i], whole);
        }

        return values;
    }

    private static long Both(long one, long other)
    {
        var sum = unchecked(one + other);
        return ((one ^ sum) & (other ^ sum)) < 0 ? Unknown : sum;
    }
}
