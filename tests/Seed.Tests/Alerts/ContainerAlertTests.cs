using ClusterMonitor.Seed.Alerts.Grouping;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class ContainerAlertTests
{
    [Fact]
    public void An_oom_kill_inhibits_the_restart_of_its_own_container_only()
    {
        var rules = AlertScenario.Read(File.ReadAllText(Path.Combine(Clone.Root, "hocon/rules.conf")));
        var causes = new Inhibitor(rules, [Alert("container-out-of-memory", "worker")]);
        Assert.Equal("container-out-of-memory", causes.Of(Alert("container-restarts", "worker")));
        Assert.Equal("container-out-of-memory", causes.Of(new AlertInfo { Rule = "out-of-memory", NodeId = "a" }));
        Assert.Equal("", causes.Of(Alert("container-restarts", "shop")));
    }

    [Fact]
    public void A_misspelt_key_in_a_list_of_inhibitions_is_named()
    {
        var error = Assert.Throws<HoconException>(() =>
            AlertScenario.Read("rules.x { metric = container.restarts, above = 0, inhibits = [ { rules = y }, { rule = z } ] }"));
        Assert.Contains("rules.x.inhibits[1].rule is no key", error.Message);
    }

    private static AlertInfo Alert(string rule, string container) =>
        new() { Rule = rule, NodeId = "a", Attributes = { ["container"] = container } };
}
