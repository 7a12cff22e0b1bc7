using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using Cache = ClusterMonitor.Seed.History.Query.NodeResultCache<string, string>;

namespace ClusterMonitor.Seed.Tests.Alerting.Reports;

public sealed class NodeUsageCacheTests
{
    private const long HourMs = 3_600_000;
    private const long FromMs = 480_000 * HourMs;
    private const long ToMs = FromMs + (24 * HourMs);

    private static readonly MetricSchema Schema =
        new([MetricDescriptor.Of("system.filesystem.utilization", "1", MetricKind.Gauge, -2, ("mountpoint", "/"))]);

    private readonly JournalHistory _history = new();
    private readonly NodeUsageCache _cache;

    public NodeUsageCacheTests()
    {
        _cache = new NodeUsageCache(_history);
        _history.Store(ToMs - HourMs, percent: 40);
    }

    [Fact]
    public async Task Reuses_the_usage_while_only_later_samples_arrive()
    {
        _history.Store(ToMs, percent: 50);
        var first = await ReadAsync();
        _history.Store(ToMs + 10_000, percent: 60);

        Assert.Same(first, await ReadAsync());
        Assert.Equal(0.4, GetUsed(first));
    }

    [Fact]
    public async Task Includes_a_late_block()
    {
        _history.Store(ToMs, percent: 50);
        await ReadAsync();
        _history.Store(ToMs - 1000, percent: 45);
        _history.Store(ToMs + HourMs, percent: 60);

        Assert.Equal(0.45, GetUsed(await ReadAsync()));
    }

    [Fact]
    public async Task Includes_live_samples_of_the_range()
    {
        await ReadAsync();
        _history.Tail.Add(new LiveSampleEntry(1, Schema, new Sample(ToMs - 1000, [45], [])));

        Assert.Equal(0.45, GetUsed(await ReadAsync()));
    }

    [Fact]
    public async Task Reads_again_if_new_blocks_may_have_been_archived()
    {
        var first = await ReadAsync();
        _history.Store(ToMs - 1000, percent: 45);
        _history.Store(ToMs + HourMs, percent: 60);
        _history.Index.TruncateTo(2);

        Assert.NotSame(first, await ReadAsync());
    }

    [Fact]
    public async Task A_node_that_was_removed_and_added_again_has_lost_its_usage()
    {
        await ReadAsync();
        _history.Blocks.Clear();
        _history.Index.Restore([]);
        _history.Store(ToMs + HourMs, percent: 60);

        Assert.Empty((await ReadAsync()).Disks);
    }

    [Fact]
    public async Task Returns_only_the_requested_nodes()
    {
        await _cache.ReadAsync(["n", "other"], FromMs, ToMs, isOngoing: false);

        Assert.Equal(["n"], (await _cache.ReadAsync(["n"], FromMs, ToMs, isOngoing: false)).Keys);
    }

    [Fact]
    public async Task Entries_expire()
    {
        var first = await ReadAsync();
        _history.NowMs += Cache.MaxAgeMs;

        Assert.NotSame(first, await ReadAsync());
    }

    [Theory]
    [InlineData(Cache.MaxRequests - 1, false, true)]
    [InlineData(Cache.MaxRequests, false, false)]
    [InlineData(Cache.MaxRequests, true, true)]
    public async Task Keeps_a_limited_number_of_ranges_that_have_ended(int otherRanges, bool isOngoing, bool isKept)
    {
        var first = await ReadAsync();
        for (var i = 1; i <= otherRanges; i++)
        {
            await _cache.ReadAsync(["n"], FromMs, ToMs + (i * HourMs), isOngoing);
        }

        Assert.Equal(isKept, ReferenceEquals(first, await ReadAsync()));
    }

    private static double GetUsed(NodeUsage usage) => Assert.Single(usage.Disks).Used;

    private async Task<NodeUsage> ReadAsync() => (await _cache.ReadAsync(["n"], FromMs, ToMs, isOngoing: false))["n"];

    /// <summary>Gives every node the same journal, with one sample in each block.</summary>
    private sealed class JournalHistory : INodeHistory
    {
        public List<BlockStored> Blocks { get; } = [];

        public JournalBlockIndex Index { get; } = new();

        public List<LiveSampleEntry> Tail { get; } = [];

        public long NowMs { get; set; } = ToMs + (2 * HourMs);

        public void Store(long timeMs, long percent)
        {
            var block = SampleBlock.Encode(Schema, [new Sample(timeMs, [percent], [])]);
            Blocks.Add(new BlockStored
            {
                Offered = new BlockOffered
                {
                    Incarnation = 1,
                    Sequence = Blocks.Count + 1,
                    Samples = 1,
                    FirstMs = timeMs,
                    LastMs = timeMs,
                    SchemaHash = Schema.Hash,
                    Block = ByteString.CopyFrom(block),
                },
            });
            Index.Add(Blocks.Count, timeMs, timeMs, NowMs, block.Length);
        }

        public IAsyncEnumerable<HistoryResponse> ReadAsync(HistoryQuery query, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<IReadOnlyDictionary<string, HistoricalNodeSummary>> ReadAtAsync(
            IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
            IReadOnlyCollection<string> nodeIds,
            long fromMs,
            long toMs,
            Func<NodeHistoryReader, T?> read,
            CancellationToken cancellationToken = default)
            where T : class
        {
            using var session = new FakeHistorySession(Blocks);
            return Task.FromResult<IReadOnlyDictionary<string, T>>(
                nodeIds.ToDictionary(id => id, id => read(new NodeHistoryReader(session, CreateContext(id), text => Assert.Fail(text)))!));

            HistoryContext CreateContext(string id) =>
                new(id, id, SchemaLog.Create([Schema]), Schema, Index.Find(fromMs, toMs, Blocks.Count), Tail)
                {
                    OldestTimestampMs = Index.FirstTimestampMs,
                    NewestTimestampMs = Index.LastTimestampMs,
                    NowMs = NowMs,
                };
        }
    }
}
