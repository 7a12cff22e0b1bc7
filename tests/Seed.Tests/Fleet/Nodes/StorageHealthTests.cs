using ClusterMonitor.Seed.History.Query;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

public sealed class StorageHealthTests : IDisposable
{
    private readonly NodeRegistryHarness _harness = new();

    private (int Count, string Text) ReadFailures => _harness.Problems.Summarize(SeedProblemKind.History);

    private (int Count, string Text) WriteFailures => _harness.Problems.Summarize(SeedProblemKind.Storage);

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task A_node_whose_samples_are_never_stored_fails_until_a_block_is_stored()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.Ingest(aggregate, 1);
        _harness.SendLiveSamples(aggregate, first: 10, count: 120);
        await _harness.GetHistoryAsync();
        Assert.Equal(0, WriteFailures.Count);

        _harness.Clock.Advance(TimeSpan.FromMinutes(2));
        _harness.SendLiveSamples(aggregate, first: 130);
        await WaitUntilAsync(() => WriteFailures.Count == 1);
        Assert.StartsWith("web-1: samples are arriving", WriteFailures.Text);

        _harness.Ingest(aggregate, 2, first: 2);
        await WaitUntilAsync(() => WriteFailures.Count == 0);
    }

    [Fact]
    public async Task At_the_schema_memory_limit_new_blocks_wait_for_compaction_and_stored_blocks_stay_readable()
    {
        _harness.Settings = _harness.Settings with { GetMaxSchemaBytes = () => 50_000 };
        await _harness.RestartAsync();
        var aggregate = _harness.ConnectAgent();
        var stored = 0;
        while (OfferWithNewSchema(aggregate, stored + 1) is BlockAcked)
        {
            Assert.InRange(++stored, 1, 50);
        }

        await WaitUntilAsync(() => WriteFailures.Text.StartsWith("web-1: too many series", StringComparison.Ordinal));
        await _harness.AssertHistoryAsync(0, stored);

        StartCompaction();
        await WaitUntilAsync(() => _harness.QueryScalar("SELECT COUNT(*) FROM journal WHERE deleted = FALSE AND manifest = 'j8'") == 0);
        Assert.True(Assert.IsType<HelloAccepted>(OfferWithNewSchema(aggregate, stored + 1)).Window > 0);
        _harness.WaitForAck(stored + 1);
        await _harness.AssertHistoryAsync(0, stored + 1);
        await WaitUntilAsync(() => WriteFailures.Count == 0);
    }

    [Slow]
    [Fact]
    public async Task A_node_near_the_schema_memory_limit_is_compacted_within_the_current_hour_and_never_pauses()
    {
        _harness.Settings = _harness.Settings with { GetMaxSchemaBytes = () => 100_000 };
        await _harness.RestartAsync();
        await StartCompactor(TimeSpan.FromHours(1)).Ask<ActorIdentity>(new Identify(0), TimeSpan.FromMinutes(1));
        var aggregate = _harness.ConnectAgent();
        for (var sequence = 1; sequence <= 60; sequence++)
        {
            Assert.IsType<BlockAcked>(OfferWithNewSchema(aggregate, sequence));
            await WaitUntilAsync(
                async () => (await _harness.AskAsync<HistoryContext>(new GetHistoryContext("n1", 0, 1))).Schemas.EstimatedBytes <= 75_000);
        }

        Assert.NotEqual(0, _harness.QueryScalar("SELECT COUNT(*) FROM history_row"));
        Assert.Equal(0, WriteFailures.Count);
        await _harness.AssertHistoryAsync(0, 60);
        await _harness.RestartWithNodeAsync();
        await _harness.AssertHistoryAsync(0, 60);
    }

    [Fact]
    public async Task Schemas_without_blocks_are_evicted_instead_of_those_of_stored_blocks()
    {
        _harness.Settings = _harness.Settings with { GetMaxSchemaBytes = () => 50_000 };
        await _harness.RestartAsync();
        var aggregate = _harness.ConnectAgent();
        Assert.IsType<BlockAcked>(OfferWithNewSchema(aggregate, 1));
        for (var i = 100; i < 200; i++)
        {
            aggregate.Tell(CreateSchema(i).ToProto(), _harness.Agent.Ref);
        }

        Assert.IsType<BlockAcked>(OfferWithNewSchema(aggregate, 2));
        var limit = await _harness.AskAsync<CompactionLimit>(new GetCompactionLimit("n1", 0));
        Assert.InRange(limit.Schemas.EstimatedBytes, 1, 60_000);
        await _harness.RestartWithNodeAsync();
        await _harness.AssertHistoryAsync(0, 2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Data_that_compaction_discards_is_a_failure_although_nobody_has_queried_it(bool isMalformed)
    {
        _harness.Ingest(_harness.ConnectAgent(), 2);
        CorruptSecondBlock(isMalformed);

        StartCompaction();

        await WaitUntilAsync(() => ReadFailures.Text.StartsWith("web-1: compaction skipped", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Skipped_corrupt_data_is_a_read_failure_for_15_minutes()
    {
        _harness.Ingest(_harness.ConnectAgent(), 2);
        _harness.Execute("UPDATE journal SET message = x'ffff' WHERE sequence_number = (SELECT max(sequence_number) FROM journal)");

        await _harness.AssertHistoryAsync(0, 10);

        await WaitUntilAsync(() => ReadFailures.Count == 1);
        Assert.StartsWith("web-1: stored data is corrupt", ReadFailures.Text);
        _harness.Clock.Advance(TimeSpan.FromMinutes(15));
        Assert.Equal(0, ReadFailures.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task History_has_a_warning_if_corrupt_data_is_skipped(bool isMalformed)
    {
        _harness.Ingest(_harness.ConnectAgent(), 2);
        var selector = NodeTestData.CreateSelector("system.cpu.utilization");
        var query = NodeTestData.CreateQuery(NodeTestData.T0, NodeTestData.T0 + 60_000, 0, selector);
        Assert.Empty((await _harness.AskAsync<HistoryResponse>(query)).Warnings);

        CorruptSecondBlock(isMalformed);

        var response = await _harness.AskAsync<HistoryResponse>(query);
        Assert.Equal(10, response.Series[0].TimeMs.Count);
        Assert.StartsWith("part of the history of node web-1 is unreadable", Assert.Single(response.Warnings));
    }

    [Fact]
    public async Task Running_out_of_memory_is_a_failure_of_the_seed_and_not_of_the_query()
    {
        _harness.Ingest(_harness.ConnectAgent(), 1);
        var history = new NodeHistory(_harness.Registry, _harness.OpenHistory(_ => { }), _ => { });

        var error = await Assert.ThrowsAsync<QueryRefusedException>(
            () => history.ReadManyAsync<object>(["n1"], 0, long.MaxValue, _ => throw new InsufficientMemoryException()));

        Assert.Equal(QueryRefusal.Unavailable, error.Refusal.Reason);
        Assert.EndsWith("the seed is out of memory; raise its memory limit", error.Message);
        await WaitUntilAsync(() => ReadFailures.Text.StartsWith("web-1: the seed is out of memory", StringComparison.Ordinal));
    }

    private static MetricSchema CreateSchema(int id) =>
        new(NodeTestData.Schema.Descriptors.Add(MetricDescriptor.Of("hw.temperature", "Cel", MetricKind.Gauge, 0, ("id", $"{id}"))));

    /// <summary>Returns the acknowledgment or the window update.</summary>
    private object OfferWithNewSchema(IActorRef aggregate, int sequence)
    {
        var schema = CreateSchema(sequence);
        var sample = NodeTestData.CreateSample(sequence - 1);
        aggregate.Tell(schema.ToProto(), _harness.Agent.Ref);
        aggregate.Tell(NodeTestData.CreateBlock(7, sequence, [sample with { Values = [.. sample.Values, 1] }], schema), _harness.Agent.Ref);
        return _harness.Agent.FishForMessage(message => message is BlockAcked or HelloAccepted, TimeSpan.FromMinutes(1));
    }

    private void CorruptSecondBlock(bool isMalformed)
    {
        var corrupt = new BlockStored { Offered = NodeTestData.CreateBlock(7, 2, NodeTestData.CreateSamples(10, 10)) };
        corrupt.Offered.SchemaHash++;
        _harness.Execute($"UPDATE journal SET message = x'{(isMalformed ? "ffff" : Convert.ToHexString(corrupt.ToByteArray()))}' "
            + "WHERE sequence_number = (SELECT max(sequence_number) FROM journal)");
    }

    private void StartCompaction()
    {
        _harness.Clock.Advance(TimeSpan.FromHours(2));
        StartCompactor(TimeSpan.FromMilliseconds(50));
    }

    private IActorRef StartCompactor(TimeSpan pollInterval)
    {
        var week = TimeSpan.FromDays(7);
        var settings = new ArchiveSettings(() => new ArchiveRetention(week, week, week)) { PollInterval = pollInterval };
        var history = _harness.OpenHistory(_ => { });
        return _harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(
                settings, _harness.Registry, _harness.Fleet.Ref, history, new ClockMonitor(_harness.Clock), _harness.Problems)));
    }
}
