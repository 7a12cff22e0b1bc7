using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Retirement;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

public sealed class AvailabilityTrackerTests
{
    private static readonly Address AddressB = new("akka.ssl.tcp", "clustermonitor", "10.0.0.2", 4100);
    private static readonly Address AddressC = new("akka.ssl.tcp", "clustermonitor", "10.0.0.3", 4100);

    private readonly AvailabilityTracker _tracker;
    private readonly List<StateChanged> _changes = [];
    private readonly List<Address> _downedAddresses = [];
    private IPeerActivityProvider _evidence = new NullPeerEvidence();
    private ClockReading _now = new(1_700_000_000_000, 5_000);

    public AvailabilityTrackerTests()
        : this(new MembershipState())
    {
    }

    private AvailabilityTrackerTests(MembershipState state)
    {
        _tracker = new AvailabilityTracker(state, new NodeStateMachine("seed-1", FailureDetectionTimeouts.Create(2_700, 20_000)));
        RecordEffects(_tracker.Start(_now));
    }

    private static NodeHello CreateHello(string id, string name, ulong incarnation = 1, long startedMs = 1_000) => new()
    {
        NodeId = id,
        Name = name,
        Incarnation = incarnation,
        StartedMs = startedMs,
        ClockMs = 77,
    };

    private AvailabilityState GetState(string id) => _tracker.State.Find(id)!.Observations.State;

    private MembershipEffects RecordEffects(MembershipEffects effects)
    {
        _changes.AddRange(effects.Events.OfType<StateChanged>());
        _downedAddresses.AddRange(effects.MembersToDown);
        return effects;
    }

    private HelloRefused? Admit(NodeHello hello, Address address)
    {
        RecordEffects(_tracker.HandleHello(hello, address, _now, out var refusal));
        return refusal;
    }

    private void SendSample(string id, ulong incarnation = 1, long skewMs = 0) =>
        RecordEffects(_tracker.HandleSample(NodeSampledFactory.Create(id, incarnation, _now.WallMs, skewMs), _evidence, _now));

    private void Advance(long ms, Action? onTick = null)
    {
        for (var remainingMs = ms; remainingMs > 0; remainingMs -= 200)
        {
            _now = new ClockReading(_now.WallMs + 200, _now.MonotonicMs + 200);
            onTick?.Invoke();
            RecordEffects(_tracker.Tick(_evidence, _now));
        }
    }

    [Fact]
    public void Stops_reporting_all_healthy_more_than_one_slow_tick_before_a_node_becomes_suspect()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        SendSample("id-b");
        Advance(1_200);
        Assert.True(_tracker.AreAllNodesHealthy);
        Advance(200);
        Assert.False(_tracker.AreAllNodesHealthy);
        Advance(1_000);
        Assert.Equal(AvailabilityUp, GetState("id-b"));
        Advance(200, () => SendSample("id-b"));
        Assert.True(_tracker.AreAllNodesHealthy);
        RecordEffects(_tracker.HandleLinkClosed(AddressB, "broken", _now));
        Advance(200);
        Assert.False(_tracker.AreAllNodesHealthy);
    }

    [Theory]
    [InlineData(false, AvailabilityUnknown, AvailabilityDown)]
    [InlineData(true, AvailabilityUp, AvailabilityUnreachable)]
    public void Extends_the_startup_grace_period_while_agents_keep_connecting(
        bool takesOver, AvailabilityState stateWhileWaiting, AvailabilityState finalState)
    {
        var ids = Enumerable.Range(0, 21).Select(n => $"n{n}").ToList();
        foreach (var (n, id) in ids.Index())
        {
            Admit(CreateHello(id, id), AddressB.WithPort(5_000 + n));
            SendSample(id);
        }

        _tracker.State.Apply(new SeedLivenessMarker { TimeMs = _now.WallMs });
        RecordEffects(_tracker.Start(_now, takesOver ? 0 : null));
        foreach (var (n, id) in ids.Skip(1).Index())
        {
            Advance(2_000);
            Admit(CreateHello(id, id), AddressC.WithPort(5_000 + n));
        }

        Assert.Equal(stateWhileWaiting, GetState("n0"));
        Advance(3_000);
        Assert.Equal(finalState, GetState("n0"));
    }

    [Theory]
    [InlineData(true, 40, AvailabilityUnknown)]
    [InlineData(true, 45, AvailabilityDown)]
    [InlineData(false, 20, AvailabilityDown)]
    public void A_limited_number_of_agent_links_extends_the_startup_grace_period(bool isAgent, int linkCount, AvailabilityState state)
    {
        foreach (var n in Enumerable.Range(0, 10))
        {
            Admit(CreateHello($"n{n}", $"n{n}"), AddressB.WithPort(5_000 + n));
            SendSample($"n{n}");
        }

        _tracker.State.Apply(new SeedLivenessMarker { TimeMs = _now.WallMs });
        RecordEffects(_tracker.Start(_now));
        foreach (var n in Enumerable.Range(0, linkCount))
        {
            Advance(2_000);
            RecordEffects(_tracker.HandleLinkOpened(AddressB.WithPort(5_000), _now, isAgent));
            RecordEffects(_tracker.HandleLinkClosed(AddressB.WithPort(5_000), "timed out", _now));
        }

        Assert.Equal((state, state), (GetState("n0"), GetState("n1")));
    }

    [Fact]
    public void An_unknown_node_says_that_it_was_down_before_the_seed_restarted()
    {
        Admit(CreateHello("n0", "n0"), AddressB);
        SendSample("n0");
        Advance(120_000);
        _tracker.State.Apply(new SeedLivenessMarker { TimeMs = _now.WallMs });
        RecordEffects(_tracker.Start(_now));

        var node = _tracker.State.Nodes["n0"];
        Assert.Equal(AvailabilityUnknown, GetState("n0"));
        Assert.StartsWith("down when last observed; no data: ", node.GetStatus(_now.WallMs).Reason, StringComparison.Ordinal);

        Advance(120_000);
        Assert.DoesNotContain("last observed", node.GetStatus(_now.WallMs).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void An_agent_that_restarts_after_its_handshake_waits_with_the_others()
    {
        foreach (var n in Enumerable.Range(0, 21))
        {
            Admit(CreateHello($"n{n}", $"n{n}"), AddressB.WithPort(5_000 + n));
            SendSample($"n{n}");
        }

        _tracker.State.Apply(new SeedLivenessMarker { TimeMs = _now.WallMs });
        RecordEffects(_tracker.Start(_now));
        Admit(CreateHello("n0", "n0"), AddressB.WithPort(5_000));
        RecordEffects(_tracker.HandleLinkClosed(AddressB.WithPort(5_000), "peer is restarting", _now, willReconnect: true));
        foreach (var n in Enumerable.Range(1, 20))
        {
            Advance(2_000);
            Admit(CreateHello($"n{n}", $"n{n}"), AddressC.WithPort(5_000 + n));
        }

        Assert.Equal(AvailabilityUnknown, GetState("n0"));
        Advance(5_000);
        Assert.Equal(AvailabilityUnreachable, GetState("n0"));
    }

    [Fact]
    public void An_agent_that_restarts_late_in_the_grace_period_is_not_unreachable_until_it_ends()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        SendSample("id-b");
        _tracker.State.Apply(new SeedLivenessMarker { TimeMs = _now.WallMs });
        RecordEffects(_tracker.Start(_now));
        _evidence = new DelayedPeerEvidence();
        Advance(30_000);
        Admit(CreateHello("id-b", "b"), AddressB);
        Advance(5_000);

        RecordEffects(_tracker.HandleLinkClosed(AddressB, "peer is restarting", _now, willReconnect: true));
        Assert.Equal(AvailabilitySuspect, GetState("id-b"));

        // Simulate a GC pause on the seed by advancing the clock without a tick.
        _now = new ClockReading(_now.WallMs + 2_000, _now.MonotonicMs + 2_000);
        Advance(10_000);
        Assert.Equal(AvailabilitySuspect, GetState("id-b"));

        _evidence = new NullPeerEvidence();
        Advance(4_000);
        Assert.Equal(AvailabilityUnreachable, GetState("id-b"));
    }

    [Fact]
    public void Waits_at_most_two_minutes_for_delayed_agents_after_a_takeover()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        SendSample("id-b");
        _tracker.State.Apply(new SeedLivenessMarker { TimeMs = _now.WallMs });
        RecordEffects(_tracker.Start(_now, activeSinceMs: 0));
        _evidence = new DelayedPeerEvidence();
        Advance(119_000);
        Assert.Equal(AvailabilityUp, GetState("id-b"));
        Advance(1_000);
        Assert.Equal(AvailabilityUnreachable, GetState("id-b"));
    }

    private sealed class DelayedPeerEvidence : IPeerActivityProvider
    {
        public bool AreAgentReconnectsDelayed => true;

        public long? GetIdleMs(Address address) => null;
    }

    [Fact]
    public void Ended_maintenance_is_not_restored_from_a_snapshot()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        var node = _tracker.State.Find("id-b")!;
        RecordEffects(_tracker.HandleMaintenance(node, new SetMaintenance { ForMs = 8 * 3_600_000 }, _now));
        Advance(1_000);
        RecordEffects(_tracker.HandleMaintenance(node, new SetMaintenance { ForMs = 0 }, _now));
        var state = new MembershipState();
        state.Load(_tracker.State.ToSnapshot(_now.WallMs));
        var restarted = new AvailabilityTrackerTests(state);
        Assert.False(restarted._tracker.State.Find("id-b")!.Observations.IsInMaintenance(_now.WallMs));
    }

    [Fact]
    public void Persists_a_hello_once_and_without_volatile_fields()
    {
        var effects = RecordEffects(_tracker.HandleHello(CreateHello("id-b", "b"), AddressB, _now, out var refusal));
        Assert.Null(refusal);
        var registered = Assert.Single(effects.Events.OfType<NodeRegistered>());
        Assert.Equal(0, registered.Hello.ClockMs);
        Assert.Equal(AddressB.ToString(), registered.Hello.Address);

        var repeated = CreateHello("id-b", "b");
        repeated.ClockMs = 99;
        Assert.Empty(_tracker.HandleHello(repeated, AddressB, _now, out _).Events.OfType<NodeRegistered>());
    }

    [Fact]
    public void Never_downs_an_unreachable_member_that_delivers_samples()
    {
        _tracker.HandleMemberStatus(new(AddressB, MemberStatus.Up, IsSeed: false), _now);
        Admit(CreateHello("id-b", "b"), AddressB);
        Assert.Equal(AvailabilityJoining, GetState("id-b"));
        SendSample("id-b");
        _tracker.HandleReachability(new(AddressB, IsReachable: false), _now);
        Advance(60_000, () => SendSample("id-b"));
        Assert.Equal(AvailabilityUp, GetState("id-b"));
        Assert.Equal("Up", _changes[^1].Evidence.MemberStatus);
        Assert.Empty(_downedAddresses);
    }

    [Fact]
    public void Closed_link_affects_only_the_node_at_that_address()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        Admit(CreateHello("id-c", "c"), AddressC);
        SendSample("id-b");
        SendSample("id-c");
        RecordEffects(_tracker.HandleLinkClosed(AddressB, "connection closed", _now));
        Assert.Equal(AvailabilitySuspect, GetState("id-b"));
        Assert.Equal(AvailabilityUp, GetState("id-c"));
    }

    [Fact]
    public void Admits_a_new_process_at_the_same_address_regardless_of_its_start_time()
    {
        Admit(CreateHello("id-b", "b", incarnation: 1, startedMs: 90_000_000), AddressB);
        SendSample("id-b");
        Assert.Null(Admit(CreateHello("id-b", "b", incarnation: 2, startedMs: 1_000), AddressB));
        Assert.Equal(
            HelloRefusal.StaleIncarnation, Admit(CreateHello("id-b", "b", incarnation: 1, startedMs: 90_000_000), AddressB)?.Reason);
        SendSample("id-b", incarnation: 2);
        Assert.Equal(
            HelloRefusal.StaleIncarnation,
            Admit(
                CreateHello("id-b", "b", incarnation: 3, startedMs: 500),
                new Address("akka.ssl.tcp", "clustermonitor", "10.0.0.2", 4101))?.Reason);
    }

    [Fact]
    public void Rejects_a_name_in_use_and_records_the_refusal_once()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        Assert.NotNull(Admit(CreateHello("id-c", "b"), AddressC));
        Assert.NotNull(Admit(CreateHello("id-c", "b"), AddressC));
        var refused = Assert.Single(_tracker.State.RejectedAdmissions);
        Assert.Contains("id-c", refused.ClaimedBy, StringComparison.Ordinal);
    }

    [Fact]
    public void Reassigns_the_name_of_a_disconnected_node_and_keeps_its_history_under_a_new_name()
    {
        Admit(CreateHello("id-b-0123456", "b"), AddressB);
        SendSample("id-b-0123456");
        RecordEffects(_tracker.HandleLinkClosed(AddressB, "connection closed", _now));
        Assert.Null(Admit(CreateHello("id-c", "b"), AddressC));
        Assert.Equal("id-c", _tracker.State.FindByName("b")!.Hello.NodeId);
        Assert.Equal("b~id-b-012", _tracker.State.Find("id-b-0123456")!.Hello.Name);
        Assert.NotEmpty(_tracker.State.Find("id-b-0123456")!.History.Transitions);
    }

    [Fact]
    public void A_node_retires_when_a_rebuilt_host_takes_its_name_with_a_new_id()
    {
        var policy = new RetirementPolicy(_tracker.Corrector.Impairments);
        Admit(CreateHello("id-b", "b"), AddressB);
        Advance(60_000);
        Assert.Empty(policy.Update(_tracker.State, long.MaxValue, _now.MonotonicMs));

        Assert.Null(Admit(CreateHello("id-c", "b"), AddressC));
        Assert.Equal("id-b", Assert.Single(policy.Update(_tracker.State, long.MaxValue, _now.MonotonicMs)).Hello.NodeId);
    }

    [Fact]
    public void Renamed_node_keeps_its_availability_history()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        SendSample("id-b");
        Assert.Null(Admit(CreateHello("id-b", "new-name", incarnation: 2, startedMs: 2_000), AddressB));
        Assert.Null(_tracker.State.FindByName("b"));
        Assert.Equal(3, _tracker.State.FindByName("new-name")!.History.Transitions.Count);
    }

    [Fact]
    public void New_incarnation_at_another_address_ends_the_old_one_and_downs_its_member()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        _tracker.HandleMemberStatus(new(AddressB, MemberStatus.Up, IsSeed: false), _now);
        RecordEffects(_tracker.HandleLinkClosed(AddressB, "connection closed", _now));
        var effects = RecordEffects(
            _tracker.HandleHello(CreateHello("id-b", "b", incarnation: 2, startedMs: 2_000), AddressC, _now, out var refusal));
        Assert.Null(refusal);
        Assert.Equal([new AgentTerminated("id-b", 1)], effects.TerminatedAgents);
        Assert.Equal([AddressB], effects.MembersToDown);
    }

    [Fact]
    public void Does_not_down_an_agent_that_reuses_the_address_of_a_failed_node()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        RecordEffects(_tracker.HandleLinkClosed(AddressB, "connection closed", _now));
        Admit(CreateHello("id-c", "c"), AddressB);
        _tracker.HandleMemberStatus(new(AddressB, MemberStatus.Up, IsSeed: false), _now);
        Advance(60_000, () => SendSample("id-c"));
        Assert.Equal((AvailabilityDown, AvailabilityUp), (GetState("id-b"), GetState("id-c")));
        Assert.Null(Admit(CreateHello("id-b", "b", incarnation: 2, startedMs: 2_000), AddressC));
        Assert.Empty(_downedAddresses);
    }

    [Fact]
    public void Rejects_a_copied_key_from_another_host_and_reports_both_addresses()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        SendSample("id-b");
        var effects = RecordEffects(
            _tracker.HandleHello(CreateHello("id-b", "b", incarnation: 2, startedMs: 2_000), AddressC, _now, out var refusal));
        Assert.Equal(HelloRefusal.NotAuthorized, refusal?.Reason);
        var refusalEvent = Assert.Single(effects.Events.OfType<AdmissionRejected>());
        Assert.Contains("10.0.0.3", refusalEvent.ClaimedBy, StringComparison.Ordinal);
        Assert.Contains("is already connected from 10.0.0.2", refusalEvent.Reason, StringComparison.Ordinal);
        Assert.Contains("clustermonitor cert revoke b", refusalEvent.Reason, StringComparison.Ordinal);
        Assert.Equal(AvailabilityUp, GetState("id-b"));
        Assert.Empty(_downedAddresses);
    }

    [Fact]
    public void Records_a_repeated_peer_refusal_once()
    {
        var refused = new PeerRejected("web-1", "agent at 10.0.0.3", "the certificate of web-1 was revoked");
        Assert.Single(_tracker.HandlePeerRejected(refused, _now).Events);
        Assert.Empty(_tracker.HandlePeerRejected(refused, _now).Events);
        Assert.Single(_tracker.HandlePeerRejected(refused with { Name = "web-2" }, _now).Events);
    }

    [Fact]
    public void Downs_the_member_of_a_failed_node_after_the_timeout()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        _tracker.HandleMemberStatus(new(AddressB, MemberStatus.Up, IsSeed: false), _now);
        SendSample("id-b");
        RecordEffects(_tracker.HandleLinkClosed(AddressB, "connection closed", _now));
        RecordEffects(_tracker.HandleReachability(new(AddressB, IsReachable: false), _now));
        Advance(20_800);
        Assert.Empty(_downedAddresses);
        Advance(400);
        Assert.Equal([AddressB], _downedAddresses);

        // The down request is repeated until the cluster removes the member.
        Advance(5_200);
        Assert.Equal(AvailabilityDown, GetState("id-b"));
        Assert.Equal([AddressB, AddressB], _downedAddresses);
        _tracker.HandleMemberStatus(new(AddressB, MemberStatus.Removed, IsSeed: false), _now);
        Advance(60_000);
        Assert.Equal(2, _downedAddresses.Count);
    }

    [Fact]
    public void Downs_a_member_that_left_only_after_its_link_closes()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        _tracker.HandleMemberStatus(new(AddressB, MemberStatus.Up, IsSeed: false), _now);
        RecordEffects(_tracker.HandleGracefulShutdown(AddressB, _now));
        Advance(5_000);
        Assert.Empty(_downedAddresses);
        RecordEffects(_tracker.HandleLinkClosed(AddressB, "connection closed", _now));
        Advance(200);
        Assert.Equal([AddressB], _downedAddresses);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_hello_that_is_overtaken_by_the_goodbye_does_not_cause_an_outage(bool isSameAddress)
    {
        var address = isSameAddress ? AddressB : AddressC;
        Admit(CreateHello("id-b", "b"), AddressB);
        SendSample("id-b");
        RecordEffects(_tracker.HandleLinkClosed(AddressB, "connection closed", _now));
        RecordEffects(_tracker.HandleGracefulShutdown(address, _now));
        RecordEffects(_tracker.HandleLinkClosed(address, "peer shut down", _now));
        Assert.Null(Admit(CreateHello("id-b", "b"), address));
        Advance(29_000);
        Assert.Equal(AvailabilityLeft, GetState("id-b"));

        Admit(CreateHello("id-b", "b", startedMs: 2_000), address);
        SendSample("id-b");
        Assert.Equal(AvailabilityUp, GetState("id-b"));
    }

    [Fact]
    public void Does_not_down_the_new_member_of_a_node_that_rejoins()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        SendSample("id-b");
        Advance(30_000);
        Admit(CreateHello("id-b", "b", incarnation: 2, startedMs: 2_000), AddressB);
        _tracker.HandleMemberStatus(new(AddressB, MemberStatus.Joining, IsSeed: false), _now);
        Advance(1_000);
        Assert.Empty(_downedAddresses);
    }

    [Fact]
    public void Downs_an_unreachable_member_that_never_registered()
    {
        _tracker.HandleMemberStatus(new(AddressB, MemberStatus.Joining, IsSeed: false), _now);
        _tracker.HandleReachability(new(AddressB, IsReachable: false), _now);
        Advance(20_200);
        Assert.Equal([AddressB], _downedAddresses);
    }

    [Fact]
    public void Never_downs_a_seed()
    {
        Admit(CreateHello("id-s", "s"), AddressB);
        _tracker.HandleMemberStatus(new(AddressB, MemberStatus.Up, IsSeed: true), _now);
        _tracker.HandleReachability(new(AddressB, IsReachable: false), _now);
        Advance(60_000);
        Assert.Empty(_downedAddresses);
    }

    [Fact]
    public void Short_seed_pause_does_not_change_node_state()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        SendSample("id-b");
        _now = new ClockReading(_now.WallMs + 6_000, _now.MonotonicMs + 6_000);
        RecordEffects(_tracker.Tick(new NullPeerEvidence(), _now));
        Assert.Equal(AvailabilityUp, GetState("id-b"));
    }

    [Fact]
    public void Records_a_long_seed_pause_as_unknown()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        SendSample("id-b");
        var pausedAtMs = _now.WallMs;
        _now = new ClockReading(_now.WallMs + 60_000, _now.MonotonicMs + 60_000);
        SendSample("id-b");
        Assert.Equal([AvailabilityUnknown, AvailabilityUp], _changes.TakeLast(2).Select(c => c.To));
        Assert.Equal(pausedAtMs, _changes[^2].TimeMs);
    }

    [Fact]
    public void Restores_nodes_after_a_restart_and_marks_previously_up_nodes_as_unknown()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        Admit(CreateHello("id-c", "c"), AddressC);
        SendSample("id-b");
        RecordEffects(_tracker.HandleGracefulShutdown(AddressC, _now));

        var state = new MembershipState();
        state.Load(_tracker.State.ToSnapshot(_now.WallMs));
        var restarted = new AvailabilityTrackerTests(state);
        Assert.Equal(AvailabilityUnknown, restarted.GetState("id-b"));
        Assert.Equal(AvailabilityLeft, restarted.GetState("id-c"));
        Assert.Equal(_tracker.State.Find("id-b")!.Hello, state.Find("id-b")!.Hello);
    }

    [Fact]
    public void Reserves_node_names_during_the_grace_period_after_a_restart()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        var state = new MembershipState();
        state.Load(_tracker.State.ToSnapshot(_now.WallMs));
        var restarted = new AvailabilityTrackerTests(state);
        Assert.Equal(HelloRefusal.NameTaken, restarted.Admit(CreateHello("id-c", "b"), AddressC)?.Reason);
        restarted.Advance(24_000);
        Assert.Null(restarted.Admit(CreateHello("id-c", "b"), AddressC));
    }

    [Fact]
    public void Replaying_events_produces_the_same_state()
    {
        var state = new MembershipState();
        var events = new List<Google.Protobuf.IMessage>();
        events.AddRange(_tracker.HandleHello(CreateHello("id-b", "b"), AddressB, _now, out _).Events);
        events.AddRange(_tracker.HandleLinkClosed(AddressB, "connection closed", _now).Events);
        events.AddRange(_tracker.HandleHello(CreateHello("id-c", "b"), AddressC, _now, out _).Events);
        events.AddRange(
            _tracker.HandleMaintenance(_tracker.State.Find("id-c")!, new SetMaintenance { ForMs = 5_000, Reason = "disk" }, _now).Events);
        events.AddRange(_tracker.HandleHello(CreateHello("id-d", "b"), AddressB, _now, out _).Events);
        foreach (var stored in events)
        {
            state.Apply(stored);
        }

        Assert.Equal(_tracker.State.ToSnapshot(_now.WallMs), state.ToSnapshot(_now.WallMs));
    }

    [Fact]
    public void Forgetting_a_node_removes_its_id_and_name()
    {
        Admit(CreateHello("id-b", "b"), AddressB);
        RecordEffects(_tracker.RemoveNode(_tracker.State.Find("id-b")!, "ops", _now));
        Assert.Null(_tracker.State.Find("id-b"));
        Assert.Null(_tracker.State.FindByName("b"));
        RecordEffects(_tracker.HandleLinkClosed(AddressB, "connection closed", _now));
    }
}
