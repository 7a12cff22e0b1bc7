using System.Net.Security;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// A seed's open port. A peer whose certificate is refused gets the reason, and nothing that it sends is read. One without a certificate
/// may ask for one.
/// </summary>
internal sealed class LinkListener : IDisposable
{
    private const int MostHandshakes = 256;
    private const int MostHandshakesPerAddress = 128; // many agents behind one NAT share an address

    private readonly LinkSettings _settings;
    private readonly Func<DateTimeOffset> _now;
    private readonly Action<string> _refused;
    private readonly HandshakeLimiter _gate = new(MostHandshakes, MostHandshakesPerAddress);
    private readonly EnrollmentProtocol _enrolment;
    private readonly Socket _socket;

    /// <summary>Takes the port; who connects waits until <see cref="AcceptAsync"/> runs.</summary>
    /// <exception cref="UserError">It is not available; the message has the remedy.</exception>
    public LinkListener(LinkSettings settings, Func<DateTimeOffset> now, Action<string> refused)
    {
        _settings = settings;
        _now = now;
        _refused = refused;
        _enrolment = new EnrollmentProtocol(refused);
        _socket = PortBinder.Listen(new HostPort(settings.Host, settings.Port));
    }

    public int Port => ((IPEndPoint)_socket.LocalEndPoint!).Port;

    /// <summary>Welcomes peers until it is disposed of.</summary>
    /// <param name="welcome">Takes over a peer after its hello.</param>
    public async Task AcceptAsync(Func<LinkTls> tls, LinkAuthorizer guard, Func<LinkStream, PeerIdentity, LinkHello, FrameReader, Task> welcome)
    {
        while (true)
        {
            try
            {
                var socket = await _socket.AcceptAsync().ConfigureAwait(false);

                // When a seed starts, many waiting peers connect at once: their handshakes must not hold up accepting others.
                _ = Task.Run(() => WelcomeAsync(socket, tls(), guard, welcome));
            }
            catch (Exception e) when (e is ObjectDisposedException
                or SocketException { SocketErrorCode: SocketError.OperationAborted or SocketError.Interrupted })
            {
                return;
            }
            catch (SocketException e)
            {
                // Out of descriptors or memory, or a peer that left before it was accepted: others may still get through.
                _refused($"a connection could not be accepted: {e.Message}");
                using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
                await pause.WaitForNextTickAsync().ConfigureAwait(false);
            }
        }
    }

    public void Dispose() => _socket.Dispose();

    private async Task WelcomeAsync(
        Socket socket, LinkTls tls, LinkAuthorizer guard, Func<LinkStream, PeerIdentity, LinkHello, FrameReader, Task> welcome)
    {
        var from = (socket.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
        from = from.IsIPv4MappedToIPv6 ? from.MapToIPv4() : from;
        if (!_gate.TryEnter(from))
        {
            socket.Dispose();
            _refused($"connection from {from} refused: too many handshakes at once");
            return;
        }

        LinkStream? stream = null;
        PeerIdentity? peer = null;
        string? refusal;
        (LinkHello Hello, FrameReader Reader)? said = null;
        try
        {
            LinkSockets.Tune(socket);
            using var late = new CancellationTokenSource(_settings.HandshakePatience);
            if (await socket.ReceiveAsync(new byte[1], SocketFlags.Peek, late.Token).ConfigureAwait(false) == 0)
            {
                socket.Dispose(); // a load balancer, or an agent that may move here, has checked that the port is open
                return;
            }

            var secure = new SslStream(new NetworkStream(socket, ownsSocket: true));
            (var shown, refusal) = await tls.AcceptAsync(secure, _now(), late.Token).ConfigureAwait(false);
            stream = new LinkStream(socket, secure);
            using (shown)
            {
                peer = shown is null ? null : PeerIdentity.OfCertificate(shown, from);
            }

            refusal ??= guard.Refuse(peer!);
            if (refusal is null)
            {
                said = await HelloAsync(secure, late.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            // Whatever a stranger's bytes do to the handshake, it ends here, is logged and counted.
            var why = e is OperationCanceledException
                ? $"no {(peer is null ? "TLS handshake" : "hello")} within {_settings.HandshakePatience.TotalSeconds:0.#} s"
                : e.GetBaseException().Message;
            _refused($"connection from {peer?.Name ?? ""}{(peer is null ? from : $" ({peer.Who})")} refused: {why}");
            if (stream is not null && e is InvalidDataException)
            {
                await stream.GoodbyeAsync(GoodbyeCode.Refused, why).ConfigureAwait(false);
            }
            else
            {
                socket.Dispose();
            }

            return;
        }
        finally
        {
            _gate.Leave(from);
        }

        if (said is var (hello, reader))
        {
            try
            {
                await welcome(stream, peer!, hello, reader).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or InvalidDataException or ObjectDisposedException)
            {
                // It calls itself by an address that is none, or is gone before it was greeted.
                _refused($"connection from {peer!.Name} ({peer.Who}) refused: {e.Message}");
                await stream.GoodbyeAsync(GoodbyeCode.Refused, e.Message).ConfigureAwait(false);
            }
        }
        else if (peer is null)
        {
            await _enrolment.ServeAsync(stream, guard.Desk, from).ConfigureAwait(false);
        }
        else
        {
            _refused($"connection from {peer.Name} ({peer.Who}) refused: {refusal}");
            await stream.GoodbyeAsync(GoodbyeCode.Refused, refusal!).ConfigureAwait(false);
        }
    }

    private async Task<(LinkHello Hello, FrameReader Reader)> HelloAsync(Stream stream, CancellationToken stop)
    {
        var reader = new FrameReader(stream, LinkHello.LargestFrame);
        var frame = await reader.NextAsync(stop).ConfigureAwait(false);
        var hello = frame.Kind switch
        {
            FrameKind.Hello => LinkHello.Read(frame.Body),
            FrameKind.HelloOfOldRelease => throw new InvalidDataException(
                "this seed is of a newer release: install the new version on this machine; samples are kept until then"),
            _ => throw new InvalidDataException($"it starts with a frame of kind {(int)frame.Kind}"),
        };
        reader.Largest = _settings.LargestFrame;
        return (hello, reader);
    }
}

/// <summary>Decides which peers may connect to a seed, and which messages they may send.</summary>
/// <param name="Refuse">Null: the peer may connect. Called at each handshake, and for all links when <see cref="PeerLinks.Recheck"/>
/// is called.</param>
/// <param name="Judge">Null: this peer may send this message to that actor. Called for every message of peers that are no seeds.</param>
/// <param name="Desk">Issues certificates to peers without one.</param>
public sealed record LinkAuthorizer(
    Func<PeerIdentity, string?> Refuse,
    Func<PeerIdentity, ActorPath?, object, AccessDenied?> Judge,
    IEnrollmentHandler Desk);
