using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class RunningCgroupsTests : IDisposable
{
    private static readonly string Id = new('a', 64);

    private readonly KernelTree _tree = new KernelTree()
        .With("proc/uptime", "1000.00 1.00\n")
        .With("sys/fs/cgroup/cgroup.controllers", "cpu\n");
    private readonly TestClock _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000));

    public void Dispose() => _tree.Dispose();

    [Fact]
    public void A_users_service_is_not_taken_for_the_systems_one_of_the_same_name()
    {
        With("system.slice/dbus.service", "usage_usec 7\n");
        With("system.slice/docker.service", "usage_usec 5\n");
        With("user.slice/user-1000.slice/user@1000.service", "usage_usec 9\n");
        With("user.slice/user-1000.slice/user@1000.service/session.slice/dbus.service", "usage_usec 8\n");
        Assert.Equal(["dbus.service", "docker.service", "user@1000.service"], NamesOf(units: true));
    }

    [Fact]
    public void Containers_of_users_are_listed_and_services_are_not()
    {
        With("system.slice/dbus.service", "usage_usec 7\n");
        With($"user.slice/user-1000.slice/user@1000.service/user.slice/libpod-{Id}.scope", "usage_usec 8\n");
        Assert.Equal([Id[..12]], NamesOf(units: false));
    }

    [Fact]
    public async Task A_list_over_the_limit_has_the_true_total_and_keeps_failed_containers()
    {
        var list = await ListAsync(
            [.. Enumerable.Range(0, 1500).Select(n => new ContainerInfo("docker", $"{n:x12}", $"build-{n}", "ci", "exited (0)", "")),
                new("docker", Id, "shop", "shop", "restarting", "")]);
        Assert.Equal((1501, 1000), (list.Total, list.Workloads.Count));
        Assert.Contains(list.Workloads, w => w.Name == "shop");
    }

    [Fact]
    public async Task A_container_has_ended_only_when_its_cgroup_is_gone()
    {
        With($"machine.slice/libpod-{Id}.scope", "usage_usec 8\n");
        var list = await ListAsync([new("podman", Id, "web", "nginx", "running", ""), new("podman", "bb", "db", "pg", "running", "")]);
        Assert.Equal(["db ended", "web running"], list.Workloads.Select(w => $"{w.Name} {w.State}").Order());
    }

    private async Task<WorkloadList> ListAsync(ContainerInfo[] containers)
    {
        var engines = new EnginePoller(_tree.Root, _clock, _ => Task.FromResult(new EngineReport(containers)));
        engines.Refresh(TimeSpan.Zero);
        await engines.Pending;
        return Look(engines, units: false);
    }

    private void With(string cgroup, string cpu) => _tree.With($"sys/fs/cgroup/{cgroup}/cpu.stat", cpu);

    private IEnumerable<string> NamesOf(bool units) =>
        Look(new EnginePoller(_tree.Root, _clock, _ => Task.FromResult(EngineReport.Empty)), units).Workloads
            .Select(w => w.Name)
            .Order(StringComparer.Ordinal);

    private WorkloadList Look(EnginePoller engines, bool units)
    {
        var jobs = new JobRegistry(null, _clock, _ => { });
        using var systemd = new SystemdWatch(new SystemdBus(_tree.Root, _clock), jobs, _clock);
        return (WorkloadList)new RunningCgroups(_tree.Root, new ContainerNames(_tree.Root, engines), systemd, units).Look(_clock);
    }
}
