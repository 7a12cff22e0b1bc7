using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;

namespace ClusterMonitor.Seed.Tests.Certificates;

[LinuxOnly]
public sealed class CloneDetectionTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("clone-").FullName;

    public CloneDetectionTests() => Join("web-1", "id-1", "mac-1");

    private DataFolder Data => new(Path.Combine(_root, "data"));

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("web-1", "id-1", "mac-2", true, "web-1")]
    [InlineData("web-1", "", "mac-1", false, "web-1")]
    [InlineData("web-1", "uninitialized", "", false, "web-1")]
    [InlineData("web-1", "id-2", "mac-1", false, "web-1")]
    [InlineData("web-2", "id-1", "mac-1", false, "web-1")]
    [InlineData("web-2", "id-1", "mac-1", true, "web-1")]
    [InlineData("web-2", "id-1", "mac-0 mac-1", false, "web-1")]
    [InlineData("web-2", "id-1", "", true, "web-2")]
    [InlineData("web-2", "id-1", "mac-2", true, "web-2")]
    [InlineData("web-2", "id-2", "mac-1", true, "web-2")]
    [InlineData("web-2", "id-1", "mac-2", false, null)]
    [InlineData("web-2", "id-2", "mac-1", false, null)]
    [InlineData("web-1", "id-2", "mac-2", true, null)]
    [InlineData("web-1", "id-2", "", true, null)]
    public void A_clone_becomes_a_new_node_or_fails_to_start(string hostName, string machineId, string mac, bool hasToken, string? expected)
    {
        SetMachine(machineId, mac);
        if (expected is null)
        {
            var error = Assert.Throws<UserError>(() => ReadOptions(hostName, hasToken));
            Assert.Contains("clone of web-1", error.Message);
            Assert.Equal(hasToken ? ExitCodes.Failure : ExitCodes.Usage, error.ExitCode);
        }
        else
        {
            Assert.Equal(expected, ReadOptions(hostName, hasToken).Name);
        }
    }

    [Theory]
    [InlineData("web-2", true, "web-2")]
    [InlineData("web-2", false, null)]
    [InlineData("web-1", true, null)]
    public void A_renamed_fleet_host_reports_its_host_name_as_a_label(string hostName, bool hasToken, string? expected)
    {
        SetMachine("id-1", "mac-1");
        Assert.Equal(expected, ReadOptions(hostName, hasToken).Labels.GetValueOrDefault("hostname"));
    }

    [Fact]
    public void A_vm_with_a_new_mac_address_and_uuid_is_a_clone()
    {
        SetMachine("id-1", "mac-2");
        WriteFile("run/clustermonitor-product-uuid", "uuid-2");
        Assert.Contains("clone of web-1", Assert.Throws<UserError>(() => ReadOptions("web-1")).Message);
    }

    [Fact]
    public void An_lxc_container_is_identified_by_its_configured_mac_address()
    {
        WriteFile("etc/machine-id", "id-1");
        WriteFile("run/systemd/container", "lxc");
        WriteFile("run/clustermonitor-product-uuid", "uuid-2");
        WriteFile("sys/class/net/eth0/addr_assign_type", "3");
        WriteFile("sys/class/net/eth0/address", "mac-1");
        var renamedAndMigrated = ReadOptions("web-2", hasToken: true);
        Assert.Equal("web-1", renamedAndMigrated.Name);
        Assert.Null(renamedAndMigrated.FindAmbiguousChange());

        WriteFile("sys/class/net/eth0/address", "mac-2");
        Assert.Contains("clone of web-1", Assert.Throws<UserError>(() => ReadOptions("web-2")).Message);
    }

    [Theory]
    [InlineData("web-2", "id-1", "mac-1", "uuid-1", null)] // Renamed host
    [InlineData("web-1", "id-1", "mac-1 mac-2", "uuid-1", null)] // Added NIC
    [InlineData("0123456789ab", "id-1", "", "", null)] // Recreated Docker container
    [InlineData("agent-7d4b9-x2x4z", "", "", "", null)] // Recreated pod
    [InlineData("web-1", "id-1", "mac-2", "uuid-1", "MAC address")] // Replaced NIC
    [InlineData("web-1", "id-1", "mac-2", "", "MAC address")]
    [InlineData("web-1", "id-1", "mac-1", "uuid-2", "SMBIOS UUID")]
    [InlineData("web-1", "id-2", "mac-1", "uuid-1", "machine ID")]
    [InlineData("web-2", "id-1", "", "", "host name")]
    public void A_single_change_keeps_the_node_and_is_reported_if_ambiguous(
        string hostName, string machineId, string mac, string uuid, string? expected)
    {
        SetMachine(machineId, mac);
        WriteFile("run/clustermonitor-product-uuid", uuid);
        var options = ReadOptions(hostName);
        Assert.Equal("web-1", options.Name);
        Assert.Equal(expected, options.FindAmbiguousChange());
    }

    [Theory]
    [InlineData("web-1", "etc/hostname", null)]
    [InlineData("web-2", null, null)] // Joined with --name
    [InlineData("web-2", "etc/hostname", "host name")]
    [InlineData("web-1", "etc/machine-id", "machine ID")]
    public void Without_a_fingerprint_changes_after_the_join_are_reported(string hostName, string? modifiedFile, string? expected)
    {
        SetMachine("id-1", "mac-1");
        WriteFile("etc/hostname", hostName + ".example.org");
        Join("web-1", "id-1", "mac-1");
        File.Delete(Path.Combine(Data.GetAgentDirectory("web-1"), HostFingerprint.FileName));
        if (modifiedFile is not null)
        {
            var path = Path.Combine(_root, modifiedFile);
            File.SetLastWriteTimeUtc(path, File.GetLastWriteTimeUtc(path).AddDays(1));
        }

        Assert.Equal(expected, ReadOptions(hostName).FindAmbiguousChange());
    }

    [Fact]
    public void A_possible_clone_is_a_collector_error_until_the_marker_is_deleted()
    {
        CloneWarningCollector.WriteMarker(_root, "the MAC address changed");
        using var collectors = new CollectorSet([new CloneWarningCollector(_root, isEnabled: true)], TimeProvider.System, _ => { });
        collectors.Collect();
        collectors.Collect();
        Assert.Contains("possible clone: the MAC address changed", Assert.Single(collectors.Failures).Text);

        File.Delete(Path.Combine(_root, CloneWarningCollector.FileName));
        collectors.Collect();
        Assert.Empty(collectors.Failures);
    }

    [Fact]
    public void The_marker_is_ignored_if_clone_detection_is_off()
    {
        CloneWarningCollector.WriteMarker(_root, "the MAC address changed");
        using var collectors = new CollectorSet([new CloneWarningCollector(_root, isEnabled: false)], TimeProvider.System, _ => { });
        collectors.Collect();
        collectors.Collect();
        Assert.Empty(collectors.Failures);
    }

    [Theory]
    [InlineData("localhost.localdomain", false)]
    [InlineData("# Managed by Ansible\n\nhost-7", false)]
    [InlineData("host-7", true)]
    public void An_upgraded_node_with_a_custom_name_is_not_a_possible_clone(string staticName, bool isRecreatedContainer)
    {
        SetMachine("id-1", "mac-1");
        WriteFile("etc/hostname", staticName);
        Join("web-1", "id-1", "mac-1");
        File.Delete(Path.Combine(Data.GetAgentDirectory("web-1"), HostFingerprint.FileName));
        if (isRecreatedContainer)
        {
            var path = Path.Combine(_root, "etc/hostname");
            WriteFile("proc/self/mountinfo", $"36 25 254:0 /var/lib/docker/containers/1/hostname {path} rw - ext4 /dev/vda1 rw");
            File.SetLastWriteTimeUtc(path, File.GetLastWriteTimeUtc(path).AddDays(1));
        }

        Assert.Null(ReadOptions("host-7").FindAmbiguousChange());
    }

    [Fact]
    public void A_fingerprint_without_a_uuid_can_be_read()
    {
        WriteFile(HostFingerprint.FileName, "web-1,id-1,mac-1");
        Assert.Equal(new HostFingerprint("web-1", "id-1", "mac-1"), HostFingerprint.Read(_root));
    }

    [Fact]
    public void A_transient_machine_id_is_ignored_unless_the_hardware_changed()
    {
        WriteFile("proc/self/mountinfo", $"31 26 0:25 /machine-id {_root}/etc/machine-id ro shared:5 - tmpfs tmpfs rw,mode=755");
        SetMachine("id-2", "");
        Assert.Equal("web-1", ReadOptions("web-1").Name);

        SetMachine("id-2", "mac-2");
        Assert.Throws<UserError>(() => ReadOptions("web-1"));
    }

    [Fact]
    public void Only_permanent_mac_addresses_are_used()
    {
        SetMachine("id-1", "random bonded mac-1");
        WriteFile("sys/class/net/eth0/addr_assign_type", "1");
        WriteFile("sys/class/net/eth1/addr_assign_type", "3");
        WriteFile("sys/class/net/eth1/bonding_slave/perm_hwaddr", "mac-2");
        Assert.Equal("mac-1 mac-2", HostFingerprint.Detect("web-1", _root).MacAddresses);
    }

    [Fact]
    public void Unknown_values_do_not_replace_saved_values()
    {
        var saved = new HostFingerprint("web-1", "id-1", "mac-1", "uuid-1");
        Assert.Equal(saved, HostFingerprint.Detect("web-1", _root).Merge(saved));
    }

    [Fact]
    public void A_clone_can_be_renamed_and_cloned_again()
    {
        Join("web-2", "id-2", "mac-2");
        SavedJoinSettings.WriteClonedFrom(Data, "web-2", "web-1");
        SetMachine("id-2", "mac-2");
        Assert.Equal("web-2", ReadOptions("web-3", hasToken: true).Name);

        SetMachine("id-3", "mac-3");
        var options = ReadOptions("web-3", hasToken: true);
        Assert.Equal("web-3", options.Name);
        Assert.Equal("web-2", options.ClonedFrom);
    }

    [Fact]
    public void A_host_does_not_join_under_a_temporary_name()
    {
        SetMachine("id-2", "mac-2");
        var options = ReadOptions("localhost", hasToken: true);
        Assert.Throws<UserError>(() => options.VerifyHostName("localhost"));
        Assert.Throws<HostNameChangedException>(() => options.VerifyHostName("web-2"));
    }

    private void Join(string name, string machineId, string mac)
    {
        new HostFingerprint(name, machineId, mac, "uuid-1").Write(Directory.CreateDirectory(Data.GetAgentDirectory(name)).FullName);
        new SavedJoinSettings([new HostPort("127.0.0.1", 4053)], ImmutableSortedDictionary<string, string>.Empty).Write(Data, name);
    }

    private void SetMachine(string machineId, string macAddresses)
    {
        WriteFile("etc/machine-id", machineId);
        foreach (var (index, address) in macAddresses.Split(' ', StringSplitOptions.RemoveEmptyEntries).Index())
        {
            Directory.CreateDirectory(Path.Combine(_root, $"sys/class/net/eth{index}/device"));
            WriteFile($"sys/class/net/eth{index}/address", address);
            WriteFile($"sys/class/net/eth{index}/addr_assign_type", "0");
        }
    }

    private void WriteFile(string relativePath, string text)
    {
        var path = Path.Combine(_root, relativePath);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text + "\n");
    }

    private AgentOptions ReadOptions(string hostName, bool hasToken = false)
    {
        var environment = new Dictionary<string, string> { ["MONITOR_DATA"] = Data.Path, ["MONITOR_AGENT_ROOT"] = _root };
        if (hasToken)
        {
            environment["MONITOR_AGENT_TOKEN"] = "env:TOKEN";
        }

        return AgentOptions.FromSettings(SettingsLoader.Load(environment, Hocon.HoconObject.Empty), hostName);
    }
}
