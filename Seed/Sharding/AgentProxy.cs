using Akka.Cluster.Sharding;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// An agent's proxy on the seed that has its link: <c>/user/nodes/ID</c>, as agents know it. The singleton admits the agent, and the
/// sharded node actor takes its samples; to the agent both are this one. When that actor is on another seed, the agent is asked to move
/// there: so links are spread over the seeds as shards are, and no sample passes through two seeds.
/// </summary>
internal sealed class AgentProxy : ReceiveActor
{
    /// <summary>Blocks until an agent is asked again: it may be older, or not reach the other seed.</summary>
    private const int AskEvery = 30;

    private IActorRef? _agent;
    private NodeHello? _hello;
    private SeedsKnown? _seeds;
    private bool _isAccepted;

    /// <summary>HOST:PORT of the seed that acked the last block; null: this one, or the agent has been told.</summary>
    private string? _elsewhere;
    private long _acks;

    /// <param name="self">As agents know the seed: they join its clusters, and notice when its process is another one.</param>
    /// <param name="moves">Shared by the proxies of this seed.</param>
    public AgentProxy(string nodeId, SeedIdentity self, IActorRef singleton, IActorRef region, AgentMoves moves)
    {
        Receive<NodeHello>(hello =>
        {
            _isAccepted &= Sender.Equals(_agent);
            _agent = Sender;
            _hello = hello;
            singleton.Tell(hello, Self);
        });
        Receive<IntroduceAgents>(_ =>
        {
            if (_agent is not null)
            {
                singleton.Tell(_hello, Self);
            }
        });
        Receive<AgentUnlinked>(_ =>
        {
            _agent = null;
            _elsewhere = null;
            _acks = 0;
        });
        Receive<BlockAcked>(acked =>
        {
            _agent?.Tell(acked, Self);
            if (Sender.Path.Address is not { Host: { } host, Port: { } port })
            {
                _elsewhere = null;
                _acks = 0;
            }
            else if (_acks++ % AskEvery == 0)
            {
                _elsewhere = $"{host}:{port}";
            }
        });
        Receive<HelloAccepted>(accepted =>
        {
            // The node actor may have sent it to itself, too.
            var shown = accepted.Clone();
            shown.SeedName = self.Name;
            shown.SeedIncarnation = self.Incarnation;
            _agent?.Tell(shown, Self);
            _isAccepted = true;
            TellSeeds();
        });
        Receive<SeedsKnown>(known =>
        {
            _seeds = known;
            TellSeeds();
        });
        ReceiveAny(message =>
        {
            if (message is LiveSample or BlockOffered or BlocksAbandoned or SchemaAnnounced or ChecksSeen
                or ProcessesSeen or WorkloadsSeen or JobTaken or ActionAnswered)
            {
                region.Tell(new ShardingEnvelope(nodeId, message), Self);
                if (_elsewhere is not null && _seeds is not null && moves.TryTake())
                {
                    _agent?.Tell(new SeedsKnown(_seeds) { MoveTo = _elsewhere }, Self);
                    _elsewhere = null;
                }
            }
            else
            {
                _agent?.Tell(message, Self);
            }
        });
    }

    /// <summary>Only an agent that knows the name of its seed takes the others for further addresses of it.</summary>
    private void TellSeeds()
    {
        if (_seeds is not null && _isAccepted)
        {
            _agent?.Tell(_seeds, Self);
        }
    }
}

/// <summary>Limits how many agents a seed sends to others in a second: each costs a handshake. Thread-safe.</summary>
internal sealed class AgentMoves(TimeProvider clock)
{
    private const int PerSecond = 15;

    private readonly Lock _lock = new();
    private long _second;
    private int _moves;

    public bool TryTake()
    {
        lock (_lock)
        {
            var second = (long)clock.GetElapsedTime(0).TotalSeconds;
            _moves = second == _second ? _moves + 1 : 1;
            _second = second;
            return _moves <= PerSecond;
        }
    }
}

/// <summary>proxies -> proxy: another singleton has started, which knows no agents.</summary>
internal sealed record IntroduceAgents;

/// <summary>proxies -> proxy: the agent's link has ended.</summary>
internal sealed record AgentUnlinked;
