using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class RouteCoverageAnalyzerTests
{
    private const string Rules = """
        receivers.ops {}
        rules.a { state = down, severity = critical, labels.team = db }
        rules.b { state = down, overrides.db-1.severity = info }

        """;

    [Theory]
    [InlineData("{ match.severity = [critical, info], receivers = ops }", "warning alerts from b match no route")]
    [InlineData("{ match.severity = [critical, warning], receivers = ops }", "info alerts from b match no route")]
    [InlineData("{ match.rule = b, receivers = ops }", "critical alerts from a match no route")]
    [InlineData("{ match.rule = b }, { match.labels.team = web, receivers = ops }", "critical alerts from a match no route")]
    [InlineData("{ match.rule = b }, { match.node = db-1, receivers = ops }", "alerts from a match a route only for some nodes")]
    public void Warns_about_alerts_that_match_no_route(string routes, string expectedWarning) =>
        Assert.Contains(expectedWarning, Assert.Single(GetWarnings(routes)), StringComparison.Ordinal);

    [Theory]
    [InlineData("")]
    [InlineData("{ match.severity = critical, receivers = ops }, { receivers = [] }")]
    [InlineData("{ match.labels.team = db, receivers = ops }, { match.rule = b, receivers = ops }")]
    public void Does_not_warn_when_routes_cover_all_alerts(string routes) => Assert.Empty(GetWarnings(routes));

    [Theory]
    [InlineData("", "nobody will be notified: no receivers are configured")]
    [InlineData("receivers.ops.enabled = false", "nobody will be notified: receiver ops is paused")]
    [InlineData("receivers { a.enabled = false, b.enabled = false }", "nobody will be notified: all receivers are paused")]
    [InlineData("receivers { a.enabled = false, b {} }", null)]
    [InlineData("receivers.a {}, routes = [{ receivers = [] }]", null)]
    [InlineData("receivers { a.enabled = false, b {} }, routes = [{ receivers = [a, b] }]", null)]
    [InlineData("receivers { a.enabled = false, b {} }, routes = [{ receivers = b }, { receivers = a }]", null)]
    [InlineData(
        "receivers { a.enabled = false, b {} }, routes = [{ match.rule = y, receivers = b }, { receivers = a }]",
        "nobody will be notified by route file-2: receiver a is paused")]
    [InlineData(
        "receivers { a.enabled = false, b {} }, routes = [{ receivers = b, enabled = false }, { receivers = a }]",
        "nobody will be notified by route file-2: receiver a is paused")]
    [InlineData(
        "receivers { a.enabled = false, b {} }, routes = [{ receivers = a, escalate = [{ receivers = b }] }]",
        "nobody will be notified by route file-1 until it escalates: receiver a is paused")]
    [InlineData(
        "receivers.a {}, routes = [{ match.severity = critical, receivers = a }]",
        "nobody will be notified of warning alerts from x: no route matches")]
    [InlineData(
        "receivers.a {}, routes = [{ match.node = db-1, receivers = a }]",
        "nobody will be notified of alerts that match no route: add a catch-all route")]
    [InlineData(
        "receivers.a {}, routes = [{ receivers = [], escalate = [{ receivers = a }] }]",
        "nobody will be notified by route file-1: escalation needs receivers")]
    [InlineData("receivers.a {}, routes = [{ receivers = a }, { receivers = [], escalate = [{ receivers = a }] }]", null)]
    public void Reports_why_nobody_will_be_notified(string config, string? expected) => Assert.Equal(
        expected, NotificationWarnings.Find(AlertScenario.ParseRules($"rules.x.state = down\n{config}")).SingleOrDefault()?.Text);

    [Theory]
    [InlineData("*", "", 5, true)]
    [InlineData("*", "web-*", 5, false)]
    [InlineData("disk", "*", 5, false)]
    [InlineData("*", "*", 10, false)]
    public void Reports_a_mute_that_matches_all_alerts(string rule, string node, long nowMs, bool isReported) =>
        Assert.Equal(isReported, NotificationWarnings.Find([new MuteInfo { Rule = rule, Node = node, UntilMs = 10 }], nowMs).Any());

    [Theory]
    [InlineData("node-unreachable", "off", true)]
    [InlineData("node-unreachable", "on", false)]
    [InlineData("other", "off", false)]
    public void Reports_a_paused_availability_rule(string name, string enabled, bool isReported)
    {
        var rules = AlertScenario.ParseRules($"rules.{name} {{ state = down, enabled = {enabled} }}");
        Assert.Equal(isReported, NotificationWarnings.FindPausedRules(rules).Any());
    }

    private static IEnumerable<string> GetWarnings(string routes) =>
        RouteCoverageAnalyzer.GetWarnings(AlertScenario.ParseRules($"{Rules}routes = [ {routes} ]"));
}
