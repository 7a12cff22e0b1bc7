namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>
/// A request that is forwarded to a node's agent. On success, the reply is the payload of <see cref="ProcessesResponse"/>,
/// <see cref="WorkloadsResponse"/> or <see cref="AgentActionResponse"/>. A job report is answered with <see cref="CommandSucceeded"/>. On
/// failure, the reply is <see cref="QueryRefused"/>.
/// </summary>
/// <param name="CreateMessage">Creates the agent message for a request ID.</param>
internal sealed record AgentRequest(string NodeId, Func<ulong, IMessage> CreateMessage)
{
    /// <summary>Returns true if the agent can list containers, units and jobs.</summary>
    public static readonly Func<NodeHello, bool> SupportsWorkloads = hello => hello.ListsWorkloads;

    public static readonly Func<NodeHello, bool> SupportsApplications = hello => hello.ListsApplications;

    public static readonly Func<NodeHello, bool> SupportsActions = hello => hello.TakesActions;

    /// <summary>Determines from the handshake whether the agent supports the request.</summary>
    public Func<NodeHello, bool> IsSupported { get; init; } = _ => true;

    public static AgentRequest ForHostEvents(string nodeId, long afterSequence) =>
        new(nodeId, requestId => new HostEventsRequest { RequestId = requestId, AfterSequence = afterSequence })
        {
            IsSupported = hello => hello.RecordsEvents,
        };
}

/// <summary>Correlates requests forwarded to an agent with their responses. Callers are responsible for timeouts.</summary>
internal sealed class PendingAgentRequests
{
    /// <summary>
    /// The maximum number of pending requests. This exceeds the expected concurrency per node, so an evicted request has most likely timed
    /// out already.
    /// </summary>
    private const int MaxPendingRequests = 50;

    private readonly SortedDictionary<ulong, IActorRef> _pending = [];
    private ulong _lastRequestId;

    /// <summary>Forwards a request to the agent.</summary>
    /// <param name="agent">The agent, or null if it is not connected.</param>
    /// <param name="self">The node actor that receives the agent's response.</param>
    public void Send(AgentRequest request, IActorRef? agent, NodeHello? hello, IActorRef replyTo, IActorRef self)
    {
        if (agent is null)
        {
            var text = DeviceNode.IsDeviceId(request.NodeId) ? "an SNMP device has no agent" : "the agent is not connected";
            replyTo.Tell(new QueryRefused { Reason = QueryRefusal.NoAgent, Text = text }, self);
            return;
        }

        if (hello is not null && !request.IsSupported(hello))
        {
            replyTo.Tell(new QueryRefused { Text = "the agent version does not support this operation; upgrade the agent" }, self);
            return;
        }

        if (_pending.Count >= MaxPendingRequests)
        {
            _pending.Remove(_pending.Keys.First());
        }

        _pending.Add(++_lastRequestId, replyTo);
        agent.Tell(request.CreateMessage(_lastRequestId), self);
    }

    /// <summary>Forwards the agent's response to the original sender.</summary>
    public void Complete(ulong requestId, IMessage response, IActorRef self)
    {
        if (_pending.Remove(requestId, out var replyTo))
        {
            replyTo.Tell(response, self);
        }
    }
}
