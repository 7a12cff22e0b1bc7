using System.CommandLine;

namespace ClusterMonitor.Tui;

/// <summary><c>Tui do NODE ACTION TARGET</c>: acts on a machine, as far as its owner allows it.</summary>
internal static class DoCommand
{
    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb("do", "Acts on a machine as far as its owner allows; without an action it lists what is allowed");
        var node = new Argument<string>("NODE") { Description = "Name of the node" };
        var action = new Argument<string?>("ACTION")
        {
            Description = "restart, start, stop or log, of a unit or container; run a command of the owner's; end a process",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var target = new Argument<string?>("TARGET")
        {
            Description = "nginx.service, container:web, the name of a command, or the number of a process",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var yes = new Option<bool>("--yes", "-y") { Description = "Don't ask first" };
        var why = new Option<string>("--why") { HelpName = "TEXT", Description = "A reason, kept with the event" };
        var alert = new Option<string>("--alert") { HelpName = "ID", Description = "The alert that it is done for, such as a17" };
        var follow = new Option<bool>("--follow", "-f") { Description = "With log: keep printing new lines" };
        var lines = new Option<int>("--lines", "-n") { HelpName = "COUNT", Description = "With log: lines from before [default: 200]" };
        var with = new Option<string>("--with") { HelpName = "TEXT", Description = "With log: only lines that contain this" };
        verb.Add(node, action, target, yes, why, alert, follow, lines, with);
        verb.OnRun(async run =>
        {
            var order = new DoAction
            {
                Node = run.Arguments.GetValue(node) ?? "",
                Verb = run.Arguments.GetValue(action) ?? "",
                Target = run.Arguments.GetValue(target) ?? "",
                Who = CurrentUser.Name(run.Context.Environment.GetValueOrDefault),
                Why = run.Arguments.GetValue(why) ?? "",
                Alert = run.Arguments.GetValue(alert) ?? "",
                Follow = run.Arguments.GetValue(follow),
                Lines = run.Arguments.GetValue(lines),
                Filter = run.Arguments.GetValue(with) ?? "",
            };
            await using var link = SeedLink.OpenAny(run, JoinedSeed.Address(run.Settings), OperatorVerb.Certificate(run));
            if (order.Verb.Length == 0)
            {
                await ListAsync(run, link, order).ConfigureAwait(false);
                return ExitCodes.Done;
            }

            if (order.Target.Length == 0)
            {
                throw new UsageError($"{order.Verb} needs a target: Tui do {ShellQuoting.Of(order.Node)} lists what is allowed there");
            }

            if (order.Verb == "end")
            {
                order.StartedMs = (await FindProcessAsync(link, order).ConfigureAwait(false)).StartedMs;
            }

            return order.Verb == "log" || run.Arguments.GetValue(yes) || await AgreesAsync(run, link, order).ConfigureAwait(false)
                ? await ActAsync(run, link, new ActionSession(order, run.Context.Time)).ConfigureAwait(false)
                : ExitCodes.Failed;
        });
    }

    private static async Task ListAsync(ProgramRun run, SeedLink link, DoAction order)
    {
        var allowed = await AllowedAsync(link, order).ConfigureAwait(false);
        if (allowed.Actions.Count == 0)
        {
            throw new UserError(allowed.Problem);
        }

        if (allowed.Problem.Length > 0)
        {
            run.Context.Complain(allowed.Problem);
        }

        ReportTables.Write(
            run.Context, ["ACTION", "TARGET", "STATE"], [.. allowed.Actions.Select(a => new[] { a.Verb, a.Target, a.State })]);
    }

    private static Task<ActionsAllowed> AllowedAsync(SeedLink link, DoAction order) =>
        link.AskAsync<ActionsAllowed>(new ActionsQuery { Node = order.Node }, ActionSession.Patience);

    private static async Task<ProcessLine> FindProcessAsync(SeedLink link, DoAction order)
    {
        var processes = await link.AskAsync<ProcessList>(new ProcessesQuery { Node = order.Node }).ConfigureAwait(false);
        return processes.Processes.FirstOrDefault(p => p.Pid.ToString(CultureInfo.InvariantCulture) == order.Target)
            ?? throw new UserError($"{order.Node} has no process {order.Target}");
    }

    private static async Task<bool> AgreesAsync(ProgramRun run, SeedLink link, DoAction order)
    {
        if (!run.Context.Terminals.Input)
        {
            throw new UsageError("nobody is there to be asked: say --yes");
        }

        var state = order.Verb == "end"
            ? (await FindProcessAsync(link, order).ConfigureAwait(false)).Name
            : (await AllowedAsync(link, order).ConfigureAwait(false))
                .Actions.FirstOrDefault(a => ActionSession.Is(order, a))?.State ?? "not allowed";
        run.Context.Error.Write(ControlCharEscaper.Escape($"{order.Verb} {order.Target} ({state}) on {order.Node}? [y/N] "));
        return run.Context.ReadLine(false)?.Trim().ToLowerInvariant() is "y" or "yes";
    }

    private static async Task<int> ActAsync(ProgramRun run, SeedLink link, ActionSession talk)
    {
        var shown = 0L;
        while (talk.Request is { } request)
        {
            talk.Take(await AskAsync(link, request).ConfigureAwait(false));
            foreach (var line in talk.Lines.TakeLast((int)(talk.Printed - shown)))
            {
                await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
            }

            shown = talk.Printed;
            if (PipedOutput.ReaderIsGone())
            {
                talk.Stop();
            }
        }

        if (talk.End is not { } end)
        {
            throw new UserError(talk.Problem);
        }

        if (talk.Order.Verb != "log" || end.ExitCode != 0)
        {
            run.Context.Complain($"{talk.Order.Target} on {talk.Order.Node}: {end.Text}");
        }

        return end.ExitCode;
    }

    private static async Task<object> AskAsync(SeedLink link, object request)
    {
        try
        {
            return await link.AskAsync<object>(request, ActionSession.Patience).ConfigureAwait(false);
        }
        catch (UserError e) when (!link.IsRefused)
        {
            return new RequestFailed(e.Message);
        }
    }
}
