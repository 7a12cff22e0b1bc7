using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Tests the default rule for nodes that were shut down.</summary>
public sealed class NodeLeftTests
{
    private const long DayMs = 86_400_000;

    private static readonly string DefaultRules = File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf"))
        + AlertScenario.Receivers;

    [Fact]
    public void Fires_five_minutes_after_a_node_leaves_and_resolves_when_it_is_up()
    {
        var scenario = new AlertScenario(DefaultRules).AddNodes("db-1").Advance(3).SetNodeState("db-1", AvailabilityLeft).Advance(295);
        Assert.Empty(scenario.Notifications);
        scenario.Advance(10);
        Assert.Equal(("node-left", Severity.Critical), (scenario.GetAlert("a1").Rule, scenario.GetAlert("a1").Severity));

        scenario.Restart(TimeSpan.FromDays(3)).Advance(400);
        Assert.Equal("a1", Assert.Single(scenario.EngineState.OpenAlerts.Keys));
        scenario.SetNodeState("db-1", AvailabilityUp).Advance(10);
        Assert.Equal("db-1 is up", Assert.Single(scenario.EngineState.ResolvedAlerts).Text);
    }

    [Fact]
    public void Does_not_fire_for_a_reboot_maintenance_or_a_may_be_off_node()
    {
        var scenario = new AlertScenario(DefaultRules).AddNodes("rebooted", "repaired").AddNode("laptop", ("may-be-off", "true"))
            .Advance(3);
        scenario.SetNodeState("rebooted", AvailabilityLeft).SetNodeState("repaired", AvailabilityExpectedOff)
            .SetNodeState("laptop", AvailabilityLeft).Advance(200);
        scenario.SetNodeState("rebooted", AvailabilityUp).Advance(400);
        Assert.Empty(scenario.Journal);
    }

    [Fact]
    public void Gives_agents_time_to_reconnect_after_a_long_seed_outage()
    {
        var scenario = new AlertScenario(DefaultRules).AddNodes("a", "b").Advance(3).SetNodeState("a", AvailabilityLeft)
            .SetNodeState("b", AvailabilityLeft);
        scenario.Restart(TimeSpan.FromDays(2)).Advance(30).SetNodeState("a", AvailabilityUp).Advance(40);
        Assert.Equal("b", Assert.Single(scenario.EngineState.OpenAlerts.Values).Node);
        Assert.Empty(scenario.EngineState.ResolvedAlerts);
    }

    [Fact]
    public void Check_on_a_node_that_left_fires_without_delay()
    {
        var scenario = new AlertScenario(DefaultRules).AddNodes("web-1").Advance(3).SetNodeState("web-1", AvailabilityLeft);
        Assert.NotEmpty(scenario.SetCheckState("shop", AvailabilityDown, node: "web-1").Advance(10).Notifications);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Does_not_fire_for_a_node_that_left_before_the_upgrade(bool leftBeforeUpgrade, int expectedAlerts)
    {
        var now = new ClockReading(100 * DayMs, 0);
        var engine = new AlertEngine(new AlertsState(), now, TestFailureLog.Strict, new Random(1));
        engine.Evaluator.SetRules(RuleSetReader.Read(HoconReader.Read(DefaultRules, "rules.conf")), now);
        var status = new NodeStatus { State = AvailabilityLeft, SinceMs = 70 * DayMs };
        engine.Apply(new NodeStatusChanged("a", new NodeIdentity { Name = "a" }, status) { LeftBeforeUpgrade = leftBeforeUpgrade }, now);
        engine.Tick(new ClockReading(101 * DayMs, DayMs));
        Assert.Equal(expectedAlerts, engine.State.OpenAlerts.Count);
    }

    [Fact]
    public void Departure_cutoff_is_set_once_and_survives_a_snapshot()
    {
        var membership = new MembershipState();
        membership.Apply(new SeedLivenessMarker { TimeMs = 10 * DayMs });
        var cutoffMs = membership.GetDepartureCutoffMs(20 * DayMs);
        Assert.Equal((20 * DayMs) - 3_600_000, cutoffMs);

        membership.Apply(new SeedLivenessMarker { TimeMs = 20 * DayMs, DepartureCutoffMs = cutoffMs });
        var restored = new MembershipState();
        restored.Load(membership.ToSnapshot(20 * DayMs));
        Assert.Equal(cutoffMs, restored.GetDepartureCutoffMs(30 * DayMs));
    }

    [Fact]
    public void Maintenance_and_a_seed_restart_do_not_reset_the_departure_time()
    {
        var node = new NodeRecord(new NodeHello { NodeId = "a", Name = "a", Incarnation = 1 }, 0);
        AvailabilityState[] states = [AvailabilityUp, AvailabilityLeft, AvailabilityExpectedOff, AvailabilityLeft, AvailabilityExpectedOff];
        foreach (var (day, state) in states.Index())
        {
            node.History.Add(new StateChanged { TimeMs = day * DayMs, From = node.History.State, To = state });
        }

        Assert.Equal(DayMs, node.History.GetLeftAtMs());
        node.RestoreObservations();
        var stateMachine = new NodeStateMachine("seed-1", FailureDetectionTimeouts.CreateDefault(20_000));
        var nodeState = stateMachine.Apply(
            node.Observations, new NodeInput.SeedOffline(4 * DayMs, 5 * DayMs), new ClockReading(5 * DayMs, 0)).Observations;
        Assert.Equal(AvailabilityLeft, stateMachine.Apply(nodeState, NodeInput.Tick.Instance, new ClockReading(6 * DayMs, DayMs))
            .Observations.State);
    }
}
