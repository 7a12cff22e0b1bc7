using System.Collections.Concurrent;

namespace ClusterMonitor.Seed.Outputs;

/// <summary>The current state of a node; null: not known yet.</summary>
internal sealed record OutputNode(NodeIdentity? Identity, NodeStanding? Standing, NodeSampled? Sampled);

/// <summary>The newest sample, identity and standing of each node and service. Actors write it while outputs read it.</summary>
internal sealed class OutputSource : ICanTell
{
    private readonly ConcurrentDictionary<string, OutputNode> _nodes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, NodeStanding> _services = new(StringComparer.Ordinal);

    /// <summary>All nodes by id.</summary>
    public IEnumerable<KeyValuePair<string, OutputNode>> Nodes => _nodes;

    public bool Has(string nodeId) => _nodes.ContainsKey(nodeId);

    /// <summary>Standings of services by name.</summary>
    public IEnumerable<KeyValuePair<string, NodeStanding>> Services => _services;

    public void Tell(object message, IActorRef? sender)
    {
        switch (message)
        {
            case NodeSampled sampled:
                Change(sampled.NodeId, node => node with { Sampled = sampled });
                break;
            case NodeStatusChanged change:
                Change(change.NodeId, node => node with
                {
                    Identity = change.Identity ?? node.Identity,
                    Standing = change.Standing ?? node.Standing,
                });
                break;
            case NodeRemoved removed:
                _nodes.TryRemove(removed.NodeId, out _);
                break;
            case ServiceStatusChanged service:
                _services[service.Name] = service.Standing;
                break;
        }
    }

    private void Change(string nodeId, Func<OutputNode, OutputNode> change) =>
        _nodes.AddOrUpdate(nodeId, _ => change(new OutputNode(null, null, null)), (_, node) => change(node));
}
