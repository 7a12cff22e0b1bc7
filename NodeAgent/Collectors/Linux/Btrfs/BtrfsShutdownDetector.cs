namespace ClusterMonitor.NodeAgent.Collectors.Linux.Btrfs;

/// <summary>
/// Detects a btrfs shutdown. On Linux 6.19 and later, a file system shuts down on request or when it loses too many disks. All reads and
/// writes then fail, but sysfs, statvfs(3) and the mount options do not change.
/// </summary>
internal sealed class BtrfsShutdownDetector
{
    // One tick is one second.
    private const int IntervalTicks = 60;

    // The kernel warns about commit intervals above 300 s. After that much time without a new transaction, there is nothing to commit, so
    // the test causes no I/O and does not wake a disk.
    private const int IdleChecksBeforeTest = 300 / IntervalTicks;

    private readonly BackgroundReader<bool> _reader;
    private long? _generation;
    private bool _isShutDown;

    // The first check always runs the test, so that an open alert does not resolve when the agent restarts.
    private int _idleChecks = IdleChecksBeforeTest;

    public BtrfsShutdownDetector(Mount mount)
    {
        Mount = mount;
        _reader = new BackgroundReader<bool>("btrfs", Check, IntervalTicks, maxAgeTicks: int.MaxValue);
    }

    public Mount Mount { get; set; }

    public bool IsShutDown(long tick) => _reader.GetLatest(tick);

    private bool Check()
    {
        // Skip a healthy read-only file system, because a commit request can also trigger the cleanup of deleted files.
        var isWritable = Mount.SuperblockOptions.StartsWith("rw", StringComparison.Ordinal);
        if (!(isWritable || _isShutDown) || BtrfsIoctl.GetGeneration(Mount) is not { } generation)
        {
            return false;
        }

        _idleChecks = _generation is null || generation == _generation ? _idleChecks + 1 : 0;
        _generation = generation;
        _isShutDown = _idleChecks >= IdleChecksBeforeTest && BtrfsIoctl.IsCommitRefused(Mount);
        return _isShutDown;
    }
}
