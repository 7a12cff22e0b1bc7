using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>
/// Translates cluster and link events into membership messages for the parent actor, and assigns joining agents to a cluster.
/// </summary>
internal sealed class ClusterListener : ReceiveActor
{
    private readonly AgentClusterManager _clusters = AgentClusterManager.Get(Context.System);
    private readonly PeerLinkManager _links = PeerLinkManager.Get(Context.System);
    private readonly JoinQueue _joins;
    private bool _isCreatingCluster;

    public ClusterListener(TimeProvider clock)
    {
        _joins = new JoinQueue(clock);
        Receive<JoinRequested>(_ =>
        {
            _joins.Enqueue(Sender);
            StartJoins();
        });
        Receive<Cluster>(OnClusterCreated);
        Receive<Status.Failure>(failure =>
        {
            // The next attempt follows when an agent repeats its request.
            _isCreatingCluster = false;
            Context.GetLogger().Error(failure.Cause, "Failed to create an additional agent cluster: {Error}", failure.Cause.Message);
        });
        Receive<MemberEvent>(e =>
        {
            NotifyParent(e);
            if (e is MemberStatusChanged { Status: MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up })
            {
                EndJoin(e.Address);
            }
        });
        Receive<LinkEstablished>(
            e => NotifyParent(new LinkStateChanged(e.Address, IsOpen: true, "") { IsAgent = e.Peer.Role == PeerRoles.Agent }));
        Receive<LinkTerminated>(e =>
        {
            var isGraceful = e is { End.HasLeft: true, Peer.Role: PeerRoles.Agent };
            NotifyParent(new LinkStateChanged(e.Address, IsOpen: false, e.End.Reason, isGraceful) { WillReconnect = e.End.IsRestarting });
            EndJoin(e.Address);
        });

        // An agent whose link is live reconnects with a new actor system. A closed or silent link already determines the state.
        Receive<QuarantinedEvent>(
            e => NotifyParent(
                new LinkStateChanged(e.Address, IsOpen: false, "quarantined: system messages were lost") { WillReconnect = true }),
            e => _links.GetIdleMs(e.Address) <= LinkFailureDetector.MaxIdleMs);
        Receive<LogEvent>(Context.System.EventStream.Publish);
    }

    /// <inheritdoc/>
    protected override void PreStart()
    {
        foreach (var cluster in _clusters.All)
        {
            Observe(cluster);
        }

        _links.JoinHandler = Self;
        Context.System.EventStream.Subscribe(Self, typeof(LinkEstablished));
        Context.System.EventStream.Subscribe(Self, typeof(LinkTerminated));
        Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        foreach (var cluster in _clusters.All)
        {
            cluster.System.EventStream.Unsubscribe(Self);
        }

        Context.System.EventStream.Unsubscribe(Self);
    }

    private void Observe(Cluster cluster)
    {
        Context.ActorOf(Props.Create(() => new MemberListener(cluster)));
        if (cluster.System != Context.System)
        {
            cluster.System.EventStream.Subscribe(Self, typeof(LogEvent));
        }
    }

    private void StartJoins()
    {
        // A join would time out behind a backlog. The agent repeats its request, and is monitored in the meantime. Waiting until the seed
        // has recovered could take forever, because each long garbage collection restarts the recovery period.
        while (!_isCreatingCluster && !_links.Backlog.HasBacklog && _joins.Peek() is { } agent)
        {
            if (_clusters.AssignCluster(agent.Path.Address) is { } cluster)
            {
                _joins.StartNext();
                AkkaClusterInternals.ForwardInitJoin(cluster, agent);
            }
            else
            {
                _isCreatingCluster = true;
                _clusters.CreateClusterAsync().PipeTo(Self);
            }
        }
    }

    private void EndJoin(Address agent)
    {
        _joins.Remove(agent);
        StartJoins();
    }

    private void OnClusterCreated(Cluster cluster)
    {
        _isCreatingCluster = false;
        _clusters.Add(cluster);
        Observe(cluster);
        StartJoins();
    }

    private static void NotifyParent(object message) => Context.Parent.Tell(message);
}
