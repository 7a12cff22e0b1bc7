using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class AverageRuleTests
{
    private static readonly MetricDescriptor User =
        MetricDescriptor.Of(MetricStates.CpuMetric, "1", MetricKind.Gauge, -4, ("state", "user"));

    private static readonly MetricDescriptor Idle =
        MetricDescriptor.Of(MetricStates.CpuMetric, "1", MetricKind.Gauge, -4, ("state", "idle"));

    [Fact]
    public void Bursts_of_interface_errors_raise_the_default_alert_within_two_minutes()
    {
        var scenario = new AlertScenario(DefaultRules.RuleSet).AddNodes("web-1");
        for (var second = 0; second < 120; second += 5)
        {
            scenario.AddNetworkErrors("web-1", 500).Advance(5);
        }

        var alert = Assert.Single(scenario.EngineState.OpenAlerts.Values);
        Assert.Equal("interface-errors", alert.Rule);
        Assert.Contains(" over 1m", alert.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_busy_CPU_with_idle_seconds_raises_the_default_alert_within_15_minutes()
    {
        var scenario = new AlertScenario(DefaultRules.RuleSet).AddNodes("web-1");
        RunCpu(scenario, 900, _ => 500);
        RunCpu(scenario, 900, second => second % 44 == 0 ? 0 : 10_000);

        Assert.Equal("cpu-sustained", Assert.Single(scenario.EngineState.OpenAlerts.Values).Rule);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_rule_fires_with_the_first_sample_that_raises_the_mean_above_the_threshold(int seed)
    {
        var random = new Random(seed);
        var rule = AlertScenario.ParseRules("rules.x { metric = load, above = 50, average = 5m }").Find("x")!;
        var schema = new MetricSchema([MetricDescriptor.Of(rule.Metric, "", MetricKind.Gauge, 0)]);
        var state = new ConditionState(rule, new AlertKey("x", "a", ""));
        var node = new NodeEvaluationState("a");
        var evaluator = new NodeSampleEvaluator(isDerived: false);
        var expected = new MovingAverage(rule.AverageMs);
        for (var second = 1; !state.IsTrue; second++)
        {
            if (second % 97 == 1)
            {
                evaluator.SetSchema(CompiledSchema.Compile(schema, [rule], includeAbsenceRules: true), (_, _) => state, _ => { }, 0);
            }

            var value = random.Next(20) == 0 ? MetricValue.Missing : random.Next(60 + (second / 20));
            var now = new ClockReading(1_700_000_000_000 + (second * 1000), second * 1000);
            evaluator.Evaluate(new Sample(now.WallMs, [value], []), node, new RuleHealth(TestFailureLog.Strict), now, (_, _) => { });
            expected.Add(now.WallMs, MetricValue.ToDouble(value, 0));
            Assert.Equal(expected.Value > 50, state.IsTrue);
        }

        Assert.Equal(expected.Value, state.Value, 1e-9);
    }

    [Fact]
    public void An_override_sets_the_window_for_one_node()
    {
        var scenario = AlertScenario.WithOpsRoute(
            "rules.disk { metric = system.filesystem.utilization, above = 90%, average = 10m, overrides.b.average = 10s }");

        scenario.AddNodes("a", "b").SetDiskUsage("a", 0.95).SetDiskUsage("b", 0.95).Advance(20);

        Assert.Equal(
            "b: space used on / averaged 95% over 10s (threshold 90%)",
            Assert.Single(scenario.EngineState.OpenAlerts.Values).Text);
    }

    [Fact]
    public void An_upgrade_neither_repeats_nor_resolves_an_open_alert()
    {
        const string PreviousDefault = """
            rules.cpu-sustained {
              metric = system.cpu.utilization, attributes { cpu = "", state = ["!idle", "!iowait"] }, sum = on
              above = 95%, clear = 85%, for = 15m, clear-for = 2m
            }
            """;
        var scenario = AlertScenario.WithOpsRoute(PreviousDefault).AddNodes("web-1");
        RunCpu(scenario, 910, _ => 10_000);
        var alert = Assert.Single(scenario.EngineState.OpenAlerts.Values);

        var upgraded = $"{AlertScenario.Receivers}rules.cpu-sustained {{ {DefaultRules.RuleSet.Find("cpu-sustained")!.Definition} }}";
        scenario.ReloadRules(upgraded + AlertScenario.Routes).Restart(TimeSpan.FromSeconds(20));
        for (var minute = 0; minute < 20; minute++)
        {
            scenario.Advance(59).Sweep();
        }

        Assert.Equal(AlertState.Firing, scenario.GetAlert(alert.Id).State);
        Assert.Single(scenario.Notifications);
    }

    [Theory]
    [InlineData("above = 80%", 900_000, 0)]
    [InlineData("for = 5m", 60_000, 300_000)]
    [InlineData("for = 5s", 0, 5_000)]
    [InlineData("for = 2h", 900_000, 7_200_000)]
    [InlineData("for = 5m, average = 15m", 900_000, 300_000)]
    [InlineData("average = off", 0, 0)]
    [InlineData("overrides.db-1.for = 1m", 12_000, 60_000)]
    [InlineData("overrides.db-1 { for = 1m, average = 3m }", 180_000, 60_000)]
    [InlineData("above = null, absent = on", 0, 0)]
    public void An_inherited_window_does_not_defeat_an_edit_of_the_default_rule(string edit, long averageMs, long forMs)
    {
        var rule = ReadEdit(edit).ResolveFor("db-1", new Dictionary<string, string>())!;

        Assert.Equal((averageMs, forMs), (rule.AverageMs, rule.ForMs));
    }

    [Fact]
    public void Attributes_that_are_added_to_the_default_CPU_rule_do_not_include_idle_time()
    {
        var condition = (SeriesCondition)ReadEdit("attributes.cpu = \"\"").Condition;

        Assert.Equal((true, false), (condition.Matches(User), condition.Matches(Idle)));
    }

    [Theory]
    [InlineData("metric = load, above = 1, average = 5", "must include a unit")]
    [InlineData("metric = load, above = 1, average = 2d", "a duration from 2s to 1d")]
    [InlineData("metric = load, absent = on, average = 5m", "unknown key")]
    [InlineData("process = nginx, overrides.a.average = 5m", "unknown key")]
    public void An_invalid_average_is_rejected(string rule, string error) =>
        Assert.Contains(error, Assert.Throws<HoconException>(() => AlertScenario.ParseRules($"rules.x {{ {rule} }}")).Message);

    private static Rule ReadEdit(string edit) => StoredRuleReader.ReadRule("cpu-sustained", HoconReader.Read(edit, "edit")).Rule!;

    private static void RunCpu(AlertScenario scenario, int seconds, Func<int, long> getBusy)
    {
        for (var second = 0; second < seconds; second++)
        {
            scenario.SetMetrics("web-1", (User, getBusy(second)), (Idle, 10_000 - getBusy(second))).Advance(1);
        }
    }
}
