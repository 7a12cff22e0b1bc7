using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// A sharded node actor, as the registry of the singleton sees it: passes on what the registry says, and what comes back. It ends with the
/// node actor; the registry then starts another one, which finds the node actor at its next place.
/// </summary>
internal sealed class ShardedNodeProxy : ReceiveActor, IWithTimers
{
    /// <summary>Until the name is sent again; doubles each time. A region sends to a dead seed until it has heard of its end.</summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(8);

    private readonly string _nodeId;
    private readonly IActorRef _region;
    private readonly SampleReaders _readers;
    private readonly SchemaPool _pool;
    private readonly Dictionary<ulong, MetricSchema> _schemas = [];
    private readonly Dictionary<long, IActorRef> _asks = [];

    /// <summary>Orders that wait until the node actor has answered; null: it has.</summary>
    private List<NodeOrder>? _held = [];
    private long _lastAsk;

    public ShardedNodeProxy(string nodeId, IActorRef region, SampleReaders readers, SchemaPool pool)
    {
        _nodeId = nodeId;
        _region = region;
        _readers = readers;
        _pool = pool;
        Orders();
        Receive<HistoryQuery>(query => _region.Forward(new ShardingEnvelope(nodeId, query)));
        Receive<GetHistoryContext>(Ask);
        Receive<NodeNews>(Hear);
        Receive<ChecksSeen>(seen => _readers.Checks.Tell(seen, Self));
        Receive<Terminated>(_ => Context.Stop(Self));
        Receive<Unanswered>(last => Call(last.Name, last.Pause < LongestPause ? 2 * last.Pause : last.Pause));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The registry starts another one, and tells it what this one has forgotten.</summary>
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    private void Orders()
    {
        Receive<NodeNamed>(named => Call(named.Name, FirstPause));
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
        Receive<AgentRequest>(asked => _region.Forward(new ShardingEnvelope(_nodeId, NodeWire.Of(asked))));
    }

    /// <summary>Sends the node's name, which the node actor answers.</summary>
    private void Call(string name, TimeSpan pause)
    {
        Send(new NodeOrder { Named = name });
        Timers.StartSingleTimer(nameof(Unanswered), new Unanswered(name, pause), pause);
    }

    private void Order(NodeOrder order)
    {
        if (_held is null)
        {
            Send(order);
            return;
        }

        // Only the last of each kind counts, however long the node actor is away.
        _held.RemoveAll(held => held.OrderCase == order.OrderCase);
        _held.Add(order);
    }

    private void Send(NodeOrder order) => _region.Tell(new ShardingEnvelope(_nodeId, order), Self);

    private void Hear(NodeNews report)
    {
        switch (report.NewsCase)
        {
            case NodeNews.NewsOneofCase.Here:
                Timers.Cancel(nameof(Unanswered));
                Context.Watch(Sender);
                _held?.ForEach(Send);
                _held = null;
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
                Context.Parent.Tell(new AgentHandshakeCompleted(((ExtendedActorSystem)Context.System).Provider.ResolveActorRef(report.Greeted)));
                break;
            case NodeNews.NewsOneofCase.History:
                Answer(report.History);
                break;
        }
    }

    private void Ask(GetHistoryContext wanted)
    {
        if (_asks.Count >= 100)
        {
            // The first asker has given up.
            _asks.Remove(_asks.Keys.Min());
        }

        _asks[++_lastAsk] = Sender;
        var needed = new HistoryNeeded { Ask = _lastAsk, FromMs = wanted.FromMs, ToMs = wanted.ToMs };
        needed.Schemas.Add(_schemas.Keys);
        Send(new NodeOrder { History = needed });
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

    private sealed record Unanswered(string Name, TimeSpan Pause);
}
