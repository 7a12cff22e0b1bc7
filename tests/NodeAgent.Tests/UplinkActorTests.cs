using System.Collections.Concurrent;
using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests;

public sealed class UplinkActorTests : TestKit
{
    private readonly TestClock _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000));
    private readonly ConcurrentQueue<UplinkReport> _reports = new();
    private readonly TestProbe _registry;
    private readonly TestProbe _aggregate;
    private IActorRef? _uplink;

    public UplinkActorTests()
        : base("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"")
    {
        _registry = CreateTestProbe("registry");
        _aggregate = CreateTestProbe("aggregate");
    }

    /// <summary>
    /// Time passes when the uplink has done all it was told to: it may have sent what the test saw, and not have set the timer yet.
    /// </summary>
    private void Pass(TimeSpan time)
    {
        _uplink!.Ask<ActorIdentity>(new Identify(0), TimeSpan.FromSeconds(20)).Wait();
        ((TestScheduler)Sys.Scheduler).Advance(time);
    }

    [Fact]
    public void It_says_hello_until_a_seed_accepts_and_then_sends_the_newest_sample_at_once()
    {
        var state = Samples.Agent();
        state.Latest = new TakenSample(Samples.Schema(1), Samples.At(5, 42));
        var uplink = Start(state);
        var hello = _registry.ExpectMsg<NodeHello>();
        Assert.Equal(("n1", 7UL, "a7", "akka://x"), (hello.Name, hello.Incarnation, hello.Labels["rack"], hello.Address));
        Assert.Equal(["temperature"], hello.FailedCollectors);
        Pass(TimeSpan.FromSeconds(1.3));
        _registry.ExpectMsg<NodeHello>();

        Accept(uplink);
        var live = FirstLive();
        Assert.Equal((5000, 42L), (live.TimeMs, live.Values[0]));
        Assert.Null(hello.Schema);
        Pass(TimeSpan.FromSeconds(10));
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        AwaitAssert(() => Assert.Equal([UplinkReport.Accepted], _reports));
    }

    [Fact]
    public void It_joins_the_cluster_once_when_the_seed_has_accepted_and_its_turn_has_come()
    {
        var joined = 0;
        var uplink = Start(Samples.Agent(), s => s with { Join = () => joined++ });
        _registry.ExpectMsg<NodeHello>();
        Pass(TimeSpan.FromSeconds(5));
        uplink.Tell(new HelloAccepted { SeedIncarnation = 1, JoinAfterMs = 700 }, _aggregate.Ref);
        Pass(TimeSpan.FromMilliseconds(699));
        Pass(TimeSpan.Zero);
        Assert.Equal(0, joined);
        Pass(TimeSpan.FromMilliseconds(1));
        Pass(TimeSpan.Zero);
        Assert.Equal(1, joined);
        uplink.Tell(new HelloAccepted { SeedIncarnation = 1, Window = 5 }, _aggregate.Ref);
        Pass(TimeSpan.FromSeconds(5));
        Pass(TimeSpan.Zero);
        Assert.Equal(1, joined);
    }

    [Fact]
    public void The_seed_hears_when_the_machine_has_changed()
    {
        var machine = new MachineInfo("os", "6.1", 2, 1 << 30, 500);
        var state = Samples.Agent(machine: () => machine);
        var uplink = StartAccepted(state);
        uplink.Tell(new TakenSample(Samples.Schema(1), Samples.At(1, 1)));
        FirstLive();

        // A clock that moved by a second was corrected a little; by an hour, it was set.
        machine = machine with { BootedMs = 1500 };
        state.LookAtMachine();
        uplink.Tell(new TakenSample(Samples.Schema(1), Samples.At(2, 1)));
        _aggregate.ExpectMsg<LiveSample>();
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));

        machine = machine with { BootedMs = 3_600_000, Cores = 4 };
        state.LookAtMachine();
        uplink.Tell(new TakenSample(Samples.Schema(1), Samples.At(3, 1)));
        var hello = _registry.ExpectMsg<NodeHello>();
        Assert.Equal((3_600_000, 4), (hello.BootedMs, hello.Cores));
        Accept(uplink);
        uplink.Tell(new TakenSample(Samples.Schema(1), Samples.At(4, 1)));
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public void A_backlog_goes_out_behind_the_live_sample_in_order_in_portions_within_the_window()
    {
        var state = Filled(200);
        var uplink = Start(state);
        _registry.ExpectMsg<NodeHello>();
        Accept(uplink, window: 8);
        FirstLive();
        Assert.Equal([1L, 2, 3, 4, 5], Blocks(5));
        _aggregate.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Pass(TimeSpan.FromMilliseconds(100));
        Assert.Equal([6L, 7, 8], Blocks(3));
        Pass(TimeSpan.FromMilliseconds(100));
        _aggregate.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        uplink.Tell(new BlockAcked { Incarnation = 7, Sequence = 8 }, _aggregate.Ref);
        Assert.Equal([9L, 10, 11, 12, 13], Blocks(5));
    }

    [Fact]
    public void When_the_seed_wants_a_hello_unacked_blocks_are_sent_again()
    {
        var state = Filled(30);
        var uplink = StartAccepted(state);
        FirstLive();
        Blocks(3);
        uplink.Tell(new HelloWanted(), _aggregate.Ref);
        AwaitAssert(() => Assert.Contains(UplinkReport.Lost, _reports));
        Pass(TimeSpan.FromMilliseconds(500));
        Assert.Equal(1, _registry.ExpectMsg<NodeHello>().OldestUnackedSequence);
        Accept(uplink, acked: 1);
        FirstLive();
        Pass(TimeSpan.FromMilliseconds(100));
        Assert.Equal([2L, 3], Blocks(2));
    }

    [Fact]
    public void A_seed_that_can_keep_nothing_gets_what_is_live_and_the_blocks_when_it_says_that_it_can_again()
    {
        var state = Filled(30);
        var uplink = StartAccepted(state);
        FirstLive();
        Assert.Equal([1L, 2, 3], Blocks(3));
        Accept(uplink, window: 0);
        uplink.Tell(state.Latest!, _aggregate.Ref);
        _aggregate.ExpectMsg<LiveSample>();
        Pass(TimeSpan.FromSeconds(20));
        _aggregate.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Accept(uplink, acked: 1);
        Assert.Equal([2L, 3], Blocks(2));
        AwaitAssert(() => Assert.Equal([UplinkReport.Accepted], _reports));
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public void When_the_seeds_side_ends_it_says_hello_again()
    {
        var uplink = StartAccepted(Samples.Agent());
        AwaitAssert(() => Assert.Contains(UplinkReport.Accepted, _reports));
        Sys.Stop(_aggregate.Ref);
        AwaitAssert(() => Assert.Contains(UplinkReport.Lost, _reports));
        Pass(TimeSpan.FromMilliseconds(500));
        _registry.ExpectMsg<NodeHello>();
    }

    [Fact]
    public void A_refusal_is_reported_and_asked_again_only_after_a_pause()
    {
        var uplink = Start(Samples.Agent());
        _registry.ExpectMsg<NodeHello>();
        uplink.Tell(new HelloRefused { Reason = HelloRefusal.NameTaken, Text = "n1 is taken; use --name" }, _registry.Ref);
        AwaitAssert(() => Assert.Equal([UplinkReport.Refused], _reports));
        Pass(TimeSpan.FromSeconds(4));
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Pass(TimeSpan.FromSeconds(2));
        _registry.ExpectMsg<NodeHello>();
    }

    [Fact]
    public void A_seed_that_does_not_answer_is_left_for_the_next_one()
    {
        var other = CreateTestProbe("other");
        var uplink = Start(Samples.Agent(), _registry.Ref.Path.ToString(), other.Ref.Path.ToString());
        for (var hello = 0; hello < 3; hello++)
        {
            _registry.ExpectMsg<NodeHello>();
            Pass(TimeSpan.FromSeconds(1.3));
        }

        other.ExpectMsg<NodeHello>();
        Accept(uplink);
        AwaitAssert(() => Assert.Equal([UplinkReport.Unanswered, UplinkReport.Accepted], _reports));
    }

    [Fact]
    public void A_new_seed_gets_no_sample_from_an_actor_system_that_ends_for_it()
    {
        var uplink = Start(Samples.Agent());
        _registry.ExpectMsg<NodeHello>();
        Accept(uplink, seedIncarnation: 1);
        uplink.Tell(new HelloWanted { SeedIncarnation = 2 }, _aggregate.Ref);
        AwaitAssert(() => Assert.Contains(UplinkReport.Lost, _reports));
        Accept(uplink, seedIncarnation: 2);
        AwaitAssert(() => Assert.Equal([UplinkReport.Accepted, UplinkReport.Lost, UplinkReport.SeedReplaced], _reports));
    }

    [Theory]
    [InlineData(SocketError.ConnectionRefused, UplinkReport.SeedEnded)]
    [InlineData(SocketError.TimedOut, UplinkReport.Accepted)]
    internal void Only_where_nothing_listens_any_more_has_the_seed_ended(SocketError error, UplinkReport expected)
    {
        var uplink = StartAccepted(Samples.Agent());
        var address = _registry.Ref.Path.Address;
        uplink.Tell(new AssociationErrorEvent(
            new IOException("no link", new SocketException((int)error)), address, address, inbound: false, LogLevel.ErrorLevel));
        AwaitAssert(() => Assert.Contains(UplinkReport.Lost, _reports));
        Accept(uplink);
        AwaitAssert(() => Assert.Equal(expected, _reports.ElementAtOrDefault(2)));
    }

    [Theory]
    [InlineData(true, 5_001, true)]
    [InlineData(true, 2_000, false)]
    [InlineData(false, 5_001, false)]
    public void A_seed_that_falls_silent_before_it_has_accepted_is_left_if_there_are_others(bool hasOthers, long silentMs, bool leaves)
    {
        Start(Samples.Agent(), s => s with { HasOthers = hasOthers, AskSeed = () => silentMs });
        _registry.ExpectMsg<NodeHello>();
        Assert.Equal(leaves, _reports.Contains(UplinkReport.Silent));
    }

    [Theory]
    [InlineData(true, UplinkReport.Silent)]
    [InlineData(false, UplinkReport.Accepted)]
    internal void A_seed_that_ends_before_it_has_accepted_is_left_if_there_are_others(bool hasOthers, UplinkReport first)
    {
        var uplink = Start(Samples.Agent(), s => s with { HasOthers = hasOthers });
        var (address, refused) = (_registry.Ref.Path.Address, new SocketException((int)SocketError.ConnectionRefused));
        uplink.Tell(new AssociationErrorEvent(refused, address, address, inbound: false, LogLevel.ErrorLevel));
        Accept(uplink);
        AwaitAssert(() => Assert.Equal(first, _reports.First()));
    }

    [Theory]
    [InlineData(true, 100L, UplinkReport.Unanswered)]
    [InlineData(true, null, UplinkReport.Silent)]
    [InlineData(false, null, UplinkReport.Unanswered)]
    internal void A_seed_that_answers_no_hello_is_left_for_others_only_without_a_link(bool hasOthers, long? silentMs, UplinkReport report)
    {
        Start(Samples.Agent(), s => s with { HasOthers = hasOthers, AskSeed = () => silentMs });
        for (var hello = 0; hello < 3; hello++)
        {
            _registry.ExpectMsg<NodeHello>();
            Pass(TimeSpan.FromSeconds(1.3));
        }

        _registry.ExpectMsg<NodeHello>();
        Assert.Equal([report], _reports);
    }

    [Fact]
    public void A_new_schema_is_announced_before_its_first_sample_and_only_once()
    {
        var state = Samples.Agent();
        var uplink = StartAccepted(state);
        var schema = Samples.Schema(3, "new");
        uplink.Tell(new TakenSample(schema, Samples.At(1, 1, 2, 3)));
        uplink.Tell(new TakenSample(schema, Samples.At(2, 1, 2, 3)));
        Assert.Equal(schema.Hash, _aggregate.ExpectMsg<SchemaAnnounced>().Hash);
        Assert.Equal(schema.Hash, _aggregate.ExpectMsg<LiveSample>().SchemaHash);
        _aggregate.ExpectMsg<LiveSample>();
    }

    [Fact]
    public void What_a_seed_asks_to_look_at_is_told_with_the_next_sample_and_anew_after_each_hello()
    {
        using var looked = new ManualResetEventSlim();
        using var checks = new ServiceChecks(
            task =>
            {
                looked.Set();
                return Task.FromResult(new CheckResult { Check = task.Check, Outcome = CheckOutcome.Good });
            },
            TimeProvider.System);
        var state = Samples.Agent(checks: checks);
        var uplink = StartAccepted(state);
        var assigned = new ChecksAssigned();
        assigned.Tasks.Add(new CheckTask { Check = "web", Once = true });
        uplink.Tell(assigned, _aggregate.Ref);
        Assert.True(looked.Wait(TimeSpan.FromSeconds(20)));
        AwaitCondition(() => checks.All.Single().Latest is not null, TimeSpan.FromSeconds(20));
        var sample = state.Latest = new TakenSample(Samples.Schema(1), Samples.At(1, 1));
        uplink.Tell(sample);
        FirstLive();
        var seen = _aggregate.ExpectMsg<ChecksSeen>();
        Assert.Equal((state.Profile.NodeId, 7UL, "web"), (seen.NodeId, seen.Incarnation, Assert.Single(seen.Results).Check));
        uplink.Tell(sample);
        _aggregate.ExpectMsg<LiveSample>();

        uplink.Tell(new HelloWanted { SeedIncarnation = 1 }, _aggregate.Ref);
        AwaitAssert(() => Assert.Contains(UplinkReport.Lost, _reports));
        Accept(uplink);
        FirstLive();
        Assert.Equal(seen, _aggregate.ExpectMsg<ChecksSeen>());
    }

    [Fact]
    public void Blocks_that_nobody_acks_end_the_session()
    {
        var state = Filled(10);
        var uplink = StartAccepted(state);
        FirstLive();
        Blocks(1);
        _clock.Advance(TimeSpan.FromSeconds(11));
        uplink.Tell(state.Latest!);
        AwaitAssert(() => Assert.Contains(UplinkReport.Lost, _reports));
    }

    [Theory]
    [InlineData(39, 1)]
    [InlineData(41, 2)]
    public void A_seed_that_was_too_slow_gets_more_time_for_the_next_blocks(int seconds, int losses)
    {
        var state = Filled(10);
        var uplink = StartAccepted(state);
        foreach (var wait in new[] { 11, seconds })
        {
            Accept(uplink);
            Pass(TimeSpan.Zero);
            _clock.Advance(TimeSpan.FromSeconds(wait));
            uplink.Tell(state.Latest!);
            Pass(TimeSpan.Zero);
        }

        Assert.Equal(losses, _reports.Count(r => r == UplinkReport.Lost));
    }

    [Fact]
    public void At_the_end_the_open_block_is_sealed_and_the_asker_hears_when_the_seed_has_it()
    {
        var state = Filled(3);
        var uplink = StartAccepted(state);
        FirstLive();
        uplink.Tell(new FlushOutbox(), TestActor);
        Assert.Equal(3, _aggregate.ExpectMsg<BlockOffered>().Samples);
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        uplink.Tell(new BlockAcked { Incarnation = 7, Sequence = 1 }, _aggregate.Ref);
        ExpectMsg<Done>();
    }

    [Fact]
    public void At_the_end_nobody_waits_for_a_seed_that_is_not_there()
    {
        var state = Filled(3);
        Start(state).Tell(new FlushOutbox(), TestActor);
        ExpectMsg<Done>();
    }

    private static AgentState Filled(int samples)
    {
        var state = Samples.Agent();
        var schema = Samples.Schema();
        for (var s = 1; s <= samples; s++)
        {
            var sample = Samples.At(s);
            state.Outbox.Add(schema, sample);
            state.Latest = new TakenSample(schema, sample);
        }

        return state;
    }

    private IActorRef StartAccepted(AgentState state)
    {
        var uplink = Start(state);
        _registry.ExpectMsg<NodeHello>();
        Accept(uplink);
        return uplink;
    }

    private IActorRef Start(AgentState state, params string[] registries) => Start(state, s => s, registries);

    private IActorRef Start(AgentState state, Func<UplinkSettings, UplinkSettings> change, params string[] registries)
    {
        var settings = change(new UplinkSettings(registries.Length == 0 ? [_registry.Ref.Path.ToString()] : registries, "akka://x"));
        TimeProvider clock = _clock;
        var dice = new Random(1);
        Action<UplinkReport> report = _reports.Enqueue;
        return _uplink = Sys.ActorOf(Props.Create(() => new UplinkActor(state, settings, clock, dice, report)));
    }

    private void Accept(IActorRef uplink, long acked = 0, int window = 16, ulong seedIncarnation = 1)
    {
        var accepted = new HelloAccepted { SeedIncarnation = seedIncarnation, SeedName = "seed", Window = window };
        accepted.Acked.Add(new AckedUpTo { Incarnation = 7, Sequence = acked });
        uplink.Tell(accepted, _aggregate.Ref);
    }

    /// <summary>What follows an acceptance: the columns, then the newest sample.</summary>
    private LiveSample FirstLive()
    {
        var columns = _aggregate.ExpectMsg<SchemaAnnounced>();
        var live = _aggregate.ExpectMsg<LiveSample>();
        Assert.Equal(columns.Hash, live.SchemaHash);
        return live;
    }

    private List<long> Blocks(int count) => [.. Enumerable.Range(0, count).Select(_ => _aggregate.ExpectMsg<BlockOffered>().Sequence)];
}
