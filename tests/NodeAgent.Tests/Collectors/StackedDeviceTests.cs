namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Verifies that I/O passing through stacked devices is counted only once.</summary>
[LinuxOnly]
public sealed class StackedDeviceTests
{
    private const string DiskCounters = "1 0 8 1 1 0 8 1 0 1 1";

    [Theory]
    [InlineData("eth0", "eth0 device/x master/x", "bridge0 lower_eth0/x bridge/x", "incusbr0 bridge/x")] // Bridges
    [InlineData("enp1s0", "enp1s0 device/x", "office lower_enp1s0/x", "macvtap0 lower_enp1s0/x")] // VLANs and macvtap
    [InlineData("a b", "a device/x master/x", "b device/x master/x", "uplink lower_a/x lower_b/x")] // Bonds
    [InlineData("eth0", "eth0 device/x", "home type=65534", "ppp0 type=512", "mesh")] // Tunnels and PPP
    [InlineData("eth0", "eth0 device/x lower_enP1/x", "enP1 device/x master/device/x")] // Accelerated networking
    [InlineData("eth0", "eth0 device/x", "lan1 device/x iflink=2", "lan2 device/x iflink=2")] // Switch ports
    [InlineData("eth0", "eth0 device/x", "vif1.0 device/nodename=backend/vif/1/0")] // Xen guests
    [InlineData("eth0", "eth0 iflink=77", "nested0 bridge/x", "veth1 master/x", "vpn type=65534")] // Container
    [InlineData("ppp0", "ppp0 type=512", "docker0 bridge/x")] // Modem
    public void Counts_traffic_at_only_one_layer_of_stacked_interfaces(string expectedDevices, params string[] interfaces)
    {
        using var tree = new KernelTree().WithInterfaces(interfaces);
        Assert.Equal(expectedDevices.Split(' '), KernelTree.GetDeviceNames(new NetDevCollector(tree.Proc, tree.Sys)));
    }

    [Fact]
    public void Drops_an_interface_within_a_minute_after_it_becomes_a_subordinate_device()
    {
        using var tree = new KernelTree().WithInterfaces("eth0 device/x", "eth1 device/x");
        using var collector = new NetDevCollector(tree.Proc, tree.Sys);
        collector.Read(new CollectorTick(0, TimeSpan.Zero));
        Assert.Equal(16, collector.Descriptors.Length);

        tree.WithFile("sys/class/net/eth1/master/device/x", "");
        collector.Read(new CollectorTick(59, TimeSpan.FromSeconds(1)));
        Assert.Equal(16, collector.Descriptors.Length);
        collector.Read(new CollectorTick(60, TimeSpan.FromSeconds(1)));
        Assert.Equal(8, collector.Descriptors.Length);
    }

    [Fact]
    public void Excludes_partitions_and_stacked_block_devices()
    {
        using var tree = new KernelTree()
            .WithFile("proc/diskstats", $"""
                8 0 sda {DiskCounters}
                8 1 sda1 {DiskCounters}
                253 0 dm-0 {DiskCounters}
                9 127 md127 {DiskCounters}
                252 0 bcache0 {DiskCounters}
                251 0 zram0 {DiskCounters}
                230 0 zd0 {DiskCounters}
                230 1 zd0p1 {DiskCounters}
                259 9 loop0p1 {DiskCounters}
                43 0 nbd0 {DiskCounters}
                202 1 xvda1 {DiskCounters}
                104 0 cciss/c0d0 {DiskCounters}

                """)
            .WithFile("sys/block/sda/device/x", "")
            .WithFile("sys/block/dm-0/slaves/sda/x", "")
            .WithFile("sys/block/bcache0/slaves/sda/x", "")
            .WithFile("sys/block/zram0/size", "1")
            .WithFile("sys/block/nbd0/pid", "1")
            .WithFile("sys/block/xvda1/device/x", "")
            .WithFile("sys/block/cciss!c0d0/device/x", "");
        Assert.Equal(["sda", "nbd0", "xvda1", "cciss/c0d0"], KernelTree.GetDeviceNames(new DiskstatsCollector(tree.Proc, tree.Sys)));
    }
}
