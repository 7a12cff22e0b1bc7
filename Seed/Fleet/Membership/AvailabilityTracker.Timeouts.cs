using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Membership;

// Evaluates the timeouts. Missing heartbeats count as an outage only if the seed was able to receive them.
internal sealed partial class AvailabilityTracker
{
    /// <summary>
    /// The age above which the values of a node are stale. A seed that is far behind drops live samples for up to 20 s, so it can exceed
    /// this age.
    /// </summary>
    private const long MaxSampleAgeMs = 15_000;

    private long _lastTickMonotonicMs;

    /// <summary>
    /// True if all nodes were up with recent contact at the last tick. In that case, no node can become suspect within half of the suspect
    /// timeout.
    /// </summary>
    public bool AreAllNodesHealthy { get; private set; }

    /// <summary>
    /// Evaluates the timeouts of all nodes. <paramref name="evidence"/> provides the time of the last frame on each link.
    /// </summary>
    /// <param name="remoteIdleMs">The time since the seed last reached a host other than its agents, or null if it never has.</param>
    public MembershipEffects Tick(IPeerActivityProvider evidence, ClockReading now, long? remoteIdleMs = null)
    {
        var effects = BeginUpdate(now);
        if (evidence.AreAgentReconnectsDelayed)
        {
            _grace.OnReconnect(now);
        }

        var load = evidence.Load;
        var backlog = load.IsBehind ? new NodeInput.MonitoringResumed(now.MonotonicMs - _lastTickMonotonicMs) : null;
        _lastTickMonotonicMs = now.MonotonicMs;
        AreAllNodesHealthy = true;
        foreach (var node in state.Nodes.Values)
        {
            if (node.IsDevice)
            {
                // A device has no timeouts, but its maintenance window can end.
                ApplyInput(node, NodeInput.Tick.Instance, now, effects);
                continue;
            }

            if (!IsHealthy(node.Observations, now))
            {
                EvaluateTimeouts(node, evidence, backlog, now, effects);
                AreAllNodesHealthy &= IsHealthy(node.Observations, now);
            }

            UpdateStaleness(node, now, effects);
        }

        foreach (var unknownMember in _members.GetUnboundUnreachableMembers())
        {
            RemoveMemberIfDead(unknownMember, null, evidence, now, effects);
        }

        Corrector.Tick(AreAllNodesHealthy, load, now.WallMs - remoteIdleMs, now, effects);
        return effects;
    }

    private static void UpdateStaleness(NodeRecord node, ClockReading now, MembershipEffects effects)
    {
        var observed = node.Observations;
        var isStale = observed is { IsDevice: false, State: AvailabilityUp }
            && now.MonotonicMs - Math.Max(observed.LastSampleMonotonicMs, observed.EvaluatedSinceMonotonicMs) > MaxSampleAgeMs;
        if (isStale != node.IsStale)
        {
            node.IsStale = isStale;
            effects.MarkStatusChanged(observed.NodeId);
        }
    }

    private bool IsHealthy(NodeObservations node, ClockReading now) => node is { State: AvailabilityUp, IsSameAgentProcess: true }
        && now.MonotonicMs - node.LastContactMonotonicMs <= stateMachine.Timing.SuspectAfterMs / 2;

    /// <param name="backlog">The time since the previous tick if the seed is behind; otherwise, null.</param>
    private void EvaluateTimeouts(
        NodeRecord node, IPeerActivityProvider evidence, NodeInput.MonitoringResumed? backlog, ClockReading now, MembershipEffects effects)
    {
        if (backlog is not null && node.Observations.EvaluatedState == AvailabilityUnknown)
        {
            ApplyInput(node, backlog, now, effects);
        }
        else if (backlog is not null && MayBeWaitingForSeed(node, evidence))
        {
            SuspendTimeouts(node, now, effects);
        }
        else if (_grace.Covers(node.Observations, now))
        {
            return;
        }
        else if (node.Address is { } address && evidence.GetIdleMs(address) is { } idleMs)
        {
            ApplyInput(node, new NodeInput.FrameReceived(now.MonotonicMs - idleMs), now, effects);
        }
        else
        {
            ApplyInput(node, NodeInput.Tick.Instance, now, effects);
        }

        // The address may have been reused by another agent.
        if (node.Address is { } nodeAddress && _members.GetNodeId(nodeAddress) == node.Hello.NodeId)
        {
            RemoveMemberIfDead(nodeAddress, node.Observations, evidence, now, effects);
        }
    }

    /// <summary>A link that is silent, or that closed without an announcement, is evidence of an outage at any load.</summary>
    private static bool MayBeWaitingForSeed(NodeRecord node, IPeerActivityProvider evidence) => node.Observations switch
    {
        { EvaluatedState: not (AvailabilityUp or AvailabilitySuspect or AvailabilityJoining) } or { ObservingSeed: not null } => false,
        { DisconnectedMonotonicMs: not NodeObservations.UnsetTimestamp } => IsExpectedBack(node.Observations),
        _ => node.Observations.IsAwaitingContact || (node.Address is { } address && evidence.IsLinkMissing(address)),
    };

    private static bool IsExpectedBack(NodeObservations node) =>
        node is { WillReconnect: true, ObservingSeed: null, EvaluatedState: AvailabilityUp or AvailabilitySuspect or AvailabilityJoining };

    /// <summary>Shows a node as unknown. Its time to reconnect runs only while the seed keeps up.</summary>
    private void SuspendTimeouts(NodeRecord node, ClockReading now, MembershipEffects effects)
    {
        var observed = node.Observations;
        var silentMs = now.MonotonicMs - observed.InactiveSinceMonotonicMs;
        if (observed.DisconnectedMonotonicMs != NodeObservations.UnsetTimestamp
            || silentMs >= FailureDetectionTimeouts.FailoverGraceMs)
        {
            // A silent node keeps its state during the grace period, because the event for its closed link may still be queued.
            var reason = $"no data: {SeedImpairments.OverloadReason}";
            ApplyInput(node, new NodeInput.SeedOffline(now.WallMs - silentMs, now.WallMs, reason), now, effects);
        }
    }

    private void RemoveMemberIfDead(
        Address address, NodeObservations? node, IPeerActivityProvider evidence, ClockReading now, MembershipEffects effects)
    {
        // The cluster's own heartbeats are late while the seed is behind.
        if (Corrector.Impairments.Condition.IsBehind && evidence.GetIdleMs(address) <= stateMachine.Timing.SuspectAfterMs)
        {
            return;
        }

        if (_members.ShouldRequestRemoval(address, node, now.MonotonicMs, stateMachine.Timing))
        {
            effects.AddMemberToDown(address);
        }
    }
}
