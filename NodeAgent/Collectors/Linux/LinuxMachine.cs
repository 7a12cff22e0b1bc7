using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Guests;
using ClusterMonitor.NodeAgent.Collectors.Linux.Processes;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Collectors.Programs;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Provides the collectors for a Linux host, based on /proc and /sys.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="jobs">The registry that records runs of systemd timers, or null to discard them.</param>
/// <param name="inventory">The previously detected hardware, or null to start with an empty inventory.</param>
/// <param name="crashFile">The file that records crashed containers, or null to disable persistence.</param>
/// <param name="helperClient">The client of the privileged helper, or null to use one that requests any task.</param>
internal sealed class LinuxMachine(
    string root,
    TimeProvider time,
    JobRegistry? jobs = null,
    HardwareInventory? inventory = null,
    string? crashFile = null,
    HelperClient? helperClient = null) : IMachine
{
    private readonly string _procPath = $"{root}/proc";
    private readonly string _sysPath = $"{root}/sys";
    private readonly ContainerNameResolver _containerNameResolver = ContainerNameResolver.Create(root, time, crashFile, helperClient);
    private readonly SystemdWatcher _systemd = new(new SystemdBusClient(root, time), jobs ?? new JobRegistry(null, time, _ => { }), time);
    private ContainerRunWatcher? _containerRuns;

    private ProcessSources ProcessSources =>
        field ??= new ProcessSources(root, time, _containerNameResolver, helperClient ?? new HelperClient(root, time));

    public IProgramRunner Programs { get; } = new LinuxProgramRunner(root);

    public string LogDirectory => $"{root}/var/log";

    public WorkloadTracker Workloads => _systemd.Workloads;

    public ContainerNameResolver Containers => _containerNameResolver;

    public string UnreadableProcessHint => "a process hangs, or /proc is mounted with hidepid";

    public bool HasHostMetrics { get; init; } = true;

    public MachineInfo GetMachineInfo()
    {
        // Otherwise, the host's capacity would be counted twice, and a move to another host would look like a reboot.
        var info = MachineInfoReader.Read(time, root);
        return HasHostMetrics ? info : info with { Cores = 0, MemoryBytes = 0, BootTimeMs = 0 };
    }

    public IEnumerable<ICollector> CreateCollectors(WatchList watched)
    {
        if (!HasHostMetrics)
        {
            return [];
        }

        var hardware = inventory ?? new HardwareInventory();
        var helper = helperClient ?? new HelperClient(root, time);
        var oomKills = new OomKillTracker(root, _systemd);
        var network = new NetDevCollector(_procPath, _sysPath);
        var filesystems = new FilesystemCollector(root, helper, hardware, time);
        var processes = new ProcessCollector(ProcessSources, watched);
        var victims = new OomVictimTracker(root, ProcessSources, processes.Scanner);
        return
        [
            .. LxcGuest.IsGuest(root) ? CreateGuestCollectors() : CreateHostCollectors(helper, hardware, filesystems, oomKills, victims),
            filesystems,
            new FilesystemHealthCollector(root, filesystems, hardware),
            new ExpectedMountCollector(root, filesystems, hardware),
            network,
            new NetClassCollector(_sysPath, network.Devices),
            new LinkHealthCollector(_sysPath, network.Devices, hardware),
            new NetstatCollector(_procPath),
            new UpsCollector(root, hardware),
            new InventoryCollector(hardware),
            new UptimeCollector(_procPath),
            processes,
            new ProgramCollector(processes, watched),
            new WatchedProcessCollector(processes, watched),
            new UpdatesCollector(root, helper, time),
            new CgroupCollector(root, _containerNameResolver) { OomKills = oomKills, OomVictims = victims },
            new CgroupCollector(root, _containerNameResolver, watched),
            new UnitCollector("systemd", _systemd, watched),
            new DiskWriterCollector(root, _containerNameResolver),
        ];
    }

    public void PollWorkloads()
    {
        if (HasHostMetrics)
        {
            _containerRuns ??= new ContainerRunWatcher(root, _containerNameResolver, Workloads, time);
            _containerRuns.Poll(_systemd.ScopeChangeCount);
        }
    }

    public int? CountProcesses(string program)
    {
        using var scanner = ProcessSources.CreateScanner();
        scanner.Identifier.NextPatterns = [program];
        return scanner.Scan() ? WatchedProcessCollector.Count(scanner, 0) : null;
    }

    public IReadOnlyDictionary<int, string> ReadProgramNames()
    {
        using var scanner = ProcessSources.CreateScanner();
        scanner.Scan();
        return scanner.Processes.ToArray().ToDictionary(process => process.Pid, process => process.Name.Text);
    }

    public ILiveTable CreateProcessTable() => new LiveProcessTable(ProcessSources);

    public ILiveTable CreateContainerTable() => new LiveCgroupTable(root, _containerNameResolver, _systemd, listUnits: false);

    public ILiveTable CreateUnitTable() => new LiveCgroupTable(root, _containerNameResolver, _systemd, listUnits: true);

    /// <summary>Creates the collectors whose sources describe the whole host, even when they are read in an LXC guest.</summary>
    private List<ICollector> CreateHostCollectors(
        HelperClient helper,
        HardwareInventory hardware,
        FilesystemCollector filesystems,
        OomKillTracker oomKills,
        OomVictimTracker victims) =>
    [
        new StatCollector(_procPath),
        new LoadavgCollector(_procPath),
        new MeminfoCollector(_procPath),
        new VmstatCollector(_procPath, oomKills) { OomVictims = victims },
        new DiskstatsCollector(_procPath, _sysPath),
        new DiskStallCollector(_procPath, _sysPath),
        new PressureCollector(_procPath),
        new KernelTableCollector(_procPath),
        new TimexCollector(),
        new EdacCollector(_procPath, _sysPath, hardware),
        new TemperatureCollector(_sysPath),
        new OverheatingCollector(_procPath, _sysPath, hardware),
        new FanCollector(_sysPath, hardware),
        new PowerSupplyCollector(_sysPath),
        new GpuCollector(_sysPath, hardware),
        new NvidiaCollector(_procPath, _sysPath, hardware),
        new RaidCollector(_sysPath, hardware),
        new StoragePoolCollector(_procPath, _sysPath, helper, hardware, filesystems),
        new DeviceMapperCollector(_sysPath, helper, hardware),
        new DiskHealthCollector(root, helper, hardware),
    ];

    private List<ICollector> CreateGuestCollectors()
    {
        var cgroups = new CgroupTree(_sysPath);

        // With cgroup v1, pressure is available only if the v2 hierarchy is mounted as well.
        var pressureDirectory = cgroups.GetDirectory("", "unified");
        List<ICollector> collectors =
        [
            new GuestCpuCollector(_procPath, cgroups),
            LxcGuest.IsVirtualized(_procPath, "meminfo") ? new MeminfoCollector(_procPath, cgroups) : new MissingLxcfsCollector(),
            new GuestPagingCollector(_procPath, cgroups),
            new PressureCollector(resource => $"{pressureDirectory}{resource}.pressure"),
        ];

        // Without the blkio statistics of cgroup v1, lxcfs returns the file of the host.
        var hasDiskStatistics = File.Exists($"{cgroups.GetDirectory("", "blkio")}blkio.io_serviced_recursive");
        if (hasDiskStatistics && LxcGuest.IsVirtualized(_procPath, "diskstats"))
        {
            collectors.Add(new DiskstatsCollector(_procPath, _sysPath));
        }

        return collectors;
    }
}
