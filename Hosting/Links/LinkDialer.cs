using System.Security.Authentication;

namespace ClusterMonitor.Hosting.Links;

/// <param name="getRejectionReason">
/// Returns the reason to reject a peer, or null to accept the peer. Invoked after the TLS handshake and before the hello frame is sent.
/// </param>
internal sealed class LinkDialer(LinkSettings settings, Func<DateTimeOffset> now, Func<PeerIdentity, string?>? getRejectionReason = null)
{
    /// <returns>The stream, the peer's identity and advertised address, and a reader that may already contain buffered frames.</returns>
    public async Task<(LinkStream Stream, PeerIdentity Peer, LinkAddress Address, FrameReader Reader)> DialAsync(
        LinkTlsAuthenticator tls, LinkAddress localAddress, HostPort seed, CancellationToken cancellationToken)
    {
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(settings.HandshakeTimeout);
        var stage = seed.IsTunnel ? "WebSocket not established" : "TCP connection not established";
        ILinkConnection? connection = null;
        try
        {
            connection = await ILinkConnection.OpenAsync(seed, timeoutSource.Token).ConfigureAwait(false);
            stage = "TCP connected, no TLS response";
            var (tlsStream, peerCertificate) =
                await tls.ConnectAsync(connection.Stream, seed.Host, now(), timeoutSource.Token).ConfigureAwait(false);
            PeerIdentity peer;
            using (peerCertificate)
            {
                peer = PeerIdentity.FromCertificate(peerCertificate, connection.RemoteAddress);
            }

            stage = "TLS connected, no hello received";
            var stream = new LinkStream(connection, tlsStream);
            if (getRejectionReason?.Invoke(peer) is { } reason)
            {
                stream.Close();
                throw new LinkException($"seed {seed} was rejected: {reason}");
            }

            var greeting = new LinkHello(localAddress.ToString(), new HostPort(seed.Host, seed.Port).ToString());
            await stream.WriteAsync(greeting.ToFrame(), timeoutSource.Token).ConfigureAwait(false);
            var reader = new FrameReader(tlsStream, LinkHello.MaxFrameSize);
            var hello = await ReadHelloAsync(reader, timeoutSource.Token).ConfigureAwait(false);
            reader.MaxFrameSize = settings.MaxFrameSize;
            return (stream, peer, LinkAddress.Parse(hello.SenderAddress), reader);
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException or InvalidDataException
            or OperationCanceledException)
        {
            connection?.Dispose();
            var isTunnelFailure = seed.IsTunnel && connection is null;
            throw new LinkException(
                e switch
                {
                    SocketException socketException => $"cannot connect to {seed}: {FormatSocketError(socketException)}",
                    OperationCanceledException when cancellationToken.IsCancellationRequested =>
                        $"connection attempt to {seed} was canceled",
                    OperationCanceledException =>
                        $"connection to {seed} timed out after {settings.HandshakeTimeout.TotalSeconds:0.#}s: {stage}",
                    AuthenticationException =>
                        $"cannot connect to {seed}: TLS handshake failed: {e.GetBaseException().Message}; "
                            + $"check that the server supports TLS 1.3",
                    EndOfStreamException => $"cannot connect to {seed}: {e.Message} after the TLS handshake",
                    _ => $"cannot connect to {seed}: {e.Message}",
                },
                isTunnelFailure ? null : e);
        }
    }

    private static async Task<LinkHello> ReadHelloAsync(FrameReader reader, CancellationToken cancellationToken)
    {
        var frame = await reader.ReadFrameAsync(cancellationToken).ConfigureAwait(false);
        return frame.Kind switch
        {
            FrameKind.Hello => LinkHello.Read(frame.Body),
            FrameKind.Goodbye => throw new LinkRejectedException(LinkFrame.ReadStrings(frame.Body[1..], 1)[0]),
            _ => throw new InvalidDataException("the seed uses an older protocol version; upgrade the seed first"),
        };
    }

    private static string FormatSocketError(SocketException e) => e.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "connection refused",
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => "unknown host",
        SocketError.HostUnreachable or SocketError.NetworkUnreachable => "no route to host",
        SocketError.TimedOut => "connection timed out",
        _ => e.Message,
    };
}

/// <summary>The exception that is thrown when a link cannot be established. The message is a single line.</summary>
public sealed class LinkException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Gets a value indicating whether a seed with another actor address now answers at the dialed address.</summary>
    public bool IsSeedReplaced { get; init; }
}

/// <summary>The exception that is thrown when a seed rejects the client during the handshake.</summary>
public sealed class LinkRejectedException(string reason) : IOException($"rejected by the seed: {reason}")
{
    /// <summary>The start of the reason that tells an agent to enroll again. It is part of the protocol, so it must not change.</summary>
    public const string RetiredReason = "this host was retired or replaced";

    /// <summary>Gets a value indicating whether the client's certificate was retired.</summary>
    public bool IsRetired { get; } = reason.StartsWith(RetiredReason, StringComparison.Ordinal);
}
