using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Tests.Fleet;

/// <summary>The projection's time passes when the tests say so.</summary>
public sealed class FleetProjectionTests : TestKit
{
    private const ulong Incarnation = 99;

    private static readonly SeedIdentity Facts = new("seed-1", "127.0.0.1:4053", "1.2.3", 5, Incarnation);

    private readonly TestProbe _membership;
    private readonly IActorRef _fleet;

    public FleetProjectionTests()
        : base(TestConfigs.TestSchedulerConfig)
    {
        _membership = CreateTestProbe();
        ICanTell membership = _membership.Ref;
        _fleet = Sys.ActorOf(Props.Create(() => new FleetProjection(Facts, membership, TimeProvider.System, null)));
    }

    private static NodeStatusChanged Standing(string id) =>
        new(id, new NodeIdentity { Name = "name-" + id }, new NodeStanding { State = AvailabilityUp });

    private FleetFrame Pull(int maxWaitMs = 0)
    {
        _fleet.Tell(new FleetPull { MaxWaitMs = maxWaitMs }, TestActor);
        return ExpectMsg<FleetFrame>();
    }

    /// <summary>Asks for what is newer than all there is.</summary>
    private void PullNext(int maxWaitMs)
    {
        var known = Pull();
        _fleet.Tell(new FleetPull { SeedIncarnation = Incarnation, KnownVersion = known.Version, MaxWaitMs = maxWaitMs }, TestActor);
    }

    /// <summary>It has taken all it was told, and has said nothing since.</summary>
    private void Settle()
    {
        _fleet.Tell(new GetConnectedPeers(), TestActor);
        ExpectMsg<ConnectedPeers>();
    }

    private void Pass(int ms) => ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(ms));

    [Fact]
    public void The_first_pull_is_answered_at_once_with_all_and_the_seed()
    {
        _fleet.Tell(Standing("b"), TestActor);
        var frame = Pull(60_000);
        Assert.True(frame.Full);
        Assert.Single(frame.Nodes);
        Assert.Equal("seed-1", frame.Seed.Name);
        Assert.Equal(1, frame.Seed.AgentsConnected);
        Assert.Equal(Incarnation, frame.SeedIncarnation);
    }

    [Fact]
    public void A_viewer_of_a_large_fleet_gets_a_burst_of_samples_as_one_frame()
    {
        Enumerable.Range(0, 1_500).ToList().ForEach(n => _fleet.Tell(Standing($"n{n}"), TestActor));
        var pull = new FleetPull
        {
            SeedIncarnation = Incarnation,
            KnownVersion = Pull().Version,
            MaxWaitMs = 1_000,
            Parts = true,
            Sight = new FleetSight { NodeIds = { "n1", "n2" } },
        };
        _fleet.Tell(SampledNode.With("n1", new NodeVitals { TimeMs = 1_000 }), TestActor);
        _fleet.Tell(pull, TestActor);
        Settle();
        Pass(59);
        _fleet.Tell(SampledNode.With("n2", new NodeVitals { TimeMs = 1_000 }), TestActor);
        Settle();
        Pass(1);
        Assert.Equal(["n1", "n2"], ExpectMsg<FleetFrame>().Nodes.Select(n => n.NodeId));
    }

    [Fact]
    public void A_pull_of_who_knows_everything_waits_for_the_next_change()
    {
        _fleet.Tell(Standing("b"), TestActor);
        PullNext(60_000);
        Settle();
        Pass(5_000);
        Settle();

        _fleet.Tell(SampledNode.With("b", new NodeVitals { TimeMs = 1_000 }), TestActor);
        Settle();
        Pass(15);
        var frame = ExpectMsg<FleetFrame>();
        Assert.False(frame.Full);
        Assert.NotNull(Assert.Single(frame.Nodes).Vitals);
    }

    [Fact]
    public void Changes_of_one_burst_come_in_one_frame()
    {
        PullNext(60_000);
        for (var i = 0; i < 20; i++)
        {
            _fleet.Tell(Standing("n" + i), TestActor);
        }

        Settle();
        Pass(15);
        Assert.Equal(20, ExpectMsg<FleetFrame>().Nodes.Count);
    }

    [Fact]
    public void A_pull_that_waited_long_enough_gets_an_empty_frame()
    {
        PullNext(50);
        Settle();
        Pass(50);
        Assert.Empty(ExpectMsg<FleetFrame>().Nodes);
    }

    [Fact]
    public void A_frame_of_another_life_of_the_seed_is_answered_with_all()
    {
        _fleet.Tell(Standing("b"), TestActor);
        _fleet.Tell(new FleetPull { SeedIncarnation = 1, KnownVersion = 2, MaxWaitMs = 60_000 }, TestActor);
        Assert.True(ExpectMsg<FleetFrame>().Full);
    }

    [Fact]
    public void Warnings_stand_in_each_frame_until_they_are_over()
    {
        _fleet.Tell(new WarningRaised("disk", "the disk is full"), TestActor);
        Assert.Equal("the disk is full", Pull().Seed.Warning);
        _fleet.Tell(new WarningRaised("disk", ""), TestActor);
        Assert.Equal("", Pull().Seed.Warning);
    }

    [Fact]
    public void A_projection_that_failed_asks_for_all_of_it_again()
    {
        _fleet.Tell(Standing(null!), TestActor);
        _membership.ExpectMsg<RepublishState>();
    }
}
