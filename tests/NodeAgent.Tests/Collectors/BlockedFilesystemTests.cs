namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class BlockedFilesystemTests : IDisposable
{
    private static readonly MountSize Available = new(MountStatus.Available, new FileSystemSize(4096, 100, 80, 80, 100, 90));

    private readonly BlockingClock _clock = new();
    private readonly TaskCompletionSource _release = new();
    private readonly BlockingCallRunner _runner;

    public BlockedFilesystemTests() => _runner = new BlockingCallRunner("test", _clock);

    public void Dispose()
    {
        _release.TrySetResult();
        _runner.Dispose();
    }

    [Fact]
    public void A_local_file_system_that_blocks_is_reported_as_hung_and_does_not_hide_the_others()
    {
        var blockedQueries = 0;
        var reader = new MountSizeReader(_runner, mount =>
        {
            if (mount.Mountpoint == "/tank" && !_release.Task.IsCompleted)
            {
                Interlocked.Increment(ref blockedQueries);
                Block();
            }

            return Available;
        });
        Mount[] mounts = [CreateMount("/"), CreateMount("/tank"), CreateMount("/var")];
        reader.SetMounts(mounts, tick: 0);

        Assert.Equal([MountStatus.Available, MountStatus.Unknown, MountStatus.Unknown], Read(100));
        _clock.IsRunning = false;
        Assert.Equal([MountStatus.Available, MountStatus.Unknown, MountStatus.Available], Read(129));
        reader.SetMounts(mounts, tick: 130);
        Assert.Equal([MountStatus.Available, MountStatus.Hung, MountStatus.Available], Read(130));
        Assert.Equal(1, blockedQueries);

        _release.SetResult();
        Assert.True(SpinWait.SpinUntil(() => Read(131).TrueForAll(status => status == MountStatus.Available), TimeSpan.FromSeconds(30)));

        List<MountStatus> Read(long tick)
        {
            reader.Read(tick);
            return [.. Enumerable.Range(0, mounts.Length).Select(index => reader[index].Status)];
        }
    }

    [Fact]
    public void A_mount_table_that_blocks_keeps_its_last_content_and_is_not_read_again()
    {
        var reads = 0;
        var table = new MountTableReader(_runner, () =>
        {
            if (Interlocked.Increment(ref reads) == 2)
            {
                Block();
            }

            return reads == 1 ? "before"u8 : "after"u8;
        });

        table.Refresh();
        table.Refresh();
        _clock.IsRunning = false;
        table.Refresh();
        Assert.Equal((true, "before", 2), (table.IsBlocked, Encoding.ASCII.GetString(table.Content), reads));

        _release.SetResult();
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                table.Refresh();
                return !table.IsBlocked;
            },
            TimeSpan.FromSeconds(30)));
        Assert.Equal("after", Encoding.ASCII.GetString(table.Content));
    }

    [Fact]
    public void An_exception_reaches_the_caller_and_the_runner_stays_usable()
    {
        var calls = new List<int>();

        Assert.Throws<IOException>(() => _runner.Run(2, _ => throw new IOException()));
        Assert.Null(_runner.Run(2, calls.Add));

        Assert.Equal([0, 1], calls);
    }

    [Fact]
    [LinuxOnly]
    public void Queries_do_not_allocate_on_the_runner_thread()
    {
        using var file = new KernelFile("/proc/version");
        var table = new MountTableReader(_runner, file.Read);
        var reader = new MountSizeReader(_runner, MountSizeReader.Query);
        reader.SetMounts([new Mount("/\0"u8.ToArray(), "/", "/dev/sda1", "ext4")], tick: 0);
        ReadAndMeasure();

        var before = ReadAndMeasure();
        var after = ReadAndMeasure();

        Assert.Equal(MountStatus.Available, reader[0].Status);

        // The smallest object has 24 bytes, so one allocation per read would exceed this limit.
        Assert.InRange(after - before, 0, 2_000);

        long ReadAndMeasure()
        {
            for (var tick = 0; tick < 100; tick++)
            {
                table.Refresh();
                reader.Read(tick);
            }

            var bytes = 0L;
            _runner.Run(1, _ => bytes = GC.GetAllocatedBytesForCurrentThread());
            return bytes;
        }
    }

    private static Mount CreateMount(string path) => new([], path, "tank", "zfs") { DeviceNumber = path };

    private void Block()
    {
        _clock.IsRunning = true;
        _release.Task.Wait();
    }

    /// <summary>Advances only while a call blocks, so that a slow thread cannot cause a timeout.</summary>
    private sealed class BlockingClock : TimeProvider
    {
        private long _timestamp;
        private volatile bool _isRunning;

        public bool IsRunning
        {
            get => _isRunning;
            set => _isRunning = value;
        }

        public override long GetTimestamp() => IsRunning ? _timestamp += TimestampFrequency / 2 : _timestamp;
    }
}
