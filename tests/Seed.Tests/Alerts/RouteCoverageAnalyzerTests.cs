using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerts;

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

    private static IEnumerable<string> GetWarnings(string routes) =>
        RouteCoverageAnalyzer.GetWarnings(AlertScenario.ParseRules($"{Rules}routes = [ {routes} ]"));
}
