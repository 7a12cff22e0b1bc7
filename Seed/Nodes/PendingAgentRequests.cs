namespace ClusterMonitor.Seed.Nodes;

/// <summary>
/// -> nodes, which let the agent answer. Answered with the list of <see cref="ProcessesSeen"/> or <see cref="WorkloadsSeen"/>, with
/// <see cref="OperatorDone"/> for a job that was reported, with what <see cref="ActionAnswered"/> has, or with <see cref="QueryRefused"/>.
/// </summary>
/// <param name="Wanted">Makes the request of its number.</param>
internal sealed record AgentRequest(string NodeId, Func<ulong, IMessage> Wanted)
{
    /// <summary>Whether an agent knows containers, units and jobs.</summary>
    public static readonly Func<NodeHello, bool> HasWorkloads = hello => hello.ListsWorkloads;

    /// <summary>Whether an agent takes part in actions.</summary>
    public static readonly Func<NodeHello, bool> HasActions = hello => hello.TakesActions;

    /// <summary>Whether an agent with this hello can answer. Older ones are not asked what they don't know.</summary>
    public Func<NodeHello, bool> CanAnswer { get; init; } = _ => true;
}

/// <summary>
/// Requests that only the agent can answer: it is asked over its link, and its answer is forwarded. There is no timeout here for an
/// agent that does not answer.
/// </summary>
internal sealed class PendingAgentRequests
{
    /// <summary>More people than look at one node at a time; an older one has given up by then.</summary>
    private const int Most = 50;

    private readonly SortedDictionary<ulong, IActorRef> _open = [];
    private ulong _last;

    /// <summary>Passes a request on.</summary>
    /// <param name="agent">Null: there is none now.</param>
    /// <param name="hello">The agent's.</param>
    /// <param name="self">The node's actor, to which the agent answers.</param>
    public void Ask(AgentRequest asked, IActorRef? agent, NodeHello? hello, IActorRef asker, IActorRef self)
    {
        if (agent is null)
        {
            asker.Tell(new QueryRefused { Reason = QueryRefusal.NoAgent, Text = "its agent is not there: nobody can look" }, self);
            return;
        }

        if (hello is not null && !asked.CanAnswer(hello))
        {
            asker.Tell(new QueryRefused { Text = "its agent is of an older version and can't do this: upgrade it" }, self);
            return;
        }

        if (_open.Count >= Most)
        {
            _open.Remove(_open.Keys.First());
        }

        _open.Add(++_last, asker);
        agent.Tell(asked.Wanted(_last), self);
    }

    /// <summary>The agent has looked.</summary>
    public void Answer(ulong ask, IMessage list, IActorRef self)
    {
        if (_open.Remove(ask, out var asker))
        {
            asker.Tell(list, self);
        }
    }
}
