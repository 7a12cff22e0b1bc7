namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>A rule acts on a machine before people are notified.</summary>
public sealed class RepairTests
{
    private const string Rule = """
        rules.disk { metric = system.filesystem.utilization, above = 90%, repair = run tidy, repair-wait = 30s, repair-limit = 2 }
        """;

    private const string RestartRule = "rules.web { service = down, repair = restart nginx.service }";

    [Fact]
    public void Nobody_is_notified_of_what_a_repair_has_ended()
    {
        var s = Full();
        Assert.Equal(
            ("rule disk", "a", "run", "tidy", "a1"),
            (Repairs(s).Single().Word.Who, Repairs(s)[0].Node, Repairs(s)[0].Verb, Repairs(s)[0].Target, Repairs(s)[0].Alert));
        s.Pass(20).Repaired(outcome: "done").Pass(10).Full("a", 0.5).Pass(60);
        Assert.Empty(s.Pages);
        Assert.EndsWith(" (after run of tidy)", s.Alert("a1").Text);
        Assert.Equal("ran tidy on a: done", Assert.Single(s.Book.Deeds).What);
    }

    [Fact]
    public void People_hear_after_the_wait_that_it_did_not_help()
    {
        var s = Full().Repaired().Pass(25);
        Assert.Empty(s.Pages);
        s.Pass(10);
        Assert.Equal(["a1"], Assert.Single(s.Pages).Alerts);
        Assert.EndsWith(" (run of tidy did not help)", s.Alert("a1").Text);
        Assert.Single(Repairs(s));
    }

    [Fact]
    public void People_hear_at_once_of_a_repair_that_failed()
    {
        var s = Full().Repaired(1, "the link is cut").Pass(3);
        Assert.Single(s.Pages);
        Assert.EndsWith(" (run of tidy failed: the link is cut)", s.Alert("a1").Text);
    }

    [Fact]
    public void A_repair_without_an_end_does_not_hold_people_off_for_ever()
    {
        var s = Full().Pass(590);
        Assert.Empty(s.Pages);
        s.Pass(20);
        Assert.Single(s.Pages);
        Assert.EndsWith(" (run of tidy failed: it takes too long)", s.Alert("a1").Text);
    }

    [Fact]
    public void A_limit_keeps_it_from_looping()
    {
        var s = Full();
        for (var i = 0; i < 3; i++)
        {
            s.Repaired().Pass(5).Full("a", 0.5).Pass(5).Full("a", 0.95).Pass(5);
        }

        Assert.Equal(["a1", "a2"], Repairs(s).Select(r => r.Alert));
        Assert.Contains(s.Pages, p => p.Alerts.Contains("a3"));
        Assert.EndsWith(" (no run of tidy: the limit of 2 an hour is reached)", s.Alert("a4").Text);
        s.Full("a", 0.5).Pass(3600, stepMs: 1000).Full("a", 0.95).Pass(5);
        Assert.Equal(3, Repairs(s).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_seed_that_goes_on_repairs_nothing_twice(bool snapshot)
    {
        var s = Full().Restart(TimeSpan.FromSeconds(5), snapshot).Pass(5);
        Assert.Single(Repairs(s));
        Assert.Empty(s.Pages);
        s.Repaired().Pass(40);
        Assert.Single(s.Pages);
    }

    [Fact]
    public void What_nobody_should_hear_of_is_not_repaired()
    {
        var s = AlertScenario.ToOps(Rule).Nodes("a").Maintenance("a", TimeSpan.FromHours(1)).Full("a", 0.95).Pass(5);
        Assert.NotEmpty(s.Book.Open);
        Assert.Empty(Repairs(s));
    }

    [Fact]
    public void A_service_is_repaired_on_its_machine()
    {
        var s = AlertScenario.ToOps("rules.web { service = down, repair = restart nginx.service }").Nodes("a").Pass(2);
        s.Service("shop", AvailabilityDown, machine: "a").Pass(2);
        Assert.Equal(("a", "restart", "nginx.service"), (Repairs(s).Single().NodeId, Repairs(s)[0].Verb, Repairs(s)[0].Target));
    }

    /// <summary>https://github.com/willfarrell/docker-autoheal/issues/22</summary>
    [Fact]
    public void A_rule_does_not_start_what_an_operator_has_stopped()
    {
        var s = AlertScenario.ToOps("rules.web { service = down, repair = restart nginx.service }").Nodes("a").Pass(2);
        s.Acted("a", "stop", "nginx").Service("shop", AvailabilityDown, machine: "a").Pass(3);
        Assert.Empty(Repairs(s));
        Assert.EndsWith(" (no restart of nginx.service: ann has stopped it)", s.Alert("a1").Text);
        Assert.Single(s.Pages);

        s.Acted("a", "start", "nginx.service").Service("shop", AvailabilityUp, machine: "a").Pass(61);
        s.Service("shop", AvailabilityDown, machine: "a").Pass(3);
        Assert.Single(Repairs(s));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stop_outlives_its_audit_entry(bool snapshot)
    {
        var s = AlertScenario.ToOps(RestartRule).Nodes("a", "b").Pass(2).Acted("a", "stop", "nginx");
        for (var i = 0; i < 1_001; i++)
        {
            s.Pass(1).Acted("b", "restart", "cron");
        }

        s.Restart(TimeSpan.FromSeconds(5), snapshot).Service("shop", AvailabilityDown, machine: "a").Pass(3);
        Assert.DoesNotContain(s.Book.Deeds, d => d.Action.Verb == "stop");
        Assert.Empty(Repairs(s));
        Assert.EndsWith("ann has stopped it)", s.Alert("a1").Text);
    }

    [Theory]
    [InlineData("start", " (start of nginx did not help)")]
    [InlineData("restart", " (restart of nginx did not help)")]
    [InlineData("boot", " (boot of the machine did not help)")]
    public void A_recent_start_counts_as_the_repair(string verb, string remark)
    {
        var s = AlertScenario.ToOps(RestartRule).Nodes("a").Pass(2);
        (verb == "boot" ? s.Booted("a") : s.Acted("a", verb, "nginx")).Pass(10).Service("shop", AvailabilityDown, machine: "a").Pass(45);
        Assert.Empty(s.Pages);
        s.Pass(10);
        Assert.Single(s.Pages);
        Assert.Empty(Repairs(s));
        Assert.EndsWith(remark, s.Alert("a1").Text);
    }

    [Fact]
    public void Two_alerts_with_one_target_restart_it_once()
    {
        var s = AlertScenario.ToOps(RestartRule + "\nrules.other { service = down, repair = restart nginx }").Nodes("a").Pass(2);
        s.Service("shop", AvailabilityDown, machine: "a").Service("blog", AvailabilityDown, machine: "a").Pass(3).Repaired().Pass(30);
        Assert.Equal(4, s.Book.Open.Count);
        Assert.Single(Repairs(s));
        Assert.Empty(s.Pages);
    }

    [Theory]
    [InlineData("reboot")]
    [InlineData("restart")]
    [InlineData("restart a b")]
    [InlineData("end 1")]
    public void A_repair_names_an_action_and_its_target(string repair)
    {
        var wrong = Assert.Throws<HoconException>(() => AlertScenario.Read($"rules.x {{ state = down, repair = \"{repair}\" }}"));
        Assert.Contains("it must be restart, start, stop, run, and a target: restart nginx.service", wrong.Message);
    }

    private static AlertScenario Full() => AlertScenario.ToOps(Rule).Nodes("a").Pass(2).Full("a", 0.95).Pass(3);

    private static List<MachineAction> Repairs(AlertScenario s) => [.. s.Journal.OfType<MachineAction>().Where(a => a.EndedMs == 0)];
}
