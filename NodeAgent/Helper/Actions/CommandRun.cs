namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>
/// Runs a command of the owner's as a unit of its own, by systemd-run(1): with its own user, time limit and memory, and never twice at the
/// same time, also when the agent has been started again in between.
/// </summary>
internal static class CommandRun
{
    public static async Task<IReadOnlyList<(string Verb, string Target, string State)>> ListAsync(HelperRequest request)
    {
        var commands = request.Rights.Commands;
        if (commands.Count == 0 || !Systemctl.IsThere(request))
        {
            return [];
        }

        var systemctl = new Systemctl(request);
        var list = new List<(string, string, string)>();
        foreach (var (name, command) in commands)
        {
            var isActive = await systemctl.IsActiveAsync(UnitOf(name)).ConfigureAwait(false);
            list.Add((ActionVerbs.Run, name, isActive ? "running" : $"at most {Say(command.Timeout)}, as {command.User}"));
        }

        return list;
    }

    public static async Task<(int ExitCode, string Text)> DoAsync(ActionRequest order, HelperRequest request)
    {
        if (!request.Rights.Commands.TryGetValue(order.Target, out var command))
        {
            throw new NotAllowedException(order.What, $"{ActionRights.Key}.{ActionVerbs.Run}");
        }

        var unit = UnitOf(order.Target);
        if (await new Systemctl(request).IsActiveAsync(unit).ConfigureAwait(false))
        {
            throw new IOException($"{order.Target} is running already: systemctl status {unit}");
        }

        var run = MachineTool.Find(request.Root, "systemd-run") ?? throw new IOException("this machine has no systemd-run");
        var started = request.Time.GetTimestamp();
        var code = await run.FollowAsync(
            [
                "--quiet", "--pipe", "--wait", "--collect",
                $"--unit={unit}",
                $"--description={order.Target}, started by an operator of ClusterMonitor",
                $"--property=User={command.User}",
                string.Create(CultureInfo.InvariantCulture, $"--property=RuntimeMaxSec={command.Timeout.TotalSeconds:0}"),
                // systemd replaces ${VARIABLES} itself, unless their dollar sign is doubled: systemd.service(5).
                "--", "/bin/sh", "-c", command.Line.Replace("$", "$$", StringComparison.Ordinal),
            ],
            line => request.AnswerAsync(RunActionTask.Output + line),
            request.Stop).ConfigureAwait(false);
        return code == 0 ? (0, "done")
            : request.Time.GetElapsedTime(started) >= command.Timeout ? (code, $"ended after {Say(command.Timeout)}, its time limit")
            : (code, string.Create(CultureInfo.InvariantCulture, $"exit code {code}"));
    }

    private static string UnitOf(string name) => $"clustermonitor-run-{name}.service";

    private static string Say(TimeSpan time) => Durations.Say((long)time.TotalMilliseconds);
}
