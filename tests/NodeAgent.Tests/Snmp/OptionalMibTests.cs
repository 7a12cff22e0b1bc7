using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

public sealed class OptionalMibTests : SnmpTestBase
{
    [Theory]
    [InlineData("/var/lib/docker/containers/1a2b/mounts/shm", false)]
    [InlineData("/var/lib/kubelet/pods/1a2b/volumes/kubernetes.io~projected/token", false)]
    [InlineData("/var/lib/kubelet/pods/1a2b/volumes/kubernetes.io~csi/data/mount", true)]
    public async Task Container_tmpfs_mounts_are_omitted(string mountPoint, bool isReported)
    {
        Device.Set("25.2.3.1.2.1", new SnmpValue(SnmpType.ObjectIdentifier, Oid: FakeSnmpDevice.Mib2("25.2.1.4")));
        Device.Set("25.2.3.1.3.1", mountPoint);
        Device.Set("25.2.3.1.4.1", 4096);
        Device.Set("25.2.3.1.5.1", 16_384);
        Device.Set("25.2.3.1.6.1", 0);
        Assert.Equal(isReported ? 1 : 0, GetDevices(await PollAsync(), "system.filesystem.limit").Length);
    }

    [Fact]
    public async Task Cpu_is_the_mean_of_all_processors()
    {
        Device.Set("25.3.3.1.2.196608", 10);
        Device.Set("25.3.3.1.2.196609", 15);
        Assert.Equal(1250, GetValue(await PollAsync(), "system.cpu.utilization{state=busy}"));
    }

    [Fact]
    public async Task Used_memory_excludes_the_cache()
    {
        SetStorage(1, 2, "Physical memory", 1024, 1000, 950);
        SetStorage(6, 1, "Memory buffers", 1024, 1000, 50);
        SetStorage(7, 1, "Cached memory", 1024, 600, 600);
        SetStorage(10, 3, "Swap space", 1024, 100, 25);
        var result = await PollAsync();
        Assert.Equal(3000, GetValue(result, "system.memory.utilization{state=used}"));
        Assert.Equal(2500, GetValue(result, "system.paging.utilization{state=used}"));
        SetStorage(11, 1, "Available memory", 1024, 600, 0);
        Assert.Equal(4000, GetValue(await PollAsync(), "system.memory.utilization{state=used}"));
    }

    [Theory]
    [InlineData("Physical memory", false)] // Net-SNMP on BSD
    [InlineData("Physical Memory", true)] // Windows
    public async Task Memory_utilization_is_omitted_if_it_may_include_the_cache(string name, bool expected)
    {
        SetStorage(1, 2, name, 4096, 1000, 970);
        var result = await PollAsync();
        Assert.Equal(970 * 4096, GetValue(result, "system.memory.usage{state=used}"));
        Assert.Equal(expected, result.Series.Any(s => s.Descriptor.Name == "system.memory.utilization"));
    }

    [Fact]
    public async Task Junos_file_systems_are_named_by_mount_point_and_package_images_are_omitted()
    {
        SetStorage(1, 4, "/dev/da0s1a, mounted on: /", 2048, 1000, 500);
        SetStorage(2, 4, "/dev/md0, mounted on: /junos", 2048, 1000, 1000);
        SetStorage(3, 4, "/cf/packages, mounted on: /junos/cf/packages", 2048, 1000, 1000);
        SetStorage(4, 4, "/dev/da0s1f, mounted on: /var", 2048, 1000, 990);
        Assert.Equal(["/", "/var"], GetDevices(await PollAsync(), "system.filesystem.limit"));
    }

    [Fact]
    public async Task Only_real_file_systems_are_reported()
    {
        SetStorage(1, 4, @"C:\ Label:  Serial Number 1a2b", 4096, 1000, 250);
        SetStorage(2, 4, "/big", 4096, int.MinValue, 1 << 30);
        SetStorage(3, 4, "/snap/core/1", 4096, 1000, 1000);
        SetStorage(4, 4, "/tiny", 512, 2, 2);
        SetStorage(5, 7, @"D:\", 2048, 1000, 1000);
        SetStorage(6, 4, "/no-unit", 0, 1000, 1);
        SetStorage(7, 4, "/wrapped", 8192, 1000, 2000);
        var result = await PollAsync();
        Assert.Equal(["omitted volumes with an invalid size: /wrapped"], result.Warnings);
        Assert.Equal(["C:", "/big"], GetDevices(result, "system.filesystem.limit"));
        Assert.Equal(1L << 43, GetValue(result, "system.filesystem.limit{device=/big,mountpoint=/big,type=disk}"));
        Assert.Equal(2500, GetValue(result, "system.filesystem.utilization{device=C:,mountpoint=C:,type=disk}"));
    }

    [Theory]
    [InlineData(2, 3, 6, 230, "")]
    [InlineData(3, 3, 6, 230, "")] // Recharging
    [InlineData(2, 5, 6, 0, "discharging")]
    [InlineData(3, 5, 6, 0, "discharging low")]
    [InlineData(2, 5, 5, 230, "")] // Self-test
    [InlineData(2, 5, 5, 0, "discharging")] // Outage during a self-test
    [InlineData(2, 4, 6, 230, "degraded")] // Bypass
    public async Task Ups_status_follows_the_output_source(int battery, int source, int test, int volts, string expected)
    {
        Device.Set("33.1.2.1.0", battery);
        Device.Set("33.1.4.1.0", source);
        Device.Set("33.1.7.3.0", test);
        Device.Set("33.1.3.3.1.3.1", volts);
        Assert.Equal(expected, GetActiveStates(await PollAsync()));
    }

    [Fact]
    public async Task Ups_reports_its_runtime_highest_load_and_battery_alarm()
    {
        Device.Set("33.1.2.3.0", 20);
        Device.Set("33.1.2.4.0", -1);
        Device.Set("33.1.4.4.1.5.1", 21);
        Device.Set("33.1.4.4.1.5.2", 34, SnmpType.Gauge32);
        Device.Set("33.1.6.2.1.2.9", new SnmpValue(SnmpType.ObjectIdentifier, Oid: FakeSnmpDevice.Mib2("33.1.6.3.1")));
        var result = await PollAsync();
        Assert.Equal(1200, GetValue(result, "hw.battery.time_left{device=ups,type=ups}"));
        Assert.Equal(MetricValue.Missing, GetValue(result, "hw.battery.charge{device=ups,type=ups}"));
        Assert.Equal(3400, GetValue(result, "hw.ups.utilization{device=ups,type=ups}"));
        Assert.Equal(1, GetValue(result, "hw.status{device=ups,state=degraded,type=ups}"));
    }

    [Theory]
    [InlineData(7, 8000, 2000, 2500)]
    [InlineData(19, -2, 40, 4000)]
    [InlineData(13, -2, 0, 0)]
    [InlineData(7, -2, 40, MetricValue.Missing)]
    [InlineData(19, 100, -3, MetricValue.Missing)]
    public async Task Printer_supply_level_is_a_ratio(int unit, int capacity, int level, long expected)
    {
        Device.Set("43.11.1.1.6.1.1", "Black Toner\0");
        Device.Set("43.11.1.1.7.1.1", unit);
        Device.Set("43.11.1.1.8.1.1", capacity);
        Device.Set("43.11.1.1.9.1.1", level);
        Assert.Equal(expected, GetValue(await PollAsync(), "hw.printer.supply.level{device=Black Toner}"));
    }

    [Theory]
    [InlineData("/", "/", 23, 2, "")] // Firmware image
    [InlineData("/mnt/iso", "/mnt/iso", 12, 1, "")]
    [InlineData("/dev/hd9var", "/var", 11, 1, "/var")] // AIX
    [InlineData("/dev/shm", "/dev/shm", 1, 1, "")]
    [InlineData("/data", "", 23, 1, "/data")]
    public async Task File_systems_are_classified_by_hrFSTable(string name, string mountPoint, int type, int access, string expected)
    {
        SetStorage(31, 4, name, 4096, 1000, 1000);
        Device.Set("25.3.8.1.2.1", mountPoint);
        Device.Set("25.3.8.1.4.1", new SnmpValue(SnmpType.ObjectIdentifier, Oid: FakeSnmpDevice.Mib2($"25.3.9.{type}")));
        Device.Set("25.3.8.1.5.1", access);
        Device.Set("25.3.8.1.7.1", 31);
        Assert.Equal(expected, string.Concat(GetDevices(await PollAsync(), "system.filesystem.limit")));
    }

    [Theory]
    [InlineData(6, "", 9000)] // Bad input
    [InlineData(13, "degraded", 9000)] // Charger failed
    [InlineData(19, "degraded", 9000)] // Self-test failed
    [InlineData(20, "failed", MetricValue.Missing)] // Communications lost
    public async Task Ups_alarms_set_the_health(int alarm, string expected, long expectedCharge)
    {
        Device.Set("33.1.2.4.0", 90);
        Device.Set("33.1.6.2.1.2.1", new SnmpValue(SnmpType.ObjectIdentifier, Oid: FakeSnmpDevice.Mib2($"33.1.6.3.{alarm}")));
        var result = await PollAsync();
        Assert.Equal(expected, GetActiveStates(result));
        Assert.Equal(expectedCharge, GetValue(result, "hw.battery.charge{device=ups,type=ups}"));
    }

    [Theory]
    [InlineData(new byte[0], "")]
    [InlineData(new byte[] { 0x80, 0xFF }, "")]
    [InlineData(new byte[] { 0x14 }, "no_toner jammed")]
    public async Task Printer_errors_are_states(byte[] bits, string expected)
    {
        Device.Set("25.3.5.1.2.1", new SnmpValue(SnmpType.OctetString, Bytes: bits));
        Assert.Equal(expected, GetActiveStates(await PollAsync()));
    }

    private void SetStorage(int index, int type, string name, int unitBytes, int size, int used)
    {
        Device.Set($"25.2.3.1.2.{index}", new SnmpValue(SnmpType.ObjectIdentifier, Oid: FakeSnmpDevice.Mib2($"25.2.1.{type}")));
        Device.Set($"25.2.3.1.3.{index}", name);
        Device.Set($"25.2.3.1.4.{index}", unitBytes);
        Device.Set($"25.2.3.1.5.{index}", size);
        Device.Set($"25.2.3.1.6.{index}", used);
    }
}
