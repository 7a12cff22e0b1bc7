using System.Diagnostics;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>A FIFO without a writer stands in for the file of a process that hangs on a network file system.</summary>
[LinuxOnly]
public sealed class BlockedProcessTests : IDisposable
{
    private readonly ProcessTree _tree = new ProcessTree().With(
        new FakeProcess(1, "systemd"),
        new FakeProcess(10, "python3", "python3|stuck.py") { User = ProcessTree.Ann, ResidentPages = 500 },
        new FakeProcess(20, "python3", "python3|fine.py") { ResidentPages = 100 });

    private readonly List<string> _fifos = [];

    [Fact]
    public void A_process_whose_command_line_blocks_has_no_script_until_it_can_be_read()
    {
        Block("10/cmdline");
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal([("", "ann"), ("fine.py", "root")], _tree.Collect()[..2].Select(p => (p.Script, p.User)));
        }

        Release();
        _tree.Files.WithFile("proc/10/cmdline", "python3\0stuck.py\0");
        Assert.True(SpinWait.SpinUntil(() => _tree.Collect()[0].Script == "stuck.py", TimeSpan.FromSeconds(60)));
    }

    [Theory]
    [InlineData("stat")]
    [InlineData("cmdline")]
    public void Many_processes_that_hang_delay_each_scan_only_briefly(string file)
    {
        foreach (var pid in Enumerable.Range(11, 3))
        {
            _tree.With(new FakeProcess(pid, "cp"));
            Block($"{pid}/{file}");
        }

        // The first scan gives up after two of them.
        Assert.DoesNotContain(_tree.Collect(), p => p.Script == "fine.py");
        Assert.Contains(_tree.Collect(), p => p.Script == "fine.py");
    }

    [Fact]
    public async Task A_pool_whose_memory_map_is_locked_has_an_estimate()
    {
        _tree.With(new FakeProcess(11, "python3", "python3|stuck.py") { User = ProcessTree.Ann, ResidentPages = 500 });
        _tree.Files.WithFile("proc/11/smaps_rollup", "Rss: 1 kB\nPss: 1000 kB\n");
        Block("10/smaps_rollup");

        Assert.True((await _tree.MeasureAsync())[0].IsMemoryEstimated);
    }

    [Fact]
    public void A_process_rule_is_unknown_only_if_the_blocked_process_may_match()
    {
        Block("10/cmdline");
        _tree.With(new FakeProcess(11, "cp"));
        Block("11/cmdline");
        _tree.Watched.Update(["stuck.py", "fine.py"], []);
        using var collector = new WatchedProcessCollector(_tree.Collector, _tree.Watched);
        _tree.Collect(collector);
        _tree.Collect(collector);
        var counts = new long[2];
        collector.Write(counts);
        Assert.Equal([MetricValue.Missing, 1], counts);
        Assert.StartsWith("process stuck.py (a process that may match", Assert.Single(collector.Errors).Text, StringComparison.Ordinal);

        Directory.Move($"{_tree.Files.Proc}/10", $"{_tree.Files.Proc}/exited");
        _fifos[0] = $"{_tree.Files.Proc}/exited/cmdline";
        _tree.Collect(collector);
        collector.Write(counts);
        Assert.Equal([0, 1], counts);
    }

    [Fact]
    public void The_live_list_and_the_readers_of_containers_do_not_wait_either()
    {
        Block("10/cmdline");
        Block("20/io");
        using var table = new LiveProcessTable(_tree.Sources);

        Assert.Equal(["python3", "python3 fine.py", "systemd"], table.Refresh(TimeProvider.System).Processes.Select(p => p.Name));
        Assert.Equal([""], new CgroupProcessReader(_tree.Files.Proc).GetCommandLine("10"));
    }

    [Theory]
    [InlineData("rw,hidepid=invisible", "add the option gid=GROUP")]
    [InlineData("rw,gid=990,hidepid=2", "add the agent's account to group 990")]
    public void Hidden_processes_are_reported_with_the_remedy_and_are_not_counted_as_absent(string options, string remedy)
    {
        _tree.Remove(1);
        _tree.Files.WithFile("proc/self/mountinfo", $"22 1 0:5 / {_tree.Files.Proc} rw,nosuid - proc proc {options}\n");
        _tree.Watched.Update(["nginx"], []);
        using var rules = new WatchedProcessCollector(_tree.Collector, _tree.Watched);
        using var programs = new ProgramCollector(_tree.Collector, _tree.Watched);
        using var table = new LiveProcessTable(_tree.Sources);
        _tree.Collect(rules, programs);

        Assert.Contains(remedy, Assert.Single(programs.Errors).Text, StringComparison.Ordinal);
        Assert.Contains(remedy, table.Refresh(TimeProvider.System).Notice, StringComparison.Ordinal);
        Assert.DoesNotContain(programs.Descriptors, series => UserMetrics.IsUserMetric(series.Name));
        var values = new long[2];
        rules.Write(values.AsSpan(..1));
        _tree.Collector.Write(values.AsSpan(1..));
        Assert.Equal([MetricValue.Missing, MetricValue.Missing], values);
    }

    public void Dispose()
    {
        Release();
        _tree.Dispose();
    }

    private void Block(string file)
    {
        var path = $"{_tree.Files.Proc}/{file}";
        File.Delete(path);
        using var mkfifo = Process.Start("mkfifo", [path]);
        mkfifo.WaitForExit();
        _fifos.Add(path);
    }

    /// <summary>Opening a FIFO for both reading and writing never blocks, and lets a waiting reader continue.</summary>
    private void Release()
    {
        foreach (var path in _fifos)
        {
            using var writer = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            File.Delete(path);
        }

        _fifos.Clear();
    }
}
