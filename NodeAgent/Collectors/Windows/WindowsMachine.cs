using System.Net.NetworkInformation;
using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Provides the collectors for a 64-bit Windows host, using only unprivileged APIs.</summary>
internal sealed class WindowsMachine(IWindowsApi windows, IProgramRunner programs, TimeProvider time) : IMachine
{
    private const string CurrentVersionKey = @"SOFTWARE\Microsoft\Windows NT\CurrentVersion";

    // On Windows 11, the ProductName registry value still contains "Windows 10".
    private const int FirstWindows11Build = 22000;

    public IProgramRunner Programs => programs;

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
            new UnitCollector("services", new WindowsServiceWatcher(windows), watched),
        ];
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
