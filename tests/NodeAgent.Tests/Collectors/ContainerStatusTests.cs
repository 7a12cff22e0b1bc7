using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class ContainerStatusTests : IDisposable
{
    private const string Unhealthy = "container.unhealthy{container=shop}";

    private readonly ContainerHost _host = new();
    private readonly FakeDocker _docker;

    public ContainerStatusTests() => _docker = new FakeDocker(_host.Files.Root, _host.Clock);

    public void Dispose()
    {
        _docker.Dispose();
        _host.Dispose();
    }

    [Fact]
    public void A_crash_loop_is_counted_although_its_cgroup_is_never_seen()
    {
        Run("db");
        _host.Run(5);
        var shop = _docker.Run("shop");
        for (var i = 0; i < 5; i++)
        {
            _docker.Exit(shop, 1, restart: true);
            _host.Run(1 << i);
            _docker.Start(shop);
        }

        _host.Run(30);
        Assert.Equal((5, 0), (_host.RestartsOf("shop"), _host.RestartsOf("db")));
    }

    [Fact]
    public void A_restart_is_counted_once_and_without_the_engines_events()
    {
        var shop = Run("shop");
        _host.Run(5);
        _docker.Exit(shop, 1, restart: true);
        _host.RemoveCgroup(CgroupOf(shop));
        _host.Run(2);
        _docker.Start(shop);
        _host.AddCgroup(CgroupOf(shop));
        for (var i = 0; i < 300; i++)
        {
            _docker.Log(shop, "exec_die", 1);
        }

        _host.Run(70);
        Assert.Equal(1, _host.RestartsOf("shop"));
    }

    [Fact]
    public void Restarts_before_the_agents_start_are_not_counted()
    {
        Run("shop").RestartCount = 7;
        _host.Run(70);
        Assert.Equal(0, _host.Values["container.restarts{container=shop}"]);
    }

    [Theory]
    [InlineData("shop", "shop", "shop")]
    [InlineData("shop.1.aaaaaaaaaaaaaaaaaaaaaaaaa", "shop.1.bbbbbbbbbbbbbbbbbbbbbbbbb", "shop.1")]
    public void A_failed_container_that_is_replaced_counts_as_a_restart(string first, string second, string name)
    {
        var old = Run(first);
        _host.Run(5);
        _docker.Exit(old, 1);
        Remove(old);
        _host.Run(40);
        Run(second);
        _host.Run(40);
        Assert.Equal(1, _host.RestartsOf(name));
        Assert.Equal([name], _host.Containers);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(137)]
    public void A_deployment_and_a_manual_restart_are_not_counted_whatever_the_exit_code(int code)
    {
        var old = Run("shop");
        _host.Run(5);
        _docker.Stop(old, code);
        Remove(old);
        var current = Run("shop");
        _host.Run(70);

        _docker.Stop(current, code);
        _host.RemoveCgroup(CgroupOf(current));
        _host.Run(2);
        _docker.Start(current);
        _host.AddCgroup(CgroupOf(current));
        _host.Run(70);
        Assert.Equal(0, _host.Values["container.restarts{container=shop}"]);
    }

    [Theory]
    [InlineData(0, 60)]
    [InlineData(1, 600)]
    public void Runs_of_a_job_are_no_restarts(int code, int interval)
    {
        Run("db");
        for (var i = 0; i < 2; i++)
        {
            _host.Run(interval);
            var job = _docker.Run("job");
            _docker.Exit(job, code);
            _docker.Remove(job);
        }

        _host.Run(70);
        Assert.Equal(["db"], _host.Containers);
    }

    [Fact]
    public void Health_is_a_metric_and_a_stopped_container_is_not_unhealthy()
    {
        var shop = Run("shop", "healthy");
        _host.Run(5);
        Assert.Equal(0, _host.Values[Unhealthy]);

        shop.Health = "unhealthy";
        _host.Run(30);
        Assert.Equal(1, _host.Values[Unhealthy]);

        _docker.Stop(shop, 0);
        Remove(shop);
        _host.Run(35);
        Assert.Equal(0, _host.Values[Unhealthy]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_dead_container_is_unhealthy_until_it_is_removed(bool wasMeasured)
    {
        Run("db");
        var shop = wasMeasured ? Run("shop") : _docker.Run("shop");
        _host.Run(5);
        _docker.Exit(shop, 137);
        shop.State = "dead";
        if (wasMeasured)
        {
            _host.RemoveCgroup(CgroupOf(shop));
        }

        _host.Run(70);
        Assert.Equal(1, _host.Values[Unhealthy]);

        _docker.Remove(shop);
        _host.Run(70);
        Assert.Equal(0, _host.Values[Unhealthy]);
    }

    [Fact]
    public void An_unhealthy_container_has_columns_beside_the_busiest_fifty()
    {
        for (var i = 0; i < 50; i++)
        {
            Run($"app-{i}");
        }

        _host.Run(2);
        Run("shop", "unhealthy");
        _host.Run(100);
        Assert.Equal((51, 1), (_host.Containers.Count(), _host.Values[Unhealthy]));
    }

    [Fact]
    public void An_engine_that_stops_answering_is_a_fault_and_health_is_unknown()
    {
        Run("shop", "unhealthy");
        _host.Run(5);
        _docker.IsBroken = true;
        _host.Run(90);
        Assert.Equal(MetricValue.Missing, _host.Values[Unhealthy]);
        Assert.Contains("docker.sock does not answer", Assert.Single(_host.Collector.Faults));

        _docker.IsBroken = false;
        _host.Run(160);
        Assert.Empty(_host.Collector.Faults);
    }

    [Fact]
    public void A_quiet_engine_gets_three_versioned_requests_every_30_seconds()
    {
        Run("shop");
        _host.Clock.Advance(TimeSpan.FromHours(2));
        _host.Run(5);
        _docker.Requests.Clear();
        _host.Run(30);
        Assert.Equal(["/_ping", "/v1.47/containers/json", "/v1.47/events"], _docker.Requests);
    }

    [Fact]
    public void Polling_does_not_start_a_stopped_docker_through_its_socket_unit()
    {
        _host.Files.With("usr/lib/systemd/system/docker.socket", "");
        _host.AddCgroup($"machine.slice/libpod-{new string('a', 64)}.scope");
        _host.Run(40);
        Assert.Empty(_docker.Requests);

        _host.Files.With("run/docker.pid", "7");
        _host.Run(40);
        Assert.NotEmpty(_docker.Requests);
    }

    [Fact]
    public void A_crash_loop_of_kubernetes_is_counted_from_the_kubelets_log_links()
    {
        var folder = Directory.CreateDirectory($"{_host.Files.Root}/var/log/containers").FullName;
        Link(4);
        _host.Run(5);
        Link(5);
        Link(6);
        _host.Run(35);
        Assert.Equal(2, _host.RestartsOf("shop/web"));

        void Link(int count) =>
            File.CreateSymbolicLink($"{folder}/web-x8z2k_shop_web-{count:x64}.log", $"/var/log/pods/shop_web-x8z2k_1/web/{count}.log");
    }

    private static string CgroupOf(DockerContainer container) => $"system.slice/docker-{container.Id}.scope";

    private DockerContainer Run(string name, string health = "")
    {
        var container = _docker.Run(name, health);
        _host.AddCgroup(CgroupOf(container));
        return container;
    }

    private void Remove(DockerContainer container)
    {
        _host.RemoveCgroup(CgroupOf(container));
        _docker.Remove(container);
    }
}
