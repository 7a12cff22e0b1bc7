using System.Net.WebSockets;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Carries a link in the binary messages of a WebSocket. Unlike <see cref="WebSocketStream"/>, it reports a lost connection with an
/// <see cref="IOException"/>, as the stream of a socket does.
/// </summary>
/// <param name="transport">The web server's socket, or null if it is not known.</param>
internal sealed class TunnelConnection(WebSocket socket, IPAddress? remoteAddress, Socket? transport = null) : Stream, ILinkConnection
{
    private readonly WebSocketStream _stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary, ownsWebSocket: false);
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Stream Stream => this;

    public IPAddress? RemoteAddress => remoteAddress;

    public int UnreadBytes => transport is null ? 0 : TcpConnection.GetUnreadBytes(transport);

    public Task Closed => _closed.Task;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public Task<bool> AcceptAsync(CancellationToken cancellationToken) => Task.FromResult(true);

    public Task DrainAsync(CancellationToken cancellationToken) =>
        socket.CloseAsync(WebSocketCloseStatus.NormalClosure, statusDescription: null, cancellationToken);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return await _stream.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (IsConnectionError(e, cancellationToken))
        {
            throw new IOException(LinkCloseInfo.TunnelLostReason);
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await _stream.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (IsConnectionError(e, cancellationToken))
        {
            throw new IOException(LinkCloseInfo.TunnelLostReason);
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        socket.Dispose();
        _closed.TrySetResult();
        base.Dispose(disposing);
    }

    // A WebSocket that is aborted, as after a missed pong, cancels its pending operations.
    private static bool IsConnectionError(Exception e, CancellationToken cancellationToken) =>
        e is WebSocketException or NotSupportedException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested);
}
