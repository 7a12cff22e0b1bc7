using ClusterMonitor.Seed.Alerting.Alerts.Backtesting;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using ClusterMonitor.Seed.Tests.History;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class BacktestWarningTests : ArchiveTestBase
{
    [Theory]
    [InlineData("cpu", "metric \"cpu\"; did you mean system.cpu.utilization?")]
    [InlineData("nope", "metric \"nope\"")]
    [InlineData("hw.temperature", "no stored data matches the rule")]
    public async Task A_backtest_warns_about_a_metric_without_data(string metric, string warning)
    {
        Harness.ConnectAgent();
        var query = new ReplayQuery
        {
            Name = "x",
            Rule = $"metric = {metric}, above = 0",
            FromMs = NodeTestData.T0,
            ToMs = NodeTestData.T0 + 60_000,
        };
        FleetNode[] nodes = [new() { NodeId = "n1", Identity = new NodeIdentity { Name = "n1" } }];
        var backtester = new RuleBacktester(new NodeHistory(Harness.Registry, History, Warnings.Add));

        var answer = await backtester.ReplaySamplesAsync(RuleBacktester.ParseRule(query), query, nodes, default);

        Assert.Contains(warning, Assert.Single(answer.Warnings), StringComparison.Ordinal);
    }
}
