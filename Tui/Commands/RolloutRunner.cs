using System.CommandLine;
using Hocon;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Runs <c>node action</c> for a selector that can match several nodes.</summary>
internal sealed class RolloutRunner
{
    public const string NodesDescription = "Node name, or comma-separated names, patterns (web-*) or labels (role=db)";

    private const int MaxConsecutiveFailures = 12;

    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(10);

    private readonly Option<int?> _parallel = new("--parallel")
    {
        HelpName = "COUNT",
        Description = "Nodes per batch [default: a tenth of the nodes, from 1 to 10]",
    };

    private readonly Option<string?> _wait = new("--wait")
    {
        HelpName = "DURATION",
        Description = "How long a node may take to come back after the action [default: 5m]",
    };

    private readonly Option<bool> _skip = new("--skip-blocked") { Description = "Skip nodes that are down or do not allow the action" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only list the nodes on which the action would run" };

    public RolloutRunner() => _wait.Validators.Add(OptionValidators.CreateValidator("--wait", OptionValidators.ValidatePositiveDuration));

    public Symbol[] Options => [_parallel, _wait, _skip, _dryRun];

    /// <summary>Returns whether the text is a list, pattern or label selector rather than a single node name.</summary>
    public static bool IsSelector(string nodes) => nodes.AsSpan().ContainsAny("*?=!, ");

    public bool AppliesTo(CommandInvocation run, string nodes) => IsSelector(nodes) || run.Arguments.GetValue(_dryRun)
        || run.Arguments.GetValue(_skip) || run.Arguments.GetValue(_wait) is not null || run.Arguments.GetValue(_parallel) is not null;

    public async Task<int> RunAsync(CommandInvocation run, SeedLink link, RunAction action, bool isConfirmed)
    {
        var start = new RolloutRequest
        {
            Operation = RolloutOperation.Start,
            BatchSize = run.Arguments.GetValue(_parallel) is < 1 or > 100
                ? throw new UsageError("--parallel must be from 1 to 100")
                : run.Arguments.GetValue(_parallel) ?? 0,
            WaitMs = HoconUnits.TryDuration(run.Arguments.GetValue(_wait) ?? "", out var wait) ? (long)wait.TotalMilliseconds : 0,
            SkipsBlocked = run.Arguments.GetValue(_skip),
            User = action.User,
            Reason = action.Reason,
        };
        var plan = await AskAsync(
            link, new(start) { Operation = RolloutOperation.Plan, Nodes = { action.Node }, Verb = action.Verb, Target = action.Target })
            .ConfigureAwait(false);
        if (action.Verb.Length == 0)
        {
            run.Output.WriteTable(
                [Value("ACTION"), Value("TARGET"), Text("NODES")], plan.Actions.Select(a => new[] { a.Verb, a.Target, a.State }));
            return ExitCodes.Success;
        }

        run.Output.WriteTable([Value("NODE"), Status("STATE"), Text("DETAIL")], plan.Nodes.Select(n => new[] { n.Name, n.State, n.Text }));
        var blockedCount = plan.Nodes.Count(node => node.State == RolloutStates.Blocked);
        if (blockedCount == plan.Nodes.Count)
        {
            throw new UserError("nothing was run, because none of these nodes can run this action; omit it to list the allowed actions");
        }

        if (blockedCount > 0 && !start.SkipsBlocked)
        {
            throw new UserError(
                $"nothing was run, because {blockedCount} of {Quantity.FormatCount(plan.Nodes.Count, "node")} cannot run this action; "
                    + "exclude nodes as in 'web-*,!web-3', or add --skip-blocked");
        }

        if (run.Arguments.GetValue(_dryRun) || !(isConfirmed || ActionCommand.Confirm(run.Context, plan.Summary)))
        {
            return run.Arguments.GetValue(_dryRun) ? ExitCodes.Success : ExitCodes.Failure;
        }

        start.Id = plan.Id;
        var rollout = await FollowAsync(run, link, await AskAsync(link, start).ConfigureAwait(false)).ConfigureAwait(false);
        return rollout.State == RolloutStates.Succeeded
            ? run.Report(rollout.Summary)
            : throw new UserError(rollout.Summary);
    }

    private static Task<Rollout> AskAsync(SeedLink link, RolloutRequest request) =>
        link.AskAsync<Rollout>(request, ActionSession.RequestTimeout);

    /// <summary>Prints the result of each node as soon as it is known.</summary>
    private static async Task<Rollout> FollowAsync(CommandInvocation run, SeedLink link, Rollout rollout)
    {
        HashSet<string> printed = [];
        for (var failures = 0; ;)
        {
            foreach (var node in rollout.Nodes.Where(
                node => node.State is RolloutStates.Succeeded or RolloutStates.Failed or RolloutStates.Skipped && printed.Add(node.Name)))
            {
                foreach (var line in node.Lines.Select(line => $"  {line}").Prepend($"{node.Name}: {node.State}: {node.Text}"))
                {
                    await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
                }
            }

            if (rollout.State != RolloutStates.Running)
            {
                return rollout;
            }

            // Do not retry if the rollout is not found, because the seed keeps rollouts only in memory.
            UserError? notFound = null;
            try
            {
                rollout = await link.AskAsync<Rollout>(
                    new RolloutRequest { Id = rollout.Id },
                    PollTimeout,
                    rejection => notFound = rejection.Reason == QueryRefusal.NotFound ? new UserError(rejection.Text) : null)
                    .ConfigureAwait(false);
                failures = 0;
            }
            catch (UserError e) when (e != notFound && !link.IsRejected && ++failures < MaxConsecutiveFailures)
            {
                run.Context.WriteError($"{e.Message}; retrying");
            }
        }
    }
}
