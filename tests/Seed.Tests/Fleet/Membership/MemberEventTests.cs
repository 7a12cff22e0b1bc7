using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

public sealed class MemberEventTests
{
    private static readonly NodeInput Reachable = new NodeInput.MemberChanged(MemberState.Reachable);
    private static readonly NodeInput Unreachable = new NodeInput.MemberChanged(MemberState.Unreachable);
    private static readonly NodeInput Leaving = new NodeInput.MemberChanged(MemberState.Leaving);
    private static readonly NodeInput Removed = new NodeInput.MemberChanged(MemberState.Removed);
    private static readonly NodeInput LinkClosed = new NodeInput.LinkClosed("connection closed");

    private readonly NodeScenario _node = NodeScenario.CreateUp().Apply(Reachable);

    [Fact]
    public void Member_events_make_a_silent_node_unreachable_and_then_down()
    {
        Assert.Equal(AvailabilitySuspect, _node.Advance(3_000).State);
        Assert.Equal(AvailabilityUnreachable, _node.Apply(Unreachable).State);
        Assert.Equal(AvailabilityUnreachable, _node.Advance(20_000).State);
        Assert.Equal(AvailabilityDown, _node.Apply(Removed).State);
    }

    [Fact]
    public void Link_decides_at_the_deadline_if_the_cluster_has_stalled()
    {
        Assert.Equal(AvailabilityUnreachable, _node.Advance(3_300).State);
        Assert.Equal(AvailabilityDown, _node.Advance(20_400).State);
    }

    [Fact]
    public void Link_decides_without_delay_for_a_node_that_has_not_joined() =>
        Assert.Equal(AvailabilityUnreachable, NodeScenario.CreateUp().Advance(2_900).State);

    [Fact]
    public void Node_with_heartbeats_recovers_when_its_member_is_reachable_again()
    {
        Assert.Equal(AvailabilityUnreachable, _node.Apply(Unreachable).Advance(4_000).Advance(400, SendHeartbeat).State);
        Assert.Equal(AvailabilityUp, _node.Apply(Reachable).State);
    }

    [Fact]
    public void Node_with_heartbeats_recovers_without_going_down_if_the_event_is_lost()
    {
        _node.Apply(Unreachable).Advance(4_000).Advance(20_000, SendHeartbeat);
        Assert.Equal([AvailabilityUnreachable, AvailabilityUp], _node.States.TakeLast(2));
    }

    [Fact]
    public void Sample_ends_an_outage_before_the_cluster_does() =>
        Assert.Equal(AvailabilityUp, _node.Apply(Unreachable).Advance(4_000).Apply(_node.CreateSample()).State);

    [Theory]
    [InlineData(MemberState.Unreachable)]
    [InlineData(MemberState.Leaving)]
    [InlineData(MemberState.Removed)]
    internal void False_event_affects_neither_a_reporting_node_nor_its_next_outage(MemberState state)
    {
        _node.Changes.Clear();
        _node.Apply(new NodeInput.MemberChanged(state)).Advance(2_500).Advance(60_000, node => node.Apply(node.CreateSample()));
        Assert.Empty(_node.Changes);
        Assert.Equal(AvailabilitySuspect, _node.Apply(LinkClosed).Advance(800).State);
        Assert.Equal(AvailabilityUnreachable, _node.Advance(10_000).State);
    }

    [Fact]
    public void Leaving_member_has_left_when_its_link_closes_without_a_goodbye()
    {
        Assert.Equal(AvailabilityLeft, _node.Apply(Leaving, LinkClosed, Removed).Advance(60_000).State);
        Assert.Equal(AvailabilityUp, _node.Apply(new NodeInput.LinkOpened(), _node.CreateSample()).State);
    }

    [Fact]
    public void Agent_that_leaves_to_restart_and_does_not_return_is_unreachable()
    {
        _node.Apply(Leaving, new NodeInput.LinkClosed("peer is restarting", WillReconnect: true));
        Assert.Equal(AvailabilitySuspect, _node.Advance(9_000).State);
        Assert.Equal(AvailabilityUnreachable, _node.Advance(1_000).State);
    }

    [Fact]
    public void Late_events_do_not_end_an_outage() =>
        Assert.Equal(AvailabilityUnreachable, _node.Apply(LinkClosed).Advance(2_000).Apply(Reachable, Leaving).State);

    [Fact]
    public void Member_events_do_not_end_the_extended_grace_period_of_a_failover()
    {
        _node.Apply(new NodeInput.OwnershipTransferred()).AdvanceWithoutTicks(30_000);
        Assert.Equal(AvailabilityUp, _node.Apply(Unreachable, Removed).State);
    }

    private static void SendHeartbeat(NodeScenario node) => node.Apply(new NodeInput.FrameReceived(node.Now.MonotonicMs));
}
