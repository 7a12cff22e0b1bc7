using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History.Mapping;

public sealed class SeriesListerTests
{
    private static readonly SeriesTarget[] Targets =
    [
        new("a", "web-1", []),
        new("b", "web-2", [KeyValuePair.Create("device", "rack-server")]),
        new("c", "prod-w1", [KeyValuePair.Create("kubernetes_node", "w1")]),
    ];

    /// <summary>Includes each kind of column whose series depend on other columns.</summary>
    private static readonly MetricDescriptor[] Columns =
    [
        .. NodeTestData.Schema.Descriptors.Union(
        [
            Gauge("system.memory.limit"),
            Gauge("system.linux.threads"),
            Gauge("system.paging.usage", ("state", "used")),
            Gauge("system.paging.usage", ("state", "free")),
            Gauge("system.filesystem.usage", ("device", "sda"), ("state", "free")),
            Gauge("system.filesystem.usage", ("device", "sda"), ("state", "reserved")),
            Gauge("hw.temperature", ("sensor", "coretemp Core 0")),
            Gauge("systemd.unit.active", ("unit", "cron.service")),
            Gauge("check.up", ("check", "shop")),
            Counter("requests"),
            RateColumns.Describe(Counter("requests")),
            Counter("latency_count"),
            HistogramColumns.ToLabeled(Counter("latency_count", ("path", "/"))),
            .. CreateApplication("shop/web"),
            .. CreateApplication("shop/web#2"),
        ]),
    ];

    [Theory]
    [InlineData("", true)]
    [InlineData("", false)]
    [InlineData("{job=\"shop/web\"}", true)]
    [InlineData("{instance=\"prod-w1#2\"}", false)]
    [InlineData("{__name__=~\"node_memory.*\"}", false)]
    [InlineData("{exported_device=\"sda\"};{nodename=\"web-1\"}", true)]
    [InlineData("latency_count;{state=\"free\"}", true)]
    [InlineData("latency_count;up", true)]
    public void Lists_the_series_that_a_query_selects(string selectorList, bool includeAliases)
    {
        var selectors = selectorList.Split(';').Select(text => text.Length == 0 ? [] : PromQLQuery.ParseSelector(text)).ToList();
        var lister = new SeriesLister(selectors, includeAliases, isKnown: _ => false);
        var random = new Random(1);
        var total = 0;
        for (var round = 0; round < 200; round++)
        {
            var schema = round == 0 ? MetricSchema.Empty : new MetricSchema(Columns.Where(_ => random.Next(4) > 0));
            var target = Targets[round % Targets.Length];
            var selected = selectors.SelectMany(matchers => SeriesMap.ForSchema(schema).Select(matchers, target, includeAliases)).ToList();

            Assert.Equal(Describe(selected, target), Describe(lister.List(schema, target), target));
            total += selected.Count;
        }

        Assert.NotEqual(0, total);
    }

    [Fact]
    public void Nodes_share_the_series_of_their_common_columns_up_to_a_limit()
    {
        var lister = new SeriesLister([[]], includeAliases: false, isKnown: _ => false);
        var first = ListThreads(0);

        Assert.Same(first, ListThreads(1));
        Assert.NotSame(first, Enumerable.Range(2, 100).Select(ListThreads).ToList()[^1]);

        MappedSeries ListThreads(int node)
        {
            var disks = Enumerable.Range(0, 100).Select(disk => Counter("system.disk.io", ("device", $"disk-{node}-{disk}")));
            var schema = new MetricSchema([Gauge("system.linux.threads"), .. disks]);
            return Assert.Single(lister.List(schema, Targets[0]), series => series.Name == "system_linux_threads");
        }
    }

    [Fact]
    public void The_up_series_have_all_instances_of_a_node()
    {
        var map = SeriesMap.ForSchema(new MetricSchema(Columns));

        Assert.Equal(["prod-w1", "prod-w1#2"], GetInstances(map.Select([], Targets[2], includeAliases: true)));
        Assert.Equal(["prod-w1", "prod-w1#2"], GetInstances(map.Find(SeriesNames.Up)));

        static IEnumerable<string> GetInstances(IEnumerable<MappedSeries> all) =>
            all.Select(series => Targets[2].GetLabel(series, SeriesNames.InstanceLabel)).Distinct().Order(StringComparer.Ordinal);
    }

    /// <summary>The source determines the unit, and whether the series is in a scope.</summary>
    private static List<string> Describe(IEnumerable<MappedSeries> all, SeriesTarget target) =>
    [
        .. all.Select(series => $"{string.Join(',', target.GetLabels(series).Pairs)} {series.Source} {series.Rate is null}")
            .Distinct()
            .Order(StringComparer.Ordinal),
    ];

    private static MetricDescriptor[] CreateApplication(string name) =>
    [
        Gauge("application.up", ("application", name), ("namespace", "shop")),
        Gauge("sessions", ("application", name)),
        Counter("latency_count", ("application", name)),
        HistogramColumns.ToLabeled(Counter("latency_count", ("application", name), ("path", "/cart"))),
    ];

    private static MetricDescriptor Gauge(string name, params (string, string)[] attributes) =>
        MetricDescriptor.Of(name, "1", MetricKind.Gauge, 0, attributes);

    private static MetricDescriptor Counter(string name, params (string, string)[] attributes) =>
        MetricDescriptor.Of(name, "1", MetricKind.Counter, 0, attributes);
}
