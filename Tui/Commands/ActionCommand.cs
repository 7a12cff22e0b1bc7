using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>node action NODE ACTION TARGET</c>, which runs an action that is allowed on a node.</summary>
internal static class ActionCommand
{
    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("action", "Run an allowed action on one or more nodes, or list the allowed actions");
        var node = new Argument<string>("NODE") { Description = RolloutRunner.NodesDescription };
        var action = new Argument<string?>("ACTION")
        {
            Description = "restart, start, stop or log (unit or container), run (predefined command), or kill (process)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var target = new Argument<string?>("TARGET")
        {
            Description = "Unit (nginx.service), container (container:web), command name or process ID",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var skipConfirmation = new Option<bool>("--yes", "-y") { Description = "Skip the confirmation prompt" };
        var reason = new Option<string>("--reason") { HelpName = "TEXT", Description = "Reason to record in the audit log" };
        var alert = new Option<string>("--alert") { HelpName = "ID", Description = "ID of the related alert, such as a17" };
        var follow = new Option<bool>("--follow", "-f") { Description = "Follow the log output (log only)" };
        var lines = new Option<int>(
            "--lines", "-n")
        { HelpName = "COUNT", Description = "Number of recent log lines to show [default: 200]" };
        var grep = new Option<string>("--grep") { HelpName = "TEXT", Description = "Show only lines that contain TEXT (log only)" };
        var rollout = new RolloutRunner();
        command.Add([node, action, target, skipConfirmation, reason, alert, follow, lines, grep, .. rollout.Options]);
        command.SetHandler(async run =>
        {
            var actionRequest = new RunAction
            {
                Node = run.Arguments.GetValue(node) ?? "",
                Verb = ActionVerbs.FromName(run.Arguments.GetValue(action) ?? ""),
                Target = run.Arguments.GetValue(target) ?? "",
                User = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault),
                Reason = run.Arguments.GetValue(reason) ?? "",
                Alert = run.Arguments.GetValue(alert) ?? "",
                Follow = run.Arguments.GetValue(follow),
                Lines = run.Arguments.GetValue(lines),
                Filter = run.Arguments.GetValue(grep) ?? "",
            };
            await using var link = SeedLink.Open(run);
            if (rollout.AppliesTo(run, actionRequest.Node))
            {
                return await rollout.RunAsync(run, link, actionRequest, run.Arguments.GetValue(skipConfirmation)).ConfigureAwait(false);
            }

            if (actionRequest.Verb.Length == 0)
            {
                await ListAllowedActionsAsync(run, link, actionRequest).ConfigureAwait(false);
                return ExitCodes.Success;
            }

            if (actionRequest.Target.Length == 0)
            {
                throw new UsageError(
                    $"{ActionVerbs.ToName(actionRequest.Verb)} requires a target; "
                        + $"run `clustermonitor node action {ShellQuoting.QuoteIfNeeded(actionRequest.Node)}` to list the allowed actions");
            }

            if (actionRequest.Verb == ActionVerbs.KillWireValue)
            {
                actionRequest.StartedMs = (await FindProcessAsync(link, actionRequest).ConfigureAwait(false)).StartedMs;
            }

            return actionRequest.Verb == "log" || run.Arguments.GetValue(skipConfirmation)
                || await ConfirmAsync(run, link, actionRequest).ConfigureAwait(false)
                ? await RunSessionAsync(run, link, new ActionSession(actionRequest, run.Context.Time)).ConfigureAwait(false)
                : ExitCodes.Failure;
        });
    }

    public static bool Confirm(ProgramContext context, string question)
    {
        EnsureCanConfirm(context);
        context.Error.Write(ControlCharEscaper.Escape($"{question}? [y/N] "));
        return context.ReadLine(false)?.Trim().ToLowerInvariant() is "y" or "yes";
    }

    private static void EnsureCanConfirm(ProgramContext context)
    {
        if (!context.Terminals.IsInputTerminal)
        {
            throw new UsageError("cannot prompt for confirmation because standard input is not a terminal; use --yes");
        }
    }

    private static async Task ListAllowedActionsAsync(CommandInvocation run, SeedLink link, RunAction actionRequest)
    {
        var allowed = await GetAllowedActionsAsync(link, actionRequest).ConfigureAwait(false);
        if (allowed.Actions.Count == 0)
        {
            throw new UserError(allowed.Problem);
        }

        if (allowed.Problem.Length > 0)
        {
            run.Context.WriteError(allowed.Problem);
        }

        run.Output.WriteTable(
            [Value("ACTION"), Value("TARGET"), Text("STATE", 1)],
            [.. allowed.Actions.Select(a => new[] { ActionVerbs.ToName(a.Verb), a.Target, a.State })]);
    }

    private static Task<AllowedActions> GetAllowedActionsAsync(SeedLink link, RunAction actionRequest) =>
        link.AskAsync<AllowedActions>(new ActionsQuery { Node = actionRequest.Node }, ActionSession.RequestTimeout);

    private static async Task<ProcessLine> FindProcessAsync(SeedLink link, RunAction actionRequest)
    {
        var processes = await link.AskAsync<ProcessList>(new ProcessesQuery { Node = actionRequest.Node }).ConfigureAwait(false);
        return processes.Processes.FirstOrDefault(p => p.Pid.ToString(CultureInfo.InvariantCulture) == actionRequest.Target)
            ?? throw new UserError($"process {actionRequest.Target} not found on {actionRequest.Node}");
    }

    private static async Task<bool> ConfirmAsync(CommandInvocation run, SeedLink link, RunAction actionRequest)
    {
        EnsureCanConfirm(run.Context);
        var state = actionRequest.Verb == ActionVerbs.KillWireValue
            ? (await FindProcessAsync(link, actionRequest).ConfigureAwait(false)).Name
            : (await GetAllowedActionsAsync(link, actionRequest).ConfigureAwait(false))
                .Actions.FirstOrDefault(a => ActionSession.Matches(actionRequest, a))?.State ?? "not allowed";
        var name = ActionVerbs.ToName(actionRequest.Verb);
        return Confirm(run.Context, $"{name} {actionRequest.Target} ({state}) on {actionRequest.Node}");
    }

    private static async Task<int> RunSessionAsync(CommandInvocation run, SeedLink link, ActionSession session)
    {
        var printedCount = 0L;
        while (session.NextMessage is { } request)
        {
            session.HandleResponse(await SendAsync(link, request).ConfigureAwait(false));
            foreach (var line in session.Lines.TakeLast((int)(session.TotalLineCount - printedCount)))
            {
                await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
            }

            printedCount = session.TotalLineCount;
            if (PipedOutputWriter.IsStandardOutputClosed())
            {
                session.StopLogStream();
            }
        }

        if (session.Result is not { } result)
        {
            throw new UserError(session.Error);
        }

        if (session.Command.Verb != "log" || result.ExitCode != 0)
        {
            run.Context.WriteError($"{session.Command.Target} on {session.Command.Node}: {result.Text}");
        }

        return result.ExitCode;
    }

    private static async Task<object> SendAsync(SeedLink link, object request)
    {
        try
        {
            return await link.AskAsync<object>(request, ActionSession.RequestTimeout).ConfigureAwait(false);
        }
        catch (UserError e) when (!link.IsRejected)
        {
            return new RequestFailed(e.Message);
        }
    }
}
