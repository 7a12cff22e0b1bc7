namespace ClusterMonitor.Hosting.Links;

internal sealed class TcpConnection(Socket socket) : ILinkConnection
{
    /// <summary>The size of the TLS record of an empty heartbeat. All other frames are longer.</summary>
    internal const int HeartbeatRecordSize = 27;

    private const int TcpInfo = 11; // TCP_INFO, see tcp(7)
    private const int LastDataReceivedOffset = 52; // tcp_info.tcpi_last_data_recv, in milliseconds

    private bool _defersHeartbeats;

    public Stream Stream => field ??= new NetworkStream(socket, ownsSocket: true);

    public IPAddress? RemoteAddress { get; } = (socket.RemoteEndPoint as IPEndPoint)?.Address;

    public int UnreadBytes => GetUnreadBytes(socket);

    public long? DeferredHeartbeatAgeMs => _defersHeartbeats && UnreadBytes is > 0 and <= HeartbeatRecordSize ? ReadKernelIdleMs() : null;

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

    public void DeferHeartbeats()
    {
        if (OperatingSystem.IsLinux() && ReadKernelIdleMs() is not null)
        {
            _defersHeartbeats = true;
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReceiveLowWater, HeartbeatRecordSize + 1);
        }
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

    /// <summary>Returns the milliseconds since the kernel last received data, or null if that value is not available.</summary>
    private long? ReadKernelIdleMs()
    {
        Span<byte> info = stackalloc byte[LastDataReceivedOffset + sizeof(uint)];
        try
        {
            var length = socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info);
            return length == info.Length ? BitConverter.ToUInt32(info[LastDataReceivedOffset..]) : null;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The option is not supported, or the connection has closed, which the read loop reports.
            return null;
        }
    }
}
