using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Metrics.Selection;

/// <summary>Collects the series of one scan on one node. A series keeps its labels when its column or scale changes.</summary>
internal sealed class ScanCollector(SeriesScan scan, SeriesTarget target, QueryContext context)
{
    private readonly OrderedDictionary<LabelSet, PointBuilder> _builders = [];
    private readonly Dictionary<ulong, (ColumnFormula Formula, PointBuilder Builder)[]> _bindingsBySchema = [];

    public SeriesScan Scan => scan;

    /// <summary>Gets whether the first point is a rate, which depends on a sample before the range.</summary>
    public required bool NeedsPreviousSample { get; init; }

    /// <summary>Starts with cached points. Must be called before any data is added.</summary>
    public void AddPrefix(ScannedSeries series) => _builders[series.Source.Labels] = new PointBuilder(scan, series, context);

    public IEnumerable<int> GetColumns(MetricSchema schema) =>
        GetBindings(schema).SelectMany(binding => binding.Formula.Terms, (_, term) => term.Column);

    /// <param name="previous">The preceding run of the same agent process, which provides the first rate.</param>
    /// <param name="fromMs">Samples before this time are only used as the baseline for rates.</param>
    public void Add(SampleRun run, SampleRun? previous, long fromMs)
    {
        var times = run.Samples.Times;
        if (times[^1] < fromMs)
        {
            return;
        }

        var first = times[0] >= fromMs ? 0 : Array.BinarySearch(times, fromMs) is var found && found < 0 ? ~found : found;
        foreach (var (formula, builder) in GetBindings(run.Schema))
        {
            if (formula is { Terms: [{ IsRate: false } only] })
            {
                var values = run.GetValues(only.Column);
                for (var i = first; i < times.Length; i++)
                {
                    builder.Add(times[i], formula.Complete(only.Evaluate(values[i], 0, 0), times[i]), 1);
                }
            }
            else
            {
                var totals = Evaluate(formula, run, previous);
                for (var i = first; i < times.Length; i++)
                {
                    builder.Add(times[i], formula.Complete(totals[i], times[i]), 1);
                }
            }
        }
    }

    /// <param name="include">Returns whether to use the bucket that starts at a time.</param>
    /// <exception cref="InvalidDataException">The run is malformed.</exception>
    public void Add(RollupFormulaReader run, Func<long, bool> include)
    {
        foreach (var (formula, builder) in GetBindings(run.Schema))
        {
            var (values, counts) = run.Read(formula, builder.Aggregation);
            var times = run.Times;
            for (var i = 0; i < times.Length; i++)
            {
                if (include(times[i]))
                {
                    builder.Add(times[i], values[i], counts[i]);
                }
            }
        }
    }

    /// <summary>Adds the result of a scan with smaller buckets.</summary>
    public void Add(ScannedSeries series)
    {
        var (builder, points) = (GetBuilder(series.Source), series.Points);
        for (var i = 0; i < points.Values.Length; i++)
        {
            builder.Add(points.TimesMs.Span[i] - 1, points.Values.Span[i], points.Counts.Span[i]);
        }
    }

    public ScannedSeries[] Build() => [.. _builders.Values.Select(builder => builder.Build()).Where(s => !s.Points.Values.IsEmpty)];

    private static double[] Evaluate(ColumnFormula formula, SampleRun run, SampleRun? previous)
    {
        var times = run.Samples.Times;
        var totals = new double[times.Length];
        Array.Fill(totals, formula.Seed);
        foreach (var term in formula.Terms)
        {
            var values = run.GetValues(term.Column);
            var previousValue = term.IsRate ? GetLastValue(previous, run.Schema, term.Column) : MetricValue.Missing;
            var previousMs = previous?.LastTimestampMs ?? 0;
            for (var i = 0; i < totals.Length; i++)
            {
                totals[i] = formula.Accumulate(totals[i], term.Evaluate(values[i], previousValue, times[i] - previousMs));
                previousValue = values[i];
                previousMs = times[i];
            }
        }

        return totals;
    }

    private static long GetLastValue(SampleRun? run, MetricSchema schema, int column)
    {
        var runColumn = run is null ? -1 : run.Schema.Hash == schema.Hash ? column : run.Schema.IndexOf(schema.Descriptors[column]);
        return run?.Columns?.Contains(runColumn) == true ? run.GetValues(runColumn)[^1] : MetricValue.Missing;
    }

    private (ColumnFormula Formula, PointBuilder Builder)[] GetBindings(MetricSchema schema)
    {
        if (!_bindingsBySchema.TryGetValue(schema.Hash, out var bindings))
        {
            _bindingsBySchema[schema.Hash] = bindings =
            [
                .. from series in SeriesMap.ForSchema(schema).Select(scan.Matchers, target)
                   let builder = GetBuilder(series)
                   select (builder.GetFormula(series), builder),
            ];
        }

        return bindings;
    }

    private PointBuilder GetBuilder(MappedSeries series)
    {
        if (!_builders.ContainsKey(series.Labels))
        {
            var isRate = scan.Aggregation == SampleAggregation.Rate && series.Rate is not null;
            AddPrefix(new ScannedSeries(series, new Series(target.GetLabels(series), default, default) { IsRate = isRate }));
        }

        return _builders[series.Labels];
    }
}
