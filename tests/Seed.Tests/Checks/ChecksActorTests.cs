using ClusterMonitor.Seed.Checks;
using ClusterMonitor.Seed.Checks.Reading;

namespace ClusterMonitor.Seed.Tests.Checks;

/// <summary>
/// The actor of checks on a real journal: what it tells agents, alerts and dashboards, and what is still known after a restart.
/// </summary>
public sealed class ChecksActorTests : FolderTest
{
    public ChecksActorTests() => Write("shop = \"https://shop.example/\"");

    [Fact]
    public void Agents_are_told_what_to_look_at_and_the_outage_that_they_see_outlives_the_seed()
    {
        using (var life = new Life(Folder.Path))
        {
            life.See(CheckOutcome.Good, "", 1);
            life.Until(AvailabilityUp);
            life.See(CheckOutcome.Bad, "connect timed out", 2);
            Assert.StartsWith("connect timed out (from a, b", life.Until(AvailabilityDown).Reason, StringComparison.Ordinal);
            life.AwaitAssert(() =>
            {
                var outage = Assert.Single(life.Ask<ChecksFrame>(new ChecksPull { Check = "shop" }).Services[0].Outages);
                Assert.InRange(outage.ToMs - outage.FromMs, 100, long.MaxValue);
            }, Life.Patience);

            Assert.Equal(
                [AvailabilityUp, AvailabilityDown],
                life.Ask<EventsAnswer>(new EventsQuery { ToMs = long.MaxValue }).Services.Select(e => e.To).TakeLast(2));
            Assert.Equal(QueryRefusal.UnknownNode, life.Ask<QueryRefused>(new EventsQuery { Node = "shoe", ToMs = 1 }).Reason);

            // This is answered when it is written, which is after what came before it.
            life.Ask<OperatorDone>(new SetMaintenance { Node = "shop" });
        }

        // Nothing was said to the first life at its end.
        using var next = new Life(Folder.Path);
        var before = next.Ask<ChecksFrame>(new ChecksPull { Check = "shop" }).Services[0];
        Assert.Equal(AvailabilityUnknown, before.Standing.State);
        Assert.StartsWith("connect timed out (from a, b", Assert.Single(before.Outages).Reason, StringComparison.Ordinal);
        next.See(CheckOutcome.Bad, "connect timed out", 9);
        next.Until(AvailabilityDown);
    }

    [Fact]
    public void A_broken_file_changes_nothing_and_is_shown()
    {
        using var life = new Life(Folder.Path);
        life.See(CheckOutcome.Good, "", 1);
        life.Until(AvailabilityUp);
        Write("shop = \"ftp://shop.example/\"\n");
        life.AwaitAssert(() =>
        {
            var frame = life.Ask<ChecksFrame>(new ChecksPull());
            Assert.Contains("checks.conf:1:8", frame.Problem, StringComparison.Ordinal);
            Assert.Equal("https://shop.example/", Assert.Single(frame.Services).Target);
        }, TimeSpan.FromSeconds(20));
    }

    [Fact]
    public void A_file_that_is_being_written_is_waited_for()
    {
        var file = new ChecksFile(Path.Combine(Folder.Path, "checks.conf"), _ => null);
        Assert.Single(file.Changed()!);
        Write("");
        Assert.Null(file.Changed());
        Write("shop = \"https://shop.example/\"\nother = \"https://shop.example/other\"");
        Assert.Null(file.Changed());
        Assert.Equal(2, file.Changed()!.Count);
        Assert.Null(file.Changed());
    }

    [Fact]
    public void A_check_can_be_tried_and_a_service_rest()
    {
        using var life = new Life(Folder.Path);
        life.See(CheckOutcome.Good, "", 1);
        life.Until(AvailabilityUp);

        life.Checks.Tell(new TryCheck { Check = "shop" }, life.TestActor);
        var trial = life.Nodes.FishForMessage<ChecksPlanned>(
            p => p.Of.Count == 3 && p.Of.Values.All(a => a.Tasks.Any(t => t.Once)), Life.Patience);
        foreach (var (id, assigned) in trial.Of)
        {
            life.Tell(id, assigned.Tasks.Single(t => t.Once), CheckOutcome.Good, "", 1);
        }

        var tried = life.FishForMessage<CheckTried>(_ => true, Life.Patience);
        Assert.Equal(["a", "b", "c"], tried.Places.Select(p => p.Node));
        Assert.All(tried.Places, p => Assert.Equal(7_000, p.Last.Phases.ConnectUs));

        Assert.Contains(
            "expected off", life.Ask<OperatorDone>(new SetMaintenance { Node = "shop", ForMs = 60_000 }).Text, StringComparison.Ordinal);
        life.See(CheckOutcome.Bad, "refused", 2);
        life.Until(AvailabilityExpectedOff);
        Assert.Equal(QueryRefusal.UnknownNode, life.Ask<QueryRefused>(new TryCheck { Check = "shoe" }).Reason);
    }

    private void Write(string text) => File.WriteAllText(Path.Combine(Folder.Path, "checks.conf"), text);

    /// <summary>A seed's life with three agents.</summary>
    private sealed class Life : TestKit
    {
        public static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
        private long _look = 1_700_000_000_000;

        public Life(string folder)
            : base(TestJournal.Setup(folder))
        {
            (Nodes, Alerts) = (CreateTestProbe(), CreateTestProbe());
            var membership = CreateTestProbe();
            var file = new ChecksFile(Path.Combine(folder, "checks.conf"), _ => null);
            var world = new ChecksDependencies(membership.Ref, Nodes.Ref, Alerts.Ref, ActorRefs.Nobody, file, TimeProvider.System);
            var settings = new ChecksSettings("seed", 9, "")
            {
                TickEvery = TimeSpan.FromMilliseconds(20),
                ReadEvery = TimeSpan.FromMilliseconds(50),
                WatchedEvery = TimeSpan.FromMilliseconds(20),
            };
            Checks = Sys.ActorOf(Props.Create(() => new ChecksActor(settings, world)), "checks");
            membership.FishForMessage<RepublishState>(_ => true, Patience);
            foreach (var name in new[] { "a", "b", "c" })
            {
                Checks.Tell(
                    new NodeStatusChanged(
                        "id-" + name, new NodeIdentity { Name = name, Incarnation = 1 }, new NodeStanding { State = AvailabilityUp }),
                    TestActor);
            }
        }

        public TestProbe Nodes { get; }
        public TestProbe Alerts { get; }
        public IActorRef Checks { get; }

        /// <summary>All places have looked, this often in a row with this result.</summary>
        public void See(CheckOutcome outcome, string reason, int inARow)
        {
            _planned ??= Nodes.FishForMessage<ChecksPlanned>(p => p.Of.Count == 3, Patience);
            _look++;
            foreach (var (id, assigned) in _planned.Of)
            {
                Tell(id, Assert.Single(assigned.Tasks), outcome, reason, inARow);
            }
        }

        public void Tell(string id, CheckTask task, CheckOutcome outcome, string reason, int inARow) =>
            Checks.Tell(ChecksScenario.Seen(id, task, _look, outcome, reason, inARow, tookUs: 7_000), TestActor);

        public NodeStanding Until(AvailabilityState state) =>
            Alerts.FishForMessage<ServiceStatusChanged>(s => s.Standing.State == state, Patience).Standing;

        public T Ask<T>(object request)
        {
            Checks.Tell(request, TestActor);
            return FishForMessage<T>(_ => true, Patience);
        }

        private ChecksPlanned? _planned;
    }
}
