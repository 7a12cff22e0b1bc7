using ClusterMonitor.NodeAgent.Collectors.Programs;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ProgramTableTests : IDisposable
{
    private static readonly int PageSize = Environment.SystemPageSize;

    private readonly ProcessTree _tree = new();

    [Fact]
    public void A_pool_of_small_workers_outranks_larger_single_processes()
    {
        _tree.With(new FakeProcess(1, "java") { ResidentPages = 5_000 });
        AddPool("php-fpm", 40, resident: 1_000, shared: 300);
        var top = _tree.Collect();
        Assert.Equal([("php-fpm", 40, 28_300), ("java", 1, 5_000)], top.Select(p => (p.Name, p.Count, p.ResidentBytes / PageSize)));
        Assert.Equal(40, top[0].Threads);
        Assert.Equal([true, false], top.Select(p => p.IsMemoryEstimated));
    }

    [Fact]
    public void A_pool_that_only_maps_shared_memory_does_not_displace_larger_programs()
    {
        AddPool("postgres", 40, resident: 1_010, shared: 1_000);
        AddLargerPrograms();

        Assert.Equal(["app1", "app2", "app3", "app4", "app5", "app6", "app7", "app8"], _tree.Collect().Select(p => p.Name).Order());
    }

    [Fact]
    public void Shared_pages_also_count_once_for_a_followed_program_outside_the_top()
    {
        AddPool("nginx", 4, resident: 100, shared: 90);
        AddLargerPrograms();

        Assert.DoesNotContain(_tree.Collect(), program => program.Name == "nginx");
        var index = Array.FindIndex(_tree.Collector.Programs.ToArray(), program => program.Id.Name == "nginx");
        Assert.Equal(new ProgramMemory(130 * PageSize, MemoryAccuracy.Pending), _tree.Collector.MeasureMemory(index));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(990)]
    public async Task The_proportional_size_replaces_an_estimate_that_is_too_high_or_too_low(int sharedPages)
    {
        AddPool("gunicorn", 10, resident: 1_000, sharedPages);
        SetProportionalPages(10, 500);
        var program = Assert.Single(await _tree.MeasureAsync());
        Assert.Equal((5_000, false), (program.ResidentBytes / PageSize, program.IsMemoryEstimated));
    }

    [Fact]
    public async Task A_pool_that_shares_its_libraries_with_other_programs_is_smaller_than_one_of_its_processes()
    {
        AddPool("nginx", 4, resident: 1_000, shared: 900);
        SetProportionalPages(4, 150);
        Assert.Equal(600, Assert.Single(await _tree.MeasureAsync()).ResidentBytes / PageSize);
    }

    [Fact]
    public async Task The_helper_reads_the_proportional_size_that_the_agent_cannot_read()
    {
        using var privileged = new KernelTree();
        using var helper = new FakeHelperHost(_tree.Files.Root)
        {
            LoadConfig = () => new HelperConfig([ReadProcessMemoryTask.Name], privileged.Root, () => throw new InvalidOperationException()),
        };
        AddPool("gunicorn", 10, resident: 1_000, shared: 0);
        SetProportionalPages(10, 150, privileged);

        var program = Assert.Single(await _tree.MeasureAsync());
        Assert.Equal((1_500, false), (program.ResidentBytes / PageSize, program.IsMemoryEstimated));
    }

    [Fact]
    public async Task Without_privileges_the_estimate_counts_forked_pages_once_per_cgroup_and_is_marked()
    {
        using var refusingHelper = new FakeHelperHost(_tree.Files.Root);
        _tree.With(Enumerable.Range(100, 10).Select(pid => new FakeProcess(pid, "gunicorn")
        {
            ResidentPages = 1_000,
            SharedPages = 100,
            Cgroup = pid < 109 ? "system.slice/gunicorn.service" : "system.slice/cron.service",
        }));
        _tree.Files.WithFile("sys/fs/cgroup/system.slice/gunicorn.service/memory.stat", $"anon {1_200 * PageSize}\nfile 1\n")
            .WithFile("sys/fs/cgroup/system.slice/cron.service/memory.stat", $"anon {50_000 * PageSize}\nfile 1\n");

        Assert.True(Assert.Single(await _tree.MeasureAsync()).IsMemoryEstimated);
        Assert.Equal(new ProgramMemory((1_200 + 900 + 100) * PageSize, MemoryAccuracy.Estimated), _tree.Collector.MeasureMemory(0));
    }

    [Fact]
    public void An_estimate_does_not_exceed_the_anonymous_memory_of_the_machine()
    {
        AddPool("gunicorn", 10, resident: 1_000, shared: 100);
        _tree.Files.WithFile("proc/meminfo", $"MemTotal: 9999999 kB\nAnonPages: {2_000 * PageSize / 1024} kB\n");
        Assert.Equal(2_100, _tree.Collect()[0].ResidentBytes / PageSize);
    }

    [Fact]
    public async Task A_measurement_is_reused_until_it_expires_or_the_pool_grows()
    {
        AddPool("gunicorn", 10, resident: 1_000, shared: 0);
        SetProportionalPages(10, 150);
        await _tree.MeasureAsync();
        SetProportionalPages(10, 200);
        Assert.Equal(1_500, (await _tree.MeasureAsync())[0].ResidentBytes / PageSize);
        Assert.Equal(2_000, (await _tree.MeasureAsync(skippedTicks: 600))[0].ResidentBytes / PageSize);

        AddPool("gunicorn", 20, resident: 1_000, shared: 0);
        SetProportionalPages(20, 110);
        Assert.True(_tree.Collect()[0].IsMemoryEstimated);
        Assert.Equal(2_200, (await _tree.MeasureAsync(skippedTicks: 3))[0].ResidentBytes / PageSize);
    }

    [Fact]
    public async Task A_pool_is_measured_again_when_one_worker_adds_private_memory()
    {
        AddPool("gunicorn", 10, resident: 1_000, shared: 0);
        SetProportionalPages(10, 100);
        await _tree.MeasureAsync();

        _tree.With(new FakeProcess(100, "gunicorn") { ResidentPages = 2_500, CpuTicks = 1 });
        SetProportionalPages(1, 1_600);
        var estimate = _tree.Collect()[0];
        var measurement = (await _tree.MeasureAsync(skippedTicks: 3))[0];

        Assert.Equal((2_500, true), (estimate.ResidentBytes / PageSize, estimate.IsMemoryEstimated));
        Assert.Equal((2_500, false), (measurement.ResidentBytes / PageSize, measurement.IsMemoryEstimated));
    }

    [Fact]
    public void Long_names_that_differ_anywhere_are_separate_programs()
    {
        const string Name = "python3|/srv/customer-analytics-platform/nightly_recommendation_worker.py";
        _tree.With(
            new FakeProcess(100, "python3", Name),
            new FakeProcess(101, "python3", Name.Replace("worker", "writer")),
            new FakeProcess(102, "python3", Name.Replace("platform", "staging")));

        var programs = _tree.Collect();

        Assert.Equal(3, programs.Length);
        Assert.All(programs, program => Assert.Matches(@"\Acustomer-analyti~[0-9a-f]{4}~ghtly_recommendation_w.{8}\z", program.Script));
    }

    [Fact]
    public async Task The_memory_of_a_large_pool_is_extrapolated_from_some_of_its_workers_and_is_marked()
    {
        AddPool("php-fpm", 40, resident: 55_000, shared: 0);
        SetProportionalPages(40, 5_000);

        var program = Assert.Single(await _tree.MeasureAsync());
        Assert.Equal((40 * 5_000L * PageSize, true), (program.ResidentBytes, program.IsMemoryEstimated));
    }

    [Fact]
    public void A_service_is_one_row_without_the_PID_or_user_of_one_process()
    {
        var master = new FakeProcess(100, "nginx", "nginx: master process /usr/sbin/nginx");
        var worker = new FakeProcess(101, "nginx", "nginx: worker process") { User = ProcessTree.WebServer, Parent = 100 };
        _tree.With(master, worker).Collect();

        var program = Assert.Single(_tree.With(master with { CpuTicks = 20 }, worker with { CpuTicks = 50 }).Collect());
        Assert.Equal((0, "(system)", 2, 7_000), (program.Pid, program.User, program.Count, program.CpuPermyriad));
        Assert.Equal(new ProgramId("nginx"), _tree.Collector.Programs[0].Id);
    }

    [Fact]
    public void A_program_that_is_exiting_has_no_memory_instead_of_zero_bytes()
    {
        var job = new FakeProcess(100, "job") { ResidentPages = 900 };
        _tree.With(job).Collect();
        _tree.Files.WithFile("proc/100/statm", "0 0 0 0 0 0 0\n");
        Assert.Equal(900 * PageSize, _tree.Collector.MeasureMemory(0).Bytes);

        Assert.Empty(_tree.With(job with { IsZombie = true, ResidentPages = 0, CpuTicks = 50 }).Collect());
        Assert.Equal([new ProgramReading(new ProgramId("job"), 0.5, MemoryBytes: null)], _tree.Collector.Programs.ToArray());
    }

    [Fact]
    public void The_same_script_of_two_people_is_two_rows()
    {
        _tree.With(
            new FakeProcess(100, "python3", "python3|train.py") { User = ProcessTree.Ann },
            new FakeProcess(101, "python3", "python3|train.py") { User = ProcessTree.Chen, ResidentPages = 900 });

        Assert.Equal([(101, "chen"), (100, "ann")], _tree.Collect().Select(p => (p.Pid, p.User)));
        Assert.Equal(
            [new("python3 train.py", "ann"), new("python3 train.py", "chen")], _tree.Collector.Programs.ToArray().Select(p => p.Id));
    }

    [Theory]
    [InlineData("system.slice/docker-{0}.scope", "1001", "")]
    [InlineData("user.slice/user-1002.slice/user@1002.service/user.slice/libpod-{0}.scope/container", "chen", "chen")]
    [InlineData("user.slice/user-1002.slice/session-4.scope", "ann", "ann")]
    public void The_user_ID_in_a_container_is_not_a_person_of_the_host(string cgroup, string user, string owner)
    {
        _tree.With(new FakeProcess(100, "caddy") { User = ProcessTree.Ann, Cgroup = cgroup.Replace("{0}", new string('a', 64)) });

        Assert.Equal(user, Assert.Single(_tree.Collect()).User);
        Assert.Equal(owner, _tree.Collector.Programs[0].Id.User);
    }

    [Theory]
    [InlineData("", 40, "", false)]
    [InlineData("", 1, "ann", false)]
    [InlineData("", 2, "", true)]
    [InlineData("my app.py", 2, "(system)", true)]
    [InlineData("odd ×3", 1, "jörg ×2", false)]
    [InlineData("×3", 7, "ann", true)]
    public void A_block_keeps_the_script_the_count_and_the_user(string script, int count, string user, bool estimated)
    {
        var program = new ProcessSample(1, "perl", 2, 3, 4) { Script = script, Count = count, User = user, IsMemoryEstimated = estimated };
        var block = SampleBlock.Encode(new MetricSchema([SystemMetrics.ProcessCount]), [new Sample(1_000, [1], [program])]);
        Assert.Equal(program, SampleBlock.Open(block).ReadProcesses()[0][0]);
        Assert.Equal(program, ProcessSample.FromProto(program.ToProto()));
    }

    public void Dispose() => _tree.Dispose();

    private void AddPool(string name, int count, int resident, int shared) => _tree.With(
        Enumerable.Range(100, count).Select(pid => new FakeProcess(pid, name) { ResidentPages = resident, SharedPages = shared }));

    private void AddLargerPrograms() =>
        _tree.With(Enumerable.Range(1, 8).Select(pid => new FakeProcess(pid, $"app{pid}") { ResidentPages = 2_000 }));

    private void SetProportionalPages(int count, int pages, KernelTree? files = null)
    {
        foreach (var pid in Enumerable.Range(100, count))
        {
            (files ?? _tree.Files).WithFile($"proc/{pid}/smaps_rollup", $"Rss: 999999 kB\nPss:    {pages * PageSize / 1024} kB\n");
        }
    }
}
