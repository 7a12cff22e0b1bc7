using System.Diagnostics.CodeAnalysis;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>A fake host with cgroup v2 and a helper process, on which the container collector runs in simulated time.</summary>
internal sealed class ContainerHost : IDisposable
{
    private readonly FakeHelperHost _helper;
    private readonly Dictionary<string, long> _increases = [];
    private ContainerNameResolver _names;
    private VmstatCollector _vmstat;
    private long _tick;

    public ContainerHost()
    {
        Files.WithFile("sys/fs/cgroup/cgroup.controllers", "cpu\n").WithFile("proc/stat", "cpu 1\nbtime 1000\n")
            .WithFile("proc/vmstat", "nr_free_pages 1\noom_kill 0\n").WithFile("proc/uptime", "1000.00 900.00\n");
        _helper = new FakeHelperHost(Files.Root, "containers");
        _names = ContainerNameResolver.Create(Files.Root, Clock, CrashFile);
        CreateCollectors();
    }

    public KernelTree Files { get; } = new();

    public ManualTimeProvider Clock { get; } = new(DateTimeOffset.FromUnixTimeSeconds(1_700_000_000));

    public CgroupCollector Collector { get; private set; }

    public string CrashFile => Path.Combine(Files.Root, CrashTracker.FileName);

    /// <summary>The values of the latest sample, keyed by series.</summary>
    public Dictionary<string, long> Values { get; private set; } = [];

    public IEnumerable<string> Containers => Collector.Descriptors.Where(d => d.Name == "container.cpu.time")
        .Select(d => d.Attribute("container")!);

    /// <summary>
    /// Returns the number of restarts visible to an alert rule, which is the sum of increases between consecutive samples with the same
    /// schema.
    /// </summary>
    public long GetRestartCount(string name) => _increases.GetValueOrDefault($"container.restarts{{container={name}}}");

    public long GetRestartCount(string name, string podNamespace) =>
        _increases.GetValueOrDefault($"container.restarts{{container={name},namespace={podNamespace}}}");

    public string? GetReason(string name, string fault) => Collector.Descriptors
        .SingleOrDefault(d => d.Name == ReasonMetrics.ContainerMetric && d.Attribute("container") == name && d.Attribute("fault") == fault)
        ?.Attribute("reason");

    public void AddCgroup(string path, int? pid = null) => Files
        .WithFile($"sys/fs/cgroup/{path}/cpu.stat", "usage_usec 5\n")
        .WithFile($"sys/fs/cgroup/{path}/cgroup.procs", pid is null ? "" : $"{pid}\n");

    public void RemoveCgroup(string path)
    {
        // Open cgroup files become unreadable when the cgroup is removed. Truncating the file simulates that behavior.
        Files.WithFile($"sys/fs/cgroup/{path}/cpu.stat", "");
        Directory.Delete($"{Files.Sys}/fs/cgroup/{path}", recursive: true);
    }

    public void AddProcess(int id, int parent, params string[] command) => Files
        .WithFile($"proc/{id}/stat", $"{id} (x) S {parent} 1 1\n")
        .WithFile($"proc/{id}/cmdline", string.Join('\0', command) + '\0');

    public void RestartAgent()
    {
        Collector.Dispose();
        _vmstat.Dispose();
        _names = ContainerNameResolver.Create(Files.Root, Clock, CrashFile);
        CreateCollectors();
        Values = [];
        _tick = 0;
    }

    public void CollectFor(int seconds)
    {
        for (var s = 0; s < seconds; s++)
        {
            Clock.Advance(TimeSpan.FromSeconds(1));
            var previousDescriptors = Collector.Descriptors;
            var tick = new CollectorTick(_tick, TimeSpan.FromSeconds(_tick++ == 0 ? 0 : 1));
            _vmstat.Read(tick);
            Collector.Read(tick);
            Assert.True(_names.Poller.PendingPoll.Wait(TimeSpan.FromSeconds(30)));
            var values = new long[Collector.Descriptors.Length];
            Collector.Write(values);
            var previous = Values;
            Values = Collector.Descriptors.Zip(values).ToDictionary(p => p.First.ToString(), p => p.Second);
            foreach (var (key, value) in Values.Where(_ => previousDescriptors == Collector.Descriptors))
            {
                _increases[key] = _increases.GetValueOrDefault(key) + value - previous[key];
            }
        }
    }

    public void Dispose()
    {
        Collector.Dispose();
        _vmstat.Dispose();
        _helper.Dispose();
        Files.Dispose();
    }

    [MemberNotNull(nameof(Collector), nameof(_vmstat))]
    private void CreateCollectors()
    {
        var oomKills = new OomKillTracker(Files.Root);
        _vmstat = new VmstatCollector($"{Files.Root}/proc", oomKills);
        Collector = new CgroupCollector(Files.Root, _names) { OomKills = oomKills };
    }
}
