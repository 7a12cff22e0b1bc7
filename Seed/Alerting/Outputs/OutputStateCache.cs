using System.Collections.Concurrent;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Alerting.Outputs;

/// <summary>The current state of a node. Each property is null until its first update.</summary>
internal sealed record OutputNode(NodeIdentity? Identity, NodeStatus? Status, NodeSampleReceived? LatestSample);

/// <summary>
/// Caches the latest sample, identity and status of each node, and the status of each check. Thread-safe, because actors write to it while
/// outputs read from it.
/// </summary>
internal sealed class OutputStateCache : ICanTell
{
    private readonly ConcurrentDictionary<string, OutputNode> _nodes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, NodeStatus> _checks = new(StringComparer.Ordinal);

    /// <summary>All nodes, keyed by node ID.</summary>
    public IEnumerable<KeyValuePair<string, OutputNode>> Nodes => _nodes;

    public bool ContainsNode(string nodeId) => _nodes.ContainsKey(nodeId);

    /// <summary>The status of each check, keyed by name.</summary>
    public IEnumerable<KeyValuePair<string, NodeStatus>> Checks => _checks;

    public void Tell(object message, IActorRef? sender)
    {
        switch (message)
        {
            case NodeSampleReceived sampled:
                UpdateNode(sampled.NodeId, node => node with { LatestSample = sampled });
                break;
            case NodeStatusChanged change:
                UpdateNode(change.NodeId, node => node with
                {
                    Identity = change.Identity ?? node.Identity,
                    Status = change.Status ?? node.Status,
                });
                break;
            case NodeRemoved removed:
                _nodes.TryRemove(removed.NodeId, out _);
                break;
            case CheckStatusChanged check:
                _checks[check.Name] = check.Status;
                break;
        }
    }

    private void UpdateNode(string nodeId, Func<OutputNode, OutputNode> update) =>
        _nodes.AddOrUpdate(nodeId, _ => update(new OutputNode(null, null, null)), (_, node) => update(node));
}
