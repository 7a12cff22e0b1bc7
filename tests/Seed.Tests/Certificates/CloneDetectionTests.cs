using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;

namespace ClusterMonitor.Seed.Tests.Certificates;

public sealed class CloneDetectionTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("clone-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("web-1", "id-1", "mac-2", true, "web-1")]
    [InlineData("web-1", "", "mac-1", false, "web-1")]
    [InlineData("web-2", "id-1", "mac-1", false, "web-1")]
    [InlineData("web-2", "id-1", "mac-1", true, "web-2")]
    [InlineData("web-2", "id-2", "mac-1", true, "web-2")]
    [InlineData("web-2", "id-1", "mac-2", false, null)]
    [InlineData("web-2", "id-2", "mac-1", false, null)]
    [InlineData("web-1", "id-2", "mac-1", true, null)]
    public void A_clone_becomes_a_new_node_or_fails_to_start(string hostName, string machineId, string mac, bool hasToken, string? expected)
    {
        var data = new DataFolder(Path.Combine(_root, "data"));
        new HostFingerprint("web-1", "id-1", "mac-1").Write(Directory.CreateDirectory(data.GetAgentDirectory("web-1")).FullName);
        new SavedJoinSettings([new HostPort("127.0.0.1", 4053)], ImmutableSortedDictionary<string, string>.Empty).Write(data, "web-1");
        Directory.CreateDirectory(Path.Combine(_root, "etc"));
        Directory.CreateDirectory(Path.Combine(_root, "sys/class/net/eth0/device"));
        File.WriteAllText(Path.Combine(_root, "etc/machine-id"), machineId);
        File.WriteAllText(Path.Combine(_root, "sys/class/net/eth0/address"), mac);
        var environment = new Dictionary<string, string> { ["MONITOR_DATA"] = data.Path, ["MONITOR_AGENT_ROOT"] = _root };
        if (hasToken)
        {
            environment["MONITOR_AGENT_TOKEN"] = "env:TOKEN";
        }

        var settings = SettingsLoader.Load(environment, Hocon.HoconObject.Empty);
        if (expected is null)
        {
            Assert.Contains("clone of web-1", Assert.Throws<UserError>(() => AgentOptions.FromSettings(settings, hostName)).Message);
        }
        else
        {
            Assert.Equal(expected, AgentOptions.FromSettings(settings, hostName).Name);
        }
    }
}
