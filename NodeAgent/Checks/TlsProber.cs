namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>A port with a certificate that is good for a while.</summary>
internal sealed class TlsProber(Dialler dialler) : IProber
{
    private const int DefaultPort = 443;

    public async Task LookAsync(ProbeContext look)
    {
        var (host, port) = TcpProber.Target(look, DefaultPort);
        var socket = await dialler.ConnectAsync(host, port, look).ConfigureAwait(false);
        await using var stream = await dialler.Handshake.SecureAsync(new NetworkStream(socket, ownsSocket: true), host, look)
            .ConfigureAwait(false);
        try
        {
            // Mail servers log each connection that ends without it as an error, and some block who does that often.
            await stream.ShutdownAsync().ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The service has hung up first.
        }
    }
}
