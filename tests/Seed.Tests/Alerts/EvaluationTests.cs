namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>What conditions mean for samples: rates, absence, sums, trends, and rules that change.</summary>
public sealed class EvaluationTests
{
    [Fact]
    public void A_new_rule_fires_for_a_node_that_is_in_its_state_already()
    {
        var s = AlertScenario.ToOps("").Nodes("a").State("a", AvailabilityLeft).Pass(60);
        Assert.Empty(s.Book.Open);
        s.Use("rules.gone { state = left, for = 30s }").Pass(1);
        Assert.Equal("gone", s.Alert("a1").Rule);
    }

    [Fact]
    public void The_default_text_of_an_absence_names_the_attributes()
    {
        var s = AlertScenario.ToOps("rules.x { metric = container.cpu.time, attributes { container = \"web{1}\" }, absent = on }");
        Assert.Equal("a reports no container.cpu.time (container=web{1})", s.Nodes("a").Pass(3).Alert("a1").Text);
    }

    [Fact]
    public void A_counter_is_compared_by_its_rate()
    {
        var s = AlertScenario.ToOps("rules.errors { metric = system.network.errors, above = 5, clear = 1 }").Nodes("x").Pass(3);
        s.Errors("x", 3).Pass(1).Errors("x", 3).Pass(3);
        Assert.Empty(s.Book.Open);
        s.Errors("x", 20).Pass(1);
        Assert.Equal("eth0", Assert.Single(s.Book.Open.Values).Attributes["device"]);
        s.Pass(2);
        Assert.Empty(s.Book.Open);
    }

    [Fact]
    public void Absence_is_a_column_without_a_value_or_no_column_at_all_and_a_counters_first_reading_is_none()
    {
        var s = AlertScenario.ToOps("""
            rules.gone { metric = system.filesystem.utilization, attributes { mountpoint = "/" }, absent = on, for = 3s }
            rules.never { metric = no.such.metric, absent = on, for = 3s }
            rules.errors { metric = system.network.errors, absent = on }
            """).Nodes("x").Pass(10);
        Assert.Equal(["never"], s.Book.Open.Values.Select(a => a.Rule));
        s.Full("x", double.NaN).Pass(6);
        Assert.Equal(["gone", "never"], s.Book.Open.Values.Select(a => a.Rule).Order());
    }

    [Fact]
    public void A_source_that_fails_while_the_agent_runs_fires_and_names_it()
    {
        var s = AlertScenario.ToOps("""
            rules.blind { metric = monitor.collectors.failed, above = 0, for = 2s, text = "{node}: {collectors}" }
            """).Nodes("x").Pass(5);
        Assert.Empty(s.Book.Open);
        s.Failing("disk", "psi").Pass(4);
        Assert.Equal("x: disk, psi", Assert.Single(s.Book.Open.Values).Text);
        s.Failing().Pass(4);
        Assert.Empty(s.Book.Open);
    }

    [Fact]
    public void A_sum_is_one_thing()
    {
        var s = AlertScenario.ToOps("rules.both { metric = system.filesystem.utilization, sum = on, above = 90% }").Nodes("x");
        s.Full("x", 0.5).Full("x", 0.6, column: 1).Pass(5);
        Assert.Equal("", Assert.Single(s.Book.Open.Values).Instance);
    }

    [Fact]
    public void A_level_that_will_be_full_within_a_day_fires_and_says_when()
    {
        var s = AlertScenario.ToOps("""
            rules.soon { metric = system.filesystem.utilization, attributes { mountpoint = "/" }, reaches = 100%, within = 24h
                         over = 1h, for = 1m, text = "{mountpoint} {trend}" }
            """).Nodes("x");
        for (var i = 0; i < 60; i++)
        {
            s.Full("x", 0.5 + (i * 0.001)).Pass(30, stepMs: 1000);
        }

        var alert = Assert.Single(s.Book.Open.Values);
        Assert.StartsWith("/ full in ", alert.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rule_that_changes_keeps_how_far_it_has_got_and_one_for_other_nodes_does_not_fire()
    {
        const string Disk = "rules.disk {{ metric = system.filesystem.utilization, above = {0}, for = 10s, nodes {{ name = \"x*\" }} }}";
        string With(string limit) => string.Format(CultureInfo.InvariantCulture, Disk, limit);
        var s = AlertScenario.ToOps(With("90%")).Nodes("x1", "y1").Full("x1", 0.95).Full("y1", 0.95).Pass(8);
        s.Use(AlertScenario.Receivers + With("80%") + AlertScenario.Routes).Pass(4);
        Assert.Equal(["x1"], s.Book.Open.Values.Select(a => a.Node));
    }

    [Fact]
    public void A_state_that_lasts_over_a_restart_has_lasted_all_the_time()
    {
        var s = AlertScenario.ToOps("rules.away { state = down, for = 10m }").Nodes("x").State("x", AvailabilityDown);
        s.Pass(300, stepMs: 1000).Restart(TimeSpan.FromMinutes(4)).Pass(65, stepMs: 1000);
        Assert.Single(s.Pages);
    }
}
