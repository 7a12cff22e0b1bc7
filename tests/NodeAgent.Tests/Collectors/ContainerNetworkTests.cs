using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ContainerNetworkTests : IDisposable
{
    private const string Header = """
        Inter-|   Receive                                                |  Transmit
         face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
            lo:     900       9    0    0    0     0          0         0      900       9    0    0    0     0       0          0

        """;

    private readonly ContainerHost _host = new();

    public ContainerNetworkTests()
    {
        SetTraffic("host", 7_000_000, 7_000_000);
        SetTraffic("shared", 4931, 2_029_143);
        AddProcess(1, "host");
        AddContainer("exporter", 10, "host");
        AddContainer("sidecar", 30, "shared");
        AddContainer("web", 20, "shared");
    }

    private IEnumerable<string> Traffic => _host.Values
        .Where(v => v.Key.StartsWith("container.network.io", StringComparison.Ordinal) && v.Value != MetricValue.Missing)
        .Select(v => $"{v.Key["container.network.io".Length..]} {v.Value}");

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData("", 0)]
    [InlineData("eth0 eth1", 2)]
    [InlineData("eth0 tun0 docker0", 1)]
    [InlineData("enp1s0", 1)]
    public void Traffic_is_summed_over_the_external_interfaces(string names, int count)
    {
        var lines = names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => FormatInterface(name, 100, 30));
        Assert.Equal(new NetworkUsage(100 * count, 30 * count), NetworkUsage.Parse(Encoding.UTF8.GetBytes(Header + string.Concat(lines))));
    }

    [Fact]
    public void Shared_network_is_counted_for_its_oldest_container_and_the_host_network_for_none()
    {
        _host.CollectFor(6);
        Assert.Equal(["{container=web,direction=receive} 4931", "{container=web,direction=transmit} 2029143"], Traffic);

        SetTraffic("shared", 5000, 3_000_000);
        _host.RemoveCgroup("lxc.payload.web");
        _host.CollectFor(40);
        Assert.Equal(["{container=sidecar,direction=receive} 5000", "{container=sidecar,direction=transmit} 3000000"], Traffic);
    }

    [Fact]
    public void Restarted_container_is_measured_in_its_new_network()
    {
        _host.RemoveCgroup("lxc.payload.sidecar");
        _host.CollectFor(6);
        _host.RemoveCgroup("lxc.payload.web");
        _host.CollectFor(2);
        SetTraffic("new", 10, 20);
        AddContainer("web", 40, "new");
        _host.CollectFor(40);
        Assert.Equal(["{container=web,direction=receive} 10", "{container=web,direction=transmit} 20"], Traffic);
    }

    [Fact]
    public async Task List_has_rates_only_for_the_oldest_container_of_a_network()
    {
        var engines = new EnginePoller(_host.Files.Root, _host.Clock, _ => Task.FromResult(EngineReport.Empty));
        using var systemd = new SystemdWatcher(new FakeSystemd(), new JobRegistry(null, _host.Clock, _ => { }), _host.Clock);
        var table = new LiveCgroupTable(_host.Files.Root, new ContainerNameResolver(_host.Files.Root, engines), systemd, listUnits: false);
        table.CreateSnapshot(_host.Clock);
        _host.Clock.Advance(TimeSpan.FromSeconds(2));
        SetTraffic("shared", 4931 + 200, 2_029_143 + 6000);
        var list = (WorkloadList)table.CreateSnapshot(_host.Clock);
        await engines.PendingPoll;

        var measured = Assert.Single(list.Workloads, row => row.HasRxBytesPerS || row.HasTxBytesPerS);
        Assert.Equal((3, "web", 100, 3000), (list.Total, measured.Name, measured.RxBytesPerS, measured.TxBytesPerS));
    }

    private static string FormatInterface(string name, long received, long sent) =>
        $"{name,6}: {received,7} 69 0 0 0 0 0 0 {sent,8} 67 0 0 0 0 0 0\n";

    private void SetTraffic(string network, long received, long sent) =>
        _host.Files.WithFile($"networks/{network}/dev", Header + FormatInterface("eth0", received, sent));

    private void AddContainer(string name, int pid, string network)
    {
        _host.AddCgroup($"lxc.payload.{name}", pid);
        AddProcess(pid, network);
    }

    /// <summary>The process ID is also the start time.</summary>
    private void AddProcess(int pid, string network)
    {
        _host.Files.WithFile($"proc/{pid}/stat", $"{pid} (app) S 1 1 1 0 -1 0 0 0 0 0 1 1 0 0 20 0 1 0 {pid} 1000 10 0 0 0 0 0 0 0 0 0\n");
        Directory.CreateSymbolicLink($"{_host.Files.Root}/proc/{pid}/net", $"{_host.Files.Root}/networks/{network}");
    }
}
