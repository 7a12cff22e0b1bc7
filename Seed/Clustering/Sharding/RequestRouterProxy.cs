using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Projection;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Routes dashboard requests on each seed. Dashboards do not listen on a port, so the singleton responds through a local proxy for each
/// dashboard.
/// </summary>
internal sealed class RequestRouterProxy : ReceiveActor
{
    /// <summary>An active dashboard polls for changes at least every 10 seconds.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(60);

    private readonly Dictionary<IActorRef, IActorRef> _proxies = [];
    private long _nextProxyId;

    /// <param name="defaultJobNode">
    /// The node for jobs that are reported without one. The singleton's node is unsuitable because it changes on every failover.
    /// </param>
    public RequestRouterProxy(IActorRef singleton, IActorRef agentProxies, string defaultJobNode)
    {
        Receive<GetConnectedPeers>(agentProxies.Forward);
        Receive<ReadinessQuery>(agentProxies.Forward);
        Receive<ProxyTerminated>(terminated => _proxies.Remove(terminated.Dashboard));
        ReceiveAny(request =>
        {
            if (!_proxies.TryGetValue(Sender, out var proxy))
            {
                var dashboard = Sender;

                // Commands use Ask. They are not identified, because the singleton cannot see them disconnect and would count each one.
                var client = ClientProxyName.GetClientAddress(dashboard);
                var name = client.HasGlobalScope && dashboard.Path.Elements is not ["temp", ..]
                    ? ClientProxyName.Create(client, _nextProxyId++)
                    : null;
                proxy = Context.ActorOf(Props.Create(() => new DashboardProxy(dashboard, singleton, IdleTimeout, null)), name);
                Context.WatchWith(proxy, new ProxyTerminated(dashboard));
                _proxies.Add(dashboard, proxy);
            }

            proxy.Forward(request is ReportJob { Node.Length: 0 } job ? new ReportJob(job) { Node = defaultJobNode } : request);
        });
    }
}
