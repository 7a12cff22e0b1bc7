using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Tests.Membership;

public sealed class AvailabilityTrackerTests
{
    private static readonly Address AtB = new("akka.ssl.tcp", "clustermonitor", "10.0.0.2", 4100);
    private static readonly Address AtC = new("akka.ssl.tcp", "clustermonitor", "10.0.0.3", 4100);

    private readonly AvailabilityTracker _watch;
    private readonly List<StateChanged> _changes = [];
    private readonly List<Address> _downs = [];
    private IPeerEvidence _evidence = new NoLinks();
    private ClockReading _now = new(1_700_000_000_000, 5_000);

    public AvailabilityTrackerTests()
        : this(new MembershipState())
    {
    }

    private AvailabilityTrackerTests(MembershipState book)
    {
        _watch = new AvailabilityTracker(book, new NodeStateMachine("seed-1", AvailabilityTiming.Of(2_700, 20_000)));
        Take(_watch.Start(_now));
    }

    private static NodeHello Hello(string id, string name, ulong incarnation = 1, long started = 1_000) => new()
    {
        NodeId = id,
        Name = name,
        Incarnation = incarnation,
        StartedMs = started,
        ClockMs = 77,
        Schema = new SchemaAnnounced { Hash = 5 },
    };

    private AvailabilityState StateOf(string id) => _watch.Book.Find(id)!.Facts.State;

    private MembershipEffects Take(MembershipEffects effects)
    {
        _changes.AddRange(effects.Events.OfType<StateChanged>());
        _downs.AddRange(effects.Downs);
        return effects;
    }

    private HelloRefused? Claim(NodeHello hello, Address address)
    {
        Take(_watch.Hello(hello, address, _now, out var refusal));
        return refusal;
    }

    private void Sample(string id, ulong incarnation = 1, long skew = 0) =>
        Take(_watch.Sample(SampledNode.Of(id, incarnation, _now.WallMs, skew), _now));

    private void Wait(long ms, Action? eachTick = null)
    {
        for (var left = ms; left > 0; left -= 200)
        {
            _now = new ClockReading(_now.WallMs + 200, _now.MonoMs + 200);
            eachTick?.Invoke();
            Take(_watch.Tick(_evidence, _now));
        }
    }

    [Fact]
    public void The_calm_ends_more_than_a_slow_tick_before_a_silent_node_is_suspect()
    {
        Claim(Hello("id-b", "b"), AtB);
        Sample("id-b");
        Wait(1_200);
        Assert.True(_watch.IsCalm);
        Wait(200);
        Assert.False(_watch.IsCalm);
        Wait(1_000);
        Assert.Equal(AvailabilityUp, StateOf("id-b"));
        Wait(200, () => Sample("id-b"));
        Assert.True(_watch.IsCalm);
        Take(_watch.LinkClosed(AtB, "broken", _now));
        Wait(200);
        Assert.False(_watch.IsCalm);
    }

    [Theory]
    [InlineData(false, AvailabilityUnknown, AvailabilityDown)]
    [InlineData(true, AvailabilityUp, AvailabilityUnreachable)]
    public void A_new_judge_waits_for_the_rest_while_agents_keep_arriving(bool takesOver, AvailabilityState waits, AvailabilityState then)
    {
        var ids = Enumerable.Range(0, 21).Select(n => $"n{n}").ToList();
        foreach (var (n, id) in ids.Index())
        {
            Claim(Hello(id, id), AtB.WithPort(5_000 + n));
            Sample(id);
        }

        _watch.Book.Apply(new SeedWatched { TimeMs = _now.WallMs });
        Take(_watch.Start(_now, takesOver ? 0 : null));
        foreach (var (n, id) in ids.Skip(1).Index())
        {
            Wait(2_000);
            Claim(Hello(id, id), AtC.WithPort(5_000 + n));
        }

        Assert.Equal(waits, StateOf("n0"));
        Wait(3_000);
        Assert.Equal(then, StateOf("n0"));
    }

    [Fact]
    public void A_judge_that_takes_over_waits_while_seeds_are_silent_but_only_for_two_minutes()
    {
        Claim(Hello("id-b", "b"), AtB);
        Sample("id-b");
        _watch.Book.Apply(new SeedWatched { TimeMs = _now.WallMs });
        Take(_watch.Start(_now, watchesSinceMs: 0));
        _evidence = new Delayed();
        Wait(119_000);
        Assert.Equal(AvailabilityUp, StateOf("id-b"));
        Wait(1_000);
        Assert.Equal(AvailabilityUnreachable, StateOf("id-b"));
    }

    private sealed class Delayed : IPeerEvidence
    {
        public bool AgentsAreDelayed => true;

        public long? SilentMs(Address address) => null;
    }

    [Fact]
    public void A_maintenance_that_was_ended_does_not_come_back_with_a_snapshot()
    {
        Claim(Hello("id-b", "b"), AtB);
        var node = _watch.Book.Find("id-b")!;
        Take(_watch.Maintenance(node, new SetMaintenance { ForMs = 8 * 3_600_000 }, _now));
        Wait(1_000);
        Take(_watch.Maintenance(node, new SetMaintenance { ForMs = 0 }, _now));
        var book = new MembershipState();
        book.Load(_watch.Book.ToSnapshot(_now.WallMs));
        var after = new AvailabilityTrackerTests(book);
        Assert.False(after._watch.Book.Find("id-b")!.Facts.InMaintenance(_now.WallMs));
    }

    [Fact]
    public void A_hello_is_written_down_without_what_changes_each_time()
    {
        var effects = Take(_watch.Hello(Hello("id-b", "b"), AtB, _now, out var refusal));
        Assert.Null(refusal);
        var registered = Assert.Single(effects.Events.OfType<NodeRegistered>());
        Assert.Null(registered.Hello.Schema);
        Assert.Equal(0, registered.Hello.ClockMs);
        Assert.Equal(AtB.ToString(), registered.Hello.Address);

        var again = Hello("id-b", "b");
        again.ClockMs = 99;
        Assert.Empty(_watch.Hello(again, AtB, _now, out _).Events.OfType<NodeRegistered>());
    }

    [Fact]
    public void The_cluster_has_no_say_in_a_nodes_state_and_is_named_in_its_evidence()
    {
        _watch.Members.Set(AtB, MemberStatus.Up, isSeed: false);
        Claim(Hello("id-b", "b"), AtB);
        Assert.Equal(AvailabilityJoining, StateOf("id-b"));
        Sample("id-b");
        _watch.Members.Reach(AtB, _now.MonoMs);
        Wait(60_000, () => Sample("id-b"));
        Assert.Equal(AvailabilityUp, StateOf("id-b"));
        Assert.Equal("Up", _changes[^1].Evidence.MemberStatus);
        Assert.Empty(_downs);
    }

    [Fact]
    public void News_of_an_address_is_news_of_the_node_there_and_of_no_other()
    {
        Claim(Hello("id-b", "b"), AtB);
        Claim(Hello("id-c", "c"), AtC);
        Sample("id-b");
        Sample("id-c");
        Take(_watch.LinkClosed(AtB, "link closed", _now));
        Assert.Equal(AvailabilitySuspect, StateOf("id-b"));
        Assert.Equal(AvailabilityUp, StateOf("id-c"));
    }

    [Fact]
    public void A_process_that_starts_at_the_same_port_is_admitted_whatever_its_clock_says_though_the_link_is_alive()
    {
        Claim(Hello("id-b", "b", incarnation: 1, started: 90_000_000), AtB);
        Sample("id-b");
        Assert.Null(Claim(Hello("id-b", "b", incarnation: 2, started: 1_000), AtB));
        Assert.Equal(HelloRefusal.StaleIncarnation, Claim(Hello("id-b", "b", incarnation: 1, started: 90_000_000), AtB)?.Reason);
        Sample("id-b", incarnation: 2);
        Assert.Equal(
            HelloRefusal.StaleIncarnation,
            Claim(
                Hello("id-b", "b", incarnation: 3, started: 500), new Address("akka.ssl.tcp", "clustermonitor", "10.0.0.2", 4101))?.Reason);
    }

    [Fact]
    public void A_name_is_refused_while_its_owner_is_connected_and_the_refusal_is_written_down_once()
    {
        Claim(Hello("id-b", "b"), AtB);
        Assert.NotNull(Claim(Hello("id-c", "b"), AtC));
        Assert.NotNull(Claim(Hello("id-c", "b"), AtC));
        var refused = Assert.Single(_watch.Book.Refusals);
        Assert.Contains("id-c", refused.ClaimedBy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_name_whose_owner_is_gone_passes_on_and_the_old_owner_keeps_its_history_under_another()
    {
        Claim(Hello("id-b-0123456", "b"), AtB);
        Sample("id-b-0123456");
        Take(_watch.LinkClosed(AtB, "link closed", _now));
        Assert.Null(Claim(Hello("id-c", "b"), AtC));
        Assert.Equal("id-c", _watch.Book.FindByName("b")!.Hello.NodeId);
        Assert.Equal("b~id-b-012", _watch.Book.Find("id-b-0123456")!.Hello.Name);
        Assert.NotEmpty(_watch.Book.Find("id-b-0123456")!.Ledger.Transitions);
    }

    [Fact]
    public void A_renamed_host_keeps_its_ledger()
    {
        Claim(Hello("id-b", "b"), AtB);
        Sample("id-b");
        Assert.Null(Claim(Hello("id-b", "new-name", incarnation: 2, started: 2_000), AtB));
        Assert.Null(_watch.Book.FindByName("b"));
        Assert.Equal(3, _watch.Book.FindByName("new-name")!.Ledger.Transitions.Count);
    }

    [Fact]
    public void A_newer_incarnation_elsewhere_seals_the_old_one_and_takes_its_member_out()
    {
        Claim(Hello("id-b", "b"), AtB);
        _watch.Members.Set(AtB, MemberStatus.Up, isSeed: false);
        Take(_watch.LinkClosed(AtB, "link closed", _now));
        var effects = Take(_watch.Hello(Hello("id-b", "b", incarnation: 2, started: 2_000), AtC, _now, out var refusal));
        Assert.Null(refusal);
        Assert.Equal([new AgentGone("id-b", 1)], effects.Gone);
        Assert.Equal([AtB], effects.Downs);
    }

    [Fact]
    public void An_agent_that_got_the_address_of_a_dead_one_stays_a_member_also_when_that_one_comes_back()
    {
        Claim(Hello("id-b", "b"), AtB);
        Take(_watch.LinkClosed(AtB, "link closed", _now));
        Claim(Hello("id-c", "c"), AtB);
        _watch.Members.Set(AtB, MemberStatus.Up, isSeed: false);
        Wait(60_000, () => Sample("id-c"));
        Assert.Equal((AvailabilityDown, AvailabilityUp), (StateOf("id-b"), StateOf("id-c")));
        Assert.Null(Claim(Hello("id-b", "b", incarnation: 2, started: 2_000), AtC));
        Assert.Empty(_downs);
    }

    [Fact]
    public void A_copied_key_on_another_machine_is_refused_while_the_first_one_is_connected_and_both_are_shown()
    {
        Claim(Hello("id-b", "b"), AtB);
        Sample("id-b");
        var effects = Take(_watch.Hello(Hello("id-b", "b", incarnation: 2, started: 2_000), AtC, _now, out var refusal));
        Assert.Equal(HelloRefusal.NotAuthorized, refusal?.Reason);
        var shown = Assert.Single(effects.Events.OfType<ClaimRefused>());
        Assert.Contains("10.0.0.3", shown.ClaimedBy, StringComparison.Ordinal);
        Assert.Contains("is connected from 10.0.0.2", shown.Reason, StringComparison.Ordinal);
        Assert.Contains("Seed cert revoke b", shown.Reason, StringComparison.Ordinal);
        Assert.Equal(AvailabilityUp, StateOf("id-b"));
        Assert.Empty(_downs);
    }

    [Fact]
    public void The_same_refusal_of_a_peer_is_written_down_once()
    {
        var refused = new PeerRefused("web-1", "agent at 10.0.0.3", "the certificate of web-1 was revoked");
        Assert.Single(_watch.Refused(refused, _now).Events);
        Assert.Empty(_watch.Refused(refused, _now).Events);
        Assert.Single(_watch.Refused(refused with { Name = "web-2" }, _now).Events);
    }

    [Fact]
    public void A_dead_node_is_taken_out_of_the_cluster_once_its_time_is_up()
    {
        Claim(Hello("id-b", "b"), AtB);
        _watch.Members.Set(AtB, MemberStatus.Up, isSeed: false);
        Sample("id-b");
        Take(_watch.LinkClosed(AtB, "link closed", _now));
        Wait(20_800);
        Assert.Empty(_downs);
        Wait(400);
        Assert.Equal([AtB], _downs);
        Assert.Equal(AvailabilityDown, StateOf("id-b"));

        // It is asked for again until the cluster has done it.
        Wait(5_200);
        Assert.Equal([AtB, AtB], _downs);
        _watch.Members.Set(AtB, MemberStatus.Removed, isSeed: false);
        Wait(60_000);
        Assert.Equal(2, _downs.Count);
    }

    [Fact]
    public void A_member_that_left_is_taken_out_a_second_after_its_link_closed()
    {
        Claim(Hello("id-b", "b"), AtB);
        _watch.Members.Set(AtB, MemberStatus.Up, isSeed: false);
        Take(_watch.Goodbye(AtB, _now));
        Wait(5_000);
        Assert.Empty(_downs);
        Take(_watch.LinkClosed(AtB, "link closed", _now));
        Wait(200);
        Assert.Equal([AtB], _downs);
    }

    [Fact]
    public void A_node_that_comes_back_from_down_keeps_its_new_member()
    {
        Claim(Hello("id-b", "b"), AtB);
        Sample("id-b");
        Wait(30_000);
        Claim(Hello("id-b", "b", incarnation: 2, started: 2_000), AtB);
        _watch.Members.Set(AtB, MemberStatus.Joining, isSeed: false);
        Wait(1_000);
        Assert.Empty(_downs);
    }

    [Fact]
    public void An_unreachable_member_that_never_said_hello_is_taken_out_as_well()
    {
        _watch.Members.Set(AtB, MemberStatus.Joining, isSeed: false);
        _watch.Members.Reach(AtB, _now.MonoMs);
        Wait(20_200);
        Assert.Equal([AtB], _downs);
    }

    [Fact]
    public void A_seed_is_never_taken_out()
    {
        Claim(Hello("id-s", "s"), AtB);
        _watch.Members.Set(AtB, MemberStatus.Up, isSeed: true);
        _watch.Members.Reach(AtB, _now.MonoMs);
        Wait(60_000);
        Assert.Empty(_downs);
    }

    [Fact]
    public void A_seed_that_was_held_up_for_a_moment_blames_nobody()
    {
        Claim(Hello("id-b", "b"), AtB);
        Sample("id-b");
        _now = new ClockReading(_now.WallMs + 6_000, _now.MonoMs + 6_000);
        Take(_watch.Tick(new NoLinks(), _now));
        Assert.Equal(AvailabilityUp, StateOf("id-b"));
    }

    [Fact]
    public void A_seed_that_was_stopped_for_long_did_not_watch()
    {
        Claim(Hello("id-b", "b"), AtB);
        Sample("id-b");
        var stopped = _now.WallMs;
        _now = new ClockReading(_now.WallMs + 60_000, _now.MonoMs + 60_000);
        Sample("id-b");
        Assert.Equal([AvailabilityUnknown, AvailabilityUp], _changes.TakeLast(2).Select(c => c.To));
        Assert.Equal(stopped, _changes[^2].TimeMs);
    }

    [Fact]
    public void After_a_restart_the_book_is_the_same_and_the_absence_is_unknown()
    {
        Claim(Hello("id-b", "b"), AtB);
        Claim(Hello("id-c", "c"), AtC);
        Sample("id-b");
        Take(_watch.Goodbye(AtC, _now));

        var book = new MembershipState();
        book.Load(_watch.Book.ToSnapshot(_now.WallMs));
        var after = new AvailabilityTrackerTests(book);
        Assert.Equal(AvailabilityUnknown, after.StateOf("id-b"));
        Assert.Equal(AvailabilityLeft, after.StateOf("id-c"));
        Assert.Equal(_watch.Book.Find("id-b")!.Hello, book.Find("id-b")!.Hello);
    }

    [Fact]
    public void A_name_is_kept_for_its_owner_while_it_may_still_come_back_after_a_restart()
    {
        Claim(Hello("id-b", "b"), AtB);
        var book = new MembershipState();
        book.Load(_watch.Book.ToSnapshot(_now.WallMs));
        var after = new AvailabilityTrackerTests(book);
        Assert.Equal(HelloRefusal.NameTaken, after.Claim(Hello("id-c", "b"), AtC)?.Reason);
        after.Wait(24_000);
        Assert.Null(after.Claim(Hello("id-c", "b"), AtC));
    }

    [Fact]
    public void Replaying_the_events_gives_the_same_book()
    {
        var book = new MembershipState();
        var events = new List<Google.Protobuf.IMessage>();
        events.AddRange(_watch.Hello(Hello("id-b", "b"), AtB, _now, out _).Events);
        events.AddRange(_watch.LinkClosed(AtB, "link closed", _now).Events);
        events.AddRange(_watch.Hello(Hello("id-c", "b"), AtC, _now, out _).Events);
        events.AddRange(_watch.Maintenance(_watch.Book.Find("id-c")!, new SetMaintenance { ForMs = 5_000, Why = "disk" }, _now).Events);
        events.AddRange(_watch.Hello(Hello("id-d", "b"), AtB, _now, out _).Events);
        events.ForEach(book.Apply);
        Assert.Equal(_watch.Book.ToSnapshot(_now.WallMs), book.ToSnapshot(_now.WallMs));
    }

    [Fact]
    public void A_forgotten_node_is_gone_with_its_name()
    {
        Claim(Hello("id-b", "b"), AtB);
        Take(_watch.Forget(_watch.Book.Find("id-b")!, "ops", _now));
        Assert.Null(_watch.Book.Find("id-b"));
        Assert.Null(_watch.Book.FindByName("b"));
        Take(_watch.LinkClosed(AtB, "link closed", _now));
    }
}
