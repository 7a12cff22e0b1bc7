namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class LiveProcessTableTests : IDisposable
{
    private const string CommandLine = "python3\0/srv/app.py\0--password\0hunter2\0";

    private readonly string _procRoot = Directory.CreateTempSubdirectory("running-").FullName;
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000));

    public void Dispose() => Directory.Delete(_procRoot, recursive: true);

    [Fact]
    public void Computes_CPU_and_IO_rates_from_consecutive_polls()
    {
        File.WriteAllText(Path.Combine(_procRoot, "uptime"), "500.00 400.00\n");
        File.WriteAllText(Path.Combine(_procRoot, "passwd"), "root:x:0:0::/root:/bin/sh\nann:x:1000:1000::/home/ann:/bin/sh\n");
        WriteProcess(7, "python3", parent: 1, ticks: 100, start: 30_000, user: 1000, readBytes: 5000, CommandLine);
        WriteProcess(1, "init", parent: 0, ticks: 5, start: 0, user: 0, readBytes: 0, command: "/sbin/init\0");
        var table = new LiveProcessTable(_procRoot, Path.Combine(_procRoot, "passwd"));
        Assert.All(table.Refresh(_clock).Processes, p => Assert.Equal((0, 0L), (p.CpuPermyriad, p.ReadBytesPerS)));
        Assert.True(table.HasBaseline);

        _clock.Advance(TimeSpan.FromSeconds(2));
        WriteProcess(7, "python3", parent: 1, ticks: 250, start: 30_000, user: 1000, readBytes: 25_000, CommandLine);
        var list = table.Refresh(_clock);
        var top = list.Processes[0];
        Assert.Equal(
            (7, 1, "ann", "python3 app.py", 7500, 10_000L, "S"),
            (top.Pid, top.Parent, top.User, top.Name, top.CpuPermyriad, top.ReadBytesPerS, top.State));
        Assert.Equal(2, list.Total);
        Assert.Equal(list.TimeMs - 200_000, top.StartedMs);
        Assert.DoesNotContain("hunter2", list.ToString(), StringComparison.Ordinal);

        table.Reset();
        Assert.False(table.HasBaseline);
    }

    [Fact]
    public void Lists_the_current_process_from_the_real_procfs()
    {
        var list = new LiveProcessTable("/proc", "/etc/passwd").Refresh(TimeProvider.System);
        var current = list.Processes.Single(p => p.Pid == Environment.ProcessId);
        Assert.InRange(current.ResidentBytes, 1_000_000, 100_000_000_000);
        Assert.InRange(current.Threads, 2, 10_000);
        using var self = System.Diagnostics.Process.GetCurrentProcess();
        Assert.InRange(current.StartedMs - new DateTimeOffset(self.StartTime).ToUnixTimeMilliseconds(), -3000, 3000);
    }

    private void WriteProcess(int pid, string name, int parent, int ticks, long start, int user, long readBytes, string command)
    {
        var directory = Directory.CreateDirectory(Path.Combine(_procRoot, $"{pid}")).FullName;
        File.WriteAllText(
            Path.Combine(directory, "stat"),
            $"{pid} ({name}) S {parent} 0 0 0 -1 0 0 0 0 0 {ticks} 0 0 0 20 0 3 0 {start} 1000000 250 0\n");
        File.WriteAllText(Path.Combine(directory, "status"), $"Name:\t{name}\nUid:\t{user}\t{user}\t{user}\t{user}\n");
        File.WriteAllText(Path.Combine(directory, "io"), $"rchar: 9\nwchar: 9\nread_bytes: {readBytes}\nwrite_bytes: 0\n");
        File.WriteAllText(Path.Combine(directory, "cmdline"), command);
    }
}
