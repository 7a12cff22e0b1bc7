using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class LiveCgroupTableTests : IDisposable
{
    private static readonly string ContainerId = new('a', 64);

    private readonly KernelTree _tree = new KernelTree()
        .WithFile("proc/uptime", "1000.00 1.00\n")
        .WithFile("sys/fs/cgroup/cgroup.controllers", "cpu\n");
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000));

    public void Dispose() => _tree.Dispose();

    [Fact]
    public void User_service_is_not_confused_with_a_system_service_of_the_same_name()
    {
        AddCgroup("system.slice/dbus.service", "usage_usec 7\n");
        AddCgroup("system.slice/docker.service", "usage_usec 5\n");
        AddCgroup("user.slice/user-1000.slice/user@1000.service", "usage_usec 9\n");
        AddCgroup("user.slice/user-1000.slice/user@1000.service/session.slice/dbus.service", "usage_usec 8\n");
        Assert.Equal(["dbus.service", "docker.service", "user@1000.service"], GetWorkloadNames(units: true));
    }

    [Fact]
    public void Unit_list_allows_a_duplicate_name_from_a_nested_systemd_instance()
    {
        AddCgroup("system.slice/dbus.service", "usage_usec 7\n");
        AddCgroup("nested/payload/system.slice/dbus.service", "usage_usec 8\n");
        Assert.Equal(["dbus.service", "dbus.service"], GetWorkloadNames(units: true));
    }

    [Fact]
    public void Container_list_includes_rootless_containers_and_excludes_services()
    {
        AddCgroup("system.slice/dbus.service", "usage_usec 7\n");
        AddCgroup($"user.slice/user-1000.slice/user@1000.service/user.slice/libpod-{ContainerId}.scope", "usage_usec 8\n");
        Assert.Equal([ContainerId[..12]], GetWorkloadNames(units: false));
    }

    [Fact]
    public async Task Truncated_list_reports_the_full_total_and_keeps_failed_containers()
    {
        var list = await ListAsync(
            [.. Enumerable.Range(0, 1500).Select(n => new ContainerInfo("docker", $"{n:x12}", $"build-{n}", "ci", "exited (0)", "")),
                new("docker", ContainerId, "shop", "shop", "restarting", "")]);
        Assert.Equal((1501, 1000), (list.Total, list.Workloads.Count));
        Assert.Contains(list.Workloads, w => w.Name == "shop");
    }

    [Fact]
    public async Task Container_is_reported_as_ended_only_when_its_cgroup_is_removed()
    {
        AddCgroup($"machine.slice/libpod-{ContainerId}.scope", "usage_usec 8\n");
        var list = await ListAsync(
            [new("podman", ContainerId, "web", "nginx", "running", ""), new("podman", "bb", "db", "pg", "running", "")]);
        Assert.Equal(["db ended", "web running"], list.Workloads.Select(w => $"{w.Name} {w.State}").Order());
    }

    private async Task<WorkloadList> ListAsync(ContainerInfo[] containers)
    {
        var engines = new EnginePoller(_tree.Root, _clock, _ => Task.FromResult(new EngineReport(containers)));
        engines.Refresh(TimeSpan.Zero);
        await engines.PendingPoll;
        return GetWorkloads(engines, units: false);
    }

    private void AddCgroup(string cgroup, string cpuStat) => _tree.WithFile($"sys/fs/cgroup/{cgroup}/cpu.stat", cpuStat);

    private IEnumerable<string> GetWorkloadNames(bool units) =>
        GetWorkloads(new EnginePoller(_tree.Root, _clock, _ => Task.FromResult(EngineReport.Empty)), units).Workloads
            .Select(w => w.Name)
            .Order(StringComparer.Ordinal);

    private WorkloadList GetWorkloads(EnginePoller engines, bool units)
    {
        var jobs = new JobRegistry(null, _clock, _ => { });
        using var systemd = new SystemdWatcher(new SystemdBusClient(_tree.Root, _clock), jobs, _clock);
        return (WorkloadList)new LiveCgroupTable(_tree.Root, new ContainerNameResolver(_tree.Root, engines), systemd, units)
            .CreateSnapshot(_clock);
    }
}
