using ClusterMonitor.Seed.Alerting.Checks.Quorum;
using ClusterMonitor.Seed.Alerting.Reports;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class ChecksEngineTests
{
    private const string ShopConfig = "shop { http = \"https://shop.example/\" }";

    [Fact]
    public void Check_stays_up_when_only_one_location_fails()
    {
        var scenario = new ChecksScenario(
            "shop { http = \"https://shop.example/\", locations = 5 }", "tokyo", "paris", "oslo", "rome", "lima")
            .ProbeSuccessfully();
        Assert.Equal((AvailabilityUp, "OK from 5 locations"), (scenario.State, scenario.Shop.Reason));

        scenario.Probe(FailInTokyo).Probe(FailInTokyo).Probe(FailInTokyo);
        Assert.Equal(
            (AvailabilityUp, "unreachable from tokyo: connect timed out; OK from 4 others"), (scenario.State, scenario.Shop.Reason));
        Assert.Equal(LocationResult.Failed, scenario.Shop.LocationStates.Single(v => v.Location.Name == "tokyo").Status);
        Assert.DoesNotContain(scenario.Events, e => e is StateChanged { To: AvailabilityDown });

        static string? FailInTokyo(string location) => location == "tokyo" ? "connect timed out" : null;
    }

    [Fact]
    public void A_recovery_does_not_quote_the_failure_of_another_location()
    {
        var scenario = new ChecksScenario(ShopConfig, "tokyo", "paris", "oslo").Fail(3);
        scenario.Probe(location => location == "tokyo" ? "status 500" : null);

        var recovery = scenario.Shop.History.Transitions[^1];
        Assert.Equal((AvailabilityUp, "OK from 2 locations"), (recovery.To, recovery.Reason));

        scenario.Probe(location => location == "tokyo" ? "status 500" : null);
        Assert.EndsWith(" from tokyo: status 500; OK from 2 others", scenario.Shop.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Check_goes_down_when_a_quorum_of_locations_fails_twice_in_a_row()
    {
        var scenario = new ChecksScenario(ShopConfig, "tokyo", "paris", "oslo").ProbeSuccessfully(3);
        scenario.Probe(FailExceptInOslo);
        Assert.Equal(AvailabilityUp, scenario.State);
        scenario.Probe(FailExceptInOslo);
        Assert.Equal((AvailabilityDown, "status 500 (from paris, tokyo)"), (scenario.State, scenario.Shop.Reason));

        scenario.ProbeSuccessfully();
        Assert.Equal(AvailabilityUp, scenario.State);
        var outage = Assert.Single(scenario.Shop.History.GetOutages(3_600_000, scenario.Now.WallMs));
        Assert.Equal(20_000, outage.ToMs - outage.FromMs);
        Assert.Equal("status 500 (from paris, tokyo)", outage.Reason);

        static string? FailExceptInOslo(string location) => location == "oslo" ? null : "status 500";
    }

    [Fact]
    public void Check_explains_that_its_agents_are_full()
    {
        var otherChecks = string.Concat(Enumerable.Range(0, 2_000).Select(i => $"a{i} = a.example\n"));
        var scenario = new ChecksScenario(otherChecks + ShopConfig, "tokyo");
        Assert.Empty(scenario.Locations);
        Assert.Contains("limit of 2000 checks or 3 MiB of check settings; add agents", scenario.Shop.Reason, StringComparison.Ordinal);

        Assert.Equal(["oslo"], scenario.LoadChecks(otherChecks.Replace("= a.example", "{ ping = a.example, from = tokyo }") + ShopConfig)
            .SetNodeState("oslo", AvailabilityUp).Locations);
    }

    [Fact]
    public void Slow_responses_count_as_failures()
    {
        var scenario = new ChecksScenario("shop { http = \"https://shop.example/\", slower-than = 800ms }", "tokyo", "paris", "oslo")
            .ProbeSuccessfully();
        scenario.Probe(_ => null, durationMs: 1_200);
        Assert.Equal(AvailabilityUp, scenario.State);
        scenario.Probe(_ => null, durationMs: 1_200);
        Assert.Equal(
            (AvailabilityDown, "response time 1.2s exceeds the threshold of 800ms (from oslo, paris, tokyo)"),
            (scenario.State, scenario.Shop.Reason));
    }

    [Fact]
    public void Replaces_an_unreachable_agent_without_ending_the_outage()
    {
        var scenario = new ChecksScenario(ShopConfig, "a", "b", "c", "d").ProbeSuccessfully();
        var assigned = scenario.Locations.ToList();
        scenario.Probe(p => p == assigned[2] ? null : "refused").Probe(p => p == assigned[2] ? null : "refused");
        Assert.Equal(AvailabilityDown, scenario.State);

        scenario.SetNodeState(assigned[0], AvailabilityUnreachable);
        Assert.DoesNotContain(assigned[0], scenario.Locations);
        Assert.Equal(3, scenario.Locations.Count());
        Assert.Equal(AvailabilityDown, scenario.State);
        scenario.ProbeSuccessfully();
        Assert.Equal(AvailabilityUp, scenario.State);
    }

    [Fact]
    public void Skips_an_agent_that_is_not_permitted_to_run_the_check()
    {
        var scenario = new ChecksScenario(ShopConfig, "a", "b", "c", "d");
        var first = scenario.Locations.First();
        scenario.Probe(p => p == first ? "not allowed to probe this target" : null);
        Assert.DoesNotContain(first, scenario.Locations);
        Assert.Equal(3, scenario.Locations.Count());
        var info = scenario.Engine.GetCheckInfo(scenario.Shop, scenario.Now.WallMs, includeHistory: false);
        Assert.Equal("not allowed to probe this target", Assert.Single(info.Locations, p => p.Result == LocationResult.NotRun).Last.Reason);

        // If no agent is permitted to run the check, the refusal becomes the status reason.
        scenario.Probe(_ => "not allowed to probe this target").Probe(_ => "not allowed to probe this target");
        Assert.Equal(AvailabilityUnknown, scenario.State);
        Assert.Contains("not allowed to probe this target", scenario.Shop.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Keeps_the_check_assigned_to_an_agent_that_cannot_run_it_and_uses_its_next_result()
    {
        var scenario = new ChecksScenario(ShopConfig, "a").Probe(_ => "not allowed to ping");
        Assert.Equal(AvailabilityUnknown, scenario.State);
        var task = Assert.Single(scenario.Engine.Assigner.GetAssignments([])["id-a"].Tasks);
        Assert.Equal("a", Assert.Single(scenario.Engine.Assigner.GetLocations(scenario.Shop.Check)).Name);

        scenario.Engine.Apply(
            ChecksScenario.CreateReport("id-a", task, scenario.Now.WallMs + 1, CheckOutcome.Passed, "", 1, 50), scenario.Now);

        Assert.Equal(AvailabilityUp, scenario.Advance().ProbeSuccessfully().State);
    }

    [Fact]
    public void Warning_from_one_location_keeps_the_check_up_and_clears_only_on_success()
    {
        var scenario = new ChecksScenario("shop { http = \"https://shop.example/\", min-days-valid = 14 }", "a", "b");
        Assert.Null(scenario.Shop.Warning);
        var task = Assert.Single(scenario.ProbeSuccessfully().Engine.Assigner.GetAssignments([])["id-a"].Tasks);
        Assert.True(task.AllowWarnings);
        var report = ChecksScenario.CreateReport("id-a", task, scenario.Now.WallMs + 1, CheckOutcome.Passed, "", 2, 50);
        report.Results[0].Warning = new CheckWarning { Kind = CheckWarningKind.Certificate, Text = "expires soon" };

        scenario.Engine.Apply(report, scenario.Now);

        Assert.Equal((AvailabilityUp, "OK from 2 locations; expires soon"), (scenario.State, scenario.Shop.Reason));
        Assert.Equal(report.Results[0].Warning, scenario.Shop.Warning);
        Assert.True(scenario.Shop.HasWarning);
        Assert.Null(scenario.Probe(_ => "connection refused").Shop.Warning);
        Assert.Equal(new CheckWarning(), scenario.ProbeSuccessfully().Shop.Warning);
    }

    [Fact]
    public void Skips_agents_that_report_no_results()
    {
        var scenario = new ChecksScenario(ShopConfig, "a", "b", "c", "d");
        var before = scenario.Locations.ToHashSet();
        scenario.Advance(36_000);
        Assert.Single(scenario.Locations);
        Assert.DoesNotContain(scenario.Locations.Single(), before);
    }

    [Fact]
    public void Pauses_of_the_seed_are_subtracted_from_the_silence_of_a_location()
    {
        var scenario = new ChecksScenario("shop { tcp = \"shop.example:80\" }", "a").ProbeSuccessfully();
        var timeoutMs = scenario.Shop.Check.MaxResultAgeMs;

        scenario.Advance(timeoutMs / 2).Advance(2 * timeoutMs, hasPaused: true).Advance(timeoutMs / 2);
        Assert.Equal(AvailabilityUp, scenario.State);

        scenario.Advance(5_000, hasPaused: true).Advance(100);
        Assert.Equal(AvailabilityUnknown, scenario.State);
    }

    [Fact]
    public void Overdue_results_make_a_check_unknown_while_the_seed_is_behind_without_excluding_its_agents()
    {
        var scenario = new ChecksScenario(ShopConfig, "paris", "oslo").ProbeSuccessfully();

        scenario.SetCondition(new SeedCondition { BacklogMs = 5_000 }).Advance(scenario.Shop.Check.MaxResultAgeMs + 1);
        Assert.Equal((AvailabilityUnknown, "no data: the seed was overloaded"), (scenario.State, scenario.Shop.Reason));
        Assert.Equal(["oslo", "paris"], scenario.Locations);

        Assert.Equal(AvailabilityUp, scenario.SetCondition(SeedCondition.Normal).ProbeSuccessfully().State);
    }

    [Theory]
    [InlineData("shop { http = \"https://web-1.example/\" }")]
    [InlineData("shop { http = \"https://shop.test/\", runs-on = WEB-1 }")]
    public void Attributes_a_failure_to_the_host_node_when_that_node_is_down(string check)
    {
        var scenario = new ChecksScenario(check, "web-1", "paris", "oslo", "rome").ProbeSuccessfully();
        Assert.Equal("id-web-1", scenario.Shop.HostNode?.NodeId);
        scenario.SetNodeState("web-1", AvailabilityDown).Probe(_ => "no route").Probe(_ => "no route");
        Assert.Equal(AvailabilityDown, scenario.State);
        Assert.StartsWith("node web-1 is down; no route", scenario.Shop.Reason, StringComparison.Ordinal);

        // Check failures are expected while the host node is expected-off.
        scenario.SetNodeState("web-1", AvailabilityExpectedOff, scenario.Now.WallMs + 60_000);
        Assert.Equal(AvailabilityExpectedOff, scenario.State);
    }

    [Fact]
    public void Does_not_infer_a_host_node_from_an_address_shared_by_several_nodes()
    {
        var scenario = new ChecksScenario("shop = \"http://127.0.0.1/\"").SetNodeState("a", AvailabilityUp, host: "127.0.0.1");
        Assert.Equal("id-a", scenario.Shop.HostNode?.NodeId);
        Assert.Null(scenario.SetNodeState("b", AvailabilityUp, host: "127.0.0.1").Shop.HostNode);
    }

    [Fact]
    public void Failing_check_is_expected_off_until_maintenance_ends()
    {
        var scenario = new ChecksScenario(ShopConfig, "a", "b", "c").ProbeSuccessfully();
        scenario.Engine.ApplyMaintenance(
            scenario.Shop, new SetMaintenance { ForMs = 60_000, Reason = "database upgrade", User = "anna" }, scenario.Now);
        Assert.Equal(AvailabilityUp, scenario.State);
        scenario.Probe(_ => "refused").Probe(_ => "refused");
        Assert.Equal(
            (AvailabilityExpectedOff, "maintenance (database upgrade); refused (from a, b, c)"), (scenario.State, scenario.Shop.Reason));
        scenario.Probe(_ => "refused").Probe(_ => "refused").Probe(_ => "refused").Probe(_ => "refused");
        Assert.Equal(AvailabilityDown, scenario.State);
    }

    [Fact]
    public void Changing_the_target_resets_results_and_removing_the_check_marks_it_as_left()
    {
        var scenario = new ChecksScenario(ShopConfig, "a", "b", "c").ProbeSuccessfully();
        scenario.LoadChecks("shop = \"https://new.example/\"");
        Assert.All(scenario.Shop.LocationStates, v => Assert.Equal(LocationResult.None, v.Status));
        Assert.Equal(AvailabilityUp, scenario.State);
        var knownVersion = scenario.Engine.Version;
        scenario.LoadChecks("other = \"https://new.example/\"");
        Assert.Equal(AvailabilityLeft, scenario.ChecksState.Checks["shop"].State);
        var frame = scenario.Engine.CreateFrame(knownVersion, 0);
        Assert.Equal((true, "other"), (frame.Full, Assert.Single(frame.Checks).Name));
        Assert.Equal(
            (false, 0), (scenario.Engine.CreateFrame(frame.Version, 0).Full, scenario.Engine.CreateFrame(frame.Version, 0).Checks.Count));
    }

    [Fact]
    public void Paused_check_is_reported_as_paused_until_it_is_deleted()
    {
        var scenario = new ChecksScenario(ShopConfig, "a", "b", "c").ProbeSuccessfully();
        var transitions = scenario.ChecksState.Checks["shop"].Transitions.Count;
        scenario.LoadChecks("", "shop").LoadChecks("", "shop");
        Assert.Equal("check \"shop\" is paused", GetStatusPageWarning("shop"));

        scenario.LoadChecks("").LoadChecks("");
        Assert.Equal("check \"shop\" not found", GetStatusPageWarning());
        Assert.Equal(
            ["check paused", "check removed"], scenario.ChecksState.Checks["shop"].Transitions.Skip(transitions).Select(t => t.Reason));

        string GetStatusPageWarning(params string[] pausedNames)
        {
            var nowMs = scenario.Now.WallMs + 1;
            var timelines = scenario.ChecksState.GetTimelines(new StateTimelinesQuery(0, nowMs)).Timelines;
            var query = new ComponentsQuery { Components = { new ComponentSource { Check = "shop" } } };
            return ComponentUptimeCalculator.Calculate(query, [], timelines, pausedNames, nowMs).Unmatched[0];
        }
    }

    [Fact]
    public void Renamed_check_can_be_reported_as_one_status_page_component()
    {
        var scenario = new ChecksScenario(ShopConfig, "a", "b", "c").ProbeSuccessfully();
        scenario.LoadChecks(ShopConfig.Replace("shop {", "store {", StringComparison.Ordinal));
        Assert.Equal("check renamed to store", scenario.ChecksState.Checks["shop"].Transitions[^1].Reason);
        var query = new StateTimelinesQuery(0, scenario.Now.WallMs + 1);
        Assert.Equal(["shop", "store"], scenario.ChecksState.GetTimelines(query).Timelines.Select(l => l.Name));
        Assert.Equal(["store", "store"], scenario.ChecksState.GetTimelines(query with { UseHistoricalIdentity = true })
            .Timelines.Select(l => l.Name));
    }

    /// <summary>Also verifies that replaying the journal produces the same state.</summary>
    [Fact]
    public void Failures_from_a_single_location_never_cause_an_outage() => Prop.ForAll(
        Gen.Choose(0, 5).ArrayOf(40).ToArbitrary(),
        steps =>
        {
            var scenario = new ChecksScenario(ShopConfig, "a", "b", "c", "d").ProbeSuccessfully();
            foreach (var step in steps)
            {
                // Only agent "a" reports failures, while agent "b" disconnects and reconnects.
                _ = step switch
                {
                    0 or 1 or 2 => scenario.Probe(p => p == "a" ? "timed out" : null),
                    3 => scenario.SetNodeState("b", AvailabilityDown),
                    4 => scenario.SetNodeState("b", AvailabilityUp),
                    _ => scenario.ProbeSuccessfully(),
                };
            }

            var replayed = new ChecksState();
            foreach (var e in scenario.Events)
            {
                replayed.Apply(e, scenario.Now);
            }

            return scenario.State == AvailabilityUp
                && !scenario.Events.OfType<StateChanged>().Any(c => c.To == AvailabilityDown)
                && replayed.ToSnapshot(scenario.Now).Equals(scenario.ChecksState.ToSnapshot(scenario.Now));
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(100));
}
