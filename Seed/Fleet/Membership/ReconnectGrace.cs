using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Suspends the timeouts of nodes that have sent no sample since the seed started, while other agents keep reconnecting.</summary>
internal sealed class ReconnectGrace
{
    /// <summary>An agent connects once to learn that its seed was replaced, and again with a new actor system. Each can time out.</summary>
    private const int MaxLinksPerNode = 4;

    private long _lastReconnectMonotonicMs = NodeObservations.UnsetTimestamp;
    private int _nodeCount;
    private int _linkCount;

    public void Start(int nodeCount)
    {
        _nodeCount = nodeCount;
        _linkCount = 0;
    }

    public void OnReconnect(ClockReading now) => _lastReconnectMonotonicMs = now.MonotonicMs;

    /// <summary>The number of links is limited, so that one agent that keeps restarting cannot hide the outages of others.</summary>
    public void OnAgentLink(ClockReading now)
    {
        if (_linkCount < MaxLinksPerNode * _nodeCount)
        {
            _linkCount++;
            OnReconnect(now);
        }
    }

    public bool Covers(NodeObservations node, ClockReading now)
    {
        var isExpected = node.IsAwaitingContact
            ? node.EvaluatedState is AvailabilityUp or AvailabilityUnknown
            : node is
            {
                LastSampleMonotonicMs: NodeObservations.UnsetTimestamp,
                EvaluatedState: AvailabilityUnknown or AvailabilityJoining or AvailabilitySuspect,
            };
        return isExpected && FailureDetectionTimeouts.AreAgentsReconnecting(
            now.MonotonicMs - node.MonitoredSinceMonotonicMs, now.MonotonicMs - _lastReconnectMonotonicMs, _nodeCount);
    }

    /// <summary>
    /// Determines whether to ignore an input because it would only evaluate timeouts, which are suspended during the node's grace period.
    /// </summary>
    public bool Ignores(NodeObservations node, NodeInput input, ClockReading now)
    {
        var onlyAppliesTimeouts = input switch
        {
            NodeInput.LinkOpened or NodeInput.LinkClosed => !node.IsSameAgentProcess,
            NodeInput.Tick => node is { IsDevice: false, EvaluatedState: AvailabilitySuspect },
            _ => false,
        };
        return onlyAppliesTimeouts && Covers(node, now);
    }
}
