namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// The door for dashboards on each seed. The singleton has the answers, and can't reach the dashboard: it listens on no port. So each one
/// that asks has a proxy here. Operators' set-up goes into this seed's own files, as without a shared database.
/// </summary>
internal sealed class RequestRouterProxy : ReceiveActor
{
    private readonly Dictionary<IActorRef, IActorRef> _proxies = [];

    /// <param name="jobNode">For jobs reported without a node. The singleton's own node would change with each failover.</param>
    public RequestRouterProxy(IActorRef singleton, IActorRef agents, ICanTell setup, string jobNode)
    {
        Receive<KeepRule>(keep => setup.Tell(keep, Sender));
        Receive<KeepReceiver>(keep => setup.Tell(keep, Sender));
        Receive<TestReceiver>(test => setup.Tell(test, Sender));
        Receive<MakeToken>(make => setup.Tell(make, Sender));
        Receive<Fleet.GetConnectedPeers>(agents.Forward);
        Receive<ReadyQuery>(agents.Forward);
        Receive<Ended>(ended => _proxies.Remove(ended.Dashboard));
        ReceiveAny(request =>
        {
            if (!_proxies.TryGetValue(Sender, out var proxy))
            {
                var dashboard = Sender;
                proxy = Context.ActorOf(Props.Create(() => new DashboardProxy(dashboard, singleton)));
                Context.WatchWith(proxy, new Ended(dashboard));
                _proxies.Add(dashboard, proxy);
            }

            proxy.Forward(request is ReportJob { Node.Length: 0 } job ? new ReportJob(job) { Node = jobNode } : request);
        });
    }

    private sealed record Ended(IActorRef Dashboard);
}

/// <summary>Passes on what a dashboard asks, and the answers.</summary>
internal sealed class DashboardProxy : ReceiveActor
{
    /// <summary>A dashboard asks for changes at least every 10 s.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public DashboardProxy(IActorRef dashboard, IActorRef singleton)
    {
        var asksOnce = dashboard.Path.Elements is ["temp", ..];
        Context.SetReceiveTimeout(Patience);
        Receive<ReceiveTimeout>(_ => Context.Stop(Self));
        ReceiveAny(message =>
        {
            if (Sender.Equals(dashboard))
            {
                singleton.Tell(message, Self);
                return;
            }

            dashboard.Tell(message, Self);
            if (asksOnce)
            {
                Context.Stop(Self);
            }
        });
    }
}
