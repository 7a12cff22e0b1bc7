using Akka.Event;
using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>Names in settings and silences that match no node, service or rule.</summary>
public sealed class UnmatchedNameTests
{
    private readonly List<string> _shown = [];
    private readonly Evaluator _evaluator = new(_ => null);
    private readonly UnmatchedNameMonitor _monitor;
    private long _nowMs;

    public UnmatchedNameTests()
    {
        _monitor = new UnmatchedNameMonitor(NoLogger.Instance, _shown.Add);
        _monitor.Reset(default);
        _evaluator.Identity("1", new NodeIdentity { Name = "web-1", Labels = { ["dc"] = "fra" } }, default);
        _evaluator.Service(new ServiceStatusChanged("shop", new Dictionary<string, string>(), "", new NodeStanding()), default);
    }

    [Theory]
    [InlineData("routes = [ { match.node = web1 } ]", "routes[0].match: no node or service matches \"web1\"; did you mean web-1?")]
    [InlineData("routes = [ { match.labels.dc = ams } ]", "routes[0].match: no node, service or rule has the label dc=ams")]
    [InlineData("maintenance.m { nodes = \"db-*\", days = sunday }", "maintenance.m.nodes: no node or service matches \"db-*\"")]
    [InlineData("rules.x { state = down, overrides.shop.for = 1m }", "rules.x.overrides: no node matches \"shop\"")]
    [InlineData("rules.x { state = down, overrides.\"role=db\".for = 1m }", "rules.x.overrides: no node has the label role=db")]
    [InlineData("rules.x { service = down, nodes = web-1 }", "rules.x.nodes: no service matches \"web-1\"")]
    [InlineData("quota { db-1 = 1TB }", "quota: no node matches \"db-1\"")]
    public void A_name_in_the_rules_that_matches_nothing_is_reported(string rules, string warning) =>
        Assert.Equal(warning, Assert.Single(Check(rules)));

    [Theory]
    [InlineData("routes = [ { match { node = [\"WEB-*\", shop, seed, \"!db-1\"], labels { dc = \"f*\", mountpoint = /srv } } } ]")]
    [InlineData("rules.x { state = down, labels.team = ops }, routes = [ { match.labels.team = ops } ]")]
    [InlineData("rules.x { metric = queue_length, above = 5 }, routes = [ { match.labels.queue = mail } ]")]
    public void Names_that_match_and_attributes_are_not_reported(string rules) => Assert.Empty(Check(rules));

    [Fact]
    public void The_warning_ends_when_the_node_joins()
    {
        Assert.NotEmpty(Check("rules.x { state = down, nodes = db-1 }")[^1]);
        _evaluator.Identity("2", new NodeIdentity { Name = "db-1" }, default);
        Assert.Empty(Check()[^1]);
    }

    [Theory]
    [InlineData("", "web1", "(s1). Warning: no node or service matches \"web1\"; did you mean web-1?")]
    [InlineData("awy", "", "(s1). Warning: no rule matches \"awy\"; did you mean away?")]
    [InlineData("aw*", "WEB-1", "(s1)")]
    public void A_silence_that_matches_nothing_is_set_with_a_warning(string rule, string node, string end)
    {
        var s = AlertScenario.ToOps("rules.away.state = down").Nodes("web-1");
        Assert.EndsWith(end, Assert.IsType<OperatorDone>(s.Silence(TimeSpan.FromHours(1), rule, node)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Services_of_the_status_page_without_a_check_or_nodes_are_reported()
    {
        ServiceParts[] parts =
            [new() { Check = "shop.example" }, new() { Check = "shop" }, new() { Node = "old" }, new() { Nodes = "role=db" }];
        StateTimeline[] nodes = [new("1", "old", [new StateInterval(AvailabilityUp, 0, 50, "")]) { Identity = new NodeIdentity { Name = "old" } }];
        StateTimeline[] checks = [new("shop.example", "shop.example", [new StateInterval(AvailabilityUp, 0, 100, "")])];
        Assert.Equal(
            [
                (1, "no check is named \"shop\"; did you mean shop.example?"),
                (2, "no node is named \"old\""),
                (3, "no node matches \"role=db\""),
            ],
            ServiceUptime.Read(new ServicesQuery { Services = { parts } }, nodes, checks, 100).Unmatched.Select(u => (u.Key, u.Value)));
    }

    [Fact]
    public void The_node_of_a_status_page_service_is_case_insensitive()
    {
        StateTimeline[] nodes = [new("1", "web", [new StateInterval(AvailabilityUp, 0, 100, "")]) { Identity = new NodeIdentity { Name = "web" } }];
        var past = ServiceUptime.Read(new ServicesQuery { Services = { new ServiceParts { Node = "WEB", Needs = 1 } } }, nodes, [], 100);
        Assert.Empty(past.Unmatched);
        Assert.Equal(ServiceState.Works, past.Services[0].State());
    }

    private List<string> Check(string? rules = null)
    {
        _nowMs += 5_000;
        var now = new ClockReading(_nowMs, _nowMs);
        if (rules is not null)
        {
            _evaluator.Use(AlertScenario.Read(rules), now);
        }

        _monitor.Check(_evaluator, now);
        return _shown;
    }
}
