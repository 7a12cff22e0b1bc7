using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Checks;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

/// <summary>Tests the checks actor against a real journal, including recovery after a restart.</summary>
public sealed class ChecksActorTests : DataFolderTestBase
{
    public ChecksActorTests() => WriteChecksFile("shop = \"https://shop.example/\"");

    [Fact]
    public void Assigns_checks_to_agents_and_recovers_an_outage_after_a_restart()
    {
        using (var harness = new ActorHarness(Folder.Path))
        {
            harness.ReportFromAllLocations(CheckOutcome.Passed, "", 1);
            harness.WaitForState(AvailabilityUp);
            harness.ReportFromAllLocations(CheckOutcome.Failed, "connect timed out", 2);
            Assert.StartsWith("connect timed out (from a, b", harness.WaitForState(AvailabilityDown).Reason, StringComparison.Ordinal);
            harness.AwaitAssert(() =>
            {
                var outage = Assert.Single(harness.Ask<ChecksFrame>(new ChecksPull { Check = "shop" }).Checks[0].Outages);
                Assert.InRange(outage.ToMs - outage.FromMs, 100, long.MaxValue);
            }, ActorHarness.WaitTimeout);

            Assert.Equal(
                [AvailabilityUp, AvailabilityDown],
                harness.Ask<EventsResponse>(new EventsQuery { ToMs = long.MaxValue }).Checks.Select(e => e.To).TakeLast(2));
            Assert.Equal(QueryRefusal.UnknownNode, harness.Ask<QueryRefused>(new EventsQuery { Node = "shoe", ToMs = 1 }).Reason);

            // The response is sent only after the event is persisted, so all earlier events are persisted as well.
            harness.Ask<CommandSucceeded>(new SetMaintenance { Node = "shop" });
        }

        // The first instance stopped without a shutdown message.
        using var restarted = new ActorHarness(Folder.Path);
        var recovered = restarted.Ask<ChecksFrame>(new ChecksPull { Check = "shop" }).Checks[0];
        Assert.Equal(AvailabilityUnknown, recovered.Status.State);
        Assert.StartsWith("connect timed out (from a, b", Assert.Single(recovered.Outages).Reason, StringComparison.Ordinal);
        restarted.ReportFromAllLocations(CheckOutcome.Failed, "connect timed out", 9);
        restarted.WaitForState(AvailabilityDown);
    }

    [Fact]
    public void Keeps_the_previous_checks_and_reports_an_error_when_the_file_is_invalid()
    {
        using var harness = new ActorHarness(Folder.Path);
        harness.ReportFromAllLocations(CheckOutcome.Passed, "", 1);
        harness.WaitForState(AvailabilityUp);
        WriteChecksFile("shop = \"ftp://shop.example/\"\n");
        harness.Config.Reload();
        harness.AwaitAssert(() =>
        {
            var frame = harness.Ask<ChecksFrame>(new ChecksPull());
            Assert.Contains("checks.conf:1:8", frame.Problem, StringComparison.Ordinal);
            Assert.Equal("https://shop.example/", Assert.Single(frame.Checks).Target);
        }, TimeSpan.FromSeconds(20));
    }

    [Fact]
    public void A_dashboard_loads_a_list_that_exceeds_the_frame_size()
    {
        // Multibyte characters keep the file below its limit of 4 Mi characters.
        var label = new string('€', 16_000);
        WriteChecksFile(string.Concat(Enumerable.Range(0, 100).Select(i => $"c{i} {{ ping = a.example, labels.a = \"{label}\" }}\n")));
        using var harness = new ActorHarness(Folder.Path);
        var list = new ClusterMonitor.Tui.Views.Checks.CheckRowList();

        var first = harness.Ask<ChecksFrame>(list.CreateRequest(0));
        list.ApplyFrame(first);
        Assert.InRange(list.Rows.Count, 1, 99);
        Assert.Empty(list.ConfigError);

        list.ApplyFrame(harness.Ask<ChecksFrame>(list.CreateRequest(0)));
        Assert.Equal(100, list.Rows.Count);
        Assert.Equal(new ChecksPull { SeedIncarnation = first.SeedIncarnation, KnownVersion = first.Version }, list.CreateRequest(0));
    }

    [Fact]
    public void Reports_disabled_checks_as_paused()
    {
        WriteChecksFile("shop = \"https://shop.example/\"\ndb { tcp = \"db:1\", enabled = off, labels { team = ops, bad = [1] } }");
        var file = new ChecksFile(Path.Combine(Folder.Path, "checks.conf"), _ => null, StaticConfigSource.Empty).Read();
        Assert.Equal("shop", Assert.Single(file.Enabled).Name);
        Assert.Equal("db", Assert.Single(file.PausedNames));
        Assert.Equal(new PausedCheck { Name = "db", Labels = { ["team"] = "ops" } }, Assert.Single(file.Paused));
    }

    [Fact]
    public void Runs_a_check_on_demand_and_reports_expected_off_during_maintenance()
    {
        using var harness = new ActorHarness(Folder.Path);
        harness.ReportFromAllLocations(CheckOutcome.Passed, "", 1);
        harness.WaitForState(AvailabilityUp);

        harness.Checks.Tell(new TestCheck { Check = "shop" }, harness.TestActor);
        var testPlan = harness.Nodes.FishForMessage<CheckAssignmentsChanged>(
            p => p.Assignments.Count == 3 && p.Assignments.Values.All(a => a.Tasks.Any(t => t.Once)), ActorHarness.WaitTimeout);
        foreach (var (id, assigned) in testPlan.Assignments)
        {
            harness.ReportResult(id, assigned.Tasks.Single(t => t.Once), CheckOutcome.Passed, "", 1);
        }

        var testResult = harness.FishForMessage<CheckTestResult>(_ => true, ActorHarness.WaitTimeout);
        Assert.Equal(["a", "b", "c"], testResult.Locations.Select(p => p.Node));
        Assert.All(testResult.Locations, p => Assert.Equal(7_000, p.Last.Phases.ConnectUs));

        Assert.Contains(
            "is in maintenance",
            harness.Ask<CommandSucceeded>(new SetMaintenance { Node = "shop", ForMs = 60_000 }).Text,
            StringComparison.Ordinal);
        harness.ReportFromAllLocations(CheckOutcome.Failed, "refused", 2);
        harness.WaitForState(AvailabilityExpectedOff);
        Assert.Equal(QueryRefusal.UnknownNode, harness.Ask<QueryRefused>(new TestCheck { Check = "shoe" }).Reason);
    }

    [Fact]
    public void Returns_the_state_periods_of_the_requested_checks()
    {
        using var harness = new ActorHarness(Folder.Path);
        harness.ReportFromAllLocations(CheckOutcome.Failed, "refused", 2);
        harness.WaitForState(AvailabilityDown);

        var timeline = Assert.Single(
            harness.Ask<CheckTimelines>(new CheckTimelinesQuery { Checks = { "shop", "shoe" }, ToMs = long.MaxValue }).Checks);
        Assert.Equal(("shop", AvailabilityDown), (timeline.Check, timeline.Periods[^1].State));
        Assert.Contains("refused", timeline.Periods[^1].Reason, StringComparison.Ordinal);
        Assert.Contains(
            "at most 100",
            harness.Ask<QueryRefused>(new CheckTimelinesQuery { Checks = { Enumerable.Repeat("shop", 101) } }).Text,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Checks_are_observed_until_the_seed_stops()
    {
        long stoppingMs;
        using (var harness = new ActorHarness(Folder.Path, livenessIntervalMs: int.MaxValue))
        {
            harness.ReportFromAllLocations(CheckOutcome.Passed, "", 1);
            var upMs = harness.WaitForState(AvailabilityUp).SinceMs;
            harness.AwaitCondition(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > upMs, ActorHarness.WaitTimeout);
            stoppingMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            harness.Checks.Tell(new SeedStopping(), ActorRefs.NoSender);
            harness.Ask<CommandSucceeded>(new SetMaintenance { Node = "shop" });
        }

        using var restarted = new ActorHarness(Folder.Path);
        var gap = restarted.Ask<EventsResponse>(new EventsQuery { ToMs = long.MaxValue }).Checks.Last(e => e.To == AvailabilityUnknown);
        Assert.InRange(gap.TimeMs, stoppingMs, long.MaxValue);
    }

    private void WriteChecksFile(string text) => File.WriteAllText(Path.Combine(Folder.Path, "checks.conf"), text);

    /// <summary>Hosts one run of the checks actor with three agents.</summary>
    private sealed class ActorHarness : AkkaTestKit
    {
        public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);
        private long _probeTimeMs = 1_700_000_000_000;

        public ActorHarness(string folder, int livenessIntervalMs = 20)
            : base(TestJournal.CreateSetup(folder))
        {
            TestJournal.Prepare(Sys);
            (Nodes, Alerts) = (CreateTestProbe(), CreateTestProbe());
            var membership = CreateTestProbe();
            Config = new AlertingConfigService(
                Path.Combine(folder, "rules.conf"),
                Path.Combine(folder, "checks.conf"),
                NotificationTestData.CreateDependencies(),
                StaticConfigSource.Empty);
            Config.Poll();
            var dependencies = new ChecksDependencies(
                membership.Ref, Nodes.Ref, Alerts.Ref, ActorRefs.Nobody, Config, new ClockMonitor(TimeProvider.System))
            {
                Peers = null,
                Problems = TestProblems.Create(),
            };
            var settings = new ChecksSettings("seed", 9, "")
            {
                TickInterval = TimeSpan.FromMilliseconds(20),
                LivenessInterval = TimeSpan.FromMilliseconds(livenessIntervalMs),
            };
            Checks = Sys.ActorOf(Props.Create(() => new ChecksActor(settings, dependencies)), "checks");
            membership.FishForMessage<RepublishState>(_ => true, WaitTimeout);
            foreach (var name in new[] { "a", "b", "c" })
            {
                Checks.Tell(
                    new NodeStatusChanged(
                        "id-" + name,
                        new NodeIdentity { Name = name, Incarnation = 1, CheckKinds = { NodeAgent.Checks.ProbeDispatcher.SupportedKinds } },
                        new NodeStatus { State = AvailabilityUp }),
                    TestActor);
            }
        }

        public AlertingConfigService Config { get; }

        public TestProbe Nodes { get; }
        public TestProbe Alerts { get; }
        public IActorRef Checks { get; }

        /// <summary>Reports the same outcome and consecutive count from every location.</summary>
        public void ReportFromAllLocations(CheckOutcome outcome, string reason, int consecutiveCount)
        {
            _plan ??= Nodes.FishForMessage<CheckAssignmentsChanged>(p => p.Assignments.Count == 3, WaitTimeout);
            _probeTimeMs++;
            foreach (var (id, assigned) in _plan.Assignments)
            {
                ReportResult(id, Assert.Single(assigned.Tasks), outcome, reason, consecutiveCount);
            }
        }

        public void ReportResult(string id, CheckTask task, CheckOutcome outcome, string reason, int consecutiveCount) =>
            Checks.Tell(
                ChecksScenario.CreateReport(id, task, _probeTimeMs, outcome, reason, consecutiveCount, durationUs: 7_000), TestActor);

        public NodeStatus WaitForState(AvailabilityState state) =>
            Alerts.FishForMessage<CheckStatusChanged>(s => s.Status.State == state, WaitTimeout).Status;

        public T Ask<T>(object request)
        {
            Checks.Tell(request, TestActor);
            return FishForMessage<T>(_ => true, WaitTimeout);
        }

        private CheckAssignmentsChanged? _plan;
    }
}
