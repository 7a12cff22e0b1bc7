using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Provides the collectors for a Linux host, based on /proc and /sys.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="jobs">The registry that records runs of systemd timers, or null to discard them.</param>
/// <param name="inventory">The previously detected hardware, or null to start with an empty inventory.</param>
internal sealed class LinuxMachine(string root, TimeProvider time, JobRegistry? jobs = null, HardwareInventory? inventory = null) : IMachine
{
    private readonly string _proc = $"{root}/proc";
    private readonly string _sys = $"{root}/sys";
    private readonly ContainerNameResolver _containerNames = ContainerNameResolver.Create(root, time);
    private readonly SystemdWatcher _systemd = new(new SystemdBus(root, time), jobs ?? new JobRegistry(null, time, _ => { }), time);

    public ILocalPrograms Programs { get; } = new LinuxProgramRunner(root);

    public MachineInfo GetMachineInfo() => MachineInfoReader.Read(time, root);

    public IEnumerable<ICollector> CreateCollectors(WatchedCommands watched)
    {
        var hardware = inventory ?? new HardwareInventory();
        var helper = new HelperClient(root, time);
        return
        [
            new StatCollector(_proc),
            new LoadavgCollector(_proc),
            new MeminfoCollector(_proc),
            new VmstatCollector(_proc),
            new FilesystemCollector(root),
            new DiskstatsCollector(_proc, _sys),
            new NetDevCollector(_proc, _sys),
            new PressureCollector(_proc),
            new TemperatureCollector(_sys),
            new FanCollector(_sys, hardware),
            new PowerSupplyCollector(_sys),
            new UpsCollector(root, hardware),
            new GpuCollector(_sys, hardware),
            new NvidiaCollector(_proc, _sys, hardware),
            new RaidCollector(_sys, hardware),
            new PoolCollector(_proc, _sys, helper, hardware),
            new UptimeCollector(_proc),
            new ProcessCollector(_proc),
            new WatchedProcessCollector(_proc, watched),
            new DiskHealthCollector(root, helper, hardware),
            new UpdatesCollector(root, helper, time),
            new CgroupCollector(root, _containerNames),
            new CgroupCollector(root, _containerNames, watched),
            new UnitCollector("systemd", _systemd, watched),
        ];
    }

    public int? CountProcesses(string program)
    {
        var watched = new WatchedCommands();
        watched.Update([program], []);
        using var processes = new WatchedProcessCollector(_proc, watched);
        processes.Read(default);
        Span<long> count = [0];
        processes.Write(count);
        return (int)count[0];
    }

    public ILiveTable CreateProcessTable() => new LiveProcessTable(_proc, $"{root}/etc/passwd");

    public ILiveTable CreateContainerTable() => new LiveCgroupTable(root, _containerNames, _systemd, listUnits: false);

    public ILiveTable CreateUnitTable() => new LiveCgroupTable(root, _containerNames, _systemd, listUnits: true);
}
