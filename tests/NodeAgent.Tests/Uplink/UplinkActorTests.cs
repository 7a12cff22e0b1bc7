using System.Collections.Concurrent;
using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Tests.Sampling;
using ClusterMonitor.NodeAgent.Uplink;

namespace ClusterMonitor.NodeAgent.Tests.Uplink;

public sealed class UplinkActorTests : AkkaTestKit
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000));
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
    /// Advances the scheduler after the uplink has processed its mailbox, because the uplink may send a message before setting its next
    /// timer.
    /// </summary>
    private void AdvanceTime(TimeSpan time)
    {
        _uplink!.Ask<ActorIdentity>(new Identify(0), TimeSpan.FromSeconds(20)).Wait();
        ((TestScheduler)Sys.Scheduler).Advance(time);
    }

    [Fact]
    public void Retries_hello_until_accepted_and_then_sends_the_latest_sample()
    {
        var state = Samples.CreateAgentState();
        state.LatestSample = new CollectedSample(Samples.CreateSchema(1), Samples.CreateSample(5, 42));
        var uplink = StartUplink(state);
        var hello = _registry.ExpectMsg<NodeHello>();
        Assert.Equal(("n1", 7UL, "a7", "akka://x"), (hello.Name, hello.Incarnation, hello.Labels["rack"], hello.Address));
        Assert.Equal(["temperature"], hello.FailedCollectors);
        AdvanceTime(TimeSpan.FromSeconds(1.3));
        _registry.ExpectMsg<NodeHello>();

        Accept(uplink);
        var live = ExpectFirstLiveSample();
        Assert.Equal((5000, 42L), (live.TimeMs, live.Values[0]));
        Assert.Equal(["temperature"], live.FailedCollectors);
        Assert.Equal(state.Source.Failures, live.CollectorErrors);
        AdvanceTime(TimeSpan.FromSeconds(10));
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        AwaitAssert(() => Assert.Equal([UplinkReport.Accepted], _reports));
    }

    [Fact]
    public void Reports_an_upper_bound_on_clock_skew_while_the_time_of_the_seed_is_recent()
    {
        var uplink = StartAcceptedUplink(Samples.CreateAgentState());
        uplink.Tell(new CollectedSample(Samples.CreateSchema(1), Samples.CreateSample(1, 1)));
        Assert.False(ExpectFirstLiveSample().HasMaxSkewMs);

        uplink.Tell(new BlockAcked { Incarnation = 7, ClockMs = _clock.GetUtcNow().ToUnixTimeMilliseconds() - 3 }, _aggregate.Ref);
        Assert.Equal(3, SendSample(2).MaxSkewMs);
        _clock.Advance(TimeSpan.FromSeconds(60));
        _clock.AdjustWallClock(TimeSpan.FromSeconds(-5));
        Assert.Equal(-4_997, SendSample(3).MaxSkewMs);
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.False(SendSample(4).HasMaxSkewMs);

        LiveSample SendSample(int second)
        {
            uplink.Tell(new CollectedSample(Samples.CreateSchema(1), Samples.CreateSample(second, 1)));
            return _aggregate.ExpectMsg<LiveSample>();
        }
    }

    [Fact]
    public void Joins_the_cluster_once_after_acceptance_and_the_assigned_delay()
    {
        var joinCount = 0;
        var uplink = StartUplink(Samples.CreateAgentState(), s => s with { JoinCluster = () => joinCount++ });
        _registry.ExpectMsg<NodeHello>();
        AdvanceTime(TimeSpan.FromSeconds(5));
        uplink.Tell(new HelloAccepted { SupportsSchemaDeltas = true, SeedIncarnation = 1, JoinAfterMs = 700 }, _aggregate.Ref);
        AdvanceTime(TimeSpan.FromMilliseconds(699));
        AdvanceTime(TimeSpan.Zero);
        Assert.Equal(0, joinCount);
        AdvanceTime(TimeSpan.FromMilliseconds(1));
        AdvanceTime(TimeSpan.Zero);
        Assert.Equal(1, joinCount);
        uplink.Tell(new HelloAccepted { SupportsSchemaDeltas = true, SeedIncarnation = 1, Window = 5 }, _aggregate.Ref);
        AdvanceTime(TimeSpan.FromSeconds(5));
        AdvanceTime(TimeSpan.Zero);
        Assert.Equal(1, joinCount);
    }

    [Theory]
    [InlineData("seed:4053", 60, 1)]
    [InlineData("", 0, 0)]
    public void Only_a_remote_agent_adopts_long_blocks_and_seals_the_open_one(string seedKey, int blockSeconds, int sealedBlocks)
    {
        var state = CreateStateWithSamples(5);
        var uplink = StartUplink(state, s => s with { SeedKey = seedKey });
        _registry.ExpectMsg<NodeHello>();

        uplink.Tell(new HelloAccepted { SupportsSchemaDeltas = true, SeedIncarnation = 1, Window = 5, BlockSeconds = 60 }, _aggregate.Ref);

        ExpectFirstLiveSample();
        Assert.Equal((blockSeconds, sealedBlocks), (state.Outbox.GetOrCreateCursor(seedKey).BlockSeconds, state.Outbox.Counters.Blocks));
    }

    [Fact]
    public void Sends_a_new_hello_when_machine_info_changes()
    {
        var machine = new MachineInfo("os", "6.1", 2, 1 << 30, 500);
        var state = Samples.CreateAgentState(getMachineInfo: () => machine);
        var uplink = StartAcceptedUplink(state);
        uplink.Tell(new CollectedSample(Samples.CreateSchema(1), Samples.CreateSample(1, 1)));
        ExpectFirstLiveSample();

        // A one-second change in boot time is clock drift and is ignored; a one-hour change means that the clock was set.
        machine = machine with { BootTimeMs = 1500 };
        state.RefreshMachineInfo();
        uplink.Tell(new CollectedSample(Samples.CreateSchema(1), Samples.CreateSample(2, 1)));
        _aggregate.ExpectMsg<LiveSample>();
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));

        machine = machine with { BootTimeMs = 3_600_000, Cores = 4 };
        state.RefreshMachineInfo();
        uplink.Tell(new CollectedSample(Samples.CreateSchema(1), Samples.CreateSample(3, 1)));
        var hello = _registry.ExpectMsg<NodeHello>();
        Assert.Equal((3_600_000, 4), (hello.BootedMs, hello.Cores));
        Accept(uplink);
        uplink.Tell(new CollectedSample(Samples.CreateSchema(1), Samples.CreateSample(4, 1)));
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public void Sends_the_backlog_after_the_live_sample_in_ordered_batches_within_the_window()
    {
        var state = CreateStateWithSamples(200);
        var uplink = StartUplink(state);
        _registry.ExpectMsg<NodeHello>();
        Accept(uplink, window: 8);
        ExpectFirstLiveSample();
        Assert.Equal([1L, 2, 3, 4, 5], ExpectBlocks(5));
        _aggregate.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        AdvanceTime(TimeSpan.FromMilliseconds(100));
        Assert.Equal([6L, 7, 8], ExpectBlocks(3));
        AdvanceTime(TimeSpan.FromMilliseconds(100));
        _aggregate.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        uplink.Tell(new BlockAcked { Incarnation = 7, Sequence = 8 }, _aggregate.Ref);
        Assert.Equal([9L, 10, 11, 12, 13], ExpectBlocks(5));
    }

    [Fact]
    public void Resends_unacknowledged_blocks_after_the_seed_requests_a_hello()
    {
        var state = CreateStateWithSamples(30);
        var uplink = StartAcceptedUplink(state);
        ExpectFirstLiveSample();
        ExpectBlocks(3);
        uplink.Tell(new HelloRequest(), _aggregate.Ref);
        AwaitAssert(() => Assert.Contains(UplinkReport.ConnectionLost, _reports));
        AdvanceTime(TimeSpan.FromMilliseconds(500));
        Assert.Equal(1, _registry.ExpectMsg<NodeHello>().OldestUnackedSequence);
        Accept(uplink, acked: 1);
        ExpectFirstLiveSample();
        AdvanceTime(TimeSpan.FromMilliseconds(100));
        Assert.Equal([2L, 3], ExpectBlocks(2));
    }

    [Fact]
    public void Sends_only_live_samples_while_the_window_is_zero_and_then_resumes_blocks()
    {
        var state = CreateStateWithSamples(30);
        var uplink = StartAcceptedUplink(state);
        ExpectFirstLiveSample();
        Assert.Equal([1L, 2, 3], ExpectBlocks(3));
        Accept(uplink, window: 0);
        Assert.False(_aggregate.ExpectMsg<LiveSample>().HasDelta);
        uplink.Tell(state.LatestSample!, _aggregate.Ref);
        _aggregate.ExpectMsg<LiveSample>();
        AdvanceTime(TimeSpan.FromSeconds(20));
        _aggregate.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Accept(uplink, acked: 1);
        _aggregate.ExpectMsg<LiveSample>();
        Assert.Equal([2L, 3], ExpectBlocks(2));
        AwaitAssert(() => Assert.Equal([UplinkReport.Accepted], _reports));
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public void Resends_hello_when_the_remote_actor_terminates()
    {
        var uplink = StartAcceptedUplink(Samples.CreateAgentState());
        AwaitAssert(() => Assert.Contains(UplinkReport.Accepted, _reports));
        Sys.Stop(_aggregate.Ref);
        AwaitAssert(() => Assert.Contains(UplinkReport.ConnectionLost, _reports));
        AdvanceTime(TimeSpan.FromMilliseconds(500));
        _registry.ExpectMsg<NodeHello>();
    }

    [Fact]
    public void Reports_a_refusal_and_retries_after_a_delay()
    {
        var uplink = StartUplink(Samples.CreateAgentState());
        _registry.ExpectMsg<NodeHello>();
        uplink.Tell(new HelloRefused { Reason = HelloRefusal.NameTaken, Text = "node name n1 is already in use" }, _registry.Ref);
        AwaitAssert(() => Assert.Equal([UplinkReport.Refused], _reports));
        AdvanceTime(TimeSpan.FromSeconds(4));
        _registry.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        AdvanceTime(TimeSpan.FromSeconds(2));
        _registry.ExpectMsg<NodeHello>();
    }

    [Fact]
    public void Refuses_a_seed_without_schema_deltas()
    {
        var uplink = StartUplink(CreateStateWithSamples(1));
        _registry.ExpectMsg<NodeHello>();

        EventFilter.Warning(contains: "seed old is too old for this agent; upgrade ClusterMonitor on that seed")
            .ExpectOne(() => uplink.Tell(new HelloAccepted { SeedIncarnation = 1, SeedName = "old", Window = 16 }, _aggregate.Ref));

        AwaitAssert(() => Assert.Equal([UplinkReport.Refused], _reports));
        Assert.False(_aggregate.HasMessages);
    }

    [Fact]
    public void Fails_over_to_the_next_seed_when_hellos_are_unanswered()
    {
        var other = CreateTestProbe("other");
        var uplink = StartUplink(Samples.CreateAgentState(), _registry.Ref.Path.ToString(), other.Ref.Path.ToString());
        for (var hello = 0; hello < 3; hello++)
        {
            _registry.ExpectMsg<NodeHello>();
            AdvanceTime(TimeSpan.FromSeconds(1.3));
        }

        other.ExpectMsg<NodeHello>();
        Accept(uplink);
        AwaitAssert(() => Assert.Equal([UplinkReport.HandshakeUnanswered, UplinkReport.Accepted], _reports));
    }

    [Fact]
    public void Reports_SeedReplaced_when_the_seed_incarnation_changes()
    {
        var uplink = StartUplink(Samples.CreateAgentState());
        _registry.ExpectMsg<NodeHello>();
        Accept(uplink, seedIncarnation: 1);
        uplink.Tell(new HelloRequest { SeedIncarnation = 2 }, _aggregate.Ref);
        AwaitAssert(() => Assert.Contains(UplinkReport.ConnectionLost, _reports));
        Accept(uplink, seedIncarnation: 2);
        AwaitAssert(() => Assert.Equal([UplinkReport.Accepted, UplinkReport.ConnectionLost, UplinkReport.SeedReplaced], _reports));
    }

    [Theory]
    [InlineData(SocketError.ConnectionRefused, UplinkReport.SeedTerminated)]
    [InlineData(SocketError.TimedOut, UplinkReport.Accepted)]
    internal void Seed_is_reported_as_stopped_only_when_the_connection_is_refused(SocketError error, UplinkReport expected)
    {
        var uplink = StartAcceptedUplink(Samples.CreateAgentState());
        var address = _registry.Ref.Path.Address;
        uplink.Tell(new AssociationErrorEvent(
            new IOException("no link", new SocketException((int)error)), address, address, inbound: false, LogLevel.ErrorLevel));
        AwaitAssert(() => Assert.Contains(UplinkReport.ConnectionLost, _reports));
        Accept(uplink);
        AwaitAssert(() => Assert.Equal(expected, _reports.ElementAtOrDefault(2)));
    }

    [Theory]
    [InlineData(true, 5_001, true)]
    [InlineData(true, 2_000, false)]
    [InlineData(false, 5_001, false)]
    public void Fails_over_when_a_seed_stops_responding_before_accepting_and_others_exist(
        bool hasOtherSeeds, long silentMs, bool expectFailover)
    {
        StartUplink(Samples.CreateAgentState(), s => s with { HasPeerSeeds = hasOtherSeeds, PingSeed = () => silentMs });
        _registry.ExpectMsg<NodeHello>();
        Assert.Equal(expectFailover, _reports.Contains(UplinkReport.SeedUnresponsive));
    }

    [Fact]
    public void Does_not_fail_over_from_a_seed_that_has_reported_that_it_is_behind()
    {
        StartUplink(Samples.CreateAgentState(), s => s with { HasPeerSeeds = true, PingSeed = () => 5_001, IsSeedBehind = () => true });
        _registry.ExpectMsg<NodeHello>();
        Assert.Empty(_reports);
    }

    [Theory]
    [InlineData(true, UplinkReport.SeedUnresponsive)]
    [InlineData(false, UplinkReport.Accepted)]
    internal void Fails_over_when_a_seed_stops_before_accepting_and_others_exist(bool hasOtherSeeds, UplinkReport expected)
    {
        var uplink = StartUplink(Samples.CreateAgentState(), s => s with { HasPeerSeeds = hasOtherSeeds });
        var (address, refused) = (_registry.Ref.Path.Address, new SocketException((int)SocketError.ConnectionRefused));
        uplink.Tell(new AssociationErrorEvent(refused, address, address, inbound: false, LogLevel.ErrorLevel));
        Accept(uplink);
        AwaitAssert(() => Assert.Equal(expected, _reports.First()));
    }

    [Theory]
    [InlineData(false, 30_000L, UplinkReport.HandshakeUnanswered)]
    [InlineData(true, null, UplinkReport.SeedUnresponsive)]
    [InlineData(false, null, UplinkReport.HandshakeUnanswered)]
    internal void Unanswered_hello_triggers_failover_only_without_a_link_and_with_other_seeds(
        bool hasOtherSeeds, long? silentMs, UplinkReport report)
    {
        StartUplink(Samples.CreateAgentState(), s => s with { HasPeerSeeds = hasOtherSeeds, PingSeed = () => silentMs });
        for (var hello = 0; hello < 3; hello++)
        {
            _registry.ExpectMsg<NodeHello>();
            AdvanceTime(TimeSpan.FromSeconds(1.3));
        }

        _registry.ExpectMsg<NodeHello>();
        Assert.Equal([report], _reports);
    }

    [Fact]
    public void Backs_off_without_a_failover_while_the_seed_is_only_busy()
    {
        StartUplink(Samples.CreateAgentState(), s => s with { HasPeerSeeds = true, PingSeed = () => 100 });
        _registry.ExpectMsg<NodeHello>();
        for (var attempt = 2; attempt <= 16; attempt++)
        {
            AdvanceTime(TimeSpan.FromSeconds(1.3));
        }

        AdvanceTime(TimeSpan.Zero);
        _registry.ReceiveN(4);
        Assert.False(_registry.HasMessages);
        Assert.Equal([UplinkReport.HandshakeDelayed, UplinkReport.HandshakeDelayed], _reports);
    }

    [Fact]
    public void Announces_a_new_schema_once_before_its_first_sample()
    {
        var state = Samples.CreateAgentState();
        var uplink = StartAcceptedUplink(state);
        var schema = Samples.CreateSchema(3, "new");
        uplink.Tell(new CollectedSample(schema, Samples.CreateSample(1, 1, 2, 3)));
        uplink.Tell(new CollectedSample(schema, Samples.CreateSample(2, 1, 2, 3)));
        Assert.Equal(schema.Hash, _aggregate.ExpectMsg<SchemaAnnounced>().Hash);
        Assert.Equal(schema.Hash, _aggregate.ExpectMsg<LiveSample>().SchemaHash);
        _aggregate.ExpectMsg<LiveSample>();
    }

    [Fact]
    public void Sends_check_results_with_the_next_sample_and_again_after_each_hello()
    {
        using var probed = new ManualResetEventSlim();
        using var checks = new AgentCheckRunner(
            task =>
            {
                probed.Set();
                return Task.FromResult(new CheckResult { Check = task.Check, Outcome = CheckOutcome.Passed });
            },
            TimeProvider.System);
        var state = Samples.CreateAgentState(checks: checks);
        var uplink = StartAcceptedUplink(state);
        var assigned = new ChecksAssigned();
        assigned.Tasks.Add(new CheckTask { Check = "web", Once = true });
        uplink.Tell(assigned, _aggregate.Ref);
        Assert.True(probed.Wait(TimeSpan.FromSeconds(20)));
        AwaitCondition(() => checks.Checks.Single().LatestResult is not null, TimeSpan.FromSeconds(20));
        var sample = state.LatestSample = new CollectedSample(Samples.CreateSchema(1), Samples.CreateSample(1, 1));
        uplink.Tell(sample);
        ExpectFirstLiveSample();
        var results = _aggregate.ExpectMsg<CheckResults>();
        Assert.Equal((state.Profile.NodeId, 7UL, "web"), (results.NodeId, results.Incarnation, Assert.Single(results.Results).Check));
        uplink.Tell(sample);
        _aggregate.ExpectMsg<LiveSample>();

        uplink.Tell(new HelloRequest { SeedIncarnation = 1 }, _aggregate.Ref);
        AwaitAssert(() => Assert.Contains(UplinkReport.ConnectionLost, _reports));
        Accept(uplink);
        ExpectFirstLiveSample();
        Assert.Equal(results, _aggregate.ExpectMsg<CheckResults>());
    }

    [Fact]
    public void Ends_the_session_when_block_acknowledgments_time_out()
    {
        var state = CreateStateWithSamples(10);
        var uplink = StartAcceptedUplink(state);
        ExpectFirstLiveSample();
        ExpectBlocks(1);
        _clock.Advance(TimeSpan.FromSeconds(11));
        uplink.Tell(state.LatestSample!);
        AwaitAssert(() => Assert.Contains(UplinkReport.ConnectionLost, _reports));
    }

    [Theory]
    [InlineData(9_000L, false)]
    [InlineData(21_000L, true)]
    public void Waits_for_an_acknowledgment_while_a_live_seed_has_not_read_the_block(long silentMs, bool expectLost)
    {
        var state = CreateStateWithSamples(10);
        var uplink = StartUplink(state, s => s with { GetReadDelayMs = () => 5_000, PingSeed = () => silentMs });
        _registry.ExpectMsg<NodeHello>();
        Accept(uplink);
        AdvanceTime(TimeSpan.Zero);
        _clock.Advance(TimeSpan.FromSeconds(11));
        uplink.Tell(state.LatestSample!);
        AdvanceTime(TimeSpan.Zero);
        Assert.Equal(expectLost, _reports.Contains(UplinkReport.ConnectionLost));
    }

    [Fact]
    public void Pauses_live_samples_while_the_seed_is_far_behind()
    {
        long[] readDelayMs = [0];
        var uplink = StartUplink(Samples.CreateAgentState(), s => s with { GetReadDelayMs = () => Volatile.Read(ref readDelayMs[0]) });
        _registry.ExpectMsg<NodeHello>();
        Accept(uplink);
        var schema = Samples.CreateSchema(3, "new");
        var (skipped, sent) = (Samples.CreateSample(1, 1, 2, 3), Samples.CreateSample(2, 1, 2, 3));

        Volatile.Write(ref readDelayMs[0], 11_000);
        uplink.Tell(new CollectedSample(schema, skipped));
        AdvanceTime(TimeSpan.Zero);
        Volatile.Write(ref readDelayMs[0], 0);
        uplink.Tell(new CollectedSample(schema, sent));

        _aggregate.ExpectMsg<SchemaAnnounced>();
        Assert.Equal(sent.TimeMs, _aggregate.ExpectMsg<LiveSample>().TimeMs);
    }

    [Theory]
    [InlineData(39, 1)]
    [InlineData(41, 2)]
    public void Ack_timeout_increases_after_a_previous_timeout(int seconds, int expectedLostCount)
    {
        var state = CreateStateWithSamples(10);
        var uplink = StartAcceptedUplink(state);
        foreach (var wait in new[] { 11, seconds })
        {
            Accept(uplink);
            AdvanceTime(TimeSpan.Zero);
            _clock.Advance(TimeSpan.FromSeconds(wait));
            uplink.Tell(state.LatestSample!);
            AdvanceTime(TimeSpan.Zero);
        }

        Assert.Equal(expectedLostCount, _reports.Count(r => r == UplinkReport.ConnectionLost));
    }

    [Fact]
    public void Flush_seals_the_open_block_and_completes_when_it_is_acknowledged()
    {
        var state = CreateStateWithSamples(3);
        var uplink = StartAcceptedUplink(state);
        ExpectFirstLiveSample();
        uplink.Tell(new FlushOutbox(), TestActor);
        Assert.Equal(3, _aggregate.ExpectMsg<BlockOffered>().Samples);
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        uplink.Tell(new BlockAcked { Incarnation = 7, Sequence = 1 }, _aggregate.Ref);
        ExpectMsg<Done>();
    }

    [Fact]
    public void Flush_completes_immediately_when_no_seed_is_connected()
    {
        var state = CreateStateWithSamples(3);
        StartUplink(state).Tell(new FlushOutbox(), TestActor);
        ExpectMsg<Done>();
    }

    [Fact]
    public void Sends_deltas_after_a_full_sample()
    {
        var uplink = StartUplink(CreateStateWithSamples(1));
        Accept(uplink);
        ExpectFirstLiveSample();
        Assert.True(Publish(2).HasDelta);

        Accept(uplink);
        Assert.Equal([2, 20], _aggregate.ExpectMsg<LiveSample>().Values);
        Assert.True(Publish(3).HasDelta);

        LiveSample Publish(int second)
        {
            uplink.Tell(new CollectedSample(Samples.CreateSchema(), Samples.CreateSample(second)));
            return _aggregate.ExpectMsg<LiveSample>();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Sends_its_blocks_with_a_new_incarnation_after_a_rollback(bool isSuperseded)
    {
        var uplink = StartUplink(CreateStateWithSamples(10));
        _registry.ExpectMsg<NodeHello>();
        if (isSuperseded)
        {
            uplink.Tell(new HelloRefused { Reason = HelloRefusal.StaleIncarnation, SupersededIncarnation = 7 }, _registry.Ref);
        }
        else
        {
            Accept(uplink, acked: 17);
            ExpectFirstLiveSample();
        }

        AdvanceTime(TimeSpan.FromSeconds(5));
        var incarnation = _registry.ExpectMsg<NodeHello>().Incarnation;
        Accept(uplink, acked: 17);
        ExpectFirstLiveSample();

        var block = _aggregate.ExpectMsg<BlockOffered>();
        Assert.NotEqual(7UL, incarnation);
        Assert.Equal((incarnation, 1L), (block.Incarnation, block.Sequence));
    }

    private static AgentState CreateStateWithSamples(int samples)
    {
        var state = Samples.CreateAgentState();
        var schema = Samples.CreateSchema();
        for (var s = 1; s <= samples; s++)
        {
            var sample = Samples.CreateSample(s);
            state.Outbox.Add(schema, sample);
            state.LatestSample = new CollectedSample(schema, sample);
        }

        return state;
    }

    private IActorRef StartAcceptedUplink(AgentState state)
    {
        var uplink = StartUplink(state);
        _registry.ExpectMsg<NodeHello>();
        Accept(uplink);
        return uplink;
    }

    private IActorRef StartUplink(AgentState state, params string[] registries) => StartUplink(state, s => s, registries);

    private IActorRef StartUplink(AgentState state, Func<UplinkSettings, UplinkSettings> configure, params string[] registries)
    {
        var settings = configure(new UplinkSettings(registries.Length == 0 ? [_registry.Ref.Path.ToString()] : registries, "akka://x"));
        TimeProvider clock = _clock;
        var random = new Random(1);
        Action<UplinkReport> report = _reports.Enqueue;
        return _uplink = Sys.ActorOf(Props.Create(() => new UplinkActor(state, new UplinkSession(), settings, clock, random, report)));
    }

    private void Accept(IActorRef uplink, long acked = 0, int window = 16, ulong seedIncarnation = 1)
    {
        var accepted = new HelloAccepted { SeedIncarnation = seedIncarnation, SeedName = "seed", Window = window };
        accepted.SupportsSchemaDeltas = true;
        accepted.Acked.Add(new AckedUpTo { Incarnation = 7, Sequence = acked });
        uplink.Tell(accepted, _aggregate.Ref);
    }

    /// <summary>Expects the messages that follow an accepted hello: the schema and then the latest sample.</summary>
    private LiveSample ExpectFirstLiveSample()
    {
        var schema = _aggregate.ExpectMsg<SchemaAnnounced>();
        var live = _aggregate.ExpectMsg<LiveSample>();
        Assert.Equal(schema.Hash, live.SchemaHash);
        return live;
    }

    private List<long> ExpectBlocks(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => _aggregate.ExpectMsg<BlockOffered>().Sequence)];
}
