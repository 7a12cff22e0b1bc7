using ClusterMonitor.Seed.Alerts.Queries;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class EphemeralNodeAlertTests
{
    private readonly AlertScenario _scenario = AlertScenario.WithOpsRoute(
        """
        rules.absent { state = [unreachable, down, left], for = 1s }
        rules.pool { metric = monitor.seed.pool.lost, above = 0, for = 1s, text = "{pool}: {value}" }
        """);

    [Theory]
    [InlineData(AvailabilityUnreachable)]
    [InlineData(AvailabilityDown)]
    [InlineData(AvailabilityLeft)]
    public void Scaling_in_raises_no_alert(AvailabilityState state)
    {
        SetState(AvailabilityUp, "web-1", "web-2", "web-3");
        SetState(state, "web-1", "web-2");
        Assert.Equal("web-3", Assert.Single(QueryRuleFeed.GetNodes(_scenario.Evaluator, _scenario.Now)).Target.Name);
        SetState(state, "web-3");

        Assert.Empty(_scenario.Journal.OfType<AlertFired>());
    }

    [Theory]
    [InlineData(AvailabilityDown)]
    [InlineData(AvailabilityLeft)]
    public void Losing_a_pool_raises_one_alert_until_a_node_reports(AvailabilityState state)
    {
        SetState(AvailabilityUp, "web-1", "web-2");
        SetState(state, "web-1", "web-2");
        Assert.Equal("web-*: 2 nodes", Assert.Single(_scenario.EngineState.OpenAlerts.Values).Text);

        SetState(AvailabilityUnknown, "web-1", "web-2");
        Assert.Single(_scenario.EngineState.OpenAlerts);

        SetState(AvailabilityUp, "web-1", "web-2");
        Assert.Empty(_scenario.EngineState.OpenAlerts);
    }

    [Theory]
    [InlineData(AvailabilityLeft, 0)]
    [InlineData(AvailabilityDown, 1)]
    public void Query_rules_ignore_a_node_that_may_be_off_only_after_a_clean_shutdown(AvailabilityState state, int expectedCount)
    {
        _scenario.AddNode("laptop", ("may-be-off", "true")).SetNodeState("laptop", state);

        Assert.Equal(expectedCount, QueryRuleFeed.GetNodes(_scenario.Evaluator, _scenario.Now).Count);
    }

    private void SetState(AvailabilityState state, params string[] names)
    {
        foreach (var name in names)
        {
            var status = new NodeStanding { State = state, SinceMs = _scenario.WallMs, Ephemeral = true };
            _scenario.Apply(new NodeStatusChanged(name, new NodeIdentity { Name = name }, status)
            {
                PoolMember = new NodePresence("web-*", state, _scenario.WallMs),
            });
        }

        _scenario.Advance(120);
    }
}
