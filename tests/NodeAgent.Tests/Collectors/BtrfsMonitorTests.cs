using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Collectors.Linux.Btrfs;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Btrfs;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class BtrfsMonitorTests : IDisposable
{
    private const string FileSystem = "sys/fs/btrfs/5d1c7e40-22f1";

    private static readonly BtrfsInfo Info = new(7, new Dictionary<long, long> { [1] = 4096, [3] = 0 });

    private readonly KernelTree _tree = new KernelTree().WithFile("proc/sys/kernel/osrelease", "6.19.0\n")
        .WithFile("sys/class/block/sdc/ro", "0").WithFile($"{FileSystem}/devices/sdc/ro", "0")
        .WithFile($"{FileSystem}/devinfo/1/missing", "0").WithFile("pool/file", "");

    private readonly ConcurrentQueue<bool> _commitRequests = new();
    private readonly HardwareInventory _inventory = new();
    private readonly Mount _mount;
    private long _tick;

    public BtrfsMonitorTests() =>
        _mount = new Mount(Encoding.UTF8.GetBytes($"{_tree.Root}/pool\0"), "/pool", "/dev/sdc", "btrfs") { SuperblockOptions = "rw" };

    public void Dispose() => _tree.Dispose();

    [Fact]
    public void A_shutdown_is_reported_until_a_commit_is_accepted()
    {
        var isShutDown = true;
        var monitor = CreateMonitor(requestCommit => new BtrfsProbeResult(Info, requestCommit && isShutDown));
        WaitFor(monitor, BtrfsHealth.ShutDown);

        monitor.Mount = _mount with { SuperblockOptions = "ro" };
        RunProbes(monitor, 3);
        Assert.DoesNotContain(false, _commitRequests);

        isShutDown = false;
        RunProbes(monitor, 5);
        WaitFor(monitor, BtrfsHealth.Healthy);
    }

    [Fact]
    public void A_shutdown_is_still_reported_after_a_read_only_remount_and_an_agent_restart()
    {
        WaitFor(CreateMonitor(requestCommit => new BtrfsProbeResult(Info, requestCommit)), BtrfsHealth.ShutDown);

        var restarted = CreateMonitor(requestCommit => new BtrfsProbeResult(Info, requestCommit));
        restarted.Mount = _mount with { SuperblockOptions = "ro" };
        UpdateUntil(restarted, () => restarted.Health != BtrfsHealth.Pending);

        Assert.Equal(BtrfsHealth.ShutDown, restarted.Health);
    }

    [Fact]
    public void A_shutdown_that_can_no_longer_be_probed_is_unknown_until_it_is_accepted()
    {
        const string ErrorSeries = "system.filesystem.error{device=/dev/sdc,mountpoint=/pool,type=btrfs}";
        _tree.WithFile("proc/self/mountinfo", $"20 1 0:44 / {_tree.Root}/pool rw - btrfs /dev/sdc rw\n");
        _inventory.UpdateBestState(BtrfsMonitor.ShutDownType, "/pool", 0);

        // procfs rejects the btrfs ioctls, whereas the temporary directory may be on btrfs.
        Directory.Delete($"{_tree.Root}/pool", recursive: true);
        File.CreateSymbolicLink($"{_tree.Root}/pool", "/proc");
        var collector = FilesystemCollectorFactory.Create(_tree.Root, _inventory);
        using var filesystems = new CollectorDriver(collector);
        using var health = new CollectorDriver(new FilesystemHealthCollector(_tree.Root, collector, _inventory));

        var values = filesystems.AdvanceUntil(_ => collector.GetBtrfsMonitor(0)?.Health == BtrfsHealth.Unknown);
        health.Advance(1);
        Assert.Equal(MetricValue.Missing, values[ErrorSeries]);
        Assert.Contains("hardware forget /pool", Assert.Single(health.Faults), StringComparison.Ordinal);

        _inventory.RemoveByNameOrId("/pool");
        filesystems.AdvanceUntil(values => values[ErrorSeries] == 0);
        health.Advance(30);
        Assert.Empty(health.Faults);
    }

    [Fact]
    public void A_probe_that_hangs_is_a_failure_and_is_not_repeated()
    {
        var response = new TaskCompletionSource<BtrfsProbeResult>();
        var monitor = CreateMonitor(_ => response.Task.Result);
        RunProbes(monitor, 1);
        monitor.Update(_tick = 179);
        Assert.Equal(BtrfsHealth.Pending, monitor.Health);

        monitor.Update(_tick = 180);
        Assert.Equal(BtrfsHealth.Hung, monitor.Health);
        Assert.Single(_commitRequests);

        response.SetResult(new BtrfsProbeResult(Info));
        WaitFor(monitor, BtrfsHealth.Healthy);
    }

    [Fact]
    public void Commit_requests_pause_for_five_minutes_after_a_transaction()
    {
        var monitor = CreateMonitor(_ => new BtrfsProbeResult(Info with { Generation = Math.Min(_commitRequests.Count, 2) }));

        RunProbes(monitor, 8);

        Assert.Equal([true, true, false, false, false, false, true, true], _commitRequests);
    }

    [Fact]
    public void No_commit_is_requested_during_a_commit()
    {
        _tree.WithFile($"{FileSystem}/commit_stats", "commits 3\ncur_commit_ms 4999\nlast_commit_ms 12\n");

        WaitFor(CreateMonitor(_ => new BtrfsProbeResult(Info)), BtrfsHealth.Healthy);

        Assert.Equal([false], _commitRequests);
    }

    [Fact]
    public void The_health_is_unknown_if_the_helper_is_not_allowed_to_probe()
    {
        using var helper = new FakeHelperHost(_tree.Root, "disks");
        var mount = _mount with { Path = Encoding.UTF8.GetBytes($"{_tree.Root}/x\0") };
        var monitor = new BtrfsMonitor(_tree.Root, mount, _inventory, CreateProbe().Run);

        WaitFor(monitor, BtrfsHealth.Unknown);

        Assert.Null(monitor.HelperError);
    }

    [Fact]
    public void A_helper_failure_is_reported()
    {
        using var helper = new FakeHelperHost(_tree.Root) { LoadConfig = () => throw new UserError("invalid config") };

        var result = CreateProbe().Run(_mount with { Path = Encoding.UTF8.GetBytes($"{_tree.Root}/x\0") }, requestCommit: true);

        Assert.Equal(new BtrfsProbeResult(Info: null, Error: "the helper failed: invalid config"), result);
    }

    [Theory]
    [InlineData("rw", 0, 0)]
    [InlineData("rw", 180_000, 1)]
    [InlineData("ro", 0, 1)]
    public void The_pool_reports_a_hung_or_aborted_transaction(string superblockOptions, int commitMs, long expected)
    {
        _tree.WithFile("proc/sys/kernel/osrelease", "6.17.0\n").WithFile($"{FileSystem}/commit_stats", $"cur_commit_ms {commitMs}\n")
            .WithFile("proc/self/mountinfo", $"20 1 0:44 / {_tree.Root}/pool rw - btrfs /dev/sdc {superblockOptions}\n");
        var helper = new HelperClient(_tree.Root, TimeProvider.System);
        using var filesystems = FilesystemCollectorFactory.Create(_tree.Root);
        using var pools = new CollectorDriver(
            new StoragePoolCollector(_tree.Proc, _tree.Sys, helper, new HardwareInventory(), filesystems));

        filesystems.Read(default);

        Assert.Equal(expected, pools.Advance(1)["hw.status{device=sdc,state=filesystem_error,type=pool}"]);
    }

    [Theory]
    [InlineData("/my pool", true)]
    [InlineData("/my pool/subdirectory", false)]
    [InlineData(@"/my\040pool", false)]
    [InlineData("/covered", false)]
    [InlineData("/", false)]
    public void The_helper_opens_only_btrfs_mount_points(string path, bool expected)
    {
        var mountInfo = """
            20 1 8:1 / / rw - ext4 /dev/sda1 rw
            21 20 0:44 / /my\040pool rw shared:1 - btrfs /dev/sdc rw
            22 20 0:45 / /covered rw - btrfs /dev/sdd rw
            23 22 0:46 / /covered rw - tmpfs btrfs rw
            """u8.ToArray();

        Assert.Equal(expected, ProbeBtrfsTask.IsBtrfsMountpoint(mountInfo, Encoding.UTF8.GetBytes(path)));
    }

    [Theory]
    [InlineData("de8f889b-798f-40f1-a2ee-4ed91e03b9fb", true)]
    [InlineData("5d1c7e40-22f1-4c0a-9b1e-0abb23a9579b", false)]
    public void Identifies_a_file_system_by_the_ID_that_statvfs_reports(string uuid, bool expected) =>
        Assert.Equal(expected, BtrfsSysfs.MatchesId(uuid, 0x678cf90f7c61c642));

    [Fact]
    public void The_helper_response_round_trips() => Assert.Equivalent(Info, BtrfsInfo.Parse(Info.Format()), strict: true);

    private BtrfsProbe CreateProbe() => new(_tree.Root, new HelperClient(_tree.Root, TimeProvider.System));

    private BtrfsMonitor CreateMonitor(Func<bool, BtrfsProbeResult> respond) => new(_tree.Root, _mount, _inventory, (_, requestCommit) =>
    {
        _commitRequests.Enqueue(requestCommit);
        return respond(requestCommit);
    });

    private void RunProbes(BtrfsMonitor monitor, int totalCount)
    {
        for (var count = _commitRequests.Count; count < totalCount; count++)
        {
            _tick = count * 60;
            UpdateUntil(monitor, () => _commitRequests.Count > count);
        }
    }

    private void WaitFor(BtrfsMonitor monitor, BtrfsHealth health) => UpdateUntil(monitor, () => monitor.Health == health);

    // Simulated time stands still, so that a slow thread is not mistaken for a hang.
    private void UpdateUntil(BtrfsMonitor monitor, Func<bool> condition) => Assert.True(SpinWait.SpinUntil(
        () =>
        {
            monitor.Update(_tick);
            return condition();
        },
        TimeSpan.FromSeconds(30)));
}
