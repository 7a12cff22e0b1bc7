namespace ClusterMonitor.Client.Fleet;

/// <summary>A series and its current value, which is NaN if unknown.</summary>
internal readonly record struct NodeSeries(MetricDescriptorProto Metric, double Value)
{
    public string? GetAttribute(string key)
    {
        foreach (var attribute in Metric.Attributes)
        {
            if (attribute.Key == key)
            {
                return attribute.Value;
            }
        }

        return null;
    }
}

/// <summary>Indexes a node's series by name and attribute to avoid linear scans over hundreds of devices. Not thread-safe.</summary>
internal sealed class NodeSeriesIndex(NodeDetail detail)
{
    private readonly Dictionary<(string Name, string Key), ILookup<string?, NodeSeries>> _seriesByAttribute = [];

    public IReadOnlyList<NodeSeries> All { get; } =
        [.. detail.Metrics.Zip(detail.Current, (metric, value) => new NodeSeries(metric, value))];

    private ILookup<string, NodeSeries> SeriesByName => field ??= All.ToLookup(series => series.Metric.Name);

    /// <summary>Returns the series that match all of the specified attributes.</summary>
    public IEnumerable<NodeSeries> FindAll(string name, params (string Key, string Value)[] attributes) => attributes is [var first, ..]
        ? GroupBy(name, first.Key)[first.Value].Where(series => attributes.All(a => series.GetAttribute(a.Key) == a.Value))
        : SeriesByName[name];

    /// <summary>Returns the value of the first matching series, or NaN if there is none.</summary>
    public double Find(string name, params (string Key, string Value)[] attributes) =>
        FindAll(name, attributes).Select(series => series.Value).FirstOrDefault(double.NaN);

    /// <summary>Returns the sum of the matching series, or NaN if none has a value.</summary>
    public double Sum(string name, params (string Key, string Value)[] attributes) => Sum(FindAll(name, attributes));

    public static double Sum(IEnumerable<NodeSeries> series) =>
        series.Select(s => s.Value).Where(value => !double.IsNaN(value)).DefaultIfEmpty(double.NaN).Sum();

    /// <summary>Returns the distinct values of an attribute, in order of first occurrence.</summary>
    public IEnumerable<string> GetAttributeValues(string name, string key) =>
        GroupBy(name, key).Select(group => group.Key).OfType<string>();

    private ILookup<string?, NodeSeries> GroupBy(string name, string key) => _seriesByAttribute.TryGetValue((name, key), out var groups)
        ? groups
        : _seriesByAttribute[(name, key)] = SeriesByName[name].ToLookup(series => series.GetAttribute(key));
}
