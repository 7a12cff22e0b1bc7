using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>Sent by a sharded node actor to <see cref="LocalNodeRegistry"/> when it starts on this seed.</summary>
internal sealed record NodeStarted(string NodeId, IActorRef Node);

/// <summary>
/// Tracks the node actors on this seed. Routes compaction requests to them and serves their part of point-in-time fleet queries.
/// </summary>
internal sealed class LocalNodeRegistry : ReceiveActor
{
    public const string Name = "local-nodes";
    public const string Path = "/user/" + Name;

    private static readonly QueryRefused NodeMovedResponse = new() { Text = "node moved to another seed" };

    private readonly Dictionary<string, IActorRef> _nodes = new(StringComparer.Ordinal);

    public LocalNodeRegistry(ICanTell archiver, INodeHistory history)
    {
        Receive<NodeStarted>(started =>
        {
            _nodes[started.NodeId] = started.Node;
            Context.WatchWith(started.Node, new NodeTerminated(started));
        });
        Receive<NodeTerminated>(terminated =>
        {
            if (_nodes.GetValueOrDefault(terminated.Registration.NodeId)?.Equals(terminated.Registration.Node) == true)
            {
                _nodes.Remove(terminated.Registration.NodeId);
            }
        });
        Receive<NodeRemoved>(removed => archiver.Tell(removed, Self));
        Receive<GetNodeIds>(_ => Sender.Tell(new NodeIdsResponse([.. _nodes.Keys]), Self));
        Receive<GetCompactionLimit>(request => ForwardToNode(request.NodeId, request, new NodeMoved(request.NodeId)));
        Receive<PrepareCompaction>(request => _nodes.GetValueOrDefault(request.NodeId)?.Forward(request));
        Receive<CompactionCompleted>(compacted => _nodes.GetValueOrDefault(compacted.NodeId)?.Forward(compacted));
        Receive<NodeHistoryFailed>(failed => _nodes.GetValueOrDefault(failed.NodeId)?.Forward(failed));
        Receive<GetHistoryContext>(request => ForwardToNode(request.NodeId, request, NodeMovedResponse));
        Receive<InstantRequest>(request => history.ReadAtAsync([.. request.NodeIds.Where(_nodes.ContainsKey)], request.TimeMs).PipeTo(
            Sender, Self, ToResponse, e => ReadFailure.ToRefusal("cannot read fleet history", e)));
    }

    /// <summary>Passes the nodes to the next instance, because each node actor registers only once.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        foreach (var (nodeId, node) in _nodes)
        {
            Context.Unwatch(node);
            Self.Tell(new NodeStarted(nodeId, node));
        }

        base.PreRestart(reason, message);
    }

    /// <summary>
    /// Forwards a request to a local node actor. If the node has moved, responds immediately so that a caller that iterates over nodes does
    /// not wait for a timeout on each one.
    /// </summary>
    private void ForwardToNode(string nodeId, object request, object movedResponse)
    {
        if (_nodes.TryGetValue(nodeId, out var node))
        {
            node.Forward(request);
        }
        else
        {
            Sender.Tell(movedResponse, Self);
        }
    }

    private static InstantResponse ToResponse(IReadOnlyDictionary<string, HistoricalNodeSummary> nodes) => new()
    {
        Nodes =
        {
            from node in nodes
            select new FleetNode { NodeId = node.Key, Summary = node.Value.Summary, CpuTrail = ByteString.CopyFrom(node.Value.CpuHistory) },
        },
    };

    private sealed record NodeTerminated(NodeStarted Registration);
}
