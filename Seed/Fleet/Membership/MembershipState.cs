using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>
/// The event-sourced membership state: nodes, their availability history, rejected admissions and seed uptime. Replaying the same events
/// always produces the same state.
/// </summary>
internal sealed class MembershipState : IEventSourcedState
{
    public const int MaxRejectedAdmissions = 500;
    public const int MaxRemovedNodes = 1000;

    /// <summary>Bounds the snapshot size in environments with high node churn.</summary>
    private const int MaxFormerRecords = 2000;

    /// <summary>
    /// An agent that stopped within this window before an upgrade may have been stopped for the upgrade, and is expected to reconnect.
    /// </summary>
    private const long UpgradeWindowMs = 3_600_000;

    private readonly Dictionary<string, NodeRecord> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _nodeIdByName = new(StringComparer.Ordinal);
    private readonly List<AdmissionRejected> _rejectedAdmissions = [];
    private readonly List<NodeForgotten> _removedNodes = [];

    /// <summary>
    /// Copies of node records taken before a removal, rename or label change, oldest first. The copies keep those changes from altering the
    /// historical data on the status page and in reports.
    /// </summary>
    private readonly List<NodeRecord> _formerRecords = [];

    private long _departureCutoffMs;

    /// <summary>All nodes, keyed by node ID.</summary>
    public IReadOnlyDictionary<string, NodeRecord> Nodes => _nodes;

    /// <summary>The most recent rejected admissions, oldest first.</summary>
    public IReadOnlyList<AdmissionRejected> RejectedAdmissions => _rejectedAdmissions;

    /// <summary>The nodes removed by operators, oldest first. Listed as events, and sent to seeds that were offline.</summary>
    public IReadOnlyList<NodeForgotten> RemovedNodes => _removedNodes;

    /// <summary>The last time at which a seed is known to have been running, or 0 if no seed has run yet.</summary>
    public long LastSeedActivityMs { get; private set; }

    /// <summary>The time of the last review by <see cref="ShutdownReviewer"/>, or 0 if there has been none.</summary>
    public long ShutdownsReviewedMs { get; set; }

    /// <summary>The first time that the seed reached another host after it last lost all its agents, or 0 if it never has.</summary>
    public long RemoteContactMs { get; set; }

    long IEventSourcedState.LatestTimeMs => LastSeedActivityMs;

    /// <summary>
    /// Returns the time before which node departures do not raise alerts. Earlier releases did not alert on departures, so nodes that left
    /// before the upgrade are assumed to be decommissioned. The cutoff is set on the first start after the upgrade, and is reset if it is
    /// in the future.
    /// </summary>
    public long GetDepartureCutoffMs(long nowMs) =>
        _departureCutoffMs == 0 || _departureCutoffMs > nowMs ? nowMs - UpgradeWindowMs : _departureCutoffMs;

    /// <summary>Returns all recorded operator commands, used to synchronize a seed that was offline.</summary>
    public OperatorCommandsUpdate GetOperatorCommands()
    {
        var commands = new OperatorCommandsUpdate();
        commands.Maintenance.Add(Nodes.Values.Select(n => n.History.MaintenanceWindows.LastOrDefault()).OfType<MaintenanceSet>());
        commands.Forgotten.Add(RemovedNodes.Where(removal => !removal.Retired));
        commands.Retired.Add(RemovedNodes.Where(removal => removal.Retired));
        return commands;
    }

    public NodeRecord? Find(string nodeId) => _nodes.GetValueOrDefault(nodeId);

    /// <summary>Returns the records that a node had before its name or labels changed, oldest first.</summary>
    public IEnumerable<NodeRecord> GetFormerRecords(string nodeId) => _formerRecords.Where(node => node.Hello.NodeId == nodeId);

    public NodeRecord? FindByName(string name) =>
        _nodeIdByName.TryGetValue(name, out var id) ? _nodes.GetValueOrDefault(id) : null;

    /// <summary>Returns the state timeline of each node in a time range, including the nodes that have been removed.</summary>
    public StateTimelines GetTimelines(StateTimelinesQuery query)
    {
        // A relabeled node is represented by its former record before the change and by its current record afterward.
        var timelineEndByNodeId = new Dictionary<string, long>(StringComparer.Ordinal);
        var formerTimelines = (query.UseHistoricalIdentity ? _formerRecords : []).Select(
            node => CreateTimeline(node, Math.Min(node.UntilMs, query.ToMs))).ToList();
        List<StateTimeline> timelines = [.. formerTimelines, .. _nodes.Values.Select(node => CreateTimeline(node, query.ToMs))];
        return new StateTimelines(
            query.UseHistoricalIdentity ? timelines : RemovedNodeTimelines.AddTo(timelines, _formerRecords, _removedNodes, query));

        StateTimeline CreateTimeline(NodeRecord node, long toMs)
        {
            var id = node.Hello.NodeId;
            var fromMs = Math.Max(query.FromMs, timelineEndByNodeId.GetValueOrDefault(node.Hello.NodeId));
            timelineEndByNodeId[id] = toMs;
            return new StateTimeline(id, node.Hello.Name, [.. node.History.GetReportIntervals(node.FirstSeenMs, fromMs, toMs)])
            {
                Identity = query.UseHistoricalIdentity ? node.ToIdentity() : null,
                Pool = node.Pool,
            };
        }
    }

    void IEventSourcedState.Apply(IMessage e, ClockReading now) => Apply(e);

    void IEventSourcedState.Load(IMessage snapshot, ClockReading now) => Load((MembershipSnapshot)snapshot);

    IMessage IEventSourcedState.ToSnapshot(ClockReading now) => ToSnapshot(now.RetentionTimeMs);

    /// <summary>Applies a journal event. Throws for unknown event types, which indicate data written by a newer version.</summary>
    public void Apply(IMessage e)
    {
        switch (e)
        {
            case NodeRegistered registered:
                Register(registered);
                break;
            case StateChanged change:
                UpdateLastSeedActivity(change.TimeMs);
                if (change.To == AvailabilityState.AvailabilityUp)
                {
                    Find(change.NodeId)?.AbsentMs = 0;
                    Find(change.NodeId)?.History.SetScaleInTime(0);
                }

                _nodes.GetValueOrDefault(change.NodeId)?.History.Add(change);
                break;
            case AdmissionRejected rejection:
                UpdateLastSeedActivity(rejection.TimeMs);
                _rejectedAdmissions.Add(rejection);
                if (_rejectedAdmissions.Count > MaxRejectedAdmissions)
                {
                    _rejectedAdmissions.RemoveRange(0, _rejectedAdmissions.Count - MaxRejectedAdmissions);
                }

                break;
            case SeedLivenessMarker { Correction: { } correction }:
                Correct(correction);
                break;
            case SeedLivenessMarker { AvailabilityCorrection: { } correction }:
                Add(correction);
                break;
            case SeedLivenessMarker heartbeat:
                ShutdownsReviewedMs = Math.Max(ShutdownsReviewedMs, heartbeat.ShutdownsReviewedMs);
                RemoteContactMs = heartbeat.RemoteContactMs;
                UpdateLastSeedActivity(heartbeat.TimeMs);
                if (heartbeat.DepartureCutoffMs != 0)
                {
                    _departureCutoffMs = heartbeat.DepartureCutoffMs;
                }

                break;
            case MaintenanceSet maintenance:
                _nodes.GetValueOrDefault(maintenance.NodeId)?.History.MaintenanceWindows.Add(maintenance);
                break;
            case NodeForgotten removal:
                RemoveNode(removal);
                break;
            default:
                throw new InvalidDataException(
                    $"unknown membership event {e.Descriptor.FullName}; the data directory may have been written by a newer version");
        }
    }

    /// <summary>Creates a snapshot of the state, discarding history that is past the retention period.</summary>
    public MembershipSnapshot ToSnapshot(long nowMs)
    {
        var snapshot = new MembershipSnapshot
        {
            LastObservedMs = LastSeedActivityMs,
            DepartureCutoffMs = _departureCutoffMs,
            ShutdownsReviewedMs = ShutdownsReviewedMs,
            RemoteContactMs = RemoteContactMs,
        };
        _formerRecords.RemoveAll(node => node.UntilMs < nowMs - AvailabilityHistory.RetentionMs);
        var histories = _nodes.Values.Concat(_formerRecords).Select(node => node.History);
        var maxTransitions = AvailabilityHistory.GetTransitionLimit(histories, SeedMemory.HeapBytes);
        snapshot.Nodes.Add(_nodes.Values.Select(Compact));
        snapshot.Former.Add(_formerRecords.Select(Compact));
        snapshot.Refusals.Add(_rejectedAdmissions);
        snapshot.Forgotten.Add(_removedNodes);
        return snapshot;

        NodeAvailability Compact(NodeRecord node)
        {
            node.History.Compact(nowMs, maxTransitions);
            return node.ToSnapshot();
        }
    }

    public void Load(MembershipSnapshot snapshot)
    {
        LastSeedActivityMs = snapshot.LastObservedMs;
        ShutdownsReviewedMs = snapshot.ShutdownsReviewedMs;
        RemoteContactMs = snapshot.RemoteContactMs;
        _departureCutoffMs = snapshot.DepartureCutoffMs;
        foreach (var savedNode in snapshot.Nodes)
        {
            _nodes[RequireHello(savedNode.Hello).NodeId] = new NodeRecord(savedNode);
            _nodeIdByName[savedNode.Hello.Name] = savedNode.Hello.NodeId;
        }

        _rejectedAdmissions.AddRange(snapshot.Refusals);
        _removedNodes.AddRange(snapshot.Forgotten);
        _formerRecords.AddRange(snapshot.Former.Select(savedNode => new NodeRecord(savedNode)));
    }

    private void Add(AvailabilityCorrection correction)
    {
        Find(correction.NodeId)?.Add(correction);
        foreach (var former in _formerRecords.Where(node => node.UntilMs > correction.FromMs && node.Hello.NodeId == correction.NodeId))
        {
            former.Add(correction);
        }
    }

    private void Correct(ClockCorrection correction)
    {
        LastSeedActivityMs = correction.Apply(LastSeedActivityMs);
        ShutdownsReviewedMs = correction.Apply(ShutdownsReviewedMs);
        foreach (var node in _nodes.Values.Concat(_formerRecords))
        {
            node.Correct(correction);
        }

        for (var i = 0; i < _rejectedAdmissions.Count; i++)
        {
            _rejectedAdmissions[i] =
                new AdmissionRejected(_rejectedAdmissions[i]) { TimeMs = correction.Apply(_rejectedAdmissions[i].TimeMs) };
        }

        for (var i = 0; i < _removedNodes.Count; i++)
        {
            _removedNodes[i] = new NodeForgotten(_removedNodes[i]) { TimeMs = correction.Apply(_removedNodes[i].TimeMs) };
        }
    }

    private void UpdateLastSeedActivity(long timeMs) => LastSeedActivityMs = Math.Max(LastSeedActivityMs, timeMs);

    private static NodeHello RequireHello(NodeHello? hello) =>
        hello ?? throw new InvalidDataException("corrupt availability record: the node identity is missing");

    private void Register(NodeRegistered registered)
    {
        var hello = RequireHello(registered.Hello);
        UpdateLastSeedActivity(registered.TimeMs);
        if (FindByName(hello.Name) is { } owner && owner.Hello.NodeId != hello.NodeId)
        {
            AddFormerRecord(owner, registered.TimeMs);
            owner.ReleaseName();
            _nodeIdByName[owner.Hello.Name] = owner.Hello.NodeId;
        }

        var assignedLabels = AssignedLabels.NoLabels.SetItems(registered.AssignedLabels);
        if (_nodes.TryGetValue(hello.NodeId, out var node))
        {
            if (node.Hello.Name != hello.Name || !node.Hello.Labels.Equals(hello.Labels)
                || !node.AssignedLabels.SequenceEqual(assignedLabels))
            {
                AddFormerRecord(node, registered.TimeMs);
            }

            if (node.Hello.Name != hello.Name)
            {
                _nodeIdByName.Remove(node.Hello.Name);
            }

            node.Register(hello);
        }
        else
        {
            _nodes.Add(hello.NodeId, new NodeRecord(hello, registered.TimeMs));

            // A seed that catches up later must not retire the node and invalidate its new certificate.
            _removedNodes.RemoveAll(removal => removal.Retired && removal.NodeId == hello.NodeId);
        }

        _nodes[hello.NodeId].AssignedLabels = assignedLabels;
        _nodes[hello.NodeId].Pool = registered.Pool;
        _nodeIdByName[hello.Name] = hello.NodeId;
    }

    private void RemoveNode(NodeForgotten removal)
    {
        if (_nodes.Remove(removal.NodeId, out var node))
        {
            if (!removal.Retired)
            {
                AddFormerRecord(node, removal.TimeMs);
            }

            if (_nodeIdByName.GetValueOrDefault(node.Hello.Name) == removal.NodeId)
            {
                _nodeIdByName.Remove(node.Hello.Name);
            }
        }

        if (removal.Availability is { Transitions: [.., var retirement] })
        {
            AddFormerRecord(new NodeRecord(removal.Availability), Math.Min(retirement.TimeMs, removal.TimeMs));
        }

        // Skip automatic retirements, which would evict operator commands. A seed that misses one retires the node on its own.
        if (removal is { Retired: true, User: "" })
        {
            return;
        }

        _removedNodes.RemoveAll(f => f.NodeId == removal.NodeId);
        _removedNodes.Add(new NodeForgotten(removal) { Availability = null });
        if (_removedNodes.Count > MaxRemovedNodes)
        {
            _removedNodes.RemoveAt(0);
        }
    }

    private void AddFormerRecord(NodeRecord node, long untilMs)
    {
        _formerRecords.Add(new NodeRecord(node.ToSnapshot()) { UntilMs = untilMs });
        if (_formerRecords.Count > MaxFormerRecords)
        {
            _formerRecords.RemoveAt(0);
        }
    }
}
