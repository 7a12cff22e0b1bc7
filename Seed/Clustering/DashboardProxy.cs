namespace ClusterMonitor.Seed.Clustering;

/// <summary>Tells the parent of a <see cref="DashboardProxy"/> that the proxy has stopped.</summary>
internal sealed record ProxyTerminated(IActorRef Dashboard);

/// <summary>Relays requests and responses between a dashboard and a request router.</summary>
internal sealed class DashboardProxy : ReceiveActor
{
    /// <param name="idleTimeout">The time without messages after which the proxy stops.</param>
    /// <param name="mapResponse">Converts each response, or is null to relay responses unchanged.</param>
    public DashboardProxy(IActorRef dashboard, IActorRef router, TimeSpan idleTimeout, Func<IMessage, IMessage>? mapResponse)
    {
        var isSingleRequest = dashboard.Path.Elements is ["temp", ..];
        Context.SetReceiveTimeout(idleTimeout);
        Receive<ReceiveTimeout>(_ => Context.Stop(Self));
        ReceiveAny(message =>
        {
            if (Sender.Equals(dashboard))
            {
                router.Tell(message, Self);
                return;
            }

            dashboard.Tell(mapResponse is not null && message is IMessage response ? mapResponse(response) : message, Self);
            if (isSingleRequest)
            {
                Context.Stop(Self);
            }
        });
    }
}
