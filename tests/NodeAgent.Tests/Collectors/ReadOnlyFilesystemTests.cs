namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ReadOnlyFilesystemTests : IDisposable
{
    private readonly KernelTree _machine = new();

    public void Dispose() => _machine.Dispose();

    [Theory]
    [InlineData("rw", "rw", "rw,errors=remount-ro", 0, 0)]
    [InlineData("ro", "rw", "rw,errors=remount-ro", 0, 0)]
    [InlineData("ro", "ro", "ro", 1, 0)]
    [InlineData("ro", null, "ro", 1, 0)]
    [InlineData("rw", null, "ro", 1, 1)]
    [InlineData("ro", "rw", "ro,errors=remount-ro", 1, 1)]
    [InlineData("ro", "rw", "rw,errors=remount-ro,emergency_ro", 1, 1)]
    [InlineData("ro", null, "rw,shutdown", 1, 1)]
    public void State_depends_on_the_superblock_and_the_host_mount(string own, string? host, string superblock, int readOnly, int forced)
    {
        Mount("rw", "rw", "rw");
        using var driver = new CollectorDriver(FilesystemCollectorFactory.Create(_machine.Root));
        Assert.Equal((0, 0), GetState(driver.Advance(1)));

        Mount(own, host, superblock);

        Assert.Equal((readOnly, forced), GetState(driver.Advance(5)));
    }

    [Theory]
    [InlineData("6.1.0-28-amd64", 2000, "remount-ro", "ext4_lookup", 1)]
    [InlineData("6.12.9", 2000, "continue", "ext4_journal_check_start", 1)]
    [InlineData("6.12.9", 2000, "continue", "ext4_lookup", 0)]
    [InlineData("6.12.9", 999, "remount-ro", "ext4_lookup", 0)]
    [InlineData("6.15.0", 2000, "remount-ro", "ext4_lookup", 0)]
    public void Last_ext4_error_decides_on_kernels_that_show_no_option(string kernel, int time, string mode, string function, int forced)
    {
        Mount("ro", "rw", "rw");
        _machine.WithFile("proc/sys/kernel/osrelease", kernel).WithFile("proc/stat", "cpu 1\nbtime 1000\n")
            .WithFile("proc/fs/ext4/dm-0/options", $"rw\nerrors={mode}\n").WithFile("sys/fs/ext4/dm-0/last_error_time", "0\n")
            .WithFile("sys/fs/ext4/dm-0/last_error_func", function);
        Directory.CreateDirectory($"{_machine.Sys}/dev/block");
        File.CreateSymbolicLink($"{_machine.Sys}/dev/block/254:0", "../../devices/virtual/block/dm-0");
        using var driver = new CollectorDriver(FilesystemCollectorFactory.Create(_machine.Root));
        Assert.Equal((0, 0), GetState(driver.Advance(1)));

        _machine.WithFile("sys/fs/ext4/dm-0/last_error_time", $"{time}\n");

        Assert.Equal((forced, forced), GetState(driver.Advance(30)));
    }

    [Fact]
    public void Failed_size_query_is_an_error_unless_the_mount_point_is_gone()
    {
        File.CreateSymbolicLink($"{_machine.Root}/broken", "broken");
        string[] paths = ["broken", "gone", "proc"];
        _machine.WithFile(
            "proc/self/mountinfo", string.Concat(paths.Select((p, i) => $"3{i} 1 8:{i} / {_machine.Root}/{p} rw - xfs /dev/sda{i} rw\n")));

        var values = ProcFixture.Collect(FilesystemCollectorFactory.Create(_machine.Root));

        Assert.Equal([1, MetricValue.Missing, 0], Find(values, "error"));
    }

    private static IEnumerable<long> Find(Dictionary<string, long> values, string name) =>
        values.Where(v => v.Key.StartsWith($"system.filesystem.{name}{{", StringComparison.Ordinal)).Select(v => v.Value);

    private static (long ReadOnly, long Forced) GetState(Dictionary<string, long> values) =>
        (Find(values, "read_only").Single(), Find(values, "forced_read_only").Single());

    private void Mount(string own, string? host, string superblock)
    {
        _machine.WithFile("proc/self/mountinfo", $"36 25 254:0 / {_machine.Root} {own},relatime - ext4 /dev/vda1 {superblock}\n")
            .WithFile("proc/1/mountinfo", $"26 1 254:0 / / {host},relatime shared:1 - ext4 /dev/vda1 {superblock}\n");
        if (host is null)
        {
            File.Delete($"{_machine.Proc}/1/mountinfo");
        }
    }
}
