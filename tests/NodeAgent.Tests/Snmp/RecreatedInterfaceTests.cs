using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

public sealed class RecreatedInterfaceTests : SnmpTestBase
{
    private const int Up = 1;
    private const int Down = 2;
    private const int NotPresent = 6;

    // The device's uptime is 100,000.
    private const long Recently = 94_000;
    private const long LongAgo = 10_000;

    [Theory]
    [InlineData(Down, Down, 9)] // Net-SNMP
    [InlineData(Up, Down, 9)]
    [InlineData(Up, NotPresent, 2)]
    public async Task Recreated_interface_keeps_its_name(int staleAdminStatus, int staleOperStatus, int newIndex)
    {
        SetRow(5, Up, Up, octets: 1000);
        await PollAsync();
        SetRow(5, staleAdminStatus, staleOperStatus, octets: 1000);
        SetRow(newIndex, Up, Up, octets: 900_000);
        var result = await PollAsync();
        Assert.Equal(["ppp0=1"], GetLinkStates(result));
        Assert.Equal(1000, GetReceived(result, "ppp0"));
        Assert.Empty(result.Ports.Down.Concat(result.Ports.Disabled));

        SetRow(newIndex, Up, Down, octets: 900_050);
        result = await PollAsync();
        Assert.Equal(["ppp0=0"], GetLinkStates(result));
        Assert.Equal(1050, GetReceived(result, "ppp0"));
    }

    [Fact]
    public async Task Interface_can_be_recreated_repeatedly_and_without_having_been_up()
    {
        SetRow(5, Up, Down, octets: 0);
        await PollAsync();
        SetRow(5, Down, Down, octets: 0);
        SetRow(6, Down, Down, octets: 0);
        SetRow(7, Up, Up);
        Assert.Equal(["ppp0=1"], GetLinkStates(await PollAsync()));
        SetRow(7, Down, Down);
        Assert.Empty(GetLinkStates(await PollAsync()));
        SetRow(8, Up, Up);
        Assert.Equal(["ppp0=1"], GetLinkStates(await PollAsync()));
    }

    [Theory]
    [InlineData(Down, Recently, 100, "ppp0")]
    [InlineData(Down, LongAgo, 100, "Dialer#2")]
    [InlineData(Down, Recently + 1, 100, "Dialer#2")] // Disabled while the second port was up
    [InlineData(Down, Recently, 0, "Dialer#2")] // Disabled since a recent reboot
    [InlineData(Up, Recently, 100, "Dialer#2")]
    public async Task New_poller_ignores_only_the_stale_rows_of_net_snmp(int adminStatus, long lastChange, long octets, string name)
    {
        SetRow(5, adminStatus, Down, octets, lastChange);
        SetRow(9, Up, Up);
        Assert.Contains($"{name}=1", GetLinkStates(await PollAsync()));
        Assert.Contains($"{name}=1", GetLinkStates(await PollAsync()));
    }

    [Fact]
    public async Task Distinct_ports_keep_their_names_when_one_goes_down_or_another_is_added()
    {
        SetRow(1, Up, Up);
        SetRow(2, Up, Up);
        await PollAsync();
        SetRow(1, Up, Down);
        Assert.Equal(["Dialer=0", "Dialer#2=1"], GetLinkStates(await PollAsync()));
        SetRow(1, Down, Down);
        Assert.Equal(["Dialer#2=1"], GetLinkStates(await PollAsync()));
        SetRow(2, Up, Down);
        SetRow(3, Up, Up);
        Assert.Equal(["Dialer#2=0", "Dialer#3=1"], GetLinkStates(await PollAsync()));
    }

    [Fact]
    public async Task Replaced_row_that_comes_up_again_is_a_distinct_port()
    {
        SetRow(1, Up, Down);
        await PollAsync();
        SetRow(2, Up, Up);
        await PollAsync();
        SetRow(1, Up, Up);
        Assert.Equal(["Dialer=1", "Dialer#2=1"], GetLinkStates(await PollAsync()));
        SetRow(1, Up, Down);
        Assert.Equal(["Dialer=0", "Dialer#2=1"], GetLinkStates(await PollAsync()));
    }

    [Fact]
    public async Task Ports_that_are_renumbered_by_a_reboot_stay_distinct()
    {
        SetRow(1, Up, Up);
        SetRow(2, Up, Up);
        await PollAsync();
        Device.SetUptime(100);
        Device.SetPort(2, "other");
        SetRow(1, Up, Down);
        SetRow(3, Up, Up);
        Assert.Equal(["Dialer=0", "other=1", "Dialer#2=1"], GetLinkStates(await PollAsync()));
    }

    private static string[] GetLinkStates(SnmpPollResult result) =>
    [
        .. result.Series.Where(s => s.Descriptor.Name == InterfaceMib.LinkStateMetric)
            .Select(s => $"{s.Descriptor.Attribute("device")}={s.Value}"),
    ];

    private void SetRow(int index, int adminStatus, int operStatus, long octets = 100, long lastChange = Recently)
    {
        Device.SetPort(index, "Dialer", octets);
        Device.Set($"31.1.1.1.1.{index}", "ppp0");
        Device.Set($"2.2.1.7.{index}", adminStatus);
        Device.Set($"2.2.1.8.{index}", operStatus);
        Device.Set($"2.2.1.9.{index}", lastChange, SnmpType.TimeTicks);
    }
}
