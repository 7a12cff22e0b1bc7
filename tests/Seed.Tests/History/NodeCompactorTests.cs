using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.Tests.History;

public sealed class NodeCompactorTests
{
    [Theory]
    [InlineData(120, 30, 8_192, false)]
    [InlineData(200, 30, 8_192, true)]
    [InlineData(200, 100, 120, true)]
    [InlineData(200, 100, 8_192, false)]
    [InlineData(250, 2_000, 8_192, false)]
    public void An_hour_of_a_large_host_forces_a_collection_only_with_a_small_heap_or_limit(
        int series, long heapMiB, long limitMiB, bool expected) =>
        Assert.Equal(expected, NodeCompactor.ShouldCollectWindow(series * 3_600L, heapMiB << 20, limitMiB << 20));
}
