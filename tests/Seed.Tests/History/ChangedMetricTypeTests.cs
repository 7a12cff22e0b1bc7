using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History;

/// <summary>The custom metric <c>orders</c> is a gauge for 10 seconds and then becomes a counter that increases by 2 per second.</summary>
public sealed class ChangedMetricTypeTests : ArchiveTestBase
{
    private static readonly MetricDescriptor Gauge = MetricDescriptor.Of("orders", "", MetricKind.Gauge, 0);
    private static readonly MetricDescriptor Counter = Gauge with { Kind = MetricKind.Counter };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task History_returns_only_values_of_the_current_metric_type(bool agentKeepsOldColumn)
    {
        var aggregate = Harness.ConnectAgent();
        Send(1, new MetricSchema([Gauge]), second => [second * 100]);
        Send(
            2,
            new MetricSchema(agentKeepsOldColumn ? [Gauge, Counter] : [Counter]),
            second => agentKeepsOldColumn ? [MetricValue.Missing, second * 2] : [second * 2]);

        var query = NodeTestData.CreateQuery(NodeTestData.T0, NodeTestData.T0 + 20_000, 1_000, NodeTestData.CreateSelector("orders"));
        var series = Assert.Single(Assert.IsType<HistoryResponse>(await Harness.AskAsync<object>(query)).Series);
        Assert.Equal("/s", series.Unit);
        Assert.Equal(Enumerable.Repeat(2.0, 9), series.Avg);

        void Send(int block, MetricSchema schema, Func<int, long[]> values)
        {
            var samples = Enumerable.Range((block - 1) * 10, 10).Select(s => new Sample(NodeTestData.T0 + (s * 1000), values(s), []));
            aggregate.Tell(schema.ToProto(), Harness.Agent.Ref);
            aggregate.Tell(NodeTestData.CreateBlock(7, block, [.. samples], schema), Harness.Agent.Ref);
            Harness.WaitForAck(block);
        }
    }
}
