namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Checks that a port presents a valid certificate that is not close to expiry.</summary>
internal sealed class TlsProber(ProbeDialer dialer) : IProber
{
    private const int DefaultPort = 443;

    public async Task ProbeAsync(ProbeContext context)
    {
        var (host, port) = TcpProber.ParseTarget(context, DefaultPort);
        var socket = await dialer.ConnectAsync(host, port, context).ConfigureAwait(false);
        await using var stream = await dialer.TlsClient.AuthenticateAsync(new NetworkStream(socket, ownsSocket: true), host, context)
            .ConfigureAwait(false);
        await ProbeTlsClient.ShutdownAsync(stream).ConfigureAwait(false);
    }
}
