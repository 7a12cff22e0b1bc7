using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class RouteCoverageTests
{
    private const string Rules = """
        receivers.ops {}
        rules.a { state = down, severity = critical, labels.team = db }
        rules.b { state = down, overrides.db-1.severity = info }

        """;

    [Theory]
    [InlineData("{ match.severity = [critical, info], receivers = ops }", "warning alerts of b match no route")]
    [InlineData("{ match.severity = [critical, warning], receivers = ops }", "info alerts of b match no route")]
    [InlineData("{ match.rule = b, receivers = ops }", "critical alerts of a match no route")]
    [InlineData("{ match.rule = b }, { match.labels.team = web, receivers = ops }", "critical alerts of a match no route")]
    [InlineData("{ match.rule = b }, { match.node = db-1, receivers = ops }", "alerts of a match a route only for some nodes")]
    public void Alerts_without_a_route_get_a_warning(string routes, string warning) =>
        Assert.Contains(warning, Assert.Single(Warnings(routes)), StringComparison.Ordinal);

    [Theory]
    [InlineData("")]
    [InlineData("{ match.severity = critical, receivers = ops }, { receivers = [] }")]
    [InlineData("{ match.labels.team = db, receivers = ops }, { match.rule = b, receivers = ops }")]
    public void Routes_that_cover_all_alerts_get_no_warning(string routes) => Assert.Empty(Warnings(routes));

    private static IEnumerable<string> Warnings(string routes) =>
        RouteCoverage.Warnings(AlertScenario.Read($"{Rules}routes = [ {routes} ]"));
}
