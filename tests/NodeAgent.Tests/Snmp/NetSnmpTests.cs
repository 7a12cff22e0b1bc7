using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

public sealed class NetSnmpTests : SnmpTestBase, IDisposable
{
    private static readonly string[] Access =
    [
        "rocommunity public 127.0.0.1", "createUser open", "rouser open noauth",
        "createUser signed SHA secret-auth", "rouser signed auth",
        .. Enum.GetValues<SnmpAuthProtocol>().SelectMany(protocol => new[]
        {
            $"createUser {protocol} {NetSnmp.GetProtocolName(protocol)} secret-auth AES secret-priv", $"rouser {protocol} priv",
        }),
    ];

    private readonly NetSnmp _server = new();

    public void Dispose() => _server.Dispose();

    [FactRequires("snmpd snmpwalk")]
    public async Task Every_version_and_algorithm_matches_snmpwalk()
    {
        await _server.StartSnmpdAsync(
        [
            .. Access, "sysName switch-1", .. OverridePort(uptime: 100, inOctets: 4_000_000_000),
            "override .1.3.6.1.2.1.43.11.1.1.6.1.1 octet_str \"Black Toner\"",
            "override .1.3.6.1.2.1.43.11.1.1.8.1.1 integer 8000",
            "override .1.3.6.1.2.1.43.11.1.1.9.1.1 integer 2000",
        ]);
        SnmpTarget[] targets =
        [
            _server.Target, _server.Target with { Version = SnmpVersion.V1 },
            GetUser() with { User = "open", AuthPassword = "", PrivacyPassword = "" },
            GetUser() with { User = "signed", PrivacyPassword = "" },
            .. Enum.GetValues<SnmpAuthProtocol>().Select(GetUser),
        ];
        foreach (var target in targets)
        {
            // sysORTable and the printer's supplies do not change between walks.
            await _server.AssertWalkMatchesSnmpwalkAsync(target, "1.3.6.1.2.1.1.9", "1.3.6.1.2.1.43");
            UseTarget(target);
            var result = await PollAsync();
            Assert.Equal("switch-1", result.Name);
            Assert.StartsWith("Linux", result.Description, StringComparison.Ordinal);
            Assert.Equal(4_000_000_000, GetReceived(result, "uplink"));
            Assert.Equal(2500, GetValue(result, "hw.printer.supply.level{device=Black Toner}"));
            Assert.InRange(GetValue(result, "system.memory.utilization{state=used}"), 1, 10_000);
        }
    }

    [FactRequires("snmpd")]
    public async Task Reserved_space_is_not_free_if_the_server_lists_the_disk()
    {
        await _server.StartSnmpdAsync([.. Access, "disk /"]);
        UseTarget(_server.Target);

        var result = await PollAsync();

        var root = new DriveInfo("/");
        var used = root.TotalSize - root.TotalFreeSpace;
        var utilization = GetValue(result, "system.filesystem.utilization{device=/,mountpoint=/,type=disk}");
        Assert.InRange(utilization - (10_000.0 * used / (used + root.AvailableFreeSpace)), -50, 50);
        Assert.InRange(GetValue(result, "system.filesystem.usage{device=/,mountpoint=/,state=reserved,type=disk}"), 0, root.TotalSize);
    }

    [FactRequires("snmpd")]
    public async Task Wrong_credentials_are_explained()
    {
        await _server.StartSnmpdAsync(Access);
        (SnmpTarget, SnmpFailure, string)[] cases =
        [
            (GetUser() with { User = "unknown" }, SnmpFailure.Authentication, "does not recognize the SNMPv3 user"),
            (GetUser() with { AuthPassword = "secret-wrong" }, SnmpFailure.Authentication, "authentication password or protocol"),
            (GetUser() with { AuthProtocol = SnmpAuthProtocol.Sha256 }, SnmpFailure.Authentication, "authentication password or protocol"),
            (GetUser() with { PrivacyPassword = "" }, SnmpFailure.Authentication, "required security level"),
            (GetUser() with { User = "signed" }, SnmpFailure.Authentication, "does not support this security level"),
            (GetUser() with { PrivacyPassword = "secret-wrong", Timeout = ShortTimeout }, SnmpFailure.Timeout, "privacy password"),
            (_server.Target with { Community = "secret-wrong", Timeout = ShortTimeout }, SnmpFailure.Timeout, "wrong community"),
        ];
        foreach (var (target, failure, reason) in cases)
        {
            UseTarget(target);
            await AssertPollFailsAsync(failure, reason);
        }
    }

    [FactRequires("snmpd")]
    public async Task Restricted_view_is_reported()
    {
        await _server.StartSnmpdAsync("rocommunity public 127.0.0.1 .1.3.6.1.2.1.1");
        UseTarget(_server.Target);
        Assert.Contains("check that its SNMP view includes", Assert.Single((await PollAsync()).Warnings), StringComparison.Ordinal);
    }

    [FactRequires("snmpd")]
    public async Task Version_3_poller_follows_a_wrap_a_reboot_and_a_replaced_engine()
    {
        await _server.StartSnmpdAsync([.. Access, "engineID first", .. OverridePort(uptime: 100_000, inOctets: uint.MaxValue - 99)]);
        UseTarget(GetUser());
        await PollAsync();

        // Advancing the local clock puts the next request outside the 150-second time window.
        await _server.StartSnmpdAsync([.. Access, "engineID first", .. OverridePort(uptime: 160_000, inOctets: 500)]);
        Assert.Equal((1L << 32) + 500, GetReceived(await PollAsync(seconds: 600), "uplink"));

        _server.Stop();
        await AssertPollFailsAsync(SnmpFailure.Unreachable, "refused the request");

        await _server.StartSnmpdAsync([.. Access, "engineID second", .. OverridePort(uptime: 1000, inOctets: 20)]);
        var result = await PollAsync();
        Assert.Equal((1L << 32) + 520, GetReceived(result, "uplink"));
        Assert.Equal(TimeSpan.FromSeconds(10), result.Uptime);
    }

    [FactRequires("snmpsimd snmpwalk")]
    public async Task Simulated_switch_matches_snmpwalk()
    {
        await _server.StartSimulatorAsync("""
            1.3.6.1.2.1.1.1.0|4x|5377697463680d0a4f53
            1.3.6.1.2.1.1.2.0|6|1.3.6.1.4.1.32473.1
            1.3.6.1.2.1.1.3.0|67|4000000000
            1.3.6.1.2.1.2.2.1.5.10101|66|4294967295
            1.3.6.1.2.1.2.2.1.8.10101|2|1
            1.3.6.1.2.1.2.2.1.13.10101|65|1
            1.3.6.1.2.1.2.2.1.14.10101|65|2
            1.3.6.1.2.1.2.2.1.19.10101|65|3
            1.3.6.1.2.1.2.2.1.20.10101|65|4
            1.3.6.1.2.1.31.1.1.1.1.10101|4|Te1
            1.3.6.1.2.1.31.1.1.1.6.10101|70|50000000000
            1.3.6.1.2.1.31.1.1.1.10.10101|70|60000000000
            1.3.6.1.2.1.31.1.1.1.15.10101|66|10000
            """);
        await _server.AssertWalkMatchesSnmpwalkAsync(_server.Target, "1.3.6.1.2.1");
        UseTarget(_server.Target);
        var result = await PollAsync();
        Assert.Equal("Switch OS", result.Description);
        Assert.Equal(
            [
                "system.uptime 4000000000",
                "system.network.io{device=Te1,direction=receive} 50000000000",
                "system.network.io{device=Te1,direction=transmit} 60000000000",
                "system.network.errors{device=Te1,direction=receive} 2",
                "system.network.errors{device=Te1,direction=transmit} 4",
                "system.network.dropped{device=Te1,direction=receive} 1",
                "system.network.dropped{device=Te1,direction=transmit} 3",
                "hw.network.up{device=Te1} 1",
                "hw.network.bandwidth.limit{device=Te1} 1250000000",
            ],
            result.Series.Select(series => $"{series.Descriptor} {series.Value}"));
    }

    private static string[] OverridePort(long uptime, long inOctets) =>
    [
        $"override .1.3.6.1.2.1.1.3.0 uinteger {uptime}",
        "override .1.3.6.1.2.1.2.2.1.2.999999 octet_str uplink",
        $"override .1.3.6.1.2.1.2.2.1.10.999999 counter {inOctets}",
    ];

    private SnmpTarget GetUser(SnmpAuthProtocol protocol = SnmpAuthProtocol.Sha1) => _server.Target with
    {
        Version = SnmpVersion.V3,
        User = protocol.ToString(),
        AuthProtocol = protocol,
        AuthPassword = "secret-auth",
        PrivacyPassword = "secret-priv",
    };
}
