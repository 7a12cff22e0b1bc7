using System.Collections.Immutable;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Programs;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <param name="CommandLine">The arguments, separated by "|".</param>
internal sealed record FakeProcess(int Pid, string Name, string? CommandLine = null)
{
    public int Parent { get; init; } = 1;

    public uint User { get; init; }

    public long CpuTicks { get; init; }

    public long ChildCpuTicks { get; init; }

    public long StartTicks { get; init; } = 100;

    public long ResidentPages { get; init; } = 10;

    public long SharedPages { get; init; }

    public bool IsForked { get; init; }

    public bool IsZombie { get; init; }

    public string Cgroup { get; init; } = "";

    public string? WorkingDirectory { get; init; }
}

/// <summary>A host whose processes are files in a temporary directory. Its people are ann (1001) and chen (1002).</summary>
internal sealed class ProcessTree : IDisposable
{
    public const uint Ann = 1001;
    public const uint Chen = 1002;
    public const uint WebServer = 33;

    private long _tick;

    public ProcessTree()
    {
        Files.WithFile("sys/fs/cgroup/cgroup.controllers", "memory\n")
            .WithFile("proc/uptime", "500.00 400.00\n")
            .WithFile(
                "etc/passwd",
                "root:x:0:0::/root:/bin/sh\nwww-data:x:33:33::/:/usr/sbin/nologin\nann:x:1001:33::/:/bin/sh\nchen:x:1002:33::/:/bin/sh\n");
        Sources = CreateSources(Files.Root);
        Collector = new ProcessCollector(Sources, Watched);
    }

    public KernelTree Files { get; } = new();

    public WatchList Watched { get; } = new();

    public ProcessSources Sources { get; }

    public ProcessCollector Collector { get; }

    /// <param name="root">An empty string for the real host.</param>
    public static ProcessSources CreateSources(string root)
    {
        var time = TimeProvider.System;
        return new ProcessSources(root, time, ContainerNameResolver.Create(root, time, null), new HelperClient(root, time));
    }

    /// <summary>Adds the processes, or updates them in place.</summary>
    public ProcessTree With(params IEnumerable<FakeProcess> processes)
    {
        foreach (var process in processes)
        {
            var directory = $"proc/{process.Pid}";
            var flags = (process.IsForked ? 0x40 : 0) | (process.IsZombie ? 0x4 : 0);
            Files.WithFile(
                    $"{directory}/stat",
                    $"{process.Pid} ({process.Name}) S {process.Parent} 7 7 0 -1 {flags} 1 2 3 4 "
                        + $"{process.CpuTicks} 0 {process.ChildCpuTicks} 0 20 0 1 0 {process.StartTicks} 1234 {process.ResidentPages} 0\n")
                .WithFile($"{directory}/statm", $"90000 {process.ResidentPages} {process.SharedPages} 1 0 2 0\n")
                .WithFile($"{directory}/status", $"Name:\t{process.Name}\nUid:\t{process.User}\t0\t0\t0\n")
                .WithFile($"{directory}/cgroup", $"0::/{process.Cgroup}\n")
                .WithFile($"{directory}/cmdline", (process.CommandLine ?? process.Name).Replace('|', '\0') + "\0");
            if (process.WorkingDirectory is { } target)
            {
                File.CreateSymbolicLink($"{Files.Root}/{directory}/cwd", target);
            }
        }

        return this;
    }

    public void Remove(params IEnumerable<int> pids)
    {
        foreach (var pid in pids)
        {
            Directory.Delete($"{Files.Proc}/{pid}", recursive: true);
        }
    }

    /// <summary>Scans once, runs the collectors that depend on the scan, and returns the top programs.</summary>
    public ImmutableArray<ProcessSample> Collect(params ICollector[] dependents)
    {
        var tick = new CollectorTick(_tick, TimeSpan.FromSeconds(_tick++ == 0 ? 0 : 1));
        Collector.Read(tick);
        foreach (var dependent in dependents)
        {
            dependent.Read(tick);
        }

        return Collector.GetTopProcesses();
    }

    /// <summary>Scans until the memory that the first scan has requested is measured.</summary>
    public async Task<ImmutableArray<ProcessSample>> MeasureAsync(int skippedTicks = 0)
    {
        _tick += skippedTicks;
        Collect();
        await Collector.MeasurementCompletion;
        return Collect();
    }

    /// <summary>Scans once, and returns the clock ticks of each program that has used any.</summary>
    public Dictionary<ProgramId, long> CollectCpuTicks()
    {
        Collect();
        return Collector.Programs.ToArray().Where(p => p.Cores > 0).ToDictionary(p => p.Id, p => (long)Math.Round(p.Cores * 100));
    }

    public string GetName(int pid) => Collector.Scanner.Processes.ToArray().Single(process => process.Pid == pid).Name.Text;

    public void Dispose()
    {
        Collector.Dispose();
        Files.Dispose();
    }
}
