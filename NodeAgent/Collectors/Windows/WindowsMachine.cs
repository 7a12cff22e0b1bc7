using System.Net.NetworkInformation;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>A machine with 64-bit Windows, by calls that every user may make.</summary>
internal sealed class WindowsMachine(IWindows windows, ILocalPrograms programs, TimeProvider time) : IMachine
{
    private const string Release = @"SOFTWARE\Microsoft\Windows NT\CurrentVersion";

    // Its registry still calls itself Windows 10.
    private const int FirstBuildOf11 = 22000;

    public ILocalPrograms Programs => programs;

    public MachineInfo Look()
    {
        byte[] buffer = [];
        var build = windows.RegistryValue(Release, "CurrentBuildNumber");
        var name = windows.RegistryValue(Release, "ProductName");
        if (int.TryParse(build, CultureInfo.InvariantCulture, out var number) && number >= FirstBuildOf11)
        {
            name = name.Replace("Windows 10", "Windows 11", StringComparison.Ordinal);
        }

        var update = windows.RegistryValue(Release, "UBR");
        return new MachineInfo(
            SafeName.Of($"{name} {windows.RegistryValue(Release, "DisplayVersion")}".Trim(), 100),
            SafeName.Of($"10.0.{build}{(update.Length > 0 ? "." : "")}{update}"),
            windows.Cores,
            MemoryCollector.Parse(windows.Ask(WindowsInfoClass.Memory, ref buffer)).Total,
            time.GetUtcNow().ToUnixTimeMilliseconds() - (long)windows.Uptime.TotalMilliseconds);
    }

    /// <summary>A new collector needs its file and a line here.</summary>
    public IEnumerable<ICollector> Collectors(WatchedCommands watched) =>
    [
        new ProcessorCollector(windows),
        new MemoryCollector(windows),
        new PagingCollector(windows),
        new VolumeCollector(windows),
        new PhysicalDiskCollector(windows),
        new InterfaceCollector(windows),
        new TickCountCollector(windows),
        new WindowsProcessCollector(windows, watched),
        new UnitCollector("services", new ServiceWatch(windows), watched),
    ];

    public int? CountProcesses(string program)
    {
        var processes = new WindowsProcesses(windows);
        processes.Look();
        return processes.Count(program);
    }

    public ILiveTable Processes() => new RunningWindowsProcesses(windows);

    public ILiveTable Containers() => new NoContainers();

    public ILiveTable Units() => new RunningServices(windows);

    /// <summary>Sockets for pings are for administrators only.</summary>
    public Func<IPAddress, TimeSpan, Task<bool>>? Ping { get; } = async (address, patience) =>
    {
        using var ping = new Ping();
        return (await ping.SendPingAsync(address, patience).ConfigureAwait(false)).Status == IPStatus.Success;
    };

    /// <summary>Containers of Windows are not measured.</summary>
    private sealed class NoContainers : ILiveTable
    {
        public bool HasLooked => true;

        public object Look(TimeProvider time) => new WorkloadList { TimeMs = time.GetUtcNow().ToUnixTimeMilliseconds() };

        public void Forget()
        {
        }
    }
}
