namespace ClusterMonitor.Hosting.Links;

/// <summary>A socket with its TLS stream, and the way both end.</summary>
internal sealed class LinkStream(Socket socket, Stream stream)
{
    /// <summary>How long the peer has to read the last bytes and to close its side.</summary>
    private static readonly TimeSpan s_linger = TimeSpan.FromSeconds(1);

    private int _closed;

    public Stream Stream => stream;

    /// <summary>After <see cref="Close"/>: completes when the peer has closed its side too, or had its time.</summary>
    public Task Drained { get; private set; } = Task.CompletedTask;

    public ValueTask WriteAsync(ReadOnlyMemory<byte> frame, CancellationToken stop = default) => stream.WriteAsync(frame, stop);

    public async Task GoodbyeAsync(GoodbyeCode code, string why)
    {
        try
        {
            await stream.WriteAsync(LinkFrame.OfTexts(FrameKind.Goodbye, [(byte)code], why)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException or NotSupportedException)
        {
            // The peer is gone, or another write is still under way: no message can reach it.
        }

        Close();
    }

    /// <summary>
    /// Ends the sending half and goes on reading (into nothing) for a moment: a socket closed with unread bytes sends a reset, which would
    /// take the last frame from the peer.
    /// </summary>
    public void Close()
    {
        if (Interlocked.Exchange(ref _closed, 1) != 0)
        {
            return;
        }

        try
        {
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Already gone: closing was the aim.
        }

        Drained = DrainAsync();
    }

    private async Task DrainAsync()
    {
        using var late = new CancellationTokenSource(s_linger);
        try
        {
            var rest = new byte[4096];
            while (await socket.ReceiveAsync(rest, late.Token).ConfigureAwait(false) > 0)
            {
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The peer closed it, or its time is over.
        }

        await stream.DisposeAsync().ConfigureAwait(false);
        socket.Dispose();
    }
}
