using Hocon;
using static ClusterMonitor.Hosting.Output.OutputColumn;
using static ClusterMonitor.Tui.Commands.Access.AccessCommands;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Implements <c>maintenance</c>.</summary>
internal static class MaintenanceCommands
{
    private const string NodesDescription = "Nodes or checks: comma-separated names, patterns (web-*) or labels (role=db)";

    public static void AddTo(ProgramCommand group)
    {
        var start = group.AddCommand("start", "Start maintenance now");
        var once = new MaintenanceOptions { Duration = { Required = true } };
        start.Add(once.Duration, once.Reason);
        AddWithArgument(start, "NODES", NodesDescription, (run, nodes) =>
            HoconUnits.TryDuration(run.Arguments.GetRequiredValue(once.Duration), out var duration) && duration.TotalMilliseconds >= 1
                ? SetAsync(run, nodes, (long)duration.TotalMilliseconds, run.Arguments.GetValue(once.Reason) ?? "")
                : throw new UsageError("--for must be positive; to end maintenance, run `clustermonitor maintenance end`"));
        AddWithArgument(
            group.AddCommand("end", "End maintenance early"), "NODES", NodesDescription, (run, nodes) => SetAsync(run, nodes, 0, ""));

        var schedule = group.AddCommand("schedule", "Schedule recurring maintenance");
        var recurring = new MaintenanceOptions();
        recurring.Duration.Required = recurring.Every.Required = recurring.At.Required = true;
        schedule.Add(recurring.All);
        AddWithArgument(
            schedule, "NODES", NodesDescription, (run, nodes) => ScheduleAsync(run, nodes, recurring.CreateSchedule(run, nodes)));
        AddList(
            group,
            "List recurring schedules and the nodes and checks in maintenance",
            "no active or scheduled maintenance",
            ReadAsync,
            [Value("NAME"), Text("NODES"), Status("STATE"), Value("FROM", 1), Value("UNTIL", 1), Text("SCHEDULE", 3), Text("REASON", 2)],
            (w, output) =>
            [
                w.Name ?? "-", w.Nodes, FormatState(w), FormatNearTime(w.From, output), FormatNearTime(w.To, output),
                w.Schedule ?? "-", w.Reason ?? "-",
            ]);
        AddWithArgument(
            group.AddCommand("remove", "Remove a recurring schedule; an active window is not interrupted"),
            "NAME",
            "Schedule name, as shown by `clustermonitor maintenance list`",
            (run, name) => OperatorCommandRunner.RunAsync(run, user => new SaveMaintenance { Name = name, User = user }));
    }

    public static async Task<List<MaintenanceSubject>> ReadSubjectsAsync(SeedLink link)
    {
        var fleet = new FleetState();
        await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
        var checks = await link.GetChecksAsync().ConfigureAwait(false);
        return MaintenanceSubject.GetAll(fleet, checks.Checks);
    }

    private static async Task<(List<MaintenanceSubject> Matches, string? Problem)> SelectAsync(SeedLink link, string nodes)
    {
        var terms = nodes.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);
        if (terms.Length == 0)
        {
            throw new UsageError("NODES must not be empty; to select all nodes and checks, use '*'");
        }

        return MaintenanceSubject.Select(await ReadSubjectsAsync(link).ConfigureAwait(false), terms);
    }

    private static async Task<int> SetAsync(CommandInvocation run, string nodes, long durationMs, string reason)
    {
        await using var link = SeedLink.Open(run);
        var (matches, problem) = await SelectAsync(link, nodes).ConfigureAwait(false);
        if (problem is not null)
        {
            throw new UserError(problem);
        }

        var nowMs = run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var targets = matches.FindAll(subject => durationMs > 0 || subject.UntilMs > nowMs);
        foreach (var (name, _, isCheck, _) in targets)
        {
            var request =
                new SetMaintenance { Node = name, IsCheck = isCheck, ForMs = durationMs, Reason = reason, User = GetUserName(run) };
            run.Report((await link.AskAsync<CommandSucceeded>(request).ConfigureAwait(false)).Text);
        }

        return targets.Count > 0 ? ExitCodes.Success : run.Report($"No active maintenance for {nodes}");
    }

    /// <summary>A schedule has no window if it is paused or all of its dates have passed.</summary>
    private static string FormatState(MaintenanceWindowDto window) => window switch
    {
        { Active: true } => "active",
        { From: null } => "inactive",
        _ => "scheduled",
    };

    private static async Task<int> ScheduleAsync(CommandInvocation run, string nodes, SaveMaintenance request)
    {
        await using var link = SeedLink.Open(run);
        var (_, problem) = await SelectAsync(link, nodes).ConfigureAwait(false);
        var result = await link.AskAsync<CommandSucceeded>(request).ConfigureAwait(false);

        // Not an error, because a matching node may join later.
        if (problem is not null)
        {
            run.Context.WriteError($"warning: {problem}");
        }

        return run.Report(result.Text);
    }

    private static async Task<IEnumerable<MaintenanceWindowDto>> ReadAsync(CommandInvocation run)
    {
        await using var link = SeedLink.Open(run);
        var schedules = await link.AskAsync<PlannedMaintenances>(new MaintenanceQuery()).ConfigureAwait(false);
        var subjects = await ReadSubjectsAsync(link).ConfigureAwait(false);
        var nowMs = run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return schedules.Plans
            .Select(p => new MaintenanceWindowDto(
                p.Name,
                p.Nodes,
                p.When,
                Active: p.FromMs > 0 && p.FromMs <= nowMs,
                Json.ToTimestamp(p.FromMs),
                Json.ToTimestamp(p.ToMs),
                Json.NullIfEmpty(p.Reason)))
            .Concat(subjects.Where(s => s.UntilMs > nowMs).OrderBy(s => s.Name, NaturalOrder.Comparer)
                .Select(s => new MaintenanceWindowDto(
                    null, s.Name, null, Active: true, null, Json.ToTimestamp(s.UntilMs), Json.NullIfEmpty(s.Status.MaintenanceReason))));
    }
}
