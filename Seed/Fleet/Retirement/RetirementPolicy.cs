using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Retirement;

/// <summary>Decides which nodes retire automatically. Only monotonic time during which the seed could have seen a node counts.</summary>
internal sealed class RetirementPolicy(SeedImpairments impairments)
{
    /// <summary>The time within which the seed notices all nodes behind one partition.</summary>
    private const long PartitionWindowMs = 5_000;

    /// <summary>Hosts that are powered off together look like a partition, so they must retire eventually.</summary>
    private const long MaxPartitionMs = TimeSpan.MillisecondsPerDay;

    private long _lastUpdateMs = NodeObservations.UnsetTimestamp;
    private long _observingSinceMs = NodeObservations.UnsetTimestamp;

    /// <summary>Skips the time since the last call, because an absent node may be reporting to a seed that is unreachable.</summary>
    public void OnPeerMissing(long monotonicMs) => _observingSinceMs = monotonicMs;

    /// <summary>Adds the time since the last call to the absence of ephemeral nodes, and returns the nodes that are due.</summary>
    public List<NodeRecord> Update(MembershipState state, long retireAfterMs, long monotonicMs)
    {
        _observingSinceMs = Math.Max(_observingSinceMs, impairments.ObservingSinceMonotonicMs);
        var elapsedMs = monotonicMs - Math.Max(_lastUpdateMs, _observingSinceMs);
        _lastUpdateMs = monotonicMs;
        var isInGracePeriod = monotonicMs - _observingSinceMs < Math.Min(retireAfterMs, SeedImpairments.ReconnectGraceMs);
        HashSet<string>? lostPools = null;
        HashSet<NodeRecord>? partitionedNodes = null;
        var due = new List<NodeRecord>();
        foreach (var node in state.Nodes.Values)
        {
            var current = node.Observations.State;
            if (current is AvailabilityUnreachable or AvailabilityDown or AvailabilityLeft && node.IsReplaced)
            {
                due.Add(node);
                continue;
            }

            if (!node.IsEphemeral || current is not (AvailabilityDown or AvailabilityLeft))
            {
                continue;
            }

            // Retiring the nodes of a lost pool would resolve its alert.
            lostPools ??= FindLostPools(state);
            if (lostPools.Contains(node.Pool) || (impairments.HasLostAllAgents && current == AvailabilityDown))
            {
                continue;
            }

            node.AbsentMs += elapsedMs;
            if (node.AbsentMs < retireAfterMs || isInGracePeriod)
            {
                continue;
            }

            partitionedNodes ??= FindPartitionedNodes(state);
            if (!partitionedNodes.Contains(node) || node.AbsentMs >= MaxPartitionMs)
            {
                due.Add(node);
            }
        }

        return due;
    }

    /// <summary>Returns the nodes that stopped responding at the same time as another node, without closing their connections.</summary>
    private static HashSet<NodeRecord> FindPartitionedNodes(MembershipState state)
    {
        var silent = new List<(NodeRecord Node, long TimeMs)>();
        foreach (var node in state.Nodes.Values)
        {
            if (node is { IsDevice: false, Observations.State: AvailabilityDown }
                && node.History.FindLastDeparture() is { Evidence.Link: LinkState.LinkSilent } departure)
            {
                silent.Add((node, departure.TimeMs));
            }
        }

        silent.Sort((left, right) => left.TimeMs.CompareTo(right.TimeMs));
        var partitioned = new HashSet<NodeRecord>();
        foreach (var (earlier, later) in silent.Zip(silent.Skip(1)))
        {
            if (later.TimeMs - earlier.TimeMs <= PartitionWindowMs)
            {
                partitioned.Add(earlier.Node);
                partitioned.Add(later.Node);
            }
        }

        return partitioned;
    }

    private static HashSet<string> FindLostPools(MembershipState state) => state.Nodes.Values
        .Where(node => node.IsEphemeral)
        .GroupBy(node => node.Pool, node => node.Presence)
        .Where(pool => NodeLifecycle.CountLost(pool) > 0)
        .Select(pool => pool.Key)
        .ToHashSet(StringComparer.Ordinal);
}
