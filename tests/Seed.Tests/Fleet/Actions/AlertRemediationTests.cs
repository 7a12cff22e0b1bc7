using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Fleet.Actions;

/// <summary>Tests remediation actions that a rule runs on a node before any notification is sent.</summary>
public sealed class AlertRemediationTests
{
    private const string DiskRule = """
        rules.disk { metric = system.filesystem.utilization, above = 90%, remediate = run tidy, remediate-wait = 30s, remediate-limit = 2 }
        """;

    private const string RestartRule = "rules.web { service = down, remediate = restart nginx.service }";

    [Fact]
    public void Does_not_notify_when_remediation_resolves_the_alert()
    {
        var scenario = CreateFullDiskScenario();
        Assert.Equal(
            ("rule disk", "a", "run", "tidy", "a1"),
            (GetRemediations(scenario).Single().Attribution.User, GetRemediations(scenario)[0].Node, GetRemediations(scenario)[0].Verb,
                GetRemediations(scenario)[0].Target, GetRemediations(scenario)[0].Alert));
        scenario.Advance(20).CompleteRemediation(outcome: "done").Advance(10).SetDiskUsage("a", 0.5).Advance(60);
        Assert.Empty(scenario.Notifications);
        Assert.EndsWith(" (after run of tidy)", scenario.GetAlert("a1").Text);
        Assert.Equal("ran tidy on a: done", Assert.Single(scenario.EngineState.AuditLog).Description);
    }

    [Fact]
    public void Notifies_after_the_wait_when_remediation_has_no_effect()
    {
        var scenario = CreateFullDiskScenario().CompleteRemediation().Advance(25);
        Assert.Empty(scenario.Notifications);
        scenario.Advance(10);
        Assert.Equal(["a1"], Assert.Single(scenario.Notifications).Alerts);
        Assert.EndsWith(" (run of tidy did not resolve the alert)", scenario.GetAlert("a1").Text);
        Assert.Single(GetRemediations(scenario));
    }

    [Fact]
    public void Notifies_immediately_when_remediation_fails()
    {
        var scenario = CreateFullDiskScenario().CompleteRemediation(1, "connection lost").Advance(3);
        Assert.Single(scenario.Notifications);
        Assert.EndsWith(" (run of tidy failed: connection lost)", scenario.GetAlert("a1").Text);
    }

    [Fact]
    public void Notifies_when_remediation_times_out()
    {
        var scenario = CreateFullDiskScenario().Advance(590);
        Assert.Empty(scenario.Notifications);
        scenario.Advance(20);
        Assert.Single(scenario.Notifications);
        Assert.EndsWith(" (run of tidy failed: timed out)", scenario.GetAlert("a1").Text);
    }

    [Fact]
    public void Hourly_limit_prevents_a_remediation_loop()
    {
        var scenario = CreateFullDiskScenario();
        for (var i = 0; i < 3; i++)
        {
            scenario.CompleteRemediation().Advance(5).SetDiskUsage("a", 0.5).Advance(5).SetDiskUsage("a", 0.95).Advance(5);
        }

        Assert.Equal(["a1", "a2"], GetRemediations(scenario).Select(r => r.Alert));
        Assert.Contains(scenario.Notifications, p => p.Alerts.Contains("a3"));
        Assert.EndsWith(" (run of tidy skipped: limit of 2 per hour reached)", scenario.GetAlert("a4").Text);
        scenario.SetDiskUsage("a", 0.5).Advance(3600, stepMs: 1000).SetDiskUsage("a", 0.95).Advance(5);
        Assert.Equal(3, GetRemediations(scenario).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Does_not_repeat_remediation_after_a_seed_restart(bool snapshot)
    {
        var scenario = CreateFullDiskScenario().Restart(TimeSpan.FromSeconds(5), snapshot).Advance(5);
        Assert.Single(GetRemediations(scenario));
        Assert.Empty(scenario.Notifications);
        scenario.CompleteRemediation().Advance(40);
        Assert.Single(scenario.Notifications);
    }

    [Fact]
    public void Annotation_from_an_earlier_release_does_not_repeat_the_remediation_or_the_notification()
    {
        var scenario = AlertScenario.WithOpsRoute(RestartRule).AddNodes("a").Advance(2)
            .SetCheckState("shop", AvailabilityDown, node: "a").Advance(3).CompleteRemediation().Advance(70);
        Assert.Single(scenario.Notifications);
        const string LegacyText = "shop is down: refused (restart of nginx.service did not help)";
        scenario.Lifecycle.Emit(
            new AlertChanged { Id = "a1", TimeMs = scenario.WallMs, State = AlertState.Firing, Text = LegacyText }, scenario.Now);

        scenario.Restart(TimeSpan.FromSeconds(5), snapshot: true).SetCheckState("shop", AvailabilityDown, node: "a").Advance(120);

        Assert.Single(GetRemediations(scenario));
        Assert.Single(scenario.Notifications);
        Assert.Equal("shop is down: refused (restart of nginx.service did not resolve the alert)", scenario.GetAlert("a1").Text);
    }

    [Fact]
    public void Does_not_remediate_during_maintenance()
    {
        var scenario = AlertScenario.WithOpsRoute(DiskRule).AddNodes("a").SetMaintenance("a", TimeSpan.FromHours(1)).SetDiskUsage("a", 0.95)
            .Advance(5);
        Assert.NotEmpty(scenario.EngineState.OpenAlerts);
        Assert.Empty(GetRemediations(scenario));
    }

    [Fact]
    public void Remediates_a_check_on_its_associated_node()
    {
        var scenario = AlertScenario.WithOpsRoute(RestartRule).AddNodes("a").Advance(2);
        scenario.SetCheckState("shop", AvailabilityDown, node: "a").Advance(2);
        Assert.Equal(("a", "restart", "nginx.service"), (GetRemediations(scenario).Single().NodeId, GetRemediations(scenario)[0].Verb,
            GetRemediations(scenario)[0].Target));
    }

    /// <summary>See https://github.com/willfarrell/docker-autoheal/issues/22.</summary>
    [Fact]
    public void Does_not_restart_a_unit_that_an_operator_stopped()
    {
        var scenario = AlertScenario.WithOpsRoute(RestartRule).AddNodes("a").Advance(2);
        scenario.RecordOperatorAction("a", "stop", "nginx").SetCheckState("shop", AvailabilityDown, node: "a").Advance(3);
        Assert.Empty(GetRemediations(scenario));
        Assert.EndsWith(" (restart of nginx.service skipped: stopped by ann)", scenario.GetAlert("a1").Text);
        Assert.Single(scenario.Notifications);

        scenario.RecordOperatorAction("a", "start", "nginx.service").SetCheckState("shop", AvailabilityUp, node: "a").Advance(61);
        scenario.SetCheckState("shop", AvailabilityDown, node: "a").Advance(3);
        Assert.Single(GetRemediations(scenario));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Operator_stop_still_applies_after_its_audit_entry_is_evicted(bool snapshot)
    {
        var scenario = AlertScenario.WithOpsRoute(RestartRule).AddNodes("a", "b").Advance(2).RecordOperatorAction("a", "stop", "nginx");
        for (var i = 0; i < 1_001; i++)
        {
            scenario.Advance(1).RecordOperatorAction("b", "restart", "cron");
        }

        scenario.Restart(TimeSpan.FromSeconds(5), snapshot).SetCheckState("shop", AvailabilityDown, node: "a").Advance(3);
        Assert.DoesNotContain(scenario.EngineState.AuditLog, d => d.Action.Verb == "stop");
        Assert.Empty(GetRemediations(scenario));
        Assert.EndsWith("skipped: stopped by ann)", scenario.GetAlert("a1").Text);
    }

    [Theory]
    [InlineData("start", " (start of nginx did not resolve the alert)")]
    [InlineData("restart", " (restart of nginx did not resolve the alert)")]
    [InlineData("boot", " (reboot of the node did not resolve the alert)")]
    public void Recent_start_restart_or_boot_counts_as_the_remediation(string command, string expectedSuffix)
    {
        var scenario = AlertScenario.WithOpsRoute(RestartRule).AddNodes("a").Advance(2);
        (command == "boot" ? scenario.RecordBoot("a") : scenario.RecordOperatorAction("a", command, "nginx")).Advance(10)
            .SetCheckState("shop", AvailabilityDown, node: "a").Advance(45);
        Assert.Empty(scenario.Notifications);
        scenario.Advance(10);
        Assert.Single(scenario.Notifications);
        Assert.Empty(GetRemediations(scenario));
        Assert.EndsWith(expectedSuffix, scenario.GetAlert("a1").Text);
    }

    [Fact]
    public void Alerts_with_the_same_target_restart_it_only_once()
    {
        var scenario = AlertScenario.WithOpsRoute(RestartRule + "\nrules.other { service = down, remediate = restart nginx }").AddNodes("a")
            .Advance(2);
        scenario.SetCheckState("shop", AvailabilityDown, node: "a").SetCheckState("blog", AvailabilityDown, node: "a").Advance(3)
            .CompleteRemediation().Advance(30);
        Assert.Equal(4, scenario.EngineState.OpenAlerts.Count);
        Assert.Single(GetRemediations(scenario));
        Assert.Empty(scenario.Notifications);
    }

    [Theory]
    [InlineData("reboot")]
    [InlineData("restart")]
    [InlineData("restart a b")]
    [InlineData("end 1")]
    public void Rejects_a_remediation_without_a_valid_action_and_target(string remediation)
    {
        var error = Assert.Throws<HoconException>(
            () => AlertScenario.ParseRules($"rules.x {{ state = down, remediate = \"{remediation}\" }}"));
        Assert.Contains(
            "must be an action (restart, start, stop, run) followed by a target, such as \"restart nginx.service\"", error.Message);
    }

    private static AlertScenario CreateFullDiskScenario() =>
        AlertScenario.WithOpsRoute(DiskRule).AddNodes("a").Advance(2).SetDiskUsage("a", 0.95).Advance(3);

    private static List<ActionRecord> GetRemediations(AlertScenario scenario) =>
        [.. scenario.Journal.OfType<ActionRecord>().Where(a => a.EndedMs == 0)];
}
