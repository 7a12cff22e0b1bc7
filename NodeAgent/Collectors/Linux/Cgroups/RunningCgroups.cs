using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// All containers of this machine, or all services, as they are while somebody looks; also containers that have ended, if an engine lists
/// them.
/// </summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
/// <param name="names">Names and engines of containers.</param>
/// <param name="units">The services of systemd instead.</param>
internal sealed class RunningCgroups(string root, ContainerNames names, SystemdWatch systemd, bool units) : ILiveTable
{
    private const int ShortId = 12;

    // Of processes and uptime: a hundredth of a second.
    private const int TickMs = 10;

    private static readonly TimeSpan EngineEvery = TimeSpan.FromSeconds(30);

    private readonly CgroupTree _tree = new($"{root}/sys");
    private readonly DiskLayers _disks = new($"{root}/sys", "dev/block");
    private readonly CgroupProcesses _processes = new($"{root}/proc");
    private readonly byte[] _buffer = new byte[16 * 1024];
    private Dictionary<string, Seen>? _before;
    private long _lookedAt;

    public bool HasLooked => _before is not null;

    public void Forget() => _before = null;

    public object Look(TimeProvider time)
    {
        var now = time.GetTimestamp();
        var seconds = HasLooked ? time.GetElapsedTime(_lookedAt, now).TotalSeconds : 0;
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        using var uptime = new KernelFile($"{root}/proc/uptime");
        var bootedMs = nowMs - (new KernelText(uptime.Read()).NextDecimal(2) * TickMs);
        var seen = new Dictionary<string, Seen>(StringComparer.Ordinal);
        var lines = new List<WorkloadLine>();
        foreach (var cgroup in _tree.Find(units))
        {
            if (Look(cgroup, seen, seconds, bootedMs) is { } line)
            {
                lines.Add(line);
            }
        }

        if (units)
        {
            AskSystemd(lines);
        }
        else
        {
            AskEngine(lines);
        }

        lines.ForEach(l => l.InTrouble = l is { Health: "unhealthy", State: "running" } || l.State is "failed" or "restarting" or "dead");
        _before = seen;
        _lookedAt = now;
        return WorkloadLimit.Apply(lines, nowMs);
    }

    private static int Share(long now, long before, double seconds) =>
        now < 0 || before < 0 || seconds <= 0 ? 0 : (int)Math.Min(int.MaxValue, Math.Max(0, now - before) / seconds / 100);

    private static long Rate(long now, long before, double seconds) =>
        now < 0 ? -1 : before < 0 || seconds <= 0 ? 0 : (long)(Math.Max(0, now - before) / seconds);

    private static string Word(CgroupKind kind) => kind switch
    {
        CgroupKind.VirtualMachine => "vm",
        CgroupKind.Unit => "systemd",
        CgroupKind.Podman => "podman",
        CgroupKind.Kubernetes => "kubernetes",
        CgroupKind.Lxc => "lxc",
        _ => "docker",
    };

    private WorkloadLine? Look(Cgroup cgroup, Dictionary<string, Seen> seen, double seconds, long bootedMs)
    {
        using var files = new CgroupFiles(_tree, cgroup.Path);
        var cpu = files.ReadCpu(_buffer);
        var usage = files.Read(_buffer, _disks);
        var folder = _tree.FolderOf(cgroup.Path);
        var id = cgroup.Name.Id;
        var hasId = cgroup.Name.HasNumber;
        var name = names.Of(cgroup.Name, folder, TimeSpan.Zero) ?? cgroup.Name.FallbackName;
        var started = _processes.StartOf(folder);
        if (name.Length == 0 || (cpu == MetricValue.Missing && started == 0))
        {
            return null; // it holds a pod's network, or has just ended
        }

        // One of the same path may have been another one.
        var now = new Seen(started, cpu, usage);
        seen[cgroup.Path] = now;
        var before = _before is not null && _before.TryGetValue(cgroup.Path, out var same) && same.Started == started ? same : now;
        return new WorkloadLine
        {
            Engine = Word(cgroup.Name.Kind),
            Name = name,
            Id = hasId ? id[..ShortId] : "",
            State = "running",
            StartedMs = started == 0 ? 0 : bootedMs + (started * TickMs),
            CpuPermyriad = Share(cpu, before.Cpu, seconds),
            MemoryBytes = Math.Max(-1, usage.Memory),
            MemoryLimitBytes = Math.Max(-1, usage.MemoryLimit),
            ReadBytesPerS = Rate(usage.Read, before.Usage.Read, seconds),
            WriteBytesPerS = Rate(usage.Written, before.Usage.Written, seconds),
            ThrottledPermyriad = Share(usage.Throttled, before.Usage.Throttled, seconds),
        };
    }

    /// <summary>Failed services no longer have a cgroup.</summary>
    private void AskSystemd(List<WorkloadLine> lines)
    {
        var byName = lines.ToDictionary(l => l.Name, StringComparer.Ordinal);
        foreach (var unit in systemd.Units.Where(u => u.Name.EndsWith(".service", StringComparison.Ordinal)))
        {
            var state = unit is SystemdUnit { IsWaitingForRestart: true } ? "restarting" : unit.Active;
            if (byName.TryGetValue(unit.Name, out var line))
            {
                line.State = state == "active" ? "running" : state;
            }
            else if (state is "failed" or "restarting")
            {
                lines.Add(Ended("systemd", unit.Name, state));
            }
        }
    }

    private static WorkloadLine Ended(string engine, string name, string state) => new()
    {
        Engine = engine,
        Name = name,
        State = state,
        MemoryBytes = -1,
        MemoryLimitBytes = -1,
        ReadBytesPerS = -1,
        WriteBytesPerS = -1,
    };

    /// <summary>Image, state and health are the engine's. It is asked in the background, so its answer shows at the next look.</summary>
    private void AskEngine(List<WorkloadLine> lines)
    {
        names.Engines.Refresh(EngineEvery);
        var byId = lines.Where(l => l.Id.Length > 0).ToDictionary(l => l.Id, StringComparer.Ordinal);
        foreach (var facts in names.Engines.Latest?.Containers.Values ?? [])
        {
            var line = byId.GetValueOrDefault(facts.Id[..Math.Min(ShortId, facts.Id.Length)]);
            var hasCgroup = line is not null;
            if (line is null)
            {
                line = Ended(facts.Engine, facts.Name, facts.State);
                line.Id = facts.Id[..Math.Min(ShortId, facts.Id.Length)];
                lines.Add(line);
            }

            line.Image = facts.Image;

            // Since the engine's answer it may have ended, or started.
            line.State = (line.StartedMs > 0, facts.State) switch
            {
                (_, "running") when !hasCgroup => "ended",
                (true, "created") => "running",
                (true, var state) when state.StartsWith("exited", StringComparison.Ordinal) => "running",
                var (_, state) => state,
            };
            line.Health = facts.Health;
        }
    }

    private readonly record struct Seen(long Started, long Cpu, CgroupUsage Usage);
}
