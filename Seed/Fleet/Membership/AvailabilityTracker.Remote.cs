namespace ClusterMonitor.Seed.Fleet.Membership;

// Handles observations and operator commands from peer seeds. A direct observation by any seed takes precedence, and the newest command
// wins.
internal sealed partial class AvailabilityTracker
{
    private readonly SortedDictionary<string, Dictionary<string, (ObservedState Observation, ulong Incarnation)>> _peerObservations = new(
        StringComparer.Ordinal);
    private readonly Dictionary<string, ObservedState> _publishedObservations = new(StringComparer.Ordinal);

    /// <summary>The period before <see cref="Start"/> in which this seed did not run, in Unix milliseconds.</summary>
    private (long FromMs, long ToMs) _offlinePeriod;

    /// <summary>
    /// Applies the observations of a peer seed. Nodes that are known only to that seed are registered locally if they are alive, or if they
    /// joined while this seed was offline.
    /// </summary>
    public MembershipEffects ApplyPeerObservations(string seed, NodeObservationsUpdate report, ClockReading now)
    {
        var effects = BeginUpdate(now);
        if (!_peerObservations.TryGetValue(seed, out var observations) || report.Full)
        {
            var droppedNodeIds = observations?.Keys.Except(report.Nodes.Select(n => n.Hello.NodeId)).ToList() ?? [];
            _peerObservations[seed] = observations = new(StringComparer.Ordinal);
            foreach (var id in droppedNodeIds)
            {
                UpdateFromPeers(id, 0, now, effects);
            }
        }

        foreach (var node in report.Nodes.Where(n => n.Hello is { NodeId.Length: > 0 }))
        {
            var hello = WithAssignedName(node.Hello);
            observations[hello.NodeId] = (node.State, hello.Incarnation);
            if (node.State == ObservedState.Alive && state.Find(hello.NodeId) is null
                && AdmissionPolicy.Evaluate(hello, null, CreateRegistration(state.FindByName(hello.Name), null, now)) is null)
            {
                RegisterNode(hello, null, null, now, effects);
            }
            else if (node.State != ObservedState.Alive && HasJoinedWhileOffline(node, hello.Name))
            {
                // The node must not disappear in a failover, which would resolve its alerts.
                RaiseEvent(CreateRegisteredEvent(hello, node.Pool, now), effects);
                effects.MarkIdentityChanged(hello.NodeId);
                var record = state.Find(hello.NodeId)!;
                record.RestoreObservations();
                ApplyInput(record, new NodeInput.SeedOffline(now.WallMs, now.WallMs), now, effects);
            }

            UpdateFromPeers(hello.NodeId, hello.Incarnation, now, effects);
            if (node.State != ObservedState.Alive && state.Find(hello.NodeId) is null)
            {
                observations.Remove(hello.NodeId);
            }
        }

        return effects;
    }

    /// <summary>Discards the observations of a disconnected peer seed.</summary>
    public MembershipEffects HandlePeerDisconnected(string seed, ClockReading now)
    {
        var effects = BeginUpdate(now);
        if (_peerObservations.Remove(seed, out var observations))
        {
            foreach (var id in observations.Keys)
            {
                UpdateFromPeers(id, 0, now, effects);
            }
        }

        return effects;
    }

    /// <summary>Applies operator commands that were issued on a peer seed.</summary>
    /// <param name="commands">The maintenance windows and node removals.</param>
    /// <param name="removedIds">The IDs of the nodes that were removed.</param>
    public MembershipEffects ApplyPeerCommands(OperatorCommandsUpdate commands, ClockReading now, out IReadOnlyList<string> removedIds)
    {
        var effects = BeginUpdate(now);
        foreach (var maintenance in commands.Maintenance.Where(m => m.FromMs - now.WallMs <= ClockMonitor.MaxSkew.TotalMilliseconds))
        {
            if (state.Find(maintenance.NodeId) is { } node
                && (node.History.MaintenanceWindows is not [.., var last] || last.FromMs < maintenance.FromMs))
            {
                ApplyMaintenance(node, maintenance, now, effects);
            }
        }

        var removedNodeIds = new List<string>();
        foreach (var removal in commands.Forgotten)
        {
            // Ignore the removal if the node has been seen since the command was issued.
            if (state.Find(removal.NodeId) is { } node && !IsAlive(node, now) && node.IsAbsentSince(removal.TimeMs))
            {
                RemoveNode(removal, effects);
                removedNodeIds.Add(removal.NodeId);
            }
        }

        removedIds = removedNodeIds;
        return effects;
    }

    /// <summary>Returns this seed's direct observations for publication to its peers.</summary>
    /// <param name="includeAll">
    /// True to include all nodes for a newly connected peer; false to include only the changes since the last incremental call.
    /// </param>
    public NodeObservationsUpdate GetLocalObservations(bool includeAll, ClockReading now)
    {
        var report = new NodeObservationsUpdate { Full = includeAll };
        foreach (var (id, node) in state.Nodes)
        {
            var observation = node.Observations.GetObservedState(now.MonotonicMs, stateMachine.Timing);
            var isIncluded = includeAll
                ? observation != ObservedState.None || node is { IsDevice: false, IsReplaced: false }
                : _publishedObservations.GetValueOrDefault(id) != observation;
            if (isIncluded)
            {
                report.Nodes.Add(
                    new NodeObservation { Hello = node.Hello, State = observation, FirstSeenMs = node.FirstSeenMs, Pool = node.Pool });
            }

            if (!includeAll)
            {
                _publishedObservations[id] = observation;
            }
        }

        return report;
    }

    /// <summary>Any other unknown node may have been retired by this seed while the peer was offline.</summary>
    private bool HasJoinedWhileOffline(NodeObservation node, string name) =>
        node.FirstSeenMs > _offlinePeriod.FromMs && node.FirstSeenMs <= _offlinePeriod.ToMs
        && !DeviceNode.IsDeviceId(node.Hello.NodeId)
        && state.Find(node.Hello.NodeId) is null
        && state.FindByName(name) is null
        && !state.RemovedNodes.Any(removal => removal.NodeId == node.Hello.NodeId);

    private void UpdateFromPeers(string nodeId, ulong incarnation, ClockReading now, MembershipEffects effects)
    {
        if (state.Find(nodeId) is { } node)
        {
            var observingSeed =
                _peerObservations.FirstOrDefault(s => s.Value.GetValueOrDefault(nodeId).Observation == ObservedState.Alive).Key;

            // Ignore shutdowns of earlier incarnations because they do not apply to the current agent process.
            var currentIncarnation = node.Observations.Incarnation;
            var hasLeft =
                _peerObservations.Values.Any(s => s.TryGetValue(nodeId, out var report) && report.Observation == ObservedState.Left
                && (currentIncarnation == 0 || report.Incarnation == currentIncarnation));
            if (observingSeed != node.Observations.ObservingSeed || hasLeft)
            {
                ApplyInput(node, new NodeInput.PeerObservation(observingSeed, hasLeft, incarnation), now, effects);
            }
        }
    }

    private void ApplyMaintenance(NodeRecord node, MaintenanceSet maintenance, ClockReading now, MembershipEffects effects)
    {
        RaiseEvent(maintenance, effects);
        ApplyInput(node, new NodeInput.MaintenanceScheduled(maintenance.FromMs, maintenance.ToMs, maintenance.Reason), now, effects);
        effects.MarkIdentityChanged(node.Hello.NodeId);
    }

    public void RemoveNode(NodeForgotten removal, MembershipEffects effects)
    {
        _members.Unbind(removal.NodeId);
        _publishedObservations.Remove(removal.NodeId);
        foreach (var observations in _peerObservations.Values)
        {
            observations.Remove(removal.NodeId);
        }

        RaiseEvent(removal, effects);
    }
}
