namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class AlertLifecycleTests
{
    private const string Disk = AlertScenario.Receivers + """
        rules {
          disk { metric = system.filesystem.utilization, attributes { mountpoint = "/" }, above = 90%, clear = 85%, for = 10s, clear-for = 20s, severity = critical
                 text = "{node}: {mountpoint} is {value} full, {trend}" }
          away { state = [unreachable, down], for = 10s, clear-for = 5s, severity = critical, text = "{node} is {state}: {reason}", inhibits { rules = "*" } }
        }
        routes = [ { receivers = ops, repeat = 1h, escalate = [ { after = 15m, receivers = boss } ] } ]
        """;

    private static AlertScenario Begin() => new AlertScenario(Disk).Nodes("web-1");

    /// <summary>The disk has been full for long enough.</summary>
    private static AlertScenario Fired() => Begin().Pass(3).Full("web-1", 0.95).Pass(20);

    private static NotificationKind[] Kinds(AlertScenario s, string receiver = "ops") =>
        [.. s.Pages.Where(p => p.Receiver == receiver).Select(p => (NotificationKind)p.Kind)];

    [Fact]
    public void A_condition_that_lasts_is_paged_once_and_its_end_once()
    {
        var s = Begin().Pass(5).Full("web-1", 0.95).Pass(8);
        Assert.Empty(s.Pages);
        s.Pass(20);
        var notification = Assert.Single(s.Pages);
        Assert.Equal(NotificationKind.Firing, (NotificationKind)notification.Kind);
        Assert.StartsWith("critical: web-1: / is 95% full, ", notification.Title, StringComparison.Ordinal);
        s.Full("web-1", 0.2).Pass(15);
        Assert.Single(s.Pages);
        s.Pass(30);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], Kinds(s));
        Assert.Empty(s.Book.Open);
        Assert.Empty(s.Book.Incidents);
    }

    [Theory]
    [InlineData(AvailabilityExpectedOff)]
    [InlineData(AvailabilityLeft)]
    [InlineData(AvailabilityJoining)]
    public void An_outage_stays_open_and_acknowledged_until_the_node_is_up(AvailabilityState between)
    {
        var s = Begin().State("web-1", AvailabilityDown).Pass(15);
        s.Ack("a1");
        s.State("web-1", between).Pass(60);
        Assert.Equal(between == AvailabilityExpectedOff, s.Look().Of("a1").Held);
        s.Restart(TimeSpan.FromMinutes(1)).Pass(60).State("web-1", AvailabilityDown).Pass(60);
        Assert.NotNull(Assert.Single(s.Book.Open.Values).Acknowledged);
        Assert.Equal([NotificationKind.Firing], Kinds(s));

        s.State("web-1", AvailabilityUp).Pass(10);
        Assert.Equal("web-1 is up", Assert.Single(s.Book.Over).Text);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], Kinds(s));
    }

    [Fact]
    public void Maintenance_drops_an_outage_that_is_only_pending()
    {
        var s = Begin().State("web-1", AvailabilityDown).Pass(5).State("web-1", AvailabilityExpectedOff).Pass(60);
        Assert.Empty(s.Journal);
    }

    [Fact]
    public void A_page_is_planned_within_a_second_of_the_time_that_the_condition_must_last()
    {
        var s = Begin().Pass(5).Full("web-1", 0.95).Pass(1);
        var began = s.MonoMs;
        s.Pass(14, stepMs: 100);
        Assert.InRange(s.Pages[0].TimeMs - s.WallMs + s.MonoMs - began, 10_000, 10_999);
    }

    [Fact]
    public void Between_the_two_limits_nothing_begins_and_nothing_ends()
    {
        var s = Begin().Full("web-1", 0.88).Pass(60);
        Assert.Empty(s.Pages);
        s.Full("web-1", 0.95).Pass(15).Full("web-1", 0.88).Pass(300);
        Assert.Equal([NotificationKind.Firing], Kinds(s));
    }

    [Fact]
    public void What_was_pending_and_is_over_is_never_heard_of()
    {
        var s = Begin().Full("web-1", 0.95).Pass(8).Full("web-1", 0.5).Pass(60);
        Assert.Empty(s.Journal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restart_of_the_seed_pages_nothing_twice_and_the_end_is_told(bool snapshot)
    {
        var s = Fired().Restart(TimeSpan.FromMinutes(1), snapshot).Pass(60);
        Assert.Equal([NotificationKind.Firing], Kinds(s));
        Assert.Equal(AlertState.Firing, s.Alert("a1").State);
        s.Full("web-1", 0.2).Pass(40);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], Kinds(s));
    }

    [Fact]
    public void A_metric_of_a_node_that_is_gone_is_unknown_and_neither_resolved_nor_paged_again()
    {
        var s = Fired().State("web-1", AvailabilityDown).Pass(60);
        Assert.Equal(AlertState.Unknown, s.Alert("a1").State);
        Assert.DoesNotContain(s.Pages, p => p.Kind == (int)NotificationKind.Resolved);
        s.State("web-1", AvailabilityUp).Pass(120);
        Assert.Equal(AlertState.Firing, s.Alert("a1").State);
        Assert.Equal(2, s.Pages.Count(p => p.Kind == (int)NotificationKind.Firing));
        Assert.Equal(["a2"], s.Pages.Where(p => p.Kind == (int)NotificationKind.Resolved).SelectMany(p => p.Alerts));
    }

    [Fact]
    public void A_node_that_is_away_is_the_cause_of_all_else_and_told_alone()
    {
        var s = Begin().Pass(3).Full("web-1", 0.95).Pass(8).State("web-1", AvailabilityUnreachable).Pass(30);
        Assert.Equal(["away"], s.Pages.Select(p => s.Alert(p.Alerts[0]).Rule));
    }

    [Fact]
    public void Who_acknowledges_hears_no_reminder_and_nobody_is_escalated_to()
    {
        var s = Fired();
        Assert.IsType<OperatorDone>(s.Ack("a1"));
        s.Pass(3 * 3600, stepMs: 1000);
        Assert.Single(s.Pages);
        Assert.Contains(s.Book.Deeds, d => d is { What: "acknowledged a1", Word.Who: "ann", Word.Why: "on it" });
        s.Ack("a1", undo: true);
        s.Pass(10);
        Assert.Contains(NotificationKind.Escalation, Kinds(s, "boss"));
    }

    [Fact]
    public void Nobody_answers_so_it_is_said_again_and_the_next_is_told_who_hears_of_the_end_as_well()
    {
        var s = Begin().Pass(3).Full("web-1", 0.95).Pass(70 * 60, stepMs: 1000);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Reminder], Kinds(s));
        Assert.Equal([NotificationKind.Escalation], Kinds(s, "boss"));
        s.Full("web-1", 0.1).Pass(60);
        Assert.Equal(NotificationKind.Resolved, Kinds(s)[^1]);
        Assert.Equal([NotificationKind.Escalation, NotificationKind.Resolved], Kinds(s, "boss"));
    }

    [Fact]
    public void A_silence_is_quiet_until_it_ends_even_when_the_clock_is_set_back()
    {
        var s = Begin();
        Assert.IsType<OperatorDone>(s.Silence(TimeSpan.FromMinutes(10), rule: "disk"));
        s.Full("web-1", 0.95).Pass(500);
        Assert.Empty(s.Pages);
        Assert.True(s.Look().Show(s.Alert("a1")).SilencedUntilMs > 0);
        s.StepClock(TimeSpan.FromHours(-5)).Pass(110);
        Assert.Equal([NotificationKind.Firing], Kinds(s));
    }

    [Fact]
    public void A_restart_makes_no_silence_longer_when_the_clock_was_set_back_meanwhile()
    {
        var s = Begin();
        s.Silence(TimeSpan.FromMinutes(10), rule: "disk");
        s.Full("web-1", 0.95).Pass(60).StepClock(TimeSpan.FromDays(-1)).Restart(TimeSpan.Zero, snapshot: true).Pass(605);
        Assert.Equal([NotificationKind.Firing], Kinds(s));
    }

    [Fact]
    public void Maintenance_holds_its_tongue_and_what_lasts_longer_is_told_then()
    {
        var s = Begin().Maintenance("web-1", TimeSpan.FromMinutes(5)).Full("web-1", 0.95).Pass(290);
        Assert.Empty(s.Pages);
        Assert.True(s.Look().Show(s.Alert("a1")).Held);
        s.Pass(15);
        Assert.Equal([NotificationKind.Firing], Kinds(s));
    }

    [Fact]
    public void A_node_that_is_expected_off_is_no_alert()
    {
        var s = Begin().Pass(3).State("web-1", AvailabilityExpectedOff).Pass(600);
        Assert.Empty(s.Journal);
    }

    [Fact]
    public void What_comes_and_goes_is_said_to_flap_once_and_is_over_after_a_longer_calm()
    {
        var s = Begin();
        for (var i = 0; i < 12; i++)
        {
            s.Full("web-1", 0.95).Pass(15).Full("web-1", 0.1).Pass(40);
        }

        Assert.Equal(4, Kinds(s).Count(k => k == NotificationKind.Firing));
        Assert.Single(s.Pages, p => p.Title.Contains("it flaps: 4 times", StringComparison.Ordinal));
        Assert.Equal(3, Kinds(s).Count(k => k == NotificationKind.Resolved));
        s.Pass(11 * 60);
        Assert.Equal(4, Kinds(s).Count(k => k == NotificationKind.Resolved));
    }

    [Fact]
    public void A_clock_that_jumps_neither_fires_nor_ends_nor_repeats_anything()
    {
        var s = Begin().Pass(3).Full("web-1", 0.95).Pass(4).StepClock(TimeSpan.FromDays(3)).Pass(2);
        Assert.Empty(s.Pages);
        s.Pass(20).StepClock(TimeSpan.FromDays(-30)).Pass(60).StepClock(TimeSpan.FromDays(60)).Pass(60);
        Assert.Equal([NotificationKind.Firing], Kinds(s));
    }

    [Fact]
    public void An_operator_who_names_no_alert_is_told_so()
    {
        var s = Begin();
        Assert.Contains("there is no alert", Assert.IsType<QueryRefused>(s.Ack("a7")).Text, StringComparison.Ordinal);
        Assert.IsType<QueryRefused>(s.Silence(TimeSpan.FromHours(1)));
        Assert.IsType<QueryRefused>(s.Silence(TimeSpan.FromDays(400), rule: "disk"));
        Assert.IsType<QueryRefused>(s.Silence(TimeSpan.FromHours(1), alert: "a9"));
    }

    [Fact]
    public void Who_takes_on_what_a_message_told_takes_on_all_of_it()
    {
        var s = new AlertScenario(AlertScenario.Receivers + "rules.away { state = down }").Nodes("a", "b", "c");
        s.State("a", AvailabilityDown).State("b", AvailabilityDown).State("c", AvailabilityDown).Pass(2);
        var incident = s.Pages[0].Incident;
        Assert.Equal(incident, s.Look().Show(s.Book.Open.Values.First()).Incident);
        Assert.StartsWith("3 alerts are acknowledged", Assert.IsType<OperatorDone>(s.Ack(incident)).Text, StringComparison.Ordinal);
        Assert.All(s.Book.Open.Values, a => Assert.Equal("ann", a.Acknowledged.Who));
        var undone = Assert.IsType<OperatorDone>(s.Ack(incident, undo: true));
        Assert.StartsWith("3 alerts are no longer acknowledged", undone.Text, StringComparison.Ordinal);
    }
}
