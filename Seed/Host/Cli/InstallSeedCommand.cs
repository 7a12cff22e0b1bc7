using System.Diagnostics;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Installation;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>seed install</c>, which creates the service's config and runs <c>packaging/install-seed.sh</c>.</summary>
internal static class InstallSeedCommand
{
    private const string HostKey = "monitor.seed.host";
    private const string PortKey = "monitor.seed.port";
    private const string NameKey = "monitor.name";

    private static readonly string[] PreservedKeys = [NameKey, HostKey, PortKey, "monitor.seed.public-host", "monitor.seed.agent"];

    public static void AddTo(ProgramCommand seed, Action<ProgramCommand> addRunOptions)
    {
        var command = seed.AddCommand(
            "install",
            "Install the seed and its data from a source checkout as a systemd service. Use the same options as for `seed run`",
            SeedLookup.Local);
        addRunOptions(command);
        command.SetPrivilegedHandler(RunAsync);
    }

    /// <summary>Returns the seed's config file, followed by the settings that keep its name and address.</summary>
    public static string CreateConfig(DataFolder folder, MonitorSettings settings)
    {
        var address = SeedLock.ReadAddress(folder)
            ?? throw new UserError($"no seed has run in {folder.Path}; start one with `clustermonitor seed run` first");
        using var certificate = KeyFileHelper.ReadPfx(folder.SeedCertificate.Certificate, "restore it from a backup");
        settings = JoinSeedCommand.ApplySavedSettings(folder, settings)
            .WithDefault(PortKey, address.Port.ToString(CultureInfo.InvariantCulture), folder.Path)
            .WithDefault(NameKey, CertificateNames.GetName(certificate)!, folder.Path);

        // The advertised address does not reveal whether the seed listened on one interface or on all of them.
        if (settings.IsDefault(HostKey) && !JoinAddressResolver.IsLoopback(address.Host))
        {
            throw new UsageError($"the seed last ran at {address}; specify the same --host as for `clustermonitor seed run`");
        }

        var config = new StringBuilder();
        if (settings.GetOptionalString(SettingsLoader.ConfigKey) is { } file)
        {
            config.AppendLine(File.ReadAllText(file));
        }

        config.AppendLine("# Added by `clustermonitor seed install`. These settings override the ones above.");
        config.AppendLine("monitor.data = \"/var/lib/clustermonitor\"");
        foreach (var key in PreservedKeys.Where(key => !settings.IsDefault(key)))
        {
            config.Append(key).Append(" = ").AppendLine(new HoconScalar(settings.GetString(key), quoted: true, default).ToHocon());
        }

        return config.ToString();
    }

    public static async Task<int> RunAsync(CommandInvocation run)
    {
        if (OperatingSystem.IsWindows())
        {
            throw new UserError(
                "this command requires Linux; on Windows, the seed's installer creates the service (see docs/windows.md), "
                    + "and `clustermonitor backup` and `clustermonitor restore` move the data to it");
        }

        var clone = SourceClone.Find(AppContext.BaseDirectory) ?? throw new UserError(
            "this command must be run as ./clustermonitor in a clone; to start an installed seed, run "
                + "`sudo systemctl enable --now clustermonitor-seed`");
        var folder = run.GetDataFolder();
        string config;
        using (ServiceAccountScope.Enter(folder))
        {
            config = CreateConfig(folder, run.Settings);
        }

        // The config can contain passwords, so it is not passed as an argument.
        var startInfo = new ProcessStartInfo("bash", [Path.Combine(clone, "packaging", "install-seed.sh"), folder.Path])
        {
            Environment = { ["CLUSTERMONITOR_SEED_CONF"] = config },
        };
        SourceClone.ShareAssemblies(startInfo, AppContext.BaseDirectory);
        using var process = ProcessLauncher.Start(startInfo);
        await process.WaitForExitAsync().ConfigureAwait(false);
        return process.ExitCode == 0 ? ExitCodes.Success : ExitCodes.Failure;
    }
}
