using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class CgroupTests : IDisposable
{
    private const string A = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
    private const string B = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";

    private readonly KernelTree _tree = new();
    private readonly List<ContainerInfo> _engine = [];
    private readonly TestClock _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000));
    private readonly ContainerNames _names;
    private int _asked;
    private long _number;

    public CgroupTests() => _names = new ContainerNames(_tree.Root, new EnginePoller(_tree.Root, _clock, _ =>
    {
        _asked++;
        return Task.FromResult(new EngineReport([.. _engine]));
    }));

    public void Dispose() => _tree.Dispose();

    [Theory]
    [InlineData($"system.slice/docker-{A}.scope", "Docker", A, "")]
    [InlineData($"docker/{A}", "Docker", A, "")]
    [InlineData($"shop.slice/docker-{A}.scope", "Docker", A, "")]
    [InlineData($"machine.slice/libpod-{A}.scope", "Podman", A, "")]
    [InlineData($"libpod_parent/libpod-{A}", "Podman", A, "")]
    [InlineData($"user.slice/user-1000.slice/user@1000.service/user.slice/libpod-{A}.scope", "Podman", A, "")]
    [InlineData($"kubepods.slice/kubepods-burstable-podab_c1.slice/cri-containerd-{A}.scope", "Kubernetes", A, "ab-c1")]
    [InlineData($"kubepods/besteffort/podab-c1/{A}", "Kubernetes", A, "ab-c1")]
    [InlineData($"kubepods.slice/kubepods-podab_c1.slice/crio-{A}.scope", "Kubernetes", A, "ab-c1")]
    [InlineData($"kubepods.slice/kubepods-podab_c1.slice/docker-{A}.scope", "Kubernetes", A, "ab-c1")]
    [InlineData($"system.slice/containerd.service/kubepods-besteffort-podab_c1.slice:cri-containerd:{A}", "Kubernetes", A, "ab-c1")]
    [InlineData($"system.slice/web.service/libpod-payload-{A}", "Podman", A, "")]
    [InlineData("lxc.payload.web", "Lxc", "web", "")]
    [InlineData("lxc/101", "Lxc", "101", "")]
    [InlineData(@"machine.slice/machine-qemu\x2d3\x2dbuild\x2dhost.scope", "VirtualMachine", "build-host", "")]
    [InlineData(@"machine.slice/machine-lab.scope", "VirtualMachine", "lab", "")]
    [InlineData("machine.slice/systemd-nspawn@lab.service", "VirtualMachine", "lab", "")]
    [InlineData("qemu.slice/100.scope", "VirtualMachine", "100", "")]
    [InlineData(@"system.slice/dev\x2dsync.service", "Unit", "dev-sync.service", "")]
    public void A_cgroup_is_known_by_its_path(string path, string kind, string id, string pod) =>
        Assert.Equal(new CgroupName(Enum.Parse<CgroupKind>(kind), id, pod), CgroupName.Of(path));

    [Theory]
    [InlineData($"machine.slice/libpod-conmon-{A}.scope")]
    [InlineData($"kubepods.slice/kubepods-pod1.slice/crio-conmon-{A}.scope")]
    [InlineData("libpod_parent/conmon")]
    [InlineData("lxc.monitor.web")]
    [InlineData("system.slice")]
    [InlineData("init.scope")]
    [InlineData("user.slice/user-1000.slice/session-2.scope")]
    [InlineData("")]
    public void What_is_no_container_is_not_taken_for_one(string path) => Assert.Null(CgroupName.Of(path));

    [Theory]
    [InlineData("web-7d9c6bd5f-x8z2k_default_nginx", "default/web/nginx")]
    [InlineData("web-7d9c6bd5f-x8z2k_shop_web", "shop/web")]
    [InlineData("fluentd-x8z2k_logging_fluentd", "logging/fluentd")]
    [InlineData("db-0_shop_postgres", "shop/db-0/postgres")]
    [InlineData("kube-proxy-node1_kube-system_kube-proxy", "kube-system/kube-proxy-node1/kube-proxy")]
    [InlineData("backup-29104320-x8z2k_shop_backup", "shop/backup")]
    [InlineData("backup-29104320-3-x8z2k_shop_dump", "shop/backup-3/dump")]
    [InlineData(
        "nightly-export-of-all-orders-and-customers-to-the-dwh-2910x8z2k_a_b", "a/nightly-export-of-all-orders-and-customers-to-the-dwh/b")]
    [InlineData("report-2024-x8z2k_shop_report", "shop/report-2024/report")]
    [InlineData("nonsense", null)]
    public void A_pod_is_called_by_its_workload(string log, string? name) => Assert.Equal(name, ContainerNames.OfLog($"{log}-{A}.log"));

    [Theory]
    [InlineData("web.1.x8z3kq9w0d1m2n3b4v5c6x7z8", "web.1")]
    [InlineData("shop-app-1", "shop-app-1")]
    [InlineData("app.example.com", "app.example.com")]
    public void A_task_of_swarm_is_called_by_its_place(string name, string lasting) => Assert.Equal(lasting, ContainerNames.Lasting(name));

    [Fact]
    public void Version_2_is_read_as_docker_stats_shows_it()
    {
        Disks("8:0/device", "253:0/slaves/sda");
        Second($"system.slice/docker-{A}.scope", 2_500_000);
        _engine.Add(new("docker", A, "web", "nginx", "running", ""));
        using var collector = Collector();
        Assert.Equal(
            new Dictionary<string, long>
            {
                ["container.cpu.time{container=web}"] = 2_500_000,
                ["container.cpu.throttled_time{container=web}"] = 7,
                ["container.memory.working_set{container=web}"] = 60_000,
                ["container.memory.limit{container=web}"] = 134_217_728,
                ["container.disk.io{container=web,direction=read}"] = 4096,
                ["container.disk.io{container=web,direction=write}"] = 512,
                ["container.restarts{container=web}"] = 0,
                ["container.oom_kills{container=web}"] = 2,
            },
            Run(collector, 10));
    }

    [Fact]
    public void Version_1_is_read_by_its_controllers()
    {
        Disks("8:0/device");
        _tree.With($"sys/fs/cgroup/cpuacct/docker/{A}/cpuacct.usage", "2500000999\n")
            .With($"sys/fs/cgroup/cpu/docker/{A}/cpu.stat", "nr_periods 9\nnr_throttled 1\nthrottled_time 7999\n")
            .With($"sys/fs/cgroup/memory/docker/{A}/memory.usage_in_bytes", "100000\n")
            .With($"sys/fs/cgroup/memory/docker/{A}/memory.stat", "cache 5\ninactive_file 3\ntotal_cache 6\ntotal_inactive_file 40000\n")
            .With($"sys/fs/cgroup/memory/docker/{A}/memory.limit_in_bytes", "9223372036854771712\n")
            .With($"sys/fs/cgroup/memory/docker/{A}/memory.oom_control", "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n")
            .With(
                $"sys/fs/cgroup/blkio/docker/{A}/blkio.throttle.io_service_bytes_recursive",
                "8:0 Read 4096\n8:0 Write 512\n8:0 Sync 1\n8:0 Total 4608\nTotal 4608\n");
        _engine.Add(new("docker", A, "web", "nginx", "running", ""));
        using var collector = Collector();
        Assert.Equal([2_500_000, 7, 60_000, MetricValue.Missing, 4096, 512, 0, 2], Run(collector, 10).Values);
    }

    [Theory]
    [InlineData(4096)]
    [InlineData(65536)]
    public void Version_1_has_no_limit_whatever_the_page_size(long page) =>
        Assert.Equal(MetricValue.Missing, CgroupUsage.ParseLimit(Encoding.ASCII.GetBytes($"{long.MaxValue / page * page}\n")));

    [Fact]
    public void Without_containers_there_are_no_columns_and_nobody_is_asked()
    {
        Second("system.slice/ssh.service", 1);
        using var collector = Collector();
        Assert.Empty(Run(collector, 100));
        Assert.Equal(0, _asked);
    }

    [Fact]
    public void A_container_that_is_started_again_keeps_its_name_and_counts_a_restart()
    {
        Second($"docker/{A}", 1_000);
        _engine.Add(new("docker", A, "web", "nginx", "running", ""));
        using var collector = Collector();
        Run(collector, 10);

        Remove(collector, $"docker/{A}");
        var gone = Run(collector, 3);
        Assert.Equal((MetricValue.Missing, 0L), (gone["container.cpu.time{container=web}"], gone["container.restarts{container=web}"]));

        Second($"docker/{A}", 10);
        var back = Run(collector, 1);
        Assert.Equal((10L, 1L), (back["container.cpu.time{container=web}"], back["container.restarts{container=web}"]));
        Assert.Equal(4, back["container.oom_kills{container=web}"]);
    }

    [Fact]
    public void A_service_has_columns_while_a_rule_names_it_and_no_other()
    {
        Second("system.slice/web.service", 1_000);
        Second("system.slice/ssh.service", 1_000);
        var watched = new WatchedCommands();
        using var collector = new CgroupCollector(_tree.Root, _names, watched);
        Assert.Empty(Run(collector, 5));

        watched.Use([], ["web.service", "later.service"]);
        var first = Run(collector, 10);
        Assert.Equal(8, first.Count);
        Assert.Equal(
            (1_000, 60_000),
            (first["systemd.unit.cpu.time{unit=web.service}"], first["systemd.unit.memory.working_set{unit=web.service}"]));

        Remove(collector, "system.slice/web.service");
        Run(collector, 2);
        Second("system.slice/web.service", 10);
        Assert.Equal(1, Run(collector, 1)["systemd.unit.restarts{unit=web.service}"]);

        watched.Use([], []);
        Assert.Empty(Run(collector, 100));
    }

    [Fact]
    public void A_container_that_ended_for_want_of_memory_has_one_more_kill()
    {
        Second($"docker/{A}", 1_000);
        Second($"docker/{B}", 1_000);
        _engine.AddRange([new("docker", A, "web", "nginx", "running", ""), new("docker", B, "db", "postgres", "running", "")]);
        using var collector = Collector();
        Run(collector, 10);

        // The first is killed whole, the second loses a process and goes on.
        _tree.With("proc/vmstat", "nr_free_pages 1\noom_kill 2\n")
            .With($"sys/fs/cgroup/docker/{B}/memory.events", "oom 3\noom_kill 3\n");
        Remove(collector, $"docker/{A}");
        var after = Run(collector, 1);
        Assert.Equal((3L, 3L), (after["container.oom_kills{container=web}"], after["container.oom_kills{container=db}"]));

        // Another one that is stopped has none.
        Remove(collector, $"docker/{B}");
        Assert.Equal(3, Run(collector, 1)["container.oom_kills{container=db}"]);
    }

    [Fact]
    public void A_container_that_is_made_anew_goes_on_in_the_same_columns()
    {
        Second($"docker/{A}", 1_000);
        _engine.Add(new("docker", A, "web", "nginx:1", "running", ""));
        using var collector = Collector();
        Run(collector, 100);
        var columns = collector.Descriptors;

        Remove(collector, $"docker/{A}");
        Second($"docker/{B}", 10);
        _engine[0] = new("docker", B, "web", "nginx:2", "running", "");
        var next = Run(collector, 70);
        Assert.Equal(columns, collector.Descriptors);
        Assert.Equal((10L, 0L), (next["container.cpu.time{container=web}"], next["container.restarts{container=web}"]));
    }

    [Fact]
    public void A_machine_that_starts_a_container_every_ten_seconds_keeps_its_columns()
    {
        Second($"docker/{A}", 1_000);
        _engine.Add(new("docker", A, "runner", "runner", "running", ""));
        using var collector = Collector();
        Run(collector, 10);
        var columns = collector.Descriptors;
        for (var job = 0; job < 60; job++)
        {
            var id = $"{job:x64}";
            Second($"docker/{id}", 5);
            _engine.Add(new("docker", id, $"job-{job}", "build", "running", ""));
            Run(collector, 10);
            Remove(collector, $"docker/{id}");
        }

        Assert.Equal(columns, collector.Descriptors);
        Assert.InRange(_asked, 1, 2);
    }

    [Fact]
    public void Only_the_busiest_fifty_have_columns_and_the_set_changes_less_often_the_more_it_changes()
    {
        var columns = new ContainerColumns();
        var dice = new Random(29);
        var all = new List<ColumnCandidate>();
        var changes = 0;
        for (var now = 0L; now < 86_400; now += 20)
        {
            all.RemoveAll(c => c.Ended < now - 7200);
            all = [.. all.Select(c => c.Ended is null && dice.Next(20) == 0 ? c with { Ended = now } : c)];
            all.Add(new ColumnCandidate($"job-{now}", now, null, dice.Next(1000)));
            changes += columns.Choose(all, now) ? 1 : 0;
            Assert.InRange(columns.Names.Length, 0, ContainerColumns.Most);
            Assert.Equal(columns.Names.Distinct(), columns.Names);
        }

        Assert.InRange(changes, 20, 120);

        var busiest = new ContainerColumns();
        Assert.True(busiest.Choose(Enumerable.Range(0, 80).Select(n => new ColumnCandidate($"{n:00}", 0, null, n)), 0));
        Assert.Equal(Enumerable.Range(30, 50).Select(n => $"{n:00}"), busiest.Names);
    }

    [Fact]
    public void Steady_disk_traffic_has_a_steady_rate_although_it_is_read_every_five_seconds()
    {
        const string Path = "lxc.payload.web";
        var written = MetricDescriptor.Of("container.disk.io", "By", MetricKind.Counter, 0, ("container", "web"), ("direction", "write"));
        Second(Path, cpu: 1);
        using var set = new CollectorSet([Collector()], _clock, _ => { });
        var rates = new List<double>();
        for (var second = 0; second < 20; second++)
        {
            _tree.With($"sys/fs/cgroup/{Path}/io.stat", $"8:0 rbytes=0 wbytes={second * 10} rios=1 wios=1 dbytes=0 dios=0\n");
            var (schema, values, _) = set.Collect();
            var column = schema.Rates.Of(schema.IndexOf(written));
            rates.Add(schema.Descriptors[column].ToDouble(values[column]));
            _clock.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([10], rates[5..].Distinct());
        Assert.Equal(3, Enumerable.Range(0, set.Schema.Count).Count(set.Schema.Rates.IsRate));
    }

    private void Remove(CgroupCollector collector, string path)
    {
        Directory.Delete($"{_tree.Sys}/fs/cgroup/{path}", recursive: true);

        // The kernel's files can't be read any more when their folder is gone; these can, while they are open.
        collector.Dispose();
    }

    private void Disks(params string[] below)
    {
        foreach (var path in below)
        {
            Directory.CreateDirectory($"{_tree.Sys}/dev/block/{path}");
        }
    }

    private void Second(string path, long cpu) => _tree
        .With("sys/fs/cgroup/cgroup.controllers", "cpu io memory\n")
        .With("proc/vmstat", "nr_free_pages 1\noom_kill 0\n")
        .With($"sys/fs/cgroup/{path}/cpu.stat", $"usage_usec {cpu}\nuser_usec 1\nnr_throttled 1\nthrottled_usec 7\n")
        .With($"sys/fs/cgroup/{path}/memory.current", "100000\n")
        .With($"sys/fs/cgroup/{path}/memory.stat", "anon 1\nfile 50000\nactive_file 10000\ninactive_file 40000\n")
        .With($"sys/fs/cgroup/{path}/memory.max", "134217728\n")
        .With($"sys/fs/cgroup/{path}/memory.events", "low 0\nhigh 0\nmax 3\noom 2\noom_kill 2\noom_group_kill 0\n")
        .With(
            $"sys/fs/cgroup/{path}/io.stat",
            "8:0 rbytes=4096 wbytes=512 rios=1 wios=1 dbytes=0 dios=0\n253:0 rbytes=4096 wbytes=512 rios=1 wios=1 dbytes=0 dios=0\n");

    private CgroupCollector Collector() => new(_tree.Root, _names);

    private Dictionary<string, long> Run(CgroupCollector collector, int seconds)
    {
        for (var s = 0; s < seconds; s++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            collector.Read(new CollectorTick(_number, TimeSpan.FromSeconds(_number++ == 0 ? 0 : 1)));
            Assert.True(_names.Engines.Pending.Wait(TimeSpan.FromSeconds(10)));
        }

        var values = new long[collector.Descriptors.Length];
        collector.Write(values);
        return collector.Descriptors.Select((d, i) => (Key: d.ToString(), Value: values[i])).ToDictionary(p => p.Key, p => p.Value);
    }
}
