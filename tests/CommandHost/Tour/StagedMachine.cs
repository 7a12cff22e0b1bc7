using ClusterMonitor.Messages;
using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.CommandHost.Tour;

/// <summary>A host with fixed processes and workloads.</summary>
internal sealed class StagedMachine(string name, TimeProvider time) : IMachine
{
    private const long Mib = 1 << 20;

    private readonly long _bootedMs = time.GetUtcNow().AddDays(-17).AddHours(-4).ToUnixTimeMilliseconds();

    public IProgramRunner Programs => throw new NotSupportedException("A staged machine runs no programs.");

    public MachineInfo GetMachineInfo() => new("Debian GNU/Linux 13 (trixie)", "Linux 6.12.43-amd64", 8, 32_768 * Mib, _bootedMs);

    public IEnumerable<ICollector> CreateCollectors(WatchList watchedCommands) => [];

    public int? CountProcesses(string program) => null;

    public ILiveTable CreateProcessTable() => new FixedTable(nowMs => new ProcessList
    {
        TimeMs = nowMs,
        Total = 43,
        Processes =
        {
            CreateProcess(812, "postgres", "postgres", 14_200, 1330),
            CreateProcess(1904, "prometheus-node-exporter", "prometheus", 3100, 24),
            CreateProcess(455, "nginx", "www-data", 2100, 90),
            Enumerable.Range(0, 40).Select(index => CreateProcess(2000 + index, $"kworker/u16:{index}-events_unbound", "root", 0, 0)),
        },
    });

    public ILiveTable CreateContainerTable() => CreateTable(
        TourNodes.Web,
        CreateWorkload("shop-checkout-service-1", 3800, "unhealthy", "registry.example/shop/checkout-service:2027.01.4"),
        CreateWorkload("shop-frontend-1", 1200, "healthy", "registry.example/shop/frontend:2027.01.4"));

    public ILiveTable CreateUnitTable() => CreateTable(
        TourNodes.Database, CreateWorkload("postgresql@17-main.service", 14_200), CreateWorkload("systemd-journald.service", 100));

    public ILiveTable CreateApplicationTable() => CreateTable(TourNodes.Database, new WorkloadLine
    {
        Name = "postgresql",
        State = "needs-setup",
        Application = new ApplicationInfo
        {
            Type = "postgresql",
            Address = "/run/postgresql/.s.PGSQL.5432",
            State = ApplicationState.ApplicationNeedsSetup,
            Message = "the role clustermonitor does not exist, so only the availability of the server is monitored",
            Setup = "CREATE ROLE clustermonitor LOGIN IN ROLE pg_monitor;",
            Discovered = true,
            SinceMs = _bootedMs,
        },
    });

    public ILiveTable CreateKubernetesTable() => CreateTable(TourNodes.Cache, new WorkloadLine
    {
        Name = "image-resizer",
        State = "degraded",
        Output = "pod image-resizer-6d4cf56db6-x7k2p is in CrashLoopBackOff after 14 restarts",
        Kubernetes = new() { Application = "kubernetes", Namespace = "media", Kind = "Deployment", Desired = 3, Available = 2 },
    });

    private ProcessLine CreateProcess(int pid, string command, string user, int cpuPermyriad, long memoryMib) => new()
    {
        Pid = pid,
        Parent = 1,
        Name = command,
        User = user,
        CpuPermyriad = cpuPermyriad,
        ResidentBytes = memoryMib * Mib,
        Threads = 1,
        StartedMs = _bootedMs,
    };

    private WorkloadLine CreateWorkload(string workload, int cpuPermyriad, string health = "", string image = "") => new()
    {
        Name = workload,
        State = "running",
        Health = health,
        Image = image,
        CpuPermyriad = cpuPermyriad,
        MemoryBytes = 412 * Mib,
        MemoryLimitBytes = 2048 * Mib,
        StartedMs = _bootedMs,
    };

    private FixedTable CreateTable(string node, params WorkloadLine[] lines) =>
        new(nowMs => name == node ? new WorkloadList { TimeMs = nowMs, Workloads = { lines } } : new WorkloadList { TimeMs = nowMs });

    private sealed class FixedTable(Func<long, object> create) : ILiveTable
    {
        public bool HasBaseline => true;

        public object CreateSnapshot(TimeProvider timeProvider) => create(timeProvider.GetUtcNow().ToUnixTimeMilliseconds());

        public void Reset()
        {
        }
    }
}
