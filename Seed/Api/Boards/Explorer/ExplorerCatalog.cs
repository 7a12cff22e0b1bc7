using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api.Boards.Explorer;

/// <param name="Name">The name that users choose, such as <c>cpu</c> or <c>nginx.requests</c>.</param>
/// <param name="QueryName">The name in PromQL.</param>
/// <param name="Unit">The UCUM unit of the chart without annotations, which for a counter is that of its rate.</param>
internal sealed record CatalogMetric(string Name, string QueryName, bool IsCounter, string Unit, string Description)
{
    /// <summary>Gets the attribute that a shorthand such as <c>rx</c> implies.</summary>
    public KeyValuePair<string, string>? Attribute { get; init; }

    /// <summary>Gets whether agents report the metric under this name, which rankings and threshold rules require.</summary>
    public bool IsStored { get; init; }

    public string Summary => Unit.Length == 0 ? Description : $"{Description} ({Unit switch
    {
        "/s" => "per second",
        "By/s" => "bytes per second",
        _ => PanelUnits.GetName(Unit),
    }})";
}

/// <summary>Lists the metrics, nodes and labels that one viewer can see.</summary>
/// <param name="sinceMs">The time since which the series must have been reported.</param>
internal sealed class ExplorerCatalog(Func<PromQLRequest, Task<PromQLResult>> send, ResultCache cache, long sinceMs, ResolvedScope? scope)
{
    public const string NodeLabel = "node";

    private const int MaxLabelValues = 10_000;

    private static readonly TimeSpan ListLifetime = TimeSpan.FromSeconds(5);

    /// <summary>An open chart resolves its metric on every refresh, and listing the series of a large fleet is slow.</summary>
    private static readonly TimeSpan LookupLifetime = TimeSpan.FromMinutes(5);

    private static readonly ImmutableArray<CatalogMetric> Shorthands =
    [
        .. SummaryColumn.All.Select(column => new CatalogMetric(
            column.FilterWord,
            column.Metric.Replace('.', '_') + column.Unit switch { "1" => "_ratio", "By/s" => "_bytes_per_second", _ => "" },
            IsCounter: false,
            RemoveAnnotation(column.Unit),
            MetricDescriptions.Find(column.FilterWord) ?? column.Title) { Attribute = column.Unit == "By/s" ? column.Attribute : null }),
    ];

    public static CatalogMetric? FindShorthand(string name) =>
        SummaryColumn.Find(name) is { } column ? Shorthands.First(metric => metric.Name == column.FilterWord) : null;

    /// <summary>Returns the shorthands, followed by the other metrics in alphabetical order.</summary>
    public Task<ImmutableArray<CatalogMetric>> ListMetricsAsync() => ListMetricsAsync(ListLifetime);

    /// <summary>Finds a metric by its shorthand, its stored name or its name in PromQL.</summary>
    public async Task<CatalogMetric?> FindMetricAsync(string name)
    {
        return FindShorthand(name)
            ?? Find(await ListMetricsAsync(LookupLifetime).ConfigureAwait(false)) ?? Find(await ListMetricsAsync().ConfigureAwait(false));

        CatalogMetric? Find(ImmutableArray<CatalogMetric> metrics) =>
            metrics.FirstOrDefault(metric => metric.Name == name) ?? metrics.LastOrDefault(metric => metric.QueryName == name);
    }

    /// <summary>Returns the labels of each node, including <see cref="NodeLabel"/>.</summary>
    public Task<List<Dictionary<string, string>>> ListNodesAsync() => ListAsync(
        new PromQLRequest { Operation = PromQLOperation.Series, Selectors = { "clustermonitor_node_up" } },
        ListLifetime,
        result => result.Series.Select(series => series.GetLabels().Where(label => IsUseful(label.Key) && label.Key != "job")
            .ToDictionary(StringComparer.Ordinal)).ToList());

    /// <summary>Returns the label names of a metric, or the values of one label.</summary>
    public Task<List<string>> ListLabelsAsync(string queryName, string? label = null) => ListAsync(
        new PromQLRequest
        {
            Operation = label is null ? PromQLOperation.LabelNames : PromQLOperation.LabelValues,
            Label = label ?? "",
            Selectors = { $"{{{LabelSet.NameLabel}={LabelSet.Quote(queryName)}}}" },
            Limit = MaxLabelValues,
        },
        ListLifetime,
        result => result.Strings.Where(text => label is not null || IsUseful(text)).Order(NaturalOrder.Comparer).ToList());

    /// <summary>Determines whether any of the selectors matches a series.</summary>
    public async Task<bool> HasSeriesAsync(params string[] selectors)
    {
        var request = new PromQLRequest { Operation = PromQLOperation.LabelNames, Selectors = { selectors } };
        return (await ListAsync(request, ListLifetime, result => result.Strings.ToList()).ConfigureAwait(false)).Count > 0;
    }

    private static bool IsUseful(string label) => label is not (LabelSet.NameLabel or "instance");

    private static string RemoveAnnotation(string unit) =>
        unit.StartsWith('{') ? unit[(unit.IndexOf('}', StringComparison.Ordinal) + 1)..] : unit;

    private static CatalogMetric CreateMetric(Dictionary<string, string> labels)
    {
        var queryName = labels[LabelSet.NameLabel];
        var isCounter = labels["type"] == "counter";
        var source = labels.GetValueOrDefault("source", "");
        var name = source.Length > 0 ? source : queryName;
        var unit = KnownMetric.All.GetValueOrDefault(name) is { } known ? (known.IsFlag ? "" : RemoveAnnotation(known.Unit))
            : Shorthands.FirstOrDefault(metric => metric.QueryName == queryName)?.Unit
                ?? GetUnit(name, RemoveAnnotation(labels.GetValueOrDefault("unit", "")), isCounter);
        var origin = labels.GetValueOrDefault("job", "") is { Length: > 0 } job and not "clustermonitor" ? $"of {job}" : "from a node";
        var description = MetricDescriptions.Find(name) ?? $"{(isCounter ? "Rate of a counter" : "Gauge")} {origin}";
        return new CatalogMetric(name, queryName, isCounter, unit, description) { IsStored = source.Length > 0 };
    }

    /// <summary>Falls back to the suffixes that the Prometheus naming conventions recommend.</summary>
    private static string GetUnit(string name, string unit, bool isCounter)
    {
        var suffix = name.Split('_').LastOrDefault(word => word != "total");
        unit = name is "up" or "clustermonitor_node_up" || suffix == "count" ? ""
            : unit.Length > 0 ? unit
            : suffix switch { "bytes" => "By", "seconds" => "s", "ratio" => "1", "celsius" => "Cel", _ => "" };
        return isCounter ? $"{(unit == "1" ? "" : unit)}/s" : unit;
    }

    private Task<ImmutableArray<CatalogMetric>> ListMetricsAsync(TimeSpan lifetime) => ListAsync(
        new PromQLRequest { Operation = PromQLOperation.Catalog },
        lifetime,
        result => Shorthands.AddRange(
            result.Series.Select(series => CreateMetric(series.GetLabels())).OrderBy(metric => metric.Name, NaturalOrder.Comparer)));

    /// <exception cref="UserError">The list cannot be read.</exception>
    private Task<T> ListAsync<T>(PromQLRequest request, TimeSpan lifetime, Func<PromQLResult, T> convert)
    {
        request.StartMs = sinceMs / TimeSpan.MillisecondsPerHour * TimeSpan.MillisecondsPerHour;
        request.Scope = scope;
        return cache.GetAsync((request, lifetime), lifetime, async () => await send(request).ConfigureAwait(false) is var result
            && result.Error is { } error
            ? throw new UserError($"cannot list the metrics and nodes: {error.Text}")
            : (convert(result), ResultCache.EstimateBytes(result)));
    }
}
