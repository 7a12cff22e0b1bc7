using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Queries;

public sealed class QueryRuleTests
{
    private const string Ratio = "rate(errors_total[1m]) / rate(requests_total[1m])";
    private const string FleetRatio = "sum(rate(errors_total[1m])) / sum(rate(requests_total[1m]))";

    [Fact]
    public void A_ratio_fires_for_its_node_and_resolves_at_the_clear_threshold()
    {
        var scenario = Create(Ratio, "above = 5%, clear = 2%, for = 30s").Run(120);
        Assert.Equal(("ok", 6), (scenario.GetStatus("x").State, scenario.GetStatus("x").Series));

        scenario["web-2"].ErrorsPerSecond = 10;
        var alert = Assert.Single(scenario.Run(100).Alerts);
        Assert.Equal(("web-2", "web", "shop"), (alert.Node, alert.Labels["role"], alert.Attributes["application"]));
        Assert.True(alert.IsQuery);
        Assert.Matches(@"^web-2: ratio of errors to requests for application shop is 10% \(threshold 5%\)$", alert.Text);

        scenario["web-2"].ErrorsPerSecond = 3;
        Assert.Equal(AlertState.Firing, Assert.Single(scenario.Run(120).Alerts).State);
        scenario["web-2"].ErrorsPerSecond = 1;
        Assert.Empty(scenario.Run(80).Alerts);
    }

    [Fact]
    public void A_result_from_before_a_rename_keeps_the_alert_of_the_node()
    {
        var scenario = Create(Ratio, "above = 5%").Run(120);
        scenario["web-2"].ErrorsPerSecond = 10;
        var id = Assert.Single(scenario.Run(100).Alerts).Id;

        scenario.Rename("web-2", "shop");
        scenario.Engine.Apply(scenario.Results[^1], scenario.Now);

        var alert = Assert.Single(scenario.Run(60).Alerts);
        Assert.Equal((id, "shop", 1), (alert.Id, alert.Node, scenario.FiredCount));
    }

    [Theory]
    [InlineData("sum(clustermonitor_node_up)", "number of nodes up")]
    [InlineData("count(requests_total)", "x")]
    public void A_count_names_only_the_selected_nodes_that_are_missing(string query, string subject)
    {
        var scenario = Create(query, "below = 3, nodes = \"role=web\"").AddNodes("db", "db-1").Run(90);
        scenario.SetState("web-2", AvailabilityDown);
        scenario.SetState("db-1", AvailabilityDown);

        Assert.Equal($"fleet: {subject} is 2 (threshold 3); missing: web-2", Assert.Single(scenario.Run(400).Alerts).Text);
    }

    [Theory]
    [InlineData("sum(up{role='web', job='clustermonitor'})", "below = 3")]
    [InlineData("count(up{role='web', job!='shop'} == 1)", "below = 3")]
    [InlineData("sum(clustermonitor_node_up)", "below = 3, nodes = \"role=web\"")]
    public void A_count_of_nodes_fires_for_the_fleet_even_if_no_node_is_left(string query, string settings)
    {
        var scenario = Create(query, settings).AddNodes("db", "db-1").Run(90);
        Assert.Empty(scenario.Alerts);

        foreach (var name in new[] { "web-1", "web-2", "web-3" })
        {
            scenario.SetState(name, AvailabilityDown);
        }

        var alert = Assert.Single(scenario.Run(120).Alerts);
        Assert.Equal(("fleet", AlertState.Firing), (alert.Node, alert.State));
        Assert.EndsWith(" is 0 (threshold 3); missing: web-1, web-2, web-3", alert.Text, StringComparison.Ordinal);

        foreach (var name in new[] { "web-1", "web-2", "web-3" })
        {
            scenario.SetState(name, AvailabilityUp);
        }

        Assert.Empty(scenario.Run(20).Alerts);
    }

    [Theory]
    [InlineData(Ratio, "above = 1%", true)]
    [InlineData(Ratio, "above = 1%", false)]
    [InlineData(Ratio + " > 0.01", "", true)]
    [InlineData(Ratio + " > 0.01", "", false)]
    [InlineData(FleetRatio, "above = 1%", true)]
    [InlineData(FleetRatio + " > 0.01", "", false)]
    [InlineData("changes(errors_total[1m]) > 0", "", false)]
    [InlineData("sum(changes(errors_total[1m]))", "above = 1", true)]
    public void An_alert_whose_input_is_lost_is_unknown_until_the_input_returns(string query, string settings, bool isNodeDown)
    {
        var scenario = Create(query, settings);
        scenario["web-1"].ErrorsPerSecond = 20;
        Assert.Single(scenario.Run(90).Alerts);

        scenario["web-1"].IsApplicationDown = true;
        scenario.SetState("web-1", isNodeDown ? AvailabilityDown : AvailabilityUp);
        Assert.Equal(AlertState.Unknown, Assert.Single(scenario.Run(600).Alerts).State);

        (scenario["web-1"].IsApplicationDown, scenario["web-1"].ErrorsPerSecond) = (false, 0);
        scenario.SetState("web-1", AvailabilityUp);
        Assert.Empty(scenario.Run(30).Alerts);
        Assert.Equal(1, scenario.FiredCount);
    }

    [Fact]
    public void An_outage_in_the_past_does_not_resolve_a_comparison_with_an_offset()
    {
        var scenario = Create("requests_total > requests_total offset 10m", "nodes = web-1").Run(300);
        scenario["web-1"].IsApplicationDown = true;
        scenario.Run(200)["web-1"].IsApplicationDown = false;
        Assert.Equal(AlertState.Firing, Assert.Single(scenario.Run(300).Alerts).State);

        Assert.Single(scenario.Run(280).Alerts);
        Assert.Equal(AlertState.Firing, Assert.Single(scenario.Run(200).Alerts).State);
        Assert.Equal(1, scenario.FiredCount);
    }

    [Theory]
    [InlineData("absent_over_time(queue_length{node='web-1'}[10m])", "")]
    [InlineData("sum(rate(requests_total[10m]))", "below = 250")]
    public void Nothing_fires_while_the_ranges_of_a_relabeled_node_are_loaded(string query, string settings)
    {
        var scenario = Create("vector(0) > 1", "").Run(700);
        scenario.SetRules($"rules.x {{ query = \"{query}\"\n{settings} }}");

        scenario.Run(30).IsHistoryAvailable = false;
        scenario["web-1"].Identity = new NodeIdentity { Name = "web-1", Labels = { ["role"] = "canary" } };
        scenario.SetState("web-1", AvailabilityUp);
        scenario.Run(15).IsHistoryAvailable = true;

        Assert.Equal(0, scenario.Run(60).FiredCount);
    }

    [Fact]
    public void The_samples_that_all_rules_keep_are_limited()
    {
        var rules = "rules.a.query = \"changes(queue_length[1m]) > 0\"\nrules.b.query = \"changes(errors_total[1m]) > 0\"";

        var scenario = new QueryRuleScenario(rules, maxBytes: 15_000).AddNodes("web", "web-1", "web-2", "web-3").Run(600);

        Assert.Single(["a", "b"], rule => scenario.GetStatus(rule).Warning.Contains("of memory", StringComparison.Ordinal));
    }

    [Fact]
    public void The_value_of_a_node_that_is_down_has_its_time_while_the_range_still_has_samples()
    {
        var scenario = Create("rate(errors_total[10m])", "above = 0.1");
        scenario["web-1"].ErrorsPerSecond = 20;
        Assert.DoesNotContain("(as of ", Assert.Single(scenario.Run(700).Alerts).Text, StringComparison.Ordinal);

        scenario.SetState("web-1", AvailabilityDown);

        Assert.Contains("(as of ", Assert.Single(scenario.Run(20).Alerts).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_was_already_down_does_not_keep_a_fleet_alert_open()
    {
        var scenario = Create(FleetRatio, "above = 1%").Run(90);
        scenario.SetState("web-3", AvailabilityDown);
        scenario["web-1"].ErrorsPerSecond = 20;
        Assert.Single(scenario.Run(300).Alerts);

        scenario["web-1"].ErrorsPerSecond = 0;
        Assert.Empty(scenario.Run(80).Alerts);
    }

    [Theory]
    [InlineData("sum(clustermonitor_node_up)", "below = 3", true)]
    [InlineData("absent(queue_length)", "", true)]
    [InlineData("sum(increase(requests_total[10m]))", "below = 170000", true)]
    [InlineData("increase(requests_total[10m]) < 45000", "", false)]
    public void A_restart_fires_nothing_while_agents_reconnect(string query, string settings, bool isHistoryAvailable)
    {
        var scenario = Create("vector(0) > 1", "").Run(700);
        scenario.SetRules($"rules.x {{ query = \"{query}\"\n{settings} }}");
        scenario.Run(30).Restart();
        scenario.IsHistoryAvailable = isHistoryAvailable;
        foreach (var name in new[] { "web-1", "web-2", "web-3" })
        {
            scenario.Run(15).SetState(name, AvailabilityUp);
        }

        var expected = isHistoryAvailable ? "" : "rules.x.query: cannot be evaluated: the database is down";
        Assert.Equal(expected, scenario.Run(30).GetStatus("x").Warning);
        Assert.Equal(isHistoryAvailable ? [] : ["x"], scenario.UnreadRules);
        Assert.Equal(("ok", 0), (scenario.Run(700).GetStatus("x").State, scenario.FiredCount));
    }

    [Theory]
    [InlineData(Ratio, 20, true)]
    [InlineData(FleetRatio, 20, true)]
    [InlineData(Ratio, 0, false)]
    [InlineData(FleetRatio, 0, false)]
    public void An_open_alert_is_confirmed_or_resolved_after_a_restart(string query, int errorsAfterRestart, bool staysOpen)
    {
        var scenario = Create(query, "above = 1%");
        scenario["web-1"].ErrorsPerSecond = 20;
        scenario.Run(90).Restart();
        Assert.Equal(AlertState.Unknown, Assert.Single(scenario.Run(30).Alerts).State);

        scenario["web-1"].ErrorsPerSecond = errorsAfterRestart;
        foreach (var name in new[] { "web-1", "web-2", "web-3" })
        {
            scenario.SetState(name, AvailabilityUp);
        }

        Assert.Equal(staysOpen ? [AlertState.Firing] : [], scenario.Run(120).Alerts.Select(alert => alert.State));
        Assert.Equal(1, scenario.FiredCount);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void Rules_wait_for_an_offline_node_only_if_it_may_be_reconnecting(bool areStatesCurrent, int alertCount)
    {
        var scenario = Create("sum(clustermonitor_node_up)", "below = 3");
        scenario.Run(90).SetState("web-1", AvailabilityDown);
        scenario.AreStatesCurrent = areStatesCurrent;
        scenario.Restart();
        scenario.SetState("web-2", AvailabilityUp);
        scenario.SetState("web-3", AvailabilityUp);

        Assert.Equal(alertCount, scenario.Run(30).Alerts.Count());
    }

    [Fact]
    public void A_fleet_alert_stays_open_after_a_restart_if_its_node_is_still_down()
    {
        var scenario = Create(FleetRatio, "above = 1%");
        scenario["web-1"].ErrorsPerSecond = 20;
        scenario.Run(90).SetState("web-1", AvailabilityDown);
        scenario.Run(120).Restart();
        foreach (var name in new[] { "web-2", "web-3" })
        {
            scenario.SetState(name, AvailabilityUp);
        }

        Assert.Equal(AlertState.Unknown, Assert.Single(scenario.Run(300).Alerts).State);
        Assert.Empty(scenario.Run(3_400).Alerts);
    }

    [Fact]
    public void Overrides_and_rule_changes_apply_to_open_alerts()
    {
        var scenario = Create("queue_length", "above = 10, overrides { web-1.above = 100, web-2.enabled = off }");
        foreach (var name in new[] { "web-1", "web-2", "web-3" })
        {
            scenario[name].QueueLength = 50;
        }

        Assert.Equal("web-3", Assert.Single(scenario.Run(30).Alerts).Node);

        scenario.SetRules("rules.x { query = queue_length, above = 60, clear = 5 }");
        Assert.Empty(scenario.Run(20).Alerts);
        scenario.SetRules("rules.x { query = \"sum(queue_length)\", above = 60 }");
        Assert.Single(scenario.Run(20).Alerts);
        scenario.SetRules("");
        Assert.Empty(scenario.Run(1).Alerts);
    }

    [Theory]
    [InlineData("queue_length > 2 * queue_length offset 5m")]
    [InlineData("changes(queue_length[5m]) > 0")]
    public void A_comparison_with_the_past_fires_in_the_next_round(string query)
    {
        var scenario = Create(query, "");
        foreach (var name in new[] { "web-1", "web-2", "web-3" })
        {
            scenario[name].QueueLength = 10;
        }

        Assert.Empty(scenario.Run(400).Alerts);

        scenario["web-2"].QueueLength = 30;
        Assert.Equal("web-2", Assert.Single(scenario.Run(12).Alerts).Node);
        Assert.Empty(scenario.Run(320).Alerts);
        Assert.Equal(1, scenario.FiredCount);
    }

    [Theory]
    [InlineData("queue_length + on (role) queue_length", "duplicate series")]
    [InlineData("{__name__=~'.+'} > 1e9", "of memory")]
    public void A_rule_that_cannot_be_evaluated_raises_an_alert_and_does_not_stop_the_others(string query, string reason)
    {
        var scenario = new QueryRuleScenario(
            $$"""
            rules.x.query = "{{query}}"
            rules.other { query = "sum(queue_length)", below = 1 }
            rules.failing { metric = monitor.query_rule.failing, above = 0, text = "{query_rule}: {reason}" }
            """,
            maxBytes: 12_000).AddNodes("web", "web-1", "web-2", "web-3").Run(30);

        Assert.Equal(["failing", "other"], scenario.Alerts.Select(alert => alert.Rule).Order());
        Assert.Matches($"^x: .*{reason}", scenario.Alerts.Single(alert => alert.Rule == "failing").Text);
        Assert.Contains(reason, scenario.GetStatus("x").Warning);
    }

    [Theory]
    [InlineData("queue_lenght > 1", "no node reports queue_lenght; did you mean queue_length?")]
    [InlineData("queue_length{job='node'} > 1", "no node reports queue_length{job=\"node\"}")]
    [InlineData("queue_length{instance='web-1:9100'} > 1", "no node reports queue_length{instance=\"web-1:9100\"}")]
    [InlineData("(other > 1) or (queue_length > 1)", "")]
    [InlineData("queue_length > 1 unless other", "")]
    public void A_selector_that_no_node_can_match_is_reported(string query, string warning)
    {
        var status = Create(query, "").Run(30).GetStatus("x");

        Assert.Equal(warning.Length > 0 ? ("no-data", $"rules.x.query: {warning}") : ("ok", ""), (status.State, status.Warning));
    }

    [Fact]
    public void The_text_shows_small_values_and_the_labels_of_the_result()
    {
        const string Query = "label_replace(label_replace(vector(0.004), 'instance', 'db:9100', '', ''), 'state', 'failed', '', '')";

        var alert = Assert.Single(Create(Query, "above = 0.001, text = \"{node} {state} {value} {limit}\"").Run(30).Alerts);

        Assert.Equal("db:9100 failed 0.004 0.001", alert.Text);
    }

    [Theory]
    [InlineData("vector(1)", "/// {}")]
    [InlineData("label_replace(vector(1), 'value', 'high', '', '')", "//high/ {value=\"high\"}")]
    [InlineData("label_replace(vector(1), 'node', 'pool-1', '', '')", "/pool-1// {node=\"pool-1\"}")]
    [InlineData("max by (instance) (queue_length)", "web-1/web-1// {node=\"web-1\"}")]
    [InlineData(
        "label_replace(max by (node) (queue_length), 'instance', 'db:9100', '', '')",
        "db:9100/web-1// {instance=\"db:9100\", node=\"web-1\"}")]
    public void Label_placeholders_show_only_labels(string query, string expected)
    {
        const string Text = "text = \"{labels.instance}/{labels.node}/{labels.value}/{labels.missing} {labels}\"";

        Assert.Contains(expected, Create(query, Text).Run(30).Alerts.Select(alert => alert.Text));
    }

    [Fact]
    public void A_threshold_on_operands_whose_labels_never_match_is_reported()
    {
        var status = Create("queue_length / rate(requests_total[1m])", "above = 1").Run(30).GetStatus("x");

        Assert.Equal("no-data", status.State);
        Assert.Contains("matching labels", status.Warning);
    }

    [Theory]
    [InlineData("avg(system_cpu_utilization)", 1)]
    [InlineData("avg(system_cpu_utilization{state='steal'})", 0)]
    public void A_query_that_mixes_idle_and_busy_CPU_has_a_warning(string query, int count)
    {
        var body = HoconReader.Read($"query = \"{query}\", above = 80%", "x");

        Assert.Equal(count, StoredRuleReader.ReadRule("x", body).Warnings.Length);
    }

    [Theory]
    [InlineData("query = \"sum(a\"", "at character 6")]
    [InlineData("query = \"a[5m]\"", "must return an instant vector")]
    [InlineData("query = \"max_over_time(a[5m:1m]) > 1\"", "subqueries are not supported")]
    [InlineData("query = \"a @ 1 > 1\"", "@ modifier")]
    [InlineData("query = \"a > bool 1\"", "would always fire; compare a vector without bool")]
    [InlineData("query = a, above = 1, below = 2", "only one of")]
    [InlineData("query = a, above = 1, average = 5m", "average")]
    public void An_invalid_rule_is_refused(string settings, string error) =>
        Assert.Contains(error, Assert.ThrowsAny<HoconException>(() => AlertScenario.ParseRules($"rules.x {{ {settings} }}")).Message);

    private static QueryRuleScenario Create(string query, string settings) =>
        new QueryRuleScenario($"rules.x {{ query = \"{query}\"\n{settings} }}").AddNodes("web", "web-1", "web-2", "web-3");
}
