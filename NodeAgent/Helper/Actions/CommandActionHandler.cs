namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>
/// Runs a configured command as a transient unit with systemd-run(1). The unit has its own user, timeout and memory accounting. Using a
/// unit also prevents concurrent runs, even across agent restarts.
/// </summary>
internal static class CommandActionHandler
{
    public static async Task<IReadOnlyList<(string Action, string Target, string State)>> ListAsync(HelperRequest request)
    {
        var commands = request.Permissions.Commands;
        if (commands.Count == 0 || !SystemctlClient.IsInstalled(request))
        {
            return [];
        }

        var systemctl = new SystemctlClient(request);
        var actions = new List<(string, string, string)>();
        foreach (var (name, command) in commands)
        {
            var isActive = await systemctl.IsActiveAsync(GetUnitName(name)).ConfigureAwait(false);
            actions.Add((ActionNames.Run, name, isActive ? "running" : $"timeout {FormatDuration(command.Timeout)}, user {command.User}"));
        }

        return actions;
    }

    public static async Task<(int ExitCode, string Text)> ExecuteAsync(ActionRequest actionRequest, HelperRequest request)
    {
        if (!request.Permissions.Commands.TryGetValue(actionRequest.Target, out var command))
        {
            throw new NotAllowedException(actionRequest.Description, $"{ActionPermissions.ConfigKey}.{ActionNames.Run}");
        }

        var unit = GetUnitName(actionRequest.Target);
        if (await new SystemctlClient(request).IsActiveAsync(unit).ConfigureAwait(false))
        {
            throw new IOException($"command {actionRequest.Target} is already running; see `systemctl status {unit}`");
        }

        var systemdRun = SystemTool.Find(request.Root, "systemd-run") ?? throw new IOException("systemd-run not found on this node");
        var startTimestamp = request.Time.GetTimestamp();
        var exitCode = await systemdRun.RunStreamingAsync(
            [
                "--quiet", "--pipe", "--wait", "--collect",
                $"--unit={unit}",
                $"--description={actionRequest.Target}, started by a ClusterMonitor operator",
                $"--property=User={command.User}",
                string.Create(CultureInfo.InvariantCulture, $"--property=RuntimeMaxSec={command.Timeout.TotalSeconds:0}"),
                // Double each dollar sign to prevent systemd from expanding variables. See systemd.service(5).
                "--", "/bin/sh", "-c", command.CommandLine.Replace("$", "$$", StringComparison.Ordinal),
            ],
            line => request.WriteLineAsync(RunActionTask.OutputPrefix + line),
            request.CancellationToken).ConfigureAwait(false);
        return exitCode == 0 ? (0, "done")
            : request.Time.GetElapsedTime(startTimestamp) >= command.Timeout
                ? (exitCode, $"timed out after {FormatDuration(command.Timeout)}")
            : (exitCode, string.Create(CultureInfo.InvariantCulture, $"exit code {exitCode}"));
    }

    private static string GetUnitName(string name) => $"clustermonitor-run-{name}.service";

    private static string FormatDuration(TimeSpan duration) => Durations.Format((long)duration.TotalMilliseconds);
}
