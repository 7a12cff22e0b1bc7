using System.Collections.Concurrent;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.Fleet.DiskScans;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.Fleet.Projection;

namespace ClusterMonitor.Seed.Fleet.Actions;

/// <param name="Alerts">The actor that records the audit log.</param>
internal sealed record ActionDependencies(IActorRef Nodes, ICanTell Fleet, ICanTell Alerts, TimeProvider Clock);

/// <summary>
/// Dispatches operator actions to agents. Each action is recorded in the audit log before it starts and again when it completes, even if
/// the operator has disconnected.
/// </summary>
internal sealed class ActionCoordinator : ReceiveActor
{
    /// <summary>Long enough for the agent to start its helper process and enumerate the allowed units.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    /// <summary>How long a completed action is tracked. Agents retain action results for the same duration.</summary>
    private static readonly TimeSpan ResultRetention = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly ActionDependencies _dependencies;
    private readonly ActionTicketStore _tickets;

    /// <summary>The actions that are in progress or have recently completed.</summary>
    private readonly ConcurrentDictionary<ulong, ActionRecord> _trackedActions = [];

    private readonly CancellationTokenSource _stoppingCts = new();

    public ActionCoordinator(ActionDependencies dependencies)
    {
        _dependencies = dependencies;
        _tickets = new ActionTicketStore(dependencies.Clock);
        Receive<ActionRecord>(started =>
        {
            if (_trackedActions.TryAdd(started.Id, started))
            {
                _ = WaitForCompletionAsync(started);
            }
        });
        Receive<RemediationStarted>(remediation =>
        {
            // The action may already be tracked, because the in-memory state is updated before the journal write completes.
            _trackedActions[remediation.Action.Id] = remediation.Action;
            _ = ExecuteAsync(remediation.Action, new RunAction
            {
                Ticket = remediation.Action.Id,
                Verb = remediation.Action.Verb,
                Target = remediation.Action.Target,
                User = remediation.Action.Attribution.User,
                Alert = remediation.Action.Alert,
            });
        });
        var logs = new LogSearchCoordinator(dependencies.Nodes, dependencies.Fleet, dependencies.Clock);
        ReceiveRequest<LogSearch>(logs.SearchAsync);
        ReceiveRequest<LogPoll>(logs.PollAsync);
        var rollouts = new RolloutCoordinator(
            NodeSelection.CreateReader(dependencies.Fleet), CreateRolloutDependencies(Self, Context.System), _stoppingCts.Token);
        ReceiveRequest<RolloutRequest>(rollouts.HandleAsync);
        ReceiveRequest<ActionsQuery>(ListAsync);
        ReceiveRequest<DiskUsageQuery>(GetDiskUsageAsync);
        ReceiveRequest<RunAction>(BeginAsync);
        ReceiveRequest<ActionNext>(GetNextOutputAsync);
        ReceiveRequest<ActionStop>(
            stop => WithNodeAsync(stop.Node, node => SendToAgentAsync(node.NodeId, new AgentActionRequest { Stop = stop })));
    }

    private long NowMs => _dependencies.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    protected override void PostStop() => _stoppingCts.Cancel();

    private static QueryRefused CreateRejection(string reason) => new() { Text = reason };

    private RolloutDependencies CreateRolloutDependencies(IActorRef self, ActorSystem system) => new(
        request => self.Ask<object>(request, 4 * RequestTimeout),
        async id => await _dependencies.Fleet.Ask<IMessage>(new FleetNodeQuery(id), RequestTimeout).ConfigureAwait(false) as FleetNode,
        (user, auditEvent) => system.EventStream.Publish(new BackgroundAuditEvent(user, auditEvent)),
        _dependencies.Clock);

    private void ReceiveRequest<T>(Func<T, Task<IMessage>> handler) => Receive<T>(request => handler(request).PipeTo(
        Sender, Self, failure: e => CreateRejection($"failed to process the request: {e.Message}")));

    private async Task<IMessage> WithNodeAsync(string nameOrId, Func<FleetNode, Task<IMessage>> handler)
    {
        var lookupResult = await _dependencies.Fleet.Ask<IMessage>(new FleetNodeQuery(nameOrId), RequestTimeout).ConfigureAwait(false);
        return lookupResult is FleetNode node ? await handler(node).ConfigureAwait(false) : lookupResult;
    }

    private Task<IMessage> ListAsync(ActionsQuery query) => WithNodeAsync(query.Node, async node =>
    {
        var response = await SendToAgentAsync(node.NodeId, new AgentActionRequest { List = query }).ConfigureAwait(false);
        var allowed = response as AllowedActions ?? new AllowedActions { Problem = ((QueryRefused)response).Text };
        return new AllowedActions(allowed) { Ticket = _tickets.Issue() };
    });

    private Task<IMessage> GetDiskUsageAsync(DiskUsageQuery query) => WithNodeAsync(query.Node, async node =>
    {
        var request = new DiskUsageQuery(query) { ForAlert = false };
        var response = await DiskUsageReader.RequestAsync(_dependencies.Nodes, node.NodeId, request, RequestTimeout).ConfigureAwait(false);
        return response is DiskUsage usage ? new DiskUsage(usage) { Node = node.Identity?.Name ?? node.NodeId } : response;
    });

    private async Task<IMessage> BeginAsync(RunAction action)
    {
        if (!_tickets.TryRedeem(action.Ticket))
        {
            // A link or proxy may resend a request. For a duplicate request, return the output of the original action.
            return _trackedActions.ContainsKey(action.Ticket)
                ? new ActionOutput { Id = action.Ticket }
                : CreateRejection("the request expired and was not executed; try again");
        }

        foreach (var expired in _trackedActions.Values.Where(a => a.EndedMs > 0 && a.EndedMs < NowMs - ResultRetention.TotalMilliseconds))
        {
            _trackedActions.TryRemove(expired.Id, out _);
        }

        return await WithNodeAsync(action.Node, async node =>
        {
            if (action.Verb == "log")
            {
                // Read-only actions are not recorded in the audit log.
                return await DispatchAsync(node.NodeId, action).ConfigureAwait(false);
            }

            var auditEntry = new ActionRecord
            {
                Id = action.Ticket,
                Attribution = new Attribution { User = action.User, Reason = action.Reason, TimeMs = NowMs },
                NodeId = node.NodeId,
                Node = node.Identity?.Name ?? node.NodeId,
                Verb = action.Verb,
                Target = action.Target,
                Alert = action.Alert,
            };
            _trackedActions[auditEntry.Id] = auditEntry;
            if (await WriteAuditEntryAsync(auditEntry).ConfigureAwait(false) is QueryRefused auditFailure)
            {
                _trackedActions.TryRemove(auditEntry.Id, out _);
                return auditFailure;
            }

            return await ExecuteAsync(auditEntry, action).ConfigureAwait(false);
        }).ConfigureAwait(false);
    }

    /// <summary>Runs an action that has already been audited and records its result on completion.</summary>
    private async Task<IMessage> ExecuteAsync(ActionRecord auditEntry, RunAction action)
    {
        var response = await DispatchAsync(auditEntry.NodeId, action).ConfigureAwait(false);
        switch (response)
        {
            case QueryRefused rejection:
                var result = new ActionEnd { ExitCode = 1, Text = rejection.Text, Rejected = true, Kind = ActionEndKind.Aborted };
                await CompleteAsync(auditEntry, result).ConfigureAwait(false);
                break;
            case ActionOutput { End: { } end }:
                await CompleteAsync(auditEntry, end).ConfigureAwait(false);
                break;
            default:
                _ = WaitForCompletionAsync(auditEntry);
                break;
        }

        return response;
    }

    /// <summary>Sends an action to the agent. A ticket is requested first, so that the agent can reject stale requests.</summary>
    private async Task<IMessage> DispatchAsync(string nodeId, RunAction action)
    {
        var response = await SendToAgentAsync(nodeId, new AgentActionRequest { List = new ActionsQuery() }).ConfigureAwait(false);
        if (response is not AllowedActions { Ticket: var ticket })
        {
            return response;
        }

        var begin = new ActionBegin { Ticket = ticket, Action = action };
        response = await SendToAgentAsync(nodeId, new AgentActionRequest { Begin = begin }).ConfigureAwait(false);
        return response is QueryRefused { Reason: QueryRefusal.NoAgent }
            ? new ActionOutput { Id = action.Ticket } // The action may have started before the agent disconnected.
            : response;
    }

    private async Task<IMessage> GetNextOutputAsync(ActionNext next)
    {
        var response = await WithNodeAsync(next.Node, node => SendToAgentAsync(node.NodeId, new AgentActionRequest { Next = next }))
            .ConfigureAwait(false);
        if (response is not QueryRefused || !_trackedActions.TryGetValue(next.Id, out var action))
        {
            return response;
        }

        // Treat the lost agent connection as temporary so that the client keeps polling.
        var output = new ActionOutput { Id = next.Id, Next = next.After };
        if (action.EndedMs > 0)
        {
            output.End = new ActionEnd { ExitCode = action.ExitCode, Text = action.Outcome, Kind = action.EndKind };
        }
        else
        {
            await Task.Delay(RetryDelay, _dependencies.Clock, _stoppingCts.Token).ConfigureAwait(false);
        }

        return output;
    }

    /// <summary>Polls the agent for the result, retrying across connection failures.</summary>
    private async Task WaitForCompletionAsync(ActionRecord action)
    {
        var lastResponseTimestamp = _dependencies.Clock.GetTimestamp();
        while (!_stoppingCts.IsCancellationRequested)
        {
            var next = new ActionNext { Id = action.Id, After = -1 };
            var response = await SendToAgentAsync(action.NodeId, new AgentActionRequest { Next = next }).ConfigureAwait(false);
            var elapsed = _dependencies.Clock.GetElapsedTime(lastResponseTimestamp);
            switch (response)
            {
                case ActionOutput { End: { } end }:
                    await CompleteAsync(action, end).ConfigureAwait(false);
                    return;
                case ActionOutput:
                    lastResponseTimestamp = _dependencies.Clock.GetTimestamp();
                    continue;
                case QueryRefused { Reason: not QueryRefusal.NoAgent } when elapsed > 2 * ActionTicketStore.Lifetime:
                    await CompleteAsync(action, ActionResults.CreateLost("the agent restarted")).ConfigureAwait(false);
                    return;
                case QueryRefused when elapsed > ResultRetention:
                    await CompleteAsync(action, ActionResults.CreateLost("the agent connection was lost")).ConfigureAwait(false);
                    return;
            }

            await Task.Delay(RetryDelay, _dependencies.Clock, _stoppingCts.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task CompleteAsync(ActionRecord action, ActionEnd result)
    {
        var ended = new ActionRecord(action)
        {
            EndedMs = NowMs,
            ExitCode = result.ExitCode,
            Outcome = result.Text,
            Rejected = result.Rejected,
            EndKind = result.Kind,
        };
        _trackedActions.TryUpdate(action.Id, ended, action);
        await WriteAuditEntryAsync(ended).ConfigureAwait(false);
    }

    private async Task<IMessage> WriteAuditEntryAsync(ActionRecord action)
    {
        try
        {
            return await _dependencies.Alerts.Ask<IMessage>(action, RequestTimeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return CreateRejection("the action was not executed because writing the audit log timed out");
        }
    }

    private Task<IMessage> SendToAgentAsync(string nodeId, AgentActionRequest message) =>
        SendToAgentAsync(_dependencies.Nodes, nodeId, message, RequestTimeout);

    public static async Task<IMessage> SendToAgentAsync(ICanTell nodes, string nodeId, AgentActionRequest message, TimeSpan timeout)
    {
        try
        {
            var request = new AgentRequest(
                nodeId, requestId => new AgentActionRequest(message) { RequestId = requestId })
            { IsSupported = AgentRequest.SupportsActions };
            return await nodes.Ask<IMessage>(request, timeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new QueryRefused { Reason = QueryRefusal.NoAgent, Text = "the agent did not respond" };
        }
    }
}
