using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using ClusterMonitor.Seed.Tests.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Retirement;

public sealed class RetirementServiceTests : ArchiveTestBase
{
    private const long T0 = NodeTestData.T0;

    private static readonly HashSet<string> NoNodes = [];
    private static readonly string[] Tables =
        ["retired_node", "journal", "snapshot", "history_row", "history_node", "history_schema", "history_schema_ref"];

    private readonly List<string> _invalidatedIds = [];
    private readonly RetiredNodeStore _store;
    private readonly RetirementService _service;

    public RetirementServiceTests()
    {
        Harness.Ingest(Harness.ConnectAgent(), 3);
        _store = new RetiredNodeStore(History.Database);
        _service = new RetirementService(_store, new ArchiveSettings(() => Retention), InvalidateAsync, new ClockMonitor(Harness.Clock));
    }

    [Fact]
    public async Task History_is_readable_without_an_aggregate_until_retention_ends()
    {
        Harness.Clock.Advance(TimeSpan.FromMinutes(1));
        Harness.RetiredNodes = _store;
        await Harness.RestartWithNodeAsync();
        var samples = await Harness.GetHistoryAsync();
        await RetireAsync("n1", T0);
        await _service.CleanUpAsync(NoNodes);
        Assert.Single((await _service.CleanUpAsync(NoNodes)).Unarchived);
        Compact(NextDayMs);
        Assert.Single((await _service.CleanUpAsync(NoNodes)).Archived);
        Assert.Equal(["n1"], _invalidatedIds);

        Harness.Registry.Tell(new StopNode("n1"));
        Assert.Empty((await Harness.AskAsync<NodeIdsResponse>(new GetNodeIds())).Ids);
        Assert.NotEmpty(samples);
        Assert.Equal(samples, await Harness.GetHistoryAsync());

        Harness.Clock.Advance(TimeSpan.FromDays(2));
        await _service.CleanUpAsync(NoNodes);
        Assert.Equal((long)ArchiveTier.Minutes, Harness.QueryScalar("SELECT MIN(tier) FROM history_row"));

        Harness.Clock.Advance(Retention.Hours);
        await _service.CleanUpAsync(NoNodes);
        Assert.All(Tables, table => Assert.Equal(0, Harness.QueryScalar($"SELECT COUNT(*) FROM {table}")));
    }

    [Fact]
    public async Task A_node_that_is_active_again_keeps_its_certificate_and_history()
    {
        HashSet<string> active = ["n1"];
        await RetireAsync("n1", T0);
        for (var i = 0; i < 4; i++)
        {
            Harness.Clock.Advance(Retention.Hours);
            await _service.CleanUpAsync(active);
        }

        Assert.Empty(_invalidatedIds);
        Assert.NotEqual(0, Harness.QueryScalar("SELECT COUNT(*) FROM journal"));
        Assert.Empty(new RetiredNodeQueries(_store).List(new ListRetiredNodes(), new(active.ToDictionary(id => id))).Nodes);
    }

    [Fact]
    public async Task Reports_cover_each_period_of_a_node_and_distinguish_nodes_with_the_same_name()
    {
        await RetireAsync("old", T0);
        await RetireAsync("old", T0 + 100_000);
        await RetireAsync("new", T0 + 200_000);

        var timelines = new RetiredNodeQueries(_store).AddTimelines(new(T0, NextDayMs), new([])).Timelines;

        Assert.Equal(["web-1", "web-1~old"], timelines.Select(timeline => timeline.Name));
        Assert.Equal(
            [AvailabilityUp, AvailabilityDown, AvailabilityLeft, AvailabilityUp, AvailabilityDown],
            timelines[1].Spans.Select(span => span.State));
        Assert.Equal(T0 + 160_000, timelines[1].Spans[^1].ToMs);
        Assert.Equal("new", _store.Find("WEB-1")?.NodeId);
        Assert.Equal("old", _store.Find("web-1~old")?.NodeId);
    }

    [Fact]
    public async Task A_clock_correction_restores_the_time_of_a_retirement()
    {
        var jump = TimeSpan.FromDays(200);
        var system = new ManualTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(T0));
        var service = new RetirementService(_store, new ArchiveSettings(() => Retention), InvalidateAsync, new ClockMonitor(system));
        system.AdjustWallClock(jump);
        await RetireAsync("n1", T0 + (long)jump.TotalMilliseconds);
        await service.CleanUpAsync(NoNodes);
        system.Advance(TimeSpan.FromHours(1));

        system.AdjustWallClock(-jump);
        await service.CleanUpAsync(NoNodes);

        Assert.Equal(T0 + 60_000, _store.FindById("n1")!.RetiredMs);
        Assert.Equal([T0, T0 + 30_000, T0 + 60_000], _store.FindAvailability("n1")!.Transitions.Select(change => change.TimeMs));
    }

    [Theory]
    [InlineData("web-*", 0, 200_000, 0)]
    [InlineData("web-*", 40_000, 200_000, 10_000)]
    [InlineData("web-*", 0, 35_000, 30_000)]
    [InlineData("db-*", 0, 200_000, 30_000)]
    public async Task Reports_count_the_wait_for_retirement_only_while_the_pool_is_down(string pool, int fromMs, int toMs, long downMs)
    {
        await RetireAsync("old", T0);
        var peer = new StateTimeline("peer", "peer", [new StateInterval(AvailabilityUp, T0 + fromMs, T0 + toMs, "")]) { Pool = pool };

        var timelines = new RetiredNodeQueries(_store).AddTimelines(new(T0, NextDayMs), new([peer])).Timelines;

        Assert.Equal(downMs, timelines[1].Spans.Where(span => span.State == AvailabilityDown).Sum(span => span.ToMs - span.FromMs));
    }

    /// <summary>Retires an ephemeral node that was up for 30 s and then down for 30 s.</summary>
    private Task RetireAsync(string id, long firstSeenMs)
    {
        var node = new NodeRecord(new NodeHello { NodeId = id, Name = "web-1" }, firstSeenMs) { Pool = "web-*" };
        node.History.Add(new StateChanged { NodeId = id, TimeMs = firstSeenMs, To = AvailabilityUp });
        node.History.Add(new StateChanged { NodeId = id, TimeMs = firstSeenMs + 30_000, From = AvailabilityUp, To = AvailabilityDown });
        return _service.SaveAsync([(node.ToRetiredNode("", firstSeenMs + 60_000), node.ToSnapshot())]);
    }

    private Task InvalidateAsync(IReadOnlyList<RetiredNode> nodes)
    {
        _invalidatedIds.AddRange(nodes.Select(node => node.NodeId));
        return Task.CompletedTask;
    }
}
