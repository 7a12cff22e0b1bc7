namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class KernelStateCollectorTests : IDisposable
{
    private readonly KernelTree _machine = new();

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void Link_state_is_reported_for_the_counted_interfaces()
    {
        _machine.WithInterfaces(
            "eth0 device/x operstate=up carrier=1 speed=1000",
            "eth1 device/x operstate=down carrier=0 speed=-1",
            "eth2 device/x operstate=unknown speed=4294967295",
            "br0 bridge/x operstate=up");
        using var counters = new NetDevCollector(_machine.Proc, _machine.Sys);
        counters.Read(default);

        var values = ProcFixture.Collect(new NetClassCollector(_machine.Sys, counters.Devices));

        Assert.Equal([1, 1, 125_000_000, 0, 0, MetricValue.Missing, 0, MetricValue.Missing, MetricValue.Missing], values.Values);
    }

    [Fact]
    public void Unlimited_file_handles_can_be_summed_over_an_hour_and_conntrack_is_optional()
    {
        _machine.WithFile("proc/sys/fs/file-nr", $"1056\t0\t{long.MaxValue}\n");
        var collector = new KernelTableCollector(_machine.Proc);
        using var driver = new CollectorDriver(collector);
        var values = driver.Advance(1).Values.ToArray();

        Assert.Equal((3, 1056), (values.Length, values[0]));
        Assert.Equal(1, collector.Descriptors[1].ToDouble(values[1]) / long.MaxValue, precision: 9);
        Assert.InRange(values[1], 1, long.MaxValue / 3600);

        _machine.WithFile("proc/sys/net/netfilter/nf_conntrack_count", "7\n").WithFile("proc/sys/net/netfilter/nf_conntrack_max", "64\n");
        Assert.Equal([7, 64, 1094], driver.Advance(30).Values.Skip(3));
    }

    [Fact]
    public void Protocol_counters_are_found_by_name_and_absent_fields_are_missing()
    {
        _machine.WithFile("proc/net/netstat", "TcpExt: Other ListenOverflows ListenDrops\nTcpExt: -1 3 5\nIpExt: InOctets\nIpExt: 9\n");
        using var driver = new CollectorDriver(new NetstatCollector(_machine.Proc));

        Assert.Equal([5, 3, MetricValue.Missing], driver.Advance(1).Values);
    }

    [Fact]
    public void Memory_errors_are_reported_per_controller()
    {
        _machine.WithFile("sys/devices/system/edac/mc/mc1/ce_count", "5\n").WithFile("sys/devices/system/edac/mc/mc1/ue_count", "2\n")
            .WithFile("sys/devices/system/edac/mc/power/control", "auto\n");

        Assert.Equal(
            new Dictionary<string, long>
            {
                ["system.linux.edac.errors{controller=1,type=correctable}"] = 5,
                ["system.linux.edac.errors{controller=1,type=uncorrectable}"] = 2,
                ["hw.status{device=mc1,state=uncorrectable,type=memory}"] = 1,
            },
            ProcFixture.Collect(new EdacCollector(_machine.Proc, _machine.Sys, new HardwareInventory())));
    }

    [Theory]
    [InlineData(0, 0x2001, true, -60)]
    [InlineData(1, 0x0011, true, -60_000)]
    [InlineData(5, 0x0040, false, -60_000)]
    public void Clock_offset_has_the_resolution_in_the_status(int state, long status, bool isSynchronized, long offsetUs) =>
        Assert.Equal(new ClockStatus(isSynchronized, offsetUs, 500, 20), ClockStatus.FromTimex(state, [0, -60_000, 9, 500, 20, status]));

    [Fact]
    public void Interrupt_pressure_is_reported_in_milliseconds()
    {
        foreach (var resource in new[] { "cpu", "io", "memory", "irq" })
        {
            _machine.WithFile($"proc/pressure/{resource}", "full avg10=0.00 avg60=0.00 avg300=0.00 total=1234567\n");
        }

        Assert.Equal(1234, ProcFixture.Collect(new PressureCollector(_machine.Proc))["system.linux.psi.time{resource=irq,type=full}"]);
    }
}
