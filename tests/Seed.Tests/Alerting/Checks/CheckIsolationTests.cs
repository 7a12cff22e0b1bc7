namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class CheckIsolationTests
{
    [Fact]
    public void Exception_affects_only_its_check_until_the_next_result()
    {
        List<string> log = [];
        var scenario = new ChecksScenario("""shop.tcp = "shop.example:80", mail.tcp = "mail.example:25" """, "a")
        {
            LogError = log.Add,
        };
        var mail = scenario.ProbeSuccessfully(2).Engine.Checks["mail"];
        var report = ChecksScenario.CreateReport("id-a", scenario.Shop.Check.Task, scenario.Now.WallMs, CheckOutcome.Passed, "", 5, 1);
        report.MergeFrom(ChecksScenario.CreateReport("id-a", mail.Check.Task, scenario.Now.WallMs, CheckOutcome.Passed, "", 5, 1));

        scenario.Shop.LocationStates.Insert(0, null!);
        scenario.Engine.Apply(report, scenario.Now);
        scenario.Shop.LocationStates.RemoveAt(0);

        Assert.Equal((AvailabilityUnknown, true), (scenario.State, scenario.Shop.IsUnassigned));
        Assert.StartsWith("internal error", scenario.Shop.Reason, StringComparison.Ordinal);
        Assert.Contains("check shop", Assert.Single(log), StringComparison.Ordinal);
        Assert.Equal(AvailabilityUp, mail.History.State);
        Assert.Equal((AvailabilityUp, false), (scenario.ProbeSuccessfully().State, scenario.Shop.IsUnassigned));
    }
}
