using ClusterMonitor.Client.Fleet;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.Seed.Api.Scopes;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

/// <summary>Tests the downtime that is recorded for checks. Probes are 10 s apart.</summary>
public sealed class CheckCorrectionTests
{
    private const long HourMs = 3_600_000;
    private const string Shop = "shop { http = \"https://shop.example/\", retries = 3 }";

    [Theory]
    [InlineData(2, 3, 0)]
    [InlineData(2, 4, 40_000)]
    [InlineData(0, 6, 60_000)]
    public void Only_a_confirmed_outage_counts_from_the_first_failed_probe(int successes, int failures, long expectedMs)
    {
        var scenario = new ChecksScenario(Shop, "a", "b").ProbeSuccessfully(successes).Fail(failures).ProbeSuccessfully(2);

        Assert.Equal(expectedMs, GetTotals(scenario).UnavailableMs);
    }

    [Theory]
    [InlineData(2, 60_000, 4, 120_000, 1)]
    [InlineData(5, 60_000, 4, 150_000, 1)]
    [InlineData(5, 60_000, 1, 120_000, 1)]
    [InlineData(5, 0, 4, 90_000, 1)]
    [InlineData(5, 60_000, 0, 40_000, 1)]
    [InlineData(1, 60_000, 1, 0, 0)]
    [InlineData(0, 60_000, 4, 40_000, 1)]
    [InlineData(5, HourMs, 4, 80_000, 2)]
    public void An_outage_continues_across_a_short_seed_outage(int before, long offlineMs, int after, long expectedMs, int outages)
    {
        foreach (var useSnapshot in new[] { false, true })
        {
            var scenario = new ChecksScenario(Shop, "a").ProbeSuccessfully(2).Fail(before)
                .Restart(Shop, offlineMs, useSnapshot).SetNodeState("a", AvailabilityUp).Fail(after).ProbeSuccessfully(2)
                .Restart(Shop, 0, useSnapshot);

            Assert.Equal(expectedMs, GetTotals(scenario).UnavailableMs);
            Assert.Equal(outages, scenario.Shop.History.GetOutages(24 * HourMs, scenario.Now.WallMs).Count);
        }
    }

    [Fact]
    public void A_location_that_was_already_failing_does_not_extend_an_outage()
    {
        var scenario = new ChecksScenario(Shop, "a", "b");
        for (var i = 0; i < 20; i++)
        {
            scenario.Probe(location => location == "a" ? "blocked" : null);
        }

        Assert.Equal(40_000, GetTotals(scenario.Fail(4).ProbeSuccessfully()).UnavailableMs);
    }

    [Theory]
    [InlineData(0, 40_000)]
    [InlineData(2, 50_000)]
    [InlineData(5, 90_000)]
    public void A_suspend_is_not_observed(int failuresBefore, long expectedMs)
    {
        var scenario = new ChecksScenario(Shop, "a").ProbeSuccessfully(2).Fail(failuresBefore);

        var totals = GetTotals(scenario.Suspend(8 * HourMs).Fail(4).ProbeSuccessfully());

        Assert.Equal((8 * HourMs, expectedMs), (totals.UnobservedMs, totals.UnavailableMs));
    }

    [Theory]
    [InlineData("https://shop.example/", "timed out", 0, true, 0)]
    [InlineData("https://shop.example/", "timed out", 0, false, 60_000)]
    [InlineData("https://shop.example/", "timed out", 1, true, 70_000)]
    [InlineData("http://127.0.0.1/", "timed out", 0, true, 60_000)]
    public void A_failure_is_excused_only_if_it_fits_a_confirmed_isolation(
        string url, string reason, int laterFailures, bool isConfirmed, long expectedMs)
    {
        var scenario = new ChecksScenario($"shop {{ http = \"{url}\", retries = 0 }}", "seed").ProbeSuccessfully(2);
        var fromMs = scenario.Now.WallMs;
        scenario.SetCondition(new SeedCondition { IsolatedSinceMs = fromMs });
        for (var i = 0; i < 6; i++)
        {
            scenario.Probe(_ => reason);
        }

        Assert.Equal(AvailabilityDown, scenario.State);
        scenario.SetCondition(SeedCondition.Normal).Fail(laterFailures).ProbeSuccessfully();
        if (isConfirmed)
        {
            scenario.Engine.Apply(new SeedIsolationConfirmed(fromMs, fromMs + 60_000));
        }

        Assert.Equal(expectedMs, GetTotals(scenario.Advance()).UnavailableMs);
    }

    [Theory]
    [InlineData("+xxxx+", "+xxxx+", 40_000)]
    [InlineData("+xxxxx++", "++xxxxx+", 40_000)]
    [InlineData("+xxxx+xxxx+", "+xxxx+xxxx+", 80_000)]
    [InlineData("+xxxx", "+xxxx", 40_000)]
    [InlineData("+xxx+", "+xxx+", 0)]
    [InlineData("+xxxx+", "++++++", 0)]
    [InlineData("xxxxx+", "xxxxx+", 0)]
    public void An_outage_that_ended_unobserved_counts_if_a_quorum_had_just_reached_the_target(string a, string b, long expectedMs)
    {
        var scenario = new ChecksScenario(Shop, "a", "b").ProbeSuccessfully(2);
        var lastHeardMs = scenario.Now.WallMs;
        scenario.Advance(1_000).SetNodeState("a", AvailabilityDown).SetNodeState("b", AvailabilityDown);
        scenario.Advance(((a.Length + 1) * 10_000) - 1_000);

        foreach (var (node, probes) in new[] { ("a", a), ("b", b), ("a", a + "+") })
        {
            var runs = new ProbeRunTracker();
            var report = new CheckResults();
            foreach (var (index, probe) in $"+{probes}+".Index())
            {
                var outcome = probe == '+' ? CheckOutcome.Passed : CheckOutcome.Failed;
                report = ChecksScenario.CreateReport(
                    $"id-{node}", scenario.Shop.Check.Task, lastHeardMs + (index * 10_000), outcome, "refused", 1, 0);
                runs.Record(report.Results[0], maxGapMs: 10_000);
            }

            scenario.SetNodeState(node, AvailabilityUp).Engine.Apply(report, scenario.Now);
        }

        Assert.All(scenario.Shop.LocationStates, location => Assert.Empty(location.ToProto().Last.EndedRuns));
        Assert.Equal(expectedMs, GetTotals(scenario.Advance().Restart(Shop, 0)).UnavailableMs);
    }

    [Theory]
    [InlineData("other.example", CheckOutcome.Passed, "", true)]
    [InlineData("other.example", CheckOutcome.Failed, "HTTP 502", true)]
    [InlineData("other.example", CheckOutcome.Failed, "timed out", false)]
    [InlineData("localhost", CheckOutcome.Passed, "", false)]
    public void A_probe_that_reaches_another_host_during_an_isolation_is_reported(
        string otherHost, CheckOutcome outcome, string reason, bool expected)
    {
        var checks = $"shop {{ tcp = \"shop.example:80\", retries = 0 }}, other {{ http = \"http://{otherHost}/\", every = 5m }}";
        var scenario = new ChecksScenario(checks, "seed").ProbeSuccessfully(2);
        scenario.SetCondition(new SeedCondition { IsolatedSinceMs = scenario.Now.WallMs }).Fail(2);
        Assert.Equal(SeedCondition.IsolationReason, scenario.Shop.ToStatusChange(scenario.Now.WallMs).SeedImpairment);

        var task = scenario.Engine.Checks["other"].Check.Task;
        scenario.Engine.Apply(ChecksScenario.CreateReport("id-seed", task, scenario.Now.WallMs, outcome, reason, 1, 0), scenario.Now);

        Assert.Equal(expected, scenario.RemoteContacts.IdleMs is not null);
    }

    [Fact]
    public void Nodes_and_checks_that_fail_while_the_seed_may_be_cut_off_share_one_notification()
    {
        var alerts = AlertScenario.WithOpsRoute("rules.n { state = down }, rules.c { service = down }, grouping.by = [rule, node]\n")
            .AddNodes("a", "b");
        var down = new NodeStatus { State = AvailabilityDown, SinceMs = alerts.Now.WallMs };
        var check = new ChecksScenario(Shop, "seed").Shop.ToStatusChange(alerts.Now.WallMs);

        alerts.Apply(check with { Status = down, SeedImpairment = SeedCondition.IsolationReason });
        foreach (var node in alerts.Evaluator.Subjects.Where(subject => !subject.IsCheck).ToList())
        {
            alerts.Apply(new NodeStatusChanged(node.Id, null, down) { SeedImpairment = SeedCondition.IsolationReason });
        }

        var notification = Assert.Single(alerts.Advance(10).Notifications);
        Assert.Contains($"{SeedCondition.IsolationReason}: 3 alerts", notification.Title, StringComparison.Ordinal);
    }

    [Fact]
    public void The_alert_of_a_check_starts_with_its_outage()
    {
        var checks = new ChecksScenario(Shop, "zebra").ProbeSuccessfully(2).Fail(4);
        var outage = Assert.Single(checks.Shop.History.GetOutages(3_600_000, checks.Now.WallMs));
        var status = checks.Shop.ToStatusChange(checks.Now.WallMs);
        Assert.Equal(outage.FromMs, status.FailingSinceMs);

        var alerts = AlertScenario.WithOpsRoute("rules.x { service = down }\n");
        var failingSinceMs = alerts.Now.WallMs - 30_000;
        var down = new NodeStatus { State = AvailabilityDown, SinceMs = alerts.Now.WallMs };
        alerts.Apply(status with { Status = down, FailingSinceMs = failingSinceMs });

        Assert.Equal(failingSinceMs, alerts.Advance(10).GetAlert("a1").SinceMs);
    }

    [Fact]
    public void A_correction_is_listed_once_and_its_reason_is_redacted_for_a_scope()
    {
        var scenario = new ChecksScenario(Shop, "zebra").ProbeSuccessfully(2).Fail(2)
            .Restart(Shop, 0).SetNodeState("zebra", AvailabilityUp).Fail(4);
        var query = new EventsQuery { FromMs = scenario.Now.WallMs, ToMs = long.MaxValue, IncludeCorrections = true };
        var transitions = scenario.Shop.History.Transitions;
        var events = new EventsResponse { Checks = { transitions } }.AddCorrections(query, CorrectionEvents.Find(query, transitions, true));
        var log = new EventLog();

        var line = Assert.Single(log.Append(events), l => l.Correction is not null);
        var scoped = new ResponseFilter(new ScopeMatcher(new ResolvedScope { Checks = { "shop" } })).Filter(events);

        Assert.Equal(("shop", "corrected", "reclassified as down for 50s: timed out (from zebra)"), (line.Name, line.ToLabel, line.Reason));
        Assert.Empty(log.Append(events));
        Assert.Equal("timed out", Assert.Single(scoped.Corrections).Correction.Reason);
        Assert.DoesNotContain("zebra", scoped.ToString(), StringComparison.Ordinal);
        Assert.Empty(new ResponseFilter(new ScopeMatcher(new ResolvedScope())).Filter(events).Corrections);
    }

    private static UptimeTotals GetTotals(ChecksScenario scenario) => scenario.Shop.History.GetTotals(24 * HourMs, scenario.Now.WallMs);
}
