using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.Clustering.Sharding;

internal sealed record GetAgentContact;

/// <summary>Counts the remote agents of one seed. Agents that have stopped or moved to another seed are not included.</summary>
/// <param name="LostCount">The number of agents that are silent, or whose link failed within the last minute.</param>
internal sealed record AgentContact(int ReportingCount, int LostCount);

/// <summary>
/// Manages one <see cref="AgentProxy"/> per agent connected to this seed. Forwards link and cluster events to the singleton, and replays
/// the current state after a singleton failover.
/// </summary>
internal sealed class AgentProxyManager : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The time allowed for an agent to reconnect. This is long enough for two attempts, because the agent's new seed may also fail.
    /// </summary>
    private static readonly TimeSpan ReconnectGracePeriod = TimeSpan.FromMilliseconds(2 * FailureDetectionTimeouts.FailoverGraceMs);

    /// <summary>
    /// How long a disconnected agent remains in reports, so that the singleton detects the disconnect even if a message is lost.
    /// </summary>
    private static readonly TimeSpan DisconnectedAgentRetention = TimeSpan.FromMinutes(1);

    /// <summary>Links carry traffic every 500 ms, so only agents that are silent for longer than this are reported.</summary>
    private const long SilenceThresholdMs = 1_000;

    private readonly SeedIdentity _self;
    private readonly IActorRef _singleton;
    private readonly Props _listenerProps;
    private readonly IPeerActivityProvider _linkActivity;
    private readonly SeedHealthTracker _health;
    private readonly Func<Address, bool> _markMemberDown;
    private readonly TimeProvider _clock;
    private readonly SeedProblemRegistry _problems;
    private readonly Dictionary<string, AgentConnection> _agents = new(StringComparer.Ordinal);
    private readonly Dictionary<Address, string> _nodeIdsByAddress = [];
    private IActorRef? _eventListener;
    private ulong _singletonIncarnation;
    private HistorySizeReport _historySize = new(0, 0);

    /// <param name="listenerProps">The props of a child actor that forwards link and cluster events to its parent.</param>
    /// <param name="downMember">Removes an agent from its cluster. Returns false if the agent is not a member of any cluster.</param>
    /// <param name="links">Provides the time since the last message from each agent.</param>
    /// <param name="localNodeName">The name of the node that this seed runs on.</param>
    public AgentProxyManager(
        SeedIdentity self,
        IActorRef singleton,
        IActorRef region,
        Props listenerProps,
        Func<Address, bool> downMember,
        IPeerActivityProvider links,
        string localNodeName,
        SeedHealthTracker health,
        SeedProblemRegistry problems,
        TimeProvider clock)
    {
        _self = self;
        _singleton = singleton;
        _listenerProps = listenerProps;
        _linkActivity = links;
        _health = health;
        _problems = problems;
        _markMemberDown = downMember;
        _clock = clock;
        var system = Context.System;
        var moveLimiter = new AgentRedirectRateLimiter(clock, links);
        Receive<NodeHello>(hello =>
        {
            if (HandshakeValidator.Validate(hello) is { } error)
            {
                Sender.Tell(new HelloRefused { Reason = HelloRefusal.Invalid, Text = error }, Self);
                return;
            }

            // The singleton only sees the proxy, so the hello must carry the agent address. An in-process sender has no remote address.
            var forwardedHello = hello.Clone();
            var address = Sender.Path.Address;
            forwardedHello.Address = address.Host is null ? hello.Address : address.ToString();
            AddAgent(hello.NodeId, new AgentConnection(hello.Name, Address.Parse(forwardedHello.Address)));
            var proxy = Context.Child(hello.NodeId);
            if (proxy.IsNobody())
            {
                var id = hello.NodeId;
                proxy = Context.ActorOf(Props.Create(() => new AgentProxy(id, self, singleton, region, moveLimiter)), id);
            }

            proxy.Tell(forwardedHello, Sender);
        });

        // Akka may stop a healthy shard region during cluster formation and does not restart it. See
        // https://github.com/akkadotnet/akka.net/issues/8583.
        Context.Watch(region);
        Receive<Terminated>(_ => CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance));
        Receive<ReportTick>(_ => SendReport());
        Receive<SingletonStatus>(HandleSingletonStatus);
        Receive<AgentUpdate>(agentEvent =>
        {
            if (!downMember(Address.Parse(agentEvent.Address)))
            {
                singleton.Tell(new AgentUpdate { Address = agentEvent.Address, Status = (int)MemberStatus.Removed }, Self);
            }
        });
        Receive<PeerRejected>(refused => singleton.Tell(
            new RefusedPeer { Name = refused.Name, User = refused.Peer, Reason = refused.Reason }, Self));
        Receive<ReadinessQuery>(_ => Sender.Tell(health.GetReadiness(), Self));
        Receive<HistorySizeReport>(historySize => _historySize = historySize);
        Receive<GetConnectedNodeCount>(_ => Sender.Tell(_agents.Values.Count(a => a.DisconnectedTimestamp is null), Self));
        Receive<GetAgentContact>(_ =>
        {
            var remoteAgents = _agents.Values.Where(a => a.Name != localNodeName && !a.HasLeft).ToList();
            var reportingCount = remoteAgents.Count(a => links.GetIdleMs(a.Address) <= SilenceThresholdMs);
            Sender.Tell(new AgentContact(reportingCount, remoteAgents.Count - reportingCount), Self);
        });
        Receive<GetConnectedPeers>(_ =>
        {
            var linked = _agents.Values.Where(a => a.DisconnectedTimestamp is null && a.Name != localNodeName);
            Sender.Tell(new ConnectedPeers([.. linked.Select(a => a.Name).Order(StringComparer.Ordinal)], []), Self);
        });
        Receive<SeedStopping>(_ =>
        {
            // Report only the local agent, which stops with this seed. As after a crash, the singleton waits for the other agents to
            // reconnect to another seed.
            if (_agents.Values.FirstOrDefault(a => a.Name == localNodeName) is { } localAgent)
            {
                ForwardEvent(localAgent.Address, new AgentUpdate { Unlinked = "seed shut down", Left = true });
            }

            Timers.CancelAll();
            Context.Stop(_eventListener);
            Become(() => ReceiveAny(_ => { }));
            Sender.Tell(Done.Instance);
        });
        RegisterEventHandlers();
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => ReportingStrategy.Restart;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _eventListener = Context.ActorOf(_listenerProps);
        Timers.StartPeriodicTimer(nameof(ReportTick), new ReportTick(), TimeSpan.Zero, ReportInterval);
    }

    private void RegisterEventHandlers()
    {
        Receive<MemberStatusChanged>(n => ForwardEvent(n.Address, new AgentUpdate { Status = (int)n.Status }));
        Receive<ReachabilityChanged>(n => ForwardEvent(n.Address, new AgentUpdate { Reachable = n.IsReachable }));
        Receive<LinkStateChanged>(n =>
        {
            if (!n.WillReconnect)
            {
                ForwardEvent(
                    n.Address, n.IsOpen ? new AgentUpdate { Linked = true } : new AgentUpdate { Unlinked = n.Detail, Left = n.IsGraceful });
            }

            if (!n.IsOpen && _nodeIdsByAddress.TryGetValue(n.Address, out var id))
            {
                _agents[id] = _agents[id] with
                {
                    DisconnectedTimestamp = _clock.GetTimestamp(),
                    IsRestarting = n.WillReconnect,
                    HasLeft = n.WillReconnect || n.IsGraceful,
                };
                Context.Child(id).Tell(new AgentLinkClosed());
            }
        });
    }

    /// <summary>
    /// Registers an agent and replaces any entry with the same address, because a host may reuse a port for a different agent.
    /// </summary>
    private void AddAgent(string nodeId, AgentConnection agent)
    {
        RemoveAgent(nodeId);
        if (_nodeIdsByAddress.TryGetValue(agent.Address, out var previousId))
        {
            StopProxy(previousId);
        }

        _agents.Add(nodeId, agent);
        _nodeIdsByAddress.Add(agent.Address, nodeId);
    }

    /// <summary>A hello that arrives while the proxy is stopping is lost, and the agent sends it again.</summary>
    private void StopProxy(string nodeId)
    {
        RemoveAgent(nodeId);
        Context.Child(nodeId).Tell(PoisonPill.Instance);
    }

    private void RemoveAgent(string nodeId)
    {
        if (_agents.Remove(nodeId, out var agent))
        {
            _nodeIdsByAddress.Remove(agent.Address);
        }
    }

    private void ForwardEvent(Address address, AgentUpdate agentEvent)
    {
        agentEvent.Address = address.ToString();
        _singleton.Tell(agentEvent, Self);
    }

    private void SendReport()
    {
        var load = _linkActivity.Load;
        var report = new SeedReport
        {
            BacklogMs = load.DelayMs,
            DelaysConnections = load.DelaysConnections,
            Address = _self.Address,
            HistoryBytes = _historySize.Bytes,
            HistoryExpectedBytes = _historySize.ExpectedBytes,
        };
        foreach (var problem in _problems.GetAll().Where(problem => !problem.IsUnknown))
        {
            report.Warnings.Add(problem.Text);
            if (problem.Kind.IsGeneral && !(problem.Kind.DependsOnDatabase && _health.IsDatabaseFailing))
            {
                report.Problems[problem.Source] = problem.Text;
            }
        }

        foreach (var (id, agent) in _agents.ToList())
        {
            if (agent.DisconnectedTimestamp is { } endedAt && _clock.GetElapsedTime(endedAt) > DisconnectedAgentRetention)
            {
                StopProxy(id);
            }
            else if (agent is { IsRestarting: true, DisconnectedTimestamp: { } disconnectedAt }
                && _clock.GetElapsedTime(disconnectedAt) < ReconnectGracePeriod)
            {
                // The agent is reconnecting, possibly to another seed.
            }
            else if (_linkActivity.GetIdleMs(agent.Address) is var silenceMs && silenceMs is null or > SilenceThresholdMs)
            {
                report.Silent.Add(new AgentSilence { Address = agent.Address.ToString(), Ms = silenceMs ?? long.MaxValue });
                if (agent.IsRestarting && silenceMs is null)
                {
                    // The agent's actor system stopped without leaving the cluster. Down the member, because an unreachable member blocks
                    // new members from joining.
                    _markMemberDown(agent.Address);
                    _agents[id] = agent with { IsRestarting = false };
                }
            }
        }

        _singleton.Tell(report, Self);
    }

    private void HandleSingletonStatus(SingletonStatus status)
    {
        _health.RecordSingletonStatus(status);
        if (status.Incarnation == _singletonIncarnation)
        {
            return;
        }

        _singletonIncarnation = status.Incarnation;

        // A new listener replays the current link and cluster state.
        Context.Stop(_eventListener);
        _eventListener = Context.ActorOf(_listenerProps);
        foreach (var id in _agents.Keys)
        {
            Context.Child(id).Tell(new ResendHello());
        }
    }

    private sealed record ReportTick;

    /// <param name="DisconnectedTimestamp">The timestamp at which the link closed, or null if the link is open.</param>
    private sealed record AgentConnection(string Name, Address Address, long? DisconnectedTimestamp = null)
    {
        /// <summary>Gets a value indicating whether the agent announced that it will reconnect.</summary>
        public bool IsRestarting { get; init; }

        /// <summary>Gets a value indicating whether the agent closed the link on purpose.</summary>
        public bool HasLeft { get; init; }
    }
}
