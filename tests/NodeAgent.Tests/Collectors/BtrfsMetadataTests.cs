using ClusterMonitor.NodeAgent.Collectors.Linux.Btrfs;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>See tests/btrfs.py for tests against real file systems.</summary>
public sealed class BtrfsMetadataTests
{
    [Theory]
    [InlineData("single", new long[] { 10, 20 }, 30)]
    [InlineData("dup", new long[] { 10 }, 5)]
    [InlineData("raid1", new long[] { 0, 100 }, 0)]
    [InlineData("raid1", new long[] { 100 }, 100)]
    [InlineData("raid1", new long[] { 10, 100, 20 }, 30)]
    [InlineData("raid1", new long[] { 20, 20, 20 }, 30)]
    [InlineData("raid1c3", new long[] { 100, 100, 0 }, 0)]
    [InlineData("raid1c3", new long[] { 100, 10, 10, 10 }, 15)]
    [InlineData("raid5", new long[] { 100, 10, 20 }, 30)]
    [InlineData("raid6", new long[] { 100, 100, 0, 0 }, 0)]
    public void New_chunks_need_space_on_as_many_devices_as_the_profile_requires(string profile, long[] unallocated, long expected) =>
        Assert.Equal(expected, BtrfsMetadataReader.GetAllocatableBytes(profile, unallocated));

    [Theory]
    [InlineData("/dev/sdb1", "sdb1")]
    [InlineData("/dev/disk/by-label/data", "sdb1")]
    [InlineData("/dev/mapper/crypt", "dm-3")]
    [InlineData("/dev/sdz", null)]
    [LinuxOnly]
    public void The_device_of_btrfs_is_found_by_name(string source, string? expected)
    {
        using var tree = new KernelTree().WithFile("sys/class/block/sdb1/ro", "0").WithFile("sys/block/dm-3/dm/name", "crypt");
        Directory.CreateDirectory($"{tree.Root}/dev/disk/by-label");
        File.CreateSymbolicLink($"{tree.Root}/dev/disk/by-label/data", "../../sdb1");
        var mount = new Mount([0], "/data", source, "btrfs") { DeviceNumber = "0:44" };

        Assert.Equal(expected, Path.GetFileName(BlockDevices.Find(tree.Root, mount)));
    }
}
