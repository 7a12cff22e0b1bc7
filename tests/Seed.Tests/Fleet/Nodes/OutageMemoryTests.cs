using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

/// <summary>Tests a node whose live samples exceed the memory budget before their blocks are stored.</summary>
public sealed class OutageMemoryTests : IDisposable
{
    private const long LastMs = NodeTestData.T0 + 99_000;

    private readonly NodeRegistryHarness _harness = new();
    private readonly MemoryBudget _budget = new(() => 0);
    private readonly SeriesCache _cache;

    public OutageMemoryTests() => _cache = new SeriesCache(() => 1 << 20, _harness.Clock);

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task Queries_report_dropped_samples_until_the_agent_has_delivered_them()
    {
        var aggregate = await OverflowTailAsync();

        Assert.Equal((1, false), await QueryAsync("min_over_time(up[100s])"));
        Assert.Equal((1, true), await QueryAsync("up"));
        Assert.Equal((10, true), await QueryAsync("count_over_time(node_load1[10s])"));
        Assert.Contains("incomplete", Assert.Single(await GetHistoryWarningsAsync()), StringComparison.Ordinal);

        _harness.Ingest(aggregate, last: 5, first: 2);
        Assert.False((await QueryAsync("count_over_time(node_load1[100s])")).IsComplete);

        _harness.Ingest(aggregate, last: 10, first: 6);
        Assert.Equal((100, true), await QueryAsync("count_over_time(node_load1[100s])"));
        Assert.Empty(await GetHistoryWarningsAsync());
        await _harness.AssertHistoryAsync(0, 100);
        Assert.Equal(0, _budget.UsedBytes);
    }

    [Fact]
    public async Task Sealing_the_tail_does_not_hide_the_gap_before_it()
    {
        var aggregate = await OverflowTailAsync();

        aggregate.Tell(new AgentDisconnected("n1", 7));
        await NodeRegistryHarness.WaitUntilAsync(
            async () => (await _harness.AskAsync<NodeDetail>(new AggregateQuery("n1"))).BlocksStored == 2);

        Assert.Single(await GetHistoryWarningsAsync());
    }

    [Fact]
    public async Task A_stopped_node_returns_its_share_of_the_budget()
    {
        await OverflowTailAsync();
        Assert.True(_budget.UsedBytes > 0);

        await _harness.StopAsync();

        Assert.Equal(0, _budget.UsedBytes);
    }

    [Fact]
    public void Uncommitted_blocks_are_dropped_oldest_first()
    {
        var budget = new MemoryBudget(() => 10_000);
        var pending = new PendingTailBlocks(budget);
        var blocks = Enumerable.Range(0, 100).Select(i => new BlockStored { Offered = new BlockOffered { FirstMs = i } }).ToList();
        foreach (var block in blocks)
        {
            pending.Add(block);
        }

        Assert.True(pending.HasOverflowed);
        Assert.InRange(budget.UsedBytes, 9_000, 10_000);
        Assert.Equal(blocks.TakeLast(pending.Blocks.Count), pending.Blocks);
        pending.Clear();
        Assert.Equal((0, false), (budget.UsedBytes, pending.HasOverflowed));
    }

    /// <summary>Stores the first 10 seconds, and sends the next 90 only as live samples.</summary>
    private async Task<IActorRef> OverflowTailAsync()
    {
        _harness.Settings = _harness.Settings with { TailBudget = _budget };
        await _harness.RestartAsync();
        var aggregate = _harness.ConnectAgent();
        _harness.Ingest(aggregate, last: 1);
        for (var second = 10; second < 100; second++)
        {
            _harness.Clock.Advance(TimeSpan.FromSeconds(1));
            _harness.SendLiveSamples(aggregate, second);
            _harness.Fleet.FishForMessage<NodeSampleReceived>(sampled => sampled.Sequence == second - 9);
        }

        return aggregate;
    }

    private async Task<IEnumerable<string>> GetHistoryWarningsAsync()
    {
        var query = NodeTestData.CreateQuery(NodeTestData.T0, LastMs, 0, NodeTestData.CreateSelector("system.cpu.load_average.1m"));
        return (await _harness.AskAsync<HistoryResponse>(query)).Warnings;
    }

    private async Task<(double Value, bool IsComplete)> QueryAsync(string expression)
    {
        var history = new NodeHistory(_harness.Registry, _harness.OpenHistory(Assert.Fail), Assert.Fail);
        var querier = new HistoryQuerier(history, [new SeriesTarget("n1", "web-1", [])], scope: null, _cache);
        var context = new QueryContext(new PromQLLimits(), CancellationToken.None);
        var result = await PromQLQuery.Parse(expression).ExecuteAsync(QueryRange.At(LastMs), querier, context);

        // Rules use the unread nodes, and users see the warning.
        Assert.Equal(querier.UnreadNodeIds.Count, context.Warnings.Count(text => text == HistoryGap.Describe("web-1")));
        return (Assert.Single(result.Series).Values.Span[0], querier.UnreadNodeIds.Count == 0);
    }
}
