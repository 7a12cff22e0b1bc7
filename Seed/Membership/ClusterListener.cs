using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Seed.Membership;

/// <summary>
/// Translates events of clusters and links into membership's own messages, and sends them to its parent. Tells agents which cluster to
/// join.
/// </summary>
internal sealed class ClusterListener : ReceiveActor
{
    private readonly AgentClusters _clusters = AgentClusters.Of(Context.System);
    private readonly List<IActorRef> _waiting = [];
    private readonly string _seedRole;

    /// <summary>Makes the listener.</summary>
    /// <param name="seedRole">Members of this role are seeds.</param>
    public ClusterListener(string seedRole)
    {
        _seedRole = seedRole;
        Receive<JoinRequested>(_ => Place(Sender));
        Receive<Cluster>(Opened);
        Receive<Status.Failure>(failure =>
        {
            // Agents ask again every two seconds.
            _waiting.Clear();
            Context.GetLogger().Error(failure.Cause, "No further cluster of agents could be made: {Why}", failure.Cause.Message);
        });
        Receive<ClusterEvent.MemberRemoved>(e =>
        {
            if (e.PreviousStatus == MemberStatus.Down)
            {
                AkkaCluster.Quarantine(Context.System, e.Member.UniqueAddress);
            }

            Hear(e.Member);
        });
        Receive<ClusterEvent.IMemberEvent>(e => Hear(e.Member));
        Receive<ClusterEvent.UnreachableMember>(e => Tell(new ReachabilityChanged(e.Member.Address, IsReachable: false)));
        Receive<ClusterEvent.ReachableMember>(e => Tell(new ReachabilityChanged(e.Member.Address, IsReachable: true)));
        Receive<LinkEstablished>(e => Tell(new LinkStateChanged(e.Address, Open: true, "")));
        Receive<LinkEnded>(e => Tell(
            new LinkStateChanged(e.Address, Open: false, e.End.Why, Left: e is { End.Left: true, Peer.Role: PeerRoles.Agent })
            {
                StartsAnew = e.End.StartsAnew,
            }));
        Receive<QuarantinedEvent>(e => Tell(new LinkStateChanged(e.Address, Open: false, "quarantined: system messages were lost")));
        Receive<LogEvent>(Context.System.EventStream.Publish);
    }

    /// <inheritdoc/>
    protected override void PreStart()
    {
        foreach (var cluster in _clusters.All)
        {
            Hear(cluster);
        }

        PeerLinks.Of(Context.System).Joins = Self;
        Context.System.EventStream.Subscribe(Self, typeof(LinkEstablished));
        Context.System.EventStream.Subscribe(Self, typeof(LinkEnded));
        Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        foreach (var cluster in _clusters.All)
        {
            cluster.Unsubscribe(Self);
            cluster.System.EventStream.Unsubscribe(Self);
        }

        Context.System.EventStream.Unsubscribe(Self);
    }

    private void Hear(Cluster cluster)
    {
        cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.ReachabilityEvent));
        if (cluster.System != Context.System)
        {
            cluster.System.EventStream.Subscribe(Self, typeof(LogEvent));
        }
    }

    private void Hear(Member member) => Tell(new MemberStatusChanged(member.Address, member.Status, member.HasRole(_seedRole)));

    private void Place(IActorRef agent)
    {
        if (_waiting.Count == 0 && _clusters.Place(agent.Path.Address) is { } cluster)
        {
            AkkaCluster.Invite(cluster, agent);
            return;
        }

        _waiting.Add(agent);
        if (_waiting.Count == 1)
        {
            _clusters.OpenAsync().PipeTo(Self);
        }
    }

    private void Opened(Cluster cluster)
    {
        _clusters.Add(cluster);
        Hear(cluster);
        var waiting = _waiting.ToList();
        _waiting.Clear();
        waiting.ForEach(Place);
    }

    private static void Tell(object news) => Context.Parent.Tell(news);
}
