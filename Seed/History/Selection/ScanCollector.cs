using System.Buffers;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Selection;

/// <summary>Collects the series of one scan on one node. A series keeps its labels when its column or scale changes.</summary>
internal sealed class ScanCollector(SeriesScan scan, SeriesTarget target, QueryContext context)
{
    private readonly OrderedDictionary<LabelSet, PointBuilder> _builders = [];

    // Only the last schema is bound, because a node can have any number of schemas over time.
    private ulong? _schemaHash;
    private PointBuilder[] _present = [];
    private PointBuilder[] _absent = [];

    public SeriesScan Scan => scan;

    /// <summary>Gets whether the first point is a rate, which depends on a sample before the range.</summary>
    public bool NeedsPreviousSample { get; init; }

    /// <summary>Starts with cached points. Must be called before any data is added.</summary>
    public void AddPrefix(ScannedSeries series)
    {
        var builder = _builders[series.Source.Labels] = new PointBuilder(scan, series.Source, series.Labels, context);
        builder.AddPrefix(series.Points.Span);
        _schemaHash = null;
    }

    public IEnumerable<int> GetColumns(MetricSchema schema)
    {
        Bind(schema);
        var columns = new List<int>();
        foreach (var builder in _present)
        {
            columns.AddRange(GetFormula(builder.Source).Terms.Select(term => term.Column));
            if (builder.Source.Clock is { } clock)
            {
                columns.Add(clock.Column);
            }
        }

        columns.AddRange(_absent.Select(builder => FindClock(builder.Source, schema)).Where(column => column >= 0));
        return columns;
    }

    /// <param name="run">Samples after the end of the scan only contribute polls that started before it.</param>
    /// <param name="previous">The preceding run of the same agent process, which provides the first rate.</param>
    /// <param name="fromMs">Samples before this time are only used as the baseline for rates.</param>
    public void Add(SampleRun run, SampleRun? previous, long fromMs)
    {
        var times = run.Samples.Times;
        if (times[^1] < fromMs)
        {
            return;
        }

        Bind(run.Schema);
        var first = CountBefore(times, fromMs);
        var end = CountBefore(times, scan.ToMs + 1);
        var buffer = ArrayPool<double>.Shared.Rent(times.Length);
        var values = buffer.AsSpan(0, times.Length);
        foreach (var builder in _present)
        {
            Evaluate(GetFormula(builder.Source), run, previous, values);
            var clock = builder.Source.Clock is { } source ? run.GetValues(source.Column) : null;
            if (clock is null || scan.IsInstant)
            {
                AddSamples(builder, times, values[..end], clock, first);
            }
            else
            {
                AddReadings(builder, times, values, clock, first);
            }
        }

        values.Fill(double.NaN);
        foreach (var builder in _absent)
        {
            if (builder.IsActive)
            {
                AddSamples(builder, times, values[..end], FindValues(run, FindClock(builder.Source, run.Schema)), first);
            }
        }

        ArrayPool<double>.Shared.Return(buffer);
    }

    /// <param name="row">The runs of an archive row.</param>
    /// <param name="include">Returns whether to use the bucket that starts at a time.</param>
    /// <exception cref="InvalidDataException">A run is malformed.</exception>
    public void Add(IReadOnlyList<RollupFormulaReader> row, Func<long, bool> include)
    {
        foreach (var run in row)
        {
            Bind(run.Schema);
            foreach (var builder in _present)
            {
                new RollupPointReader(scan, run, builder.Source).AddTo(builder, row, include);
            }
        }
    }

    /// <summary>Adds the result of a scan with smaller buckets.</summary>
    public void Add(SeriesScan finer, ScannedSeries series)
    {
        var builder = GetBuilder(series.Source);
        _schemaHash = null;
        var points = new SeriesAssembler(finer, series);
        for (var i = 0; i < points.Count; i++)
        {
            builder.Add(points.Resolve(i));
        }
    }

    /// <summary>Drops the points that precede a scan, and returns the others. They are valid until the collector is modified.</summary>
    public ScannedSeries[] Advance(SeriesScan current)
    {
        var series = new List<ScannedSeries>(_builders.Count);
        for (var i = 0; i < _builders.Count; i++)
        {
            var builder = _builders.GetAt(i).Value;
            builder.RemoveBefore(current.GetFirstSampleMs(current.ExtendForPolls(builder.Source.PollIntervalMs).FromMs));
            if (!builder.IsEmpty)
            {
                series.Add(builder.GetSeries());
            }
        }

        if (_builders.Count > _present.Length && _builders.Count > series.Count)
        {
            foreach (var builder in _builders.Values.Where(builder => builder.IsEmpty).Except(_present).ToList())
            {
                _builders.Remove(builder.Source.Labels);
            }
        }

        return [.. series];
    }

    /// <summary>Returns all series that have points. The collector cannot be used afterwards.</summary>
    public ScannedSeries[] Build() => [.. _builders.Values.Select(builder => builder.Build()).Where(s => !s.Points.IsEmpty)];

    private static int CountBefore(long[] times, long timeMs)
    {
        var index = times.AsSpan().BinarySearch(timeMs);
        return index < 0 ? ~index : index;
    }

    private static int FindClock(MappedSeries series, MetricSchema schema) => series.Source is { } metric ? schema.Clocks.Find(metric) : -1;

    private static long[]? FindValues(SampleRun run, int column) =>
        column >= 0 && (run.Columns is null || Array.BinarySearch(run.Columns, column) >= 0) ? run.GetValues(column) : null;

    private static void Evaluate(ColumnFormula formula, SampleRun run, SampleRun? previous, Span<double> results)
    {
        var times = run.Samples.Times;
        results.Fill(formula.Seed);
        foreach (var term in formula.Terms)
        {
            var values = run.GetValues(term.Column);
            var previousValue = term.IsRate && previous is not null ? GetLastValue(previous, run.Schema, term.Column) : MetricValue.Missing;
            var previousMs = previous?.LastTimestampMs ?? 0;
            for (var i = 0; i < results.Length; i++)
            {
                results[i] = formula.Accumulate(results[i], term.Evaluate(values[i], previousValue, times[i] - previousMs));
                previousValue = values[i];
                previousMs = times[i];
            }
        }

        if (formula.IsPlainTotal)
        {
            return;
        }

        for (var i = 0; i < results.Length; i++)
        {
            results[i] = formula.Complete(results[i], times[i]);
        }
    }

    private static long GetLastValue(SampleRun run, MetricSchema schema, int column)
    {
        var runColumn = run.Schema.Hash == schema.Hash ? column : run.Schema.IndexOf(schema.Descriptors[column]);
        return FindValues(run, runColumn)?[^1] ?? MetricValue.Missing;
    }

    private ColumnFormula GetFormula(MappedSeries series) => scan.ReadsRatesOf(series) ? series.Rate! : series.Value;

    private void AddSamples(PointBuilder builder, long[] times, ReadOnlySpan<double> values, long[]? clock, int first)
    {
        var kind = scan.ReadsRatesOf(builder.Source) ? PointKind.Rates : PointKind.Values;
        for (var i = first; i < values.Length; i++)
        {
            var start = i;
            while (i < values.Length && !double.IsNaN(values[i]))
            {
                i++;
            }

            builder.Add(times.AsSpan(start..i), values[start..i], kind);
            if (i < values.Length && scan.IsInstant)
            {
                builder.AddMissing(times[i], isPoll: clock is not null && clock[i] != MetricValue.Missing);
            }
        }
    }

    private void AddReadings(PointBuilder builder, long[] times, ReadOnlySpan<double> values, long[] clock, int first)
    {
        var kind = scan.Tier == ArchiveTier.RawDetail ? PointKind.Reading : PointKind.Values;
        for (var i = first; i < values.Length; i++)
        {
            if (clock[i] != MetricValue.Missing && !double.IsNaN(values[i]))
            {
                builder.Add(new ScanPoint { TimeMs = times[i], LastMs = clock[i], Value = values[i], Count = 1, Kind = kind });
            }
        }
    }

    private void Bind(MetricSchema schema)
    {
        if (_schemaHash != schema.Hash)
        {
            _schemaHash = schema.Hash;
            _present = [.. SeriesMap.ForSchema(schema).Select(scan.Matchers, target).Select(GetBuilder)];
            _absent = scan.IsInstant && _builders.Count > _present.Length ? [.. _builders.Values.Except(_present)] : [];
        }
    }

    private PointBuilder GetBuilder(MappedSeries series)
    {
        if (!_builders.TryGetValue(series.Labels, out var builder))
        {
            _builders.Add(series.Labels, builder = new PointBuilder(scan, series, target.GetLabels(series), context));
        }

        builder.Source = series;
        return builder;
    }
}
