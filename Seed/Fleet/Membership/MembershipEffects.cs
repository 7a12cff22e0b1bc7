namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Collects the side effects of a membership input for <see cref="MembershipActor"/> to execute.</summary>
internal sealed class MembershipEffects
{
    private readonly List<IMessage> _events = [];
    private readonly List<object> _seedEvents = [];
    private readonly List<Address> _membersToDown = [];
    private readonly List<AgentTerminated> _terminatedAgents = [];
    private readonly List<AgentDisconnected> _disconnectedAgents = [];
    private readonly HashSet<string> _statusChangedNodeIds = new(StringComparer.Ordinal);
    private readonly HashSet<string> _identityChangedNodeIds = new(StringComparer.Ordinal);

    /// <summary>The events to persist, in order. They have already been applied to the in-memory state.</summary>
    public IReadOnlyList<IMessage> Events => _events;

    /// <summary>The <see cref="SeedCondition"/>, <see cref="SeedPaused"/> and <see cref="SeedIsolationConfirmed"/> to publish.</summary>
    public IReadOnlyList<object> SeedEvents => _seedEvents;

    /// <summary>The addresses of the members to remove from the cluster.</summary>
    public IReadOnlyList<Address> MembersToDown => _membersToDown;

    /// <summary>The agents whose remaining live samples must be sealed into a block.</summary>
    public IReadOnlyList<AgentTerminated> TerminatedAgents => _terminatedAgents;

    /// <summary>The agents that disconnected but may reconnect shortly. The samples received so far must be stored.</summary>
    public IReadOnlyList<AgentDisconnected> DisconnectedAgents => _disconnectedAgents;

    /// <summary>The IDs of the nodes whose state changed.</summary>
    public IReadOnlyCollection<string> StatusChangedNodeIds => _statusChangedNodeIds;

    /// <summary>The IDs of the nodes whose name, address, labels or other metadata changed.</summary>
    public IReadOnlyCollection<string> IdentityChangedNodeIds => _identityChangedNodeIds;

    public bool IsEmpty =>
        _events.Count == 0 && _membersToDown.Count == 0 && _terminatedAgents.Count == 0 && _disconnectedAgents.Count == 0
            && _statusChangedNodeIds.Count == 0 && _identityChangedNodeIds.Count == 0 && _seedEvents.Count == 0;

    public void AddEvent(IMessage e)
    {
        _events.Add(e);
        if (e is StateChanged change)
        {
            _statusChangedNodeIds.Add(change.NodeId);
        }
    }

    public void AddSeedEvent(object seedEvent) => _seedEvents.Add(seedEvent);

    public void AddMemberToDown(Address address)
    {
        if (!_membersToDown.Contains(address))
        {
            _membersToDown.Add(address);
        }
    }

    public void AddTerminatedAgent(string nodeId, ulong incarnation) => _terminatedAgents.Add(new AgentTerminated(nodeId, incarnation));

    public void AddDisconnectedAgent(string nodeId, ulong incarnation) =>
        _disconnectedAgents.Add(new AgentDisconnected(nodeId, incarnation));

    public void MarkStatusChanged(string nodeId) => _statusChangedNodeIds.Add(nodeId);

    public void MarkIdentityChanged(string nodeId) => _identityChangedNodeIds.Add(nodeId);
}
