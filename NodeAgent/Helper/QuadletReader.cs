using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Finds the rootless Quadlet containers that are down. Quadlet removes a container when it exits, so only the user's systemd
/// instance knows that it should be running. See podman-systemd.unit(5).
/// </summary>
internal static partial class QuadletReader
{
    public const string EngineName = "quadlet";

    private const int MaxUnits = 500;

    private const string Properties = "Id,ActiveState,SubState,Result,NRestarts,Requires,SourcePath,InvocationID,ExecStart,ExecMainCode,"
        + "ExecMainStatus,ExecMainStartTimestampMonotonic,ExecMainExitTimestampMonotonic,ActiveExitTimestampMonotonic";

    private const string SocketPath = "/systemd/private";

    /// <summary>Returns the sockets of the user systemd instances that have generated services.</summary>
    public static IEnumerable<string> FindSockets(string root) => ContainerEngineScanner.FindUserDirectories(root)
        .Where(directory => uint.TryParse(Path.GetFileName(directory), out _) && File.Exists(directory + SocketPath))
        .Where(directory => ListUnits(directory).Any())
        .Select(directory => directory + SocketPath);

    /// <exception cref="IOException">The systemd instance cannot be queried.</exception>
    public static async Task<EngineReport> QueryAsync(string root, string socket, CancellationToken cancellationToken)
    {
        var directory = socket[..^SocketPath.Length];
        var uid = Path.GetFileName(directory);
        var setpriv = SystemTool.Find(root, "setpriv") ?? throw new IOException("setpriv is not installed; install util-linux");

        // systemctl connects only to the instance of its own user. Its --machine option would log a login session for each query.
        string[] arguments =
        [
            $"--reuid={uid}", "--regid=65534", "--clear-groups", "--no-new-privs", "env", "-i", $"XDG_RUNTIME_DIR={directory}",
            "systemctl", "--user", "show", $"--property={Properties}", "--", .. ListUnits(directory),
        ];
        var (exitCode, output) = await setpriv.RunAsync(arguments, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
        return exitCode == 0
            ? new EngineReport([.. Parse(output).Select(container => container with { Socket = socket })])
            : throw new IOException($"`systemctl --user show` exited with code {exitCode}");
    }

    /// <param name="output">The output of <c>systemctl show</c>, in which an empty line separates the units.</param>
    internal static IEnumerable<ContainerInfo> Parse(string output)
    {
        var units = output.Split("\n\n")
            .Select(block => block.Split('\n').Select(line => line.Split('=', 2)).ToLookup(pair => pair[0], pair => pair[^1]))
            .ToList();

        // A stopped container can also leave its unit failed, so only volumes, networks and images count as failed dependencies.
        var failedResources = units.Where(unit => !IsContainer(unit) && GetText(unit, "ActiveState") == "failed")
            .Select(unit => GetText(unit, "Id"))
            .ToHashSet(StringComparer.Ordinal);
        foreach (var unit in units.Where(IsContainer))
        {
            var reason = GetText(unit, "ActiveState") switch
            {
                "failed" => DescribeFailure(unit),
                "inactive" when GetText(unit, "Requires").Split(' ').FirstOrDefault(failedResources.Contains) is { } dependency =>
                    $"its dependency {dependency} failed",
                _ when IsRestartingAfterFailure(unit) => "it failed, and systemd is trying to restart it",
                _ => null,
            };
            if (reason is null)
            {
                continue;
            }

            var unitName = GetText(unit, "Id");
            var name = NameOptionRegex().Match(GetText(unit, "ExecStart")) is { Success: true } option
                ? option.Groups[1].Value.Replace("%N", Path.GetFileNameWithoutExtension(unitName), StringComparison.Ordinal)
                : unitName;
            var id = GetText(unit, "InvocationID") is { Length: > 0 } invocation ? invocation : unitName;
            yield return new ContainerInfo(EngineName, id, name, "", "failed", "")
            {
                Exit = new ContainerExit(ExitKind.Failed, $"{reason} (user unit {unitName})"),
            };
        }
    }

    private static bool IsContainer(ILookup<string, string> unit) =>
        Path.GetExtension(GetText(unit, "SourcePath")) is ".container" or ".kube";

    /// <summary>
    /// A unit with <c>Restart=</c> enters the failed state only at its start limit, which is 5 starts in 10 s by default. Slower attempts,
    /// such as failing image pulls, repeat forever. Each attempt resets the result.
    /// </summary>
    private static bool IsRestartingAfterFailure(ILookup<string, string> unit)
    {
        var hasFailed = GetText(unit, "Result") != "success";
        var hasRestarted = GetNumber(unit, "NRestarts") > 0;
        return GetText(unit, "ActiveState") switch
        {
            "activating" when GetText(unit, "SubState").StartsWith("auto-restart", StringComparison.Ordinal) => hasFailed,
            "activating" => hasRestarted,
            "deactivating" => hasFailed && hasRestarted,
            _ => false,
        };
    }

    /// <summary>Returns null if the container was stopped on purpose, which also fails the unit unless the exit code is 0.</summary>
    private static string? DescribeFailure(ILookup<string, string> unit)
    {
        const int CldExited = 1; // See waitid(2).
        var result = GetText(unit, "Result");
        var status = GetNumber(unit, "ExecMainStatus");
        var exitCode = GetNumber(unit, "ExecMainCode") > CldExited ? 128 + status : status;
        if (result == "oom-kill")
        {
            return ContainerExitClassifier.DescribeExit(exitCode, isOomKilled: true);
        }

        if (result == "watchdog")
        {
            return "its watchdog timed out";
        }

        // The start time is 0 if an ExecStartPre command failed.
        var startedAt = GetNumber(unit, "ExecMainStartTimestampMonotonic");
        var deactivatedAt = GetNumber(unit, "ActiveExitTimestampMonotonic");
        if (startedAt == 0 || deactivatedAt <= startedAt || result == "start-limit-hit")
        {
            return exitCode == 0 ? $"it failed to start with result {result}" : $"it failed to start with exit code {exitCode}";
        }

        // With `systemctl stop`, the unit leaves the active state before its main process exits.
        var wasStopped = deactivatedAt < GetNumber(unit, "ExecMainExitTimestampMonotonic");
        return wasStopped || !ContainerExitClassifier.IsErrorCode(exitCode)
            ? null
            : ContainerExitClassifier.DescribeExit(exitCode, isOomKilled: false);
    }

    private static IEnumerable<string> ListUnits(string runtimeDirectory) =>
        Directory.Exists($"{runtimeDirectory}/systemd/generator")
            ? Directory.EnumerateFiles($"{runtimeDirectory}/systemd/generator", "*.service", new EnumerationOptions())
                .Select(path => Path.GetFileName(path))
                .Select(name => name.Replace("@.", "@*.", StringComparison.Ordinal))
                .Take(MaxUnits)
            : [];

    private static string GetText(ILookup<string, string> unit, string property) => unit[property].FirstOrDefault() ?? "";

    private static long GetNumber(ILookup<string, string> unit, string property) =>
        long.TryParse(GetText(unit, property), CultureInfo.InvariantCulture, out var number) ? number : 0;

    [GeneratedRegex(@" --name[ =](\S+)")]
    private static partial Regex NameOptionRegex();
}
