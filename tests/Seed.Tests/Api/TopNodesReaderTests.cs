using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using ClusterMonitor.Seed.Tests.History;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class TopNodesReaderTests : ArchiveTestBase
{
    private const long T0 = NodeTestData.T0;
    private const long HourMs = ArchiveIntervals.HourMs;
    private const string Load = "system.cpu.load_average.1m";

    private static readonly int LoadColumn = NodeTestData.IndexOf(Load);

    /// <summary>The load of each node in hundredths, at intervals of 25 s.</summary>
    private static readonly Dictionary<string, long[]> Loads = new()
    {
        ["a"] = [10, 90, 10, 20],
        ["b"] = [50, 50, 50, 70],
        ["c"] = [40, 40, 40, 40],
        ["d"] = [],
    };

    private IActorRef? _aggregate;
    private int _sequence;

    [Theory]
    [InlineData(TopBy.Mean, false, "b c")]
    [InlineData(TopBy.Max, false, "a b")]
    [InlineData(TopBy.Last, false, "b c")]
    [InlineData(TopBy.Mean, true, "a c")]
    public async Task Nodes_are_ranked_by_the_requested_aggregate_and_order(TopBy by, bool lowest, string names)
    {
        var response = Assert.IsType<TopResponse>(await RankListAsync(new(CreateQuery(Load)) { By = by, Lowest = lowest, Count = 2 }));

        Assert.Equal(names, string.Join(' ', response.Entries.Select(entry => entry.Node)));
        Assert.Equal((4, 1, 0, "{thread}"), (response.Nodes, response.NodesWithout, response.NodesFailed, response.Unit));
    }

    [Fact]
    public async Task The_time_of_the_maximum_has_a_resolution_of_one_second()
    {
        var response = Assert.IsType<TopResponse>(await RankListAsync(new(CreateQuery(Load)) { By = TopBy.Max }));

        Assert.Equal(("a", T0 + 25_000), (response.Entries[0].Node, response.Entries[0].MaxMs));
    }

    [Fact]
    public async Task Series_that_cannot_be_summed_are_ranked_separately()
    {
        var response = Assert.IsType<TopResponse>(await RankListAsync(new(CreateQuery("system.filesystem.utilization")) { Count = 4 }));

        Assert.Equal(
            ["a /net", "b /net", "c /net", "a /srv"], response.Entries.Select(entry => $"{entry.Node} {entry.Attributes["mountpoint"]}"));
    }

    [Theory]
    [InlineData("no.such.metric", "not found")]
    [InlineData("", "a metric name is required")]
    public async Task An_unknown_or_missing_metric_is_rejected(string metric, string expected) =>
        Assert.Contains(expected, Assert.IsType<QueryRefused>(await RankListAsync(CreateQuery(metric))).Text, StringComparison.Ordinal);

    [Fact]
    public async Task A_node_with_corrupt_data_counts_as_failed_and_its_remaining_data_is_ranked()
    {
        Store(0, 100);
        Store(10, 100);
        Harness.Execute("UPDATE journal SET message = x'ff' WHERE ordering = (SELECT MAX(ordering) FROM journal WHERE manifest = 'j8')");

        var response = await RankStoredAsync(CreateReader(), CreateQuery(Load));

        Assert.Equal((1.0, 1), (Assert.Single(response.Entries).Mean, response.NodesFailed));
    }

    [Fact]
    public async Task A_repeated_ranking_reuses_past_hours_until_a_late_block_changes_them()
    {
        Store(0, 100);
        Store(3600, 300);
        Store(7 * 3600, 500);
        Harness.Clock.Advance(TimeSpan.FromHours(7.5));
        var (reader, query) = (CreateReader(), new TopQuery(CreateQuery(Load)) { ToMs = T0 + (8 * HourMs) });
        Assert.Equal(3, (await RankStoredAsync(reader, query)).Entries[0].Mean);

        Store(2 * 3600, 700);
        Assert.Equal(4, (await RankStoredAsync(reader, query)).Entries[0].Mean);

        Harness.Execute("DELETE FROM journal WHERE persistence_id = 'node-n1'");
        Store(7 * 3600 + 600, 900);
        Assert.Equal(5, (await RankStoredAsync(reader, query)).Entries[0].Mean);
    }

    private static TopQuery CreateQuery(string metric) => new() { FromMs = T0, ToMs = T0 + HourMs, Selector = new() { Metric = metric } };

    private static async Task<TopResponse> RankStoredAsync(TopNodesReader reader, TopQuery query) =>
        Assert.IsType<TopResponse>(await reader.ReadAsync(query, [new FleetNode { NodeId = "n1" }], CancellationToken.None));

    private Task<IMessage> RankListAsync(TopQuery query)
    {
        var history = new SampleListHistory(GetSamples, T0 + HourMs);
        return new TopNodesReader(history, Harness.Clock)
            .ReadAsync(query, [.. Loads.Keys.Select(id => new FleetNode { NodeId = id })], CancellationToken.None);

        static List<LiveSampleEntry> GetSamples(string id) =>
        [
            .. Loads[id].Select(
                (load, i) => new LiveSampleEntry(1, NodeTestData.Schema, NodeTestData.CreateSample(25 * i).With(LoadColumn, load))),
        ];
    }

    private TopNodesReader CreateReader() => new(new NodeHistory(Harness.Registry, History, Warnings.Add), Harness.Clock);

    private void Store(long firstSecond, long load)
    {
        _aggregate ??= Harness.ConnectAgent();
        var samples = NodeTestData.CreateSamples(firstSecond, 10).ConvertAll(sample => sample.With(LoadColumn, load));
        _aggregate.Tell(NodeTestData.CreateBlock(7, ++_sequence, samples), Harness.Agent.Ref);
        Harness.WaitForAck(_sequence);
    }
}
