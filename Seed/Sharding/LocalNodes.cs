using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>sharded node actor -> <see cref="LocalNodes"/>: the aggregate of this node runs on this seed.</summary>
internal sealed record NodeStarted(string NodeId, IActorRef Node);

/// <summary>The node actors of this seed. Its archivist compacts their history, and it reads their part of the fleet's past.</summary>
internal sealed class LocalNodes : ReceiveActor
{
    public const string Name = "local-nodes";
    public const string Path = "/user/" + Name;

    private static readonly QueryRefused Moved = new() { Text = "the node has moved to another seed" };

    private readonly Dictionary<string, IActorRef> _nodes = new(StringComparer.Ordinal);

    public LocalNodes(ICanTell archivist, INodeHistory history)
    {
        Receive<NodeStarted>(started =>
        {
            _nodes[started.NodeId] = started.Node;
            Context.WatchWith(started.Node, new Ended(started));
        });
        Receive<Ended>(ended =>
        {
            if (_nodes.GetValueOrDefault(ended.Of.NodeId)?.Equals(ended.Of.Node) == true)
            {
                _nodes.Remove(ended.Of.NodeId);
            }
        });
        Receive<NodeRemoved>(removed => archivist.Tell(removed, Self));
        Receive<GetNodeIds>(_ => Sender.Tell(new NodeIds([.. _nodes.Keys]), Self));
        Receive<GetCompactionLimit>(wanted => Forward(wanted.NodeId, wanted, new NodeMoved(wanted.NodeId)));
        Receive<Compacted>(compacted => _nodes.GetValueOrDefault(compacted.NodeId)?.Forward(compacted));
        Receive<GetHistoryContext>(wanted => Forward(wanted.NodeId, wanted, Moved));
        Receive<InstantWanted>(wanted => history.AtAsync([.. wanted.NodeIds.Where(_nodes.ContainsKey)], wanted.TimeMs).PipeTo(
            Sender, Self, Seen, e => new QueryRefused { Text = e.Message }));
    }

    /// <summary>Nodes move while an asker goes through its list: it must not wait for each of them in turn.</summary>
    private void Forward(string nodeId, object question, object moved)
    {
        if (_nodes.TryGetValue(nodeId, out var node))
        {
            node.Forward(question);
        }
        else
        {
            Sender.Tell(moved, Self);
        }
    }

    private static InstantSeen Seen(IReadOnlyDictionary<string, NodeAtInstant> nodes) => new()
    {
        Nodes =
        {
            from node in nodes
            select new FleetNode { NodeId = node.Key, Vitals = node.Value.Vitals, CpuTrail = ByteString.CopyFrom(node.Value.Trail) },
        },
    };

    private sealed record Ended(NodeStarted Of);
}
