using ClusterMonitor.Hosting.Manual;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>The <c>clustermonitor</c> command, which each of the three programs implements for the subcommands that it contains.</summary>
public static class CliProgram
{
    public const string Name = "clustermonitor";

    /// <summary>The environment variable in which a launcher script passes the command as the user types it.</summary>
    public const string LauncherVariable = "CLUSTERMONITOR_LAUNCHER";

    /// <summary>Gets the command as the user types it. The launcher of a clone is not on the PATH.</summary>
    public static string Invocation => ShellQuoting.QuoteLocalPath(Environment.GetEnvironmentVariable(LauncherVariable) ?? Name);

    /// <summary>Gets a value indicating whether the process was started by the launcher of a clone.</summary>
    public static bool IsRunFromClone => Invocation != Name;

    /// <summary>Gets a value indicating whether <c>seed install</c> is available.</summary>
    public static bool CanInstallService => IsRunFromClone && OperatingSystem.IsLinux();

    /// <param name="defaultCommand">
    /// The command to run if the program is started under its own name without a command. As <c>clustermonitor</c>, every program opens
    /// the dashboard instead.
    /// </param>
    public static ProgramRunner CreateRunner(ProgramContext context, params string[] defaultCommand) =>
        new(context with { Name = Name }, "Monitor servers, containers and websites", SeedLookup.Client)
        {
            DefaultCommand = IsStartedAsCommand(context) ? [] : defaultCommand,
            CompleteTree = root =>
            {
                HelpCommands.AddTo(root, context);
                UnavailableCommands.AddTo(root);
                CommandCatalog.Sort(root);
            },
        };

    /// <summary>The .NET tool and the Windows seed have no launcher script. Their executable is named after the command.</summary>
    private static bool IsStartedAsCommand(ProgramContext context) =>
        context.Environment.ContainsKey(LauncherVariable)
        || Name.Equals(Path.GetFileNameWithoutExtension(Environment.ProcessPath), StringComparison.OrdinalIgnoreCase);
}
