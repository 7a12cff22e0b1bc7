using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Uplink;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History;

/// <summary>Block n covers five minutes, has containers n to n + 7, and has version n of a series whose label is replaced.</summary>
[Slow]
public sealed class SeriesChurnTests : ArchiveTestBase
{
    private const int ContainerCount = 8;
    private const long SampleMs = 10_000;
    private const long BlockMs = 300_000;
    private const long HourMs = 3_600_000;

    // Blocks do not start at whole minutes, so a series and its replacement share a bucket.
    private static readonly long StartMs = ArchiveIntervals.Floor(NodeTestData.T0, HourMs) + 20_000;

    [Fact]
    public async Task History_is_the_same_in_the_journal_after_recovery_and_in_the_archive()
    {
        Harness.Settings = Harness.Settings with { BlocksPerSnapshot = 7 };
        await Harness.RestartAsync();
        var aggregate = Harness.ConnectAgent();
        Assert.True(Harness.LastHelloResponse.SupportsSchemaDeltas);
        Send(aggregate, 0, 30);
        await AssertHistoryAsync(30);
        Assert.True(Harness.QueryScalar("SELECT MIN(LENGTH(message)) FROM journal WHERE manifest = 'j9'") < 400);

        await Harness.RestartAsync();
        aggregate = Harness.ConnectAgent();
        await AssertHistoryAsync(30);
        for (var end = 36; end <= 60; end += 6)
        {
            Send(aggregate, end - 6, end);
            await CompactAsync(end);
            await AssertHistoryAsync(end);
        }

        var context = await Harness.AskAsync<HistoryContext>(new GetHistoryContext("n1", 0, 0));
        Assert.InRange(context.Schemas.Hashes.Count(), 1, 8);
        Assert.InRange(Harness.QueryScalar("SELECT COUNT(*) FROM history_schema"), 1, 15);
        Assert.Equal(0, Harness.QueryScalar("SELECT COUNT(*) FROM history_schema WHERE hash NOT IN (SELECT hash FROM history_schema_ref)"));
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task History_is_the_same_if_windows_are_minimal_and_rollup_runs_are_never_merged()
    {
        MaxDecodedValues = 1;
        var aggregate = Harness.ConnectAgent();
        for (var end = 12; end <= 60; end += 12)
        {
            Send(aggregate, end - 12, end);
            await CompactAsync(end);
        }

        await Harness.RestartWithNodeAsync();
        await AssertHistoryAsync(60);
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task Schemas_are_loaded_for_the_range_and_expire_with_their_rows()
    {
        var aggregate = Harness.ConnectAgent();
        Send(aggregate, 0, 60);
        await CompactAsync(60);
        Send(aggregate, 60, 61);
        await CompactAsync(61);
        var lastMs = StartMs + (60 * BlockMs);
        using (var session = History.Open())
        {
            var columns = session.GetSchemaHashes("n1", lastMs, long.MaxValue).SelectMany(hash => session.FindSchema(hash)!.Descriptors);
            Assert.Contains(columns, column => column.Attribute("container") == "60");
            Assert.DoesNotContain(columns, column => column.Attribute("container") == "0");
            Assert.Single(session.GetSchemaHashesByNames("n1", 0));
        }

        var ended = await Harness.AskAsync<HistoryResponse>(NodeTestData.CreateQuery(lastMs, lastMs + BlockMs, 0, SelectContainer(0)));
        Assert.Empty(Assert.Single(ended.Series).TimeMs);
        var unknown = await Harness.AskAsync<QueryRefused>(NodeTestData.CreateQuery(lastMs, lastMs + BlockMs, 0, SelectContainer(99)));
        Assert.Equal(QueryRefusal.UnknownMetric, unknown.Reason);

        new ArchiveWriter(History.Database).Write(NodeCompactor.CreateExpirationChange("n1", Retention, StartMs + (800 * 24 * HourMs)));
        Assert.Equal(0, Harness.QueryScalar("SELECT COUNT(*) FROM history_schema"));
    }

    [Fact]
    public async Task Schema_references_of_data_format_3_are_read_and_migrated()
    {
        Send(Harness.ConnectAgent(), 0, 30);
        await CompactAsync(30);
        Send(Harness.ConnectAgent(), 30, 31);
        await CompactAsync(31);
        Harness.Execute(
            """
            INSERT INTO history_node_schema SELECT node_id, hash, MAX(to_ms) - 1 FROM history_schema_ref GROUP BY 1, 2;
            DELETE FROM history_schema_ref;
            """);
        await AssertHistoryAsync(31);

        new ArchiveWriter(History.Database).MigrateSchemas("n1", History);

        Assert.Equal(0, Harness.QueryScalar("SELECT COUNT(*) FROM history_node_schema"));
        await Harness.RestartAsync();
        Harness.ConnectAgent();
        await AssertHistoryAsync(31);
    }

    [Fact]
    public async Task Series_with_values_at_the_same_time_are_ambiguous_in_every_tier()
    {
        Send(Harness.ConnectAgent(), 0, 3);
        await CompactAsync(3);
        foreach (var stepMs in new[] { SampleMs, 60_000, HourMs })
        {
            var query = NodeTestData.CreateQuery(StartMs, StartMs + HourMs, stepMs, NodeTestData.CreateSelector("queue"));
            Assert.Equal(QueryRefusal.Ambiguous, (await Harness.AskAsync<QueryRefused>(query)).Reason);
        }
    }

    [Fact]
    public void A_delta_from_an_unknown_schema_causes_a_new_handshake()
    {
        var aggregate = Harness.ConnectAgent();
        aggregate.Tell(SchemaDelta.Create(CreateSchema(0), CreateSchema(1)).ToProto(), Harness.Agent.Ref);
        aggregate.Tell(CreateBlock(1), Harness.Agent.Ref);
        Harness.Agent.FishForMessage<HelloRequest>(_ => true, TimeSpan.FromMinutes(1));
    }

    private static MetricSelector SelectContainer(int id) => NodeTestData.CreateSelector("container.disk.io", ("container", $"{id}"));

    private static MetricSchema CreateSchema(int block) => new(
    [
        MetricDescriptor.Of("system.uptime", "s", MetricKind.Gauge, 0),
        MetricDescriptor.Of("build", "", MetricKind.Gauge, 0, ("version", $"{block}")),
        .. from id in Enumerable.Range(block, ContainerCount).OrderBy(id => id % 3)
           from direction in (string[])["read", "write"]
           select MetricDescriptor.Of("container.disk.io", "By", MetricKind.Counter, 0, ("container", $"{id}"), ("direction", direction)),
        .. Enumerable.Range(0, 60).Select(i => MetricDescriptor.Of("queue", "", MetricKind.Gauge, 0, ("name", $"{i}"))),
    ]);

    private static IEnumerable<long> GetTimes(int fromBlock, int toBlock) =>
        Enumerable.Range(0, (int)((toBlock - fromBlock) * BlockMs / SampleMs))
            .Select(i => StartMs + (fromBlock * BlockMs) + (i * SampleMs));

    /// <summary>The counters of container n increase by n per second, and all gauges have the number of the block.</summary>
    private static BlockOffered CreateBlock(int block)
    {
        var schema = CreateSchema(block);
        var samples = GetTimes(block, block + 1)
            .Select(timeMs => new Sample(timeMs, [.. schema.Descriptors.Select(column => GetValue(column, timeMs))], []))
            .ToList();
        return new BlockOffered
        {
            NodeId = "n1",
            Incarnation = 7,
            Sequence = block + 1,
            FirstMs = samples[0].TimeMs,
            LastMs = samples[^1].TimeMs,
            Samples = samples.Count,
            SchemaHash = schema.Hash,
            Block = Google.Protobuf.ByteString.CopyFrom(SampleBlock.Encode(schema, samples)),
        };

        long GetValue(MetricDescriptor column, long timeMs) =>
            int.TryParse(column.Attribute("container"), out var id) ? id * timeMs / 1000 : block;
    }

    private void Send(IActorRef aggregate, int fromBlock, int toBlock)
    {
        var announcer = new SchemaAnnouncer(message => aggregate.Tell(message, Harness.Agent.Ref));
        for (var block = fromBlock; block < toBlock; block++)
        {
            announcer.AnnounceBlock(new CompactSchema(CreateSchema(block)));
            aggregate.Tell(CreateBlock(block), Harness.Agent.Ref);
            Harness.WaitForAck(block + 1);
        }
    }

    private async Task CompactAsync(int blockCount)
    {
        var boundaryMs = StartMs + (blockCount * BlockMs);
        var limit = await Harness.AskAsync<CompactionLimit>(new GetCompactionLimit("n1", boundaryMs));
        ArchiveChange change;
        using (var session = History.Open())
        {
            var job = new CompactionJob("n1", limit.ToSequenceNr, limit.Schemas);
            change = new NodeCompactor(session, job, Retention, Warnings.Add) { MaxDecodedValues = MaxDecodedValues }
                .CreateChange(boundaryMs, boundaryMs, boundaryMs)!;
        }

        new ArchiveWriter(History.Database).Write(change);
        Harness.Registry.Tell(new CompactionCompleted("n1", change.CompactedToSequenceNr, boundaryMs), ActorRefs.NoSender);
    }

    private async Task AssertHistoryAsync(int blockCount)
    {
        await AssertSeriesAsync(NodeTestData.CreateSelector("build"), GetTimes(0, blockCount), timeMs => (timeMs - StartMs) / BlockMs);
        foreach (var id in new[] { 9, 25, blockCount - 1 })
        {
            await AssertSeriesAsync(SelectContainer(id), GetTimes(id - ContainerCount + 1, id + 1).Skip(1), _ => 2 * id);
        }
    }

    private async Task AssertSeriesAsync(MetricSelector selector, IEnumerable<long> times, Func<long, long> getValue)
    {
        foreach (var stepMs in new[] { SampleMs, 60_000, HourMs })
        {
            var query = NodeTestData.CreateQuery(StartMs, StartMs + (6 * HourMs), stepMs, selector);
            var series = Assert.Single((await Harness.AskAsync<HistoryResponse>(query)).Series);
            Assert.Equal(
                times.GroupBy(timeMs => ArchiveIntervals.Floor(timeMs, stepMs), timeMs => (double)getValue(timeMs))
                    .Select(step => (step.Key, step.Min(), Math.Round(step.Average(), 9), step.Max())),
                series.TimeMs.Select((timeMs, i) => (timeMs, series.MinOf(i), Math.Round(series.Avg[i], 9), series.MaxOf(i))));
        }
    }
}
