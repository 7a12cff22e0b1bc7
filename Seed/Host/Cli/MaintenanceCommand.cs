using System.CommandLine;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Tui.Commands.Access;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements <c>Seed maintenance</c>, which starts a one-time or recurring maintenance window, or lists the windows if no node is given.
/// </summary>
internal static class MaintenanceCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var command = root.AddCommand("maintenance", "Start, schedule or list maintenance windows on the local seed");
        var node = new Argument<string?>("NODE")
        {
            Description = "Node name or ID; with --every, also a pattern (web-*) or label (role=db). Omit to list maintenance windows",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var options = new MaintenanceOptions("Duration, such as 30m, 2h or 1d; 0s ends the maintenance window");
        var end = MaintenanceOptions.CreateOption("--end", "NAME", "Remove a recurring schedule; an active window is not interrupted");
        var (duration, reason, every, at) = (options.Duration, options.Reason, options.Every, options.At);
        command.Add([node, .. options.All, end]);
        command.SetHandler(run =>
        {
            string GetValue(Option<string> option) => run.Arguments.GetValue(option) ?? "";

            var nodes = run.Arguments.GetValue(node);
            var time = run.Arguments.GetValue(duration);
            if (GetValue(end) is { Length: > 0 } scheduleToRemove)
            {
                return run.SendCommandAsync(user => new SaveMaintenance { Name = scheduleToRemove, User = user });
            }

            if (nodes is null)
            {
                return time is null && GetValue(every).Length == 0
                    ? ListAsync(run)
                    : throw new UsageError("missing argument NODE");
            }

            if (time is null)
            {
                throw new UsageError("Option '--for' is required");
            }

            if (GetValue(every).Length == 0)
            {
                return GetValue(at).Length == 0
                    ? StartMaintenanceAsync(run, nodes, time, GetValue(reason))
                    : throw new UsageError("--at requires --every; omit both options to start maintenance now");
            }

            if (GetValue(at).Length == 0)
            {
                throw new UsageError("--every requires a start time, such as --at 02:00");
            }

            return ScheduleAsync(run, options.CreateSchedule(run, nodes));
        });
    }

    private static Task<int> StartMaintenanceAsync(CommandInvocation run, string node, string duration, string reason)
    {
        if (node.Contains('=', StringComparison.Ordinal))
        {
            throw new UsageError($"label selector {node} requires --every; one-time maintenance applies to a single node or check");
        }

        HoconUnits.TryDuration(duration, out var time);
        return run.SendCommandAsync(
            user => new SetMaintenance { Node = node, ForMs = (long)time.TotalMilliseconds, Reason = reason, User = user });
    }

    private static async Task<int> ScheduleAsync(CommandInvocation run, SaveMaintenance saveCommand)
    {
        await using var link = run.OpenLink();
        var names = await UnmatchedNameFinder.ReadAsync(link, RuleSet.Empty).ConfigureAwait(false);
        var result = await link.AskAsync<CommandSucceeded>(saveCommand).ConfigureAwait(false);
        foreach (var warning in names.FindIn(
            RuleReader.ReadNodes(new ConfigBlock(HoconReader.Read(saveCommand.Maintenance, saveCommand.Name), saveCommand.Name))))
        {
            run.Context.WriteError(warning);
        }

        return await run.PrintAsync(result.Text).ConfigureAwait(false);
    }

    private static async Task<int> ListAsync(CommandInvocation run)
    {
        await using var link = run.OpenLink();
        var response = await link.AskAsync<PlannedMaintenances>(new MaintenanceQuery()).ConfigureAwait(false);
        var nowMs = run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var schedule in response.Plans)
        {
            var next = schedule.FromMs == 0 ? "no upcoming windows"
                : schedule.FromMs <= nowMs ? $"in progress until {TimestampFormat.Format(schedule.ToMs)} UTC"
                : $"next {TimestampFormat.Format(schedule.FromMs)} UTC";
            await run.PrintAsync(
                $"{schedule.Name}: {schedule.Nodes}, {schedule.When}, {next}{(schedule.Reason.Length > 0 ? $": {schedule.Reason}" : "")}")
                .ConfigureAwait(false);
        }

        var active = (await MaintenanceCommands.ReadSubjectsAsync(link).ConfigureAwait(false))
            .Where(subject => subject.UntilMs > nowMs)
            .ToLookup(subject => subject.UntilMs, subject => subject.Name);
        foreach (var window in active.OrderBy(w => w.Key))
        {
            var names = string.Join(", ", window.Order(StringComparer.Ordinal));
            await run.PrintAsync($"In maintenance until {TimestampFormat.Format(window.Key)} UTC (alerts suppressed): {names}")
                .ConfigureAwait(false);
        }

        return active.Count > 0
            ? await run.PrintAsync("To end maintenance early, run `clustermonitor maintenance end NODE`").ConfigureAwait(false)
            : response.Plans.Count > 0 ? ExitCodes.Success
            : await run.PrintAsync("No active or scheduled maintenance; see `clustermonitor maintenance --help`").ConfigureAwait(false);
    }
}
