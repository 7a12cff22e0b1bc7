using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Api.Queries;
using ClusterMonitor.Seed.History.LastHour;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History;

public sealed class LastHourTests : ArchiveTestBase
{
    private const long T0 = NodeTestData.T0;
    private const string Load = "system_cpu_load_average_1m";
    private const string DiskTime = "node_disk_io_time_seconds_total";

    private static readonly MetricSchema WiderSchema = new(
    [
        MetricDescriptor.Of("system.network.io", "By", MetricKind.Counter, 0, ("device", "eth2"), ("direction", "receive")),
        .. NodeTestData.Schema.Descriptors,
    ]);

    private static readonly string[] Expressions =
    [
        Load, $"avg_over_time({Load}[W])", $"min_over_time({Load}[W])", $"count_over_time({Load}[W])", $"changes({Load}[W])",
        "max_over_time(system_cpu_utilization_ratio[W])", "rate(system_network_io_total[W])", "irate(system_network_io_total[W])",
        "avg_over_time(system_network_io_bytes_per_second[W])", $"increase({DiskTime}[W])", "avg_over_time(up[W])",
    ];

    private readonly Dictionary<ulong, int> _sequences = [];
    private readonly Random _values = new(1);
    private LastHourCache _cache = new(() => 64 << 20);
    private IActorRef? _aggregate;

    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Results_equal_those_of_the_stored_samples(int seed)
    {
        var random = new Random(seed);
        var (second, incarnation, schema) = (0L, 7UL, NodeTestData.Schema);
        var gaps = new Queue<(long Second, int Length)>();
        for (var round = 0; round < 16; round++)
        {
            var length = 10 * random.Next(20, 70);
            Store(second, length, incarnation, schema);
            second += length;
            switch ((round + seed) % 8)
            {
                case 0 or 4:
                    gaps.Enqueue((second, length = 10 * random.Next(1, 40)));
                    second += length;
                    break;
                case 1 when gaps.TryDequeue(out var gap):
                    Store(gap.Second, gap.Length, incarnation, schema);
                    break;
                case 2:
                    // The agent restarts, sometimes with a clock that has been set back.
                    _aggregate = Harness.ConnectAgent(++incarnation);
                    second -= random.Next(2) * random.Next(400);
                    break;
                case 3:
                    schema = schema == WiderSchema ? NodeTestData.Schema : WiderSchema;
                    break;
                case 5:
                    await CompactAsync();
                    break;
                case 6:
                    Harness.SendLiveSamples(_aggregate!, second, count: 2, incarnation);
                    break;
                case 7:
                    await Harness.RestartAsync();
                    _aggregate = Harness.ConnectAgent(incarnation);
                    break;
            }

            await AssertEqualResultsAsync(second);
            await LoadAsync();
            await AssertEqualResultsAsync(second);
        }

        Assert.NotEqual(0, _cache.SizeBytes);
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task Charts_of_summary_metrics_and_of_metrics_on_boards_do_not_read_the_loaded_blocks()
    {
        Store(0, 3000);
        await LoadAsync($$"""{"panels":[{"query":"rate({{DiskTime}}[$__rate_interval])"}]}""");

        DeleteBlocks();

        Assert.Equal(45, await CountMinutesAsync(Load));
        Assert.Equal(45, await CountMinutesAsync($"{DiskTime}{{device='sda'}}"));
        Assert.Equal(0, await CountMinutesAsync("system_memory_usage"));
        var top = Assert.IsType<TopResponse>(await RankAsync(_cache, 3000, "system.cpu.utilization"));
        Assert.Single(top.Entries);
    }

    [Fact]
    public async Task Another_metric_is_kept_after_its_first_query()
    {
        const string Memory = "system_memory_usage{state='used'}";
        Store(0, 3000);
        Assert.Equal(50, await CountMinutesAsync(Memory));

        DeleteBlocks();

        Assert.Equal(45, await CountMinutesAsync(Memory));
    }

    [Fact]
    public async Task Samples_are_not_kept_if_a_block_is_unreadable()
    {
        Store(0, 3000);
        Harness.Execute("UPDATE journal SET message = x'ff' WHERE persistence_id = 'node-n1' AND sequence_number = 50");

        await LoadAsync();

        Assert.Equal(0, _cache.SizeBytes);
        Assert.NotEmpty(Warnings);
    }

    [Fact]
    public async Task Memory_is_limited_by_age_use_and_budget()
    {
        Store(0, 7500);
        await LoadAsync();
        var twoHoursBytes = _cache.SizeBytes;
        await CompactAsync();
        Store(7500, 600);
        await LoadAsync();
        Assert.InRange(_cache.SizeBytes, twoHoursBytes / 3, twoHoursBytes * 2 / 3);

        _cache.RemoveIdle(T0 + 8_100_000 + 601_000);
        Assert.Equal(0, _cache.SizeBytes);

        _cache = new LastHourCache(() => 0);
        await LoadAsync();
        await AssertEqualResultsAsync(8100);
        Assert.Equal(0, _cache.SizeBytes);
    }

    private void Store(long firstSecond, int seconds, ulong incarnation = 7, MetricSchema? schema = null)
    {
        schema ??= NodeTestData.Schema;
        _aggregate ??= Harness.ConnectAgent();
        _aggregate.Tell(schema.ToProto(), Harness.Agent.Ref);
        foreach (var batch in NodeTestData.CreateSamples(firstSecond, seconds).Select(Randomize).Chunk(10).Chunk(20))
        {
            foreach (var block in batch)
            {
                var sequence = _sequences[incarnation] = _sequences.GetValueOrDefault(incarnation) + 1;
                _aggregate.Tell(NodeTestData.CreateBlock(incarnation, sequence, block, schema), Harness.Agent.Ref);
            }

            Harness.Agent.FishForMessage<BlockAcked>(
                ack => ack.Incarnation == incarnation && ack.Sequence == _sequences[incarnation], TimeSpan.FromSeconds(10));
        }

        var untilEnd = DateTimeOffset.FromUnixTimeMilliseconds(T0 + ((firstSecond + seconds) * 1000)) - Harness.Clock.GetUtcNow();
        Harness.Clock.Advance(untilEnd > TimeSpan.Zero ? untilEnd : TimeSpan.FromSeconds(1));

        Sample Randomize(Sample sample) => sample with
        {
            Values =
            [
                .. schema.Descriptors.Select(metric => _values.Next(200) == 0 ? MetricValue.Missing
                    : metric.Kind == MetricKind.Counter ? (sample.TimeMs - T0) % 2_000_000 + _values.Next(1000)
                    : _values.Next(4000)),
            ],
        };
    }

    private void DeleteBlocks() => Harness.Execute("DELETE FROM journal WHERE persistence_id = 'node-n1'");

    private async Task CompactAsync()
    {
        var nowMs = Harness.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var limit = await Harness.AskAsync<CompactionLimit>(new GetCompactionLimit("n1", NextDayMs));
        using (var session = History.Open())
        {
            var compactor = new NodeCompactor(session, new CompactionJob("n1", limit.ToSequenceNr, limit.Schemas), Retention, Warnings.Add);
            new ArchiveWriter(History.Database).Write(compactor.CreateChange(NextDayMs, nowMs, nowMs)!);
        }

        Harness.Registry.Tell(new CompactionCompleted("n1", limit.ToSequenceNr, long.MinValue), ActorRefs.NoSender);
    }

    private NodeHistory CreateHistory(LastHourCache? cache) => new(Harness.Registry, History, Warnings.Add) { LastHour = cache };

    private Task LoadAsync(params string[] boards) => CreateHistory(_cache).ReadManyAsync(
        ["n1"], long.MinValue, long.MaxValue, node => LastHourLoader.Load(node, LastHourLoader.FindNames(boards), CancellationToken.None));

    private async Task AssertEqualResultsAsync(long second)
    {
        foreach (var stepMs in new[] { 15_000, 60_000 })
        {
            var range = new QueryRange(T0 + (second * 1000) - 3_600_000, T0 + (second * 1000) + 2000, stepMs);
            foreach (var expression in Expressions.Select(text => text.Replace("W", $"{2 * stepMs}ms", StringComparison.Ordinal)))
            {
                var expected = Format(await QueryAsync(null, expression, range));
                Assert.NotEmpty(expected);
                Assert.Equal(expected, Format(await QueryAsync(_cache, expression, range)));
            }
        }

        foreach (var metric in new[] { "system.cpu.utilization", "system.network.io" })
        {
            Assert.Equal(Assert.IsType<TopResponse>(await RankAsync(null, second, metric)), await RankAsync(_cache, second, metric));
        }

        static List<string> Format(IReadOnlyList<Series> result) =>
        [
            .. result.OrderBy(series => series.Labels.ToString(), StringComparer.Ordinal).SelectMany(series => series.TimesMs.ToArray()
                .Zip(series.Values.ToArray(), (timeMs, value) => FormattableString.Invariant($"{series.Labels} {timeMs} {value:R}"))),
        ];
    }

    /// <summary>Returns the number of minutes in the first hour that have a value.</summary>
    private async Task<int> CountMinutesAsync(string selector)
    {
        var result = await QueryAsync(_cache, $"avg_over_time({selector}[15s])", new QueryRange(T0 + 15_000, T0 + 3_600_000, 60_000));
        return result.Sum(series => series.Values.Length);
    }

    private Task<IMessage> RankAsync(LastHourCache? cache, long second, string metric)
    {
        var toMs = T0 + (second * 1000);
        var query = new TopQuery { FromMs = toMs - 3_600_000, ToMs = toMs, Selector = new() { Metric = metric } };
        return new TopNodesReader(CreateHistory(cache), Harness.Clock)
            .ReadAsync(query, [new FleetNode { NodeId = "n1" }], CancellationToken.None);
    }

    private async Task<IReadOnlyList<Series>> QueryAsync(LastHourCache? cache, string expression, QueryRange range)
    {
        var querier = new HistoryQuerier(CreateHistory(cache), [new SeriesTarget("n1", "web-1", [])], null, null);
        var context = new QueryContext(new PromQLLimits(), CancellationToken.None);
        return (await PromQLQuery.Parse(expression).ExecuteAsync(range, querier, context)).Series;
    }
}
