using System.Buffers;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes.History;

/// <summary>Puts the samples of one selector into steps: least, mean and most of each. Runs come in the order of time. Pure.</summary>
internal sealed class SeriesBuilder : IDisposable
{
    private readonly Func<MetricSchema, int[]> _columns;
    private readonly MetricDescriptor _metric;
    private readonly HistoryRange _range;
    private readonly int[] _count;

    // An hour of seconds is a hundred KB. The values of a step with a count of 0 have no meaning.
    private double[] _min;
    private double[] _max;
    private double[] _sum;
    private readonly double[]? _last;
    private readonly Dictionary<ulong, int[]> _plans = [];
    private readonly Dictionary<ulong, Reading> _before = [];

    /// <summary>Starts an empty series.</summary>
    /// <param name="metric">A matching metric, for the unit. Columns of another kind are left out: levels and rates do not mix.</param>
    /// <param name="range">Time and step of the series.</param>
    public SeriesBuilder(MetricSelector selector, MetricDescriptor metric, HistoryRange range)
        : this(schema => [.. SeriesPlan.Columns(schema, selector).Where(c => schema.Descriptors[c].Kind == metric.Kind)], metric, range) =>
        Selector = selector;

    /// <summary>The same for columns that somebody else chooses.</summary>
    /// <param name="columns">Those of a schema, ascending; their sum is the series.</param>
    /// <param name="metric">One of them.</param>
    /// <param name="range">The time that is asked for, and how long a step is.</param>
    /// <param name="withReadings">Keeps the last reading of each step, of a counter in a single column.</param>
    public SeriesBuilder(Func<MetricSchema, int[]> columns, MetricDescriptor metric, HistoryRange range, bool withReadings = false)
    {
        if (withReadings)
        {
            _last = new double[range.Steps];
            Array.Fill(_last, double.NaN);
        }

        _columns = columns;
        _metric = metric;
        _range = range;
        _min = Rent();
        _max = Rent();
        _sum = Rent();
        _count = new int[range.Steps];

        double[] Rent() => ArrayPool<double>.Shared.Rent(range.Steps);
    }

    /// <summary>The columns of a schema that are needed.</summary>
    /// <exception cref="QueryRefusedException">The selector is ambiguous there.</exception>
    public int[] Columns(MetricSchema schema)
    {
        if (!_plans.TryGetValue(schema.Hash, out var columns))
        {
            _plans.Add(schema.Hash, columns = _columns(schema));
        }

        return columns;
    }

    /// <summary>The columns to read from raw samples: those of <see cref="Columns"/> and their rate columns.</summary>
    public IEnumerable<int> SampleColumns(MetricSchema schema) =>
        Columns(schema).Concat(Columns(schema).Select(schema.Rates.Of).Where(rate => rate >= 0));

    /// <summary>The columns whose rollups make up the series. For slow counters these are the rate columns.</summary>
    public int[] RollupColumns(MetricSchema schema) => (_last is null ? schema.Rates.OfAll(Columns(schema)) : null) ?? Columns(schema);

    /// <summary>The requested selector; null when columns were requested.</summary>
    public MetricSelector? Selector { get; }

    /// <summary>How long before their first points series need samples: a rate needs the reading before it.</summary>
    public static long BeforeMs(IReadOnlyList<SeriesBuilder> series) =>
        series.Any(s => s._metric.Kind == MetricKind.Counter) ? CounterRate.LongestGapMs : 0;

    /// <param name="timeMs">Start of its bucket, Unix milliseconds.</param>
    /// <param name="rollup">Levels or rates.</param>
    public void Add(long timeMs, in Rollup rollup, MetricDescriptor metric)
    {
        if (timeMs < _range.FromMs || timeMs >= _range.ToMs || rollup.Count == 0)
        {
            return;
        }

        var rate = metric.Kind == MetricKind.Counter ? 1000 : 1;
        var least = metric.ToDouble(rollup.Min) / rate;
        var most = metric.ToDouble(rollup.Max) / rate;
        var i = (int)((timeMs - _range.FromMs) / _range.StepMs);
        _min[i] = _count[i] == 0 ? least : Math.Min(_min[i], least);
        _max[i] = _count[i] == 0 ? most : Math.Max(_max[i], most);

        // Through the mean of integers: one rounding, and none at all where all levels are the same.
        var mean = rollup.Sum % rollup.Count == 0
            ? metric.ToDouble((long)(rollup.Sum / rollup.Count))
            : (double)rollup.Sum / rollup.Count * Math.Pow(10, metric.Scale);
        _sum[i] = (_count[i] == 0 ? 0 : _sum[i]) + (mean / rate * rollup.Count);
        _count[i] += rollup.Count;
        if (_last is not null && rollup.Last != MetricValue.Missing)
        {
            // Runs of different schemas within one hour may come in any order.
            _last[i] = double.MaxNumber(_last[i], metric.ToDouble(rollup.Last));
        }
    }

    /// <summary>Takes the samples of a run.</summary>
    /// <param name="run">The next in the order of time.</param>
    /// <param name="countFromMs">Samples before this only serve the rates of those after it.</param>
    public void Add(SampleRun run, long countFromMs)
    {
        var columns = Columns(run.Schema);
        if (columns.Length == 0)
        {
            return;
        }

        var values = Array.ConvertAll(columns, run.Values);
        if (_metric.Kind == MetricKind.Counter)
        {
            AddRates(run, columns, values, countFromMs);
            return;
        }

        for (var i = 0; i < run.Count; i++)
        {
            var sum = new LevelSum();
            for (var c = 0; c < columns.Length; c++)
            {
                sum.Add(run.Schema.Descriptors[columns[c]], values[c][i]);
            }

            Put(run.Samples.Times[i], sum.Value, countFromMs);
        }
    }

    /// <summary>All steps that have a point.</summary>
    public IEnumerable<HistoryPoint> Points()
    {
        for (var i = 0; i < _count.Length; i++)
        {
            if (_count[i] > 0)
            {
                yield return new HistoryPoint(_range.FromMs + (i * _range.StepMs), _count[i], _min[i], _sum[i] / _count[i], _max[i])
                {
                    Last = _last?[i] ?? double.NaN,
                };
            }
        }
    }

    /// <summary>The same as a message.</summary>
    public HistorySeries Build()
    {
        var series = new HistorySeries { Selector = Selector, Unit = SeriesPlan.Unit(_metric) };
        series.TimeMs.Capacity = series.Avg.Capacity = _count.Length - _count.AsSpan().Count(0);
        foreach (var point in Points())
        {
            series.Add(point.TimeMs, point.Min, point.Mean, point.Max);
        }

        return series;
    }

    /// <summary>Returns its memory to the pool; it can't be used after this.</summary>
    public void Dispose()
    {
        foreach (var rented in new[] { _min, _max, _sum })
        {
            ArrayPool<double>.Shared.Return(rented);
        }

        _min = _max = _sum = [];
    }

    private void AddRates(SampleRun run, int[] columns, long[][] values, long countFromMs)
    {
        var before = Before(run.Incarnation, run.Schema, columns);
        var rateColumns = Array.ConvertAll(columns, run.Schema.Rates.Of);
        var heldRates = Array.ConvertAll(rateColumns, rate => rate < 0 ? null : run.Values(rate));
        for (var i = 0; i < run.Count; i++)
        {
            var timeMs = run.Samples.Times[i];
            var rates = new RateSum();
            for (var c = 0; c < columns.Length; c++)
            {
                var now = values[c][i];
                if (now != MetricValue.Missing)
                {
                    rates.Add(heldRates[c] is { } held
                        ? run.Schema.Descriptors[rateColumns[c]].ToDouble(held[i])
                        : CounterRate.PerSecond(run.Schema.Descriptors[columns[c]], before.Values[c], now, timeMs - before.TimeMs));
                }

                before.Values[c] = now;
            }

            before.TimeMs = timeMs;
            Put(timeMs, rates.Value, countFromMs);
            if (_last is not null && timeMs >= _range.FromMs && timeMs < _range.ToMs && before.Values[0] != MetricValue.Missing)
            {
                _last[(timeMs - _range.FromMs) / _range.StepMs] = run.Schema.Descriptors[columns[0]].ToDouble(before.Values[0]);
            }
        }
    }

    /// <summary>The last reading of these metrics, whatever the schema was then.</summary>
    private Reading Before(ulong incarnation, MetricSchema schema, int[] columns)
    {
        var known = _before.GetValueOrDefault(incarnation);
        if (known?.Schema.Hash == schema.Hash)
        {
            return known;
        }

        var values = new long[columns.Length];
        for (var c = 0; c < columns.Length; c++)
        {
            var place = known is null ? -1 : Array.IndexOf(known.Columns, known.Schema.IndexOf(schema.Descriptors[columns[c]]));
            values[c] = place < 0 ? MetricValue.Missing : known!.Values[place];
        }

        return _before[incarnation] = new Reading(schema, columns, values) { TimeMs = known?.TimeMs ?? 0 };
    }

    private void Put(long timeMs, double value, long countFromMs)
    {
        if (timeMs < _range.FromMs || timeMs >= _range.ToMs || timeMs < countFromMs || double.IsNaN(value))
        {
            return;
        }

        var i = (int)((timeMs - _range.FromMs) / _range.StepMs);
        _min[i] = _count[i] == 0 ? value : Math.Min(_min[i], value);
        _max[i] = _count[i] == 0 ? value : Math.Max(_max[i], value);
        _sum[i] = _count[i] == 0 ? value : _sum[i] + value;
        _count[i]++;
    }

    /// <summary>The last reading of an incarnation's counters.</summary>
    private sealed record Reading(MetricSchema Schema, int[] Columns, long[] Values)
    {
        public long TimeMs { get; set; }
    }
}
