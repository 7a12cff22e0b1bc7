namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class NetDevCollectorTests
{
    [Fact]
    public void Includes_only_interfaces_that_carry_host_traffic()
    {
        using var tree = new KernelTree()
            .WithFile("sys/class/net/enp94s0f0/device/x", "")
            .WithFile("sys/class/net/enp94s0f1/device/x", "")
            .WithFile("sys/class/net/bond0/lower_enp94s0f1/x", "")
            .WithFile("sys/class/net/bond0.100/lower_bond0/x", "")
            .WithFile("sys/class/net/docker0/bridge/x", "")
            .WithFile("sys/class/net/veth1a2b3c4/master/x", "");
        var interfaces = new DeviceTable(8);
        NetDevCollector.Parse(ProcFixture.Read("server-4.14", "net/dev"), new NetworkInterfaceClassifier(tree.Sys), interfaces);
        Assert.Equal(
            ["enp94s0f0", "enp94s0f1", "eth0:1", "xy\uFFFD[2J"], Enumerable.Range(0, interfaces.Count).Select(interfaces.GetLabel));
        Assert.Equal([long.MaxValue, 9876543210987, 1234567890, 987654321, 12, 1, 345, 2], interfaces.GetValues(0).ToArray());
        Assert.Equal([5, 9, 6, 10, 7, 11, 8, 12], interfaces.GetValues(2).ToArray());
    }

    [Fact]
    public void Omits_an_interface_while_its_counters_temporarily_read_zero()
    {
        using var tree = new KernelTree().WithInterfaces("eth0 device/x");
        using var collector = new NetDevCollector(tree.Proc, tree.Sys);
        var lines = File.ReadAllText(Path.Combine(tree.Proc, "net/dev"));
        var seriesCounts = new[] { lines, lines.Replace('7', '0').Replace('1', '0'), lines }.Select((text, second) =>
        {
            tree.WithFile("proc/net/dev", text);
            collector.Read(new CollectorTick(second, TimeSpan.FromSeconds(1)));
            return collector.Descriptors.Length;
        });
        Assert.Equal([8, 0, 8], seriesCounts);
    }

    [Fact]
    public void Reports_the_container_interface_when_sysfs_is_missing()
    {
        var values = ProcFixture.Collect(new NetDevCollector(ProcFixture.GetProcPath("container-5.15"), "/no such place"));
        Assert.Equal(1180, values["system.network.io{device=eth0,direction=receive}"]);
        Assert.Equal(306, values["system.network.io{device=eth0,direction=transmit}"]);
        Assert.Equal(8, values.Count);
    }

    [Fact]
    public void Assigns_distinct_labels_to_names_that_collide_after_sanitizing()
    {
        var table = new DeviceTable(1);
        table.BeginRead();
        table.Add("a\u001bb"u8)[0] = 1;
        table.Add("a\u0007b"u8)[0] = 2;
        table.EndRead();
        Assert.Equal(["a\uFFFDb", "a\uFFFDb#2"], [table.GetLabel(0), table.GetLabel(1)]);
    }
}
