using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History.Mapping;

public sealed class SeriesMapCacheTests
{
    private const string Load = "system_cpu_load_average_1m";

    private static readonly SeriesTarget Target = new("id", "web-1", []);

    [Fact]
    public void A_listing_returns_the_series_of_a_query_without_caching_them()
    {
        var map = new SeriesMapCache(() => long.MaxValue).Get(NodeTestData.Schema);

        var first = List();
        var second = List();
        var selected = map.Select([], Target, includeAliases: true).ToList();

        Assert.Equal(selected.Select(series => series.Labels), first.Select(series => series.Labels));
        Assert.NotSame(first.Single(series => series.Name == Load), second.Single(series => series.Name == Load));
        Assert.Same(selected.Single(series => series.Name == Load), Assert.Single(map.Find(Load)));

        List<MappedSeries> List() => [.. map.List([], includeAliases: true, isKnown: _ => false)];
    }

    [Fact]
    public void A_listing_skips_known_names()
    {
        var map = SeriesMap.ForSchema(NodeTestData.Schema);

        Assert.Equal(Load, Assert.Single(map.List([], includeAliases: true, isKnown: name => name != Load)).Name);
    }

    [Fact]
    public void The_series_of_all_schemas_share_one_limit()
    {
        var cache = new SeriesMapCache(() => 10_000);
        var schemas = Enumerable.Range(0, 100).Select(_ => new MetricSchema(NodeTestData.Schema.Descriptors)).ToList();
        var first = Find(schemas[0]);

        Find(schemas[1]);
        Assert.Same(first, Find(schemas[0]));

        var last = schemas.ConvertAll(Find)[^1];
        Assert.Same(last, Find(schemas[^1]));
        Assert.NotSame(first, Find(schemas[0]));
        Assert.Equal(first.Labels, Find(schemas[0]).Labels);

        MappedSeries Find(MetricSchema schema) => Assert.Single(cache.Get(schema).Find(Load));
    }
}
