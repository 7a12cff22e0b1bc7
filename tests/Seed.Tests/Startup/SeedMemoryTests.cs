namespace ClusterMonitor.Seed.Tests.Startup;

public sealed class SeedMemoryTests
{
    [Theory]
    [InlineData(256, 192, 120)]
    [InlineData(256, 256, 120)]
    [InlineData(256, 100, 100)]
    [InlineData(96, 72, 32)]
    [InlineData(1024, 768, 768)]
    [InlineData(8192, 8192, 8056)]
    public void Heap_leaves_room_for_the_runtime_and_respects_its_limit(long totalMiB, long runtimeLimitMiB, long expectedMiB) =>
        Assert.Equal(expectedMiB << 20, SeedMemory.GetHeapBytes(totalMiB << 20, runtimeLimitMiB << 20));
}
