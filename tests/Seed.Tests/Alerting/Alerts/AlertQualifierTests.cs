using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class AlertQualifierTests
{
    [Theory]
    [InlineData("hw.status", "type=pool device=tank state=degraded")]
    [InlineData("hw.status", "type=disk device=sda serial=S1 state=failed")]
    [InlineData("hw.status", "type=temperature device=cpu state=overheated")]
    [InlineData("system.linux.limit.utilization", "resource=threads sysctl=kernel.threads-max")]
    [InlineData("kubernetes.job.failed", "application=k8s kind=Job namespace=shop workload=backup")]
    public void A_default_rule_appends_no_attributes(string metric, string attributes)
    {
        var series = Describe(metric, attributes);
        var scenario = CreateWithDefaultRules().SetOnlyMetric("web-1", series, 1).Advance(400);

        scenario.SetOnlyMetric("web-1", series, 0).Advance(400);

        Assert.Equal(2, scenario.Notifications.Count);
        Assert.All(scenario.Notifications, planned => Assert.DoesNotContain('=', FormatBody(scenario, planned)));
    }

    [Theory]
    [InlineData("disk is full", "type=ext4 device=/dev/sda1 mountpoint=/", "disk is full (mountpoint=/)")]
    [InlineData("{mountpoint} is full", "type=ext4 device=/dev/sda1 mountpoint=/srv", "/srv is full")]
    [InlineData("{device} has errors", "type=ext4 device=eth0 direction=receive", "eth0 has errors (direction=receive)")]
    [InlineData("stopped", "type=ext4 container=web state=used", "stopped (container=web)")]
    public void A_custom_rule_appends_the_identifying_attributes_that_its_text_lacks(string text, string attributes, string expected)
    {
        var scenario = AlertScenario.WithOpsRoute($$"""rules.x { metric = m, attributes.type = ext4, above = 0, text = "{{text}}" }""");

        scenario.AddNodes("web-1").SetOnlyMetric("web-1", Describe("m", attributes), 1).Advance(5);

        Assert.StartsWith($"web-1: {expected}\n", FormatBody(scenario, Assert.Single(scenario.Notifications)), StringComparison.Ordinal);
    }

    [Fact]
    public void Alerts_with_the_same_text_show_the_attributes_that_differ()
    {
        var first = Describe("hw.status", "type=disk device=sda serial=S1 state=failed");
        var second = Describe("hw.status", "type=disk device=sda serial=S2 state=failed");
        var scenario = CreateWithDefaultRules().SetMetrics("web-1", (first, 1), (second, 1)).Advance(10);
        Assert.Matches(@"failed \(serial=S1\)\n.*\n.*failed \(serial=S2\)\n", FormatBody(scenario, scenario.Notifications[0]));

        scenario.SetMetrics("web-1", (first, 0), (second, 1)).Advance(200);

        var recovery = NotificationBuilder.Build(scenario.Notifications[1], scenario.EngineState);
        Assert.Contains("recovered (serial=S1)", ChatMessageFormatter.Format(recovery, 1_000), StringComparison.Ordinal);
    }

    [Fact]
    public void Alerts_of_different_rules_with_the_same_text_show_their_rule()
    {
        var scenario = AlertScenario.WithOpsRoute("""
            rules.x { state = down, text = "down" }, rules.y { state = down, text = "down" }, grouping.by = [node]
            """);

        scenario.AddNodes("web-1").SetNodeState("web-1", AvailabilityDown).Advance(10);

        Assert.Matches(@"down \(rule=x\)\n.*\n.*down \(rule=y\)\n", FormatBody(scenario, Assert.Single(scenario.Notifications)));
    }

    private static AlertScenario CreateWithDefaultRules()
    {
        var rules = AlertScenario.ParseRules(AlertScenario.Receivers + AlertScenario.Routes) with { Rules = DefaultRules.RuleSet.Rules };
        return new AlertScenario(rules).AddNodes("web-1");
    }

    private static MetricDescriptor Describe(string metric, string attributes) => MetricDescriptor.Of(
        metric, "1", MetricKind.Gauge, 0, [.. attributes.Split(' ').Select(pair => pair.Split('=')).Select(pair => (pair[0], pair[1]))]);

    private static string FormatBody(AlertScenario scenario, NotificationPlanned planned) =>
        NotificationTextFormatter.FormatBody(NotificationBuilder.Build(planned, scenario.EngineState), maxAlerts: 10);
}
