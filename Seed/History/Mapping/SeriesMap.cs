using System.Collections.Concurrent;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Mapping;

/// <summary>Maps the columns of a schema to PromQL series, as described in docs/reference/queries.md. Instances are thread-safe.</summary>
internal sealed class SeriesMap
{
    private const string ApplicationAttribute = SeriesNames.ApplicationLabel;
    private const string NamespaceAttribute = "namespace";

    private const long MaxCacheBytes = 256 << 20;

    /// <summary>The approximate memory of a series with its labels and formulas.</summary>
    private const long BytesPerSeries = 500;

    /// <summary>The approximate memory of a dictionary entry and its array.</summary>
    private const long BytesPerName = 100;

    private static readonly SeriesMapCache SharedCache = new(() => Math.Min(MaxCacheBytes, SeedMemory.HeapBytes / 16));

    private readonly MetricSchema _schema;
    private readonly SeriesMapCache _cache;
    private readonly ILookup<string, int> _columnsByName;
    private readonly string[] _derivedNames;
    private readonly Dictionary<int, SeriesClock> _clocksByColumn;

    /// <summary>The applications that run in Kubernetes pods.</summary>
    private readonly HashSet<string> _podApplications = new(StringComparer.Ordinal);

    /// <summary>Series are created on first use, because most queries read a few of the thousands of columns.</summary>
    private readonly ConcurrentDictionary<string, MappedSeries[]> _seriesByName =
        new(concurrencyLevel: 1, capacity: 0, StringComparer.Ordinal);

    public SeriesMap(MetricSchema schema, SeriesMapCache cache)
    {
        _schema = schema;
        _cache = cache;
        _columnsByName = GetQueriedColumns(schema)
            .ToLookup(column => GetName(HistogramColumns.ToScraped(schema.Descriptors[column])), StringComparer.Ordinal);
        foreach (var up in _columnsByName["application_up"].Select(column => schema.Descriptors[column]))
        {
            if (up.Attribute(ApplicationAttribute) is { } application && up.Attribute(NamespaceAttribute) is not null)
            {
                _podApplications.Add(application);
            }
        }

        _derivedNames = [.. CreateDerivedSeries(_ => true).Select(series => series.Name).Distinct(StringComparer.Ordinal)];
        _clocksByColumn = CreateClocks().ToDictionary(clock => clock.Column);
        Names = [.. _columnsByName.Select(group => group.Key).Union(_derivedNames, StringComparer.Ordinal)];
    }

    /// <summary>Gets the metric names, without the <see cref="NodeExporterAliases"/>.</summary>
    public ImmutableArray<string> Names { get; }

    public bool HasClocks => _clocksByColumn.Count > 0;

    public static SeriesMap ForSchema(MetricSchema schema) => SharedCache.Get(schema);

    /// <summary>Creates a map for a schema that is used only once.</summary>
    public static SeriesMap CreateUnshared(MetricSchema schema) => new(schema, SharedCache);

    /// <summary>Returns the only metric name that the matchers allow, or null if they allow several.</summary>
    public static string? FindMetricName(ImmutableArray<LabelMatcher> matchers) =>
        matchers.FirstOrDefault(m => m is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal })?.Value;

    /// <summary>Returns the series of a metric or alias. Their labels are distinct.</summary>
    public IReadOnlyList<MappedSeries> Find(string name)
    {
        if (_seriesByName.TryGetValue(name, out var series))
        {
            return series;
        }

        if (!_columnsByName.Contains(name) && !_derivedNames.Contains(name) && !NodeExporterAliases.Contains(name))
        {
            return [];
        }

        series = CreateSeries(name);
        _cache.Reserve(BytesPerName + (BytesPerSeries * series.Length));
        return _seriesByName.GetOrAdd(name, series);
    }

    public void EvictSeries() => _seriesByName.Clear();

    /// <summary>Returns the series of a node that satisfy all matchers.</summary>
    /// <param name="includeAliases">Whether to include aliases even if the matchers do not name them.</param>
    public IEnumerable<MappedSeries> Select(ImmutableArray<LabelMatcher> matchers, SeriesTarget target, bool includeAliases = false) =>
        SelectNames(matchers, includeAliases).SelectMany(Find).Where(series => target.Matches(series, matchers));

    /// <summary>
    /// Creates the series of the metrics that the matchers allow, without caching them. All series of a node take about as much memory as
    /// the rest of its state.
    /// </summary>
    /// <param name="isKnown">Returns true for a metric name that may be skipped.</param>
    public IEnumerable<MappedSeries> List(ImmutableArray<LabelMatcher> matchers, bool includeAliases, Func<string, bool> isKnown) =>
        SelectNames(matchers, includeAliases).Where(name => !isKnown(name)).SelectMany(CreateSeries);

    private IEnumerable<string> SelectNames(ImmutableArray<LabelMatcher> matchers, bool includeAliases)
    {
        if (FindMetricName(matchers) is { } name)
        {
            return [name];
        }

        var nameMatchers = matchers.RemoveAll(m => m.Name != LabelSet.NameLabel);
        includeAliases |= nameMatchers.Any(m => m.Operator == MatchOperator.Regex && m.Value.Contains("node_", StringComparison.Ordinal));
        return (includeAliases ? Names.Union(NodeExporterAliases.Names, StringComparer.Ordinal) : Names)
            .Where(candidate => nameMatchers.All(m => m.Matches(candidate)));
    }

    /// <summary>The labeled columns of a histogram replace its sums, which would otherwise be counted twice.</summary>
    private static IEnumerable<int> GetQueriedColumns(MetricSchema schema)
    {
        var replaced = schema.Descriptors.Where(HistogramColumns.IsLabeled).Select(HistogramColumns.ToScraped).Select(GetKey).ToHashSet();
        foreach (var (column, metric) in schema.Descriptors.Index())
        {
            if (HistogramColumns.IsLabeled(metric) || (!schema.IsHidden(column) && !replaced.Contains(GetKey(metric))))
            {
                yield return column;
            }
        }

        static (string Name, string? Application) GetKey(MetricDescriptor metric) => (metric.Name, metric.Attribute(ApplicationAttribute));
    }

    /// <summary>Cores get their own name, because a sum over the cores and the total would count everything twice.</summary>
    private static string GetName(MetricDescriptor metric) => metric.Name == "system.cpu.utilization" && metric.Attribute("cpu") is not null
        ? "system_cpu_core_utilization"
        : SeriesNames.GetMetricName(metric.Name, metric.Kind == MetricKind.Counter);

    private MappedSeries[] CreateSeries(string name) =>
    [
        .. (_derivedNames.Contains(name) ? CreateDerivedSeries(candidate => candidate == name) : [])
            .Concat(_columnsByName[name].Select(column => CreateSeries(name, column)))
            .Concat(NodeExporterAliases.CreateSeries(name, _schema))
            .DistinctBy(series => series.Labels)
            .Select(BindClock),
    ];

    private IEnumerable<SeriesClock> CreateClocks() =>
        from clock in _schema.Descriptors.Index()
        where ReadClocks.IsClock(clock.Item)
        let upColumn = _columnsByName["application_up"].FirstOrDefault(column => _schema.Clocks.Of(column) == clock.Index, -1)
        let interval = ReadClocks.GetInterval(clock.Item)
        select new SeriesClock(clock.Index, (long)interval.TotalMilliseconds, upColumn, clock.Item == ReadClocks.ForDevice(interval));

    private MappedSeries BindClock(MappedSeries series) => HasClocks && series is { HasTotal: true, Value.Terms: [var term, ..] }
        && _clocksByColumn.TryGetValue(_schema.Clocks.Of(term.Column), out var clock)
            ? series with { Clock = clock }
            : series;

    private MappedSeries CreateSeries(string name, int column)
    {
        var metric = _schema.Descriptors[column];
        var attributes = metric.Name.StartsWith("job.", StringComparison.Ordinal)
            ? metric.Attributes.Select(a => a.Key == SeriesNames.JobLabel ? new("job_name", a.Value) : a)
            : metric.Attributes;
        return CreateSeries(name, attributes, column);
    }

    /// <summary>The replicas of a Kubernetes workload share a job.</summary>
    private MappedSeries CreateSeries(string name, IEnumerable<KeyValuePair<string, string>> attributes, int column)
    {
        var source = _schema.Descriptors[column].Attribute(ApplicationAttribute) ?? SeriesNames.HostJob;
        var job = _podApplications.Contains(source) ? SeriesNames.RemoveReplicaSuffix(source) : source;
        var labels = SeriesNames.CreateLabels(name, attributes, job);
        return MappedSeries.FromColumn(labels, _schema, column) with { ReplicaSuffix = source[job.Length..] };
    }

    private IEnumerable<MappedSeries> CreateDerivedSeries(Func<string, bool> includesName) =>
        CreateUpSeries().Where(series => includesName(series.Name)).Concat(CreateSummarySeries(includesName));

    private IEnumerable<MappedSeries> CreateUpSeries()
    {
        foreach (var name in new[] { SeriesNames.Up, "clustermonitor_node_up" })
        {
            yield return new MappedSeries(SeriesNames.CreateLabels(name, []), new ColumnFormula([]) { Constant = 1 }) { IsNodeUp = true };
        }

        foreach (var column in _columnsByName["application_up"])
        {
            if (_schema.Descriptors[column].Attribute(ApplicationAttribute) is not null)
            {
                var attributes = _schema.Descriptors[column].Attributes.Where(a => a.Key is ApplicationAttribute or NamespaceAttribute);
                yield return CreateSeries(SeriesNames.Up, attributes, column) with { IsApplicationUp = true };
            }
        }
    }

    /// <summary>Creates the series of the /metrics endpoint. Those without a unit suffix are the same as the stored series.</summary>
    private IEnumerable<MappedSeries> CreateSummarySeries(Func<string, bool> includesName)
    {
        foreach (var summary in SummaryColumn.All.Where(c => c.Unit is "1" or "By/s"))
        {
            var isRate = summary.Unit != "1";
            var name = summary.Metric.Replace('.', '_') + (isRate ? "_bytes_per_second" : "_ratio");
            if (!includesName(name) || summary.ColumnsOf(_schema) is not { Length: > 0 } columns)
            {
                continue;
            }

            var value = new ColumnFormula([.. columns.Select(c => isRate ? ColumnTerm.Rate(_schema, c) : ColumnTerm.Value(_schema, c))])
            {
                Aggregation = summary.IsHighest ? TermAggregation.Max : TermAggregation.SumOfKnown,
                MaxValue = isRate ? double.PositiveInfinity : 1,
            };
            yield return new MappedSeries(SeriesNames.CreateLabels(name, isRate && summary.Attribute is { } a ? [a] : []), value);
        }
    }
}
