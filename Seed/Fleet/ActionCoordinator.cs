using System.Collections.Concurrent;
using ClusterMonitor.Seed.Nodes;

namespace ClusterMonitor.Seed.Fleet;

/// <param name="Alerts">Writes down who did what.</param>
internal sealed record ActionDependencies(IActorRef Nodes, ICanTell Fleet, ICanTell Alerts, TimeProvider Clock);

/// <summary>
/// Has agents do what operators ask for. Each action is written down before it begins, and again with its outcome, also when the operator
/// has gone.
/// </summary>
internal sealed class ActionCoordinator : ReceiveActor
{
    /// <summary>Of the agent: its helper has to be started, and looks at all units that it may touch.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    /// <summary>An agent keeps outcomes as long.</summary>
    private static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private readonly ActionDependencies _needs;
    private readonly ActionTickets _tickets;

    /// <summary>Actions whose outcome this seed waits for, or has just heard.</summary>
    private readonly ConcurrentDictionary<ulong, MachineAction> _followed = [];

    private readonly CancellationTokenSource _stop = new();

    public ActionCoordinator(ActionDependencies needs)
    {
        _needs = needs;
        _tickets = new ActionTickets(needs.Clock);
        Receive<MachineAction>(begun =>
        {
            if (_followed.TryAdd(begun.Id, begun))
            {
                _ = FollowAsync(begun);
            }
        });
        Receive<RemediationStarted>(repair =>
        {
            // It may be followed already: the book has it before the journal does.
            _followed[repair.Action.Id] = repair.Action;
            _ = CarryOutAsync(repair.Action, new DoAction
            {
                Ticket = repair.Action.Id,
                Verb = repair.Action.Verb,
                Target = repair.Action.Target,
                Who = repair.Action.Word.Who,
                Alert = repair.Action.Alert,
            });
        });
        ReceiveWith<ActionsQuery>(ListAsync);
        ReceiveWith<DoAction>(BeginAsync);
        ReceiveWith<ActionNext>(NextAsync);
        ReceiveWith<ActionStop>(stop => OnNodeAsync(stop.Node, node => AskAsync(node.NodeId, new ActionAsked { Stop = stop })));
    }

    private long NowMs => _needs.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    protected override void PostStop() => _stop.Cancel();

    private static QueryRefused Refused(string why) => new() { Text = why };

    private void ReceiveWith<T>(Func<T, Task<IMessage>> answer) => Receive<T>(request => answer(request).PipeTo(
        Sender, Self, failure: e => Refused($"the seed can't do this: {e.Message}")));

    private async Task<IMessage> OnNodeAsync(string nameOrId, Func<FleetNode, Task<IMessage>> act)
    {
        var found = await _needs.Fleet.Ask<IMessage>(new FleetNodeQuery(nameOrId), Patience).ConfigureAwait(false);
        return found is FleetNode node ? await act(node).ConfigureAwait(false) : found;
    }

    private Task<IMessage> ListAsync(ActionsQuery query) => OnNodeAsync(query.Node, async node =>
    {
        var answer = await AskAsync(node.NodeId, new ActionAsked { List = query }).ConfigureAwait(false);
        var allowed = answer as ActionsAllowed ?? new ActionsAllowed { Problem = ((QueryRefused)answer).Text };
        return new ActionsAllowed(allowed) { Ticket = _tickets.Issue() };
    });

    private async Task<IMessage> BeginAsync(DoAction action)
    {
        if (!_tickets.Use(action.Ticket))
        {
            // A link or a proxy may repeat a request: the second one gets the output of the first.
            return _followed.ContainsKey(action.Ticket)
                ? new ActionOutput { Id = action.Ticket }
                : Refused("this arrived too late, so it was not done: try again");
        }

        foreach (var old in _followed.Values.Where(a => a.EndedMs > 0 && a.EndedMs < NowMs - LongestSilence.TotalMilliseconds))
        {
            _followed.TryRemove(old.Id, out _);
        }

        return await OnNodeAsync(action.Node, async node =>
        {
            if (action.Verb == "log")
            {
                return await HandOverAsync(node.NodeId, action).ConfigureAwait(false); // it changes nothing
            }

            var noted = new MachineAction
            {
                Id = action.Ticket,
                Word = new AlertWord { Who = action.Who, Why = action.Why, TimeMs = NowMs },
                NodeId = node.NodeId,
                Node = node.Identity?.Name ?? node.NodeId,
                Verb = action.Verb,
                Target = action.Target,
                Alert = action.Alert,
            };
            _followed[noted.Id] = noted;
            if (await NoteAsync(noted).ConfigureAwait(false) is QueryRefused unwritten)
            {
                _followed.TryRemove(noted.Id, out _);
                return unwritten;
            }

            return await CarryOutAsync(noted, action).ConfigureAwait(false);
        }).ConfigureAwait(false);
    }

    /// <summary>Has the agent do what is written down, and writes down its outcome, now or later.</summary>
    private async Task<IMessage> CarryOutAsync(MachineAction noted, DoAction action)
    {
        var answer = await HandOverAsync(noted.NodeId, action).ConfigureAwait(false);
        switch (answer)
        {
            case QueryRefused no:
                await EndAsync(noted, 1, no.Text).ConfigureAwait(false);
                break;
            case ActionOutput { End: { } end }:
                await EndAsync(noted, end.ExitCode, end.Text).ConfigureAwait(false);
                break;
            default:
                _ = FollowAsync(noted);
                break;
        }

        return answer;
    }

    /// <summary>The agent's own ticket shows it that this order is fresh.</summary>
    private async Task<IMessage> HandOverAsync(string nodeId, DoAction action)
    {
        var answer = await AskAsync(nodeId, new ActionAsked { List = new ActionsQuery() }).ConfigureAwait(false);
        if (answer is not ActionsAllowed { Ticket: var ticket })
        {
            return answer;
        }

        var begin = new ActionBegin { Ticket = ticket, Action = action };
        answer = await AskAsync(nodeId, new ActionAsked { Begin = begin }).ConfigureAwait(false);
        return answer is QueryRefused { Reason: QueryRefusal.NoAgent }
            ? new ActionOutput { Id = action.Ticket } // it may have begun: its agent will tell when it is back
            : answer;
    }

    private async Task<IMessage> NextAsync(ActionNext next)
    {
        var answer = await OnNodeAsync(next.Node, node => AskAsync(node.NodeId, new ActionAsked { Next = next })).ConfigureAwait(false);
        if (answer is not QueryRefused || !_followed.TryGetValue(next.Id, out var action))
        {
            return answer;
        }

        // The link to the agent is cut, but will be back.
        var output = new ActionOutput { Id = next.Id, Next = next.After };
        if (action.EndedMs > 0)
        {
            output.End = new ActionEnd { ExitCode = action.ExitCode, Text = action.Outcome };
        }
        else
        {
            await Task.Delay(Pause, _needs.Clock, _stop.Token).ConfigureAwait(false);
        }

        return output;
    }

    /// <summary>Waits for the outcome, over broken links too.</summary>
    private async Task FollowAsync(MachineAction action)
    {
        var heard = _needs.Clock.GetTimestamp();
        while (!_stop.IsCancellationRequested)
        {
            var next = new ActionNext { Id = action.Id, After = -1 };
            var answer = await AskAsync(action.NodeId, new ActionAsked { Next = next }).ConfigureAwait(false);
            var silence = _needs.Clock.GetElapsedTime(heard);
            switch (answer)
            {
                case ActionOutput { End: { } end }:
                    await EndAsync(action, end.ExitCode, end.Text).ConfigureAwait(false);
                    return;
                case ActionOutput:
                    heard = _needs.Clock.GetTimestamp();
                    continue;
                case QueryRefused { Reason: not QueryRefusal.NoAgent } when silence > 2 * ActionTickets.Life:
                    await EndAsync(action, 1, "its agent has started again since, and can't tell").ConfigureAwait(false);
                    return;
                case QueryRefused when silence > LongestSilence:
                    await EndAsync(action, 1, "the link to its agent was cut, so the outcome is not known").ConfigureAwait(false);
                    return;
            }

            await Task.Delay(Pause, _needs.Clock, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task EndAsync(MachineAction action, int exitCode, string outcome)
    {
        var ended = new MachineAction(action) { EndedMs = NowMs, ExitCode = exitCode, Outcome = outcome };
        _followed.TryUpdate(action.Id, ended, action);
        await NoteAsync(ended).ConfigureAwait(false);
    }

    private async Task<IMessage> NoteAsync(MachineAction action)
    {
        try
        {
            return await _needs.Alerts.Ask<IMessage>(action, Patience).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return Refused("this can't be written down now, so it was not done");
        }
    }

    private async Task<IMessage> AskAsync(string nodeId, ActionAsked asked)
    {
        try
        {
            var question = new AgentRequest(nodeId, ask => new ActionAsked(asked) { Ask = ask }) { CanAnswer = AgentRequest.HasActions };
            return await _needs.Nodes.Ask<IMessage>(question, Patience).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new QueryRefused { Reason = QueryRefusal.NoAgent, Text = "its agent did not answer" };
        }
    }
}
