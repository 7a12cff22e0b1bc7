using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.Web.Endpoints;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class PrometheusApplicationSeriesTests
{
    private static readonly (string, string) Application = ("application", "x");
    private static readonly MetricDescriptor Requests = MetricDescriptor.Of("nginx.requests", "", MetricKind.Counter, 0, Application);

    private readonly FleetTable _table = new();
    private int _queryCount;

    [Theory]
    [InlineData(1, 2)]
    [InlineData(10_000, 1)]
    public async Task Groups_the_application_series_of_connected_nodes_across_pages(int maxPageBytes, int expectedQueries)
    {
        AddNode("b", 2, Requests, RateColumns.Describe(Requests), CreateGauge(Application), CreateGauge());
        AddNode("a", 1, Requests, CreateGauge(Application));
        AddNode("down", 3, Requests);
        _table.Apply(new NodeStatusChanged("id-down", null, new NodeStatus { State = AvailabilityDown }));
        Assert.Equal(
            [
                """nginx_requests_total{node="a",application="x"} 1""",
                """nginx_requests_total{node="b",application="x"} 2""",
                """queue{node="a",application="x"} 1""",
                """queue{node="b",application="x"} 2""",
            ],
            await ReadAsync(maxPageBytes));
        Assert.Equal(expectedQueries, _queryCount);
    }

    [Fact]
    public async Task Omits_missing_values_and_nodes_outside_the_scope()
    {
        AddNode("a", 1, Requests);
        AddNode("b", MetricValue.Missing, Requests);
        AddNode("c", 3, Requests);
        Assert.Equal(
            """nginx_requests_total{node="c",application="x"} 3""",
            Assert.Single(await ReadAsync(scope: new ResolvedScope { Nodes = { ["id-b"] = "b", ["id-c"] = "c" } })));
    }

    [Fact]
    public async Task Renames_conflicting_and_reserved_labels()
    {
        AddNode("a", 1, CreateGauge(Application, ("node", "n"), ("exported_node", "e"), ("__name__", "r")));
        Assert.Equal(
            """queue{node="a",exported___name__="r",application="x",exported_node="e",exported_exported_node="n"} 1""",
            Assert.Single(await ReadAsync()));
    }

    [Fact]
    public async Task Stops_reading_and_fails_at_the_size_limit()
    {
        AddNode("a", 1, Requests);
        AddNode("b", 2, Requests);
        await Assert.ThrowsAsync<UserError>(() => ReadAsync(maxLength: 10));
        Assert.Equal(1, _queryCount);
    }

    private static MetricDescriptor CreateGauge(params (string, string)[] attributes) =>
        MetricDescriptor.Of("queue", "", MetricKind.Gauge, 0, attributes);

    private void AddNode(string name, long value, params MetricDescriptor[] metrics)
    {
        var sample = new Sample(1_000, [.. metrics.Select(_ => value)], []);
        _table.Apply(new NodeStatusChanged($"id-{name}", new NodeIdentity { Name = name }, new NodeStatus { State = AvailabilityUp }));
        _table.Apply(new NodeSampleReceived($"id-{name}", 1, new MetricSchema(metrics), sample, new NodeSummary { Applications = 1 }));
    }

    private async Task<List<string>> ReadAsync(int maxPageBytes = 1, int maxLength = 10_000, ResolvedScope? scope = null)
    {
        var families = await PrometheusApplicationSeries.ReadAsync(
            query =>
            {
                _queryCount++;
                query.Scope = scope;
                return Task.FromResult(ApplicationSeriesPaginator.GetPage(_table.GetApplicationSamples(), query, maxPageBytes));
            },
            maxLength);
        return [.. string.Concat(families.Values).Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }
}
