namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class FilesystemCollectorTests
{
    [Fact]
    public void A_file_system_that_does_not_answer_holds_up_nobody()
    {
        using var answers = new ManualResetEventSlim();
        var asked = 0;
        var slow = new BackgroundRead<FileSystemSize?>(
            "test",
            () =>
            {
                Interlocked.Increment(ref asked);
                answers.Wait();
                return new FileSystemSize(1, 2, 1, 1, 0, 0);
            },
            readEvery: 10,
            goodFor: 30);
        Assert.All(Enumerable.Range(0, 100), tick => Assert.Null(slow.Newest(tick)));
        answers.Set();
        Assert.True(SpinWait.SpinUntil(() => slow.Newest(101) is not null || slow.Newest(101 + 10) is not null, TimeSpan.FromSeconds(20)));
        Assert.InRange(asked, 1, 3);
    }

    [Fact]
    public void Blocks_of_16_MiB_as_ZFS_has_them_count_whole()
    {
        var size = FileSystemSize.Of([16 << 20, 16 << 20, 1000, 600, 600, 0, 0, 0, 0]);
        var values = new long[7];
        FilesystemCollector.Measure(size, values);
        Assert.Equal([400L * (16 << 20), 600L * (16 << 20)], values[..2]);

        // What claims to be larger than any disk stays a positive number.
        size = FileSystemSize.Of([1 << 20, 1 << 20, ulong.MaxValue, ulong.MaxValue, 5, ulong.MaxValue, 1, 0, 0]);
        Assert.InRange(size.Blocks * size.BlockBytes, 1, long.MaxValue);
    }

    [Fact]
    public void Space_is_shared_out_as_df_does()
    {
        var values = new long[7];
        FilesystemCollector.Measure(new FileSystemSize(4096, 1000, 400, 350, 64, 60), values);
        Assert.Equal([600 * 4096, 350 * 4096, 50 * 4096, 1000 * 4096, 6316, 4, 60], values);
    }

    [Fact]
    public void A_file_system_that_counts_nothing_or_lies_has_no_values()
    {
        var values = new long[7];
        FilesystemCollector.Measure(new FileSystemSize(4096, 10, 20, 5, 0, 0), values);
        Assert.All(values, v => Assert.Equal(MetricValue.Missing, v));
    }

    [Fact]
    public void This_machines_own_root_is_measured()
    {
        Assert.True(Native.TryGetFileSystemSize("/\0"u8, out var size));
        var drive = new DriveInfo("/");
        Assert.Equal(drive.TotalSize, size.Blocks * size.BlockBytes);
        Assert.False(Native.TryGetFileSystemSize("/no such place\0"u8, out _));
    }
}
