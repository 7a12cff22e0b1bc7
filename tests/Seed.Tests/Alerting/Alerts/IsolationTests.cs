using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Delivery;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class IsolationTests
{
    private const string Rules = """
        rules.away { state = [down], for = 3s, clear-for = 15s, severity = critical }
        rules.full { metric = system.filesystem.utilization, above = 90% }
        """;

    private static readonly DeliveryResult Unreachable = DeliveryResult.Retry("no route to host");

    private readonly AlertScenario _scenario = AlertScenario.WithOpsRoute(Rules).AddNodes("a", "b");
    private readonly IsolationGate _gate = new();

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void An_alert_is_not_sent_if_its_node_returns_with_the_network(bool hasLostPeers, bool hasLostAgents)
    {
        _scenario.Respond = _ => Unreachable;
        _scenario.SetIsolation(hasLostPeers, hasLostAgents).SetNodeState("a", AvailabilityDown).Advance(6);

        _scenario.Respond = _ => DeliveryResult.Delivered();
        _scenario.SetIsolation(hasLostPeers: false).Advance(8).SetNodeState("a", AvailabilityUp).Advance(60);

        Assert.Empty(_scenario.Delivered);
        Assert.Equal(AlertState.Resolved, _scenario.GetAlert("a1").State);
    }

    [Fact]
    public void An_alert_that_fires_while_agents_reconnect_waits_for_them()
    {
        _scenario.SetIsolation(hasLostPeers: true).SetNodeState("a", AvailabilityDown).Advance(2);

        Assert.Empty(_scenario.SetIsolation(hasLostPeers: false).Advance(9).Delivered);
        Assert.Equal(NotificationKind.Firing, Assert.Single(_scenario.Advance(3).Delivered).Kind);
        Assert.Equal(["waiting for agents and seeds to reconnect"], _scenario.GetView("a1").DelayReasons);
    }

    [Fact]
    public void A_problem_that_starts_after_the_isolation_or_that_a_sample_shows_is_not_delayed()
    {
        _scenario.SetIsolation(hasLostPeers: true).Advance(5).SetDiskUsage("b", 0.95).SetIsolation(hasLostPeers: false).Advance(1);

        _scenario.SetNodeState("a", AvailabilityDown).Advance(5);

        Assert.Equal(["away", "full"], _scenario.Delivered.SelectMany(sent => sent.Alerts).Select(alert => alert.Rule).Order());
    }

    [Fact]
    public void A_failure_that_a_job_has_reported_is_not_delayed()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.service-down { service = down, for = 5s, clear-for = 5s }");
        var status = new NodeStatus { State = AvailabilityDown, SinceMs = scenario.WallMs };
        scenario.SetIsolation(hasLostPeers: true).SetIsolation(hasLostPeers: false);

        scenario.Apply(new CheckStatusChanged("backup", new Dictionary<string, string>(), "", status) { IsFailureReported = true });
        scenario.SetCheckState("backup", AvailabilityUp).Advance(2);

        Assert.Equal(NotificationKind.Firing, Assert.Single(scenario.Delivered).Kind);
    }

    [Fact]
    public void An_alert_that_has_ended_by_the_time_of_a_takeover_is_not_sent()
    {
        _scenario.Respond = _ => Unreachable;
        _scenario.SetIsolation(hasLostPeers: true).SetNodeState("a", AvailabilityDown).Advance(6).SetNodeState("a", AvailabilityUp);

        _scenario.Respond = _ => DeliveryResult.Delivered();
        _scenario.Restart(TimeSpan.FromSeconds(30)).Advance(60);

        Assert.Empty(_scenario.Delivered);
    }

    [Fact]
    public void A_peer_that_keeps_reconnecting_does_not_hold_an_alert_indefinitely()
    {
        _scenario.SetIsolation(hasLostPeers: true).SetNodeState("a", AvailabilityDown);
        for (var i = 0; i < 8; i++)
        {
            _scenario.Advance(1).SetIsolation(hasLostPeers: false).Advance(3).SetIsolation(hasLostPeers: true);
        }

        Assert.Single(_scenario.Delivered);
    }

    [Fact]
    public void A_receiver_that_stays_reachable_is_notified_at_once()
    {
        Assert.True(_gate.Apply(new IsolationChanged(HasLostPeers: true, HasLostAgents: true), nowMs: 0));
        _gate.RecordProbe("ops", failure: null, startedMs: 0, nowMs: 50);
        Assert.True(_gate.NeedsProbe("ops", nowMs: 10_000));

        _gate.RecordProbe("ops", failure: null, startedMs: 10_000, nowMs: 10_050);

        Assert.True(_gate.IsOpen("ops", nowMs: 10_050, out _));
    }

    [Theory]
    [InlineData(false, 30_000, 10_000)]
    [InlineData(false, 90_000, 10_000)]
    [InlineData(true, 30_000, 10_000)]
    [InlineData(true, 90_000, 60_000)]
    public void A_receiver_that_was_unreachable_waits_for_the_reconnect_time(bool hasLostAgents, long returnMs, long delayMs)
    {
        _gate.Apply(new IsolationChanged(HasLostPeers: true, hasLostAgents), nowMs: 0);
        _gate.RecordProbe("ops", Unreachable, startedMs: 0, nowMs: 10);
        Assert.False(_gate.IsOpen("ops", nowMs: 1_000, out var failure));
        Assert.Same(Unreachable, failure);

        _gate.RecordProbe("ops", failure: null, returnMs, returnMs);

        Assert.False(_gate.IsOpen("ops", returnMs + 1_000, out failure));
        Assert.Null(failure);
        Assert.False(_gate.NeedsProbe("ops", returnMs + delayMs - 1));
        Assert.True(_gate.NeedsProbe("ops", returnMs + delayMs));
        _gate.RecordProbe("ops", failure: null, returnMs + delayMs, returnMs + delayMs);
        Assert.True(_gate.IsOpen("ops", returnMs + delayMs, out _));
    }

    [Fact]
    public void A_slow_connection_delays_the_receiver_only_once()
    {
        _gate.Apply(new IsolationChanged(HasLostPeers: true, HasLostAgents: false), nowMs: 0);
        _gate.RecordProbe("ops", failure: null, startedMs: 0, nowMs: 5_000);
        Assert.False(_gate.IsOpen("ops", nowMs: 5_000, out _));

        _gate.RecordProbe("ops", failure: null, startedMs: 15_000, nowMs: 20_000);

        Assert.True(_gate.IsOpen("ops", nowMs: 20_000, out _));
    }

    [Fact]
    public void Every_channel_that_connects_to_a_server_can_be_probed()
    {
        var withoutProbe = typeof(IChannel).Assembly.GetTypes()
            .Where(type => type.IsClass && type.IsAssignableTo(typeof(IChannel)) && type.GetMethod(nameof(IChannel.ProbeAsync)) is null);

        Assert.Equal(["AtomChannel", "CommandChannel"], withoutProbe.Select(type => type.Name).Order());
    }
}
