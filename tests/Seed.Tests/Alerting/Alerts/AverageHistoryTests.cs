using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Backtesting;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using ClusterMonitor.Seed.Tests.History;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Tests moving averages against stored samples, which have a burst of 5 kB every 5 s.</summary>
public sealed class AverageHistoryTests : ArchiveTestBase
{
    private const string Series = "metric = system.network.io, attributes { device = eth0, direction = receive }";
    private const int Minutes = 45;
    private const long EndMs = NodeTestData.T0 + (Minutes * 60_000);

    private static readonly int Column = NodeTestData.IndexOf("system.network.io", ("device", "eth0"), ("direction", "receive"));

    private NodeHistory StoredHistory => new(Harness.Registry, History, Warnings.Add);

    [Theory]
    [InlineData("5m", false)]
    [InlineData("40m", false)]
    [InlineData("5m", true)]
    [InlineData("40m", true)]
    public async Task A_window_is_filled_from_the_history_after_a_restart(string window, bool isArchived)
    {
        Store(0, Minutes, isArchived);
        var evaluator = CreateEvaluator(window);
        Evaluate(evaluator, Minutes * 60, 2);
        Assert.Empty(evaluator.DrainResults());

        var backfill = new AverageBackfill(StoredHistory, NoLogger.Instance);
        backfill.Apply(await backfill.TryStartNext(evaluator, new ClockReading(EndMs, 0))!);
        Evaluate(evaluator, (Minutes * 60) + 2, 1);

        var result = Assert.Single(evaluator.DrainResults());
        Assert.Equal(ConditionTransition.Fired, result.Step);
        Assert.InRange(result.Condition.Value, 970, 1_030);
    }

    [Fact]
    public async Task Samples_that_the_agent_uploads_late_fill_the_window()
    {
        var aggregate = Store(0, 40, isArchived: false);
        var evaluator = CreateEvaluator("5m");
        var backfill = new AverageBackfill(StoredHistory, NoLogger.Instance);
        Evaluate(evaluator, Minutes * 60, 2);
        backfill.Apply(await backfill.TryStartNext(evaluator, new ClockReading(EndMs, 0))!);
        Evaluate(evaluator, (Minutes * 60) + 2, 1);
        Assert.Empty(evaluator.DrainResults());

        Store(40, Minutes, isArchived: false, aggregate);
        backfill.Apply(await backfill.TryStartNext(evaluator, new ClockReading(EndMs, 5_000))!);
        Evaluate(evaluator, (Minutes * 60) + 3, 1);

        Assert.Single(evaluator.DrainResults());
        Assert.Null(backfill.TryStartNext(evaluator, new ClockReading(EndMs, 60_000)));
    }

    [Theory]
    [InlineData("average = 1m", 1, 1_100)]
    [InlineData("for = 1m", 0, 5_000)]
    public async Task A_backtest_returns_the_values_that_the_rule_tests(string option, int firings, double max)
    {
        Store(0, Minutes, isArchived: true);
        var rule = $"{Series}, above = 900, {option}";
        var query = new ReplayQuery { Name = "x", Rule = rule, FromMs = NodeTestData.T0, ToMs = EndMs, MaxSeries = 1 };
        FleetNode[] nodes = [new() { NodeId = "n1", Identity = new NodeIdentity { Name = "n1" } }];

        var answer = await new RuleBacktester(StoredHistory).ReplaySamplesAsync(RuleBacktester.ParseRule(query), query, nodes, default);

        var values = Assert.Single(answer.Series).Values;
        Assert.Equal(firings, answer.Total);
        Assert.InRange(Enumerable.Range(0, values.Avg.Count).Max(values.MaxOf), max - 150, max);
        Assert.InRange(values.Avg.Average(), 950, 1_050);
    }

    private static Sample CreateSample(int second) =>
        NodeTestData.CreateSample(1).With(Column, second / 5 * 5_000L) with { TimeMs = NodeTestData.T0 + (second * 1000L) };

    private static RuleEvaluator CreateEvaluator(string window)
    {
        var evaluator = new RuleEvaluator(_ => null, TestFailureLog.Strict);
        evaluator.SetRules(AlertScenario.ParseRules($"rules.x {{ {Series}, above = 900, average = {window} }}"), default);
        evaluator.UpdateIdentity("n1", new NodeIdentity { Name = "n1" }, default);
        return evaluator;
    }

    private static void Evaluate(RuleEvaluator evaluator, int firstSecond, int count)
    {
        foreach (var sample in Enumerable.Range(firstSecond, count).Select(CreateSample))
        {
            evaluator.EvaluateSample(
                NodeSampledFactory.Create("n1", NodeTestData.Schema, sample, [], sample.TimeMs), new ClockReading(sample.TimeMs, 0));
        }
    }

    private IActorRef Store(int fromMinute, int toMinute, bool isArchived, IActorRef? aggregate = null)
    {
        aggregate ??= Harness.ConnectAgent();
        for (var minute = fromMinute; minute < toMinute; minute++)
        {
            var block = NodeTestData.CreateBlock(7, minute + 1, [.. Enumerable.Range(minute * 60, 60).Select(CreateSample)]);
            aggregate.Tell(block, Harness.Agent.Ref);
            Harness.WaitForAck(minute + 1);
        }

        Assert.True(!isArchived || Compact(NextDayMs) > 0);
        return aggregate;
    }
}
