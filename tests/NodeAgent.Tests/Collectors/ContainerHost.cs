using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>A machine with cgroup v2 and the helper, measured by the container collector in simulated time.</summary>
internal sealed class ContainerHost : IDisposable
{
    private readonly StandInHelper _helper;
    private readonly ContainerNames _names;
    private readonly Dictionary<string, long> _increases = [];
    private long _tick;

    public ContainerHost()
    {
        Files.With("sys/fs/cgroup/cgroup.controllers", "cpu\n").With("proc/stat", "cpu 1\nbtime 1000\n");
        _helper = new StandInHelper(Files.Root, "containers");
        _names = ContainerNames.Of(Files.Root, Clock);
        Collector = new CgroupCollector(Files.Root, _names);
    }

    public KernelTree Files { get; } = new();

    public TestClock Clock { get; } = new(DateTimeOffset.FromUnixTimeSeconds(1_700_000_000));

    public CgroupCollector Collector { get; }

    /// <summary>The latest sample.</summary>
    public Dictionary<string, long> Values { get; private set; } = [];

    public IEnumerable<string> Containers => Collector.Descriptors.Where(d => d.Name == "container.cpu.time")
        .Select(d => d.Attributes.Single().Value);

    /// <summary>The restarts that a rule has seen: increases between two samples with the same columns.</summary>
    public long RestartsOf(string name) => _increases.GetValueOrDefault($"container.restarts{{container={name}}}");

    public void AddCgroup(string path, int? process = null) => Files
        .With($"sys/fs/cgroup/{path}/cpu.stat", "usage_usec 5\n")
        .With($"sys/fs/cgroup/{path}/cgroup.procs", process is null ? "" : $"{process}\n");

    public void RemoveCgroup(string path)
    {
        // The kernel's open files can't be read after their cgroup is removed.
        Files.With($"sys/fs/cgroup/{path}/cpu.stat", "");
        Directory.Delete($"{Files.Sys}/fs/cgroup/{path}", recursive: true);
    }

    public void AddProcess(int id, int parent, params string[] command) => Files
        .With($"proc/{id}/stat", $"{id} (x) S {parent} 1 1\n")
        .With($"proc/{id}/cmdline", string.Join('\0', command) + '\0');

    public void Run(int seconds)
    {
        for (var s = 0; s < seconds; s++)
        {
            Clock.Advance(TimeSpan.FromSeconds(1));
            var columns = Collector.Descriptors;
            Collector.Read(new CollectorTick(_tick, TimeSpan.FromSeconds(_tick++ == 0 ? 0 : 1)));
            Assert.True(_names.Engines.Pending.Wait(TimeSpan.FromSeconds(30)));
            var values = new long[Collector.Descriptors.Length];
            Collector.Write(values);
            var previous = Values;
            Values = Collector.Descriptors.Zip(values).ToDictionary(p => p.First.ToString(), p => p.Second);
            foreach (var (key, value) in Values.Where(_ => columns == Collector.Descriptors))
            {
                _increases[key] = _increases.GetValueOrDefault(key) + value - previous[key];
            }
        }
    }

    public void Dispose()
    {
        Collector.Dispose();
        _helper.Dispose();
        Files.Dispose();
    }
}
