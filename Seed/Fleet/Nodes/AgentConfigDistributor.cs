namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>Sends the process watches, check assignments and seed list to agents after a handshake and whenever they change.</summary>
/// <param name="nodes">A live view of the registered nodes, keyed by ID.</param>
internal sealed class AgentConfigDistributor(IReadOnlyDictionary<string, NodeRegistryEntry> nodes, IActorRef registry)
{
    /// <summary>Each agent confirms an announced address with a handshake, so a large fleet is told in steps.</summary>
    private const int AnnouncementsPerCall = 100;

    private Queue<NodeRegistryEntry> _pendingAnnouncements = [];
    private string _announcedAddress = "";
    private ProcessWatchListChanged _processWatches = new((_, _) => new WatchProcesses(), _ => []);
    private KnownSeeds? _seedList;
    private CheckAssignmentsChanged? _checkAssignments;

    public void SendAll(string nodeId, NodeRegistryEntry node)
    {
        SendProcessWatches(node, isNewConnection: true);
        SendCheckAssignments(nodeId, node, isNewConnection: true);
        SendSeedList(node);
    }

    public void Apply(KnownSeeds message)
    {
        _seedList = new KnownSeeds(message) { AnnouncedAddress = _announcedAddress };
        foreach (var node in nodes.Values)
        {
            SendSeedList(node);
        }
    }

    /// <summary>Sends the seed's address to the next agents that have not been told. Must be called every second.</summary>
    public void Announce(string address)
    {
        if (address != _announcedAddress)
        {
            _announcedAddress = address;
            _seedList = new KnownSeeds(_seedList ?? new KnownSeeds()) { AnnouncedAddress = address };
            _pendingAnnouncements = new Queue<NodeRegistryEntry>(nodes.Values.Where(node => node.Admission is not null));
        }

        for (var i = 0; i < AnnouncementsPerCall && _pendingAnnouncements.TryDequeue(out var node); i++)
        {
            SendSeedList(node);
        }
    }

    public void Apply(ProcessWatchListChanged watches)
    {
        _processWatches = watches;
        foreach (var node in nodes.Values)
        {
            SendProcessWatches(node);
        }
    }

    public void Apply(CheckAssignmentsChanged assignments)
    {
        _checkAssignments = assignments;
        foreach (var (id, node) in nodes)
        {
            SendCheckAssignments(id, node, isNewConnection: false);
        }
    }

    /// <summary>
    /// Sends the watch list if it differs from the last one, and after each handshake. An empty list is only sent to clear another one.
    /// </summary>
    public void SendProcessWatches(NodeRegistryEntry node, bool isNewConnection = false)
    {
        if (node.Admission is not { } admission)
        {
            return;
        }

        var watch = _processWatches.GetWatchList(admission.Hello.Name, AssignedLabels.Merge(admission.Hello, admission.AssignedLabels));
        watch.Alerting.AddRange(_processWatches.GetAlerting(admission.Hello.NodeId));
        if (!watch.Equals(node.ProcessWatches) || (isNewConnection && watch.CalculateSize() > 0))
        {
            node.ProcessWatches = watch;
            admission.Agent.Tell(watch, registry);
        }
    }

    /// <summary>
    /// Sends the check assignments to the agent when they change. They are also sent after every handshake, because the agent may still
    /// have assignments from before a seed restart.
    /// </summary>
    private void SendCheckAssignments(string nodeId, NodeRegistryEntry node, bool isNewConnection)
    {
        if (_checkAssignments is { } assignments && node.Admission is { } admission)
        {
            var checks = assignments.Assignments.GetValueOrDefault(nodeId) ?? new ChecksAssigned();
            if (isNewConnection || !checks.Equals(node.Checks))
            {
                node.Checks = checks;
                admission.Agent.Tell(checks, registry);
            }
        }
    }

    /// <summary>Sends the other seeds and the announced address. Does nothing if there is neither.</summary>
    private void SendSeedList(NodeRegistryEntry node)
    {
        if (_seedList is { } message)
        {
            node.Admission?.Agent.Tell(message, registry);
        }
    }
}
