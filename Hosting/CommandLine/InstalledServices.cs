namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Detects the services on this host without access to their data directory.</summary>
public static class InstalledServices
{
    public const string Seed = "clustermonitor-seed";
    public const string Agent = "clustermonitor-agent";

    /// <summary>The directories that the packages and install.sh use.</summary>
    private static readonly string[] UnitDirectories = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

    public static bool HasUnit(string name) => UnitDirectories.Any(directory => File.Exists($"{directory}/{name}.service"));
}
