using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class FlappingNodeTests
{
    private static readonly MetricDescriptor ApplicationUp =
        MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", "shop"), ("type", "nginx"));

    private readonly AlertScenario _scenario = new AlertScenario(
        AlertScenario.ParseRules(AlertScenario.Receivers + AlertScenario.Routes) with { Rules = DefaultRules.RuleSet.Rules })
        .AddNodes("local", "a", "b");

    [Fact]
    public void Repeated_short_outages_warn_once_and_resolve_when_the_node_is_stable()
    {
        Interrupt(4, AvailabilityUnreachable, "a");
        Assert.Empty(_scenario.Notifications);

        Interrupt(40, AvailabilityUnreachable, "a");
        var alert = Assert.Single(_scenario.EngineState.OpenAlerts.Values);
        Assert.Equal("a is flapping: it became unreachable 5 times within 10m", alert.Text);
        Assert.Single(_scenario.Notifications);

        _scenario.Advance(340);
        Interrupt(1, AvailabilityUnreachable, "a");
        Assert.Empty(_scenario.EngineState.OpenAlerts);
        Assert.Equal(2, _scenario.Notifications.Count);
    }

    [Fact]
    public void An_alert_that_stays_open_because_it_flaps_has_the_current_state()
    {
        for (var i = 0; i < 4; i++)
        {
            _scenario.SetCheckState("shop", AvailabilityDown).Advance(30).SetCheckState("shop", AvailabilityUp).Advance(60);
        }

        var id = _scenario.EngineState.OpenAlerts.Values.Single(alert => alert.Rule == "service-down").Id;
        Assert.Matches(@"^shop is up.*\(recovering\) \(flapping", _scenario.GetAlert(id).Text);

        _scenario.SetCheckState("shop", AvailabilityDown).Advance(10);
        Assert.StartsWith("shop is down", _scenario.GetAlert(id).Text, StringComparison.Ordinal);
        Assert.DoesNotContain("recovering", _scenario.GetAlert(id).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Outages_that_are_far_apart_do_not_warn()
    {
        for (var i = 0; i < 8; i++)
        {
            Interrupt(1, AvailabilityUnreachable, "a");
            _scenario.Advance(180);
        }

        Assert.Empty(_scenario.Notifications);
    }

    [Theory]
    [InlineData(AvailabilityLeft)]
    [InlineData(AvailabilityExpectedOff)]
    [InlineData(AvailabilityUnknown)]
    public void Clean_restarts_maintenance_and_seed_pauses_are_not_counted(AvailabilityState state)
    {
        Interrupt(10, state, "a");

        Assert.Empty(_scenario.EngineState.OpenAlerts);
    }

    [Fact]
    public void Outages_of_the_seeds_network_are_not_counted()
    {
        _scenario.Evaluator.SeedCondition = new SeedCondition { IsolatedSinceMs = _scenario.WallMs };

        Interrupt(10, AvailabilityUnreachable, "a", "b");

        Assert.Empty(_scenario.EngineState.OpenAlerts);
    }

    [Fact]
    public void A_seed_restart_does_not_repeat_the_warning()
    {
        Interrupt(6, AvailabilityUnreachable, "a");
        _scenario.Restart(TimeSpan.FromSeconds(10));
        Interrupt(40, AvailabilityUnreachable, "a");

        Assert.Single(_scenario.EngineState.OpenAlerts);
        Assert.Single(_scenario.Notifications);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void An_application_that_keeps_going_down_warns_except_during_maintenance(bool isInMaintenance, int alertCount)
    {
        _scenario.SetMaintenance("a", TimeSpan.FromMinutes(isInMaintenance ? 5 : 0));
        for (var i = 0; i < 6; i++)
        {
            _scenario.SetOnlyMetric("a", ApplicationUp, 0).Advance(20).SetOnlyMetric("a", ApplicationUp, 1).Advance(10);
        }

        Assert.Equal(alertCount, _scenario.EngineState.OpenAlerts.Values.Count(alert => alert.Rule == "application-flapping"));
    }

    private void Interrupt(int times, AvailabilityState state, params string[] nodes)
    {
        for (var i = 0; i < times; i++)
        {
            foreach (var (next, seconds) in new[] { (AvailabilitySuspect, 2), (state, 6), (AvailabilityUp, 5) })
            {
                foreach (var node in nodes)
                {
                    _scenario.SetNodeState(node, next);
                }

                _scenario.Advance(seconds);
            }
        }
    }
}
