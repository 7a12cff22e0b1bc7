using ClusterMonitor.Seed.Alerting.Checks.Definitions;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class DeviceCheckTests
{
    private const string Device = "shop { snmp = \"192.0.2.1\", community = hunter2 }";

    [Fact]
    public void Uses_version_2c_and_port_161_by_default()
    {
        var check = Read(Device);
        Assert.Equal(("192.0.2.1:161", 30_000, 10_000, 3), (check.Task.Target, check.Task.IntervalMs, check.Task.TimeoutMs, check.Quorum));
        Assert.Equal(new SnmpOptions { Version = "2c", Community = "hunter2" }, check.Task.Snmp);
    }

    [Theory]
    [InlineData("ping = nas.example", "nas.example", "nas")]
    [InlineData("ping = nas.example", "192.0.2.1", null)]
    [InlineData("ping = nas.example, runs-on = nas", "192.0.2.1", "nas")]
    public void Device_hosts_a_check_only_if_it_has_the_address_of_the_target_or_is_named(string check, string address, string? expected)
    {
        var scenario = new ChecksScenario($"shop {{ {check} }}", "a")
            .SetNodeState("nas", AvailabilityDown, host: address, id: DeviceNode.GetId("nas"));

        Assert.Equal(expected, scenario.Shop.HostNode?.Name);
    }

    [Fact]
    public void Sends_only_the_profile_settings_as_text()
    {
        var check = Read("a { snmp = sw, community = hunter2, profile = none, oids.fan = 1.3.6.1.4.1.99.1.0 }");
        Assert.Matches(@"(?s)^profile = .none.*fan = .?1\.3\.6\.1\.4\.1\.99\.1\.0", check.Task.Snmp.Profiles);
        Assert.DoesNotContain("hunter2", check.Task.Snmp.Profiles, StringComparison.Ordinal);
        Assert.Contains("hw.temperature", SnmpMibs.GetExcludedPrefixes(check));
    }

    [Fact]
    public void Metrics_of_removed_oids_and_profiles_may_be_absent()
    {
        const string Device = "shop { snmp = sw, community = public }\n";
        const string Inlet = "shop.oids.inlet { metric = hw.temperature, oid = 1.3.6.1.4.1.99.1.0 }\n";
        const string Profile = "shop.profiles.acme { sys-object-id = 1.3.6.1.4.1.99, "
            + "oids.ram { metric = system.memory.usage, used-oid = 1.3.6.1.4.1.99.2.0, free-oid = 1.3.6.1.4.1.99.3.0 } }";
        var scenario = new ChecksScenario(Device + Inlet + Profile, "a");

        Assert.Empty(GetExcludedPrefixes(Device + Inlet + Profile));
        Assert.Equal(["system.memory."], GetExcludedPrefixes(Device + Inlet));
        Assert.Equal(["system.memory.", "hw.temperature"], GetExcludedPrefixes(Device));
        Assert.Equal(["system.memory."], GetExcludedPrefixes(Device + Inlet));

        IEnumerable<string> GetExcludedPrefixes(string checks) => scenario.LoadChecks(checks).Shop.ToStatusChange(0).ExcludedMetricPrefixes;
    }

    [Fact]
    public void A_user_selects_version_3() => Assert.Equal(
        new SnmpOptions
        {
            Version = "3",
            User = "monitor",
            AuthProtocol = "sha256",
            AuthPassword = "password-1",
            PrivacyProtocol = "aes128",
            PrivacyPassword = "password-2",
        },
        Read("a { snmp = sw, user = monitor, auth-protocol = sha256, auth-password = password-1, privacy-password = password-2 }")
            .Task.Snmp);

    [Theory]
    [InlineData("v3", "SHA", "AES", "sha1")]
    [InlineData("V3", "SHA-256", "AES-128", "sha256")]
    [InlineData("3", "Md5", "Aes128", "md5")]
    public void Accepts_the_protocol_names_of_Net_SNMP(string version, string auth, string privacy, string expectedAuth)
    {
        var options = Read($"a {{ snmp = sw, snmp-version = {version}, user = u, auth-protocol = {auth}, privacy-protocol = {privacy}, "
            + "auth-password = password-1, privacy-password = password-2 }").Task.Snmp;
        Assert.Equal(("3", expectedAuth, "aes128"), (options.Version, options.AuthProtocol, options.PrivacyProtocol));
    }

    [Theory]
    [InlineData("v1", "1")]
    [InlineData("v2c", "2c")]
    [InlineData("2C", "2c")]
    public void Normalizes_the_version(string version, string expected) =>
        Assert.Equal(expected, Read($"a {{ snmp = sw, community = c, snmp-version = {version} }}").Task.Snmp.Version);

    [Theory]
    [InlineData("user = monitor, privacy-protocol = AES-256", "must be one of aes128")]
    [InlineData("community = hunter2, exclude-mibs = UPS", "UPS-MIB")]
    [InlineData("community = hunter2, profile = cisko", "one of auto, none, cisco-business, cisco,")]
    [InlineData("community = hunter2, oids.fan = sysName", "a.oids.fan must be a numeric OID")]
    [InlineData("", "missing credentials")]
    [InlineData("comunity = hunter2", "unknown key \"a.comunity\"")]
    [InlineData("community = hunter2, snmp-version = 2", "one of 1, 2c, 3")]
    [InlineData("community = hunter2, user = monitor", "a.community is not used by SNMPv3")]
    [InlineData("community = hunter2, auth-password = hunter222", "a.auth-password requires SNMPv3")]
    [InlineData("snmp-version = 3", "missing key \"a.user\"")]
    [InlineData("user = monitor, auth-password = hunter2", "a.auth-password must be 8 to 255 characters")]
    [InlineData("user = monitor, privacy-password = hunter222", "requires \"auth-password\"")]
    [InlineData("user = monitor, auth-protocol = md5", "requires \"auth-password\"")]
    [InlineData("community = hunter2, labels { \" a\" = c }", "must be valid node labels")]
    public void Rejects_invalid_options_without_showing_secrets(string options, string expected)
    {
        var error = Assert.Throws<HoconException>(() => Read($"a {{ snmp = sw\n{options} }}"));
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Assigns_a_check_only_to_agents_that_announce_its_type()
    {
        var scenario = new ChecksScenario("shop = \"https://shop.example/\"");
        foreach (var (name, kind) in new[] { ("http", CheckKind.Http), ("ping", CheckKind.Ping) })
        {
            var identity = new NodeIdentity { Name = name, Incarnation = 1, CheckKinds = { (int)kind } };
            scenario.Engine.Apply(new NodeStatusChanged("id-" + name, identity, new NodeStatus { State = AvailabilityUp }));
        }

        var assignments = scenario.SetNodeState("old", AvailabilityUp, hasSnmp: false).Engine.Assigner.GetAssignments([]);
        Assert.Equal(["id-http", "id-old"], assignments.Where(a => a.Value.Tasks.Count > 0).Select(a => a.Key).Order());
    }

    [Fact]
    public void Assigns_only_agents_that_support_snmp()
    {
        var scenario = new ChecksScenario(Device).SetNodeState("old", AvailabilityUp, hasSnmp: false);
        Assert.Empty(scenario.Engine.Assigner.GetAssignments([])["id-old"].Tasks);
        Assert.Equal("the selected agents do not support SNMP device checks; upgrade them", scenario.Shop.Reason);

        Assert.Equal(["new"], scenario.SetNodeState("new", AvailabilityUp).Locations);
    }

    [Fact]
    public void Does_not_assign_checks_to_devices()
    {
        var scenario = new ChecksScenario("shop = \"192.0.2.1\"", "a");
        scenario.Engine.Apply(new NodeStatusChanged(
            DeviceNode.GetId("switch"), new NodeIdentity { Name = "switch" }, new NodeStatus { State = AvailabilityUp }));
        Assert.Equal(["a"], scenario.Advance().Locations);
    }

    [Fact]
    public void Fails_over_when_the_polling_agent_is_unreachable()
    {
        var scenario = new ChecksScenario(Device, "a", "b", "c").ProbeSuccessfully();
        var first = GetPoller(scenario);
        scenario.SetNodeState(first, AvailabilityUnreachable);
        Assert.NotEqual(first, GetPoller(scenario));
        Assert.Equal(AvailabilityUp, scenario.State);
    }

    [Fact]
    public void Fails_over_and_stays_there_when_only_the_poller_cannot_reach_the_device()
    {
        var scenario = new ChecksScenario(Device, "a", "b", "c").ProbeSuccessfully();
        var first = GetPoller(scenario);
        Assert.Equal(first, GetPoller(scenario.Probe(node => node == first ? "timed out" : null)));

        scenario.Probe(node => node == first ? "timed out" : null);
        var second = Assert.Single(GetPollers(scenario), node => node != first);
        ReportReading(scenario, second);
        Assert.Equal(second, GetPoller(scenario.Advance()));
        Assert.Equal(AvailabilityUp, scenario.State);
        Assert.Equal(second, GetPoller(scenario.ProbeSuccessfully(2).SetNodeState("c", AvailabilityUp)));
    }

    [Fact]
    public void Device_that_responds_to_pings_but_never_completes_a_poll_is_down_until_a_poll_succeeds()
    {
        var scenario = new ChecksScenario(Device, "a", "b", "c").ProbeSuccessfully();
        for (var i = 0; i < 6; i++)
        {
            var pollers = GetPollers(scenario);
            scenario.Probe(node => pollers.Contains(node) ? "responds too slowly" : null);
        }

        Assert.Equal((AvailabilityDown, "responds too slowly (from a, b, c)"), (scenario.State, scenario.Shop.Reason));
        Assert.Equal(AvailabilityUp, scenario.ProbeSuccessfully().State);
    }

    [Fact]
    public void Keeps_the_poller_while_the_device_is_down()
    {
        var scenario = new ChecksScenario(Device, "a", "b", "c").ProbeSuccessfully();
        var first = GetPoller(scenario);
        scenario.Probe(_ => "timed out").Probe(_ => "timed out");
        Assert.Equal((AvailabilityDown, first), (scenario.State, GetPoller(scenario)));
    }

    [Fact]
    public void Fails_over_after_an_outage_only_if_the_poller_fails_again()
    {
        var scenario = new ChecksScenario(Device, "a", "b").ProbeSuccessfully();
        var first = GetPoller(scenario);
        scenario.Probe(_ => "timed out").Probe(_ => "timed out");
        ReportReading(scenario, first == "a" ? "b" : "a");
        Assert.Equal(first, GetPoller(scenario.Advance()));
        Assert.Equal(AvailabilityUp, scenario.State);

        scenario.Probe(node => node == first ? "timed out" : null);
        Assert.NotEqual("id-" + first, scenario.Shop.PollerId);
    }

    [Fact]
    public void Accepts_readings_only_from_the_poller_and_hides_them_from_viewers()
    {
        var scenario = new ChecksScenario(Device, "a", "b", "c", "d");
        var poller = GetPoller(scenario);
        foreach (var other in ((string[])["a", "b", "c", "d"]).Where(name => name != poller))
        {
            ReportReading(scenario, other);
            Assert.Null(scenario.Shop.TakeDeviceStatus().Values);
        }

        ReportReading(scenario, poller);
        Assert.Equal([7], scenario.Shop.TakeDeviceStatus().Values!.Reading.Values);
        var info = scenario.Engine.GetCheckInfo(scenario.Shop, scenario.Now.WallMs, includeHistory: true);
        Assert.All(info.Locations, location => Assert.Equal((null, 0UL), (location.Last.Device, location.Last.Revision)));
        Assert.DoesNotContain("hunter2", info.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Device_whose_polls_stop_times_out_while_the_seed_pauses_repeatedly()
    {
        const long RunningMs = 1_300;
        const long PausedMs = 1_700;
        var scenario = new ChecksScenario(Device, "a").ProbeSuccessfully();

        for (var i = 0; i < scenario.Shop.Check.MaxResultAgeMs / RunningMs; i++)
        {
            scenario.Advance(RunningMs).Advance(PausedMs, hasPaused: true);
            Assert.Equal(AvailabilityUp, scenario.Shop.TakeDeviceStatus().State);
        }

        Assert.Equal(AvailabilityUnknown, scenario.Advance(RunningMs).Shop.TakeDeviceStatus().State);
    }

    [Fact]
    public void Pause_of_the_seed_does_not_time_out_a_device_or_replace_its_poller()
    {
        var scenario = new ChecksScenario(Device, "a", "b", "c").ProbeSuccessfully();
        var poller = GetPoller(scenario);
        var timeoutMs = scenario.Shop.Check.MaxResultAgeMs;

        scenario.Advance(10 * timeoutMs, hasPaused: true).Advance(timeoutMs - 1);

        Assert.Equal((AvailabilityUp, poller), (scenario.Shop.TakeDeviceStatus().State, GetPoller(scenario)));
    }

    private static void ReportReading(ChecksScenario scenario, string node)
    {
        var report = ChecksScenario.CreateReport("id-" + node, scenario.Shop.Check.Task, 1, CheckOutcome.Passed, "", 1, 1);
        report.Results[0].Device = new DeviceReading { Values = { 7 } };
        scenario.Engine.Apply(report, scenario.Now);
    }

    private static Check Read(string text) => Assert.Single(CheckReader.Read(HoconReader.Read(text, "checks.conf")));

    private static string GetPoller(ChecksScenario scenario) => Assert.Single(GetPollers(scenario));

    private static string[] GetPollers(ChecksScenario scenario) =>
        [.. scenario.Engine.Assigner.GetAssignments([])
            .Where(a => a.Value.Tasks.Any(task => task.Poll)).Select(a => a.Key["id-".Length..])];
}
