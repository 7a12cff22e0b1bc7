using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Web.Charts;

/// <summary>Selects chart series from the series that a node reports.</summary>
internal sealed class ChartSeriesFinder(NodeDetail detail)
{
    private readonly MetricSchema _schema = new(detail.Metrics.Select(MetricSchema.FromProto));

    public NodeSeriesIndex Index { get; } = new(detail);

    /// <summary>The selector syntax has no escapes, so attributes that contain a comma are omitted.</summary>
    public static string FormatSelector(string metric, params IEnumerable<(string Key, string Value)> attributes)
    {
        var pairs = attributes.Where(a => !a.Value.Contains(',', StringComparison.Ordinal)).Select(a => $"{a.Key}={a.Value}");
        return string.Join(',', pairs.Order(StringComparer.Ordinal)) is { Length: > 0 } list ? $"{metric}{{{list}}}" : metric;
    }

    public static (string Key, string Value)[] GetAttributes(NodeSeries series) =>
        [.. series.Metric.Attributes.Select(a => (a.Key, a.Value))];

    /// <summary>Returns one chart series per attribute value, skipping values that the node does not report.</summary>
    public List<ChartSeriesDto> SplitBy(
        string metric, string key, IEnumerable<(string Value, string Name)> names, params (string Key, string Value)[] attributes) =>
    [
        .. names.Where(name => Index.FindAll(metric, [.. attributes, (key, name.Value)]).Any())
            .Select(name => Create(name.Name, metric, [.. attributes, (key, name.Value)])),
    ];

    /// <summary>Returns the series with the highest values, sorted by name so that their colors are stable.</summary>
    public List<ChartSeriesDto> TakeHighest(IEnumerable<NodeSeries> candidates, int count, Func<NodeSeries, string> getName) =>
    [
        .. candidates.OrderByDescending(series => series.Value).Take(count)
            .Select(series => Create(getName(series), series.Metric.Name, GetAttributes(series)))
            .OrderBy(series => series.Name, NaturalOrder.Comparer),
    ];

    /// <summary>Applies the same attribute defaults as history queries, so that live and historical values match.</summary>
    public ChartSeriesDto Create(string name, string metric, params (string Key, string Value)[] attributes)
    {
        var columns = Index.FindAll(metric, attributes).Select(series => _schema.IndexOf(MetricSchema.FromProto(series.Metric))).ToList();
        var isResolved = SelectorResolver.TryApplyAttributeDefaults(_schema, key => attributes.All(a => a.Key != key), ref columns);
        var sources = isResolved ? columns.ConvertAll(column => MetricDto.GetAttributes(detail.Metrics[column])) : [];
        return new ChartSeriesDto(name, FormatSelector(metric, attributes), metric, sources);
    }
}
