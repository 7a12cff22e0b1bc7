using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Tests.Membership;

/// <summary>The persistent actor on a journal of its own; a restart is the next actor on the same journal.</summary>
public sealed class MembershipActorTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("membership-").FullName;
    private readonly List<MembershipLife> _lives = [];

    public void Dispose()
    {
        _lives.ForEach(l => l.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private MembershipLife Start(int snapshotEvery = 1_000, long overdueMs = 600)
    {
        var life = new MembershipLife(_folder, snapshotEvery, overdueMs: overdueMs);
        _lives.Add(life);
        return life;
    }

    [Fact]
    public void A_new_agent_is_admitted_made_known_and_shown()
    {
        var life = Start();
        Assert.Empty(life.Nodes.ExpectMsg<NodesKnown>().Nodes);
        var admitted = Assert.IsType<AgentAdmitted>(life.Claim(MembershipLife.Hello()));
        Assert.Equal("id-b", admitted.Hello.NodeId);
        Assert.Equal("id-b", Assert.Single(life.Nodes.ExpectMsg<NodesKnown>().Nodes).NodeId);
        Assert.Equal("b", life.Until(AvailabilityJoining).Identity?.Name);
        life.Sample();
        life.Until(AvailabilityUp);
    }

    [Fact]
    public void Samples_of_a_process_that_never_said_hello_here_make_the_registry_claim_again()
    {
        var life = Start();
        life.Claim(MembershipLife.Hello());
        life.Sample(incarnation: 2);
        Assert.Equal(new ResendClaim("id-b", 2), life.Nodes.FishForMessage<ResendClaim>(_ => true, TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public void A_second_node_of_the_name_is_refused_and_the_refusal_is_an_event()
    {
        var life = Start(overdueMs: 60_000);
        life.Claim(MembershipLife.Hello());
        life.Sample();
        var other = MembershipLife.Hello("id-c");
        other.Address = "akka.ssl.tcp://clustermonitor@10.0.0.9:4100";
        var refused = Assert.IsType<AgentRefused>(life.Claim(other));
        Assert.Equal(HelloRefusal.NameTaken, refused.Refusal.Reason);
        life.Membership.Tell(new EventsQuery { ToMs = long.MaxValue }, life.TestActor);
        Assert.Single(life.ExpectMsg<EventsAnswer>().Refusals);
    }

    [Fact]
    public void A_silent_member_is_suspect_unreachable_taken_out_and_down_and_its_tail_sealed()
    {
        var life = Start();
        life.Claim(MembershipLife.Hello());
        life.Membership.Tell(new MemberStatusChanged(MembershipLife.AtB, MemberStatus.Up, IsSeed: false), life.TestActor);
        life.Sample();
        life.Until(AvailabilityUp);
        life.Until(AvailabilitySuspect);
        life.Until(AvailabilityUnreachable);
        life.AwaitAssert(() => Assert.Contains(MembershipLife.AtB, life.Downs), TimeSpan.FromSeconds(10));
        life.Membership.Tell(new MemberStatusChanged(MembershipLife.AtB, MemberStatus.Removed, IsSeed: false), life.TestActor);
        life.Until(AvailabilityDown);
        Assert.Equal(new AgentGone("id-b", 1), life.Nodes.FishForMessage<AgentGone>(_ => true));
        Assert.Equal(
            [AvailabilityDown, AvailabilityUnreachable, AvailabilitySuspect, AvailabilityUp],
            life.Ledger().Transitions.Select(t => t.To).Take(4));
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(3)]
    public void A_restarted_seed_knows_its_nodes_and_the_time_between_is_unknown(int snapshotEvery)
    {
        // On a busy machine this may take a while, and nobody is to fall under suspicion.
        const long Patient = 60_000;
        var first = Start(snapshotEvery, Patient);
        first.BringUp();
        first.End();

        var second = Start(snapshotEvery, Patient);
        Assert.Equal("id-b", Assert.Single(second.Nodes.ExpectMsg<NodesKnown>().Nodes).NodeId);
        Assert.Equal("b", second.Until(AvailabilityUnknown).Identity?.Name);
        second.BringUp();
        Assert.Equal(
            [AvailabilityUp, AvailabilityUnknown, AvailabilityUp, AvailabilityJoining], second.Ledger().Transitions.Select(t => t.To));
    }

    [Fact]
    public void A_maintenance_outlives_the_seed()
    {
        var first = Start();
        first.Claim(MembershipLife.Hello());
        first.Membership.Tell(new SetMaintenance { Node = "id-b", ForMs = 3_600_000, Why = "disk", Who = "ops" }, first.TestActor);
        Assert.Contains("b is expected off until", first.ExpectMsg<OperatorDone>().Text, StringComparison.Ordinal);
        first.Membership.Tell(new LinkStateChanged(MembershipLife.AtB, Open: false, "closed", Left: true), first.TestActor);
        first.Until(AvailabilityExpectedOff);
        first.End();

        var second = Start();
        second.Until(AvailabilityExpectedOff);
        Assert.Equal("disk", Assert.Single(second.Ledger().Maintenance).Why);
    }

    [Fact]
    public void A_connected_node_is_not_forgotten_and_one_that_left_is()
    {
        var life = Start(overdueMs: 60_000);
        life.Claim(MembershipLife.Hello());
        life.Sample();
        life.Membership.Tell(new ForgetNode { Node = "id-b" }, life.TestActor);
        Assert.Contains("stop its agent", life.ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);

        life.Membership.Tell(new LinkStateChanged(MembershipLife.AtB, Open: false, "closed", Left: true), life.TestActor);
        life.Membership.Tell(new ForgetNode { Node = "id-b" }, life.TestActor);
        life.ExpectMsg<OperatorDone>();
        life.Fleet.FishForMessage<NodeRemoved>(_ => true);
        life.Nodes.FishForMessage<NodeRemoved>(_ => true);
        life.End();
        Assert.Empty(Start().Nodes.ExpectMsg<NodesKnown>().Nodes);
    }

    [Fact]
    public void A_skew_of_the_clocks_is_shown_at_once()
    {
        var life = Start();
        life.BringUp();
        life.Sample(skew: 3_000);
        Assert.Equal(3_000, life.Fleet.FishForMessage<NodeStatusChanged>(s => s.Standing?.ClockSkewMs != 0).Standing!.ClockSkewMs);
    }

    [Fact]
    public async Task A_journal_that_can_not_be_used_is_said_and_questions_are_refused()
    {
        Directory.CreateDirectory(_folder);
        await File.WriteAllTextAsync(Path.Combine(_folder, "journal.db"), string.Concat(Enumerable.Repeat("this is no database\n", 500)));
        var life = Start();

        // Akka may try for half a minute before it gives up.
        var why = await life.Outcome.Task.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.NotEmpty(why!);
        Assert.Contains(why!, life.Fleet.FishForMessage<WarningRaised>(_ => true).Text, StringComparison.Ordinal);
        life.Membership.Tell(new EventsQuery { ToMs = 5 }, life.TestActor);
        life.ExpectMsg<QueryRefused>();
    }
}
