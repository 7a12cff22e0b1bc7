using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// A sharded node actor, as the registry of the singleton sees it: passes on what the registry says, and what comes back. It ends with the
/// node actor; the registry then starts another one, which finds the node actor at its next place.
/// </summary>
internal sealed class NodeStandIn : ReceiveActor, IWithTimers
{
    /// <summary>A message may be lost while its shard moves.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly string _nodeId;
    private readonly IActorRef _region;
    private readonly SampleReaders _readers;
    private readonly SchemaPool _pool;
    private readonly Dictionary<ulong, MetricSchema> _schemas = [];
    private readonly Dictionary<long, IActorRef> _asks = [];
    private IActorRef _node = ActorRefs.Nobody;
    private long _lastAsk;

    public NodeStandIn(string nodeId, IActorRef region, SampleReaders readers, SchemaPool pool)
    {
        _nodeId = nodeId;
        _region = region;
        _readers = readers;
        _pool = pool;
        Orders();
        Receive<HistoryQuery>(query => _region.Forward(new ShardingEnvelope(nodeId, query)));
        Receive<HistoryWanted>(Ask);
        Receive<NodeNews>(Hear);
        Receive<ChecksSeen>(seen => _readers.Checks.Tell(seen, Self));
        Receive<Terminated>(_ => Context.Stop(Self), ended => ended.ActorRef.Equals(_node));
        Receive<Terminated>(_ => { });
        Receive<Silent>(_ => Context.Stop(Self));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => Timers.StartSingleTimer(nameof(Silent), new Silent(), Patience);

    private void Orders()
    {
        Receive<NodeNamed>(named => Order(new NodeOrder { Named = named.Name }));
        Receive<AgentAdmitted>(admitted => Order(new NodeOrder
        {
            Admitted = new ProxiedAgent
            {
                Hello = admitted.Hello,
                Proxy = Akka.Serialization.Serialization.SerializedActorPath(admitted.Agent),
                JoinAfterMs = (int)admitted.JoinAfter.TotalMilliseconds,
            },
        }));
        Receive<AgentGone>(gone => Order(new NodeOrder { Gone = gone.Incarnation }));
        Receive<AgentCutOff>(cutOff => Order(new NodeOrder { CutOff = cutOff.Incarnation }));
        Receive<JournalWritable>(writable => Order(new NodeOrder { Writable = writable.Now }));
        Receive<NodeRemoved>(_ => Order(new NodeOrder { Removed = true }));
        Receive<AggregateQuery>(_ => _region.Forward(new ShardingEnvelope(_nodeId, new NodeOrder { Values = true })));
        Receive<AgentAsked>(asked => _region.Forward(new ShardingEnvelope(_nodeId, NodeWire.Of(asked))));
    }

    private void Order(NodeOrder order) => _region.Tell(new ShardingEnvelope(_nodeId, order), Self);

    private void Hear(NodeNews report)
    {
        switch (report.NewsCase)
        {
            case NodeNews.NewsOneofCase.Here:
                Timers.Cancel(nameof(Silent));
                _node = Context.Watch(Sender);
                break;
            case NodeNews.NewsOneofCase.Readable:
                _readers.Fleet.Tell(new HistoryReadable(_nodeId), Self);
                break;
            case NodeNews.NewsOneofCase.Ready:
                Context.Parent.Tell(new NodeReady(_nodeId, report.Ready));
                break;
            case NodeNews.NewsOneofCase.Trouble:
                Context.Parent.Tell(new NodeFailed(_nodeId, report.Trouble.Writing, report.Trouble.Why));
                break;
            case NodeNews.NewsOneofCase.Greeted:
                Context.Parent.Tell(new AgentGreeted(((ExtendedActorSystem)Context.System).Provider.ResolveActorRef(report.Greeted)));
                break;
            case NodeNews.NewsOneofCase.History:
                Answer(report.History);
                break;
        }
    }

    private void Ask(HistoryWanted wanted)
    {
        if (_asks.Count >= 100)
        {
            // The first asker has given up.
            _asks.Remove(_asks.Keys.Min());
        }

        _asks[++_lastAsk] = Sender;
        var needed = new HistoryNeeded { Ask = _lastAsk, FromMs = wanted.FromMs, ToMs = wanted.ToMs };
        needed.Schemas.Add(_schemas.Keys);
        Order(new NodeOrder { History = needed });
    }

    private void Answer(HistoryPlaces places)
    {
        if (_asks.Remove(places.Ask, out var asker))
        {
            foreach (var schema in places.Schemas.Select(_pool.Read))
            {
                _schemas[schema.Hash] = schema;
            }

            asker.Tell(places.Refusal.Length > 0
                ? new QueryRefused { Text = places.Refusal }
                : NodeWire.Read(_nodeId, places, _schemas));
        }
    }

    private sealed record Silent;
}
