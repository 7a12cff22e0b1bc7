namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class DiskstatsCollectorTests
{
    // Without /sys, only the names and device numbers of disks are available.
    private static readonly PhysicalDiskFilter NoSysfs = new("/no such place");

    [Fact]
    public void Reports_only_whole_disks_with_IO_activity()
    {
        using var tree = new KernelTree().WithFile("sys/block/dm-0/slaves/sda2/x", "");
        foreach (var disk in new[] { "sda", "sdb", "nvme0n1", "nvme1n1", "xvde1" })
        {
            tree.WithFile($"sys/block/{disk}/device/x", "");
        }

        var disks = new DeviceTable(8);
        DiskstatsCollector.Parse(ProcFixture.Read("server-4.14", "diskstats"), new PhysicalDiskFilter(tree.Sys), disks);
        Assert.Equal(["sda", "sdb", "nvme0n1", "xvde1"], Enumerable.Range(0, disks.Count).Select(disks.GetLabel));
        Assert.Equal(
            [83456789L * 512, 456789012L * 512, 1034567, 9876543, 567890, 8765432, 3456789, 9333322], disks.GetValues(0).ToArray());
    }

    [Fact]
    public void Parses_the_extended_format_of_newer_kernels()
    {
        var disks = new DeviceTable(8);
        DiskstatsCollector.Parse(ProcFixture.Read("vm-6.18", "diskstats"), NoSysfs, disks);
        Assert.Equal("vda", disks.GetLabel(0));
        Assert.Equal(1, disks.Count);
        Assert.All(disks.GetValues(0).ToArray(), v => Assert.True(v > 0));
    }

    [Fact]
    public void Schema_changes_only_when_a_disk_is_added_or_removed()
    {
        var disks = new DeviceTable(8);
        var both = "8 0 sda 1 0 8 1 1 0 8 1 0 1 1\n8 16 sdb 2 0 8 1 1 0 8 1 0 1 1\n"u8;
        var one = "8 0 sda 3 0 8 1 1 0 8 1 0 1 1\n"u8;
        Assert.True(DiskstatsCollector.Parse(both, NoSysfs, disks));
        Assert.False(DiskstatsCollector.Parse(both, NoSysfs, disks));
        Assert.True(DiskstatsCollector.Parse(one, NoSysfs, disks));
        Assert.False(DiskstatsCollector.Parse(one, NoSysfs, disks));
        Assert.True(DiskstatsCollector.Parse(both, NoSysfs, disks));
        Assert.Equal(2, disks.GetValues(1)[2]);
    }

    [Fact]
    public void NVMe_path_is_counted_only_when_its_namespace_has_no_statistics()
    {
        const string MultipathLine = " 259 0 nvme0c0n1 10 0 80 1 20 0 160 2 0 3 3\n";
        Assert.Equal(["nvme0n1"], ParseDiskNames(MultipathLine + " 259 1 nvme0n1 10 0 80 1 20 0 160 2 0 3 3\n"));
        Assert.Equal(["nvme0c0n1"], ParseDiskNames(MultipathLine + " 259 1 nvme0n1 0 0 0 0 0 0 0 0 0 0 0\n"));

        static IEnumerable<string> ParseDiskNames(string text)
        {
            var disks = new DeviceTable(8);
            DiskstatsCollector.Parse(Encoding.ASCII.GetBytes(text), NoSysfs, disks);
            return [.. Enumerable.Range(0, disks.Count).Select(disks.GetLabel)];
        }
    }
}
