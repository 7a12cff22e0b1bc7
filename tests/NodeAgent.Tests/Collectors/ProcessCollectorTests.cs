using System.Diagnostics;
using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ProcessCollectorTests
{
    [Fact]
    public void Parses_a_stat_line_with_parentheses_and_spaces_in_the_name()
    {
        Assert.True(ProcessStat.TryParse(
            "42 (a) R (b) c) S 1 42 42 0 -1 4194560 1 2 3 4 700 300 5 6 20 0 17 0 98765 123456789 4242 18446744073709551615 1 1\n"u8,
            out var stat));
        Assert.Equal("a) R (b) c", stat.Name.ToString());
        Assert.Equal((1000, 17, 98765, 4242), (stat.CpuTicks, stat.Threads, stat.StartTicks, stat.ResidentPages));
        Assert.Equal(('S', 1, 11, false), (stat.State, stat.ParentPid, stat.ChildCpuTicks, stat.IsForked));
    }

    [Fact]
    public void Parses_a_recorded_stat_line()
    {
        Assert.True(ProcessStat.TryParse(ProcFixture.Read("vm-6.18", "1/stat"), out var stat));
        Assert.Equal(11, stat.Threads);
        Assert.True(stat.ResidentPages > 0);
        Assert.True(ProcessStat.ParseRunTimeNs(ProcFixture.Read("vm-6.18", "1/schedstat")) > 0);
    }

    [Theory]
    [InlineData("")]
    [InlineData("42 no brackets")]
    [InlineData(")(")]
    [InlineData("42 (x")]
    public void Rejects_a_malformed_stat_line(string text) =>
        Assert.False(ProcessStat.TryParse(Encoding.UTF8.GetBytes(text), out _));

    [Fact]
    public void Selects_the_top_three_by_memory_and_the_top_five_of_the_others_by_CPU()
    {
        ProgramReading[] processes =
        [
            CreateSample(1, 0, 10), CreateSample(2, 50, 1), CreateSample(3, 60, 99), CreateSample(4, 70, 1), CreateSample(5, 50, 2),
            CreateSample(6, 0, 20), CreateSample(7, 1, 1), CreateSample(8, 0, 9), CreateSample(9, 0, 8),
        ];
        var selected = new int[8];
        Assert.Equal(8, ProgramRanking.SelectTop(processes, selected));
        Assert.Equal([4, 3, 5, 2, 7, 6, 1, 8], selected.Select(i => int.Parse(processes[i].Id.Name, null)));
        Assert.Equal(2, ProgramRanking.SelectTop(processes.AsSpan(..2), selected));
        Assert.Equal([2, 1], selected[..2].Select(i => int.Parse(processes[i].Id.Name, null)));
    }

    [Theory]
    [InlineData(100, 1.0, 10_000)]
    [InlineData(50, 1.0, 5_000)]
    [InlineData(500, 5.0, 10_000)]
    [InlineData(3, 0.0, 0)]
    public void CPU_utilization_is_relative_to_the_elapsed_time(long ticks, double seconds, int expected) =>
        Assert.Equal(expected, ProcessCollector.ToCpuPermyriad(ticks, TimeSpan.FromSeconds(seconds)));

    [Fact]
    public void Scan_finds_the_current_process_with_its_memory_and_threads()
    {
        using var scan = CreateScanner();
        scan.Scan();
        scan.Scan();
        var self = scan.Processes.ToArray().Single(p => p.Pid == Environment.ProcessId);
        Assert.True(self.Stat.Threads > 1);
        Assert.True(self.ResidentPages > 1000);
        Assert.Equal(scan.Processes.ToArray().Select(p => p.Pid).Order(), scan.Processes.ToArray().Select(p => p.Pid));
    }

    [Fact]
    public void Reads_resident_memory_from_statm_and_falls_back_to_stat()
    {
        // On hosts with many cores, the RSS in stat lags by up to one batch of pages per core.
        using var tree = new KernelTree()
            .WithFile("proc/loadavg", "0 0 0 1/1 8\n")
            .WithFile("proc/7/stat", "7 (db) S 1 7 7 0 -1 4194560 1 2 3 4 700 300 5 6 20 0 9 0 98765 123456789 4242 0\n")
            .WithFile("proc/7/statm", "90000 70000 100 1 0 2 0\n")
            .WithFile("proc/8/stat", "8 (old) S 1 8 8 0 -1 4194560 1 2 3 4 700 300 5 6 20 0 9 0 98765 123456789 11 0\n");
        using var collector = new ProcessCollector(ProcessTree.CreateSources(tree.Root), new WatchList());
        collector.Read(new CollectorTick(0, TimeSpan.Zero));
        Assert.Equal(
            [70_000L * Environment.SystemPageSize, 11L * Environment.SystemPageSize],
            collector.GetTopProcesses().Select(p => p.ResidentBytes));
    }

    [Fact]
    public void Scan_adds_new_processes_and_removes_exited_ones()
    {
        using var scan = CreateScanner();
        scan.Scan();
        using var child = Process.Start(new ProcessStartInfo("sleep", "60"))!;
        try
        {
            scan.Scan();
            Assert.Contains(scan.Processes.ToArray(), p => p.Pid == child.Id);
        }
        finally
        {
            child.Kill();
        }

        child.WaitForExit();
        scan.Scan();
        Assert.DoesNotContain(scan.Processes.ToArray(), p => p.Pid == child.Id);
    }

    [Fact]
    public async Task The_CPU_time_of_real_short_commands_and_long_jobs_counts_once()
    {
        const string Script = """
            work() { sh -c "i=0; while [ \$i -lt $1 ]; do i=\$((i + 1)); done"; }
            (work 200000; work 1000) &
            for n in $(seq 100); do work 1000; done
            wait; echo done; read line
            """;
        using var scan = CreateScanner();
        scan.Scan();
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-c", Script]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var done = shell.StandardOutput.ReadLineAsync();
        long counted = 0;
        while (!done.IsCompleted && await timer.WaitForNextTickAsync())
        {
            counted += ScanCpuTicks();
        }

        counted += ScanCpuTicks() + ScanCpuTicks();
        var stat = scan.Processes.ToArray().Single(process => process.Pid == shell.Id).Stat;
        shell.StandardInput.Close();
        await shell.WaitForExitAsync();
        Assert.True(stat.ChildCpuTicks > 0);
        Assert.InRange((double)counted / (stat.CpuTicks + stat.ChildCpuTicks), 0.95, 1.05);

        long ScanCpuTicks()
        {
            scan.Scan();
            return scan.Processes.ToArray().Where(IsInTree).Sum(process => process.Cpu.DeltaTicks);
        }

        bool IsInTree(TrackedProcess process) => process.Pid == shell.Id || (process.Parent is { } parent && IsInTree(parent));
    }

    [Fact]
    public void Cached_and_uncached_scans_return_the_same_processes()
    {
        using var cached = CreateScanner();
        using var uncached = CreateScanner(maxOpenFiles: 0);
        for (var round = 0; round < 3; round++)
        {
            cached.Scan();
        }

        // Cached scans run before and after the uncached scan, to exclude processes that called exec in between.
        var before = cached.Processes.ToArray().ToDictionary(p => p.Pid, p => p.Stat);
        uncached.Scan();
        cached.Scan();

        Assert.Equal(0, uncached.OpenFileCount);
        var pairs = uncached.Processes.ToArray()
            .Join(cached.Processes.ToArray(), p => p.Pid, p => p.Pid, (a, b) => (a.Pid, a: a.Stat, b: b.Stat))
            .Where(p => before.TryGetValue(p.Pid, out var previous) && previous.StartTicks == p.b.StartTicks && previous.Name == p.b.Name)
            .ToList();
        Assert.True(pairs.Count > 5);
        Assert.All(pairs, p => Assert.Equal(p.a.StartTicks, p.b.StartTicks));

        // A kernel worker is named after its current work queue, so its name can change and change back between the scans.
        pairs.RemoveAll(p => p.a.Name.ToString().StartsWith("kworker/", StringComparison.Ordinal));
        Assert.All(pairs, p => Assert.Equal(p.a.Name, p.b.Name));
    }

    [Fact]
    public void Scan_does_not_allocate_and_respects_the_open_file_limit()
    {
        using var tree = new ProcessTree().With(Enumerable.Range(1, 30).Select(pid => new FakeProcess(pid, "sleep")));
        foreach (var pid in Enumerable.Range(1, 30))
        {
            tree.Files.WithFile($"proc/{pid}/schedstat", "5 6 7\n").WithFile("proc/loadavg", "0 0 0 1/1 30\n");
        }

        // The first rounds identify the processes, and a garbage collection can change the count of a later one.
        using var scan = tree.Sources.CreateScanner(maxOpenFiles: 20);
        Assert.Contains(0, Enumerable.Range(0, 100).Select(_ => MeasureScanAllocations()));
        Assert.Equal(20, scan.OpenFileCount);

        long MeasureScanAllocations()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            scan.Scan();
            scan.Scan();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static ProgramReading CreateSample(int number, int cpu, long bytes) => new(new ProgramId($"{number}"), cpu, bytes);

    private static ProcessScanner CreateScanner(int maxOpenFiles = 500) => ProcessTree.CreateSources("").CreateScanner(maxOpenFiles);
}
