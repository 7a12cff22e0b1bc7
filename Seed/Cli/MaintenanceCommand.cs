using System.CommandLine;
using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Cli;

/// <summary>
/// Implements <c>Seed maintenance</c>, which starts a one-time or recurring maintenance window, or lists the windows if no node is given.
/// </summary>
internal static class MaintenanceCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var command = root.AddCommand("maintenance", "Announces that a node will be off, to the seed that runs on this data folder");
        var node = new Argument<string?>("NODE")
        {
            Description = "Node name or id; with --every also a pattern (web-*) or label (role=db). Omit it to list maintenance",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var duration = new Option<string?>("--for") { HelpName = "TIME", Description = "Duration: 30m, 2h, 1d; 0s ends it" };
        duration.Validators.Add(result =>
        {
            if (result.Tokens is [var token]
                && (OptionValidators.ValidateDuration(token.Value) ?? OptionValidators.ValidateDurationUnit(token.Value)) is { } error)
            {
                result.AddError($"{duration.Name} is \"{token.Value}\"; it {error}");
            }
        });
        var reason = CreateStringOption("--why", "TEXT", "Reason, shown with the node");
        var every = CreateStringOption("--every", "DAYS", "It comes back: day, sunday, \"first sunday\", \"monday to friday\", 15, 12-24");
        var at = CreateStringOption("--at", "TIME", "Its start on these days, such as 02:00");
        var zone = CreateStringOption("--zone", "ZONE", "Time zone of that, such as Europe/Berlin [default: this machine's]");
        var name = CreateStringOption("--name", "NAME", "Its name, to end it [default: made of node and days]");
        var publicMessage = CreateStringOption("--public", "TEXT", "Announces it on the public page, in these words");
        var end = CreateStringOption("--end", "NAME", "Removes a recurring window; one in progress runs to its end");
        command.Add(node, duration, reason, every, at, zone, name, publicMessage, end);
        command.SetHandler(run =>
        {
            string GetValue(Option<string> option) => run.Arguments.GetValue(option) ?? "";

            var nodes = run.Arguments.GetValue(node);
            var time = run.Arguments.GetValue(duration);
            if (GetValue(end) is { Length: > 0 } scheduleToRemove)
            {
                return run.SendCommandAsync(user => new KeepMaintenance { Name = scheduleToRemove, Who = user });
            }

            if (nodes is null)
            {
                return time is null && GetValue(every).Length == 0 ? ListAsync(run) : throw new UsageError("name the NODE");
            }

            if (time is null)
            {
                throw new UsageError("Option '--for' is required");
            }

            if (GetValue(every).Length == 0)
            {
                return GetValue(at).Length == 0
                    ? StartMaintenanceAsync(run, nodes, time, GetValue(reason))
                    : throw new UsageError("--at requires --every; without both, the maintenance starts now");
            }

            if (GetValue(at).Length == 0)
            {
                throw new UsageError("--every requires a start time, such as --at 02:00");
            }

            var timeZoneId = GetValue(zone) is { Length: > 0 } requestedZone ? requestedZone : run.Context.Time.LocalTimeZone.Id;
            var draft = new MaintenanceDraft(nodes, GetValue(every), GetValue(at), time, timeZoneId, GetValue(reason)) { Announcement = GetValue(publicMessage) };
            var saveCommand = draft.ToCommand(GetValue(name), "", out var error) ?? throw new UsageError(error!);
            return ScheduleAsync(run, saveCommand);
        });
    }

    private static Option<string> CreateStringOption(string name, string helpName, string description) =>
        new(name) { HelpName = helpName, Description = description, DefaultValueFactory = _ => "" };

    private static Task<int> StartMaintenanceAsync(ProgramRun run, string node, string duration, string reason)
    {
        if (node.Contains('=', StringComparison.Ordinal))
        {
            throw new UsageError($"the label {node} requires --every; one-off maintenance takes the name of one node or service");
        }

        HoconUnits.TryDuration(duration, out var time);
        return run.SendCommandAsync(user => new SetMaintenance { Node = node, ForMs = (long)time.TotalMilliseconds, Why = reason, Who = user });
    }

    private static async Task<int> ScheduleAsync(ProgramRun run, KeepMaintenance saveCommand)
    {
        await using var link = run.OpenLink();
        var names = await UnmatchedNames.ReadAsync(link, RuleSet.Empty).ConfigureAwait(false);
        saveCommand.Who = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault);
        var result = await link.AskAsync<OperatorDone>(saveCommand).ConfigureAwait(false);
        foreach (var warning in names.FindIn(RuleReader.ReadNodes(new ConfigBlock(HoconReader.Read(saveCommand.Maintenance, saveCommand.Name), saveCommand.Name))))
        {
            run.Context.WriteError(warning);
        }

        return await run.PrintAsync(result.Text).ConfigureAwait(false);
    }

    private static async Task<int> ListAsync(ProgramRun run)
    {
        await using var link = run.OpenLink();
        var response = await link.AskAsync<PlannedMaintenances>(new MaintenanceQuery()).ConfigureAwait(false);
        var nowMs = run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var schedule in response.Plans)
        {
            var next = schedule.FromMs == 0 ? "never again"
                : schedule.FromMs <= nowMs ? $"in progress until {TimestampFormat.Format(schedule.ToMs)} UTC"
                : $"next {TimestampFormat.Format(schedule.FromMs)} UTC";
            await run.PrintAsync($"{schedule.Name}: {schedule.Nodes}, {schedule.When}, {next}{(schedule.Why.Length > 0 ? $": {schedule.Why}" : "")}")
                .ConfigureAwait(false);
        }

        var active = await ReadActiveAsync(link, nowMs).ConfigureAwait(false);
        foreach (var window in active.OrderBy(w => w.Key))
        {
            var names = string.Join(", ", window.Order(StringComparer.Ordinal));
            await run.PrintAsync($"In maintenance until {TimestampFormat.Format(window.Key)} UTC, alerts muted: {names}").ConfigureAwait(false);
        }

        return active.Count > 0 ? await run.PrintAsync("To end it early: Seed maintenance NODE --for 0s").ConfigureAwait(false)
            : response.Plans.Count > 0 ? ExitCodes.Success
            : await run.PrintAsync("No maintenance is in progress or scheduled; see Seed maintenance --help").ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the names of the nodes and checks in maintenance, grouped by end time. Includes one-time windows and windows of removed
    /// schedules.
    /// </summary>
    private static async Task<ILookup<long, string>> ReadActiveAsync(SeedLink link, long nowMs)
    {
        var fleet = new FleetState();
        await link.ReadAsync(fleet).ConfigureAwait(false);
        var checks = await link.AskAsync<ChecksFrame>(new ChecksPull()).ConfigureAwait(false);
        return fleet.Rows.Select(n => (n.Name, UntilMs: n.Standing.MaintenanceUntilMs))
            .Concat(checks.Services.Select(s => (s.Name, UntilMs: s.Standing.MaintenanceUntilMs)))
            .Where(subject => subject.UntilMs > nowMs)
            .ToLookup(subject => subject.UntilMs, subject => subject.Name);
    }
}
