using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>The parts that the node actors of one seed share.</summary>
/// <param name="Journal">The database that all seeds share.</param>
/// <param name="Local">Knows the node actors of this seed.</param>
/// <param name="Samples">Sends their live samples to the singleton.</param>
internal sealed record ShardedNodeDependencies(NodesSettings Settings, INodeJournal Journal, IActorRef Local, IActorRef Samples, TimeProvider Clock)
{
    public SchemaPool Schemas { get; } = new();

    /// <summary>Whether a result is of a ping between agents, and not of a service.</summary>
    public required Func<CheckResult, bool> IsPing { get; init; }
}

/// <summary>
/// The actor of a node, on whichever seed Akka.Cluster.Sharding has put it. The work is done by the <see cref="NodeAggregate"/> below it;
/// this one translates between that and the singleton, where a <see cref="ShardedNodeProxy"/> speaks for the registry.
/// </summary>
internal sealed class ShardedNode : ReceiveActor
{
    private readonly ShardedNodeDependencies _around;
    private readonly IActorRef _node;
    private IActorRef _registry = ActorRefs.Nobody;
    private bool _isReadable;

    public ShardedNode(string nodeId, ShardedNodeDependencies around, HistoryReader history)
    {
        _around = around;
        var needs = new NodesDependencies(ActorRefs.Nobody, Self, around.Journal, around.Clock) { Checks = Self };
        _node = Context.Watch(Context.ActorOf(
            Props.Create(() => new NodeAggregate(nodeId, around.Settings, needs, history, around.Schemas)), "node"));
        around.Local.Tell(new NodeStarted(nodeId, _node), Self);
        Reporting();
        Receive<NodeOrder>(Obey);
        Receive<Terminated>(_ => Context.Parent.Tell(new Passivate(PoisonPill.Instance)));
        ReceiveAny(_node.Forward);
    }

    /// <summary>The messages of the aggregate to others.</summary>
    private void Reporting()
    {
        Receive<NodeSampled>(_around.Samples.Forward);

        // Every node measures distances all the time: as single messages they would be most of those between two seeds.
        Receive<ChecksSeen>(
            seen => (seen.Results.All(_around.IsPing) ? _around.Samples : _registry).Tell(seen, Self),
            _ => Sender.Equals(_node));
        Receive<HistoryReadable>(_ =>
        {
            _isReadable = true;
            _registry.Tell(new NodeNews { Readable = true }, Self);
        });
        Receive<NodeReady>(ready => _registry.Tell(new NodeNews { Ready = ready.Wrote }, Self));
        Receive<NodeFailed>(failed => _registry.Tell(
            new NodeNews { Trouble = new NodeTrouble { Writing = failed.Writing, Why = failed.Why } }, Self));
        Receive<AgentHandshakeCompleted>(greeted => _registry.Tell(
            new NodeNews { Greeted = Akka.Serialization.Serialization.SerializedActorPath(greeted.Agent) }, Self));
    }

    private void Obey(NodeOrder order)
    {
        var id = Self.Path.Name;
        switch (order.OrderCase)
        {
            case NodeOrder.OrderOneofCase.Named:
                Report(Sender);
                _node.Tell(new NodeNamed(order.Named));
                break;
            case NodeOrder.OrderOneofCase.Admitted:
                var proxy = ((ExtendedActorSystem)Context.System).Provider.ResolveActorRef(order.Admitted.Proxy);
                _node.Tell(new AgentAdmitted(order.Admitted.Hello, proxy)
                {
                    JoinAfter = TimeSpan.FromMilliseconds(order.Admitted.JoinAfterMs),
                });
                break;
            case NodeOrder.OrderOneofCase.Gone:
                _node.Tell(new AgentGone(id, order.Gone));
                break;
            case NodeOrder.OrderOneofCase.CutOff:
                _node.Tell(new AgentCutOff(id, order.CutOff));
                break;
            case NodeOrder.OrderOneofCase.Writable:
                _node.Tell(new JournalWritable(order.Writable));
                break;
            case NodeOrder.OrderOneofCase.Removed:
                _node.Tell(new NodeRemoved(id));
                _around.Local.Tell(new NodeRemoved(id));
                break;
            case NodeOrder.OrderOneofCase.Values:
                _node.Forward(new AggregateQuery(id));
                break;
            case NodeOrder.OrderOneofCase.Processes or NodeOrder.OrderOneofCase.Workloads or NodeOrder.OrderOneofCase.Job
                or NodeOrder.OrderOneofCase.Action:
                _node.Forward(NodeWire.Read(id, order));
                break;
            case NodeOrder.OrderOneofCase.History:
                FindHistory(order.History);
                break;
        }
    }

    /// <summary>Another singleton, or another stand-in there: it knows nothing yet.</summary>
    private void Report(IActorRef registry)
    {
        _registry = registry;
        registry.Tell(new NodeNews { Here = true }, Self);
        if (_isReadable)
        {
            registry.Tell(new NodeNews { Readable = true }, Self);
        }
    }

    private void FindHistory(HistoryNeeded needed)
    {
        // The aggregate answers when its journal is read, which may take a while.
        _node.Ask<object>(new GetHistoryContext(Self.Path.Name, needed.FromMs, needed.ToMs), TimeSpan.FromSeconds(5)).PipeTo(
            Sender,
            Self,
            found => new NodeNews { History = NodeWire.Of(needed, found) },
            e => new NodeNews { History = NodeWire.Of(needed, new QueryRefused { Text = "no answer: " + e.Message }) });
    }
}
