using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ContainerStatusTests : IDisposable
{
    private const string UnhealthySeries = "container.unhealthy{container=shop}";

    private readonly ContainerHost _host = new();
    private readonly FakeDocker _docker;

    public ContainerStatusTests() => _docker = new FakeDocker(_host.Files.Root, _host.Clock);

    public void Dispose()
    {
        _docker.Dispose();
        _host.Dispose();
    }

    [Fact]
    public void Crash_loop_is_counted_even_when_the_cgroup_is_never_observed()
    {
        StartContainer("db");
        _host.CollectFor(5);
        var shop = _docker.Run("shop");
        for (var i = 0; i < 5; i++)
        {
            _docker.Exit(shop, 1, restart: true);
            _host.CollectFor(1 << i);
            _docker.Start(shop);
        }

        _host.CollectFor(30);
        Assert.Equal((5, 0), (_host.GetRestartCount("shop"), _host.GetRestartCount("db")));
    }

    [Fact]
    public void Restart_is_counted_once_even_when_engine_events_are_lost()
    {
        var shop = StartContainer("shop");
        _host.CollectFor(5);
        _docker.Exit(shop, 1, restart: true);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(2);
        _docker.Start(shop);
        _host.AddCgroup(GetCgroupPath(shop));
        for (var i = 0; i < 300; i++)
        {
            _docker.RecordEvent(shop, "exec_die", 1);
        }

        _host.CollectFor(70);
        Assert.Equal(1, _host.GetRestartCount("shop"));
    }

    [Fact]
    public void Restarts_before_the_agent_started_are_not_counted()
    {
        StartContainer("shop").RestartCount = 7;
        _host.CollectFor(70);
        Assert.Equal(0, _host.Values["container.restarts{container=shop}"]);
    }

    [Theory]
    [InlineData("shop", "shop", "shop")]
    [InlineData("shop.1.aaaaaaaaaaaaaaaaaaaaaaaaa", "shop.1.bbbbbbbbbbbbbbbbbbbbbbbbb", "shop.1")]
    public void Replacing_a_failed_container_counts_as_a_restart(string first, string second, string name)
    {
        var old = StartContainer(first);
        _host.CollectFor(5);
        _docker.Exit(old, 1);
        RemoveContainer(old);
        _host.CollectFor(40);
        StartContainer(second);
        _host.CollectFor(40);
        Assert.Equal(1, _host.GetRestartCount(name));
        Assert.Equal([name], _host.Containers);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(137)]
    public void Deployments_and_manual_restarts_are_not_counted_for_any_exit_code(int exitCode)
    {
        var old = StartContainer("shop");
        _host.CollectFor(5);
        _docker.Stop(old, exitCode);
        RemoveContainer(old);
        var current = StartContainer("shop");
        _host.CollectFor(70);

        _docker.Stop(current, exitCode);
        _host.RemoveCgroup(GetCgroupPath(current));
        _host.CollectFor(2);
        _docker.Start(current);
        _host.AddCgroup(GetCgroupPath(current));
        _host.CollectFor(70);
        Assert.Equal(0, _host.Values["container.restarts{container=shop}"]);
    }

    [Theory]
    [InlineData(0, 60)]
    [InlineData(1, 600)]
    public void Short_lived_job_containers_are_not_reported(int exitCode, int interval)
    {
        StartContainer("db");
        for (var i = 0; i < 2; i++)
        {
            _host.CollectFor(interval);
            var job = _docker.Run("job");
            _docker.Exit(job, exitCode);
            _docker.Remove(job);
        }

        _host.CollectFor(70);
        Assert.Equal(["db"], _host.Containers);
    }

    [Fact]
    public void Reports_health_and_clears_it_when_the_container_stops()
    {
        var shop = StartContainer("shop", "healthy");
        _host.CollectFor(5);
        Assert.Equal(0, _host.Values[UnhealthySeries]);

        shop.Health = "unhealthy";
        _host.CollectFor(30);
        Assert.Equal(1, _host.Values[UnhealthySeries]);

        _docker.Stop(shop, 0);
        RemoveContainer(shop);
        _host.CollectFor(35);
        Assert.Equal(0, _host.Values[UnhealthySeries]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Dead_container_is_unhealthy_until_it_is_removed(bool wasMeasured)
    {
        StartContainer("db");
        var shop = wasMeasured ? StartContainer("shop") : _docker.Run("shop");
        _host.CollectFor(5);
        _docker.Exit(shop, 137);
        shop.State = "dead";
        if (wasMeasured)
        {
            _host.RemoveCgroup(GetCgroupPath(shop));
        }

        _host.CollectFor(70);
        Assert.Equal(1, _host.Values[UnhealthySeries]);

        _docker.Remove(shop);
        _host.CollectFor(70);
        Assert.Equal(0, _host.Values[UnhealthySeries]);
    }

    [Fact]
    public void Unhealthy_container_is_reported_in_addition_to_the_50_busiest()
    {
        for (var i = 0; i < 50; i++)
        {
            StartContainer($"app-{i}");
        }

        _host.CollectFor(2);
        StartContainer("shop", "unhealthy");
        _host.CollectFor(100);
        Assert.Equal((51, 1), (_host.Containers.Count(), _host.Values[UnhealthySeries]));
    }

    [Fact]
    public void Unresponsive_engine_is_reported_as_a_fault_and_health_becomes_unknown()
    {
        StartContainer("shop", "unhealthy");
        _host.CollectFor(5);
        _docker.ShouldFailRequests = true;
        _host.CollectFor(90);
        Assert.Equal(MetricValue.Missing, _host.Values[UnhealthySeries]);
        Assert.Contains($"container engine {_host.Files.Root}/run/docker.sock", Assert.Single(_host.Collector.Errors).Text);

        _docker.ShouldFailRequests = false;
        _host.CollectFor(160);
        Assert.Empty(_host.Collector.Errors);
    }

    [Fact]
    public void Idle_engine_receives_three_requests_every_30_seconds()
    {
        StartContainer("shop");
        _host.Clock.Advance(TimeSpan.FromHours(2));
        _host.CollectFor(5);
        _docker.Requests.Clear();
        _host.CollectFor(30);
        Assert.Equal(["/_ping", "/v1.47/containers/json", "/v1.47/events"], _docker.Requests);
    }

    [Fact]
    public void Polling_does_not_trigger_socket_activation_of_a_stopped_Docker_daemon()
    {
        _host.Files.WithFile("usr/lib/systemd/system/docker.socket", "");
        _host.AddCgroup($"machine.slice/libpod-{new string('a', 64)}.scope");
        _host.CollectFor(40);
        Assert.Empty(_docker.Requests);

        _host.Files.WithFile("run/docker.pid", "7");
        _host.CollectFor(40);
        Assert.NotEmpty(_docker.Requests);
    }

    [Fact]
    public void Kubernetes_restarts_are_counted_from_kubelet_log_links()
    {
        var directory = Directory.CreateDirectory($"{_host.Files.Root}/var/log/containers").FullName;
        CreateLogLink(4);
        _host.CollectFor(5);
        CreateLogLink(5);
        CreateLogLink(6);
        _host.CollectFor(35);
        Assert.Equal(2, _host.GetRestartCount("shop/web", "shop"));

        void CreateLogLink(int restartCount) =>
            File.CreateSymbolicLink(
                $"{directory}/web-x8z2k_shop_web-{restartCount:x64}.log", $"/var/log/pods/shop_web-x8z2k_1/web/{restartCount}.log");
    }

    [Fact]
    public void OOM_kill_of_a_new_pod_container_is_attributed_only_to_that_container()
    {
        const string OomKills = "container.oom_kills{container=shop/web,namespace=shop}";
        Directory.CreateDirectory($"{_host.Files.Root}/var/log/containers");
        _host.Files.WithFile("proc/vmstat", "nr_free_pages 1\noom_kill 0\n");
        _host.CollectFor(5);
        var webPod = "kubepods/pod11111111-1111-1111-1111-111111111111";
        var web = StartPodContainer(webPod, "web-x8z2k_shop_web", 1);
        var sidecar = StartPodContainer(webPod, "web-x8z2k_shop_sidecar", 2);
        var job = StartPodContainer("kubepods/pod22222222-2222-2222-2222-222222222222", "backup-x8z2k_shop_backup", 3);
        _host.CollectFor(6);

        _host.Files.WithFile("proc/vmstat", "nr_free_pages 1\noom_kill 3\n")
            .WithFile($"sys/fs/cgroup/{webPod}/memory.events", "oom 1\noom_kill 3\n");
        _host.RemoveCgroup(job);
        _host.RemoveCgroup(web);
        _host.CollectFor(2);
        Assert.Equal(0, _host.Values[OomKills]);
        _host.RemoveCgroup(sidecar);
        _host.CollectFor(5);

        var values = _host.Values.Where(value => value.Key.StartsWith("container.oom_kills", StringComparison.Ordinal));
        Assert.Equal(KeyValuePair.Create(OomKills, 1L), Assert.Single(values));
    }

    [Theory]
    [InlineData("kubepods/burstable/pod11111111-1111-1111-1111-111111111111")]
    [InlineData("kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod11111111_1111_1111_1111_111111111111.slice")]
    [InlineData("kubepods/pod11111111111111111111111111111111")]
    public void OOM_kill_is_not_attributed_to_an_init_container_or_another_pod(string webPod)
    {
        const string JobPod = "kubepods/pod22222222-2222-2222-2222-222222222222";
        var job = StartPodContainer(JobPod, "backup-x8z2k_shop_backup", 1);
        _host.Files.WithFile("proc/vmstat", "nr_free_pages 1\noom_kill 0\n")
            .WithFile($"sys/fs/cgroup/{JobPod}/memory.events", "oom 0\noom_kill 0\n");
        _host.CollectFor(11);
        var init = StartPodContainer(webPod, "web-x8z2k_shop_init", 2);
        _host.CollectFor(1);
        _host.RemoveCgroup(init);
        var web = StartPodContainer(webPod, "web-x8z2k_shop_web", 3);
        _host.CollectFor(1);

        _host.Files.WithFile("proc/vmstat", "nr_free_pages 1\noom_kill 1\n")
            .WithFile($"sys/fs/cgroup/{webPod}/memory.events", "oom 1\noom_kill 1\n");
        _host.RemoveCgroup(job);
        _host.RemoveCgroup(web);
        _host.CollectFor(4);

        var kills = _host.Values.Where(value => value.Key.StartsWith("container.oom_kills", StringComparison.Ordinal) && value.Value > 0);
        Assert.Equal(KeyValuePair.Create("container.oom_kills{container=shop/web,namespace=shop}", 1L), Assert.Single(kills));
    }

    private static string GetCgroupPath(DockerContainer container) => $"system.slice/docker-{container.Id}.scope";

    private string StartPodContainer(string podCgroup, string logName, int id)
    {
        var directory = Directory.CreateDirectory($"{_host.Files.Root}/var/log/containers").FullName;
        var uid = podCgroup.Split("pod")[^1].Split('.')[0].Replace('_', '-');
        var parts = logName.Split('_');
        _host.AddCgroup($"{podCgroup}/{id:x64}");
        File.CreateSymbolicLink($"{directory}/{logName}-{id:x64}.log", $"/var/log/pods/{parts[1]}_{parts[0]}_{uid}/{parts[2]}/0.log");

        // File timestamps are too coarse for changes in quick succession.
        Directory.SetLastWriteTimeUtc(directory, DateTime.UnixEpoch.AddDays(id));
        return $"{podCgroup}/{id:x64}";
    }

    private DockerContainer StartContainer(string name, string health = "")
    {
        var container = _docker.Run(name, health);
        _host.AddCgroup(GetCgroupPath(container));
        return container;
    }

    private void RemoveContainer(DockerContainer container)
    {
        _host.RemoveCgroup(GetCgroupPath(container));
        _docker.Remove(container);
    }
}
