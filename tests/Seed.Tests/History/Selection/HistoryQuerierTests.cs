using ClusterMonitor.Seed.Api.Queries;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History.Selection;

public sealed class HistoryQuerierTests : ArchiveTestBase
{
    private const long T0 = NodeTestData.T0;
    private const long MinuteMs = ArchiveIntervals.MinuteMs;
    private const long HourMs = ArchiveIntervals.HourMs;
    private const string Load = "system_cpu_load_average_1m";

    private static readonly int LoadColumn = NodeTestData.IndexOf("system.cpu.load_average.1m");
    private static readonly int ReceivedColumn = NodeTestData.IndexOf("system.network.io", ("device", "eth0"), ("direction", "receive"));
    private static readonly SeriesTarget Node = new("n1", "web-1", [new("dc", "fra")]);

    private readonly SeriesCache _cache;
    private QueryContext _context = null!;
    private HistoryQuerier _querier = null!;
    private IActorRef? _aggregate;
    private int _sequence;

    public HistoryQuerierTests() => _cache = new SeriesCache(() => 64 << 20, Harness.Clock);

    [Slow]
    [Theory]
    [InlineData(MinuteMs)]
    [InlineData(HourMs)]
    public async Task Buckets_match_the_history_reader_before_and_after_compaction(long stepMs)
    {
        Store(0, 3000);
        Store(3100, 4100);
        await AssertAllMatchAsync();
        Compact(T0 + HourMs);
        await AssertAllMatchAsync();
        Compact(NextDayMs);
        await AssertAllMatchAsync();

        async Task AssertAllMatchAsync()
        {
            var load = await ReadHistoryAsync(NodeTestData.CreateSelector("system.cpu.load_average.1m"));
            await AssertMatchesAsync($"avg_over_time({Load}[{stepMs}ms])", load, i => load.Avg[i]);
            await AssertMatchesAsync($"min_over_time({Load}[{stepMs}ms])", load, load.MinOf);
            await AssertMatchesAsync($"max_over_time({Load}[{stepMs}ms])", load, load.MaxOf);
            var received = await ReadHistoryAsync(NodeTestData.CreateSelector("system.network.io", ("direction", "receive")));
            const string Summary = "system_network_io_bytes_per_second{direction='receive'}";
            await AssertMatchesAsync($"avg_over_time({Summary}[{stepMs}ms])", received, i => received.Avg[i]);
            await AssertMatchesAsync($"max_over_time({Summary}[{stepMs}ms])", received, received.MaxOf);

            var range = new QueryRange(T0 + (2 * HourMs) - stepMs, T0 + (2 * HourMs), stepMs);
            var rates = await QueryAsync($"sum(irate(node_network_receive_bytes_total{{device!='lo'}}[{stepMs}ms]))", range);
            Assert.Equal(received.Avg[^1], Assert.Single(rates).Values.Span[^1], tolerance: 1e-6);
        }

        async Task<HistorySeries> ReadHistoryAsync(MetricSelector selector) =>
            (await Harness.AskAsync<HistoryResponse>(NodeTestData.CreateQuery(T0, T0 + (2 * HourMs), stepMs, selector))).Series[0];

        async Task AssertMatchesAsync(string expression, HistorySeries expected, Func<int, double> getValue) => Assert.Equal(
            expected.TimeMs.Select((timeMs, i) => FormatPoint(timeMs + stepMs, getValue(i))),
            FormatPoints(Assert.Single(await QueryAsync(expression, new QueryRange(T0 + stepMs, T0 + (2 * HourMs), stepMs)))));
    }

    [Slow]
    [Fact]
    public async Task Cached_results_equal_uncached_ones_across_live_samples_backfills_and_compactions()
    {
        var random = new Random(1);
        string[] expressions =
        [
            Load, $"avg_over_time({Load}[W])", $"count_over_time({Load}[W])", "rate(system_network_io_total{device='eth0'}[W])",
            "avg_over_time(up[W])", "max_over_time(system_network_io_bytes_per_second[W])",
        ];
        var gaps = new Queue<long>();
        var rollupRateCache = new SeriesCache(() => 64 << 20, Harness.Clock);
        for (long second = 0, round = 0; second < 9000; round++)
        {
            var length = round % 3 == 0 ? 10 : 10 * random.Next(1, 120);
            gaps.Enqueue(second);
            Store(second + 20, length);
            second += 20 + length;
            if (round % 2 == 1)
            {
                Store(gaps.Dequeue(), 20);
            }

            if (round % 7 == 6)
            {
                Compact(NextDayMs);

                // Rollups do not record when a gap began, so rates that were cached from the journal are more precise next to one.
                rollupRateCache = new SeriesCache(() => 64 << 20, Harness.Clock);
            }

            // Stay below the rate limit, which would delay a live sample until the middle of a comparison.
            Harness.Clock.Advance(TimeSpan.FromSeconds(1));
            Harness.SendLiveSamples(_aggregate!, second, count: round % 4 == 3 ? 2 : 0);
            foreach (var stepMs in new[] { 1000, 15_000, MinuteMs, HourMs })
            {
                var endMs = T0 + (second * 1000) + (round % 2 * 1500);
                var range = new QueryRange(endMs - (100 * stepMs), endMs, stepMs);
                foreach (var expression in expressions.Select(e => e.Replace("W", $"{2 * stepMs}ms", StringComparison.Ordinal)))
                {
                    var expected = (await QueryAsync(expression, range)).SelectMany(FormatPoints).ToList();
                    var cache = stepMs >= MinuteMs && expression.StartsWith("rate", StringComparison.Ordinal) ? rollupRateCache : _cache;
                    Assert.NotEmpty(expected);
                    Assert.Equal(expected, (await QueryAsync(expression, range, cache)).SelectMany(FormatPoints));
                    Assert.Equal(expected, (await QueryAsync(expression, range, cache)).SelectMany(FormatPoints));
                }
            }
        }

        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task A_late_block_is_found_even_if_it_was_archived_before_the_next_query()
    {
        Store(100, 600);
        Assert.Equal(600, await QueryValueAsync($"count_over_time({Load}[1h])", 3600, _cache));

        Store(0, 100);
        Store(4000, 200);
        Harness.Registry.Tell(new CompactionCompleted("n1", Compact(NextDayMs), long.MinValue), ActorRefs.NoSender);
        await NodeRegistryHarness.WaitUntilAsync(async () =>
            (await Harness.AskAsync<HistoryContext>(new GetHistoryContext("n1", 0, long.MaxValue))).OldestTimestampMs > T0 + HourMs);

        Assert.Equal(700, await QueryValueAsync($"count_over_time({Load}[1h])", 3600, _cache));
    }

    [Fact]
    public async Task A_repeated_query_is_served_from_the_cache_until_it_is_idle()
    {
        Store(0, 600);
        Assert.Equal(600, await QueryValueAsync($"count_over_time({Load}[1h])", 3600, _cache));
        Harness.Execute("DELETE FROM journal WHERE manifest = 'j8' AND sequence_number < 30");
        Assert.Equal(600, await QueryValueAsync($"count_over_time({Load}[1h])", 3600, _cache));

        Harness.Clock.Advance(SeriesCache.MaxIdleTime);
        _cache.RemoveIdle();
        Assert.Equal(0, _cache.SizeBytes);
    }

    [Fact]
    public async Task The_cache_evicts_entries_to_stay_within_its_limit()
    {
        var cache = new SeriesCache(() => 100_000, Harness.Clock);
        Store(0, 300);
        for (var i = 0; i < 30; i++)
        {
            await QueryValueAsync($"count_over_time({Load}{{other!='{i}'}}[5m])", 299, cache);
        }

        Assert.InRange(cache.SizeBytes, 90_000, 100_000);
    }

    [Fact]
    public async Task A_series_continues_when_its_column_and_scale_change_and_change_back()
    {
        var other = new MetricSchema([NodeTestData.Schema.Descriptors[LoadColumn] with { Scale = 0 }]);
        Store(0, 30);
        _aggregate!.Tell(other.ToProto(), Harness.Agent.Ref);
        Sample[] samples = [.. Enumerable.Range(30, 10).Select(second => new Sample(T0 + (second * 1000L), [500], []))];
        _aggregate.Tell(NodeTestData.CreateBlock(7, ++_sequence, samples, other), Harness.Agent.Ref);
        Store(40, 200);
        var before = await ReadAllAsync();
        var toSequenceNr = await WaitForCompactionLimitAsync(NextDayMs);
        ArchiveChange change;
        using (var session = History.Open())
        {
            var job = new CompactionJob("n1", toSequenceNr, SchemaLog.Create([NodeTestData.Schema, other]));
            change = new NodeCompactor(session, job, Retention, Warnings.Add).CreateChange(NextDayMs, T0, T0)!;
        }

        new ArchiveWriter(History.Database).Write(change);
        Assert.Equal(before, await ReadAllAsync());
        Assert.Equal(500, await QueryValueAsync(Load, 35));
        Assert.Equal(240, await QueryValueAsync($"count_over_time({Load}[1h])", 240));

        async Task<List<string>> ReadAllAsync() =>
        [
            .. FormatPoints(Assert.Single(await QueryAsync(Load, new QueryRange(T0, T0 + 240_000, 1000)))),
            .. FormatPoints(Assert.Single(await QueryAsync($"avg_over_time({Load}[15s])", new QueryRange(T0, T0 + 240_000, 15_000)))),
            .. FormatPoints(Assert.Single(await QueryAsync($"avg_over_time({Load}[1m])", new QueryRange(T0, T0 + 240_000, MinuteMs)))),
        ];
    }

    [Theory]
    [InlineData(-20)]
    [InlineData(-3_000)]
    [InlineData(20)]
    public async Task An_instant_query_corrects_the_clock_of_a_node(int skewSeconds)
    {
        Harness.Clock.Advance(TimeSpan.FromHours(3));
        var nowMs = Harness.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var lastSecond = ((nowMs - T0) / 1000) + skewSeconds - 1;
        Store(lastSecond - 59, 60);
        SeriesTarget[] nodes = [new("n1", "web-1", []) { ClockSkewMs = skewSeconds * 1000 }];

        Assert.Equal(1, await QueryNowAsync("up"));
        Assert.Equal(1, await QueryNowAsync("min_over_time(up[1h])"));
        Assert.Equal((nowMs / 1000) - 1, await QueryNowAsync($"timestamp({Load})"));

        Harness.Clock.Advance(TimeSpan.FromSeconds(15));
        nowMs += 15_000;
        Assert.Equal(0, await QueryNowAsync("up"));

        async Task<double> QueryNowAsync(string expression) =>
            Assert.Single(await QueryAsync(expression, QueryRange.At(nowMs), _cache, nodes)).Values.Span[0];
    }

    [Fact]
    public async Task A_stopped_node_ends_its_series_and_is_down_but_not_before_it_was_added()
    {
        Store(0, 600);
        Store(1200, 600);
        Harness.Clock.Advance(TimeSpan.FromHours(3));

        Assert.Empty(await QueryAsync("up", QueryRange.At(T0 - MinuteMs)));
        Assert.Equal(1, await QueryValueAsync("up", 605));
        Assert.Equal(0, await QueryValueAsync("up", 615));
        Assert.Equal(0, await QueryValueAsync("up{dc='fra'}", 10_000));
        Assert.Equal(2 / 3.0, await QueryValueAsync("avg_over_time(up[30m])", 1800), 1e-9);
        Assert.Empty(await QueryAsync(Load, QueryRange.At(T0 + 615_000)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_application_is_down_with_its_node_at_every_resolution_unless_it_was_removed(bool isArchived)
    {
        var schema = CompactionSchema = new MetricSchema([CreateUp("shop"), CreateUp("removed")]);
        var aggregate = Harness.ConnectAgent();
        aggregate.Tell(schema.ToProto(), Harness.Agent.Ref);
        foreach (var seconds in Enumerable.Range(0, 600).Concat(Enumerable.Range(1200, 600)).Chunk(50))
        {
            List<Sample> samples = [.. seconds.Select(s => new Sample(T0 + (s * 1000L), [1, s < 300 ? 1 : MetricValue.Missing], []))];
            aggregate.Tell(NodeTestData.CreateBlock(7, ++_sequence, samples, schema), Harness.Agent.Ref);
            Harness.WaitForAck(_sequence);
        }

        if (isArchived)
        {
            Compact(NextDayMs);
        }

        Harness.Clock.Advance(TimeSpan.FromDays(10));
        foreach (var (second, value) in new[] { (620, 1), (640, 0), (1190, 0), (1210, 1), (10_000, 0), (800_000, 0) })
        {
            Assert.Equal(value, await QueryValueAsync("up{application!=''}", second, _cache));
        }

        Assert.Equal(1200 / (3600.0 - 58), await QueryValueAsync("avg_over_time(up{job='shop'}[1h])", 3600, _cache), 1e-3);
        Assert.Equal(1200 / (7200.0 - 58), await QueryValueAsync("avg_over_time(up{job='shop'}[2d])", 7200, _cache), 1e-3);
        var chart = await QueryAsync("up{job='shop'}", new QueryRange(T0 - (5 * MinuteMs), T0 + (35 * MinuteMs), 10 * MinuteMs), _cache);
        Assert.Equal([1.0, 0, 1, 0], Assert.Single(chart).Values.ToArray());

        static MetricDescriptor CreateUp(string name) =>
            MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", name));
    }

    [Fact]
    public async Task Expired_samples_are_replaced_by_rollups_with_a_warning()
    {
        Store(0, 600);
        Store(4000, 200);
        var expected = await QueryValueAsync($"max_over_time({Load}[1m])", 120);
        Harness.Registry.Tell(new CompactionCompleted("n1", Compact(NextDayMs), long.MinValue), ActorRefs.NoSender);
        await NodeRegistryHarness.WaitUntilAsync(async () =>
            (await Harness.AskAsync<HistoryContext>(new GetHistoryContext("n1", 0, long.MaxValue))).OldestTimestampMs > T0 + HourMs);
        Harness.Execute($"DELETE FROM history_row WHERE tier < 2 AND start_ms = {T0}");

        Assert.Equal(expected, await QueryValueAsync($"max_over_time({Load}[1m])", 120), 1.0);
        Assert.StartsWith("1m aggregates were used", Assert.Single(_context.Warnings));

        // The series continues after the last full minute, although the rest of the window cannot be read.
        Assert.Equal(1000, await QueryValueAsync("rate(node_network_receive_bytes_total{device='eth0'}[2m])", 290), 10.0);

        Harness.Execute("DELETE FROM history_row WHERE tier = 2");
        await QueryAsync($"max_over_time({Load}[2d])", QueryRange.At(T0 + 290_000));
        Assert.StartsWith("the samples after the last full hour are missing", Assert.Single(_context.Warnings));
    }

    [Theory]
    [InlineData("UPDATE journal SET message = x'ff' WHERE manifest = 'j8' AND sequence_number = 5", "5m")]
    [InlineData("UPDATE history_row SET data = x'0a05ffffffffff' WHERE tier < 2", "5m")]
    [InlineData("UPDATE history_row SET data = x'0a05ffffffffff' WHERE tier = 2", "1h")]
    public async Task Unreadable_data_causes_a_warning_every_time(string corruption, string window)
    {
        Store(0, 300);
        if (corruption.Contains("history_row", StringComparison.Ordinal))
        {
            Compact(NextDayMs);
        }

        Harness.Execute(corruption);
        for (var i = 0; i < 2; i++)
        {
            await QueryAsync($"count_over_time({Load}[{window}])", QueryRange.At(T0 + 300_000), _cache);
            Assert.Contains("history of node web-1 is unreadable", Assert.Single(_context.Warnings), StringComparison.Ordinal);
            Assert.Equal(Node.NodeId, Assert.Single(_querier.UnreadNodeIds));
        }
    }

    [Fact]
    public async Task A_node_that_cannot_be_read_causes_a_warning_unless_it_is_out_of_scope()
    {
        Store(0, 10);
        SeriesTarget[] nodes = [Node, new("n2", "web-2", [])];
        var range = QueryRange.At(T0 + 9000);

        Assert.Single(await QueryAsync("up", range, nodes: nodes));
        Assert.EndsWith("1 node could not be read: web-2", Assert.Single(_context.Warnings));
        Assert.Empty(await QueryAsync("up", range, nodes: nodes, scope: new ResolvedScope()));
        Assert.Empty(_context.Warnings);
    }

    [Fact]
    public async Task A_selection_that_exceeds_the_sample_limit_is_refused()
    {
        Store(0, 300);
        var querier = new HistoryQuerier(new NodeHistory(Harness.Registry, History, Warnings.Add), [Node], null, null);
        var context = new QueryContext(new PromQLLimits { MaxSamples = 1000 }, CancellationToken.None);

        var error = await Assert.ThrowsAsync<PromQLException>(
            () => PromQLQuery.Parse("{node='web-1'}[5m]").ExecuteAsync(QueryRange.At(T0 + 300_000), querier, context));
        Assert.Contains("select fewer series", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_batch_returns_the_result_or_error_of_each_query()
    {
        Store(0, 900);
        var querier = new HistoryQuerier(new NodeHistory(Harness.Registry, History, Warnings.Add), [Node], null, null);
        PromQLRequest[] requests =
        [
            Create(Load, 400, 15), Create(Load, 885, 0), Create("rate(system_network_io_total[5m])", 415, 15), Create("1 + 1", 400, 5),
            Create("avg_over_time(system_network_io_bytes_per_second[1m])", 700, 5), Create($"count_over_time({Load}[2m])", 405, 60),
            Create($"{Load} + on() system_network_io_total", 400, 15), Create(Load, 400, 15),
        ];

        var expected = Array.ConvertAll(requests, Execute);
        Assert.All(expected[..6], result => Assert.NotEmpty(result.Series));
        Assert.NotNull(expected[6].Error);
        var batch = Execute(new PromQLRequest { Operation = PromQLOperation.Batch, Batch = { requests } }).Batch;
        Assert.Equal(expected.Where((_, i) => i != 6), batch.Where((_, i) => i != 6));
        Assert.Equal(expected[6].Error.Text, batch[6].Error.Text);

        static PromQLRequest Create(string expression, int firstSecond, int stepSeconds) =>
            new() { Expression = expression, StartMs = T0 + (firstSecond * 1000), EndMs = T0 + 885_000, StepMs = stepSeconds * 1000 };

        PromQLResult Execute(PromQLRequest request) =>
            new PromQLRequestExecutor(request, querier, new QueryContext(new PromQLLimits(), CancellationToken.None)).Execute();
    }

    [Fact]
    public async Task The_values_of_a_departed_node_end_with_its_last_sample()
    {
        Store(0, 20);
        Store(60, 20);
        SeriesTarget[] departed = [new("n1", "web-1", []) { DeparturesMs = [T0 + 24_000] }];
        var range = new QueryRange(T0 + 18_000, T0 + 61_000, 1000);

        var values = Assert.Single(await QueryAsync(Load, range, nodes: departed));
        var up = Assert.Single(await QueryAsync("clustermonitor_node_up == 1", range, nodes: departed));

        Assert.All([values, up], series => Assert.Equal([18, 19, 60, 61], series.TimesMs.ToArray().Select(ms => (ms - T0) / 1000)));
        Assert.Empty(await QueryAsync(Load, QueryRange.At(T0 + 21_000), nodes: departed));
        Assert.Single(await QueryAsync(Load, QueryRange.At(T0 + 21_000)));
    }

    [Fact]
    public async Task A_ranking_has_the_latest_sample_before_and_after_compaction()
    {
        Store(0, 200);
        Assert.Equal(199 * 37 % 1009 / 100.0, await GetLastAsync(T0 + (24 * HourMs)), tolerance: 1e-9);
        Compact(NextDayMs);
        Assert.Equal(199 * 37 % 1009 / 100.0, await GetLastAsync(T0 + (24 * HourMs)), tolerance: 1e-9);
        Assert.Equal(99 * 37 % 1009 / 100.0, await GetLastAsync(T0 + 100_000), tolerance: 1e-9);

        async Task<double> GetLastAsync(long toMs)
        {
            var query = new TopQuery { FromMs = toMs - (48 * HourMs), ToMs = toMs, By = TopBy.Last };
            query.Selector = NodeTestData.CreateSelector("system.cpu.load_average.1m");
            var reader = new Seed.Api.TopNodesReader(new NodeHistory(Harness.Registry, History, Warnings.Add), Harness.Clock);
            var response = await reader.ReadAsync(query, [new FleetNode { NodeId = "n1" }], CancellationToken.None);
            return Assert.Single(Assert.IsType<TopResponse>(response).Entries).Last;
        }
    }

    private static string FormatPoint(long timeMs, double value) => FormattableString.Invariant($"{timeMs - T0} {value:G10}");

    private static List<string> FormatPoints(Series series) => [.. series.TimesMs.ToArray().Zip(series.Values.ToArray(), FormatPoint)];

    /// <summary>Stores blocks of ten samples whose load and receive rate vary.</summary>
    private void Store(long firstSecond, int seconds)
    {
        _aggregate ??= Harness.ConnectAgent();
        foreach (var block in NodeTestData.CreateSamples(firstSecond, seconds).Chunk(10))
        {
            List<Sample> samples =
            [
                .. from sample in block
                   let n = (sample.TimeMs - T0) / 1000
                   select sample.With(LoadColumn, n * 37 % 1009).With(ReceivedColumn, (n * 1000) + (n * n % 700)),
            ];
            _aggregate.Tell(NodeTestData.CreateBlock(7, ++_sequence, samples), Harness.Agent.Ref);
            if (_sequence % 20 == 0)
            {
                Harness.WaitForAck(_sequence);
            }
        }

        if (_sequence % 20 != 0)
        {
            Harness.WaitForAck(_sequence);
        }
    }

    private async Task<double> QueryValueAsync(string expression, long second, SeriesCache? cache = null) =>
        Assert.Single(await QueryAsync(expression, QueryRange.At(T0 + (second * 1000)), cache)).Values.Span[0];

    private async Task<IReadOnlyList<Series>> QueryAsync(
        string expression, QueryRange range, SeriesCache? cache = null, SeriesTarget[]? nodes = null, ResolvedScope? scope = null)
    {
        _context = new QueryContext(new PromQLLimits(), CancellationToken.None);
        _querier = new HistoryQuerier(new NodeHistory(Harness.Registry, History, Warnings.Add), nodes ?? [Node], scope, cache);
        return (await PromQLQuery.Parse(expression).ExecuteAsync(range, _querier, _context)).Series;
    }
}
