namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class LiveProcessTableTests : IDisposable
{
    private readonly ProcessTree _tree = new();
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000));

    public void Dispose() => _tree.Dispose();

    [Fact]
    public void Computes_CPU_and_IO_rates_from_consecutive_polls()
    {
        var process = new FakeProcess(7, "python3", "python3|/srv/app.py|--password|hunter2")
        {
            User = ProcessTree.Ann,
            CpuTicks = 100,
            StartTicks = 30_000,
        };
        _tree.With(process, new FakeProcess(1, "systemd")).Files.WithFile("proc/7/io", "rchar: 9\nread_bytes: 5000\nwrite_bytes: 0\n");
        using var table = new LiveProcessTable(_tree.Sources);
        Assert.Equal([(0, -1L), (0, 0L)], table.Refresh(_clock).Processes.Select(p => (p.CpuPermyriad, p.ReadBytesPerS)));
        Assert.True(table.HasBaseline);

        _clock.Advance(TimeSpan.FromSeconds(2));
        _tree.With(process with { CpuTicks = 200, ChildCpuTicks = 50 })
            .Files.WithFile("proc/7/io", "rchar: 9\nread_bytes: 25000\nwrite_bytes: 0\n");
        var list = table.Refresh(_clock);
        var top = list.Processes[0];
        Assert.Equal(
            (7, 1, "ann", true, "python3 app.py", 7500, 10_000L, "S"),
            (top.Pid, top.Parent, top.User, top.IsPerson, top.Name, top.CpuPermyriad, top.ReadBytesPerS, top.State));
        Assert.Equal(2, list.Total);
        Assert.Equal(list.TimeMs - 200_000, top.StartedMs);
        Assert.DoesNotContain("hunter2", list.ToString(), StringComparison.Ordinal);

        table.Reset();
        Assert.False(table.HasBaseline);
    }

    [Fact]
    public void Lists_the_current_process_from_the_real_procfs()
    {
        using var table = new LiveProcessTable(ProcessTree.CreateSources(""));
        var current = table.Refresh(TimeProvider.System).Processes.Single(p => p.Pid == Environment.ProcessId);
        Assert.InRange(current.ResidentBytes, 1_000_000, 100_000_000_000);
        Assert.InRange(current.Threads, 2, 10_000);
        using var self = System.Diagnostics.Process.GetCurrentProcess();
        Assert.InRange(current.StartedMs - new DateTimeOffset(self.StartTime).ToUnixTimeMilliseconds(), -3000, 3000);
    }
}
