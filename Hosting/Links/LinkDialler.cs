using System.Security.Authentication;

namespace ClusterMonitor.Hosting.Links;

/// <param name="refuse">Returns the reason to reject a peer, or null to accept it. Called before anything is sent to the peer.</param>
internal sealed class LinkDialler(LinkSettings settings, Func<DateTimeOffset> now, Func<PeerIdentity, string?>? refuse = null)
{
    /// <returns>The stream, the peer's identity, its own address, and the bytes that it has sent already.</returns>
    public async Task<(LinkStream Stream, PeerIdentity Peer, LinkAddress Address, FrameReader Reader)> DialAsync(
        LinkTls tls, LinkAddress own, HostPort seed, CancellationToken stop)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(stop);
        late.CancelAfter(settings.HandshakePatience);
        var stage = "TCP not connected";
        Socket? socket = null;
        try
        {
            socket = new Socket(SocketType.Stream, ProtocolType.Tcp); // of both families
            await socket.ConnectAsync(seed.Host, seed.Port, late.Token).ConfigureAwait(false);
            LinkSockets.Tune(socket);
            var address = (socket.RemoteEndPoint as IPEndPoint)?.Address; // unknown once the peer has closed the connection
            stage = "TCP connected, TLS not answered";
            var (secure, shown) = await tls.ConnectAsync(new NetworkStream(socket, ownsSocket: true), seed.Host, now(), late.Token)
                .ConfigureAwait(false);
            PeerIdentity peer;
            using (shown)
            {
                peer = PeerIdentity.OfCertificate(shown, address);
            }

            stage = "TLS connected, no hello";
            var stream = new LinkStream(socket, secure);
            if (refuse?.Invoke(peer) is { } why)
            {
                stream.Close();
                throw new LinkException($"{seed} is rejected: {why}");
            }

            await stream.WriteAsync(new LinkHello(own.ToString(), seed.ToString()).ToFrame(), late.Token).ConfigureAwait(false);
            var reader = new FrameReader(secure, LinkHello.LargestFrame);
            var hello = await HelloAsync(reader, late.Token).ConfigureAwait(false);
            reader.Largest = settings.LargestFrame;
            return (stream, peer, LinkAddress.Parse(hello.Own), reader);
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException or InvalidDataException
            or OperationCanceledException)
        {
            socket?.Dispose();
            throw new LinkException(
                e switch
                {
                    SocketException tcp => $"no answer from {seed}: {Words(tcp)}",
                    OperationCanceledException when stop.IsCancellationRequested => $"dialling {seed} was given up",
                    OperationCanceledException => $"no answer from {seed} in {settings.HandshakePatience.TotalSeconds:0.#} s: {stage}",
                    AuthenticationException =>
                        $"no answer from {seed}: TCP connected, TLS failed: {e.GetBaseException().Message}; does it speak TLS 1.3?",
                    EndOfStreamException => $"no answer from {seed}: TLS connected, and {e.Message}",
                    _ => $"no answer from {seed}: {e.Message}",
                },
                e);
        }
    }

    private static async Task<LinkHello> HelloAsync(FrameReader reader, CancellationToken stop)
    {
        var frame = await reader.NextAsync(stop).ConfigureAwait(false);
        return frame.Kind switch
        {
            FrameKind.Hello => LinkHello.Read(frame.Body),
            FrameKind.Goodbye => throw new InvalidDataException($"it refuses: {LinkFrame.Texts(frame.Body[1..], 1)[0]}"),

            // A seed of release 0.1.0 greets a peer without certificate, or sends its own kind of hello.
            _ => throw new InvalidDataException("it speaks the protocol of an older release: install the new version on the seed first"),
        };
    }

    private static string Words(SocketException e) => e.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "connection refused, nothing listens there",
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => "the host name is unknown",
        SocketError.HostUnreachable or SocketError.NetworkUnreachable => "no route to it",
        SocketError.TimedOut => "TCP timed out",
        _ => e.Message,
    };
}

/// <summary>Dialling failed; the message has the reason in one line.</summary>
public sealed class LinkException(string message, Exception? inner = null) : Exception(message, inner);
