namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Detects the services on this host without access to their data directory.</summary>
public static class InstalledServices
{
    public const string Seed = "clustermonitor-seed";
    public const string Agent = "clustermonitor-agent";

    /// <summary>The directories that the packages and install.sh use.</summary>
    private static readonly string[] UnitDirectories = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

    public static string SeedDataDirectory =>
        OperatingSystem.IsWindows() ? WindowsServiceInfo.Seed.DataDirectory : "/var/lib/clustermonitor";

    public static bool HasSeed => OperatingSystem.IsWindows() ? WindowsServiceInfo.Seed.IsInstalled : HasUnit(Seed);

    /// <summary>Gets the phrase for running a command with the privileges that the services require, as in "run it with sudo".</summary>
    public static string Elevated => OperatingSystem.IsWindows() ? "as administrator" : "with sudo";

    public static bool HasUnit(string name) => UnitDirectories.Any(directory => File.Exists($"{directory}/{name}.service"));
}
