using ClusterMonitor.Seed.Alerts.Routing;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class ContainerAlertTests
{
    [Fact]
    public void OOM_kill_inhibits_the_restart_alert_of_the_same_container_only()
    {
        var rules = AlertScenario.ParseRules(File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf")));
        var inhibitor = new Inhibitor(rules, [CreateAlert("container-out-of-memory", "worker")]);
        Assert.Equal("container-out-of-memory", inhibitor.FindInhibitingAlert(CreateAlert("container-restarts", "worker")));
        Assert.Equal("container-out-of-memory", inhibitor.FindInhibitingAlert(new AlertInfo { Rule = "out-of-memory", NodeId = "a" }));
        Assert.Equal("", inhibitor.FindInhibitingAlert(CreateAlert("container-restarts", "shop")));
    }

    [Fact]
    public void Reports_an_unknown_key_in_an_inhibition_list()
    {
        var error = Assert.Throws<HoconException>(() =>
            AlertScenario.ParseRules("rules.x { metric = container.restarts, above = 0, inhibits = [ { rules = y }, { rule = z } ] }"));
        Assert.Contains("unknown key \"rules.x.inhibits[1].rule\"", error.Message);
    }

    private static AlertInfo CreateAlert(string rule, string container) =>
        new() { Rule = rule, NodeId = "a", Attributes = { ["container"] = container } };
}
