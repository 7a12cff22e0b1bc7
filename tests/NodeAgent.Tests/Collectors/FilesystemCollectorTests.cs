namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class FilesystemCollectorTests
{
    [Fact]
    public void Unresponsive_file_system_does_not_block_the_caller()
    {
        using var release = new ManualResetEventSlim();
        var readCount = 0;
        var backgroundRead = new BackgroundReader<FileSystemSize?>(
            "test",
            () =>
            {
                Interlocked.Increment(ref readCount);
                release.Wait();
                return new FileSystemSize(1, 2, 1, 1, 0, 0);
            },
            intervalTicks: 10,
            maxAgeTicks: 30);
        Assert.All(Enumerable.Range(0, 100), tick => Assert.Null(backgroundRead.GetLatest(tick)));
        release.Set();
        Assert.True(SpinWait.SpinUntil(
            () => backgroundRead.GetLatest(101) is not null || backgroundRead.GetLatest(101 + 10) is not null, TimeSpan.FromSeconds(20)));
        Assert.InRange(readCount, 1, 3);
    }

    [Fact]
    public void Handles_16_MiB_ZFS_blocks_and_large_sizes_without_overflow()
    {
        var size = FileSystemSize.FromStatvfs([16 << 20, 16 << 20, 1000, 600, 600, 0, 0, 0, 0]);
        var values = new long[8];
        FilesystemCollector.WriteUsage(size, values);
        Assert.Equal([400L * (16 << 20), 600L * (16 << 20)], values[..2]);

        // An implausibly large size must not overflow to a negative value.
        size = FileSystemSize.FromStatvfs([1 << 20, 1 << 20, ulong.MaxValue, ulong.MaxValue, 5, ulong.MaxValue, 1, 0, 0]);
        Assert.InRange(size.Blocks * size.BlockBytes, 1, long.MaxValue);
    }

    [Fact]
    public void Computes_usage_the_same_way_as_df()
    {
        var values = new long[8];
        FilesystemCollector.WriteUsage(new FileSystemSize(4096, 1000, 400, 350, 64, 60), values);
        Assert.Equal([600 * 4096, 350 * 4096, 50 * 4096, 1000 * 4096, 6316, 4, 60, 625], values);
    }

    [Fact]
    public void Values_are_missing_when_statistics_are_empty_or_inconsistent()
    {
        var values = new long[8];
        FilesystemCollector.WriteUsage(new FileSystemSize(4096, 10, 20, 5, 0, 0), values);
        Assert.All(values, v => Assert.Equal(MetricValue.Missing, v));
    }

    [Fact]
    [LinuxOnly]
    public void Reads_the_size_of_the_real_root_file_system()
    {
        Assert.True(NativeMethods.TryGetFileSystemSize("/\0"u8, out var size));
        var drive = new DriveInfo("/");
        Assert.Equal(drive.TotalSize, size.Blocks * size.BlockBytes);
        Assert.False(NativeMethods.TryGetFileSystemSize("/no such place\0"u8, out _));
    }
}
