namespace ClusterMonitor.Hosting.Links;

internal sealed class TcpConnection(Socket socket) : ILinkConnection
{
    public Stream Stream => field ??= new NetworkStream(socket, ownsSocket: true);

    public IPAddress? RemoteAddress { get; } = (socket.RemoteEndPoint as IPEndPoint)?.Address;

    public int UnreadBytes => GetUnreadBytes(socket);

    public static int GetUnreadBytes(Socket socket)
    {
        try
        {
            return socket.Available;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The read loop reports that the connection has closed.
            return 0;
        }
    }

    public static async Task<TcpConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp); // Dual-stack socket.
        try
        {
            await socket.ConnectAsync(host, port, cancellationToken).ConfigureAwait(false);
            LinkSocketOptions.Configure(socket);
            return new TcpConnection(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public async Task<bool> AcceptAsync(CancellationToken cancellationToken)
    {
        LinkSocketOptions.Configure(socket);
        return await socket.ReceiveAsync(new byte[1], SocketFlags.Peek, cancellationToken).ConfigureAwait(false) > 0;
    }

    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        socket.Shutdown(SocketShutdown.Send);
        var buffer = new byte[4096];
        while (await socket.ReceiveAsync(buffer, cancellationToken).ConfigureAwait(false) > 0)
        {
        }
    }

    public void Dispose() => socket.Dispose();
}
