using Microsoft.Win32;

namespace ClusterMonitor.Hosting.Files;

/// <summary>A service that an installer creates. It runs as the virtual account <c>NT SERVICE\NAME</c>.</summary>
/// <param name="Sid">The SID of the account, which is derived from the name. <c>sc showsid NAME</c> prints it.</param>
/// <param name="FolderName">The name of the data directory. Each service has its own, so that an agent cannot read a seed's keys.</param>
public sealed record WindowsServiceInfo(string Name, string Sid, string FolderName)
{
    public static WindowsServiceInfo Agent { get; } =
        new("ClusterMonitorAgent", "S-1-5-80-3768441106-3716403846-2070870052-2799220413-3918548413", "ClusterMonitor");

    public static WindowsServiceInfo Seed { get; } =
        new("ClusterMonitorSeed", "S-1-5-80-906328612-3883986473-1555040443-355416495-3297022225", "ClusterMonitorSeed");

    public string DataDirectory => Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.CommonApplicationData), FolderName);

    public bool IsInstalled => OperatingSystem.IsWindows()
        && Registry.GetValue($@"HKEY_LOCAL_MACHINE\SYSTEM\CurrentControlSet\Services\{Name}", "ImagePath", null) is not null;
}
