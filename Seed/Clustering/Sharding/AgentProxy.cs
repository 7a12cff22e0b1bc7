using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Represents an agent at <c>/user/nodes/ID</c> on the seed that the agent is connected to. Routes admission requests to the singleton and
/// samples to the sharded node actor. If the node actor runs on another seed, the agent is redirected to that seed. Redirection makes links
/// follow the shard distribution and keeps samples from passing through two seeds.
/// </summary>
internal sealed class AgentProxy : ReceiveActor
{
    /// <summary>The number of blocks between redirect requests, which are repeated in case the other seed was unreachable.</summary>
    private const int RedirectIntervalBlocks = 30;

    private IActorRef? _agent;
    private NodeHello? _hello;
    private KnownSeeds? _seeds;
    private bool _isAccepted;

    /// <summary>The seed to which the agent should be redirected, or null if no redirect is pending.</summary>
    private Address? _redirectAddress;
    private long _remoteAckCount;

    /// <param name="self">The seed identity presented to agents, which use it to join the seed's clusters and to detect a restart.</param>
    /// <param name="redirectLimiter">The rate limiter shared by all proxies on this seed.</param>
    public AgentProxy(string nodeId, SeedIdentity self, IActorRef singleton, IActorRef region, AgentRedirectRateLimiter redirectLimiter)
    {
        Receive<NodeHello>(hello =>
        {
            _isAccepted &= Sender.Equals(_agent);
            _agent = Sender;
            _hello = hello;
            singleton.Tell(hello, Self);
        });
        Receive<ResendHello>(_ =>
        {
            if (_agent is not null)
            {
                singleton.Tell(_hello, Self);
            }
        });
        Receive<AgentLinkClosed>(_ =>
        {
            _agent = null;
            _redirectAddress = null;
            _remoteAckCount = 0;
        });
        Receive<BlockAcked>(acked =>
        {
            _agent?.Tell(acked, Self);
            if (Sender.Path.Address is not { Host: not null, Port: not null } seed)
            {
                _redirectAddress = null;
                _remoteAckCount = 0;
            }
            else if (_remoteAckCount++ % RedirectIntervalBlocks == 0)
            {
                _redirectAddress = seed;
            }
        });
        Receive<HelloAccepted>(accepted =>
        {
            // Clone the message because the node actor may hold the same instance.
            var response = accepted.Clone();
            response.SeedName = self.Name;
            response.SeedIncarnation = self.Incarnation;
            _agent?.Tell(response, Self);
            _isAccepted = true;
            SendSeedList();
        });
        Receive<KnownSeeds>(seeds =>
        {
            _seeds = seeds;
            SendSeedList();
        });
        ReceiveAny(message =>
        {
            if (message is LiveSample or BlockOffered or BlocksAbandoned or SchemaAnnounced or CheckResults or HostEventsResponse
                or ProcessesResponse or WorkloadsResponse or JobRunResponse or AgentActionResponse)
            {
                region.Tell(new ShardingEnvelope(nodeId, message), Self);
                if (_redirectAddress is { } target && _seeds is not null && redirectLimiter.TryAcquire(target))
                {
                    _agent?.Tell(new KnownSeeds(_seeds) { MoveTo = $"{target.Host}:{target.Port}" }, Self);
                    _redirectAddress = null;
                }
            }
            else
            {
                _agent?.Tell(message, Self);
            }
        });
    }

    /// <summary>Stops the actor after a restart, so that the agent repeats its handshake with a new proxy.</summary>
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    /// <summary>
    /// Sends the seed list after admission. An agent needs the name of its seed before it can use the other seeds as alternative addresses.
    /// </summary>
    private void SendSeedList()
    {
        if (_seeds is not null && _isAccepted)
        {
            _agent?.Tell(_seeds, Self);
        }
    }
}

/// <summary>
/// Limits the number of agents that a seed redirects per second, because each redirect requires a handshake. This type is thread-safe.
/// </summary>
internal sealed class AgentRedirectRateLimiter(TimeProvider clock, IPeerActivityProvider links)
{
    private const int MaxRedirectsPerSecond = 15;

    private readonly Lock _lock = new();
    private long _currentSecond;
    private int _redirectCount;

    public bool TryAcquire(Address target)
    {
        // A handshake adds load, which pays off only if the target has capacity to spare.
        if (links.Load.IsBehind && links.IsPeerBehind(target))
        {
            return false;
        }

        lock (_lock)
        {
            var second = (long)clock.GetElapsedTime(0).TotalSeconds;
            _redirectCount = second == _currentSecond ? _redirectCount + 1 : 1;
            _currentSecond = second;
            return _redirectCount <= MaxRedirectsPerSecond;
        }
    }
}

/// <summary>Instructs a proxy to resend the agent's hello, because a newly started singleton has no agent state.</summary>
internal sealed record ResendHello;

/// <summary>Notifies a proxy that the link to its agent has closed.</summary>
internal sealed record AgentLinkClosed;
