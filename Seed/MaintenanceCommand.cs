using System.CommandLine;
using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed;

/// <summary>
/// <c>Seed maintenance NODE --for 2h</c>, once or each time by the calendar; without a node, a list of current and recurring windows.
/// </summary>
internal static class MaintenanceCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var verb = root.Verb("maintenance", "Announces that a node will be off, to the seed that runs on this data folder");
        var node = new Argument<string?>("NODE")
        {
            Description = "Node name or id; with --every also a pattern (web-*) or label (role=db). Omit it to list maintenance",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var length = new Option<string?>("--for") { HelpName = "TIME", Description = "Duration: 30m, 2h, 1d; 0s ends it" };
        length.Validators.Add(result =>
        {
            if (result.Tokens is [var token]
                && (OptionChecks.Duration(token.Value) ?? OptionChecks.DurationUnit(token.Value)) is { } problem)
            {
                result.AddError($"{length.Name} is \"{token.Value}\"; it {problem}");
            }
        });
        var why = Text("--why", "TEXT", "Reason, shown with the node");
        var every = Text("--every", "DAYS", "It comes back: day, sunday, \"first sunday\", \"monday to friday\", 15, 12-24");
        var at = Text("--at", "TIME", "Its start on these days, such as 02:00");
        var zone = Text("--zone", "ZONE", "Time zone of that, such as Europe/Berlin [default: this machine's]");
        var name = Text("--name", "NAME", "Its name, to end it [default: made of node and days]");
        var page = Text("--public", "TEXT", "Announces it on the public page, in these words");
        var end = Text("--end", "NAME", "Removes a recurring window; one in progress runs to its end");
        verb.Add(node, length, why, every, at, zone, name, page, end);
        verb.OnRun(run =>
        {
            string Of(Option<string> option) => run.Arguments.GetValue(option) ?? "";

            var nodes = run.Arguments.GetValue(node);
            var time = run.Arguments.GetValue(length);
            if (Of(end) is { Length: > 0 } ended)
            {
                return run.CommandAsync(who => new KeepMaintenance { Name = ended, Who = who });
            }

            if (nodes is null)
            {
                return time is null && Of(every).Length == 0 ? ListAsync(run) : throw new UsageError("name the NODE");
            }

            if (time is null)
            {
                throw new UsageError("Option '--for' is required");
            }

            if (Of(every).Length == 0)
            {
                return Of(at).Length == 0
                    ? AnnounceAsync(run, nodes, time, Of(why))
                    : throw new UsageError("--at requires --every; without both, the maintenance starts now");
            }

            if (Of(at).Length == 0)
            {
                throw new UsageError("--every requires a start time, such as --at 02:00");
            }

            var inZone = Of(zone) is { Length: > 0 } chosen ? chosen : run.Context.Time.LocalTimeZone.Id;
            var draft = new MaintenanceDraft(nodes, Of(every), Of(at), time, inZone, Of(why)) { Public = Of(page) };
            var keep = draft.ToCommand(Of(name), "", out var problem) ?? throw new UsageError(problem!);
            return ScheduleAsync(run, keep);
        });
    }

    private static Option<string> Text(string name, string help, string description) =>
        new(name) { HelpName = help, Description = description, DefaultValueFactory = _ => "" };

    private static Task<int> AnnounceAsync(ProgramRun run, string node, string length, string why)
    {
        if (node.Contains('=', StringComparison.Ordinal))
        {
            throw new UsageError($"the label {node} requires --every; one-off maintenance takes the name of one node or service");
        }

        HoconUnits.TryDuration(length, out var time);
        return run.CommandAsync(who => new SetMaintenance { Node = node, ForMs = (long)time.TotalMilliseconds, Why = why, Who = who });
    }

    private static async Task<int> ScheduleAsync(ProgramRun run, KeepMaintenance keep)
    {
        await using var link = run.OpenLink();
        var names = await UnmatchedNames.ReadAsync(link, RuleSet.Empty).ConfigureAwait(false);
        keep.Who = CurrentUser.Name(run.Context.Environment.GetValueOrDefault);
        var done = await link.AskAsync<OperatorDone>(keep).ConfigureAwait(false);
        foreach (var warning in names.In(RuleReader.ReadNodes(new ConfigBlock(HoconReader.Read(keep.Maintenance, keep.Name), keep.Name))))
        {
            run.Context.Complain(warning);
        }

        return await run.PrintAsync(done.Text).ConfigureAwait(false);
    }

    private static async Task<int> ListAsync(ProgramRun run)
    {
        await using var link = run.OpenLink();
        var planned = await link.AskAsync<PlannedMaintenances>(new MaintenanceQuery()).ConfigureAwait(false);
        var nowMs = run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var plan in planned.Plans)
        {
            var next = plan.FromMs == 0 ? "never again"
                : plan.FromMs <= nowMs ? $"in progress until {TimestampFormat.Time(plan.ToMs)} UTC"
                : $"next {TimestampFormat.Time(plan.FromMs)} UTC";
            await run.PrintAsync($"{plan.Name}: {plan.Nodes}, {plan.When}, {next}{(plan.Why.Length > 0 ? $": {plan.Why}" : "")}")
                .ConfigureAwait(false);
        }

        var active = await ReadActiveAsync(link, nowMs).ConfigureAwait(false);
        foreach (var window in active.OrderBy(w => w.Key))
        {
            var names = string.Join(", ", window.Order(StringComparer.Ordinal));
            await run.PrintAsync($"In maintenance until {TimestampFormat.Time(window.Key)} UTC, alerts muted: {names}").ConfigureAwait(false);
        }

        return active.Count > 0 ? await run.PrintAsync("To end it early: Seed maintenance NODE --for 0s").ConfigureAwait(false)
            : planned.Plans.Count > 0 ? ExitCodes.Done
            : await run.PrintAsync("No maintenance is in progress or scheduled; see Seed maintenance --help").ConfigureAwait(false);
    }

    /// <summary>The names of the nodes and services in maintenance, by end time. Covers one-off windows and removed schedules.</summary>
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
