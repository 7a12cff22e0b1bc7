using ClusterMonitor.Seed.Api.Queries;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.Tests.Alerting.Alerts.Queries;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class LabelListTests
{
    private static readonly MetricSchema Schema = new(
    [
        MetricDescriptor.Of("system.linux.threads", "1", MetricKind.Gauge, 0),
        MetricDescriptor.Of("hw.power", "W", MetricKind.Gauge, 0, ("device", "psu")),
        MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", "web#2"), ("namespace", "shop")),
    ]);

    private static readonly SeriesTarget[] Nodes =
    [
        new("a", "web-1", []),
        new("b", "web-2", [new("device", "blade")]),
        new("c", "web-3", [new("kubernetes_node", "w3")]),
    ];

    [Fact]
    public void Label_names_include_those_that_only_one_node_adds_or_renames() => Assert.Equal(
        [
            "__name__", "application", "device", "exported_device", "instance", "job", "kubernetes_node", "namespace", "node", "nodename",
            "sysname",
        ],
        List(new PromQLRequest { Operation = PromQLOperation.LabelNames }));

    [Theory]
    [InlineData("instance", "web-1 web-2 web-3 web-3#2")]
    [InlineData("nodename", "web-1 web-2 web-3")]
    [InlineData("device", "blade psu")]
    [InlineData("exported_device", "psu")]
    public void Label_values_depend_on_the_node_although_the_schemas_are_equal(string label, string values) =>
        Assert.Equal(values.Split(' '), List(new PromQLRequest { Operation = PromQLOperation.LabelValues, Label = label }));

    private static List<string> List(PromQLRequest request)
    {
        var history = new SampleListHistory(_ => [new LiveSampleEntry(1, Schema, new Sample(1000, [1, 1, 1], []))], nowMs: 1000);
        var querier = new HistoryQuerier(history, Nodes, scope: null, cache: null);
        var context = new QueryContext(new PromQLLimits(), CancellationToken.None);
        return [.. new PromQLRequestExecutor(request, querier, context).Execute().Strings];
    }
}
