using ClusterMonitor.Seed.Metrics.Query;
using static ClusterMonitor.Seed.Tests.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Nodes;

public sealed class StorageHealthTests : IDisposable
{
    private readonly NodeRegistryHarness _harness = new();

    private NodeFailureSummary ReadFailures => _harness.Health.GetReadFailures(ClockReading.From(_harness.Clock));

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task A_node_whose_samples_are_never_stored_fails_until_a_block_is_stored()
    {
        var aggregate = _harness.ConnectAgent();
        _harness.Ingest(aggregate, 1);
        _harness.SendLiveSamples(aggregate, first: 10, count: 120);
        await _harness.GetHistoryAsync();
        Assert.Equal(0, _harness.Health.WriteFailures.Count);

        _harness.Clock.Advance(TimeSpan.FromMinutes(2));
        _harness.SendLiveSamples(aggregate, first: 130);
        await WaitUntilAsync(() => _harness.Health.WriteFailures.Count == 1);
        Assert.StartsWith("web-1: samples are arriving", _harness.Health.WriteFailures.Text);

        _harness.Ingest(aggregate, 2, first: 2);
        await WaitUntilAsync(() => _harness.Health.WriteFailures.Count == 0);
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
}
