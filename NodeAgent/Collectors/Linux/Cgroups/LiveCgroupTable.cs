using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Provides the live list of containers or systemd services on this host. Exited containers are included if an engine still lists them.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="names">Resolves container names and provides the engine state.</param>
/// <param name="listUnits">True to list systemd services instead of containers.</param>
internal sealed class LiveCgroupTable(string root, ContainerNameResolver names, SystemdWatcher systemd, bool listUnits) : ILiveTable
{
    private const int ShortIdLength = 12;

    // Process start times and the system uptime are measured in hundredths of a second.
    private const int MillisecondsPerClockTick = 10;

    private static readonly TimeSpan EngineRefreshInterval = TimeSpan.FromSeconds(30);

    private readonly CgroupTree _tree = new($"{root}/sys");
    private readonly PhysicalDiskFilter _diskFilter = new($"{root}/sys", "dev/block");
    private readonly CgroupProcessReader _processReader = new($"{root}/proc");
    private readonly byte[] _buffer = new byte[16 * 1024];
    private Dictionary<string, CgroupCounters>? _previousCountersByPath;
    private Dictionary<long, NetworkUsage> _previousTrafficByNetwork = [];
    private long _lastRefreshTimestamp;

    public bool HasBaseline => _previousCountersByPath is not null;

    public void Reset() => _previousCountersByPath = null;

    public object CreateSnapshot(TimeProvider time)
    {
        var now = time.GetTimestamp();
        var seconds = HasBaseline ? time.GetElapsedTime(_lastRefreshTimestamp, now).TotalSeconds : 0;
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var bootTimeMs = nowMs - KernelUptime.ReadMs($"{root}/proc");
        var countersByPath = new Dictionary<string, CgroupCounters>(StringComparer.Ordinal);
        var running = new List<(WorkloadLine Row, string Directory)>();
        foreach (var cgroup in _tree.Find(listUnits))
        {
            if (CreateRow(cgroup, countersByPath, seconds, bootTimeMs) is { } row)
            {
                running.Add((row, _tree.GetDirectory(cgroup.Path)));
            }
        }

        var rows = running.ConvertAll(workload => workload.Row);
        if (listUnits)
        {
            MergeSystemdState(rows);
        }
        else
        {
            AddNetworkRates(running, seconds);
            MergeEngineState(rows);
        }

        foreach (var row in rows)
        {
            row.HasProblem |= row is { Health: "unhealthy", State: "running" } || row.State is "failed" or "restarting" or "dead";
        }

        _previousCountersByPath = countersByPath;
        _lastRefreshTimestamp = now;
        return WorkloadLimiter.Apply(rows, nowMs);
    }

    private static int ComputePermyriad(long current, long previous, double seconds) =>
        current < 0 || previous < 0 || seconds <= 0 ? 0 : (int)Math.Min(int.MaxValue, Math.Max(0, current - previous) / seconds / 100);

    private static long ComputeRate(long current, long previous, double seconds) =>
        current < 0 ? -1 : previous < 0 || seconds <= 0 ? 0 : (long)(Math.Max(0, current - previous) / seconds);

    private static string GetEngineName(CgroupKind kind) => kind switch
    {
        CgroupKind.VirtualMachine => "vm",
        CgroupKind.Unit => "systemd",
        CgroupKind.Podman => "podman",
        CgroupKind.Kubernetes => "kubernetes",
        CgroupKind.Lxc => "lxc",
        _ => "docker",
    };

    private WorkloadLine? CreateRow(Cgroup cgroup, Dictionary<string, CgroupCounters> countersByPath, double seconds, long bootTimeMs)
    {
        using var files = new CgroupFiles(_tree, cgroup.Path);
        var cpu = files.ReadCpu(_buffer);
        var usage = files.Read(_buffer, _diskFilter);
        var directory = _tree.GetDirectory(cgroup.Path);
        var id = cgroup.Name.Id;
        var hasId = cgroup.Name.HasOpaqueId;
        var name = names.Resolve(cgroup.Name, directory, TimeSpan.Zero) ?? cgroup.Name.FallbackName;
        var startTicks = _processReader.GetStartTicks(directory);
        if (name.Length == 0 || (cpu == MetricValue.Missing && startTicks == 0))
        {
            return null; // The cgroup belongs to a pod sandbox or an exited container.
        }

        // Compare start times because a new cgroup can reuse the same path.
        var current = new CgroupCounters(startTicks, cpu, usage);
        countersByPath[cgroup.Path] = current;
        var previous = _previousCountersByPath is not null && _previousCountersByPath.TryGetValue(cgroup.Path, out var existing)
            && existing.StartTicks == startTicks
            ? existing
            : current;
        return new WorkloadLine
        {
            Engine = GetEngineName(cgroup.Name.Kind),
            Name = name,
            Id = hasId ? id[..ShortIdLength] : "",
            State = "running",
            StartedMs = startTicks == 0 ? 0 : bootTimeMs + (startTicks * MillisecondsPerClockTick),
            CpuPermyriad = ComputePermyriad(cpu, previous.CpuMicroseconds, seconds),
            MemoryBytes = Math.Max(-1, usage.WorkingSetBytes),
            MemoryLimitBytes = Math.Max(-1, usage.MemoryLimitBytes),
            ReadBytesPerS = ComputeRate(usage.BytesRead, previous.Usage.BytesRead, seconds),
            WriteBytesPerS = ComputeRate(usage.BytesWritten, previous.Usage.BytesWritten, seconds),
            ThrottledPermyriad = ComputePermyriad(usage.ThrottledMicroseconds, previous.Usage.ThrottledMicroseconds, seconds),
        };
    }

    private void AddNetworkRates(List<(WorkloadLine Row, string Directory)> containers, double seconds)
    {
        var trafficByNetwork = new Dictionary<long, NetworkUsage>();
        foreach (var ((row, _), network) in ContainerNetwork.Assign($"{root}/proc", containers, c => c.Directory, assignedIds: []))
        {
            using var file = new CgroupFile(network.Path);
            var current = NetworkUsage.Parse(file.Read(_buffer));
            trafficByNetwork[network.Id] = current;
            if (current != NetworkUsage.None && _previousTrafficByNetwork.TryGetValue(network.Id, out var previous))
            {
                row.RxBytesPerS = ComputeRate(current.BytesReceived, previous.BytesReceived, seconds);
                row.TxBytesPerS = ComputeRate(current.BytesSent, previous.BytesSent, seconds);
            }
        }

        _previousTrafficByNetwork = trafficByNetwork;
    }

    /// <summary>Merges unit states from systemd and adds failed services, which do not have a cgroup.</summary>
    private void MergeSystemdState(List<WorkloadLine> rows)
    {
        // A nested systemd instance in an unrecognized cgroup can have units with the same names.
        var byName = rows.DistinctBy(l => l.Name).ToDictionary(l => l.Name, StringComparer.Ordinal);
        foreach (var unit in systemd.Units.Where(u => u.Name.EndsWith(".service", StringComparison.Ordinal)))
        {
            var state = unit is SystemdUnit { IsWaitingForRestart: true } ? "restarting" : unit.ActiveState;
            if (byName.TryGetValue(unit.Name, out var row))
            {
                row.State = state == "active" ? "running" : state;
            }
            else if (state is "failed" or "restarting")
            {
                rows.Add(CreateStoppedRow("systemd", unit.Name, state));
            }
        }
    }

    private static WorkloadLine CreateStoppedRow(string engine, string name, string state) => new()
    {
        Engine = engine,
        Name = name,
        State = state,
        MemoryBytes = -1,
        MemoryLimitBytes = -1,
        ReadBytesPerS = -1,
        WriteBytesPerS = -1,
    };

    /// <summary>
    /// Merges the image, state and health from the engine. The engine is queried in the background, so new results appear on the next
    /// refresh.
    /// </summary>
    private void MergeEngineState(List<WorkloadLine> rows)
    {
        names.Poller.Refresh(EngineRefreshInterval);
        var byId = rows.Where(l => l.Id.Length > 0).ToDictionary(l => l.Id, StringComparer.Ordinal);
        var snapshot = names.Poller.Latest;
        foreach (var container in snapshot?.Containers.Values ?? [])
        {
            var row = byId.GetValueOrDefault(container.Id[..Math.Min(ShortIdLength, container.Id.Length)]);
            var hasCgroup = row is not null;
            if (row is null)
            {
                row = CreateStoppedRow(container.Engine, container.Name, container.State);
                row.Id = container.Id[..Math.Min(ShortIdLength, container.Id.Length)];
                rows.Add(row);
            }

            row.Image = container.Image;

            // The container might have started or exited since the engine snapshot was taken.
            row.State = (row.StartedMs > 0, container.State) switch
            {
                (_, "running") when !hasCgroup => "ended",
                (true, "created") => "running",
                (true, var state) when state.StartsWith("exited", StringComparison.Ordinal) => "running",
                var (_, state) => state,
            };
            row.Health = container.Health;
            row.HasProblem = row.State != "running" && snapshot!.CrashedContainers.Any(c => c.Id == container.Id);
        }
    }

    private readonly record struct CgroupCounters(long StartTicks, long CpuMicroseconds, CgroupUsage Usage);
}
