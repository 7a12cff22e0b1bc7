using System.Net.NetworkInformation;
using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Provides the collectors for a 64-bit Windows host, using only unprivileged APIs.</summary>
internal sealed class WindowsMachine(IWindowsApi windows, IProgramRunner programs, TimeProvider time) : IMachine
{
    private const string CurrentVersionKey = @"SOFTWARE\Microsoft\Windows NT\CurrentVersion";

    // On Windows 11, the ProductName registry value still contains "Windows 10".
    private const int FirstWindows11Build = 22000;

    private readonly WindowsServiceWatcher _services = new(windows);
    private IReadOnlyList<ServiceUnit>? _polledServices;

    public IProgramRunner Programs => programs;

    public WorkloadTracker Workloads { get; } = new(time);

    public MachineInfo GetMachineInfo()
    {
        byte[] buffer = [];
        var build = windows.GetRegistryValue(CurrentVersionKey, "CurrentBuildNumber");
        var name = windows.GetRegistryValue(CurrentVersionKey, "ProductName");
        if (int.TryParse(build, CultureInfo.InvariantCulture, out var buildNumber) && buildNumber >= FirstWindows11Build)
        {
            name = name.Replace("Windows 10", "Windows 11", StringComparison.Ordinal);
        }

        var revision = windows.GetRegistryValue(CurrentVersionKey, "UBR");
        return new MachineInfo(
            NameSanitizer.Sanitize($"{name} {windows.GetRegistryValue(CurrentVersionKey, "DisplayVersion")}".Trim(), 100),
            NameSanitizer.Sanitize($"10.0.{build}{(revision.Length > 0 ? "." : "")}{revision}"),
            windows.CoreCount,
            MemoryCollector.Parse(windows.Query(WindowsInfoClass.Memory, ref buffer)).Total,
            time.GetUtcNow().ToUnixTimeMilliseconds() - (long)windows.Uptime.TotalMilliseconds);
    }

    public IEnumerable<ICollector> CreateCollectors(WatchList watched)
    {
        var processes = new WindowsProcessCollector(windows, watched);
        return
        [
            new ProcessorCollector(windows),
            new MemoryCollector(windows),
            new PagingCollector(windows),
            new VolumeCollector(windows),
            new PhysicalDiskCollector(windows),
            new InterfaceCollector(windows),
            new WindowsUptimeCollector(windows),
            processes,
            new ProgramCollector(processes, watched),
            new UnitCollector("services", _services, watched),
        ];
    }

    /// <summary>Windows does not provide the start time of a service, so events have the time of the poll that found the change.</summary>
    public void PollWorkloads()
    {
        var services = _services.Units;
        if (services.Count == 0 || ReferenceEquals(services, _polledServices))
        {
            return;
        }

        var isInitial = _polledServices is null;
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var running = services.Where(service => service.ActiveState is not ("inactive" or "failed")).Select(service => service.Name)
            .ToHashSet(StringComparer.Ordinal);
        foreach (var run in Workloads.List().Where(run => !running.Contains(run.Key)))
        {
            Workloads.Stop(run.Key, nowMs, isInitial ? WorkloadTracker.StoppedUnobserved : WorkloadTracker.Stopped);
        }

        foreach (var name in running.Where(name => Workloads.Find(name) is null))
        {
            var run = new WorkloadRun { Key = name, Kind = ChangeEventKind.Unit, Name = name, StartedMs = isInitial ? 0 : nowMs };
            Workloads.Start(run, isInitial);
        }

        _polledServices = services;
    }

    public int? CountProcesses(string program)
    {
        var processes = new WindowsProcessScanner(windows);
        processes.Refresh();
        return processes.CountMatches(program);
    }

    public ILiveTable CreateProcessTable() => new LiveWindowsProcessTable(windows);

    public ILiveTable CreateContainerTable() => new EmptyContainerTable();

    public ILiveTable CreateUnitTable() => new LiveServiceTable(windows);

    /// <summary>Uses the system ping API because raw ICMP sockets require administrator privileges.</summary>
    public Func<IPAddress, TimeSpan, Task<bool>>? Ping { get; } = async (address, timeout) =>
    {
        using var ping = new Ping();
        return (await ping.SendPingAsync(address, timeout).ConfigureAwait(false)).Status == IPStatus.Success;
    };

    /// <summary>Always returns an empty list because Windows containers are not supported.</summary>
    private sealed class EmptyContainerTable : ILiveTable
    {
        public bool HasBaseline => true;

        public object CreateSnapshot(TimeProvider time) => new WorkloadList { TimeMs = time.GetUtcNow().ToUnixTimeMilliseconds() };

        public void Reset()
        {
        }
    }
}
