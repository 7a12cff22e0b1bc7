using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Fleet.Projection;

namespace ClusterMonitor.Seed.Tests.Fleet.Projection;

/// <summary>Uses the Akka.NET test scheduler, so timers fire only when a test advances it.</summary>
public sealed class FleetProjectionTests : AkkaTestKit
{
    private const ulong Incarnation = 99;

    private static readonly SeedIdentity Identity = new("seed-1", "127.0.0.1:4053", "1.2.3", 5, Incarnation);

    private readonly TestProbe _membership;
    private readonly SeedProblemRegistry _problems = TestProblems.Create();
    private readonly IActorRef _fleet;

    public FleetProjectionTests()
        : base(TestConfigs.TestSchedulerConfig)
    {
        _membership = CreateTestProbe();
        ICanTell membership = _membership.Ref;
        _fleet = Sys.ActorOf(Props.Create(() => new FleetProjection(Identity, membership, TimeProvider.System, null, _problems)));
    }

    private static NodeStatusChanged CreateStatusChange(string id) =>
        new(id, new NodeIdentity { Name = "name-" + id }, new NodeStatus { State = AvailabilityUp });

    private FleetFrame Pull(int maxWaitMs = 0)
    {
        _fleet.Tell(new FleetPull { MaxWaitMs = maxWaitMs }, TestActor);
        return ExpectMsg<FleetFrame>();
    }

    /// <summary>Starts a long poll for changes after the current version.</summary>
    private void PullNext(int maxWaitMs)
    {
        var current = Pull();
        _fleet.Tell(new FleetPull { SeedIncarnation = Incarnation, KnownVersion = current.Version, MaxWaitMs = maxWaitMs }, TestActor);
    }

    /// <summary>Waits until the projection has processed all earlier messages, and fails if it sent a frame in the meantime.</summary>
    private void AssertNoFrameSent()
    {
        _fleet.Tell(new GetConnectedPeers(), TestActor);
        ExpectMsg<ConnectedPeers>();
    }

    private void Advance(int ms) => ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(ms));

    [Fact]
    public void The_status_is_sent_only_on_request_and_after_it_changes()
    {
        _fleet.Tell(CreateStatusChange("a"), TestActor);
        Assert.Null(Pull().Status);
        var client = new FleetState { IncludesStatus = true };
        Assert.Equal("1 node is up", Update()?.Text);

        _fleet.Tell(new OpenAlerts([], []), TestActor);
        Assert.Equal("1 node is healthy", Update()?.Text);

        _fleet.Tell(new CheckStates([]), TestActor);
        _fleet.Tell(new NodeStatusChanged("a", null, new NodeStatus { State = AvailabilityUp, ClockSkewMs = 9 }), TestActor);
        Assert.Null(Update());
        Assert.NotNull(client.Status);

        _fleet.Tell(new CheckStates([new CheckState("shop", AvailabilityDown, 1, "refused", "", IsDevice: false)]), TestActor);
        Assert.Equal(("check shop is down", 1), (Update()?.Text, client.ChecksDown));

        StatusSummary? Update()
        {
            _fleet.Tell(client.CreatePullRequest(), TestActor);
            var frame = ExpectMsg<FleetFrame>();
            client.Apply(frame);
            return frame.Status;
        }
    }

    [Fact]
    public void First_pull_immediately_returns_a_full_frame_with_seed_info()
    {
        _fleet.Tell(CreateStatusChange("b"), TestActor);
        var frame = Pull(60_000);
        Assert.True(frame.Full);
        Assert.Single(frame.Nodes);
        Assert.Equal("seed-1", frame.Seed.Name);
        Assert.Equal(1, frame.Seed.AgentsConnected);
        Assert.Equal(Incarnation, frame.SeedIncarnation);
    }

    [Fact]
    public void Batches_a_burst_of_samples_into_one_frame_for_a_large_fleet()
    {
        foreach (var n in Enumerable.Range(0, 1_500).ToList())
        {
            _fleet.Tell(CreateStatusChange($"n{n}"), TestActor);
        }

        var pull = new FleetPull
        {
            SeedIncarnation = Incarnation,
            KnownVersion = Pull().Version,
            MaxWaitMs = 1_000,
            Parts = true,
            Viewport = new FleetViewport { NodeIds = { "n1", "n2" } },
        };
        _fleet.Tell(NodeSampledFactory.FromSummary("n1", new NodeSummary { TimeMs = 1_000 }), TestActor);
        _fleet.Tell(pull, TestActor);
        AssertNoFrameSent();
        Advance(59);
        _fleet.Tell(NodeSampledFactory.FromSummary("n2", new NodeSummary { TimeMs = 1_000 }), TestActor);
        AssertNoFrameSent();
        Advance(1);
        Assert.Equal(["n1", "n2"], ExpectMsg<FleetFrame>().Nodes.Select(n => n.NodeId));
    }

    [Fact]
    public void Up_to_date_pull_waits_for_the_next_change()
    {
        _fleet.Tell(CreateStatusChange("b"), TestActor);
        PullNext(60_000);
        AssertNoFrameSent();
        Advance(5_000);
        AssertNoFrameSent();

        _fleet.Tell(NodeSampledFactory.FromSummary("b", new NodeSummary { TimeMs = 1_000 }), TestActor);
        AssertNoFrameSent();
        Advance(15);
        var frame = ExpectMsg<FleetFrame>();
        Assert.False(frame.Full);
        Assert.NotNull(Assert.Single(frame.Nodes).Summary);
    }

    [Fact]
    public void Batches_a_burst_of_status_changes_into_one_frame()
    {
        PullNext(60_000);
        for (var i = 0; i < 20; i++)
        {
            _fleet.Tell(CreateStatusChange("n" + i), TestActor);
        }

        AssertNoFrameSent();
        Advance(15);
        Assert.Equal(20, ExpectMsg<FleetFrame>().Nodes.Count);
    }

    [Fact]
    public void Returns_an_empty_frame_when_the_pull_times_out()
    {
        PullNext(50);
        AssertNoFrameSent();
        Advance(50);
        Assert.Empty(ExpectMsg<FleetFrame>().Nodes);
    }

    [Fact]
    public void Returns_a_full_frame_when_the_pull_has_another_seed_incarnation()
    {
        _fleet.Tell(CreateStatusChange("b"), TestActor);
        _fleet.Tell(new FleetPull { SeedIncarnation = 1, KnownVersion = 2, MaxWaitMs = 60_000 }, TestActor);
        Assert.True(ExpectMsg<FleetFrame>().Full);
    }

    [Fact]
    public void The_status_is_critical_while_monitoring_is_interrupted()
    {
        var cache = new StatusCache(new FleetTable(), "1", int.MaxValue);
        var normal = cache.Get(scope: null, nowMs: 0);

        cache.IsMonitoringInterrupted = true;
        var interrupted = cache.Get(scope: null, nowMs: 0);
        cache.IsMonitoringInterrupted = false;

        Assert.Equal(("monitoring is not running", Severity.Critical), (interrupted.Text, interrupted.Severity));
        Assert.NotEqual(normal.Version, interrupted.Version);
        Assert.Equal(normal, cache.Get(scope: null, nowMs: 0));
    }

    [Fact]
    public void Includes_a_warning_in_frames_until_it_is_cleared()
    {
        _problems.Set(SeedProblemKind.Notice, "disk", "the disk is full");
        Assert.Equal("the disk is full", Pull().Seed.Warning);
        _problems.Set(SeedProblemKind.Notice, "disk", "");
        Assert.Equal("", Pull().Seed.Warning);
    }

    [Fact]
    public void Requests_the_full_state_again_after_a_failure()
    {
        _fleet.Tell(CreateStatusChange(null!), TestActor);
        _membership.ExpectMsg<RepublishState>();
    }
}
