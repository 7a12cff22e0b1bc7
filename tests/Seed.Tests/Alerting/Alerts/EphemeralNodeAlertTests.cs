using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class EphemeralNodeAlertTests
{
    private readonly AlertScenario _scenario = AlertScenario.WithOpsRoute(
        """
        rules.absent { state = [unreachable, down, left], for = 1s }
        rules.pool { metric = monitor.seed.pool.lost, above = 0, for = 1s, text = "{pool}: {value}" }
        """);

    private bool _mayBeOff;

    [Theory]
    [InlineData(AvailabilityUnreachable)]
    [InlineData(AvailabilityDown)]
    [InlineData(AvailabilityLeft)]
    public void Scaling_in_raises_no_alert(AvailabilityState state)
    {
        SetState(AvailabilityUp, "web-1", "web-2", "web-3");
        SetState(state, "web-1", "web-2");
        Assert.Equal("web-3", Assert.Single(_scenario.Evaluator.QueryNodes.GetNodes(0), node => !node.IsAbsent).Target.Name);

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
    public void A_node_that_may_be_off_is_absent_only_after_a_clean_shutdown(AvailabilityState state, int expectedCount)
    {
        _scenario.AddNode("laptop", ("may-be-off", "true")).SetNodeState("laptop", state);

        Assert.Equal(expectedCount, _scenario.Evaluator.QueryNodes.GetNodes(0).Count(node => !node.IsAbsent));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_pool_that_stops_node_by_node_alerts_unless_it_may_be_off(bool mayBeOff, int expectedCount)
    {
        _mayBeOff = mayBeOff;
        SetState(AvailabilityUp, "web-1", "web-2");
        SetState(AvailabilityDown, "web-1");
        SetState(AvailabilityDown, "web-2");

        Assert.Equal(expectedCount, _scenario.EngineState.OpenAlerts.Count);
    }

    private void SetState(AvailabilityState state, params string[] names)
    {
        foreach (var name in names)
        {
            var status = new NodeStatus { State = state, SinceMs = _scenario.WallMs, Ephemeral = true };
            _scenario.Apply(new NodeStatusChanged(name, new NodeIdentity { Name = name }, status)
            {
                PoolMember = new NodePresence("web-*", state, _scenario.WallMs, _mayBeOff),
            });
        }

        _scenario.Advance(120);
    }
}
