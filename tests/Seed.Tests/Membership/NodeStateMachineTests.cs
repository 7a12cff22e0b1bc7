using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Tests.Membership;

public sealed class NodeStateMachineTests
{
    private const string Closed = "link closed by peer: process ended?";

    [Fact]
    public void A_new_node_is_joining_until_its_first_sample()
    {
        var node = new NodeScenario().Do(new NodeInput.LinkOpened(), new NodeInput.Hello(7));
        Assert.Equal(AvailabilityJoining, node.State);

        node.Jump(400).Do(new NodeInput.Sample(7));
        Assert.Equal([AvailabilityJoining, AvailabilityUp], node.States);
        Assert.Equal(AvailabilityJoining, node.Last.From);
    }


    [Fact]
    public void A_broken_link_makes_it_suspect_at_once_with_the_links_words()
    {
        var node = NodeScenario.Up().Jump(10).Do(new NodeInput.LinkClosed(Closed));
        Assert.Equal(AvailabilitySuspect, node.State);
        Assert.Equal(Closed, node.Last.Reason);
        Assert.Equal(LinkState.LinkBroken, node.Last.Evidence.Link);
        Assert.Equal(Closed, node.Last.Evidence.Detail);
        Assert.Equal(node.Now.WallMs - 10, node.Last.Evidence.LastSampleMs);
    }

    [Fact]
    public void A_sample_that_waited_in_a_mailbox_does_not_mend_a_broken_link()
    {
        var node = NodeScenario.Up().Do(new NodeInput.LinkClosed(Closed)).Jump(3);
        node.Do(node.Sample());
        Assert.Equal(AvailabilitySuspect, node.State);
        node.Wait(10_000);
        Assert.DoesNotContain(AvailabilityUp, node.States.Skip(2));
    }

    [Fact]
    public void Silence_of_more_than_2_7_seconds_makes_it_suspect_and_says_so()
    {
        var node = NodeScenario.Up().Do(new NodeInput.Heard(6_000)).Wait(2_600);
        Assert.Equal(AvailabilityUp, node.State);
        node.Do(new NodeInput.Heard(0)).Wait(1_200);
        Assert.Equal(AvailabilitySuspect, node.State);
        Assert.Equal("no frame for 2.8s", node.Last.Reason);
        Assert.Equal(LinkState.LinkSilent, node.Last.Evidence.Link);
    }

    [Fact]
    public void Any_frame_counts_as_a_sign_of_life()
    {
        var node = NodeScenario.Up();
        node.Wait(30_000, n => n.Do(new NodeInput.Heard(n.Now.MonoMs - 100)));
        Assert.Equal(AvailabilityUp, node.State);
    }

    [Fact]
    public void Who_is_not_back_a_second_after_its_link_broke_is_unreachable()
    {
        var node = NodeScenario.Up().Do(new NodeInput.LinkClosed(Closed)).Wait(900);
        Assert.Equal(AvailabilitySuspect, node.State);
        node.Wait(100);
        Assert.Equal(AvailabilityUnreachable, node.State);
    }

    [Fact]
    public void Who_hangs_is_unreachable_after_less_than_three_seconds()
    {
        var node = NodeScenario.Up().Wait(3_000);
        Assert.Equal([AvailabilitySuspect, AvailabilityUnreachable], node.States.TakeLast(2));
    }




    [Fact]
    public void A_node_that_is_heard_again_says_for_how_long_it_was_not()
    {
        var node = NodeScenario.Up().Do(new NodeInput.LinkClosed(Closed)).Wait(4_000);
        node.Do(new NodeInput.LinkOpened(), new NodeInput.Hello(NodeScenario.FirstProcess));
        Assert.Equal(AvailabilityUp, node.State);
        Assert.Equal("heard again after 4.0s", node.Last.Reason);
        Assert.Equal(AvailabilityUnreachable, node.Last.From);
    }

    [Fact]
    public void A_goodbye_makes_it_left_whatever_its_link_does_then()
    {
        var node = NodeScenario.Up().Do(new NodeInput.Goodbye());
        Assert.Equal(AvailabilityLeft, node.State);
        Assert.Equal("agent said goodbye", node.Last.Reason);

        node.Do(node.Sample(), new NodeInput.LinkClosed(Closed)).Wait(60_000);
        Assert.Equal(AvailabilityLeft, node.State);
    }


    [Fact]
    public void A_node_that_left_comes_back_with_a_hello()
    {
        var node = NodeScenario.Up().Do(new NodeInput.Goodbye()).Wait(10_000);
        node.Do(new NodeInput.LinkOpened(), new NodeInput.Hello(12), new NodeInput.Sample(12));
        Assert.Equal([AvailabilityUp, AvailabilityLeft, AvailabilityUp], node.States.TakeLast(3));
    }

    [Fact]
    public void A_newer_incarnation_takes_over_within_the_pause()
    {
        var node = NodeScenario.Up().Do(new NodeInput.LinkClosed(Closed)).Wait(600);
        node.Do(new NodeInput.LinkOpened(), new NodeInput.Hello(12), new NodeInput.Sample(12));
        Assert.Equal([AvailabilityUp, AvailabilitySuspect, AvailabilityUp], node.States.TakeLast(3));
        Assert.Equal("restarted: new incarnation", node.Last.Reason);
    }

    [Fact]
    public void Samples_of_a_replaced_incarnation_are_no_evidence()
    {
        var node = NodeScenario.Up().Do(new NodeInput.Hello(12), new NodeInput.Sample(NodeScenario.FirstProcess));
        Assert.Equal(AvailabilityJoining, node.State);
    }

    [Fact]
    public void A_downed_node_whose_samples_arrive_is_up_again_and_the_down_stands_in_the_record()
    {
        var node = NodeScenario.Up().Do(new NodeInput.LinkClosed(Closed)).Wait(26_200);
        Assert.Equal(AvailabilityDown, node.State);

        node.Do(new NodeInput.LinkOpened(), node.Sample());
        Assert.Equal(AvailabilityUp, node.State);
        Assert.Equal(AvailabilityDown, node.Last.From);
    }

    [Fact]
    public void Frames_alone_do_not_bring_back_a_node_that_is_down()
    {
        var node = NodeScenario.Up().Wait(26_200);
        Assert.Equal(LinkState.LinkSilent, node.Last.Evidence.Link);
        node.Wait(3_000, n => n.Do(new NodeInput.Heard(n.Now.MonoMs)));
        Assert.Equal(AvailabilityDown, node.State);
        node.Do(node.Sample());
        Assert.Equal(AvailabilityUp, node.State);
    }

    [Fact]
    public void A_silent_node_is_suspect_then_unreachable_then_down()
    {
        var node = new NodeScenario().Do(new NodeInput.Hello(7), new NodeInput.Sample(7)).Wait(40_000);
        Assert.Equal([AvailabilityUp, AvailabilitySuspect, AvailabilityUnreachable, AvailabilityDown], node.States.Skip(1));
        Assert.Equal("silent for 23s", node.Last.Reason);
    }

    [Fact]
    public void An_announced_absence_is_expected_and_its_end_tells_the_truth()
    {
        var node = NodeScenario.Up();
        node.Do(new NodeInput.Maintenance(node.Now.WallMs, node.Now.WallMs + 60_000, "new disk"));
        Assert.Equal(AvailabilityUp, node.State);

        node.Do(new NodeInput.Goodbye());
        Assert.Equal(AvailabilityExpectedOff, node.State);
        Assert.Contains("new disk", node.Last.Reason, StringComparison.Ordinal);

        node.Wait(61_000);
        Assert.Equal(AvailabilityLeft, node.State);
        Assert.Equal("maintenance is over: agent said goodbye", node.Last.Reason);
    }

    [Fact]
    public void After_a_maintenance_the_reason_has_the_whole_silence()
    {
        var node = NodeScenario.Up();
        node.Do(new NodeInput.Maintenance(node.Now.WallMs, node.Now.WallMs + 50_000, "")).Wait(51_000);
        Assert.Equal("maintenance is over: silent for 50s", node.Last.Reason);
    }

    [Fact]
    public void The_time_without_a_seed_is_unknown_and_a_node_that_returns_goes_on()
    {
        var node = NodeScenario.Up();
        var last = node.Now.WallMs;
        node.Jump(600_000).Do(new NodeInput.SeedAbsent(last, node.Now.WallMs));
        Assert.Equal(AvailabilityUnknown, node.State);
        Assert.Equal(last, node.Last.TimeMs);
        Assert.StartsWith("no seed was watching from", node.Last.Reason, StringComparison.Ordinal);

        node.Wait(2_000).Do(new NodeInput.LinkOpened(), new NodeInput.Hello(NodeScenario.FirstProcess), node.Sample());
        Assert.Equal([AvailabilityUp, AvailabilityUnknown, AvailabilityUp], node.States.TakeLast(3));
    }

    [Fact]
    public void A_link_that_breaks_between_the_hello_and_the_first_sample_after_the_seeds_absence_suspects_nobody()
    {
        var node = NodeScenario.Up();
        node.Jump(600_000).Do(new NodeInput.SeedAbsent(NodeScenario.Start, node.Now.WallMs)).Wait(1_000);
        node
            .Do(new NodeInput.LinkOpened(), new NodeInput.Hello(NodeScenario.FirstProcess))
            .Wait(400)
            .Do(new NodeInput.LinkClosed(Closed))
            .Wait(1_000);
        Assert.Equal(AvailabilityUnknown, node.State);
        node.Do(new NodeInput.LinkOpened(), new NodeInput.Hello(NodeScenario.FirstProcess)).Wait(400).Do(node.Sample());
        Assert.Equal([AvailabilityUp, AvailabilityUnknown, AvailabilityUp], node.States.TakeLast(3));
    }

    [Fact]
    public void A_known_node_that_says_hello_and_then_nothing_is_not_held_in_its_old_state()
    {
        var node = NodeScenario.Up();
        node
            .Jump(600_000)
            .Do(new NodeInput.SeedAbsent(NodeScenario.Start, node.Now.WallMs))
            .Do(new NodeInput.Hello(NodeScenario.FirstProcess));
        node.Wait(24_000, n => n.Do(new NodeInput.Heard(n.Now.MonoMs)));
        Assert.Equal(AvailabilityJoining, node.State);

        var left = NodeScenario.Up().Do(new NodeInput.Goodbye()).Wait(10_000).Do(new NodeInput.Hello(12));
        left.Wait(2_600, n => n.Do(new NodeInput.Heard(n.Now.MonoMs)));
        Assert.Equal(AvailabilityLeft, left.State);
        left.Wait(400, n => n.Do(new NodeInput.Heard(n.Now.MonoMs)));
        Assert.Equal(AvailabilityJoining, left.State);
    }

    [Fact]
    public void A_node_that_does_not_return_after_the_seeds_start_is_down()
    {
        var node = NodeScenario.Up();
        node.Jump(600_000).Do(new NodeInput.SeedAbsent(NodeScenario.Start, node.Now.WallMs)).Wait(22_800);
        Assert.Equal(AvailabilityUnknown, node.State);
        node.Wait(400);
        Assert.Equal(AvailabilityDown, node.State);
        Assert.Equal("not seen since the seed's start", node.Last.Reason);
        node.Wait(60_000);
        Assert.Equal(AvailabilityDown, node.State);
    }

    [Fact]
    public void When_another_seed_judges_nobody_changes_its_state_who_is_heard_within_ten_seconds()
    {
        var node = NodeScenario.Up();
        var changes = node.Changes.Count;
        node.Jump(7_000).Do(new NodeInput.TakenOver()).Wait(9_000);
        node.Do(new NodeInput.Hello(NodeScenario.FirstProcess)).Wait(2_600).Do(node.Sample()).Wait(2_000);
        Assert.Equal(changes, node.Changes.Count);

        node.Jump(7_000).Do(new NodeInput.TakenOver()).Wait(10_400);
        Assert.Equal([AvailabilitySuspect, AvailabilityUnreachable], node.States.Skip(changes));
        node.Wait(5_000).Do(new NodeInput.TakenOver()).Wait(20_400);
        Assert.Equal(AvailabilityDown, node.State);
        node.Do(new NodeInput.TakenOver()).Wait(60_000);
        Assert.Equal(AvailabilityDown, node.State);
        node.Do(new NodeInput.Hello(12)).Do(node.Sample());
        Assert.Equal(AvailabilityUp, node.State);
        Assert.Equal(changes + 4, node.Changes.Count);
    }

    [Fact]
    public void A_node_that_had_left_before_the_seeds_absence_stays_left()
    {
        var node = NodeScenario.Up().Do(new NodeInput.Goodbye());
        node.Jump(600_000).Do(new NodeInput.SeedAbsent(node.Last.TimeMs, node.Now.WallMs)).Wait(60_000);
        Assert.Equal(AvailabilityLeft, node.State);
    }

    [Fact]
    public void A_pause_of_the_seed_itself_makes_nobody_suspect()
    {
        var node = NodeScenario.Up().Jump(6_000).Do(new NodeInput.WatchResumed(6_000), NodeInput.Tick.Now).Wait(2_600);
        Assert.Equal(AvailabilityUp, node.State);
        node.Wait(200);
        Assert.Equal(AvailabilitySuspect, node.State);
    }

    [Fact]
    public void A_pause_of_the_seed_brings_nobody_back_and_takes_nobody_away()
    {
        var node = NodeScenario.Up().Wait(2_800);
        Assert.Equal(AvailabilitySuspect, node.State);
        var unreachableAfter = 0;
        for (var twin = NodeScenario.Up().Wait(2_800); twin.State != AvailabilityUnreachable; twin.Wait(100))
        {
            unreachableAfter += 100;
        }

        node.Jump(9_000).Do(new NodeInput.WatchResumed(9_000), NodeInput.Tick.Now);
        Assert.Equal(AvailabilitySuspect, node.State);
        node.Wait(unreachableAfter - 100);
        Assert.Equal(AvailabilitySuspect, node.State);
        node.Wait(100);
        Assert.Equal(AvailabilityUnreachable, node.State);
    }

    [Theory]
    [InlineData(3_600_000)]
    [InlineData(-3_600_000)]
    public void A_stepped_clock_makes_nobody_suspect_and_never_turns_the_ledger_back(long step)
    {
        var node = NodeScenario.Up().StepClock(step).Wait(1_000);
        Assert.Equal(AvailabilityUp, node.State);
        node.Do(new NodeInput.LinkClosed(Closed));
        Assert.Equal(AvailabilitySuspect, node.State);
        Assert.True(node.Changes.Zip(node.Changes.Skip(1)).All(p => p.First.TimeMs <= p.Second.TimeMs));
    }

    [Fact]
    public void A_node_that_never_said_hello_is_not_shown() =>
        Assert.Empty(new NodeScenario().Do(new NodeInput.LinkOpened(), new NodeInput.Goodbye()).Wait(30_000).Changes);
}
