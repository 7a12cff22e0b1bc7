using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

public sealed class InterfaceMibTests : SnmpTestBase
{
    private const long Wrap = 1L << 32;

    [Theory]
    [InlineData(Wrap - 100, 103_000, 50, Wrap + 50)] // Wrap
    [InlineData(Wrap - 100, 500, 50, Wrap - 50)] // Reboot
    [InlineData(1_000_000, 500, 1_000_050, 1_000_050)] // Restart of only the SNMP service
    [InlineData(1_000_000, 103_000, 50, 1_000_000)] // Cleared: a wrap would exceed the speed of the port
    public async Task Traffic_total_never_decreases(long first, long uptime, long second, long expected)
    {
        Device.SetPort(1, "eth0", first, bitsPerSecond: 100_000_000);
        Assert.Equal(first, GetReceived(await PollAsync(), "eth0"));
        Device.SetUptime(uptime);
        Device.SetPort(1, "eth0", second, bitsPerSecond: 100_000_000);
        Assert.Equal(expected, GetReceived(await PollAsync(), "eth0"));
    }

    [Fact]
    public async Task Uptime_wrap_is_not_a_reboot()
    {
        Device.SetUptime(Wrap - 1000);
        Device.SetPort(1, "eth0", Wrap - 100);
        await PollAsync();
        Device.SetUptime(2000);
        Device.SetPort(1, "eth0", 50);
        var result = await PollAsync();
        Assert.Equal(Wrap + 2000, GetValue(result, "system.uptime"));
        Assert.Equal(Wrap + 50, GetReceived(result, "eth0"));
    }

    [Fact]
    public async Task Reboot_during_an_outage_is_detected_although_the_uptime_increased()
    {
        Device.SetPort(1, "eth0", 1000);
        await PollAsync();
        Device.SetUptime(200_000);
        Device.SetPort(1, "eth0", 50);
        Assert.Equal(1050, GetReceived(await PollAsync(seconds: 3600), "eth0"));
    }

    [Fact]
    public async Task Reboot_seen_by_a_ping_applies_to_the_next_poll_and_ports_may_be_renumbered()
    {
        Device.SetPort(1, "eth0", Wrap - 100);
        Device.SetPort(2, "eth1", 500);
        await PollAsync();
        Device.SetUptime(100);
        Assert.Equal(TimeSpan.FromSeconds(1), await PingAsync());
        Device.SetUptime(3100);
        Device.SetPort(1, "eth1", 7);
        Device.SetPort(2, "eth0", 0, isUp: false);
        var result = await PollAsync();
        Assert.Equal(Wrap - 100, GetReceived(result, "eth0"));
        Assert.Equal(507, GetReceived(result, "eth1"));
    }

    [Theory]
    [InlineData(Wrap - 100)]
    [InlineData(10)]
    public async Task Difference_across_a_discontinuity_is_discarded(long before)
    {
        Device.SetPort(1, "eth0", before);
        Device.Set("31.1.1.1.19.1", 0, SnmpType.TimeTicks);
        await PollAsync();
        Device.SetPort(1, "eth0", 50);
        Device.Set("31.1.1.1.19.1", 101_000, SnmpType.TimeTicks);
        Assert.Equal(before, GetReceived(await PollAsync(), "eth0"));
        Device.SetPort(1, "eth0", 70);
        Assert.Equal(before + 20, GetReceived(await PollAsync(), "eth0"));
    }

    [Fact]
    public async Task Dormant_port_has_no_link_state()
    {
        Device.SetPort(1, "Dialer1");
        await PollAsync();
        Device.Set("2.2.1.8.1", 5);
        var result = await PollAsync();
        Assert.Equal(MetricValue.Missing, GetValue(result, "hw.network.up{device=Dialer1}"));
        Assert.Empty(result.Ports.Down);
    }

    [Fact]
    public async Task Cleared_error_counter_is_not_a_wrap()
    {
        Device.SetPort(1, "eth0");
        Device.Set("2.2.1.14.1", 5, SnmpType.Counter32);
        await PollAsync();
        Device.Set("2.2.1.14.1", 0, SnmpType.Counter32);
        Assert.Equal(5, GetValue(await PollAsync(), "system.network.errors{device=eth0,direction=receive}"));
    }

    [Fact]
    public async Task Counter_width_is_chosen_per_port_and_a_change_causes_no_spike()
    {
        Device.SetPort(1, "wide", 7);
        Device.Set("31.1.1.1.6.1", Wrap + 7, SnmpType.Counter64);
        Device.SetPort(2, "narrow", 8);
        Device.SetPort(3, "zero", 9);
        Device.Set("31.1.1.1.6.3", 0, SnmpType.Counter64);
        var result = await PollAsync();
        Assert.Equal([Wrap + 7, 8, 9], GetDevices(result).Select(port => GetReceived(result, port)));
        Device.Set("31.1.1.1.6.2", (5 * Wrap) + 8, SnmpType.Counter64);
        Assert.Equal(8, GetReceived(await PollAsync(), "narrow"));
    }

    [Fact]
    public async Task Fast_port_with_32_bit_counters_is_reported()
    {
        Device.SetPort(1, "Te1", 1, bitsPerSecond: uint.MaxValue);
        Device.SetPort(3, "Nu0", bitsPerSecond: uint.MaxValue);
        Device.Set("31.1.1.1.15.3", 10_000, SnmpType.Gauge32);
        Device.Set("31.1.1.1.15.1", 10_000, SnmpType.Gauge32);
        Device.SetPort(2, "Gi1");
        await PollAsync();
        var result = await PollAsync();
        Assert.Equal(1_250_000_000, GetValue(result, "hw.network.bandwidth.limit{device=Te1}"));
        Assert.StartsWith("traffic may be underreported for Te1:", Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.DoesNotContain("SNMPv2c", result.Warnings[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ports_are_named_by_ifName_and_then_by_ifDescr()
    {
        string[] descriptions = ["GigabitEthernet0/1", "Port 2\0", "Slot 3", "Slot 4", "Ethernet", "Ethernet", ""];
        for (var i = 0; i < descriptions.Length; i++)
        {
            Device.SetPort(i + 1, descriptions[i]);
        }

        Device.Set("31.1.1.1.1.1", "Gi0/1");
        Device.Set("31.1.1.1.1.3", "duplicate");
        Device.Set("31.1.1.1.1.4", "duplicate");
        var result = await PollAsync();
        Assert.Equal(["Gi0/1", "Port 2", "Slot 3", "Slot 4", "Ethernet", "Ethernet#2"], GetDevices(result));
        Assert.Equal(["omitted 1 port because ifName and ifDescr are missing"], result.Warnings);
    }

    [Fact]
    public async Task Loopback_and_ports_that_were_never_up_have_no_counters()
    {
        Device.SetPort(1, "lo");
        Device.Set("2.2.1.3.1", 24);
        Device.SetPort(2, "unused", isUp: false);
        Device.SetPort(3, "used", 100, isUp: false);
        Device.SetPort(4, "idle");
        Assert.Equal(1, GetValue(await PollAsync(), "hw.network.up{device=idle}"));
        Device.SetPort(4, "idle", isUp: false);
        var result = await PollAsync();
        Assert.Equal(["used", "idle"], GetDevices(result, "system.network.io").Distinct());
        Assert.Equal(0, GetValue(result, "hw.network.up{device=idle}"));
    }

    [Theory]
    [InlineData(0, MetricValue.Missing)]
    [InlineData(10_000, MetricValue.Missing)]
    [InlineData(94_000, 0)] // A minute ago, such as during a failover
    public async Task Port_that_is_down_at_the_first_poll_counts_only_if_it_changed_recently(long lastChange, long expected)
    {
        Device.SetPort(1, "eth0", 100, isUp: false);
        Device.Set("2.2.1.9.1", lastChange, SnmpType.TimeTicks);
        Assert.Equal(expected, GetValue(await PollAsync(), "hw.network.up{device=eth0}"));
    }

    [Theory]
    [InlineData("wg1", "wg1")]
    [InlineData("wg0", "wg0#2")]
    public async Task Port_that_stays_down_after_renumbering_is_down_and_a_new_poller_keeps_its_series(string ifName, string port)
    {
        Device.SetPort(1, "wg0", 100);
        Device.SetPort(11, ifName, 100);
        await PollAsync();
        Device.SetUptime(100);
        Device.SetPort(1, "other");
        Device.SetPort(11, "wg0");
        Device.SetPort(12, ifName, isUp: false);
        Assert.Equal(0, GetValue(await PollAsync(), $"hw.network.up{{device={port}}}"));

        UseTarget(Device.Target);
        Assert.Equal(MetricValue.Missing, GetValue(await PollAsync(), $"hw.network.up{{device={port}}}"));
        Device.Set("2.2.1.7.12", 2);
        Assert.DoesNotContain(port, GetDevices(await PollAsync()));
    }

    [Fact]
    public async Task Reading_lists_used_disabled_and_down_ports()
    {
        Device.SetPort(1, "up");
        Device.SetPort(2, "down", isUp: false);
        Device.SetPort(3, "disabled", isUp: false);
        Device.Set("2.2.1.7.3", 2);
        Device.SetPort(4, "unknown");
        Device.Set("2.2.1.8.4", 4);
        var poll = await PollAsync();
        var reading = new DeviceReadingBuilder().Build(poll, 0);
        Assert.Equal(("up", "disabled"), (Assert.Single(reading.UsedPorts), Assert.Single(reading.DisabledPorts)));
        var (port, column) = Assert.Single(reading.DownPorts);
        Assert.Equal(("down", "hw.network.up{device=down}"), (port, poll.Series[column].Descriptor.ToString()));
    }

    [Fact]
    public async Task Excluded_mibs_are_not_polled()
    {
        Device.SetPort(1, "eth0");
        Device.Set("33.1.4.1.0", 5);
        UseTarget(Device.Target with { ExcludedMibs = ["IF-MIB", "UPS-MIB"] });
        var result = await PollAsync();
        Assert.Equal("system.uptime", Assert.Single(result.Series).Descriptor.Name);
        Assert.Empty(result.Warnings);
    }

    [Fact]
    public async Task Disabled_port_has_no_link_state_until_it_is_up_again()
    {
        Device.SetPort(1, "eth0", 100);
        await PollAsync();
        Device.SetPort(1, "eth0", 100, isUp: false);
        Device.Set("2.2.1.7.1", 2);
        Assert.Empty(GetDevices(await PollAsync()));
        Device.Set("2.2.1.7.1", 1);
        Assert.Equal(MetricValue.Missing, GetValue(await PollAsync(), "hw.network.up{device=eth0}"));
        Device.SetPort(1, "eth0", 100);
        Assert.Equal(1, GetValue(await PollAsync(), "hw.network.up{device=eth0}"));
    }

    [Fact]
    public async Task Ports_beyond_the_limit_are_reported_by_name()
    {
        for (var i = 1; i <= InterfaceMib.MaxPorts + 6; i++)
        {
            Device.SetPort(i, $"p{i}");
        }

        var result = await PollAsync();
        Assert.Equal(InterfaceMib.MaxPorts, GetDevices(result).Length);
        Assert.Equal(["exceeded the limit of 512 ports; omitted: p513, p514, p515, p516, p517 and 1 more"], result.Warnings);
        Assert.Equal([new CollectorError("SNMP", "exceeded the limit of 512 ports")], result.Errors);
    }
}
