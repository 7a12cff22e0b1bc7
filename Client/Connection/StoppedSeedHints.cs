namespace ClusterMonitor.Client.Connection;

/// <summary>Tells the user how to start the seed on this host.</summary>
internal static class StoppedSeedHints
{
    public const string Title = "the seed is not running";

    /// <summary>Exists only if the host was booted with systemd. See sd_booted(3).</summary>
    private const string SystemdPath = "/run/systemd/system";

    /// <summary>Returns no hints unless the seed is the one that owns the data directory.</summary>
    public static string[] Create(CommandInvocation run, HostPort seed)
    {
        var folder = new DataFolder(run.Settings.GetString(SeedLocator.DataKey));
        if (!SeedAddressResolver.IsLocalSeed(folder, seed))
        {
            return [];
        }

        var isService = folder.Path == InstalledServices.SeedDataDirectory;
        if (isService && OperatingSystem.IsWindows())
        {
            return [$"start it with `net start {WindowsServiceInfo.Seed.Name}`"];
        }

        if (isService && Directory.Exists(SystemdPath))
        {
            return ["start it with `sudo systemctl start clustermonitor-seed`"];
        }

        var program = CliProgram.Invocation;
        var data = folder.Path == Path.GetFullPath("data") ? "" : $" {folder.CommandLineOption}";
        var start = $"start it with `{program} seed run{data}`";
        return CliProgram.CanInstallService ? [start, $"to start it at boot, run `{program} seed install{data}`"] : [start];
    }

    public static string DescribeMissingSeed(bool isInstalled) => isInstalled
        ? "no seed found that this account can use; the seed is installed as a service, so "
            + (OperatingSystem.IsWindows() ? "run the terminal as administrator, or log in" : "use sudo or join the clustermonitor group")
        : $"no seed found; start one with `{CliProgram.Invocation} seed run`, or log in to a remote seed with "
            + $"`{CliProgram.Invocation} login`. No seed service is installed on this host";

    /// <summary>Only a refused connection counts. A seed that does not answer may be busy.</summary>
    public static bool IsSeedStopped(string[] hints, ConnectionError error) => hints.Length > 0 && error.IsRefused;
}
