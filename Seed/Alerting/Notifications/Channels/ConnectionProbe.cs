using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>Implements <see cref="IChannel.ProbeAsync"/> by opening a TCP connection and closing it without sending data.</summary>
internal static class ConnectionProbe
{
    /// <summary>Connects to the host of the URL, or to the proxy through which it is reached.</summary>
    public static Task RunAsync(Uri url, ChannelDependencies dependencies, CancellationToken cancellationToken) =>
        new EnvironmentWebProxy(dependencies.GetEnvironmentVariable).GetProxy(url) is { } proxy
            ? RunAsync(new HostPort(proxy.IdnHost, proxy.Port), egressPolicy: null, cancellationToken)
            : RunAsync(new HostPort(url.IdnHost, url.Port), dependencies.ActiveEgressPolicy, cancellationToken);

    public static async Task RunAsync(HostPort server, EgressPolicy? egressPolicy, CancellationToken cancellationToken)
    {
        // A loopback connection says nothing about the network.
        if (server.Host != "localhost" && !(IPAddress.TryParse(server.Host, out var address) && IPAddress.IsLoopback(address)))
        {
            using var socket = await RestrictedConnector
                .ConnectAsync(server.Host, server.Port, egressPolicy ?? EgressPolicy.AllowAll, cancellationToken)
                .ConfigureAwait(false);
        }
    }
}
