using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class SeedConfigAlertTests
{
    [Fact]
    public void Alert_names_the_seed_and_the_problem()
    {
        var scenario = new AlertScenario(DefaultRules.RuleSet) { ConfigProblems = ["seed b: rules.conf is invalid"] };

        scenario.Advance(65);

        Assert.Equal("configuration problem: seed b: rules.conf is invalid", Assert.Single(scenario.EngineState.OpenAlerts.Values).Text);
    }

    [Fact]
    public void Problems_with_checks_and_rules_notify_on_a_single_seed()
    {
        using var folder = new TemporaryFolder();
        using var kit = new AlertsTestKit(folder.Path);
        kit.File.Text += "\nrules.config { metric = monitor.seed.config.failing, above = 1, text = \"{reason}\" }";
        kit.File.Problems = ["a rule is skipped"];
        kit.AwaitRecovery();

        kit.Alerts.Tell(new CheckConfigProblems(["a check is skipped"]), ActorRefs.NoSender);

        Assert.Contains("a rule is skipped; a check is skipped", kit.ExpectNotification().Title, StringComparison.Ordinal);
    }
}
