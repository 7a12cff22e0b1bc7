using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.NodeAgent.Snmp;
using Hocon;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

public sealed class SnmpProfileTests : SnmpTestBase
{
    private const string Vendor = ".1.3.6.1.4.1";

    [Fact]
    public async Task Cisco_reports_the_busiest_cpu_and_the_processor_pool()
    {
        SetObjectId("9.1.516");
        Device.Set($"{Vendor}.9.9.109.1.1.1.1.7.1", 20);
        Device.Set($"{Vendor}.9.9.109.1.1.1.1.7.2", 64);
        Device.Set("25.3.3.1.2.1", 5);
        foreach (var (index, name, used, free) in new[] { (1, "Processor", 300, 700), (2, "I/O", 99, 1) })
        {
            Device.Set($"{Vendor}.9.9.48.1.1.1.2.{index}", name);
            Device.Set($"{Vendor}.9.9.48.1.1.1.5.{index}", used);
            Device.Set($"{Vendor}.9.9.48.1.1.1.6.{index}", free);
        }

        var result = await PollAsync();
        Assert.Equal(6400, GetValue(result, "system.cpu.utilization{state=busy}"));
        Assert.Equal(3000, GetValue(result, "system.memory.utilization{state=used}"));
        Assert.Equal(1000, GetValue(result, "system.memory.limit"));
        Assert.Equal(
            "found: CPU, memory; not found: ports, file systems, temperature, health, battery; sources: profile cisco, HOST-RESOURCES-MIB",
            result.Coverage);
    }

    [Theory]
    [InlineData("Sw1, PS1 Normal, RPS NotExist", 1, 0)]
    [InlineData("Sw1, PS1 Faulty, RPS NotExist", 3, 1)]
    [InlineData("Sw1, PS1", 99, MetricValue.Missing)]
    public async Task Component_name_does_not_change_with_its_state(string description, int state, long expected)
    {
        SetObjectId("9.1.516");
        Device.Set($"{Vendor}.9.9.13.1.5.1.2.1003", description);
        Device.Set($"{Vendor}.9.9.13.1.5.1.3.1003", state);
        Device.Set($"{Vendor}.9.9.13.1.5.1.3.1004", 5);
        var result = await PollAsync();
        Assert.Equal(["Sw1, PS1"], GetDevices(result, "hw.status"));
        Assert.Equal(expected, GetValue(result, "hw.status{device=Sw1, PS1,state=degraded,type=power_supply}"));
    }

    [Fact]
    public async Task Sensors_are_filtered_and_scaled_by_other_columns()
    {
        SetObjectId("9.12.3.1.3.1084");
        foreach (var (index, type) in new[] { (1, 8), (2, 4) })
        {
            Device.Set($"{Vendor}.9.9.91.1.1.1.1.1.{index}", type);
            Device.Set($"{Vendor}.9.9.91.1.1.1.1.2.{index}", 9);
            Device.Set($"{Vendor}.9.9.91.1.1.1.1.3.{index}", 1);
            Device.Set($"{Vendor}.9.9.91.1.1.1.1.4.{index}", 415);
        }

        var temperature = Assert.Single((await PollAsync()).Series, s => s.Descriptor.Name == "hw.temperature");
        Assert.Equal(("sensor 1", 41_500), (temperature.Descriptor.Attribute("sensor"), temperature.Value));
    }

    [Theory]
    [InlineData(1, "degraded")] // No input power
    [InlineData(2, "")] // Empty slot
    [InlineData(3, "")] // Idle PoE port
    public async Task Cisco_unit_that_is_off_is_a_fault_only_if_it_should_be_on(int adminStatus, string expected)
    {
        SetObjectId("9.1.283");
        Device.Set($"{Vendor}.9.9.117.1.1.2.1.1.1016", adminStatus);
        Device.Set($"{Vendor}.9.9.117.1.1.2.1.2.1016", 1);
        Assert.Equal(expected, GetActiveStates(await PollAsync()));
    }

    [Fact]
    public async Task Cisco_power_supply_in_two_mibs_is_one_series()
    {
        SetObjectId("9.1.2567");
        Device.Set("47.1.1.1.1.5.11", 6);
        Device.Set("47.1.1.1.1.7.11", "Power Supply Module 1");
        Device.Set($"{Vendor}.9.9.13.1.5.1.2.11", "Power Supply Module 1");
        Device.Set($"{Vendor}.9.9.13.1.5.1.3.11", 1);
        Device.Set($"{Vendor}.9.9.117.1.1.2.1.2.11", 8);
        Assert.Equal(1, Assert.Single((await PollAsync()).Series, s => s.Descriptor.Name == "hw.status").Value);
    }

    [Fact]
    public async Task Cisco_firewall_reports_its_fullest_system_pool()
    {
        SetObjectId("9.1.2663");
        foreach (var (index, name, used) in new[] { (1, "DP System memory", 60), (2, "Snort System memory", 30), (3, "MEMPOOL_DMA", 99) })
        {
            Device.Set($"{Vendor}.9.9.221.1.1.1.1.3.1.{index}", name);
            Device.Set($"{Vendor}.9.9.221.1.1.1.1.18.1.{index}", used);
            Device.Set($"{Vendor}.9.9.221.1.1.1.1.20.1.{index}", 100 - used);
        }

        Assert.Equal(6000, GetValue(await PollAsync(), "system.memory.utilization{state=used}"));
    }

    [Theory]
    [InlineData("25506.1.1", "2011.10.2.6.1.1.1.1.6.1")]
    [InlineData("14823.1.2.59", "14823.2.3.3.1.2.1.1.7.2.0.0.0.0.1")]
    public async Task Older_Comware_and_Aruba_Instant_report_their_cpu(string objectId, string oid)
    {
        SetObjectId(objectId);
        Device.Set($"{Vendor}.{oid}", 49);
        Assert.Equal(4900, GetValue(await PollAsync(), "system.cpu.utilization{state=busy}"));
    }

    [Theory]
    [InlineData("psu2-state", 0, "")]
    [InlineData("psu2-state", 1, "degraded")]
    [InlineData("fan-state", 1, "degraded")]
    [InlineData("psu2-current", 1, "")]
    public async Task Mikrotik_status_gauge_is_zero_when_healthy(string name, int value, string expected)
    {
        SetObjectId("14988.1");
        Device.Set($"{Vendor}.14988.1.1.3.100.1.2.7402", name);
        Device.Set($"{Vendor}.14988.1.1.3.100.1.3.7402", value);
        Assert.Equal(expected, GetActiveStates(await PollAsync()));
    }

    [Fact]
    public async Task Number_is_read_from_text()
    {
        SetObjectId("4413");
        Device.Set($"{Vendor}.4413.1.1.1.1.4.9.0", "5 Secs ( 31.1%)   60 Secs ( 16.75%)  300 Secs ( 14.3%)");
        Assert.Equal(1675, GetValue(await PollAsync(), "system.cpu.utilization{state=busy}"));
    }

    [Theory]
    [InlineData(2, 2, 1, "")]
    [InlineData(2, 3, 1, "")] // Recharging
    [InlineData(15, 2, 1, "")] // Self-test
    [InlineData(3, 3, 1, "discharging low")]
    [InlineData(2, 2, 2, "degraded")]
    [InlineData(9, 2, 1, "degraded")] // Bypass
    public async Task Apc_states_are_combined(int output, int battery, int replace, string expected)
    {
        SetObjectId("318.1.3.27");
        Device.Set($"{Vendor}.318.1.1.1.4.1.1.0", output);
        Device.Set($"{Vendor}.318.1.1.1.2.1.1.0", battery);
        Device.Set($"{Vendor}.318.1.1.1.2.2.4.0", replace);
        Device.Set($"{Vendor}.318.1.1.1.2.2.3.0", 456_000, SnmpType.TimeTicks);
        var result = await PollAsync();
        Assert.Equal(expected, GetActiveStates(result));
        Assert.Equal(4560, GetValue(result, "hw.battery.time_left{device=ups,type=ups}"));
    }

    [Fact]
    public async Task Profile_adds_missing_values_and_faults_to_the_ups_mib()
    {
        SetObjectId("705.1");
        Device.Set("33.1.2.4.0", 90);
        Device.Set($"{Vendor}.705.1.5.2.0", 80);
        Device.Set($"{Vendor}.705.1.5.1.0", 600);
        Device.Set($"{Vendor}.705.1.5.11.0", 1);
        var result = await PollAsync();
        Assert.Equal(9000, GetValue(result, "hw.battery.charge{device=ups,type=ups}"));
        Assert.Equal(600, GetValue(result, "hw.battery.time_left{device=ups,type=ups}"));
        Assert.Equal("degraded", GetActiveStates(result));
    }

    [Fact]
    public async Task Shared_object_id_requires_the_probe_and_a_lost_profile_is_an_error()
    {
        SetObjectId("8072.3.2.10");
        Assert.EndsWith("no profile for sysObjectID 1.3.6.1.4.1.8072.3.2.10", (await PollAsync()).Coverage, StringComparison.Ordinal);
        Device.Set($"{Vendor}.6574.1.1.0", 2);
        Assert.Equal("failed", GetActiveStates(await PollAsync()));

        var end = new SnmpValue(SnmpType.EndOfMibView, Bytes: []);
        Device.Intercept = (request, response) => request.Variables[0].Oid.IsDescendantOf(SnmpOid.Parse(Vendor[1..]))
            ? response with { Variables = request.Variables.ConvertAll(v => v with { Value = end }) }
            : response;
        await PollAsync();
        var result = await PollAsync();
        Assert.Equal("profile synology", Assert.Single(result.Errors).Source);
        Assert.Equal(MetricValue.Missing, GetValue(result, "hw.status{device=system,state=failed,type=system}"));
    }

    [Fact]
    public async Task Ups_without_a_battery_state_has_a_warning()
    {
        Device.SetPort(1, "eth0");
        Device.Set("1.1.0", "UPS Web/SNMP Agent");
        Assert.Contains("ups-on-battery cannot fire", Assert.Single((await PollAsync()).Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("auto", 7000L)]
    [InlineData("fortigate", 1000L)]
    [InlineData("none")]
    public async Task Custom_profile_takes_precedence_unless_another_is_named(string name, params long[] expected)
    {
        SetObjectId("12356.101.1.644");
        Device.Set($"{Vendor}.12356.101.4.1.3.0", 10);
        Device.Set($"{Vendor}.99.1.0", 70);
        UseOptions($$"""
            profile = {{name}}
            profiles.acme { sys-object-id = "{{Vendor}}.12356" }
            profiles.acme.oids.cpu { metric = system.cpu.utilization, oid = "{{Vendor}}.99.1.0", scale = 0.01 }
            """);
        Assert.Equal(expected, (await PollAsync()).Series.Where(s => s.Descriptor.Attribute("state") == "busy").Select(s => s.Value));
    }

    [Theory]
    [InlineData(SnmpVersion.V1)]
    [InlineData(SnmpVersion.V2c)]
    internal async Task Custom_oids_read_scalars_cells_and_columns(SnmpVersion version)
    {
        Device.Set($"{Vendor}.99.1.0", "45.5 %RH");
        Device.Set($"{Vendor}.99.2.1", 10);
        Device.Set($"{Vendor}.99.2.2", -25);
        Device.Set($"{Vendor}.99.3.0", 7, SnmpType.Counter32);
        UseOptions(
            $$"""
            oids { humidity = "{{Vendor}}.99.1.0", outlets = "{{Vendor}}.99.2", typo = "{{Vendor}}.99.9.0" }
            oids.freezer { metric = hw.temperature, oid = "{{Vendor}}.99.2.2", scale = 0.1 }
            oids.pages { oid = "{{Vendor}}.99.3.0", counter = on }
            """,
            version);
        var result = await PollAsync();
        Assert.Equal(45_500, GetValue(result, "humidity"));
        Assert.Equal(["outlets 1", "outlets 2"], GetDevices(result, "outlets"));
        Assert.Equal(-2500, GetValue(result, "hw.temperature{sensor=freezer}"));
        Assert.Contains(result.Series, s => s is { Descriptor: { Name: "pages", Kind: MetricKind.Counter }, Value: 7 });
        Assert.Equal(["the device has no usable value for these custom OIDs: typo"], result.Warnings);
    }

    [Theory]
    [InlineData("oids.a = \"1\"", "oids.a must be a numeric OID")]
    [InlineData("oids.a = \"1.3.4294967296\"", "oids.a must be a numeric OID")]
    [InlineData("oids.a-b = \"1.3.6\"", "oids.a-b is not a valid metric name")]
    [InlineData("oids.a { oid = \"1.3.6\", scael = 2 }", "did you mean scale")]
    [InlineData("oids.a { oid = \"1.3.6\", scale = 0 }", "a positive number")]
    [InlineData("oids.a { oid = \"1.3.6\", metric = cpu }", "one of system.cpu.utilization")]
    [InlineData("oids.a { used-oid = \"1.3.6\", metric = system.memory.usage }", "set two of")]
    [InlineData("oids.a { oid = \"1.3.6\", metric = hw.status, states.failed = 1 }", "set \"ok\"")]
    [InlineData("profiles.a.oids.b = \"1.3.6\"", "missing key \"sys-object-id\"")]
    public void Invalid_settings_are_rejected(string settings, string expected) =>
        Assert.Contains(expected, Assert.Throws<HoconException>(() => UseOptions(settings)).Message, StringComparison.Ordinal);

    private void UseOptions(string settings, SnmpVersion version = SnmpVersion.V2c) => UseTarget(Device.Target with
    {
        Version = version,
        Profiles = SnmpProfileReader.ReadOptions(new ConfigBlock(HoconReader.Read(settings, "test"), "")),
    });

    private void SetObjectId(string id) =>
        Device.Set("1.2.0", new SnmpValue(SnmpType.ObjectIdentifier, Oid: SnmpOid.Parse($"{Vendor[1..]}.{id}")));
}
