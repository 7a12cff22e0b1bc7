using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>A machine with Linux, by the files of /proc and /sys.</summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
/// <param name="jobs">Takes the runs of what timers start; null: nobody asks for them.</param>
/// <param name="inventory">The parts that the machine has had; null: nothing is known.</param>
internal sealed class LinuxMachine(string root, TimeProvider time, JobRegistry? jobs = null, HardwareInventory? inventory = null) : IMachine
{
    private readonly string _proc = $"{root}/proc";
    private readonly string _sys = $"{root}/sys";
    private readonly ContainerNames _containers = ContainerNames.Of(root, time);
    private readonly SystemdWatch _systemd = new(new SystemdBus(root, time), jobs ?? new JobRegistry(null, time, _ => { }), time);

    public ILocalPrograms Programs { get; } = new LinuxPrograms(root);

    public MachineInfo Look() => MachineInfoReader.Read(time, root);

    /// <summary>A new collector needs its file and a line here.</summary>
    public IEnumerable<ICollector> Collectors(WatchedCommands watched)
    {
        var parts = inventory ?? new HardwareInventory();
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
            new FanCollector(_sys, parts),
            new PowerSupplyCollector(_sys),
            new UpsCollector(root, parts),
            new GpuCollector(_sys, parts),
            new NvidiaCollector(_proc, _sys, parts),
            new RaidCollector(_sys, parts),
            new PoolCollector(_proc, _sys, helper, parts),
            new UptimeCollector(_proc),
            new ProcessCollector(_proc),
            new WatchedProcessCollector(_proc, watched),
            new DiskHealthCollector(root, helper, parts),
            new UpdatesCollector(root, helper, time),
            new CgroupCollector(root, _containers),
            new CgroupCollector(root, _containers, watched),
            new UnitCollector("systemd", _systemd, watched),
        ];
    }

    public int? CountProcesses(string program)
    {
        var watched = new WatchedCommands();
        watched.Use([program], []);
        using var processes = new WatchedProcessCollector(_proc, watched);
        processes.Read(default);
        Span<long> count = [0];
        processes.Write(count);
        return (int)count[0];
    }

    public ILiveTable Processes() => new RunningProcesses(_proc, $"{root}/etc/passwd");

    public ILiveTable Containers() => new RunningCgroups(root, _containers, _systemd, units: false);

    public ILiveTable Units() => new RunningCgroups(root, _containers, _systemd, units: true);
}
