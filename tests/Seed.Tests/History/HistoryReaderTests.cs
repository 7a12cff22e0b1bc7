using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History;

public sealed class HistoryReaderTests
{
    private const long T0 = NodeTestData.T0;

    private readonly InMemoryNodeJournal _journal = new();
    private readonly List<LiveSampleEntry> _tail = [];
    private readonly List<string> _warnings = [];
    private readonly Dictionary<ulong, MetricSchema> _schemas = new() { [NodeTestData.Schema.Hash] = NodeTestData.Schema };

    private async Task<object> QueryAsync(MetricSelector selector, long fromMs = T0, long toMs = T0 + 60_000, long stepMs = 0) =>
        await new HistoryReader(_journal, _warnings.Add)
            .QueryAsync(NodeTestData.CreateQuery(fromMs, toMs, stepMs, selector), CreateContext());

    /// <summary>Stores the next block of agent incarnation 7.</summary>
    private void StoreBlock(long first, int count) =>
        _journal.Add(
            NodeTestData.CreateBlock(7, _journal.Blocks.Count(b => !b.SealedBySeed) + 1, NodeTestData.CreateSamples(first, count)));

    private HistoryContext CreateContext()
    {
        JournalRun[] hot = _journal.Blocks.Count == 0 ? [] : [new(new(1, _journal.Blocks.Count), long.MinValue, long.MaxValue)];
        var end = T0 + 120_000;
        return new HistoryContext(
            "n1", "web", SchemaLog.Create(_schemas.Values), NodeTestData.Schema, hot, _tail)
        { OldestTimestampMs = T0, NewestTimestampMs = end, NowMs = end };
    }

    private async Task<HistorySeries> QuerySeriesAsync(
        MetricSelector selector, long fromMs = T0, long toMs = T0 + 60_000, long stepMs = 0) =>
            Assert.Single(Assert.IsType<HistoryResponse>(await QueryAsync(selector, fromMs, toMs, stepMs)).Series);

    private static IEnumerable<long> GetSeconds(HistorySeries series) => series.TimeMs.Select(t => (t - T0) / 1000);

    [Theory]
    [InlineData(0, 9)]
    [InlineData(415, 90_009)]
    public void A_future_sample_is_the_last_one_only_if_the_clock_was_always_ahead(int otherBlockSecond, int expectedSecond)
    {
        StoreBlock(90_000, 10);
        StoreBlock(otherBlockSecond, 10);
        var reader = new NodeHistoryReader(_journal.Open(), CreateContext() with { NewestTimestampMs = T0 + 90_009_000 }, Assert.Fail);

        Assert.Equal(T0 + (expectedSecond * 1000L), reader.GetLastRun(CancellationToken.None)?.LastTimestampMs);
    }

    [Fact]
    public async Task Joins_blocks_and_the_live_tail_without_gaps_or_duplicates()
    {
        StoreBlock(0, 10);
        StoreBlock(10, 10);
        _tail.AddRange(NodeTestData.CreateSamples(20, 5).Select(s => new LiveSampleEntry(7, NodeTestData.Schema, s)));

        var cpu = await QuerySeriesAsync(NodeTestData.CreateSelector("system.cpu.utilization"));
        var net = await QuerySeriesAsync(NodeTestData.CreateSelector("system.network.io", ("direction", "receive")));

        Assert.Equal(Enumerable.Range(0, 25).Select(n => (long)n), GetSeconds(cpu));
        Assert.Equal(Enumerable.Range(0, 25).Select(n => Math.Round(0.02 + (n * 0.01), 9)), cpu.Avg.Select(v => Math.Round(v, 9)));
        Assert.Equal(Enumerable.Range(1, 24).Select(n => (long)n), GetSeconds(net));
        Assert.All(net.Avg, v => Assert.Equal(1500, v));
        Assert.Equal(("1", "By/s"), (cpu.Unit, net.Unit));
    }

    [Fact]
    public async Task Prefers_agent_blocks_over_blocks_sealed_by_the_seed()
    {
        var liveSamples = NodeTestData.CreateSamples(10, 8).Select(s => s.With(0, 9000)).ToList();
        StoreBlock(0, 10);
        _journal.Add(NodeTestData.CreateBlock(7, 0, liveSamples), sealedBySeed: true);
        StoreBlock(10, 5);

        var user = await QuerySeriesAsync(NodeTestData.CreateSelector("system.cpu.utilization", ("state", "user")), stepMs: 1000);

        Assert.Equal(Enumerable.Range(0, 18).Select(n => (long)n), GetSeconds(user));
        Assert.Equal([0.13, 0.14, 0.9, 0.9], user.Avg.Skip(13).Take(4));
        Assert.Empty(user.Spread);
    }

    [Fact]
    public async Task Does_not_compute_rates_across_incarnations()
    {
        StoreBlock(0, 5);
        _journal.Add(NodeTestData.CreateBlock(8, 1, NodeTestData.CreateSamples(7, 5)));

        var net = await QuerySeriesAsync(NodeTestData.CreateSelector("system.network.io", ("direction", "receive")));

        // No rate is computed across the restart, even though the counters kept increasing.
        Assert.Equal([1, 2, 3, 4, 8, 9, 10, 11], GetSeconds(net));
    }

    [Fact]
    public async Task Aggregates_min_avg_and_max_per_step_and_omits_empty_steps()
    {
        StoreBlock(0, 10);
        StoreBlock(35, 10);

        var user = await QuerySeriesAsync(NodeTestData.CreateSelector("system.cpu.utilization", ("state", "user")), stepMs: 10_000);

        Assert.Equal([0, 30, 40], GetSeconds(user));
        Assert.Equal([0.0, 0.35, 0.40], user.Min);
        Assert.Equal([0.045, 0.37, 0.42], user.Avg.Select(v => Math.Round(v, 9)));
        Assert.Equal([0.09, 0.39, 0.44], user.Max);
    }

    [Fact]
    public async Task Counter_reset_produces_a_gap_instead_of_a_spike()
    {
        var column = NodeTestData.IndexOf("system.network.io", ("device", "eth0"), ("direction", "transmit"));
        var samples = NodeTestData.CreateSamples(0, 10).Select((s, i) => i >= 5 ? s.With(column, (i - 5) * 250) : s).ToList();
        _journal.Add(NodeTestData.CreateBlock(7, 1, samples));

        var sent = await QuerySeriesAsync(NodeTestData.CreateSelector("system.network.io", ("direction", "transmit")));

        Assert.Equal([1, 2, 3, 4, 6, 7, 8, 9], GetSeconds(sent));
        Assert.All(Enumerable.Range(0, sent.Avg.Count), i => Assert.Equal(250, sent.MaxOf(i)));
    }

    [Fact]
    public async Task Computes_the_first_rate_from_the_sample_before_the_range()
    {
        StoreBlock(0, 10);
        StoreBlock(10, 10);

        var net = await QuerySeriesAsync(NodeTestData.CreateSelector("system.network.io", ("direction", "receive")), fromMs: T0 + 10_000);

        Assert.Equal(10, GetSeconds(net).First());
    }

    [Fact]
    public async Task Series_continues_across_a_schema_change()
    {
        var other = new MetricSchema(NodeTestData.Schema.Descriptors.Reverse());
        _schemas.Add(other.Hash, other);
        StoreBlock(0, 10);
        _journal.Add(NodeTestData.CreateBlock(
            7, 2, [.. NodeTestData.CreateSamples(10, 10).Select(s => s with { Values = [.. s.Values.Reverse()] })], other));

        var net = await QuerySeriesAsync(NodeTestData.CreateSelector("system.network.io", ("direction", "receive")));

        Assert.Equal(Enumerable.Range(1, 19).Select(n => (long)n), GetSeconds(net));
        Assert.All(net.Avg, v => Assert.Equal(1500, v));
    }

    [Fact]
    public async Task Applies_default_aggregation_when_attributes_are_omitted()
    {
        StoreBlock(0, 10);

        async Task<double> GetLastValueAsync(MetricSelector selector) => (await QuerySeriesAsync(selector)).Avg[^1];

        Assert.Equal(0.11, await GetLastValueAsync(NodeTestData.CreateSelector("system.cpu.utilization")), 9);
        Assert.Equal(0.18, await GetLastValueAsync(NodeTestData.CreateSelector("system.cpu.utilization", ("cpu", "0"))), 9);
        Assert.Equal(0.4, await GetLastValueAsync(NodeTestData.CreateSelector("system.memory.utilization")), 9);
        Assert.Equal(4_000_000, await GetLastValueAsync(NodeTestData.CreateSelector("system.memory.usage")));
        Assert.Equal(1750, await GetLastValueAsync(NodeTestData.CreateSelector("system.network.io")));
        Assert.Equal(7, await GetLastValueAsync(NodeTestData.CreateSelector("system.network.io", ("device", "lo"))));
        Assert.Equal(1.23, await GetLastValueAsync(NodeTestData.CreateSelector("system.cpu.load_average.1m")), 9);
    }

    [Theory]
    [InlineData("system.filesystem.utilization", 3)]
    [InlineData("system.disk.io_time", 2)]
    public async Task Lists_choices_when_the_selector_is_ambiguous(string metric, int choices)
    {
        var refused = Assert.IsType<QueryRefused>(await QueryAsync(NodeTestData.CreateSelector(metric)));
        Assert.Equal((QueryRefusal.Ambiguous, choices), (refused.Reason, refused.Choices.Count));
        Assert.Contains("--attr", refused.Text);
    }

    [Fact]
    public async Task Suggests_alternatives_for_an_unknown_metric_or_attribute()
    {
        var refused = Assert.IsType<QueryRefused>(await QueryAsync(NodeTestData.CreateSelector("memory.used")));
        Assert.Equal(QueryRefusal.UnknownMetric, refused.Reason);
        Assert.Contains("system.memory.utilization", refused.Text);

        refused = Assert.IsType<QueryRefused>(await QueryAsync(NodeTestData.CreateSelector("mem")));
        Assert.Contains("similar metrics: system.memory.utilization", refused.Text);

        refused = Assert.IsType<QueryRefused>(await QueryAsync(NodeTestData.CreateSelector("system.cpu.utilization", ("cpu", "99"))));
        Assert.Equal(QueryRefusal.UnknownMetric, refused.Reason);
        Assert.Equal(6, refused.Choices.Count);
    }

    [Theory]
    [InlineData(60_000, 0, 0, QueryRefusal.BadRange)]
    [InlineData(0, 0, 0, QueryRefusal.BadRange)]
    [InlineData(0, 60_000, -1, QueryRefusal.BadRange)]
    [InlineData(200_000, 300_000, 0, QueryRefusal.BadRange)]
    public async Task Rejects_an_invalid_range(long from, long to, long step, QueryRefusal reason)
    {
        var refused = Assert.IsType<QueryRefused>(
            await QueryAsync(NodeTestData.CreateSelector("system.cpu.utilization"), T0 + from, T0 + to, step));
        Assert.Equal(reason, refused.Reason);
        Assert.NotEmpty(refused.Text);
    }

    [Fact]
    public async Task Splits_a_large_response_into_contiguous_parts()
    {
        for (var b = 0; b < 2200; b++)
        {
            StoreBlock(b * 10, 10);
        }

        var query = NodeTestData.CreateQuery(
            T0, T0 + 22_000_000, 0, NodeTestData.CreateSelector("system.network.io", ("direction", "receive")));
        var context = CreateContext() with { NewestTimestampMs = T0 + 21_999_000, NowMs = T0 + 22_000_000 };
        var parts = await new HistoryReader(_journal, _warnings.Add).StreamAsync(query, context).ToListAsync();

        Assert.Equal(2, parts.Count);
        Assert.Equal((parts[0].ToMs, T0, T0 + 22_000_000), (parts[1].FromMs, parts[0].FromMs, parts[1].ToMs));
        Assert.Equal(Enumerable.Range(1, 21_999).Select(n => (long)n), parts.SelectMany(p => GetSeconds(p.Series[0])));
        Assert.All(parts.SelectMany(p => p.Series[0].Avg), v => Assert.Equal(1500, v));
    }

    [Fact]
    public async Task Throws_when_the_query_is_canceled()
    {
        StoreBlock(0, 10);
        var query = NodeTestData.CreateQuery(T0, T0 + 60_000, 0, NodeTestData.CreateSelector("system.cpu.load_average.1m"));
        using var cts = new CancellationTokenSource();
        await cts.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => new HistoryReader(_journal, _warnings.Add).QueryAsync(
            query, CreateContext(), registry: null, cts.Token));
    }

    [Theory]
    [InlineData(25_000, 0.27)]
    [InlineData(17_500, 0.19)]
    [InlineData(29_900, 0.31)]
    public void Instant_summary_uses_the_most_recent_sample(long offsetMs, double cpu)
    {
        StoreBlock(0, 10);
        StoreBlock(10, 10);
        _tail.AddRange(NodeTestData.CreateSamples(20, 10).Select(s => new LiveSampleEntry(7, NodeTestData.Schema, s)));

        var snapshot = new PointInTimeReader(_warnings.Add).Read(_journal.Open(), CreateContext(), T0 + offsetMs, CancellationToken.None)!;

        Assert.Equal(cpu, snapshot.Summary.Cpu, 5);
        Assert.Equal(1500, snapshot.Summary.RxBytesPerS);
        Assert.Equal(T0 + (offsetMs / 1000 * 1000), snapshot.Summary.TimeMs);
        Assert.Equal(
            [.. Enumerable.Range(0, (int)(offsetMs / 1000) + 1).Select(n => (byte)(2 * (n + 2)))],
            snapshot.CpuHistory[^((int)(offsetMs / 1000) + 1)..]);
    }

    [Fact]
    public void Instant_summary_is_null_within_a_gap()
    {
        StoreBlock(0, 10);
        var reader = new PointInTimeReader(_warnings.Add);

        Assert.NotNull(reader.Read(_journal.Open(), CreateContext(), T0 + 18_999, CancellationToken.None));
        Assert.Null(reader.Read(_journal.Open(), CreateContext(), T0 + 19_000, CancellationToken.None));
        Assert.Null(reader.Read(_journal.Open(), CreateContext(), T0 - 1, CancellationToken.None));
    }

    [Fact]
    public void Rejects_a_range_with_too_many_steps_only_if_the_data_spans_it()
    {
        const long TenYearsMs = 10L * 365 * 86_400_000;
        var query = NodeTestData.CreateQuery(T0 - TenYearsMs, T0, 1000, NodeTestData.CreateSelector("m"));

        var refused = Assert.Throws<QueryRefusedException>(() => HistoryRange.FromQuery(query, T0 - TenYearsMs, T0, T0)).Refusal;
        Assert.Equal(QueryRefusal.TooLarge, refused.Reason);
        Assert.Contains("a step of at least 2628s", refused.Text);

        // The same query is valid when only one hour of data exists.
        Assert.Equal(3600, HistoryRange.FromQuery(query, T0 - 3_600_000, T0, T0).StepCount);
    }

    [Fact]
    public void Extreme_range_values_do_not_overflow()
    {
        var query = NodeTestData.CreateQuery(long.MinValue, long.MaxValue, long.MaxValue, NodeTestData.CreateSelector("m"));
        Assert.InRange(HistoryRange.FromQuery(query, T0, T0 + 1000, T0 + 1000).StepCount, 0, 1);
        Assert.InRange(HistoryRange.FromQuery(query, long.MaxValue, long.MinValue, T0).StepCount, 0, 1);
    }

    [Fact]
    public async Task Corrupt_block_produces_a_gap_and_a_warning()
    {
        StoreBlock(0, 5);
        var corrupt = NodeTestData.CreateBlock(7, 2, NodeTestData.CreateSamples(5, 5));
        var bytes = corrupt.Block.ToByteArray();
        bytes[^10] ^= 0x40;
        corrupt.Block = ByteString.CopyFrom(bytes);
        _journal.Add(corrupt);
        StoreBlock(10, 5);

        var cpu = await QuerySeriesAsync(NodeTestData.CreateSelector("system.cpu.utilization"));

        Assert.Equal([0, 1, 2, 3, 4, 10, 11, 12, 13, 14], GetSeconds(cpu));
        Assert.Contains("block 2 in node-n1", Assert.Single(_warnings));
    }

    [Fact]
    public async Task Returns_an_empty_series_when_there_is_no_history() =>
        Assert.Empty((await QuerySeriesAsync(NodeTestData.CreateSelector("system.cpu.utilization"))).TimeMs);
}
