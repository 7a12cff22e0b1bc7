using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

/// <summary>Verifies how two seeds merge their observations. The trackers exchange messages directly, without a network.</summary>
public sealed class MultiSeedAvailabilityTests
{
    private static readonly Address AgentAddress = new("akka.ssl.tcp", "clustermonitor", "10.0.0.2", 4100);

    private readonly AvailabilityTracker _seedA = CreateTracker("a");
    private readonly AvailabilityTracker _seedB = CreateTracker("b");
    private readonly List<Address> _downedAddresses = [];
    private ClockReading _now = new(1_700_000_000_000, 5_000);

    public MultiSeedAvailabilityTests()
    {
        _seedA.Start(_now);
        _seedB.Start(_now);
    }

    private static AvailabilityTracker CreateTracker(string name) =>
        new(new MembershipState(), new NodeStateMachine(name, FailureDetectionTimeouts.Create(2_700, 20_000)));

    private static NodeHello CreateHello(string id = "id-n", string name = "n") =>
        new() { NodeId = id, Name = name, Incarnation = 1, StartedMs = 1_000, Address = AgentAddress.ToString() };

    private static AvailabilityState? GetState(AvailabilityTracker seed, string id = "id-n") => seed.State.Find(id)?.Observations.State;

    private void Connect(AvailabilityTracker seed)
    {
        seed.HandleHello(CreateHello(), AgentAddress, _now, out var refusal);
        Assert.Null(refusal);
        SendSample(seed);
    }

    private void ConnectBoth()
    {
        Connect(_seedA);
        Connect(_seedB);
        Advance(1_000, _seedA, _seedB);
    }

    private void SendSample(AvailabilityTracker seed) =>
        seed.HandleSample(NodeSampledFactory.Create("id-n", 1, _now.WallMs, 0), new NullPeerEvidence(), _now);

    /// <summary>
    /// Advances the clock. On each tick, the agent sends a sample to the given seeds and the seeds exchange their changes.
    /// </summary>
    private void Advance(long ms, params AvailabilityTracker[] receivingSeeds)
    {
        for (var remainingMs = ms; remainingMs > 0; remainingMs -= 200)
        {
            _now = new ClockReading(_now.WallMs + 200, _now.MonotonicMs + 200);
            foreach (var receiver in receivingSeeds)
            {
                SendSample(receiver);
            }

            foreach (var seed in new[] { _seedA, _seedB })
            {
                _downedAddresses.AddRange(seed.Tick(new NullPeerEvidence(), _now).MembersToDown);
            }

            _seedB.ApplyPeerObservations("a", _seedA.GetLocalObservations(includeAll: false, _now), _now);
            _seedA.ApplyPeerObservations("b", _seedB.GetLocalObservations(includeAll: false, _now), _now);
        }
    }

    [Fact]
    public void Node_is_up_on_all_seeds_when_any_seed_receives_its_samples()
    {
        ConnectBoth();
        _seedB.HandleLinkClosed(AgentAddress, "connection lost: connection reset", _now);
        Advance(60_000, _seedA);
        Assert.Equal((AvailabilityUp, AvailabilityUp), (GetState(_seedA), GetState(_seedB)));
        var evidence = _seedB.GetLivenessEvidence(_seedB.State.Find("id-n")!, _now);
        Assert.Equal(("a", LinkState.LinkBroken), (evidence.Observer, evidence.Link));
        Assert.Equal("a", _seedA.GetLivenessEvidence(_seedA.State.Find("id-n")!, _now).Observer);
    }

    [Fact]
    public void Learns_about_a_node_that_is_connected_only_to_another_seed()
    {
        Connect(_seedA);
        Advance(400, _seedA);
        Assert.Equal(AvailabilityUp, GetState(_seedB));
        Assert.Equal("n", _seedB.State.Find("id-n")!.Hello.Name);
    }

    [Fact]
    public void Failed_node_goes_down_on_both_seeds()
    {
        ConnectBoth();
        _seedA.HandleLinkClosed(AgentAddress, "connection closed", _now);
        _seedB.HandleLinkClosed(AgentAddress, "connection closed", _now);
        Advance(600);
        Assert.NotEqual(AvailabilityUp, GetState(_seedA));
        Assert.NotEqual(AvailabilityUp, GetState(_seedB));
        Advance(60_000);
        Assert.Equal((AvailabilityDown, AvailabilityDown), (GetState(_seedA), GetState(_seedB)));
    }

    [Fact]
    public void Node_goes_down_when_the_only_seed_that_observed_it_is_lost()
    {
        Connect(_seedA);
        Advance(400, _seedA);
        _seedB.HandlePeerDisconnected("a", _now);
        for (var i = 0; i < 200; i++)
        {
            _now = new ClockReading(_now.WallMs + 200, _now.MonotonicMs + 200);
            _seedB.Tick(new NullPeerEvidence(), _now);
        }

        Assert.Equal(AvailabilityDown, GetState(_seedB));
        Assert.Contains(_seedB.State.Find("id-n")!.History.Transitions, t => t.To == AvailabilitySuspect);
    }

    [Fact]
    public void Hung_agent_with_open_links_becomes_unreachable_on_both_seeds()
    {
        ConnectBoth();
        Advance(7_000);
        Assert.Equal((AvailabilityUnreachable, AvailabilityUnreachable), (GetState(_seedA), GetState(_seedB)));
    }

    [Fact]
    public void Downs_the_local_member_but_keeps_the_node_up_when_only_another_seed_observes_it()
    {
        Connect(_seedA);
        Connect(_seedB);
        _seedB.HandleMemberStatus(new(AgentAddress, MemberStatus.Up, IsSeed: false), _now);
        Advance(1_000, _seedA, _seedB);
        _seedB.HandleLinkClosed(AgentAddress, "connection lost", _now);
        _seedB.HandleReachability(new(AgentAddress, IsReachable: false), _now);
        Advance(15_000, _seedA);
        Assert.Empty(_downedAddresses);
        Advance(10_000, _seedA);
        Assert.Contains(AgentAddress, _downedAddresses);
        _seedB.HandleMemberStatus(new(AgentAddress, MemberStatus.Removed, IsSeed: false), _now);
        Advance(1_000, _seedA);
        Assert.Equal(AvailabilityUp, GetState(_seedB));
    }

    [Fact]
    public void Goodbye_to_another_seed_marks_the_node_as_left_only_while_it_sends_no_samples()
    {
        ConnectBoth();
        _seedA.HandleGracefulShutdown(AgentAddress, _now);
        Advance(400, _seedB);
        Assert.Equal(AvailabilityUp, GetState(_seedB));
        _seedB.HandleLinkClosed(AgentAddress, "connection closed", _now);
        Advance(1_000);
        _seedB.ApplyPeerObservations("a", _seedA.GetLocalObservations(includeAll: true, _now), _now);
        Assert.Equal(AvailabilityLeft, GetState(_seedB));

        // The agent left only seed "a", and its samples reach seed "b" again.
        _seedB.HandleLinkOpened(AgentAddress, _now, isAgent: true);
        Advance(600, _seedB);
        Assert.Equal(AvailabilityUp, GetState(_seedB));
    }

    [Fact]
    public void Ignores_a_goodbye_from_an_earlier_incarnation()
    {
        var restarted = CreateHello();
        restarted.Incarnation = 2;
        _seedB.HandleHello(restarted, AgentAddress, _now, out _);
        _seedB.HandleSample(NodeSampledFactory.Create("id-n", 2, _now.WallMs, 0), new NullPeerEvidence(), _now);
        _seedB.HandleLinkClosed(AgentAddress, "connection closed", _now);
        Advance(500);
        Connect(_seedA);
        _seedA.HandleGracefulShutdown(AgentAddress, _now);

        _seedB.ApplyPeerObservations("a", _seedA.GetLocalObservations(includeAll: true, _now), _now);
        Assert.Equal(AvailabilityLeft, GetState(_seedA));
        Assert.Equal(AvailabilitySuspect, GetState(_seedB));
    }

    [Theory]
    [InlineData(false, AvailabilityDown)]
    [InlineData(true, AvailabilityLeft)]
    public void A_restored_seed_learns_of_a_stopped_node_that_joined_after_its_backup(bool isShutdown, AvailabilityState expected)
    {
        Connect(_seedB);
        _seedB.State.Find("id-n")!.Pool = "batch";
        if (isShutdown)
        {
            _seedB.HandleGracefulShutdown(AgentAddress, _now);
        }

        Advance(60_000);
        var restored = CreateTracker("c");
        restored.Start(_now);

        restored.ApplyPeerObservations("b", _seedB.GetLocalObservations(includeAll: true, _now), _now);
        restored.HandlePeerDisconnected("b", _now);
        for (var second = 0; second < 120; second++)
        {
            _now = new ClockReading(_now.WallMs + 1_000, _now.MonotonicMs + 1_000);
            restored.Tick(new NullPeerEvidence(), _now);
        }

        Assert.Equal((expected, "batch"), (GetState(restored), restored.State.Find("id-n")?.Pool));
    }

    [Fact]
    public void A_seed_that_was_offline_does_not_bring_back_a_retired_node()
    {
        Advance(1_000);
        ConnectBoth();
        Advance(60_000);
        _seedA.RemoveNode(new NodeForgotten { NodeId = "id-n", TimeMs = _now.WallMs, Retired = true }, new MembershipEffects());

        _seedA.ApplyPeerObservations("b", _seedB.GetLocalObservations(includeAll: true, _now), _now);

        Assert.Null(GetState(_seedA));
    }

    [Fact]
    public void Latest_maintenance_command_wins_on_all_seeds()
    {
        ConnectBoth();
        _seedA.HandleMaintenance(
            _seedA.State.Find("id-n")!, new SetMaintenance { ForMs = 60_000, Reason = "new disk", User = "ann" }, _now);
        Assert.Single(_seedB.ApplyPeerCommands(_seedA.State.GetOperatorCommands(), _now, out _).Events.OfType<MaintenanceSet>());
        Assert.Equal("new disk", _seedB.State.Find("id-n")!.Observations.MaintenanceReason);
        Assert.Empty(_seedA.ApplyPeerCommands(_seedB.State.GetOperatorCommands(), _now, out _).Events);

        Advance(400, _seedA, _seedB);
        _seedB.HandleMaintenance(_seedB.State.Find("id-n")!, new SetMaintenance { ForMs = 0, User = "bob" }, _now);
        _seedA.ApplyPeerCommands(_seedB.State.GetOperatorCommands(), _now, out _);
        Assert.False(_seedA.State.Find("id-n")!.Observations.IsInMaintenance(_now.WallMs));
    }

    [Fact]
    public void Forgets_a_node_on_all_seeds_unless_it_has_reconnected_since()
    {
        ConnectBoth();
        _seedA.HandleLinkClosed(AgentAddress, "gone", _now);
        _seedB.HandleLinkClosed(AgentAddress, "gone", _now);
        Advance(60_000);
        _seedA.RemoveNode(_seedA.State.Find("id-n")!, "ann", _now);
        var commands = _seedA.State.GetOperatorCommands();
        _seedB.ApplyPeerCommands(commands, _now, out var forgotten);
        Assert.Equal(["id-n"], forgotten);
        Assert.Null(_seedB.State.Find("id-n"));

        Advance(1_000);
        Connect(_seedB);
        _seedB.ApplyPeerCommands(commands, _now, out forgotten);
        Assert.Empty(forgotten);
        Assert.NotNull(_seedB.State.Find("id-n"));
    }
}
