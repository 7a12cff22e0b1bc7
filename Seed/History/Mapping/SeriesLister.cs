using System.Collections.Concurrent;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Mapping;

/// <summary>
/// Lists the series of many schemas for one request. Most nodes differ in a few devices, so each schema is split into groups of related
/// columns, and the series of equal groups are created once. Instances are thread-safe.
/// </summary>
/// <param name="includeAliases">Whether to include aliases even if the matchers do not name them.</param>
/// <param name="isKnown">Returns true for a metric name that may be skipped from now on.</param>
internal sealed class SeriesLister(IReadOnlyList<ImmutableArray<LabelMatcher>> selectors, bool includeAliases, Func<string, bool> isKnown)
{
    /// <summary>The number of columns and series that are kept, which take about 5 MB.</summary>
    private const int MaxSize = 10_000;

    private static readonly EqualityComparer<List<MetricDescriptor>> GroupComparer =
        EqualityComparer<List<MetricDescriptor>>.Create((x, y) => x!.SequenceEqual(y!), GetHashCode);

    private readonly bool _namesMetrics = selectors.All(matchers => SeriesMap.FindMetricName(matchers) is not null);

    /// <summary>Has one array of series for each selector.</summary>
    private readonly ConcurrentDictionary<List<MetricDescriptor>, MappedSeries[][]> _seriesByGroup = new(GroupComparer);
    private int _size;

    /// <summary>Returns each matching series at least once. Its formulas may refer to the columns of another schema.</summary>
    public List<MappedSeries> List(MetricSchema schema, SeriesTarget target)
    {
        if (_namesMetrics)
        {
            // There are few of these series, and they are usually already cached.
            return [.. selectors.SelectMany(matchers => SeriesMap.ForSchema(schema).Select(matchers, target))];
        }

        List<MappedSeries> matches = [];
        foreach (var group in Split(schema))
        {
            var series = GetSeries(group);
            for (var i = 0; i < series.Length; i++)
            {
                var matchers = selectors[i];
                matches.AddRange(matchers.IsEmpty ? series[i] : series[i].Where(candidate => target.Matches(candidate, matchers)));
            }
        }

        return matches;
    }

    /// <summary>Returns groups whose series do not depend on other columns. A schema without columns still has an up series.</summary>
    private static IEnumerable<List<MetricDescriptor>> Split(MetricSchema schema)
    {
        var groups = new Dictionary<string, List<MetricDescriptor>>(StringComparer.Ordinal);
        var groupsByKey = groups.GetAlternateLookup<ReadOnlySpan<char>>();
        for (var column = 0; column < schema.Count; column++)
        {
            if (schema.Rates.IsRate(column))
            {
                continue;
            }

            var key = GetGroupKey(schema.Descriptors[column]);
            if (!groupsByKey.TryGetValue(key, out var group))
            {
                groupsByKey[key] = group = [];
            }

            group.Add(schema.Descriptors[column]);
        }

        return groups.Values.DefaultIfEmpty([]);
    }

    /// <summary>Returns the application, or the first two parts of the name, such as <c>system.filesystem</c>.</summary>
    private static ReadOnlySpan<char> GetGroupKey(MetricDescriptor metric)
    {
        if (metric.Attribute(SeriesNames.ApplicationLabel) is { } application)
        {
            return application;
        }

        var name = HistogramColumns.ToScraped(metric).Name;
        var secondDot = name.IndexOf('.', name.IndexOf('.', StringComparison.Ordinal) + 1);
        var prefix = secondDot < 0 ? name : name.AsSpan(0, secondDot);

        // The aliases for swap space also read the memory size.
        return prefix is "system.paging" ? "system.memory" : prefix;
    }

    private static int GetHashCode(List<MetricDescriptor> group) => group.Aggregate(0, HashCode.Combine);

    private MappedSeries[][] GetSeries(List<MetricDescriptor> group)
    {
        if (_seriesByGroup.TryGetValue(group, out var series))
        {
            return series;
        }

        var map = SeriesMap.CreateUnshared(new MetricSchema(group));
        series = [.. selectors.Select(matchers => map.List(matchers, includeAliases, isKnown).ToArray())];
        var size = group.Count + series.Sum(ofSelector => ofSelector.Length);
        if (Interlocked.Add(ref _size, size) > MaxSize)
        {
            Interlocked.Exchange(ref _size, size);
            _seriesByGroup.Clear();
        }

        _seriesByGroup[group] = series;
        return series;
    }
}
