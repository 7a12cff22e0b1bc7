using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Tests.Alerting.Alerts.Queries;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class ProgramAlertTests
{
    private const string MemoryRule = "rules.x { metric = program.memory.usage, above = 1MB }";

    private static readonly MetricDescriptor Cpu = ProgramMetrics.DescribeCpu("train.py", "ann");
    private static readonly MetricDescriptor Memory = ProgramMetrics.DescribeMemory("train.py", "ann");
    private static readonly MetricDescriptor OtherMemory = ProgramMetrics.DescribeMemory("cron");

    [Fact]
    public void Each_person_has_their_own_alert_which_agents_are_told_about_after_a_seed_restart()
    {
        var scenario = Start(MemoryRule, (Memory, 50), (ProgramMetrics.DescribeMemory("train.py", "chen"), 50), (OtherMemory, 1));

        Assert.Collection(
            scenario.EngineState.OpenAlerts.Values.Select(alert => alert.Text).Order(StringComparer.Ordinal),
            text => Assert.Contains("program train.py of ann", text, StringComparison.Ordinal),
            text => Assert.Contains("program train.py of chen", text, StringComparison.Ordinal));
        scenario.Restart(TimeSpan.FromMinutes(5));
        Assert.Equal(["train.py/ann", "train.py/chen"], GetList(scenario.Evaluator, scenario.EngineState.OpenAlerts.Values, "a"));
        Assert.Empty(GetList(scenario.Evaluator, scenario.EngineState.OpenAlerts.Values, "b"));
    }

    [Theory]
    [InlineData("user.cpu.usage", "150%")]
    [InlineData("user.memory.usage", "1MB")]
    public void The_alert_of_a_user_resolves_when_their_usage_is_zero(string metric, string threshold)
    {
        var series = metric == UserMetrics.Cpu ? UserMetrics.DescribeCpu("ann") : UserMetrics.DescribeMemory("ann");
        var scenario = Start($"rules.x {{ metric = {metric}, above = {threshold} }}", (series, 2000));

        Assert.Contains("user ann", scenario.GetAlert("a1").Text, StringComparison.Ordinal);
        Assert.Equal(["/ann"], GetList(scenario.Evaluator, scenario.EngineState.OpenAlerts.Values, "a"));
        Assert.Equal("cleared", scenario.SetOnlyMetric("a", series, 0).Advance(120).GetAlert("a1").Ended);
    }

    [Theory]
    [InlineData("program_memory_usage", "a", "train.py/ann")]
    [InlineData("program_memory_usage", "b", null)]
    [InlineData("sum by (node, program) (program_memory_usage)", "a", "train.py/*")]
    [InlineData("sum by (user) (user_memory_usage)", "b", "/ann")]
    [InlineData("sum by (node) (program_memory_usage)", "a", null)]
    public void Agents_are_told_about_the_subject_of_a_query_alert(string query, string node, string? expected)
    {
        var scenario = StartQuery(query, Memory, UserMetrics.DescribeMemory("ann"));

        Assert.Equal(expected, GetList(scenario.Engine.Evaluator, scenario.Alerts, node).SingleOrDefault());
    }

    [Fact]
    public void An_alert_stays_open_until_a_restarted_agent_has_been_connected_long_enough_to_follow_its_program()
    {
        var scenario = Start(MemoryRule, (Memory, 50));

        scenario.SetOnlyMetric("a", OtherMemory, 1).Advance(2).SetNodeState("a", AvailabilityDown).Advance(300).Sweep();
        scenario.SetNodeState("a", AvailabilityUp).Advance(10).Sweep();
        Assert.Equal(AlertState.Unknown, scenario.GetAlert("a1").State);

        Assert.Equal(AlertState.Firing, scenario.SetOnlyMetric("a", Memory, 50).Advance(2).GetAlert("a1").State);
    }

    [Theory]
    [InlineData("program_memory_usage")]
    [InlineData("sum by (node, program) (program_memory_usage)")]
    public void A_query_alert_survives_a_restart_of_the_seed_and_the_agent(string query)
    {
        var scenario = StartQuery(query, Memory);
        var id = Assert.Single(scenario.Alerts).Id;

        scenario["a"].History.Clear();
        SetSeries(scenario, (OtherMemory, 1));
        scenario.Restart();
        scenario.SetState("a", AvailabilityUp);
        scenario.Run(40);
        SetSeries(scenario, (Cpu, 5), (Memory, MetricValue.Missing));
        Assert.Equal(AlertState.Unknown, Assert.Single(scenario.Run(100).Alerts).State);

        SetSeries(scenario, (Cpu, 5), (Memory, 50));
        var alert = Assert.Single(scenario.Run(30).Alerts);
        Assert.Equal((id, AlertState.Firing), (alert.Id, alert.State));
    }

    [Fact]
    public void A_pool_whose_memory_is_being_measured_has_not_exited()
    {
        var scenario = Start(MemoryRule, (Cpu, 0), (Memory, 50));

        scenario.SetMetrics("a", (Cpu, 0), (Memory, MetricValue.Missing)).Advance(100);
        Assert.Equal(AlertState.Unknown, scenario.GetAlert("a1").State);

        scenario.SetMetrics("a", (Cpu, MetricValue.Missing), (Memory, MetricValue.Missing)).Advance(65);
        Assert.Equal("a: program train.py of ann is no longer running", scenario.GetAlert("a1").Text);
    }

    [Fact]
    public void The_alert_of_a_user_stays_open_while_their_memory_is_being_measured()
    {
        var (cpu, memory) = (UserMetrics.DescribeCpu("ann"), UserMetrics.DescribeMemory("ann"));
        var scenario = Start("rules.x { metric = user.memory.usage, above = 1MB }", (cpu, 0), (memory, 50));

        scenario.SetMetrics("a", (cpu, 0), (memory, MetricValue.Missing)).Advance(300);

        Assert.Equal(AlertState.Unknown, scenario.GetAlert("a1").State);
    }

    [Fact]
    public void The_text_of_a_memory_alert_says_whether_the_value_is_an_estimate()
    {
        var flag = ProgramMetrics.DescribeMemoryEstimated("train.py", "ann");
        var scenario = Start(MemoryRule, (Memory, 50), (flag, 1));
        Assert.EndsWith(" (estimate)", scenario.GetAlert("a1").Text, StringComparison.Ordinal);

        scenario.SetMetrics("a", (Memory, 50), (flag, 0)).Advance(10);
        Assert.DoesNotContain("estimate", scenario.GetAlert("a1").Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rule_with_a_former_name_is_told_the_new_one()
    {
        const string Advice = "the name has changed; in the rule, use \"python3 shop/a.py\"";
        var defaults = File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf"));
        var scenario = new AlertScenario($"{defaults}\nrules.x {{ metric = program.cpu.usage, above = 90%, attributes.program = a.py }}");

        scenario.SetFailingCollectors(new CollectorError("program \"a.py\"", Advice) { Collector = "programs", Subject = "a.py" });
        scenario.AddNodes("a").Advance(40);

        var alert = Assert.Single(scenario.EngineState.OpenAlerts.Values);
        Assert.Equal($"a: collector errors in program \"a.py\" ({Advice})", alert.Text);
        var rule = scenario.Rules.Find("x")!;
        Assert.Contains(Advice, new RuleCoverage(scenario.Evaluator, [rule]).Validate(rule).Warning, StringComparison.Ordinal);
    }

    private static AlertScenario Start(string rule, params (MetricDescriptor, long)[] series) =>
        AlertScenario.WithOpsRoute(rule).AddNodes("a").SetMetrics("a", series).Advance(120);

    private static QueryRuleScenario StartQuery(string query, params MetricDescriptor[] series)
    {
        var scenario = new QueryRuleScenario($"rules.x {{ query = \"{query} > 1e6\" }}").AddNodes("web", "a");
        SetSeries(scenario, [.. series.Select(metric => (metric, 50L))]);
        Assert.Single(scenario.Run(120).Alerts);
        return scenario;
    }

    private static void SetSeries(QueryRuleScenario scenario, params (MetricDescriptor Metric, long Value)[] series)
    {
        scenario["a"].Schema = new MetricSchema([.. series.Select(entry => entry.Metric)]);
        scenario["a"].GetValues = () => [.. series.Select(entry => entry.Value)];
    }

    private static IEnumerable<string> GetList(RuleEvaluator evaluator, IEnumerable<AlertInfo> alerts, string node) =>
        new AlertingPrograms(alerts, evaluator.Rules).GetList(node).Select(entry => $"{entry.Program}/{entry.User}");
}
