using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class SeedLagAlertTests
{
    [Fact]
    public void Fires_only_if_the_samples_of_all_agents_are_delayed()
    {
        var scenario = new AlertScenario(DefaultRules.RuleSet).AddNodes("near", "far", "old-agent");
        (scenario.RoundTripsMs["near"], scenario.RoundTripsMs["far"]) = (1, 9_000);
        Assert.Empty(scenario.Advance(40).EngineState.OpenAlerts);

        scenario.RoundTripsMs["near"] = 5_000;

        Assert.Equal("seed-lag", Assert.Single(scenario.Advance(40).EngineState.OpenAlerts.Values).Rule);
    }
}
