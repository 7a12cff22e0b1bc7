using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class SeedLagAlertTests
{
    [Fact]
    public void Fires_only_if_the_samples_of_all_agents_are_delayed()
    {
        var scenario = new AlertScenario(DefaultRules.RuleSet).AddNodes("near", "far", "device");
        (scenario.RoundTripsMs["near"], scenario.RoundTripsMs["far"]) = (1, 9_000);
        Assert.Empty(scenario.Advance(40).EngineState.OpenAlerts);

        scenario.RoundTripsMs["near"] = 5_000;

        Assert.Equal("seed-lag", Assert.Single(scenario.Advance(40).EngineState.OpenAlerts.Values).Rule);
    }

    [Fact]
    public void A_backlog_raises_one_critical_alert_with_its_effect_and_the_remedy()
    {
        var scenario = new AlertScenario(DefaultRules.RuleSet).AddNodes("a");
        scenario.Evaluator.SeedCondition = new SeedCondition { BacklogMs = 4_000, UnobservedCount = 12 };

        var alert = Assert.Single(scenario.Advance(40).EngineState.OpenAlerts.Values);

        Assert.Equal(Severity.Critical, alert.Severity);
        Assert.EndsWith(
            "behind: it cannot observe 12 nodes; give it more CPU time, or add a seed that shares its database",
            alert.Text,
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_remedy_is_omitted_while_the_alert_clears()
    {
        var scenario = new AlertScenario(DefaultRules.RuleSet).AddNodes("a");
        scenario.Evaluator.SeedCondition = new SeedCondition { BacklogMs = 4_000 };
        scenario.Advance(40);

        scenario.Evaluator.SeedCondition = SeedCondition.Normal;

        var alert = Assert.Single(scenario.Advance(30).EngineState.OpenAlerts.Values);
        Assert.DoesNotContain("more CPU time", alert.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, 5_000)]
    [InlineData(2, 1)]
    public void Lag_includes_a_backlog_on_one_of_several_seeds(int delayedAgents, long expectedMs)
    {
        var tracker = new LagTracker();
        var sampled = NodeSampledFactory.Create("n", SeedMetrics.NodeSchema, new Sample(0, [], []), [], 0);
        tracker.Add(sampled with { StreamId = 1, RoundTripMs = 1 }, 0);
        for (var i = 0; i < delayedAgents; i++)
        {
            tracker.Add(sampled with { StreamId = 2, RoundTripMs = 5_000 + i }, 0);
        }

        Assert.Equal(expectedMs, tracker.TakeLagMs());
        Assert.Equal(0, tracker.TakeLagMs());
    }
}
