using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Tests.Membership;

/// <summary>What two seeds make of what each of them sees: nothing in between but their messages.</summary>
public sealed class ElsewhereTests
{
    private static readonly Address At = new("akka.ssl.tcp", "clustermonitor", "10.0.0.2", 4100);

    private readonly AvailabilityTracker _a = New("a");
    private readonly AvailabilityTracker _b = New("b");
    private readonly List<Address> _downs = [];
    private ClockReading _now = new(1_700_000_000_000, 5_000);

    public ElsewhereTests()
    {
        _a.Start(_now);
        _b.Start(_now);
    }

    private static AvailabilityTracker New(string name) =>
        new(new MembershipState(), new NodeStateMachine(name, AvailabilityTiming.Of(2_700, 20_000)));

    private static NodeHello Hello(string id = "id-n", string name = "n") =>
        new() { NodeId = id, Name = name, Incarnation = 1, StartedMs = 1_000, Address = At.ToString() };

    private static AvailabilityState? StateOf(AvailabilityTracker seed, string id = "id-n") => seed.Book.Find(id)?.Facts.State;

    private void Connect(AvailabilityTracker seed)
    {
        seed.Hello(Hello(), At, _now, out var refusal);
        Assert.Null(refusal);
        Sample(seed);
    }

    private void ConnectBoth()
    {
        Connect(_a);
        Connect(_b);
        Pass(1_000, _a, _b);
    }

    private void Sample(AvailabilityTracker seed) => seed.Sample(SampledNode.Of("id-n", 1, _now.WallMs, 0), _now);

    /// <summary>Time passes, the agent samples to those given, and the seeds tell each other what changed.</summary>
    private void Pass(long ms, params AvailabilityTracker[] reached)
    {
        for (var left = ms; left > 0; left -= 200)
        {
            _now = new ClockReading(_now.WallMs + 200, _now.MonoMs + 200);
            Array.ForEach(reached, Sample);
            foreach (var seed in new[] { _a, _b })
            {
                _downs.AddRange(seed.Tick(new NoLinks(), _now).Downs);
            }

            _b.Elsewhere("a", _a.Seen(all: false, _now), _now);
            _a.Elsewhere("b", _b.Seen(all: false, _now), _now);
        }
    }

    [Fact]
    public void A_node_whose_samples_reach_any_seed_is_up_on_all_and_the_evidence_says_whose_they_are()
    {
        ConnectBoth();
        _b.LinkClosed(At, "link broken: connection reset", _now);
        Pass(60_000, _a);
        Assert.Equal((AvailabilityUp, AvailabilityUp), (StateOf(_a), StateOf(_b)));
        var evidence = _b.EvidenceOf(_b.Book.Find("id-n")!, _now);
        Assert.Equal(("a", LinkState.LinkBroken), (evidence.Observer, evidence.Link));
        Assert.Equal("a", _a.EvidenceOf(_a.Book.Find("id-n")!, _now).Observer);
    }

    [Fact]
    public void A_node_that_never_reached_this_seed_is_known_here_by_the_other_ones_word()
    {
        Connect(_a);
        Pass(400, _a);
        Assert.Equal(AvailabilityUp, StateOf(_b));
        Assert.Equal("n", _b.Book.Find("id-n")!.Hello.Name);
    }

    [Fact]
    public void A_node_that_dies_is_away_on_both_and_none_keeps_the_other_believing()
    {
        ConnectBoth();
        _a.LinkClosed(At, "link closed", _now);
        _b.LinkClosed(At, "link closed", _now);
        Pass(600);
        Assert.NotEqual(AvailabilityUp, StateOf(_a));
        Assert.NotEqual(AvailabilityUp, StateOf(_b));
        Pass(60_000);
        Assert.Equal((AvailabilityDown, AvailabilityDown), (StateOf(_a), StateOf(_b)));
    }

    [Fact]
    public void With_a_seed_goes_what_only_it_saw()
    {
        Connect(_a);
        Pass(400, _a);
        _b.Lost("a", _now);
        for (var i = 0; i < 200; i++)
        {
            _now = new ClockReading(_now.WallMs + 200, _now.MonoMs + 200);
            _b.Tick(new NoLinks(), _now);
        }

        Assert.Equal(AvailabilityDown, StateOf(_b));
        Assert.Contains(_b.Book.Find("id-n")!.Ledger.Transitions, t => t.To == AvailabilitySuspect);
    }

    [Fact]
    public void A_member_that_only_another_seed_sees_is_taken_out_of_this_ones_cluster_and_stays_up()
    {
        Connect(_a);
        Connect(_b);
        _b.Members.Set(At, MemberStatus.Up, isSeed: false);
        Pass(1_000, _a, _b);
        _b.LinkClosed(At, "link broken", _now);
        _b.Members.Reach(At, _now.MonoMs);
        Pass(15_000, _a);
        Assert.Empty(_downs);
        Pass(10_000, _a);
        Assert.Contains(At, _downs);
        _b.Members.Set(At, MemberStatus.Removed, isSeed: false);
        Pass(1_000, _a);
        Assert.Equal(AvailabilityUp, StateOf(_b));
    }

    [Fact]
    public void A_goodbye_to_one_seed_explains_the_silence_at_another_but_not_a_node_that_still_speaks()
    {
        ConnectBoth();
        _a.Goodbye(At, _now);
        Pass(400, _b);
        Assert.Equal(AvailabilityUp, StateOf(_b));
        _b.LinkClosed(At, "link closed", _now);
        Pass(1_000);
        _b.Elsewhere("a", _a.Seen(all: true, _now), _now);
        Assert.Equal(AvailabilityLeft, StateOf(_b));

        // It had left that seed alone, and the link to this one is well again.
        Pass(600, _b);
        Assert.Equal(AvailabilityUp, StateOf(_b));
    }

    [Fact]
    public void The_goodbye_of_an_earlier_process_says_nothing_of_the_one_that_is_known_here()
    {
        var restarted = Hello();
        restarted.Incarnation = 2;
        _b.Hello(restarted, At, _now, out _);
        _b.Sample(SampledNode.Of("id-n", 2, _now.WallMs, 0), _now);
        _b.LinkClosed(At, "link closed", _now);
        Pass(500);
        Connect(_a);
        _a.Goodbye(At, _now);

        _b.Elsewhere("a", _a.Seen(all: true, _now), _now);
        Assert.Equal(AvailabilityLeft, StateOf(_a));
        Assert.Equal(AvailabilitySuspect, StateOf(_b));
    }

    [Fact]
    public void Of_operators_words_the_newest_holds_on_all_seeds_also_on_one_that_was_away()
    {
        ConnectBoth();
        _a.Maintenance(_a.Book.Find("id-n")!, new SetMaintenance { ForMs = 60_000, Why = "new disk", Who = "ann" }, _now);
        Assert.Single(_b.Said(_a.AllSaid(), _now, out _).Events.OfType<MaintenanceSet>());
        Assert.Equal("new disk", _b.Book.Find("id-n")!.Facts.MaintenanceWhy);
        Assert.Empty(_a.Said(_b.AllSaid(), _now, out _).Events);

        Pass(400, _a, _b);
        _b.Maintenance(_b.Book.Find("id-n")!, new SetMaintenance { ForMs = 0, Who = "bob" }, _now);
        _a.Said(_b.AllSaid(), _now, out _);
        Assert.False(_a.Book.Find("id-n")!.Facts.InMaintenance(_now.WallMs));
    }

    [Fact]
    public void A_forgotten_node_is_forgotten_everywhere_unless_it_was_heard_of_since()
    {
        ConnectBoth();
        _a.LinkClosed(At, "gone", _now);
        _b.LinkClosed(At, "gone", _now);
        Pass(60_000);
        _a.Forget(_a.Book.Find("id-n")!, "ann", _now);
        var said = _a.AllSaid();
        _b.Said(said, _now, out var forgotten);
        Assert.Equal(["id-n"], forgotten);
        Assert.Null(_b.Book.Find("id-n"));

        Pass(1_000);
        Connect(_b);
        _b.Said(said, _now, out forgotten);
        Assert.Empty(forgotten);
        Assert.NotNull(_b.Book.Find("id-n"));
    }
}
