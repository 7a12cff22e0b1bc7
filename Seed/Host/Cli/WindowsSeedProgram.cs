using System.Runtime.Versioning;
using ClusterMonitor.Client;
using ClusterMonitor.NodeAgent;
using ClusterMonitor.Seed.Certificates.Installation;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// The entry point on Windows. If the service is installed, the commands of administrators apply to it. On Linux, packaging/launcher.sh
/// provides the same behavior.
/// </summary>
[SupportedOSPlatform("windows")]
internal static class WindowsSeedProgram
{
    private static WindowsServiceInfo Check => WindowsServiceInfo.Seed;

    /// <param name="run">Runs a command line.</param>
    public static async Task<int> RunAsync(ProgramContext context, string[] args, Func<ProgramContext, string[], Task<int>> run)
    {
        WindowsPermissions.Check = Check;
        var clone = SourceClone.Find(AppContext.BaseDirectory);
        if (args is ["--check-build"] && clone is not null)
        {
            return CheckBuild(context, clone);
        }

        context = WindowsEnvironment.Apply(context);
        try
        {
            if (args is ["--service"])
            {
                string[] serviceArgs = ["seed", "run", "--config", PrepareConfig()];
                return WindowsServiceHost.Run(Check, "seed.log", context, hosted => run(hosted, serviceArgs));
            }

            if (clone is null && Check.IsInstalled && WindowsPermissions.IsAdministrator)
            {
                context = UseServiceConfig(context, args);
            }
        }
        catch (UserError e) when (args is ["--service"])
        {
            return WindowsServiceHost.FailStartup(Check, context, e);
        }
        catch (UserError e)
        {
            context.WriteError(e.Message);
            return e.ExitCode;
        }

        return await run(context, args).ConfigureAwait(false);
    }

    private static ProgramContext UseServiceConfig(ProgramContext context, string[] args)
    {
        // A job's command must always run, so it depends on neither the config file nor the owner of the directory.
        var (variable, value) = args is ["agent", "job", ..]
            ? ("MONITOR_DATA", Check.DataDirectory)
            : (SeedLocator.ServiceConfigVariable, PrepareConfig());
        var variables = new Dictionary<string, string>(context.Environment, StringComparer.OrdinalIgnoreCase);
        variables.TryAdd(variable, value);
        return context with { Environment = variables };
    }

    /// <summary>Returns the path of the service's config file. The installer does not own the file, so that upgrades keep it.</summary>
    private static string PrepareConfig()
    {
        var path = Path.Combine(Check.DataDirectory, "seed.conf");
        try
        {
            FileModes.CreateFolder(Check.DataDirectory, FileModes.GroupFolder);
            WindowsPermissions.EnsureTrustedOwner(Check.DataDirectory);
            WindowsPermissions.EnsureNotWritableByAll(Check.DataDirectory);
            if (!PathProbe.FileExists(path))
            {
                FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes(CreateConfig().ReplaceLineEndings()), FileModes.OwnerFile);
            }

            return path;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write to", e);
        }
    }

    private static string CreateConfig() => $$"""
        # Seed configuration. See the *.reference.conf files in the installation directory for all settings and their defaults.
        # In paths, use forward slashes. To apply changes, run `Restart-Service {{Check.Name}}`.
        monitor {
          data = "{{Check.DataDirectory.Replace('\\', '/')}}"

          # Disable the built-in dashboard when running as a service. Run `clustermonitor` as administrator to connect instead.
          seed.headless = on

          # Uncomment to accept remote connections. Clients must present a certificate issued by this cluster.
          # seed.host = "0.0.0.0"
        }

        """;

    /// <summary>Tells clustermonitor.cmd, which cannot compare file times, whether it can skip the build.</summary>
    private static int CheckBuild(ProgramContext context, string clone)
    {
        if (!SourceClone.HasChangedSince(clone, File.GetLastWriteTimeUtc(Path.Combine(AppContext.BaseDirectory, ".built"))))
        {
            return ExitCodes.Success;
        }

        if (!SourceClone.IsUsedByAnotherProcess(AppContext.BaseDirectory))
        {
            return ExitCodes.Failure;
        }

        // The build would fail, because Windows cannot replace the files of a running program. `seed stop` must still work.
        context.WriteError("using the previous build; to build the changes, first stop the programs that run from this clone");
        return ExitCodes.Success;
    }
}
