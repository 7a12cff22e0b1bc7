using System.Security.Authentication;
using Org.BouncyCastle.Tls;

namespace ClusterMonitor.Hosting.Links.Managed;

/// <summary>A TLS stream that supports one concurrent reader and one concurrent writer.</summary>
/// <param name="tls">A protocol in non-blocking mode whose handshake has been started.</param>
internal sealed class ManagedTlsStream(Stream socket, TlsProtocol tls) : Stream
{
    /// <summary>The maximum size of a TLS record, including the header (RFC 8446, section 5.2).</summary>
    private const int MaxRecordSize = 5 + (1 << 14) + 256;

    private readonly Lock _lock = new();
    private readonly byte[] _receiveBuffer = new byte[MaxRecordSize];
    private int _isWriting;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <exception cref="AuthenticationException">The handshake failed.</exception>
    public async Task HandshakeAsync(CancellationToken cancellationToken)
    {
        try
        {
            await SendAsync(cancellationToken).ConfigureAwait(false);
            while (tls.IsHandshaking)
            {
                if (!await ReceiveAsync(cancellationToken).ConfigureAwait(false))
                {
                    throw new IOException("connection closed by peer during the TLS handshake");
                }

                await SendAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (TlsException e)
        {
            // Flush the pending TLS alert so that the peer receives the reason.
            await SendAsync(cancellationToken).ConfigureAwait(false);
            throw new AuthenticationException($"TLS handshake failed: {e.Message}", e);
        }
    }

    /// <summary>Reads decrypted data. A zero-length read waits until data is available.</summary>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        do
        {
            lock (_lock)
            {
                if (tls.GetAvailableInputBytes() is > 0 and var available)
                {
                    var chunk = new byte[Math.Min(available, buffer.Length)];
                    tls.ReadInput(chunk, 0, chunk.Length);
                    chunk.CopyTo(buffer);
                    return chunk.Length;
                }
            }
        }
        while (await ReceiveAsync(cancellationToken).ConfigureAwait(false));
        return 0;
    }

    /// <exception cref="NotSupportedException">Another write is in progress.</exception>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _isWriting, 1) != 0)
        {
            throw new NotSupportedException("another write is already in progress");
        }

        lock (_lock)
        {
            tls.WriteApplicationData(buffer.Span);
        }

        await SendAsync(cancellationToken).ConfigureAwait(false);
        Volatile.Write(ref _isWriting, 0);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            socket.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>
    /// Reads from the socket without sending. Post-handshake messages, such as key updates, are sent with the next write, because sending
    /// from the reader could deadlock with the peer.
    /// </summary>
    private async Task<bool> ReceiveAsync(CancellationToken cancellationToken)
    {
        if (tls.IsClosed || await socket.ReadAsync(_receiveBuffer, cancellationToken).ConfigureAwait(false) is not (> 0 and var length))
        {
            return false;
        }

        lock (_lock)
        {
            tls.OfferInput(_receiveBuffer, 0, length);
        }

        return true;
    }

    private async Task SendAsync(CancellationToken cancellationToken)
    {
        byte[] output;
        lock (_lock)
        {
            output = new byte[tls.GetAvailableOutputBytes()];
            tls.ReadOutput(output, 0, output.Length);
        }

        if (output.Length > 0)
        {
            await socket.WriteAsync(output, cancellationToken).ConfigureAwait(false);
        }
    }
}
