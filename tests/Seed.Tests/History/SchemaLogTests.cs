using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using Google.Protobuf;

namespace ClusterMonitor.Seed.Tests.History;

public sealed class SchemaLogTests
{
    private static readonly MetricDescriptor Counter = MetricDescriptor.Of("rpc_count", "", MetricKind.Counter, 0, ("application", "a"));

    [Fact]
    public void A_change_of_meaning_starts_a_new_union()
    {
        MetricDescriptor[][] variants =
        [
            [Counter with { Scale = -6 }],
            [Counter with { Kind = MetricKind.Gauge }],
            [Counter with { Name = "rpc_count.labeled" }],
            [Counter, RateColumns.Describe(Counter)],
            [Counter, ReadClocks.ForApplication("a", TimeSpan.FromSeconds(15))],
            [Counter, MetricDescriptor.Of("system.network.io", "By", MetricKind.Counter, 0, ("device", "eth9"))],
        ];
        var original = CreateSchema([Counter]);
        foreach (var changed in variants.Select(CreateSchema))
        {
            Assert.Null(SchemaUnion.TryMerge(original, changed));
            Assert.Null(SchemaUnion.TryMerge(changed, original));
        }

        Assert.Equal(original.Count + 1, SchemaUnion.TryMerge(original, CreateSchema([CreateWorker(1)]))?.Count);
    }

    [Fact]
    public void Another_seed_follows_a_log_that_grows_and_shrinks()
    {
        var random = new Random(1);
        var log = SchemaLog.Create([]);
        var remote = log;
        for (var round = 0; round < 100; round++)
        {
            var schema = CreateSchema(Enumerable.Range(2 * round, 30).Where(_ => random.Next(9) > 0).Select(CreateWorker));
            var removed = log.Hashes.Where(_ => random.Next(40) == 0).ToHashSet();
            log = log.Retain(hash => !removed.Contains(hash)).Add(schema);
            var context = new HistoryContext("n1", "web", log, schema, [], []) { OldestTimestampMs = 0, NewestTimestampMs = 0, NowMs = 0 };
            var request = new HistoryIndexRequest { Schemas = { remote.Hashes } };
            var response = NodeMessageMapper.ToProto(request, context);
            remote = NodeMessageMapper.FromProto("n1", response, remote).Schemas;

            Assert.InRange(Assert.Single(response.Schemas).Descriptors.Count, 0, schema.Count - 1);
            Assert.Equal(log.Hashes, remote.Hashes.Select(hash => remote.Find(hash)!.Hash));
            Assert.InRange(remote.Unions.First().Count, schema.Count, 2 * schema.Count);
        }
    }

    [Fact]
    public void A_large_snapshot_with_full_schemas_is_restored_one_schema_at_a_time()
    {
        var schemas = Enumerable.Range(0, 40).Select(i => CreateSchema(Enumerable.Range(i, 200).Select(CreateWorker))).ToList();
        var stored = new NodeSnapshot { Schemas = { schemas.Select(s => s.ToProto()) }, DeletedToSequenceNr = 5 }.ToByteArray();
        var snapshot = (NodeSnapshot)new MonitorSerializer(null!).FromBinary(stored, MonitorSerializer.ManifestOf(typeof(NodeSnapshot)));
        Assert.All(snapshot.Schemas, schema => Assert.Empty(schema.Descriptors));

        var state = new NodeState(1, new SchemaPool());
        state.Restore(snapshot, 9);

        Assert.Equal(schemas.Select(s => s.Hash), state.Schemas.Log.Hashes);
        Assert.Equal(5, state.DeletedToSequenceNr);
        Assert.InRange(state.ToSnapshot().CalculateSize(), 1, stored.Length / 20);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(-1, 1, 0)]
    [InlineData(1, int.MaxValue, 0)]
    [InlineData(0, 1000, 0)]
    [InlineData(0, 1, 1)]
    [InlineData(0, 1, 0, 0, 1, 0)]
    [InlineData(0, 1, 0)]
    public void Rejects_a_malformed_delta(params int[] edits) => Assert.Throws<InvalidDataException>(
        () => SchemaDelta.Resolve(new SchemaAnnounced { Hash = 1, BaseHash = 2, Edits = { edits } }, _ => NodeTestData.Schema));

    [Fact]
    public void The_cache_evicts_the_least_recently_used_schemas()
    {
        var schemas = Enumerable.Range(0, 100).Select(i => CreateSchema([CreateWorker(i)])).ToList();
        var cache = new SchemaCache(() => 20 * schemas[0].EstimateBytes());
        foreach (var schema in schemas)
        {
            cache.Add(schema);
            Assert.NotNull(cache.Find(schemas[0].Hash));
        }

        Assert.InRange(schemas.Count(schema => cache.Find(schema.Hash) is not null), 2, 20);
    }

    private static MetricDescriptor CreateWorker(int pid) => MetricDescriptor.Of("rss", "By", MetricKind.Gauge, 0, ("pid", $"{pid}"));

    private static MetricSchema CreateSchema(IEnumerable<MetricDescriptor> columns) => new(NodeTestData.Schema.Descriptors.Concat(columns));
}
