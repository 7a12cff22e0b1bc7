using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

/// <summary>A process that was recognized as an application.</summary>
/// <param name="Pids">The processes whose listening sockets belong to the application.</param>
internal sealed record RecognizedProcess(ApplicationType Type, DiscoveredProcess Process, ImmutableArray<int> Pids)
{
    /// <summary>Gets the directory of the process's cgroup, or null if it is the root cgroup or unknown.</summary>
    public string? CgroupDirectory { get; init; }

    /// <summary>Gets whether the process has a controlling terminal, which indicates that it was started manually.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>Gets whether the process started so recently that it may not have opened its sockets yet.</summary>
    public bool IsStarting { get; init; }

    public ImmutableArray<PublishedPort> PublishedPorts { get; init; } = [];
}

/// <summary>Finds the main processes of applications by their program name or container labels.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class ProcessFinder(string root, ImmutableArray<ApplicationType> types, ContainerNameResolver containers, TimeProvider time)
{
    // TASK_COMM_LEN without the terminator. The kernel truncates longer names.
    private const int MaxNameLength = 15;
    private const int MaxPidsPerApplication = 32;
    private const int MaxCommandLineLength = 32;
    private const double ClockTicksPerSecond = 100;
    private const double StartupSeconds = 10;

    private static readonly TimeSpan EngineTimeout = TimeSpan.FromSeconds(10);

    private readonly string _procPath = $"{root}/proc";
    private readonly CgroupProcessReader _processReader = new($"{root}/proc");
    private HashSet<string> _seenContainerIds = [];
    private CgroupTree? _cgroups;

    private CgroupTree Cgroups => _cgroups ??= new CgroupTree($"{root}/sys");

    /// <summary>Returns the applications in the order in which they started.</summary>
    public async Task<List<RecognizedProcess>> FindAsync()
    {
        var pids = ListPids(_procPath);
        var matches = new Dictionary<int, ApplicationType>();
        foreach (var pid in pids)
        {
            if (FindType(pid) is { } type)
            {
                matches.Add(pid, type);
            }
        }

        var mainProcesses = matches.Where(m => matches.GetValueOrDefault(GetParentPid(m.Key)) != m.Value)
            .Select(m => (Type: m.Value, Pid: m.Key, Cgroup: ReadCgroup(m.Key)))
            .ToList();
        await RefreshContainersAsync([.. mainProcesses.Select(p => p.Cgroup.Container).OfType<CgroupName>()]).ConfigureAwait(false);

        var results = mainProcesses.Select(p => Describe(p.Type, GetPids(p.Type, p.Pid), p.Cgroup)).OfType<RecognizedProcess>().ToList();
        var labeled = FindLabeledContainers(pids)
            .Where(l => !results.Exists(r => r.Type == l.Type && r.Process.Container == l.Process.Container))
            .ToList();
        var uptimeSeconds = StatusFields.ParseNumber(ListeningSockets.ReadRows($"{_procPath}/uptime").FirstOrDefault()?[0]);
        return
        [
            .. results.Concat(labeled)
                .Select(r => r with { IsStarting = IsStarting(r.Process) })
                .OrderBy(r => r.Process.StartTicks),
        ];

        // The age is negative under LXCFS, which reports the container's uptime while start times are relative to the host's boot.
        bool IsStarting(DiscoveredProcess process) =>
            uptimeSeconds - (process.StartTicks / ClockTicksPerSecond) is >= 0 and < StartupSeconds;

        ImmutableArray<int> GetPids(ApplicationType type, int mainPid) => type.ListensInWorkers
            ? [mainPid, .. matches.Keys.Where(pid => GetParentPid(pid) == mainPid).TakeLast(MaxPidsPerApplication - 1)]
            : [mainPid];
    }

    public static List<int> ListPids(string procPath)
    {
        var pids = new List<int>();
        foreach (var directory in Directory.EnumerateDirectories(procPath))
        {
            if (int.TryParse(Path.GetFileName(directory.AsSpan()), NumberStyles.None, CultureInfo.InvariantCulture, out var pid))
            {
                pids.Add(pid);
            }
        }

        return pids;
    }

    private ApplicationType? FindType(int pid)
    {
        var program = ReadProgram(pid);
        foreach (var type in types)
        {
            if (type.MatchesProgram(program) && type.MatchesCommandLine(ReadCommandLine(pid)))
            {
                return type;
            }
        }

        return null;
    }

    /// <summary>Returns an empty string if the process has exited.</summary>
    private string ReadProgram(int pid)
    {
        var descriptor = NativeMethods.Open(Encoding.UTF8.GetBytes($"{_procPath}/{pid}/comm\0"));
        if (descriptor < 0)
        {
            return "";
        }

        Span<byte> buffer = stackalloc byte[64];
        var length = NativeMethods.Read(descriptor, buffer);
        NativeMethods.Close(descriptor);
        var name = Encoding.UTF8.GetString(buffer[..Math.Max(0, length)].TrimEnd((byte)'\n'));
        return name.Length == MaxNameLength && ReadCommandLine(pid) is [var path, ..]
            && Path.GetFileName(path) is var fullName && fullName.StartsWith(name, StringComparison.Ordinal)
            ? fullName
            : name;
    }

    private ImmutableArray<string> ReadCommandLine(int pid) => [.. _processReader.GetCommandLine($"{pid}").Where(a => a.Length > 0)];

    private int GetParentPid(int pid) => int.TryParse(_processReader.GetParentPid($"{pid}"), out var parent) ? parent : 0;

    private ProcessCgroup ReadCgroup(int pid)
    {
        // Each line is "ID:CONTROLLERS:PATH". The entry for cgroup v2 has no controllers.
        string[] controllers = Cgroups.IsV2 ? [""] : ["name=systemd", "memory"];
        var entries = _processReader.ReadText(pid, "cgroup").Split('\n').Select(line => line.Split(':', 3)).ToList();
        var path = controllers.Select(c => entries.Find(e => e.Length == 3 && e[1] == c)?[2]).FirstOrDefault(p => p is not null);
        var segments = (path ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries);
        var directory = segments.Length == 0 ? null : Cgroups.GetDirectory(string.Join('/', segments));
        for (var depth = segments.Length; depth > 0; depth--)
        {
            var ancestor = string.Join('/', segments[..depth]);
            if (CgroupName.FromPath(ancestor) is { Kind: not CgroupKind.Unit } container)
            {
                return new ProcessCgroup(directory, container, Cgroups.GetDirectory(ancestor));
            }
        }

        return new ProcessCgroup(directory, null, "");
    }

    /// <summary>Refreshes the container list when a new container appears, so that its name is available to this scan.</summary>
    private async Task RefreshContainersAsync(List<CgroupName> current)
    {
        var engines = containers.Poller;
        var ids = current.Where(c => c.HasEngine).Select(c => c.Id).ToHashSet();
        if ((engines.Latest is null && ContainerEngineScanner.HasSystemSocket(root))
            || ids.Except(_seenContainerIds).Any(id => engines.Latest?.Containers.ContainsKey(id) != true))
        {
            engines.Refresh(TimeSpan.Zero);
            await engines.PendingPoll.WaitAsync(EngineTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _seenContainerIds = ids;
    }

    private IEnumerable<RecognizedProcess> FindLabeledContainers(List<int> pids)
    {
        var typesById = (containers.Poller.Latest?.Containers.Values ?? [])
            .Where(c => c.IsLive && c.Labels.Count > 0)
            .Select(c => (c.Id, Type: types.FirstOrDefault(t => t.MatchesLabels(c.Labels))))
            .Where(c => c.Type is not null)
            .ToDictionary(c => c.Id, c => c.Type!, StringComparer.Ordinal);
        return typesById.Count == 0
            ? []
            : pids.Select(pid => (Pid: pid, Cgroup: ReadCgroup(pid)))
                .Where(p => p.Cgroup.Container is { } container && typesById.ContainsKey(container.Id))
                .OrderBy(p => ReadStat(p.Pid)?.StartTicks ?? long.MaxValue)
                .GroupBy(p => p.Cgroup.Container!.Value.Id)
                .Select(g => Describe(typesById[g.Key], [.. g.Take(MaxPidsPerApplication).Select(p => p.Pid)], g.First().Cgroup))
                .OfType<RecognizedProcess>();
    }

    /// <summary>Returns null if the process has exited, even if its parent has not reaped it yet.</summary>
    private (long StartTicks, bool HasTerminal)? ReadStat(int pid)
    {
        var text = _processReader.ReadText(pid, "stat");
        return text[(text.LastIndexOf(')') + 1)..].Split(' ') is [_, not "Z", _, _, _, var terminal, ..]
            && ProcessStat.TryParse(Encoding.UTF8.GetBytes(text), out var stat)
            ? (stat.StartTicks, terminal != "0")
            : null;
    }

    private RecognizedProcess? Describe(ApplicationType type, ImmutableArray<int> pids, ProcessCgroup cgroup)
    {
        var pid = pids[0];
        if (ReadStat(pid) is not var (startTicks, hasTerminal))
        {
            return null;
        }

        var info = cgroup.Container is { } name ? containers.Poller.Latest?.Containers.GetValueOrDefault(name.Id) : null;
        var process = new DiscoveredProcess(pid, ReadProgram(pid), startTicks, [.. ReadCommandLine(pid).Take(MaxCommandLineLength)])
        {
            Container = cgroup.Container is not { } container ? null
                : containers.Resolve(container, cgroup.ContainerDirectory, TimeSpan.MaxValue) is { Length: > 0 } resolved ? resolved
                : container.FallbackName,
            Labels = info?.Labels ?? ImmutableDictionary<string, string>.Empty,
        };
        return new RecognizedProcess(type, process, pids)
        {
            CgroupDirectory = cgroup.Directory,
            IsInteractive = hasTerminal,
            PublishedPorts = info?.PublishedPorts.ToImmutableArray() ?? [],
        };
    }

    private readonly record struct ProcessCgroup(string? Directory, CgroupName? Container, string ContainerDirectory);
}
