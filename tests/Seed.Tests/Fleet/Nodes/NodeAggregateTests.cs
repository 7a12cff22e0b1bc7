using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

public sealed class NodeAggregateTests : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    private readonly NodeRegistryHarness _harness = new();

    public void Dispose() => _harness.Dispose();

    [Fact]
    public void Aggregate_accepts_a_hello_after_membership_admits_it()
    {
        var aggregate = _harness.ConnectAgent();

        var response = _harness.LastHelloResponse;
        Assert.Equal("n1", aggregate.Path.Name);
        Assert.Equal((NodeRegistryHarness.SeedIncarnation, "seed-1", 32), (response.SeedIncarnation, response.SeedName, response.Window));
    }

    [Fact]
    public void Deduplicates_pending_hellos_per_incarnation()
    {
        for (var n = 0; n < 3; n++)
        {
            _harness.Registry.Tell(NodeRegistryHarness.CreateHello(), _harness.Agent.Ref);
        }

        _harness.Registry.Tell(NodeRegistryHarness.CreateHello(incarnation: 8), _harness.Agent.Ref);
        Assert.Equal(7UL, _harness.Membership.ExpectMsg<AdmitAgent>(WaitTimeout).Hello.Incarnation);
        Assert.Equal(8UL, _harness.Membership.ExpectMsg<AdmitAgent>(WaitTimeout).Hello.Incarnation);

        // Once the pending hello is answered, the next hello is forwarded again.
        _harness.Registry.Tell(
            new AgentAdmitted(NodeRegistryHarness.CreateHello(incarnation: 8), _harness.Agent.Ref), _harness.Membership.Ref);
        _harness.Agent.FishForMessage<HelloAccepted>(_ => true, WaitTimeout);
        _harness.Registry.Tell(NodeRegistryHarness.CreateHello(incarnation: 8), _harness.Agent.Ref);
        Assert.Equal(8UL, _harness.Membership.ExpectMsg<AdmitAgent>(WaitTimeout).Hello.Incarnation);
    }

    [Fact]
    public void Forwards_the_refusal_reason_to_the_agent()
    {
        _harness.Registry.Tell(NodeRegistryHarness.CreateHello(), _harness.Agent.Ref);
        var admission = _harness.Membership.FishForMessage<AdmitAgent>(_ => true, WaitTimeout);
        _harness.Registry.Tell(
            new AgentRejected(new HelloRefused { Reason = HelloRefusal.NameTaken, Text = "taken" }, admission.Agent),
            _harness.Membership.Ref);

        Assert.Equal("taken", _harness.Agent.ExpectMsg<HelloRefused>(WaitTimeout).Text);
    }

    [Fact]
    public void Rejects_a_node_id_that_contains_path_segments()
    {
        _harness.Registry.Tell(NodeRegistryHarness.CreateHello(id: "../membership"), _harness.Agent.Ref);
        Assert.Equal(HelloRefusal.Invalid, _harness.Agent.ExpectMsg<HelloRefused>(WaitTimeout).Reason);
    }

    [Fact]
    public void Publishes_a_live_sample_to_the_fleet_and_to_membership()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.Clock.Advance(TimeSpan.FromMilliseconds(10_050));
        _harness.SendLiveSamples(aggregate, 10, sentMs: NodeTestData.T0 + 10_350);

        var summary = _harness.Fleet.FishForMessage<NodeSampleReceived>(_ => true, WaitTimeout).SummaryMetrics;
        var sampled = _harness.Membership.FishForMessage<NodeSampleReceived>(_ => true, WaitTimeout);

        Assert.Equal(0.12, summary.Cpu, 5);
        Assert.Equal(50, summary.LatencyMs);
        Assert.Equal(
            ("n1", 7ul, NodeTestData.T0 + 10_050, 300L), (sampled.NodeId, sampled.Incarnation, sampled.ReceivedAtMs, sampled.ClockSkewMs));
    }

    [Theory]
    [InlineData(0, 30_000, 2L, 0, 30_002L)]
    [InlineData(-5_000, 2, -4_998L, -4_998, 4L)]
    [InlineData(-5_000, 30_000, -4_998L, -4_998, 30_002L)]
    [InlineData(5_000, 2, 5_002L, 4_998, 4L)]
    [InlineData(-5_000, 2, null, -5_002, null)]
    [InlineData(0, 2, null, -2, 0L)]
    public void Distinguishes_clock_skew_from_a_delayed_sample(
        long skewMs, long delayMs, long? maxSkewMs, long expectedSkewMs, long? expectedRoundTripMs)
    {
        var aggregate = _harness.ConnectAgent();
        _harness.Clock.Advance(TimeSpan.FromMilliseconds(delayMs));
        _harness.SendLiveSamples(aggregate, 0, sentMs: NodeTestData.T0 + skewMs, maxSkewMs: maxSkewMs);

        var sampled = _harness.Membership.FishForMessage<NodeSampleReceived>(_ => true, WaitTimeout);
        Assert.Equal((expectedSkewMs, expectedRoundTripMs), (sampled.ClockSkewMs, sampled.RoundTripMs));
        _harness.SendBlock(aggregate, 1, 0);
        Assert.Equal(NodeTestData.T0 + delayMs, _harness.Agent.FishForMessage<BlockAcked>(_ => true, WaitTimeout).ClockMs);
    }

    [Fact]
    public void Requests_a_hello_once_for_samples_from_an_unknown_incarnation()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.SendLiveSamples(aggregate, 1, count: 2, incarnation: 8);

        Assert.Equal(NodeRegistryHarness.SeedIncarnation, _harness.Agent.ExpectMsg<HelloRequest>(WaitTimeout).SeedIncarnation);
        _harness.Agent.ExpectNoMsg(TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public async Task Acknowledges_blocks_in_order_and_stores_duplicates_once()
    {
        var aggregate = _harness.ConnectAgent();
        for (var n = 1; n <= 20; n++)
        {
            _harness.SendBlock(aggregate, n, (n - 1) * 10);
            _harness.SendBlock(aggregate, n, (n - 1) * 10);
        }

        var acks = _harness.WaitForAck(20);
        Assert.Equal(acks.Order(), acks);
        await _harness.AssertHistoryAsync(0, 200);
    }

    [Fact]
    public async Task Discards_an_out_of_order_block_and_acknowledges_the_last_stored_sequence()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.Ingest(aggregate, 1);
        _harness.SendBlock(aggregate, 3, 20);

        Assert.Equal(1, _harness.Agent.ExpectMsg<BlockAcked>(WaitTimeout).Sequence);
        Assert.Equal(10, (await _harness.GetHistoryAsync()).Count);
    }

    [Fact]
    public async Task Skips_a_corrupt_block_and_stores_the_next_one()
    {
        var aggregate = _harness.ConnectAgent();
        var corrupt = NodeTestData.CreateBlock(7, 1, NodeTestData.CreateSamples(0, 10));
        corrupt.Block = ByteString.CopyFrom(1, 2, 3, 4, 5, 6, 7, 8);
        aggregate.Tell(corrupt, _harness.Agent.Ref);
        _harness.SendBlock(aggregate, 2, 10);

        _harness.WaitForAck(2);
        Assert.Equal(10, (await _harness.GetHistoryAsync()).Count);
    }

    [Fact]
    public async Task Recovers_watermarks_and_history_after_a_restart()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.Ingest(aggregate, 5);
        await _harness.RestartWithNodeAsync();

        Assert.Equal(50, (await _harness.GetHistoryAsync()).Count);
        aggregate = _harness.ConnectAgent();
        Assert.Equal((7UL, 5L), (_harness.LastHelloResponse.Acked[^1].Incarnation, _harness.LastHelloResponse.Acked[^1].Sequence));
        _harness.Ingest(aggregate, 6, first: 5);
        await _harness.AssertHistoryAsync(0, 60);
    }

    [Fact]
    public async Task Reads_the_CPU_trail_from_history_after_a_restart()
    {
        _harness.Ingest(_harness.ConnectAgent(), 1);
        _harness.Clock.Advance(TimeSpan.FromSeconds(12));
        await _harness.RestartWithNodeAsync();

        _harness.Fleet.FishForMessage<NodeHistoryRecovered>(r => r.NodeId == "n1", WaitTimeout);
        var history = new NodeHistory(_harness.Registry, _harness.OpenHistory(_ => { }), _ => { });
        var trails = await new CpuHistoryReader(history).ReadAsync(["n1"], _harness.Clock.GetUtcNow().ToUnixTimeMilliseconds());

        // CPU usage at second n is (2 + n)%.
        var trail = Assert.Single(trails).Value;
        Assert.Equal(NodeTestData.T0 + 9_000, trail.LastSecond * 1000);
        Assert.Equal([255, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22], trail.ToArray()[^11..]);
    }

    [Fact]
    public async Task Persists_the_live_tail_when_the_agent_is_gone()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.Ingest(aggregate, 1);
        _harness.SendLiveSamples(aggregate, 10, count: 7);
        _harness.Registry.Tell(new AgentTerminated("n1", 7), _harness.Membership.Ref);
        await WaitForStoredBlocksAsync(2);
        await _harness.RestartWithNodeAsync();

        await _harness.AssertHistoryAsync(0, 17);
    }

    [Fact]
    public async Task Does_not_duplicate_sealed_samples_when_the_agent_resends_its_outbox()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.SendLiveSamples(aggregate, 0, count: 7);
        _harness.Registry.Tell(new AgentTerminated("n1", 7), _harness.Membership.Ref);
        await WaitForStoredBlocksAsync(1);
        aggregate = _harness.ConnectAgent();
        _harness.Ingest(aggregate, 2);

        await _harness.AssertHistoryAsync(0, 20);
        Assert.Equal(3, (await _harness.AskAsync<NodeDetail>(new AggregateQuery("n1"))).BlocksStored);
    }

    [Fact]
    public async Task Sheds_excess_live_samples_but_publishes_the_latest()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.SendLiveSamples(aggregate, 0, count: 200);

        // The test clock is frozen until all samples are processed, so after the burst only the buffered sample is published. Its timer
        // uses real time and can fire more than once on a slow host.
        await _harness.AskAsync<NodeDetail>(new AggregateQuery("n1"));
        _harness.Clock.Advance(TimeSpan.FromSeconds(1));
        var publishedCount = 1;
        while (_harness.Fleet.FishForMessage<NodeSampleReceived>(_ => true, WaitTimeout).SummaryMetrics.TimeMs != NodeTestData.T0 + 199_000)
        {
            publishedCount++;
        }

        var detail = await _harness.AskAsync<NodeDetail>(new AggregateQuery("n1"));
        Assert.InRange(publishedCount, LiveSampleBuffer.BurstSize + 1, 100);
        Assert.Equal(200 - publishedCount, detail.SeedShedSamples);
    }

    [Fact]
    public async Task Detail_includes_the_collector_errors_of_the_latest_sample()
    {
        var aggregate = _harness.ConnectAgent();
        var live = new LiveSample { NodeId = "n1", Incarnation = 7, SchemaHash = NodeTestData.Schema.Hash, TimeMs = NodeTestData.T0 };
        live.Values.Add(new long[NodeTestData.Schema.Count]);
        live.FailedCollectors.Add("disk (denied)");
        aggregate.Tell(live, _harness.Agent.Ref);
        Assert.Equal(["disk (denied)"], (await _harness.AskAsync<NodeDetail>(new AggregateQuery("n1"))).CollectorErrors);

        _harness.SendLiveSamples(aggregate, 1);
        Assert.Empty((await _harness.AskAsync<NodeDetail>(new AggregateQuery("n1"))).CollectorErrors);
    }

    [Fact]
    public async Task Detail_includes_current_values_and_rates_of_all_metrics()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.SendLiveSamples(aggregate, 10, count: 2);
        _harness.Fleet.FishForMessage<NodeSampleReceived>(v => v.SummaryMetrics.TimeMs == NodeTestData.T0 + 11_000, WaitTimeout);

        var detail = await _harness.AskAsync<NodeDetail>(new AggregateQuery("n1"));

        Assert.Equal(NodeTestData.Schema.Count, detail.Metrics.Count);
        Assert.Equal(1.23, detail.Current[NodeTestData.IndexOf("system.cpu.load_average.1m")]);
        Assert.Equal(1000, detail.Current[NodeTestData.IndexOf("system.network.io", ("device", "eth0"), ("direction", "receive"))]);
    }

    [Fact]
    public async Task Rejects_queries_for_an_unknown_node_or_an_invalid_range()
    {
        Assert.Equal(QueryRefusal.UnknownNode, (await _harness.AskAsync<QueryRefused>(new AggregateQuery("nobody"))).Reason);
        Assert.Equal(QueryRefusal.UnknownNode, (await _harness.AskAsync<QueryRefused>(new HistoryQuery { Node = "nobody" })).Reason);
        _harness.ConnectAgent();
        Assert.Equal(QueryRefusal.BadRange, (await _harness.AskAsync<QueryRefused>(new HistoryQuery { Node = "n1" })).Reason);
    }

    [Fact]
    public async Task Deletes_expired_history_after_a_snapshot()
    {
        _harness.Settings = _harness.Settings with { BlocksPerSnapshot = 50, GetRawRetention = () => TimeSpan.FromMinutes(5) };
        await _harness.RestartAsync();
        var aggregate = _harness.ConnectAgent();
        for (var n = 1; n <= 120; n++)
        {
            _harness.Ingest(aggregate, n, first: n);
            _harness.Clock.Advance(TimeSpan.FromSeconds(10));
        }

        // After 20 minutes, only the five minutes before the latest snapshot and everything after it remain, without gaps.
        await NodeRegistryHarness.WaitUntilAsync(() => _harness.QueryScalar("SELECT COUNT(*) FROM journal WHERE deleted = 0") < 70);
        var seconds = (await _harness.GetHistoryAsync()).Select(p => p.Second).ToList();
        Assert.Equal(1199, seconds[^1]);
        Assert.InRange(seconds.Count, 300, 700);
        Assert.Equal(Enumerable.Range((int)seconds[0], seconds.Count).Select(s => (long)s), seconds);
        await NodeRegistryHarness.WaitUntilAsync(() => _harness.QueryScalar("SELECT COUNT(*) FROM snapshot") == 1);

        await _harness.RestartWithNodeAsync();
        Assert.Equal(seconds, (await _harness.GetHistoryAsync()).Select(p => p.Second));
    }

    [Fact]
    public async Task Removing_a_node_stops_its_aggregate_and_deletes_its_journal()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.Ingest(aggregate, 1);
        var watcher = _harness.Kit.CreateTestProbe();
        watcher.Watch(aggregate);
        _harness.Registry.Tell(new NodeRemoved("n1"), _harness.Membership.Ref);
        watcher.ExpectTerminated(aggregate, WaitTimeout);

        Assert.Equal(0, _harness.QueryScalar("SELECT COUNT(*) FROM journal WHERE deleted = 0"));
        Assert.Equal(QueryRefusal.UnknownNode, (await _harness.AskAsync<QueryRefused>(new AggregateQuery("n1"))).Reason);
    }

    [Fact]
    public async Task Keeps_publishing_live_samples_and_recovers_after_a_journal_write_failure()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.Ingest(aggregate, 1);

        // Simulates another writer that takes the sequence number of the next block.
        _harness.Execute(
            "INSERT INTO journal(created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid) SELECT "
                + "created, deleted, persistence_id, 3, message, manifest, identifier, 'other' FROM journal WHERE persistence_id = "
                + "'node-n1' AND sequence_number = 2");
        _harness.SendBlock(aggregate, 2, 10);

        var warning = _harness.Problems.AwaitWarning(text => text.Length > 0);
        Assert.StartsWith("storage failed for web-1: ", warning);

        // The window closes and then reopens, so the agent buffers and resends its blocks. No acknowledged block is lost.
        _harness.Agent.FishForMessage<HelloAccepted>(a => a.Window == 0, WaitTimeout);
        _harness.SendLiveSamples(aggregate, 20);
        _harness.Fleet.FishForMessage<NodeSampleReceived>(
            v => v.SummaryMetrics.TimeMs == NodeTestData.CreateSample(20).TimeMs, WaitTimeout);
        Assert.Equal(1, _harness.Agent.FishForMessage<HelloAccepted>(a => a.Window > 0, WaitTimeout).Acked[^1].Sequence);
        Assert.Equal(aggregate, _harness.Agent.LastSender);
        _harness.Ingest(aggregate, 2, first: 2);
        _harness.Problems.AwaitWarning(text => text.Length == 0);
        await _harness.AssertHistoryAsync(0, 21);
    }

    private Task WaitForStoredBlocksAsync(long blocks) =>
        NodeRegistryHarness.WaitUntilAsync(
            async () => (await _harness.AskAsync<NodeDetail>(new AggregateQuery("n1"))).BlocksStored == blocks);
}
