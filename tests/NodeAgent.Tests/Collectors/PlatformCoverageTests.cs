using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Covers the sources that a host lacks or that cannot be measured in the usual way.</summary>
[LinuxOnly]
public sealed class PlatformCoverageTests : IDisposable
{
    private static readonly string FixturePath = ProcFixture.GetProcPath("vm-6.18");
    private static readonly string[] RequiredFiles = ["stat", "self/mountinfo"];

    private readonly KernelTree _tree = new();
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch);

    public static TheoryData<string> KernelFiles => [.. ListKernelFiles()];

    public void Dispose() => _tree.Dispose();

    [Theory]
    [MemberData(nameof(KernelFiles))]
    public void A_kernel_file_that_the_platform_lacks_is_an_error_only_if_every_platform_has_it(string missing)
    {
        using var collectors = CreateCollectors(ListKernelFiles().Except([missing]));

        collectors.Collect();

        var failures = collectors.Failures.Select(failure => failure.Text).ToList();
        Assert.True(RequiredFiles.Contains(missing) == (failures.Count > 0), string.Join("; ", failures));
    }

    [Fact]
    public void A_kernel_file_that_disappears_is_an_error()
    {
        using var file = new KernelFile($"{_tree.Proc}/diskstats") { IsOptional = true };
        Assert.Throws<SourceUnsupportedException>(() => file.Read().Length);

        _tree.WithFile("proc/diskstats", "8");
        Assert.Equal(1, file.Read().Length);
        file.Dispose();
        File.Delete(file.Path);

        Assert.Throws<IOException>(() => file.Read().Length);
    }

    [Fact]
    public void An_automount_keeps_its_value_between_queries_that_are_more_than_twice_its_timeout_apart()
    {
        const int TimeoutSeconds = 60;
        var queryCount = 0;
        using var runner = new BlockingCallRunner("test", _clock);
        var sizes = new MountSizeReader(runner, _ =>
        {
            Interlocked.Increment(ref queryCount);
            return new MountSize(MountStatus.Available);
        });
        sizes.SetMounts([new Mount([], "/nas", "nas:/", "nfs4") { CanBlockIndefinitely = true, IdleTimeoutSeconds = TimeoutSeconds }], 0);
        ReadUntil(0, () => sizes[0].Status == MountStatus.Available);

        for (var tick = 1; tick <= 2 * TimeoutSeconds; tick++)
        {
            sizes.Read(tick);
            Assert.Equal((MountStatus.Available, 1), (sizes[0].Status, Volatile.Read(ref queryCount)));
        }

        ReadUntil((2 * TimeoutSeconds) + 10, () => Volatile.Read(ref queryCount) == 2);

        void ReadUntil(long tick, Func<bool> condition) => Assert.True(SpinWait.SpinUntil(
            () =>
            {
                sizes.Read(tick);
                return condition();
            },
            TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public void A_share_on_a_laptop_and_a_file_system_without_a_capacity_are_unmeasured()
    {
        _tree.WithFile("sys/class/power_supply/BAT0/type", "Battery").WithFile("sys/class/power_supply/BAT0/status", "Discharging")
            .WithFile("proc/self/mountinfo", $"""
                20 1 8:1 / {_tree.Root} rw - ext4 /dev/sda1 rw
                21 20 0:50 / {_tree.Root}/nas rw - nfs4 nas:/data rw
                22 20 0:51 / {_tree.Root}/flash rw - ubifs ubi0:data rw
                """);

        // procfs reports no blocks.
        File.CreateSymbolicLink($"{_tree.Root}/flash", "/proc");
        var inventory = new HardwareInventory();
        using var filesystems = new FilesystemCollector(_tree.Root, new HelperClient(_tree.Root, _clock), inventory, _clock);
        filesystems.Read(default);

        Assert.Equal(
            [
                "system.filesystem.unmeasured{device=ubi0:data,mountpoint=/flash,type=ubifs}",
                "system.filesystem.unmeasured{device=nas:/data,mountpoint=/nas,type=nfs4}",
            ],
            ProcFixture.Collect(new FilesystemHealthCollector(_tree.Root, filesystems, inventory)).Keys);
    }

    private static IEnumerable<string> ListKernelFiles() =>
        Directory.GetFiles(FixturePath, "*", SearchOption.AllDirectories).Select(path => Path.GetRelativePath(FixturePath, path));

    private CollectorSet CreateCollectors(IEnumerable<string> files)
    {
        foreach (var file in files)
        {
            _tree.WithFile($"proc/{file}", File.ReadAllText(Path.Combine(FixturePath, file)));
        }

        return new CollectorSet(new LinuxMachine(_tree.Root, _clock).CreateCollectors(new WatchList()), _clock, _ => { });
    }
}
