using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class SeedConfigAlertTests
{
    [Fact]
    public void Alert_names_the_seed_and_the_problem()
    {
        var scenario = new AlertScenario(DefaultRules.RuleSet) { ConfigProblems = ["seed b: rules.conf is invalid"] };

        scenario.Advance(65);

        Assert.Equal("settings problem: seed b: rules.conf is invalid", Assert.Single(scenario.EngineState.OpenAlerts.Values).Text);
    }

    [Fact]
    public void Each_problem_notifies_and_resolves_separately()
    {
        var scenario = CreateScenario();

        scenario.CheckProblems = [new("checks/a", "a is still invalid"), new("checks/b", "b is invalid")];
        scenario.Advance(120);
        Assert.Equal(2, scenario.Notifications.Count);
        Assert.Equal(
            ["settings problem: a is still invalid", "settings problem: b is invalid"],
            scenario.EngineState.OpenAlerts.Values.Select(alert => alert.Text).Order());

        scenario.CheckProblems = [new("checks/b", "b is invalid")];
        scenario.Advance(2);
        Assert.Equal("the settings problem in checks/a is resolved", scenario.GetAlert("a1").Text);
        Assert.Single(scenario.EngineState.OpenAlerts);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void An_alert_resolves_after_a_restart_only_if_the_problem_is_gone(bool remains, int alertCount)
    {
        var scenario = CreateScenario();
        var problems = scenario.CheckProblems;

        scenario.CheckProblems = null;
        scenario.Restart(TimeSpan.FromSeconds(10)).Advance(5);
        scenario.CheckProblems = remains ? problems : [];
        scenario.Advance(120);

        Assert.Equal(alertCount, scenario.EngineState.OpenAlerts.Count);
        Assert.Single(scenario.Journal.OfType<AlertFired>());
    }

    [Fact]
    public void Scrape_target_alert_stays_open_while_agents_reconnect()
    {
        ConfigProblem[] problems = [new("applications/shop", "shop matches no node")];
        var scenario = new AlertScenario(DefaultRules.RuleSet) { ScrapeProblems = problems }.Advance(120);

        scenario.ScrapeProblems = null;
        scenario.Restart(TimeSpan.FromSeconds(10)).Advance(90);
        scenario.ScrapeProblems = problems;
        scenario.Advance(120);
        Assert.Single(scenario.EngineState.OpenAlerts);
        Assert.Single(scenario.Journal.OfType<AlertFired>());

        scenario.ScrapeProblems = [];
        Assert.Empty(scenario.Advance(5).EngineState.OpenAlerts);
    }

    [Fact]
    public void Problems_with_checks_and_rules_notify_on_a_single_seed()
    {
        using var folder = new TemporaryFolder();
        using var kit = new AlertsTestKit(folder.Path);
        kit.File.Text += "\nrules.config { metric = monitor.seed.config.failing, sum = on, above = 1, text = \"{reason}\" }";
        kit.File.Problems = [new("rules/a", "a rule is skipped")];
        kit.AwaitRecovery();

        kit.Problems.Replace("checks", SeedProblem.FromConfig([new("checks/a", "a check is skipped")]));

        Assert.Contains("a check is skipped; a rule is skipped", kit.ExpectNotification().Title, StringComparison.Ordinal);
    }

    private static AlertScenario CreateScenario()
    {
        var rules = AlertScenario.ParseRules(AlertScenario.Receivers + AlertScenario.Routes) with { Rules = DefaultRules.RuleSet.Rules };
        return new AlertScenario(rules) { CheckProblems = [new("checks/a", "a is invalid")] }.Advance(120);
    }
}
