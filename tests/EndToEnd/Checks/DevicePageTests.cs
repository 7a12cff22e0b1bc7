namespace ClusterMonitor.EndToEnd.Checks;

public sealed class DevicePageTests : WebUiTestBase
{
    [FactRequires("chromium snmpd snmpset")]
    public async Task A_device_page_shows_link_states_and_hides_agent_features()
    {
        await using var device = await SnmpDevice.StartAsync();
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        Fleet.StartAgent("poller");
        await File.WriteAllTextAsync(
            Path.Combine(Fleet.Data, "checks.conf"), $$"""switch-1 { snmp = "{{device.Address}}", community = public, every = 2s }""");
        await SignInAsync("viewer");
        await Fleet.WaitForStateAsync("switch-1", "up");

        await NavigateAsync("node?name=switch-1");
        await WaitForTextAsync("#ports tr:has(.status.ok)", "uplink");
        await device.QueryAsync("snmpset", SnmpDevice.UnnamedPortStatus, "i", "1");
        await device.QueryAsync("snmpset", SnmpDevice.UplinkStatus, "i", "2");
        await WaitForTextAsync("#ports tr:first-child:has(.status.crit)", "uplink");
        await WaitForExpressionAsync("document.querySelector('#processes').hidden && !document.querySelector('#check-link').hidden");
        await WaitForTextAsync("#collector-messages:not([hidden])", "ifName and ifDescr are missing");
        await WaitForTextAsync("#panels", "Memory used");
        await WaitForExpressionAsync("!document.querySelector('#panels').textContent.includes('Battery')");
        await WaitForTextAsync("#coverage:not([hidden])", "not found: temperature");
        await AssertAccessibleAsync();

        await File.WriteAllTextAsync(
            Path.Combine(Fleet.Data, "checks.conf"),
            $$"""switch-1 { snmp = "{{device.Address}}", community = wrong, every = 2s, timeout = 500ms }""");
        await Fleet.WaitForStateAsync("switch-1", "down");
        await NavigateAsync("./");
        await WaitForTextAsync("#stat-checks", "1 down");
        await WaitForExpressionAsync("/^switch-1 is down$/.test(document.querySelector('#headline').textContent)");
        AssertNoBrowserErrors();
    }
}
