using System.Security.Authentication;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Accepts connections on a seed's port. If a peer's certificate is rejected, the peer is sent the reason and none of its data is
/// processed. A peer without a certificate can only enroll or download the agent.
/// </summary>
internal sealed class LinkListener : IDisposable
{
    private const int MaxHandshakes = 256;
    private const int MaxHandshakesPerAddress = 128; // The limit is high because agents behind NAT share an address.

    private readonly LinkSettings _settings;
    private readonly HandshakeQueue _handshakes;
    private readonly Func<DateTimeOffset> _now;
    private readonly Action<string> _onRejected;
    private readonly HandshakeLimiter _limiter = new(MaxHandshakes, MaxHandshakesPerAddress);
    private readonly EnrollmentProtocol _enrollment;
    private readonly DownloadProtocol _downloads;
    private readonly Socket _socket;

    /// <summary>Binds the port. Incoming connections are queued until <see cref="AcceptAsync"/> is called.</summary>
    /// <exception cref="UserError">The port is not available.</exception>
    public LinkListener(LinkSettings settings, HandshakeQueue handshakes, Func<DateTimeOffset> now, Action<string> onRejected)
    {
        _settings = settings;
        _handshakes = handshakes;
        _now = now;
        _onRejected = onRejected;
        _enrollment = new EnrollmentProtocol(onRejected);
        _downloads = new DownloadProtocol(onRejected);
        _socket = PortBinder.Listen(new HostPort(settings.Host, settings.Port));
        Port = ((IPEndPoint)_socket.LocalEndPoint!).Port;
        IsLocalOnly = IPAddress.IsLoopback(((IPEndPoint)_socket.LocalEndPoint).Address);
    }

    public string Host => _settings.Host;

    public int Port { get; }

    public bool IsLocalOnly { get; }

    /// <summary>Accepts connections until the listener is disposed.</summary>
    /// <param name="onAccepted">Takes ownership of a connection after the peer's hello has been received.</param>
    public async Task AcceptAsync(
        Func<LinkTlsAuthenticator> tls, LinkAuthorizer authorizer, Func<LinkStream, PeerIdentity, LinkHello, FrameReader, Task> onAccepted)
    {
        while (true)
        {
            try
            {
                var socket = await _socket.AcceptAsync().ConfigureAwait(false);

                // Many peers reconnect at once when a seed starts, so handshakes must not block the accept loop.
                _ = Task.Run(() => HandleConnectionAsync(new TcpConnection(socket), tls(), authorizer, onAccepted));
            }
            catch (Exception e) when (e is ObjectDisposedException
                or SocketException { SocketErrorCode: SocketError.OperationAborted or SocketError.Interrupted })
            {
                return;
            }
            catch (SocketException e)
            {
                // The error may be transient (descriptor or memory exhaustion, or an aborted connection), so keep accepting.
                _onRejected($"Failed to accept a connection: {e.Message}");
                using var delayTimer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
                await delayTimer.WaitForNextTickAsync().ConfigureAwait(false);
            }
        }
    }

    public void Dispose() => _socket.Dispose();

    public async Task HandleConnectionAsync(
        ILinkConnection connection,
        LinkTlsAuthenticator tls,
        LinkAuthorizer authorizer,
        Func<LinkStream, PeerIdentity, LinkHello, FrameReader, Task> onAccepted)
    {
        var remoteAddress = connection.RemoteAddress ?? IPAddress.None;
        if (remoteAddress.IsIPv4MappedToIPv6)
        {
            remoteAddress = remoteAddress.MapToIPv4();
        }

        if (!_limiter.TryAcquire(remoteAddress))
        {
            connection.Dispose();
            _onRejected($"Connection from {remoteAddress} rejected: too many concurrent handshakes");
            return;
        }

        LinkStream? stream = null;
        PeerIdentity? peer = null;
        string? rejection;
        bool isHttp;
        var hasStarted = false;
        (LinkHello Hello, FrameReader Reader)? handshake = null;
        try
        {
            using var timeoutSource = new CancellationTokenSource(_settings.HandshakeTimeout);
            if (!await connection.AcceptAsync(timeoutSource.Token).ConfigureAwait(false))
            {
                connection.Dispose(); // Port probe from a load balancer or agent.
                return;
            }

            if (!await _handshakes.WaitAsync().ConfigureAwait(false))
            {
                connection.Dispose();
                _onRejected($"Connection from {remoteAddress} rejected: the seed is overloaded");
                return;
            }

            hasStarted = true;
            (var tlsStream, isHttp, var peerCertificate, rejection) =
                await tls.AcceptAsync(connection.Stream, _now(), timeoutSource.Token).ConfigureAwait(false);
            stream = new LinkStream(connection, tlsStream);
            using (peerCertificate)
            {
                peer = peerCertificate is null
                    ? null
                    : PeerIdentity.FromCertificate(peerCertificate, remoteAddress) with { IsTunneled = connection is TunnelConnection };
            }

            rejection ??= authorizer.AuthorizePeer(peer!);
            if (rejection is null)
            {
                handshake = await ReadHelloAsync(tlsStream, timeoutSource.Token).ConfigureAwait(false);
                if (peer!.Role == PeerRoles.Agent)
                {
                    connection.DeferHeartbeats();
                }
            }
        }
        catch (Exception e)
        {
            if (hasStarted && e is not (InvalidDataException or AuthenticationException))
            {
                _handshakes.OnInterrupted();
            }

            // Untrusted input can cause any exception during the handshake, so catch and report all of them.
            var reason = e is OperationCanceledException
                ? $"no {(peer is null ? "TLS handshake" : "hello")} within {_settings.HandshakeTimeout.TotalSeconds:0.#}s"
                : e.GetBaseException().Message;
            _onRejected(
                $"Connection from {peer?.Name ?? ""}{(peer is null ? remoteAddress : $" ({peer.Description})")} rejected: {reason}");
            if (stream is not null && e is InvalidDataException)
            {
                await stream.SendGoodbyeAndCloseAsync(GoodbyeCode.Rejected, reason).ConfigureAwait(false);
            }
            else
            {
                connection.Dispose();
            }

            return;
        }
        finally
        {
            _limiter.Release(remoteAddress);
        }

        if (handshake is var (hello, reader))
        {
            try
            {
                await onAccepted(stream, peer!, hello, reader).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or InvalidDataException or ObjectDisposedException)
            {
                // The peer advertised an invalid address or disconnected before the hello response was sent.
                _onRejected($"Connection from {peer!.Name} ({peer.Description}) rejected: {e.Message}");
                await stream.SendGoodbyeAndCloseAsync(GoodbyeCode.Rejected, e.Message).ConfigureAwait(false);
            }
        }
        else if (peer is null && isHttp && authorizer.DownloadHandler is { } downloadHandler)
        {
            await _downloads.ServeAsync(stream, downloadHandler, remoteAddress).ConfigureAwait(false);
        }
        else if (peer is null)
        {
            await _enrollment.ServeAsync(stream, authorizer.EnrollmentHandler, remoteAddress).ConfigureAwait(false);
        }
        else
        {
            _onRejected($"Connection from {peer.Name} ({peer.Description}) rejected: {rejection}");
            await stream.SendGoodbyeAndCloseAsync(GoodbyeCode.Rejected, rejection!).ConfigureAwait(false);
        }
    }

    private async Task<(LinkHello Hello, FrameReader Reader)> ReadHelloAsync(Stream stream, CancellationToken cancellationToken)
    {
        var reader = new FrameReader(stream, LinkHello.MaxFrameSize);
        var frame = await reader.ReadFrameAsync(cancellationToken).ConfigureAwait(false);
        var hello = frame.Kind == FrameKind.Hello
            ? LinkHello.Read(frame.Body)
            : throw new InvalidDataException($"expected a hello frame, got frame kind {(int)frame.Kind}; upgrade the connecting program");
        reader.MaxFrameSize = _settings.MaxFrameSize;
        return (hello, reader);
    }
}

/// <summary>Determines which peers may connect to a seed and which messages they may send.</summary>
/// <param name="AuthorizePeer">
/// Returns null if the peer may connect; otherwise, the rejection reason. Invoked for each handshake, and for all links by
/// <see cref="PeerLinkManager.ReauthorizeLinks"/>.
/// </param>
/// <param name="AuthorizeMessage">
/// Returns null if the peer may send the message to the actor. Invoked for every message from a non-seed peer.
/// </param>
/// <param name="EnrollmentHandler">Issues certificates to peers that do not have one.</param>
public sealed record LinkAuthorizer(
    Func<PeerIdentity, string?> AuthorizePeer,
    Func<PeerIdentity, ActorPath?, object, AccessDenied?> AuthorizeMessage,
    IEnrollmentHandler EnrollmentHandler)
{
    /// <summary>Gets the clock that certificates are validated against, or null for the system clock.</summary>
    public TimeProvider? Time { get; init; }

    /// <summary>Gets the handler for HTTP clients without a certificate, or null if downloads are not offered.</summary>
    public IDownloadHandler? DownloadHandler { get; init; }
}
