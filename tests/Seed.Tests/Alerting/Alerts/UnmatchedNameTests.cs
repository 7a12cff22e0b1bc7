using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Tests the warnings for names in the config or in mutes that match no node, check or rule.</summary>
public sealed class UnmatchedNameTests
{
    private readonly List<string> _warnings = [];
    private readonly RuleEvaluator _evaluator = new(_ => null, TestFailureLog.Strict);
    private readonly UnmatchedNameMonitor _monitor;
    private long _nowMs;

    public UnmatchedNameTests()
    {
        _monitor = new UnmatchedNameMonitor(NoLogger.Instance, _warnings.Add);
        _monitor.Reset(default);
        _evaluator.UpdateIdentity("1", new NodeIdentity { Name = "web-1", Labels = { ["dc"] = "fra" } }, default);
        _evaluator.UpdateCheckStatus(new CheckStatusChanged("shop", new Dictionary<string, string>(), "", new NodeStatus()), default);
    }

    [Theory]
    [InlineData("routes = [ { match.node = web1 } ]", "routes[0].match: no node or check matches \"web1\"; did you mean web-1?")]
    [InlineData("routes = [ { match.labels.dc = ams } ]", "routes[0].match: no node, check or rule has the label dc=ams")]
    [InlineData("maintenance.m { nodes = \"db-*\", days = sunday }", "maintenance.m.nodes: no node or check matches \"db-*\"")]
    [InlineData("rules.x { state = down, overrides.shop.for = 1m }", "rules.x.overrides: no node matches \"shop\"")]
    [InlineData("rules.x { state = down, overrides.\"role=db\".for = 1m }", "rules.x.overrides: no node has the label role=db")]
    [InlineData("rules.x { service = down, nodes = web-1 }", "rules.x.nodes: no check matches \"web-1\"")]
    [InlineData("quota { db-1 = 1TB }", "quota: no node matches \"db-1\"")]
    public void Reports_a_name_in_the_rules_that_matches_nothing(string rules, string warning) =>
        Assert.Equal(warning, Assert.Single(RunMonitor(rules)));

    [Theory]
    [InlineData("routes = [ { match { node = [\"WEB-*\", shop, seed, \"!db-1\"], labels { dc = \"f*\", mountpoint = /srv } } } ]")]
    [InlineData("rules.x { state = down, labels.team = ops }, routes = [ { match.labels.team = ops } ]")]
    [InlineData("rules.x { metric = queue_length, above = 5 }, routes = [ { match.labels.queue = mail } ]")]
    [InlineData("rules.x { query = queue_length, above = 5 }, routes = [ { match.labels.queue = mail } ]")]
    public void Does_not_report_matching_names_or_metric_attributes(string rules) => Assert.Empty(RunMonitor(rules));

    [Fact]
    public void Does_not_report_a_check_that_is_loaded_shortly_after_the_rules()
    {
        _nowMs = 10_000;
        SetRules("maintenance.m { nodes = imported, days = sunday }");
        _evaluator.UpdateCheckStatus(new CheckStatusChanged("imported", new Dictionary<string, string>(), "", new NodeStatus()), default);
        Assert.Empty(RunMonitor());
    }

    [Fact]
    public void A_rule_can_name_a_paused_check_until_it_is_deleted()
    {
        _evaluator.SetPausedChecks([new() { Name = "mail" }]);
        Assert.Empty(RunMonitor("rules.x { service = down, nodes = mail }"));
        _evaluator.SetPausedChecks([]);
        Assert.StartsWith("rules.x.nodes: no check matches \"mail\"", Assert.Single(RunMonitor()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_label_selector_can_match_only_paused_checks()
    {
        _evaluator.SetPausedChecks([new() { Name = "mail", Labels = { ["team"] = "ops" } }]);
        Assert.Empty(RunMonitor("rules.x { service = down, overrides.\"team=ops\".for = 1m }"));
    }

    [Fact]
    public void A_mute_can_name_a_paused_check()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.away.state = down")
            .SetKnownChecks(new ChecksConfigured([], [new() { Name = "mail" }]));
        var response = Assert.IsType<CommandSucceeded>(scenario.AddMute(TimeSpan.FromHours(1), "", "mail"));
        Assert.EndsWith("(s1)", response.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Reports_a_status_page_component_as_paused_if_its_check_has_never_run()
    {
        var query = new ComponentsQuery { Components = { new ComponentSource { Check = "mail" } } };
        Assert.Equal("check \"mail\" is paused", ComponentUptimeCalculator.Calculate(query, [], [], ["mail"], 100).Unmatched[0]);
    }

    [Fact]
    public void Clears_the_warning_when_the_node_joins()
    {
        Assert.NotEmpty(RunMonitor("rules.x { state = down, nodes = db-1 }")[^1]);
        _evaluator.UpdateIdentity("2", new NodeIdentity { Name = "db-1" }, default);
        Assert.Empty(RunMonitor()[^1]);
    }

    [Theory]
    [InlineData("", "web1", "(s1). Warning: no node or check matches \"web1\"; did you mean web-1?")]
    [InlineData("awy", "", "(s1). Warning: no rule matches \"awy\"; did you mean away?")]
    [InlineData("aw*", "WEB-1", "(s1)")]
    public void Creates_a_mute_that_matches_nothing_and_returns_a_warning(string rule, string node, string expectedSuffix)
    {
        var scenario = AlertScenario.WithOpsRoute("rules.away.state = down").AddNodes("web-1");
        Assert.EndsWith(expectedSuffix, Assert.IsType<CommandSucceeded>(scenario.AddMute(TimeSpan.FromHours(1), rule, node))
            .Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Reports_status_page_components_without_a_matching_check_or_node()
    {
        ComponentSource[] components =
            [new() { Check = "shop.example" }, new() { Check = "shop" }, new() { Node = "old" }, new() { Nodes = "role=db" }];
        StateTimeline[] nodes = [new(
            "1", "old", [new StateInterval(AvailabilityUp, 0, 50, "")]) { Identity = new NodeIdentity { Name = "old" } }];
        StateTimeline[] checks = [new("shop.example", "shop.example", [new StateInterval(AvailabilityUp, 0, 100, "")])];
        Assert.Equal(
            [
                (1, "check \"shop\" not found; did you mean shop.example?"),
                (2, "node \"old\" not found"),
                (3, "no node matches \"role=db\""),
            ],
            ComponentUptimeCalculator.Calculate(new ComponentsQuery { Components = { components } }, nodes, checks, [], 100)
                .Unmatched.Select(u => (u.Key, u.Value)));
    }

    [Fact]
    public void Matches_the_node_of_a_status_page_component_case_insensitively()
    {
        StateTimeline[] nodes = [new(
            "1", "web", [new StateInterval(AvailabilityUp, 0, 100, "")]) { Identity = new NodeIdentity { Name = "web" } }];
        var uptime = ComponentUptimeCalculator.Calculate(
            new ComponentsQuery { Components = { new ComponentSource { Node = "WEB", MinUp = 1 } } }, nodes, [], [], 100);
        Assert.Empty(uptime.Unmatched);
        Assert.Equal(ComponentState.Operational, uptime.Components[0].GetCurrentState());
    }

    private List<string> RunMonitor(string? rules = null)
    {
        if (rules is not null)
        {
            SetRules(rules);
        }

        _nowMs += 5_000;
        _monitor.Check(_evaluator, new ClockReading(_nowMs, _nowMs));
        return _warnings;
    }

    private void SetRules(string rules)
    {
        var now = new ClockReading(_nowMs, _nowMs);
        _evaluator.SetRules(AlertScenario.ParseRules(rules), now);
        _monitor.Check(_evaluator, now);
    }
}
