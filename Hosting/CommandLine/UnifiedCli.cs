using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>The <c>clustermonitor</c> command, which each of the three programs implements for the subcommands that it contains.</summary>
public static partial class UnifiedCli
{
    public const string Name = "clustermonitor";

    /// <summary>The first argument that launchers pass to select the <c>clustermonitor</c> command line.</summary>
    public const string ModeArgument = "--unified-cli";

    /// <summary>Gets the command as the user types it. The launcher of a clone is not on the PATH.</summary>
    public static string Invocation => ShellQuoting.QuoteLocalPath(Environment.GetEnvironmentVariable("CLUSTERMONITOR_LAUNCHER") ?? Name);

    /// <summary>Gets a value indicating whether the process was started by the launcher of a clone.</summary>
    public static bool IsRunFromClone => Invocation != Name;

    /// <summary>Gets a value indicating whether <c>seed install</c> is available.</summary>
    public static bool CanInstallService => IsRunFromClone && OperatingSystem.IsLinux();

    /// <summary>Determines whether the process was started as <c>clustermonitor</c>, and removes <see cref="ModeArgument"/>.</summary>
    /// <param name="executablePath">The path of the process. A .NET tool shim is named after its command.</param>
    public static bool IsRequested(ref string[] args, string? executablePath)
    {
        if (args is [ModeArgument, ..])
        {
            args = args[1..];
            return true;
        }

        return Name.Equals(Path.GetFileNameWithoutExtension(executablePath), StringComparison.OrdinalIgnoreCase);
    }

    public static ProgramRunner CreateRunner(ProgramContext context) =>
        new(context with { Name = Name }, "Monitor servers, containers and websites");

    /// <summary>
    /// Converts each line that is a <c>NodeAgent join</c>, <c>Tui join</c> or <c>Seed join</c> command to the equivalent
    /// <c>clustermonitor</c> command. Other lines are left unchanged.
    /// </summary>
    public static string ConvertJoinCommand(string text) => JoinCommandRegex().Replace(text, match => match.Groups[1].Value switch
    {
        "NodeAgent" => $"{Name} agent join ",
        "Seed" => $"{Name} seed join ",
        _ => $"{Name} login ",
    });

    [GeneratedRegex("^(NodeAgent|Seed|Tui) join ", RegexOptions.Multiline)]
    private static partial Regex JoinCommandRegex();
}
