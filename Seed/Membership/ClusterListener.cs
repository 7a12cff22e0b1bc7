using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Seed.Membership;

/// <summary>
/// Translates cluster and link events into membership messages for the parent actor, and assigns joining agents to a cluster.
/// </summary>
internal sealed class ClusterListener : ReceiveActor
{
    private readonly AgentClusterManager _clusters = AgentClusterManager.Get(Context.System);
    private readonly List<IActorRef> _pendingAgents = [];

    public ClusterListener()
    {
        Receive<JoinRequested>(_ => AssignCluster(Sender));
        Receive<Cluster>(OnClusterCreated);
        Receive<Status.Failure>(failure =>
        {
            // The pending requests can be dropped because agents retry every two seconds.
            _pendingAgents.Clear();
            Context.GetLogger().Error(failure.Cause, "Failed to create an additional agent cluster: {Error}", failure.Cause.Message);
        });
        Receive<MemberEvent>(NotifyParent);
        Receive<LinkEstablished>(e => NotifyParent(new LinkStateChanged(e.Address, IsOpen: true, "")));
        Receive<LinkTerminated>(e => NotifyParent(
            new LinkStateChanged(e.Address, IsOpen: false, e.End.Reason, IsGraceful: e is { End.HasLeft: true, Peer.Role: PeerRoles.Agent })
            {
                WillReconnect = e.End.IsRestarting,
            }));
        Receive<QuarantinedEvent>(
            e => NotifyParent(new LinkStateChanged(e.Address, IsOpen: false, "quarantined: system messages were lost")));
        Receive<LogEvent>(Context.System.EventStream.Publish);
    }

    /// <inheritdoc/>
    protected override void PreStart()
    {
        foreach (var cluster in _clusters.All)
        {
            Observe(cluster);
        }

        PeerLinkManager.Get(Context.System).JoinHandler = Self;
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

    private void AssignCluster(IActorRef agent)
    {
        if (_pendingAgents.Count == 0 && _clusters.AssignCluster(agent.Path.Address) is { } cluster)
        {
            AkkaClusterInternals.ForwardInitJoin(cluster, agent);
            return;
        }

        _pendingAgents.Add(agent);
        if (_pendingAgents.Count == 1)
        {
            _clusters.CreateClusterAsync().PipeTo(Self);
        }
    }

    private void OnClusterCreated(Cluster cluster)
    {
        _clusters.Add(cluster);
        Observe(cluster);
        var pendingAgents = _pendingAgents.ToList();
        _pendingAgents.Clear();
        foreach (var agent in pendingAgents)
        {
            AssignCluster(agent);
        }
    }

    private static void NotifyParent(object message) => Context.Parent.Tell(message);
}
