using System.Buffers;
using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.History.Query;

/// <summary>
/// Aggregates the samples of one selector into the minimum, mean and maximum of each step. Runs must be added in chronological order.
/// </summary>
internal sealed class SeriesBuilder : IDisposable
{
    private readonly Func<MetricSchema, int[]> _selectColumns;
    private readonly MetricDescriptor _metric;
    private readonly HistoryRange _range;
    private readonly int[] _counts;

    // The arrays are pooled because one hour at one-second resolution takes about 100 KB. Entries with a count of 0 are uninitialized.
    private double[] _minValues;
    private double[] _maxValues;
    private double[] _sums;
    private readonly double[]? _lastValues;
    private readonly Dictionary<ulong, int[]> _columnsBySchema = [];
    private readonly HashSet<ulong> _schemasWithAlternatives = [];
    private readonly Dictionary<ulong, CounterReading> _previousReadings = [];
    private int _currentStep;

    /// <summary>Creates a builder for a selector.</summary>
    /// <param name="metric">
    /// A matching metric, which determines the unit and kind. Columns of a different kind are ignored, because gauges and rates cannot be
    /// combined.
    /// </param>
    /// <param name="includeLastValue">Whether to keep the last sample of each step. Only valid for a gauge.</param>
    public SeriesBuilder(MetricSelector selector, MetricDescriptor metric, HistoryRange range, bool includeLastValue = false)
        : this(_ => [], metric, range, includeLastValue)
    {
        Selector = selector;
        _selectColumns = ResolveSelector;
    }

    /// <summary>Creates a builder for an explicit set of columns.</summary>
    /// <param name="columns">Returns the column indexes to sum for a schema, in ascending order.</param>
    /// <param name="metric">The descriptor of any one of the columns.</param>
    /// <param name="includeLastValue">Whether to keep the last raw value of each step. A counter must have a single column.</param>
    public SeriesBuilder(Func<MetricSchema, int[]> columns, MetricDescriptor metric, HistoryRange range, bool includeLastValue = false)
    {
        if (includeLastValue)
        {
            _lastValues = new double[range.StepCount];
            Array.Fill(_lastValues, double.NaN);
        }

        _selectColumns = columns;
        _metric = metric;
        _range = range;
        _minValues = Rent();
        _maxValues = Rent();
        _sums = Rent();
        _counts = new int[range.StepCount];

        double[] Rent() => ArrayPool<double>.Shared.Rent(range.StepCount);
    }

    /// <summary>Returns the columns that make up the series in a schema.</summary>
    /// <exception cref="QueryRefusedException">The selector omits a required attribute.</exception>
    public int[] GetColumns(MetricSchema schema)
    {
        if (!_columnsBySchema.TryGetValue(schema.Hash, out var columns))
        {
            _columnsBySchema.Add(schema.Hash, columns = _selectColumns(schema));
        }

        return columns;
    }

    /// <summary>
    /// Returns true if the columns cannot be summed. A union contains both a series and its replacement, so the selector is only ambiguous
    /// if several of them have values at the same time.
    /// </summary>
    public bool HasAlternatives(MetricSchema schema) => GetColumns(schema).Length > 1 && _schemasWithAlternatives.Contains(schema.Hash);

    /// <summary>Rejects the selector because several alternatives have values at a time, unless it is outside the range.</summary>
    /// <exception cref="QueryRefusedException">The time is in the range.</exception>
    public void RejectOverlap(MetricSchema schema, long timeMs)
    {
        if (timeMs >= _range.FromMs && timeMs < _range.ToMs)
        {
            throw SelectorResolver.CreateAmbiguityException(schema, Selector!, GetColumns(schema));
        }
    }

    /// <summary>Returns the columns to read from raw samples, which are the series columns and their rate columns.</summary>
    public IEnumerable<int> GetSampleColumns(MetricSchema schema) =>
        GetColumns(schema).Concat(GetColumns(schema).Select(schema.Rates.Of).Where(rate => rate >= 0));

    /// <summary>Returns the columns to read from rollups. For infrequently sampled counters, these are the rate columns.</summary>
    public int[] GetRollupColumns(MetricSchema schema) =>
        (_lastValues is null ? schema.Rates.OfAll(GetColumns(schema)) : null) ?? GetColumns(schema);

    /// <summary>The selector, or null if the builder was created from explicit columns.</summary>
    public MetricSelector? Selector { get; }

    /// <summary>
    /// Returns the lookback period to read before the start of the range. Calculating a rate requires the preceding sample.
    /// </summary>
    public static long GetLookbackMs(IReadOnlyList<SeriesBuilder> series) =>
        series.Any(s => s._metric.Kind == MetricKind.Counter) ? CounterRate.MaxGapMs : 0;

    /// <param name="timeMs">The start of the bucket, as Unix time in milliseconds.</param>
    public void Add(long timeMs, in Rollup rollup, MetricDescriptor metric)
    {
        if (timeMs < _range.FromMs || timeMs >= _range.ToMs || rollup.Count == 0)
        {
            return;
        }

        var divisor = metric.Kind == MetricKind.Counter ? 1000 : 1;
        var min = metric.ToDouble(rollup.Min) / divisor;
        var max = metric.ToDouble(rollup.Max) / divisor;
        var i = (int)((timeMs - _range.FromMs) / _range.StepMs);
        _minValues[i] = _counts[i] == 0 ? min : Math.Min(_minValues[i], min);
        _maxValues[i] = _counts[i] == 0 ? max : Math.Max(_maxValues[i], max);

        // Compute the mean on the raw integers so that it is rounded at most once, and is exact for constant values.
        var mean = rollup.Sum % rollup.Count == 0
            ? metric.ToDouble((long)(rollup.Sum / rollup.Count))
            : (double)rollup.Sum / rollup.Count * Math.Pow(10, metric.Scale);
        _sums[i] = (_counts[i] == 0 ? 0 : _sums[i]) + (mean / divisor * rollup.Count);
        _counts[i] += rollup.Count;
        if (_lastValues is not null && rollup.Last != MetricValue.Missing)
        {
            // Keep the highest counter value, because runs with different schemas can appear in any order within an hour.
            var last = metric.ToDouble(rollup.Last);
            _lastValues[i] = _metric.Kind == MetricKind.Counter ? double.MaxNumber(_lastValues[i], last) : last;
        }
    }

    /// <summary>Adds the next run in chronological order.</summary>
    /// <param name="includeFromMs">Samples before this time are only used as the baseline for rates.</param>
    public void Add(SampleRun run, long includeFromMs)
    {
        var columns = GetColumns(run.Schema);
        if (columns.Length == 0)
        {
            return;
        }

        var values = Array.ConvertAll(columns, run.GetValues);
        if (HasAlternatives(run.Schema))
        {
            RejectOverlaps(run, values);
        }

        if (_metric.Kind == MetricKind.Counter)
        {
            AddRates(run, columns, values, includeFromMs);
            return;
        }

        var metrics = Array.ConvertAll(columns, column => run.Schema.Descriptors[column]);
        var times = run.Samples.Times;
        for (var i = 0; i < times.Length; i++)
        {
            var sum = new GaugeSum();
            for (var c = 0; c < metrics.Length; c++)
            {
                sum.Add(metrics[c], values[c][i]);
            }

            AddValue(times[i], sum.Value, includeFromMs);
        }
    }

    /// <summary>Returns a point for each non-empty step.</summary>
    public IEnumerable<HistoryPoint> GetPoints()
    {
        for (var i = 0; i < _counts.Length; i++)
        {
            if (_counts[i] > 0)
            {
                yield return new HistoryPoint(
                    _range.FromMs + (i * _range.StepMs), _counts[i], _minValues[i], _sums[i] / _counts[i], _maxValues[i])
                {
                    Last = _lastValues?[i] ?? double.NaN,
                };
            }
        }
    }

    public HistorySeries Build()
    {
        var series = new HistorySeries { Selector = Selector, Unit = SelectorResolver.GetDisplayUnit(_metric) };
        series.TimeMs.Capacity = series.Avg.Capacity = _counts.Length - _counts.AsSpan().Count(0);
        for (var i = 0; i < _counts.Length; i++)
        {
            if (_counts[i] > 0)
            {
                series.Add(_range.FromMs + (i * _range.StepMs), _minValues[i], _sums[i] / _counts[i], _maxValues[i]);
            }
        }

        if (_lastValues is not null && Array.FindLastIndex(_lastValues, double.IsFinite) is >= 0 and var last)
        {
            series.Last = _lastValues[last];
        }

        return series;
    }

    /// <summary>Returns the buffers to the pool. The builder must not be used afterward.</summary>
    public void Dispose()
    {
        foreach (var rented in new[] { _minValues, _maxValues, _sums })
        {
            ArrayPool<double>.Shared.Return(rented);
        }

        _minValues = _maxValues = _sums = [];
    }

    private int[] ResolveSelector(MetricSchema schema)
    {
        if (!SelectorResolver.TryResolveColumns(schema, Selector!, out var columns))
        {
            _schemasWithAlternatives.Add(schema.Hash);
        }

        return Array.FindAll(columns, column => schema.Descriptors[column].Kind == _metric.Kind);
    }

    private void RejectOverlaps(SampleRun run, long[][] values)
    {
        foreach (var (row, timeMs) in run.Samples.Times.Index())
        {
            if (values.Count(column => column[row] != MetricValue.Missing) > 1)
            {
                RejectOverlap(run.Schema, timeMs);
            }
        }
    }

    private void AddRates(SampleRun run, int[] columns, long[][] values, long includeFromMs)
    {
        var previous = GetPreviousReading(run.Incarnation, run.Schema, columns);
        var rateColumns = Array.ConvertAll(columns, run.Schema.Rates.Of);
        var storedRates = Array.ConvertAll(rateColumns, rate => rate < 0 ? null : run.GetValues(rate));
        for (var i = 0; i < run.Count; i++)
        {
            var timeMs = run.Samples.Times[i];
            var rates = new RateSum();
            for (var c = 0; c < columns.Length; c++)
            {
                var currentValue = values[c][i];
                if (currentValue != MetricValue.Missing)
                {
                    rates.Add(storedRates[c] is { } storedRate
                        ? run.Schema.Descriptors[rateColumns[c]].ToDouble(storedRate[i])
                        : CounterRate.CalculatePerSecond(
                            run.Schema.Descriptors[columns[c]], previous.Values[c], currentValue, timeMs - previous.TimeMs));
                }

                previous.Values[c] = currentValue;
            }

            previous.TimeMs = timeMs;
            AddValue(timeMs, rates.Value, includeFromMs);
            if (_lastValues is not null && timeMs >= _range.FromMs && timeMs < _range.ToMs && previous.Values[0] != MetricValue.Missing)
            {
                _lastValues[(timeMs - _range.FromMs) / _range.StepMs] = run.Schema.Descriptors[columns[0]].ToDouble(previous.Values[0]);
            }
        }
    }

    /// <summary>Returns the previous counter values, remapped if the schema has changed.</summary>
    private CounterReading GetPreviousReading(ulong incarnation, MetricSchema schema, int[] columns)
    {
        var previous = _previousReadings.GetValueOrDefault(incarnation);
        if (previous?.Schema.Hash == schema.Hash)
        {
            return previous;
        }

        var values = new long[columns.Length];
        for (var c = 0; c < columns.Length; c++)
        {
            var index = previous is null ? -1 : Array.IndexOf(previous.Columns, previous.Schema.IndexOf(schema.Descriptors[columns[c]]));
            values[c] = index < 0 ? MetricValue.Missing : previous!.Values[index];
        }

        return _previousReadings[incarnation] = new CounterReading(schema, columns, values) { TimeMs = previous?.TimeMs ?? 0 };
    }

    private void AddValue(long timeMs, double value, long includeFromMs)
    {
        if (timeMs < _range.FromMs || timeMs >= _range.ToMs || timeMs < includeFromMs || double.IsNaN(value))
        {
            return;
        }

        // Most samples are in the step of their predecessor, which saves a division.
        if ((ulong)(timeMs - _range.FromMs - (_currentStep * _range.StepMs)) >= (ulong)_range.StepMs)
        {
            _currentStep = (int)((timeMs - _range.FromMs) / _range.StepMs);
        }

        var i = _currentStep;
        _minValues[i] = _counts[i] == 0 ? value : double.MinNative(_minValues[i], value);
        _maxValues[i] = _counts[i] == 0 ? value : double.MaxNative(_maxValues[i], value);
        _sums[i] = _counts[i] == 0 ? value : _sums[i] + value;
        _counts[i]++;
        if (_lastValues is not null && _metric.Kind == MetricKind.Gauge)
        {
            _lastValues[i] = value;
        }
    }

    /// <summary>The last counter values seen for an incarnation.</summary>
    private sealed record CounterReading(MetricSchema Schema, int[] Columns, long[] Values)
    {
        public long TimeMs { get; set; }
    }
}
