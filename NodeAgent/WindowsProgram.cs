using System.Runtime.Versioning;
using ClusterMonitor.NodeAgent.Cli;

namespace ClusterMonitor.NodeAgent;

/// <summary>
/// The entry point on Windows. Administrators use the system-wide agent, and other users get a per-user agent. After an administrator joins
/// a cluster, the Windows service runs the agent if it is installed. On Linux, packaging/launcher.sh provides the same behavior.
/// </summary>
[SupportedOSPlatform("windows")]
internal static class WindowsProgram
{
    public static async Task<int> RunAsync(ProgramContext context, string[] args)
    {
        try
        {
            return await RunCoreAsync(context, args).ConfigureAwait(false);
        }
        catch (UserError e) when (args is ["--service", ..])
        {
            return WindowsServiceHost.FailStartup(WindowsServiceInfo.Agent, context, e);
        }
        catch (UserError e)
        {
            context.WriteError(e.Message);
            return e.ExitCode;
        }
    }

    /// <summary>Determines whether the arguments are an <c>agent join</c> command for the system-wide agent.</summary>
    internal static bool ShouldStartService(string[] args) =>
        args is ["agent", "join", [not '-', ..], ..]
        && !args.Any(a => a.Split('=')[0] is "--no-run" or "--data" or "--config" or "--help" or "-h" or "-?");

    private static async Task<int> RunCoreAsync(ProgramContext context, string[] args)
    {
        var isService = args is ["--service", ..];
        var isSystemWide = isService || WindowsPermissions.IsAdministrator;
        var check = WindowsServiceInfo.Agent;
        var dataDirectory = isSystemWide
            ? check.DataDirectory
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData), check.FolderName);
        if (isSystemWide)
        {
            try
            {
                WindowsPermissions.EnsureTrustedOwner(dataDirectory);
            }
            catch (UserError e) when (args is ["agent", "job", ..])
            {
                // The job's command must always run. The directory is untrusted, so continue without its settings.
                context.WriteError(e.Message);
                return await AgentCommand.Build(context).RunAsync(args).ConfigureAwait(false);
            }
        }

        context = context with { Environment = AddDefaultPaths(context.Environment, dataDirectory) };
        if (isService)
        {
            string[] serviceArgs = ["agent", "run", .. args[1..]];
            return WindowsServiceHost.Run(check, "agent.log", context, hosted => AgentCommand.Build(hosted).RunAsync(serviceArgs));
        }

        if (!isSystemWide || !ShouldStartService(args) || !check.IsInstalled)
        {
            return await AgentCommand.Build(context).RunAsync(args).ConfigureAwait(false);
        }

        var exitCode = await AgentCommand.Build(context).RunAsync([.. args, "--no-run"]).ConfigureAwait(false);
        if (exitCode != ExitCodes.Success)
        {
            return exitCode;
        }

        var error = WindowsServiceHost.Restart(check.Name);
        context.WriteError(error is null
            ? $"service {check.Name} is running and will start automatically with Windows; logs are in {dataDirectory}"
            : $"failed to start service {check.Name}: {error}; see the log in {dataDirectory}");
        return error is null ? ExitCodes.Success : ExitCodes.Failure;
    }

    /// <summary>
    /// Adds defaults for the data directory and, if it exists, the configuration file. Existing environment variables take precedence.
    /// </summary>
    private static Dictionary<string, string> AddDefaultPaths(IReadOnlyDictionary<string, string> environment, string dataDirectory)
    {
        var configPath = Path.Combine(dataDirectory, "agent.conf");
        var variables = new Dictionary<string, string>(environment, StringComparer.OrdinalIgnoreCase);
        variables.TryAdd("MONITOR_DATA", dataDirectory);
        if (File.Exists(configPath))
        {
            variables.TryAdd("MONITOR_CONFIG", configPath);
        }

        return variables;
    }
}
