using System.Net.WebSockets;

namespace ClusterMonitor.Hosting.Links;

/// <summary>Wraps a connection and its TLS stream and closes them gracefully.</summary>
internal sealed class LinkStream(ILinkConnection connection, Stream stream)
{
    /// <summary>The time the peer is given to read the remaining data and close its side.</summary>
    private static readonly TimeSpan LingerTimeout = TimeSpan.FromSeconds(1);

    private int _closed;

    public Stream Stream => stream;

    public bool IsTunnel => connection is TunnelConnection;

    public int UnreadBytes => connection.UnreadBytes;

    public long? DeferredHeartbeatAgeMs => connection.DeferredHeartbeatAgeMs;

    /// <summary>
    /// Gets a task that completes after <see cref="Close"/>, when the peer has closed its side or the linger timeout has elapsed.
    /// </summary>
    public Task DrainTask { get; private set; } = Task.CompletedTask;

    public ValueTask WriteAsync(ReadOnlyMemory<byte> frame, CancellationToken cancellationToken = default) =>
        stream.WriteAsync(frame, cancellationToken);

    public async Task SendGoodbyeAndCloseAsync(GoodbyeCode code, string reason)
    {
        try
        {
            await stream.WriteAsync(LinkFrame.CreateWithStrings(FrameKind.Goodbye, [(byte)code], reason)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException or NotSupportedException)
        {
            // The goodbye frame is best effort. The peer has disconnected, or another write is still in progress.
        }

        Close();
    }

    /// <summary>
    /// Shuts down sending and briefly discards incoming data. Closing a socket with unread data sends a TCP reset, which could cause the
    /// peer to lose the last frame.
    /// </summary>
    public void Close()
    {
        if (Interlocked.Exchange(ref _closed, 1) != 0)
        {
            return;
        }

        DrainTask = DrainAsync();
    }

    private async Task DrainAsync()
    {
        using var timeoutSource = new CancellationTokenSource(LingerTimeout);
        try
        {
            await connection.DrainAsync(timeoutSource.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or WebSocketException or IOException or ObjectDisposedException
            or OperationCanceledException)
        {
            // The peer closed the connection, or the linger timeout elapsed.
        }

        await stream.DisposeAsync().ConfigureAwait(false);
        connection.Dispose();
    }
}
