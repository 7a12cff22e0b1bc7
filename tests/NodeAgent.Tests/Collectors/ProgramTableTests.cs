using System.Collections.Immutable;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ProgramTableTests : IDisposable
{
    private static readonly int PageSize = Environment.SystemPageSize;

    private readonly KernelTree _tree = new KernelTree()
        .WithFile("proc/loadavg", "0 0 0 1/1 8\n")
        .WithFile("sys/fs/cgroup/cgroup.controllers", "memory\n");

    private readonly ProcessCollector _collector;

    public ProgramTableTests() => _collector = new ProcessCollector(_tree.Proc, _tree.Sys);

    [Fact]
    public void A_pool_of_small_workers_outranks_larger_single_processes()
    {
        AddProcess(1, "java", 5_000);
        AddPool("php-fpm", 40, resident: 1_000, shared: 300);
        var top = Collect(0);
        Assert.Equal([("php-fpm", 40, 28_300), ("java", 1, 5_000)], top.Select(p => (p.Name, p.Count, p.ResidentBytes / PageSize)));
        Assert.Equal(40, top[0].Threads);
    }

    [Fact]
    public void A_pool_that_only_maps_shared_memory_does_not_displace_larger_programs()
    {
        AddPool("postgres", 40, resident: 1_010, shared: 1_000);
        foreach (var pid in Enumerable.Range(1, 8))
        {
            AddProcess(pid, $"app{pid}", 2_000);
        }

        Assert.Equal(["app1", "app2", "app3", "app4", "app5", "app6", "app7", "app8"], Collect(0).Select(p => p.Name).Order());
    }

    [Fact]
    public void Shared_pages_also_count_once_for_a_followed_program_outside_the_top()
    {
        AddPool("nginx", 4, resident: 100, shared: 90);
        foreach (var pid in Enumerable.Range(1, 8))
        {
            AddProcess(pid, $"app{pid}", 2_000);
        }

        Assert.DoesNotContain(Collect(0), program => program.Name == "nginx");
        var index = Array.FindIndex(_collector.Programs.ToArray(), program => program.Name == "nginx");
        Assert.Equal(130, _collector.MeasureMemory(index) / PageSize);
    }

    [Fact]
    public void Pages_that_are_shared_after_a_fork_count_once_if_the_proportional_size_is_readable()
    {
        AddPool("gunicorn", 10, resident: 1_000, shared: 0);
        SetProportionalPages(10, 150);
        Assert.Equal(1_500, Collect(0)[0].ResidentBytes / PageSize);
    }

    [Fact]
    public void Pages_that_are_shared_after_a_fork_count_once_per_cgroup_without_privileges()
    {
        AddPool("gunicorn", 10, resident: 1_000, shared: 100);
        foreach (var pid in Enumerable.Range(100, 10))
        {
            _tree.WithFile($"proc/{pid}/cgroup", $"0::/system.slice/{(pid < 109 ? "shop" : "cron")}.service\n");
        }

        _tree.WithFile("sys/fs/cgroup/system.slice/shop.service/memory.stat", $"anon {1_200 * PageSize}\nfile 1\n")
            .WithFile("sys/fs/cgroup/system.slice/cron.service/memory.stat", $"anon {50_000 * PageSize}\nfile 1\n");
        Assert.Equal(1_200 + 900 + 100, Collect(0)[0].ResidentBytes / PageSize);
    }

    [Fact]
    public void An_estimate_does_not_exceed_the_anonymous_memory_of_the_machine()
    {
        AddPool("gunicorn", 10, resident: 1_000, shared: 100);
        _tree.WithFile("proc/meminfo", $"MemTotal: 9999999 kB\nAnonPages: {2_000 * PageSize / 1024} kB\n");
        Assert.Equal(2_100, Collect(0)[0].ResidentBytes / PageSize);
    }

    [Fact]
    public void A_measurement_is_reused_until_it_expires_or_the_pool_grows()
    {
        AddPool("gunicorn", 10, resident: 1_000, shared: 0);
        SetProportionalPages(10, 150);
        Collect(0);
        SetProportionalPages(10, 200);
        Assert.Equal(1_500, Collect(1)[0].ResidentBytes / PageSize);
        Assert.Equal(2_000, Collect(600)[0].ResidentBytes / PageSize);

        AddPool("gunicorn", 20, resident: 1_000, shared: 0);
        SetProportionalPages(20, 110);
        _tree.WithFile("proc/loadavg", "0 0 0 1/1 120\n");
        Assert.Equal(2_200, Collect(601)[0].ResidentBytes / PageSize);
    }

    [Fact]
    public void CPU_usage_is_summed_and_the_PID_is_that_of_the_busiest_worker()
    {
        AddPool("nginx", 3, resident: 10, shared: 0);
        Collect(0);
        AddProcess(100, "nginx", 10, cpuTicks: 20);
        AddProcess(101, "nginx", 10, cpuTicks: 50);
        var program = Assert.Single(Collect(1));
        Assert.Equal((101, 7_000), (program.Pid, program.CpuPermyriad));
    }

    [Fact]
    public void The_memory_of_a_large_pool_is_extrapolated_from_some_of_its_workers()
    {
        AddPool("php-fpm", 40, resident: 55_000, shared: 0);
        SetProportionalPages(40, 5_000);

        Assert.Equal(40 * 5_000L * PageSize, Assert.Single(Collect(0)).ResidentBytes);
    }

    [Fact]
    public void The_scripts_of_one_interpreter_are_separate_programs()
    {
        AddPool("python3", 3, resident: 10, shared: 0);
        _tree.WithFile("proc/100/cmdline", "python3\0api.py\0")
            .WithFile("proc/101/cmdline", "python3\0api.py\0")
            .WithFile("proc/102/cmdline", "python3\0report.py\0");
        Assert.Equal([("api.py", 2), ("report.py", 1)], Collect(0).Select(p => (p.Script, p.Count)));
    }

    [Theory]
    [InlineData("", 40)]
    [InlineData("my app.py", 2)]
    [InlineData("odd ×3", 1)]
    [InlineData("×3", 7)]
    public void A_block_keeps_the_script_and_the_count(string script, int count)
    {
        var program = new ProcessSample(1, "python3", 2, 3, 4) { Script = script, Count = count };
        var block = SampleBlock.Encode(new MetricSchema([SystemMetrics.ProcessCount]), [new Sample(1_000, [1], [program])]);
        Assert.Equal(program, SampleBlock.Open(block).ReadProcesses()[0][0]);
    }

    public void Dispose()
    {
        _collector.Dispose();
        _tree.Dispose();
    }

    private ImmutableArray<ProcessSample> Collect(long tick)
    {
        _collector.Read(new CollectorTick(tick, TimeSpan.FromSeconds(1)));
        return _collector.GetTopProcesses();
    }

    private void AddPool(string name, int count, int resident, int shared)
    {
        foreach (var pid in Enumerable.Range(100, count))
        {
            AddProcess(pid, name, resident, shared);
        }
    }

    private void AddProcess(int pid, string name, int resident, int shared = 0, int cpuTicks = 0) => _tree
        .WithFile($"proc/{pid}/stat", $"{pid} ({name}) S 1 7 7 0 -1 0 1 2 3 4 {cpuTicks} 0 5 6 20 0 1 0 98765 123456789 {resident} 0\n")
        .WithFile($"proc/{pid}/statm", $"90000 {resident} {shared} 1 0 2 0\n");

    private void SetProportionalPages(int count, int pages)
    {
        foreach (var pid in Enumerable.Range(100, count))
        {
            _tree.WithFile($"proc/{pid}/smaps_rollup", $"Rss: 999999 kB\nPss: {pages * PageSize / 1024} kB\n");
        }
    }
}
