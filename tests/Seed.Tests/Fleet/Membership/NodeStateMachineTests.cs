using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

public sealed class NodeStateMachineTests
{
    private const string LinkClosedReason = "connection closed by peer";

    [Fact]
    public void New_node_is_joining_until_its_first_sample()
    {
        var node = new NodeScenario().Apply(new NodeInput.LinkOpened(), new NodeInput.HandshakeAccepted(7));
        Assert.Equal(AvailabilityJoining, node.State);

        node.AdvanceWithoutTicks(400).Apply(new NodeInput.SampleReceived(7));
        Assert.Equal([AvailabilityJoining, AvailabilityUp], node.States);
        Assert.Equal(AvailabilityJoining, node.LastChange.From);
    }


    [Fact]
    public void Closed_link_makes_the_node_suspect_immediately_with_the_close_reason()
    {
        var node = NodeScenario.CreateUp().AdvanceWithoutTicks(10).Apply(new NodeInput.LinkClosed(LinkClosedReason));
        Assert.Equal(AvailabilitySuspect, node.State);
        Assert.Equal(LinkClosedReason, node.LastChange.Reason);
        Assert.Equal(LinkState.LinkBroken, node.LastChange.Evidence.Link);
        Assert.Equal(LinkClosedReason, node.LastChange.Evidence.Detail);
        Assert.Equal(node.Now.WallMs - 10, node.LastChange.Evidence.LastSampleMs);
    }

    [Fact]
    public void Queued_sample_does_not_restore_a_node_whose_link_is_closed()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.LinkClosed(LinkClosedReason)).AdvanceWithoutTicks(3);
        node.Apply(node.CreateSample());
        Assert.Equal(AvailabilitySuspect, node.State);
        node.Advance(10_000);
        Assert.DoesNotContain(AvailabilityUp, node.States.Skip(2));
    }

    [Fact]
    public void Node_becomes_suspect_after_2700_ms_without_a_frame()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.FrameReceived(6_000)).Advance(2_600);
        Assert.Equal(AvailabilityUp, node.State);
        node.Apply(new NodeInput.FrameReceived(0)).Advance(1_200);
        Assert.Equal(AvailabilitySuspect, node.State);
        Assert.Equal("no heartbeat for 2.8s", node.LastChange.Reason);
        Assert.Equal(LinkState.LinkSilent, node.LastChange.Evidence.Link);
    }

    [Fact]
    public void Any_frame_counts_as_a_heartbeat()
    {
        var node = NodeScenario.CreateUp();
        node.Advance(30_000, n => n.Apply(new NodeInput.FrameReceived(n.Now.MonotonicMs - 100)));
        Assert.Equal(AvailabilityUp, node.State);
    }

    [Fact]
    public void Node_becomes_unreachable_one_second_after_its_link_closes()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.LinkClosed(LinkClosedReason)).Advance(900);
        Assert.Equal(AvailabilitySuspect, node.State);
        node.Advance(100);
        Assert.Equal(AvailabilityUnreachable, node.State);
    }

    [Fact]
    public void Node_behind_a_proxy_has_ten_seconds_to_reconnect()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.LinkClosed(Hosting.Links.LinkCloseInfo.TunnelLostReason)).Advance(9_900);
        Assert.Equal(AvailabilitySuspect, node.State);
        node.Advance(100);
        Assert.Equal(AvailabilityUnreachable, node.State);
    }

    [Fact]
    public void Hung_node_becomes_unreachable_within_three_seconds()
    {
        var node = NodeScenario.CreateUp().Advance(3_000);
        Assert.Equal([AvailabilitySuspect, AvailabilityUnreachable], node.States.TakeLast(2));
    }




    [Fact]
    public void Recovery_reason_includes_the_duration_of_the_silence()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.LinkClosed(LinkClosedReason)).Advance(4_000);
        node.Apply(new NodeInput.LinkOpened(), new NodeInput.HandshakeAccepted(NodeScenario.FirstIncarnation));
        Assert.Equal(AvailabilityUp, node.State);
        Assert.Equal("recovered after 4.0s", node.LastChange.Reason);
        Assert.Equal(AvailabilityUnreachable, node.LastChange.From);
    }

    [Fact]
    public void Node_stays_left_after_a_goodbye_regardless_of_link_events()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.ShutdownAnnounced());
        Assert.Equal(AvailabilityLeft, node.State);
        Assert.Equal("agent shut down", node.LastChange.Reason);

        node.Apply(node.CreateSample(), new NodeInput.LinkClosed(LinkClosedReason)).Advance(60_000);
        Assert.Equal(AvailabilityLeft, node.State);
    }


    [Fact]
    public void Node_that_left_is_up_again_after_a_hello_and_a_sample()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.ShutdownAnnounced()).Advance(10_000);
        node.Apply(new NodeInput.LinkOpened(), new NodeInput.HandshakeAccepted(12), new NodeInput.SampleReceived(12));
        Assert.Equal([AvailabilityUp, AvailabilityLeft, AvailabilityUp], node.States.TakeLast(3));
    }

    [Fact]
    public void Only_the_first_recovery_after_a_kernel_crash_mentions_it()
    {
        var hello = new NodeHello { Interruptions = { new AgentInterruption { BootedMs = 1, IsKernelCrash = true } } };
        var node = NodeScenario.CreateUp().Apply(new NodeInput.LinkClosed(LinkClosedReason)).Advance(60_000);
        node.Apply(new NodeInput.LinkOpened(), new NodeInput.HandshakeAccepted(12) { RebootReason = RebootReasons.Find(hello) });
        node.Advance(3_000, n => n.Apply(new NodeInput.FrameReceived(n.Now.MonotonicMs))).Apply(new NodeInput.SampleReceived(12));
        Assert.Equal((AvailabilityUp, "rebooted after a kernel crash"), (node.State, node.LastChange.Reason));

        node.Apply(new NodeInput.LinkClosed(LinkClosedReason)).Advance(600);
        node.Apply(new NodeInput.LinkOpened(), new NodeInput.HandshakeAccepted(13), new NodeInput.SampleReceived(13));
        Assert.Equal("agent restarted", node.LastChange.Reason);
    }

    [Fact]
    public void Quick_restart_goes_from_suspect_to_up_without_becoming_unreachable()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.LinkClosed(LinkClosedReason)).Advance(600);
        node.Apply(new NodeInput.LinkOpened(), new NodeInput.HandshakeAccepted(12), new NodeInput.SampleReceived(12));
        Assert.Equal([AvailabilityUp, AvailabilitySuspect, AvailabilityUp], node.States.TakeLast(3));
        Assert.Equal("agent restarted", node.LastChange.Reason);
    }

    [Fact]
    public void Ignores_samples_from_a_replaced_incarnation()
    {
        var node = NodeScenario.CreateUp()
            .Apply(new NodeInput.HandshakeAccepted(12), new NodeInput.SampleReceived(NodeScenario.FirstIncarnation));
        Assert.Equal(AvailabilityJoining, node.State);
    }

    [Fact]
    public void Down_node_transitions_to_up_when_samples_resume()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.LinkClosed(LinkClosedReason)).Advance(26_200);
        Assert.Equal(AvailabilityDown, node.State);

        node.Apply(new NodeInput.LinkOpened(), node.CreateSample());
        Assert.Equal(AvailabilityUp, node.State);
        Assert.Equal(AvailabilityDown, node.LastChange.From);
    }

    [Fact]
    public void Frames_without_samples_do_not_restore_a_down_node()
    {
        var node = NodeScenario.CreateUp().Advance(26_200);
        Assert.Equal(LinkState.LinkSilent, node.LastChange.Evidence.Link);
        node.Advance(3_000, n => n.Apply(new NodeInput.FrameReceived(n.Now.MonotonicMs)));
        Assert.Equal(AvailabilityDown, node.State);
        node.Apply(node.CreateSample());
        Assert.Equal(AvailabilityUp, node.State);
    }

    [Fact]
    public void Silent_node_becomes_suspect_then_unreachable_then_down()
    {
        var node = new NodeScenario().Apply(new NodeInput.HandshakeAccepted(7), new NodeInput.SampleReceived(7)).Advance(40_000);
        Assert.Equal([AvailabilityUp, AvailabilitySuspect, AvailabilityUnreachable, AvailabilityDown], node.States.Skip(1));
        Assert.Equal("no heartbeat for 23s", node.LastChange.Reason);
    }

    [Fact]
    public void Node_is_expected_off_during_maintenance_and_left_after_it_ends()
    {
        var node = NodeScenario.CreateUp();
        node.Apply(new NodeInput.MaintenanceScheduled(node.Now.WallMs, node.Now.WallMs + 60_000, "new disk"));
        Assert.Equal(AvailabilityUp, node.State);

        node.Apply(new NodeInput.ShutdownAnnounced());
        Assert.Equal(AvailabilityExpectedOff, node.State);
        Assert.Contains("new disk", node.LastChange.Reason, StringComparison.Ordinal);

        node.Advance(61_000);
        Assert.Equal(AvailabilityLeft, node.State);
        Assert.Equal("maintenance ended: agent shut down", node.LastChange.Reason);
    }

    [Fact]
    public void Reason_after_maintenance_includes_the_full_duration_of_the_silence()
    {
        var node = NodeScenario.CreateUp();
        node.Apply(new NodeInput.MaintenanceScheduled(node.Now.WallMs, node.Now.WallMs + 50_000, "")).Advance(51_000);
        Assert.Equal("maintenance ended: no heartbeat for 50s", node.LastChange.Reason);
    }

    [Fact]
    public void Node_is_unknown_during_seed_downtime_and_up_after_it_reconnects()
    {
        var node = NodeScenario.CreateUp();
        var lastSeenMs = node.Now.WallMs;
        node.AdvanceWithoutTicks(600_000).Apply(new NodeInput.SeedOffline(lastSeenMs, node.Now.WallMs));
        Assert.Equal(AvailabilityUnknown, node.State);
        Assert.Equal(lastSeenMs, node.LastChange.TimeMs);
        Assert.StartsWith("no data: seed offline from", node.LastChange.Reason, StringComparison.Ordinal);

        node.Advance(2_000)
            .Apply(new NodeInput.LinkOpened(), new NodeInput.HandshakeAccepted(NodeScenario.FirstIncarnation), node.CreateSample());
        Assert.Equal([AvailabilityUp, AvailabilityUnknown, AvailabilityUp], node.States.TakeLast(3));
    }

    [Fact]
    public void Node_stays_unknown_when_its_link_closes_before_the_first_sample_after_seed_downtime()
    {
        var node = NodeScenario.CreateUp();
        node.AdvanceWithoutTicks(600_000).Apply(new NodeInput.SeedOffline(NodeScenario.StartMs, node.Now.WallMs)).Advance(1_000);
        node
            .Apply(new NodeInput.LinkOpened(), new NodeInput.HandshakeAccepted(NodeScenario.FirstIncarnation))
            .Advance(400)
            .Apply(new NodeInput.LinkClosed(LinkClosedReason))
            .Advance(1_000);
        Assert.Equal(AvailabilityUnknown, node.State);
        node.Apply(new NodeInput.LinkOpened(), new NodeInput.HandshakeAccepted(NodeScenario.FirstIncarnation)).Advance(400)
            .Apply(node.CreateSample());
        Assert.Equal([AvailabilityUp, AvailabilityUnknown, AvailabilityUp], node.States.TakeLast(3));
    }

    [Fact]
    public void Known_node_becomes_joining_when_no_sample_follows_its_hello()
    {
        var node = NodeScenario.CreateUp();
        node
            .AdvanceWithoutTicks(600_000)
            .Apply(new NodeInput.SeedOffline(NodeScenario.StartMs, node.Now.WallMs))
            .Apply(new NodeInput.HandshakeAccepted(NodeScenario.FirstIncarnation));
        node.Advance(24_000, n => n.Apply(new NodeInput.FrameReceived(n.Now.MonotonicMs)));
        Assert.Equal(AvailabilityJoining, node.State);

        var departed = NodeScenario.CreateUp().Apply(new NodeInput.ShutdownAnnounced()).Advance(10_000)
            .Apply(new NodeInput.HandshakeAccepted(12));
        departed.Advance(2_600, n => n.Apply(new NodeInput.FrameReceived(n.Now.MonotonicMs)));
        Assert.Equal(AvailabilityLeft, departed.State);
        departed.Advance(400, n => n.Apply(new NodeInput.FrameReceived(n.Now.MonotonicMs)));
        Assert.Equal(AvailabilityJoining, departed.State);
    }

    [Fact]
    public void Node_goes_down_when_it_does_not_reconnect_after_seed_startup()
    {
        var node = NodeScenario.CreateUp();
        node.AdvanceWithoutTicks(600_000).Apply(new NodeInput.SeedOffline(NodeScenario.StartMs, node.Now.WallMs)).Advance(22_800);
        Assert.Equal(AvailabilityUnknown, node.State);
        node.Advance(400);
        Assert.Equal(AvailabilityDown, node.State);
        Assert.Equal("not seen since monitoring resumed", node.LastChange.Reason);
        node.Advance(60_000);
        Assert.Equal(AvailabilityDown, node.State);
    }

    [Fact]
    public void Takeover_keeps_the_state_of_a_node_that_reconnects_within_ten_seconds()
    {
        var node = NodeScenario.CreateUp();
        var initialChangeCount = node.Changes.Count;
        node.AdvanceWithoutTicks(7_000).Apply(new NodeInput.OwnershipTransferred()).Advance(9_000);
        node.Apply(new NodeInput.HandshakeAccepted(NodeScenario.FirstIncarnation)).Advance(2_600).Apply(node.CreateSample()).Advance(2_000);
        Assert.Equal(initialChangeCount, node.Changes.Count);

        node.AdvanceWithoutTicks(7_000).Apply(new NodeInput.OwnershipTransferred()).Advance(10_400);
        Assert.Equal([AvailabilitySuspect, AvailabilityUnreachable], node.States.Skip(initialChangeCount));
        node.Advance(5_000).Apply(new NodeInput.OwnershipTransferred()).Advance(20_400);
        Assert.Equal(AvailabilityDown, node.State);
        node.Apply(new NodeInput.OwnershipTransferred()).Advance(60_000);
        Assert.Equal(AvailabilityDown, node.State);
        node.Apply(new NodeInput.HandshakeAccepted(12)).Apply(node.CreateSample());
        Assert.Equal(AvailabilityUp, node.State);
        Assert.Equal(initialChangeCount + 4, node.Changes.Count);
    }

    [Fact]
    public void Node_that_left_before_seed_downtime_stays_left()
    {
        var node = NodeScenario.CreateUp().Apply(new NodeInput.ShutdownAnnounced());
        node.AdvanceWithoutTicks(600_000).Apply(new NodeInput.SeedOffline(node.LastChange.TimeMs, node.Now.WallMs)).Advance(60_000);
        Assert.Equal(AvailabilityLeft, node.State);
    }

    [Fact]
    public void Seed_pause_does_not_make_a_node_suspect()
    {
        var node = NodeScenario.CreateUp().AdvanceWithoutTicks(6_000).Apply(new NodeInput.MonitoringResumed(6_000), NodeInput.Tick.Instance)
            .Advance(2_600);
        Assert.Equal(AvailabilityUp, node.State);
        node.Advance(200);
        Assert.Equal(AvailabilitySuspect, node.State);
    }

    [Fact]
    public void Seed_pause_does_not_count_toward_the_unreachable_timeout()
    {
        var node = NodeScenario.CreateUp().Advance(2_800);
        Assert.Equal(AvailabilitySuspect, node.State);
        var unreachableAfterMs = 0;
        for (var control = NodeScenario.CreateUp().Advance(2_800); control.State != AvailabilityUnreachable; control.Advance(100))
        {
            unreachableAfterMs += 100;
        }

        node.AdvanceWithoutTicks(9_000).Apply(new NodeInput.MonitoringResumed(9_000), NodeInput.Tick.Instance);
        Assert.Equal(AvailabilitySuspect, node.State);
        node.Advance(unreachableAfterMs - 100);
        Assert.Equal(AvailabilitySuspect, node.State);
        node.Advance(100);
        Assert.Equal(AvailabilityUnreachable, node.State);
    }

    [Theory]
    [InlineData(3_600_000)]
    [InlineData(-3_600_000)]
    public void Wall_clock_step_does_not_make_a_node_suspect_or_reorder_transitions(long stepMs)
    {
        var node = NodeScenario.CreateUp().StepWallClock(stepMs).Advance(1_000);
        Assert.Equal(AvailabilityUp, node.State);
        node.Apply(new NodeInput.LinkClosed(LinkClosedReason));
        Assert.Equal(AvailabilitySuspect, node.State);
        Assert.True(node.Changes.Zip(node.Changes.Skip(1)).All(p => p.First.TimeMs <= p.Second.TimeMs));
    }

    [Fact]
    public void Records_no_transitions_for_a_node_that_never_sent_a_hello() =>
        Assert.Empty(new NodeScenario().Apply(new NodeInput.LinkOpened(), new NodeInput.ShutdownAnnounced()).Advance(30_000).Changes);
}
