using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>The default rule for machines that were shut down.</summary>
public sealed class NodeLeftTests
{
    private const long DayMs = 86_400_000;

    private static readonly string Defaults = File.ReadAllText(Path.Combine(Clone.Root, "hocon/rules.conf")) + AlertScenario.Receivers;

    [Fact]
    public void A_machine_that_stays_away_for_five_minutes_alerts_until_it_is_back()
    {
        var s = new AlertScenario(Defaults).Nodes("db-1").Pass(3).State("db-1", AvailabilityLeft).Pass(295);
        Assert.Empty(s.Pages);
        s.Pass(10);
        Assert.Equal(("node-left", Severity.Critical), (s.Alert("a1").Rule, s.Alert("a1").Severity));

        s.Restart(TimeSpan.FromDays(3)).Pass(400);
        Assert.Equal("a1", Assert.Single(s.Book.Open.Keys));
        s.State("db-1", AvailabilityUp).Pass(10);
        Assert.Equal("db-1 is up", Assert.Single(s.Book.Over).Text);
    }

    [Fact]
    public void A_reboot_a_maintenance_and_a_machine_that_may_be_off_raise_no_alert()
    {
        var s = new AlertScenario(Defaults).Nodes("rebooted", "repaired").Node("laptop", ("may-be-off", "true")).Pass(3);
        s.State("rebooted", AvailabilityLeft).State("repaired", AvailabilityExpectedOff).State("laptop", AvailabilityLeft).Pass(200);
        s.State("rebooted", AvailabilityUp).Pass(400);
        Assert.Empty(s.Journal);
    }

    [Fact]
    public void After_a_long_stop_of_the_seed_agents_have_time_to_reconnect()
    {
        var s = new AlertScenario(Defaults).Nodes("a", "b").Pass(3).State("a", AvailabilityLeft).State("b", AvailabilityLeft);
        s.Restart(TimeSpan.FromDays(2)).Pass(30).State("a", AvailabilityUp).Pass(40);
        Assert.Equal("b", Assert.Single(s.Book.Open.Values).Node);
        Assert.Empty(s.Book.Over);
    }

    [Fact]
    public void A_service_of_a_machine_that_left_alerts_without_delay()
    {
        var s = new AlertScenario(Defaults).Nodes("web-1").Pass(3).State("web-1", AvailabilityLeft);
        Assert.NotEmpty(s.Service("shop", AvailabilityDown, machine: "web-1").Pass(10).Pages);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_machine_that_left_before_the_upgrade_raises_no_alert(bool leftBeforeUpgrade, int alerts)
    {
        var now = new ClockReading(100 * DayMs, 0);
        var engine = new AlertEngine(new AlertsState(), now);
        engine.Evaluator.Use(RuleSetReader.Read(HoconReader.Read(Defaults, "rules.conf")), now);
        var standing = new NodeStanding { State = AvailabilityLeft, SinceMs = 70 * DayMs };
        engine.Take(new NodeStatusChanged("a", new NodeIdentity { Name = "a" }, standing) { LeftBeforeUpgrade = leftBeforeUpgrade }, now);
        engine.Pass(new ClockReading(101 * DayMs, DayMs));
        Assert.Equal(alerts, engine.Book.Open.Count);
    }

    [Fact]
    public void The_cutoff_for_departures_is_set_once_and_survives_a_snapshot()
    {
        var book = new MembershipState();
        book.Apply(new SeedWatched { TimeMs = 10 * DayMs });
        var cutoffMs = book.DepartureCutoffMs(20 * DayMs);
        Assert.Equal((20 * DayMs) - 3_600_000, cutoffMs);

        book.Apply(new SeedWatched { TimeMs = 20 * DayMs, DepartureCutoffMs = cutoffMs });
        var restored = new MembershipState();
        restored.Load(book.ToSnapshot(20 * DayMs));
        Assert.Equal(cutoffMs, restored.DepartureCutoffMs(30 * DayMs));
    }

    [Fact]
    public void Maintenance_and_a_restart_during_it_do_not_make_an_old_departure_new()
    {
        var node = new NodeRecord(new NodeHello { NodeId = "a", Name = "a", Incarnation = 1 }, 0);
        AvailabilityState[] states = [AvailabilityUp, AvailabilityLeft, AvailabilityExpectedOff, AvailabilityLeft, AvailabilityExpectedOff];
        foreach (var (day, state) in states.Index())
        {
            node.Ledger.Add(new StateChanged { TimeMs = day * DayMs, From = node.Ledger.State, To = state });
        }

        Assert.Equal(DayMs, node.Ledger.LeftAtMs());
        node.Recall();
        var machine = new NodeStateMachine("seed-1", AvailabilityTiming.Usual(20_000));
        var facts = machine.NodeTransition(node.Facts, new NodeInput.SeedAbsent(4 * DayMs, 5 * DayMs), new ClockReading(5 * DayMs, 0)).Facts;
        Assert.Equal(AvailabilityLeft, machine.NodeTransition(facts, NodeInput.Tick.Now, new ClockReading(6 * DayMs, DayMs)).Facts.State);
    }
}
