using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// The agents that are linked to this seed, each with its <see cref="AgentProxy"/>. Tells the singleton what links and clusters report
/// about them, and repeats everything when the singleton has moved.
/// </summary>
internal sealed class AgentProxies : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan SightEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>Time for two moves: the seed that an agent goes to may fail just then.</summary>
    private static readonly TimeSpan Move = TimeSpan.FromMilliseconds(2 * AvailabilityTiming.MoveMs);

    /// <summary>The singleton hears for this long that an agent has no link, also when a message is lost.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(1);

    /// <summary>Links bring something each half second; only who is later is worth a word.</summary>
    private const long SilentMs = 1_000;

    private readonly SeedIdentity _self;
    private readonly IActorRef _singleton;
    private readonly Props _listener;
    private readonly IPeerEvidence _links;
    private readonly SeedFiles _files;
    private readonly SeedHealth _health;
    private readonly Func<Address, bool> _down;
    private readonly TimeProvider _clock;
    private readonly SortedDictionary<string, string> _warnings = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LinkedAgent> _agents = new(StringComparer.Ordinal);
    private readonly Dictionary<Address, string> _idAt = [];
    private IActorRef? _news;
    private ulong _known;
    private HistorySized _history = new(0, 0);

    /// <param name="listener">Hears links and clusters, and tells its parent.</param>
    /// <param name="down">Removes an agent from its cluster. False: it is in none.</param>
    /// <param name="links">When each agent was last heard.</param>
    /// <param name="files">Settings that should be the same on all seeds.</param>
    /// <param name="ownNode">Name of this seed's machine.</param>
    public AgentProxies(
        SeedIdentity self,
        IActorRef singleton,
        IActorRef region,
        Props listener,
        Func<Address, bool> down,
        IPeerEvidence links,
        SeedFiles files,
        string ownNode,
        SeedHealth health,
        TimeProvider clock)
    {
        _self = self;
        _singleton = singleton;
        _listener = listener;
        _links = links;
        _files = files;
        _health = health;
        _down = down;
        _clock = clock;
        var system = Context.System;
        var moves = new AgentMoves(clock);
        Receive<NodeHello>(hello =>
        {
            if (HelloValidator.Problem(hello) is { } problem)
            {
                Sender.Tell(new HelloRefused { Reason = HelloRefusal.Invalid, Text = problem }, Self);
                return;
            }

            // The singleton sees only the proxy; one in this process has no address of its own.
            var known = hello.Clone();
            var address = Sender.Path.Address;
            known.Address = address.Host is null ? hello.Address : address.ToString();
            Link(hello.NodeId, new LinkedAgent(hello.Name, Address.Parse(known.Address)));
            var proxy = Context.Child(hello.NodeId);
            if (proxy.IsNobody())
            {
                var id = hello.NodeId;
                proxy = Context.ActorOf(Props.Create(() => new AgentProxy(id, self, singleton, region, moves)), id);
            }

            proxy.Tell(known, Sender);
        });

        // Akka may end a healthy region while seeds find each other, and doesn't start it again:
        // https://github.com/akkadotnet/akka.net/issues/8583
        Context.Watch(region);
        Receive<Terminated>(_ => CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance));
        Receive<SightDue>(_ => Tell());
        Receive<SingletonHere>(Hear);
        Receive<AgentNews>(news =>
        {
            if (!down(Address.Parse(news.Address)))
            {
                singleton.Tell(new AgentNews { Address = news.Address, Status = (int)MemberStatus.Removed }, Self);
            }
        });
        Receive<PeerRefused>(refused => singleton.Tell(
            new RefusedPeer { Name = refused.Name, Who = refused.Who, Reason = refused.Reason }, Self));
        Receive<ReadyQuery>(_ => Sender.Tell(new JournalWritable(health.IsReady), Self));
        Receive<WarningRaised>(warning => _warnings[warning.Source] = warning.Text);
        Receive<HistorySized>(sized => _history = sized);
        Receive<GetConnectedPeers>(_ =>
        {
            var linked = _agents.Values.Where(a => a.EndedAt is null && a.Name != ownNode);
            Sender.Tell(new ConnectedPeers([.. linked.Select(a => a.Name).Order(StringComparer.Ordinal)], []), Self);
        });
        Receive<SeedStopping>(_ =>
        {
            // The singleton waits until the agents have reached other seeds, as after the sudden end of a seed. That of this machine ends.
            if (_agents.Values.FirstOrDefault(a => a.Name == ownNode) is { } own)
            {
                Pass(own.Address, new AgentNews { Unlinked = "its seed ends", Left = true });
            }

            Timers.CancelAll();
            Context.Stop(_news);
            Become(() => ReceiveAny(_ => { }));
            Sender.Tell(Done.Instance);
        });
        News();
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _news = Context.ActorOf(_listener);
        Timers.StartPeriodicTimer(nameof(SightDue), new SightDue(), TimeSpan.Zero, SightEvery);
    }

    private void News()
    {
        Receive<MemberStatusChanged>(n => Pass(n.Address, new AgentNews { Status = (int)n.Status }));
        Receive<ReachabilityChanged>(n => Pass(n.Address, new AgentNews { Reachable = n.IsReachable }));
        Receive<LinkStateChanged>(n =>
        {
            if (!n.StartsAnew)
            {
                Pass(n.Address, n.Open ? new AgentNews { Linked = true } : new AgentNews { Unlinked = n.Detail, Left = n.Left });
            }

            if (!n.Open && _idAt.TryGetValue(n.Address, out var id))
            {
                _agents[id] = _agents[id] with { EndedAt = _clock.GetTimestamp(), StartsAnew = n.StartsAnew };
                Context.Child(id).Tell(new AgentUnlinked());
            }
        });
    }

    /// <summary>An address passes to another agent when a machine hands out the same port again.</summary>
    private void Link(string nodeId, LinkedAgent agent)
    {
        Forget(nodeId);
        Forget(_idAt.GetValueOrDefault(agent.Address, ""));
        _agents.Add(nodeId, agent);
        _idAt.Add(agent.Address, nodeId);
    }

    private void Forget(string nodeId)
    {
        if (_agents.Remove(nodeId, out var agent))
        {
            _idAt.Remove(agent.Address);
        }
    }

    private void Pass(Address address, AgentNews news)
    {
        news.Address = address.ToString();
        _singleton.Tell(news, Self);
    }

    private void Tell()
    {
        var sight = new SeedSight
        {
            Address = _self.Address,
            Warnings = { _warnings.Values.Where(text => text.Length > 0) },
            HistoryBytes = _history.Bytes,
            HistoryExpectedBytes = _history.ExpectedBytes,
        };
        foreach (var (name, hash) in _files.Hashes())
        {
            sight.Files.Add(name, hash);
        }

        foreach (var (id, agent) in _agents.ToList())
        {
            if (agent.EndedAt is { } ended && _clock.GetElapsedTime(ended) > Remembered)
            {
                Forget(id);
            }
            else if (agent is { StartsAnew: true, EndedAt: { } left } && _clock.GetElapsedTime(left) < Move)
            {
                // It is on its way, maybe to another seed.
            }
            else if (_links.SilentMs(agent.Address) is var silent && silent is null or > SilentMs)
            {
                sight.Silent.Add(new AgentSilence { Address = agent.Address.ToString(), Ms = silent ?? long.MaxValue });
                if (agent.StartsAnew && silent is null)
                {
                    // Its actor system has ended without leaving, and an unreachable member keeps others from joining the cluster.
                    _down(agent.Address);
                    _agents[id] = agent with { StartsAnew = false };
                }
            }
        }

        _singleton.Tell(sight, Self);
    }

    private void Hear(SingletonHere here)
    {
        _health.SingletonReplied(here);
        if (here.Incarnation == _known)
        {
            return;
        }

        _known = here.Incarnation;

        // Another listener starts with all that links and clusters know.
        Context.Stop(_news);
        _news = Context.ActorOf(_listener);
        foreach (var id in _agents.Keys)
        {
            Context.Child(id).Tell(new IntroduceAgents());
        }
    }

    private sealed record SightDue;

    /// <param name="EndedAt">When its link ended; null: it is open.</param>
    private sealed record LinkedAgent(string Name, Address Address, long? EndedAt = null)
    {
        /// <summary>It said that it comes back.</summary>
        public bool StartsAnew { get; init; }
    }
}
