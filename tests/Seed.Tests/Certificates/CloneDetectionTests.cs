using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;

namespace ClusterMonitor.Seed.Tests.Certificates;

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
        var saved = new HostFingerprint("web-1", "id-1", "mac-1");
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
        new HostFingerprint(name, machineId, mac).Write(Directory.CreateDirectory(Data.GetAgentDirectory(name)).FullName);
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
