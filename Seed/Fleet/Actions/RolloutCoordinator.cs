using System.Collections.Concurrent;
using System.Security.Cryptography;
using ClusterMonitor.Client.Connection;

namespace ClusterMonitor.Seed.Fleet.Actions;

/// <summary>Plans rollouts and keeps them in memory. A restart of the seed ends them. Instances are thread-safe.</summary>
internal sealed class RolloutCoordinator(Func<Task<IMessage>> getFleet, RolloutDependencies dependencies, CancellationToken stopping)
{
    /// <summary>Every response lists all nodes, and a plan starts the helper on each within the timeout of one request.</summary>
    private const int MaxNodes = 1_000;

    private const int MaxConcurrentQueries = 200;
    private const int MaxRollouts = 100;

    private static readonly string[] Verbs = ["restart", "start", "stop", "run"];
    private static readonly TimeSpan PollDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(15);

    private readonly ConcurrentDictionary<ulong, RolloutRun> _rollouts = [];

    public async Task<IMessage> HandleAsync(RolloutRequest request)
    {
        try
        {
            RemoveExpired();
            if (request.Operation == RolloutOperation.Plan)
            {
                return await PlanAsync(request).ConfigureAwait(false);
            }

            if (_rollouts.GetValueOrDefault(request.Id) is not { } rollout || !rollout.NodeIds.All(id => IsInScope(id, request)))
            {
                return new QueryRefused
                {
                    Reason = QueryRefusal.NotFound,
                    Text = "the rollout has expired, was planned on another seed, or its seed has restarted; "
                        + "see the audit log for the actions that ran",
                };
            }

            switch (request.Operation)
            {
                case RolloutOperation.Start:
                    rollout.Start(request, stopping);
                    break;
                case RolloutOperation.Stop:
                    rollout.Stop($"{request.User} stopped it");
                    break;
                default:
                    rollout.OnPolled();
                    await Task.Delay(PollDelay, dependencies.Clock, stopping).ConfigureAwait(false);
                    break;
            }

            return rollout.ToProto();
        }
        catch (UserError e)
        {
            return new QueryRefused { Text = e.Message };
        }
    }

    private static bool IsInScope(string nodeId, RolloutRequest request) => request.Scope?.Nodes.ContainsKey(nodeId) ?? true;

    private static RolloutNode Describe(string name, AllowedActions allowed, RunAction command)
    {
        var action = allowed.Actions.FirstOrDefault(action => ActionSession.Matches(command, action));
        var problem = allowed.Actions.Count == 0 && allowed.Problem.Length > 0
            ? allowed.Problem
            : "not allowed by monitor.agent.actions on this node, or not found";
        var state = action is null ? RolloutStates.Blocked : RolloutStates.Ready;
        return new RolloutNode { Name = name, State = state, Text = action?.State ?? problem };
    }

    private void RemoveExpired()
    {
        var idle = _rollouts.Select(entry => (entry.Key, Timestamp: entry.Value.IdleTimestamp)).Where(entry => entry.Timestamp is not null);
        foreach (var (id, timestamp) in idle.OrderBy(entry => entry.Timestamp))
        {
            if (_rollouts.Count > MaxRollouts || dependencies.Clock.GetElapsedTime(timestamp!.Value) > Retention)
            {
                _rollouts.TryRemove(id, out _);
            }
        }
    }

    private async Task<Rollout> PlanAsync(RolloutRequest request)
    {
        if (request.Verb.Length > 0 && (!Verbs.Contains(request.Verb) || request.Target.Length == 0))
        {
            throw new UserError($"the action for several nodes must be one of {string.Join(", ", Verbs)}, with a target");
        }

        var rows = await NodeSelection.ResolveAsync(getFleet, request.Nodes, row => !row.Identity.IsDevice && IsInScope(row.Id, request))
            .ConfigureAwait(false);
        if (rows.Count > MaxNodes)
        {
            throw new UserError($"the selection has {rows.Count:N0} nodes (max {MaxNodes:N0}); split it by name or label");
        }

        var allowed = new AllowedActions[rows.Count];
        await Parallel.ForAsync(0, rows.Count, new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentQueries }, async (i, _) =>
            allowed[i] = rows[i].State != AvailabilityState.AvailabilityUp
                ? new AllowedActions { Problem = $"the node is {rows[i].State.ToName()}" }
                : await dependencies.Send(new ActionsQuery { Node = rows[i].Id }).ConfigureAwait(false) as AllowedActions
                    ?? new AllowedActions { Problem = "the agent did not respond" }).ConfigureAwait(false);
        if (request.Verb.Length == 0)
        {
            var counts = allowed.SelectMany(node => node.Actions).Where(action => Verbs.Contains(action.Verb))
                .CountBy(action => (action.Verb, action.Target)).ToList();
            return counts.Count == 0
                ? throw new UserError($"none of these nodes allows an action; {Describe(rows[0].Name, allowed[0], new()).Text}")
                : new Rollout
                {
                    Actions =
                    {
                        counts.OrderByDescending(count => count.Value).ThenBy(count => count.Key.Target, StringComparer.Ordinal)
                            .Select(count => new AllowedAction
                            {
                                Verb = count.Key.Verb,
                                Target = count.Key.Target,
                                State = $"allowed on {count.Value} of {Quantity.FormatCount(rows.Count, "node")}",
                            }),
                    },
                };
        }

        var command = new RunAction { Verb = request.Verb, Target = request.Target };
        var id = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        var nodes = rows.Select((row, i) => (row.Id, Describe(row.Name, allowed[i], command))).ToList();
        return (_rollouts[id] = new RolloutRun(id, request, nodes, dependencies)).ToProto();
    }
}
