using System.Net.Security;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>A TCP endpoint, a Unix socket or a URL.</summary>
/// <param name="Host">The host name or IP address, or an empty string for a Unix socket.</param>
internal sealed record ApplicationAddress(string Host, int Port)
{
    public string? SocketPath { get; private init; }

    public Uri? Url { get; private init; }

    /// <summary>Gets the port on which the process listens, which differs from <see cref="Port"/> for a published container port.</summary>
    public int ListenPort { get; init; } = Port;

    /// <summary>Gets whether <see cref="Host"/> is the IP address of a container, which can change when the container restarts.</summary>
    public bool IsContainerAddress { get; init; }

    /// <summary>Gets the host port that forwards to this container address, or null if the port is not published.</summary>
    public ApplicationAddress? Published { get; init; }

    public static ApplicationAddress FromSocketPath(string path) => new("", 0) { SocketPath = path };

    public static ApplicationAddress FromUrl(Uri url) => new(url.IdnHost, url.Port) { Url = url };

    /// <summary>Returns the configured URL, or an HTTP URL with the given path for a TCP endpoint.</summary>
    public Uri GetUrl(string path) => Url ?? new Uri($"http://{this}{path}");

    /// <summary>Opens a connection, and performs a TLS handshake if <paramref name="tls"/> is not null.</summary>
    public Task<Stream> ConnectAsync(SslClientAuthenticationOptions? tls, CancellationToken cancellationToken) =>
        ConnectAsync(tls, egress: null, cancellationToken);

    /// <summary>Opens a connection to an address that <paramref name="egress"/> allows, or to any address if it is null.</summary>
    public async Task<Stream> ConnectAsync(SslClientAuthenticationOptions? tls, EgressPolicy? egress, CancellationToken cancellationToken)
    {
        var socket = SocketPath is null
            ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        SslStream? encrypted = null;
        try
        {
            if (egress is not null)
            {
                var addresses = await ResolveAllowedAsync(egress, cancellationToken).ConfigureAwait(false);
                await socket.ConnectAsync(addresses, Port, cancellationToken).ConfigureAwait(false);
            }
            else if (SocketPath is null)
            {
                await socket.ConnectAsync(Host, Port, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketPath), cancellationToken).ConfigureAwait(false);
            }

            var stream = new NetworkStream(socket, ownsSocket: true);
            if (tls is null)
            {
                return stream;
            }

            encrypted = new SslStream(stream);
            await encrypted.AuthenticateAsClientAsync(tls, cancellationToken).ConfigureAwait(false);
            return encrypted;
        }
        catch
        {
            encrypted?.Dispose();
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Opens a connection without sending data, and waits for the server to close it. Connecting is not sufficient, because the kernel
    /// also completes the handshake for a hung process.
    /// </summary>
    public async Task ProbeAsync(CancellationToken cancellationToken)
    {
        using var stream = (NetworkStream)await ConnectAsync(tls: null, cancellationToken).ConfigureAwait(false);
        stream.Socket.Shutdown(SocketShutdown.Send);
        try
        {
            await stream.Socket.ReceiveAsync(new byte[1], cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            // A server that sets a linger time of zero closes connections with a reset.
        }
    }

    /// <summary>Formats the address for display. The query of a URL is omitted because it can contain a secret.</summary>
    public override string ToString() => SocketPath ?? Url?.GetLeftPart(UriPartial.Path) ?? new HostPort(Host, Port).ToString();

    /// <summary>The caller must connect to the returned addresses, because a second lookup could return different ones.</summary>
    private async Task<IPAddress[]> ResolveAllowedAsync(EgressPolicy egress, CancellationToken cancellationToken)
    {
        var addresses = IPAddress.TryParse(Host, out var literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(Host, cancellationToken).ConfigureAwait(false);
        if (addresses.Length == 0)
        {
            throw new SocketException((int)SocketError.HostNotFound);
        }

        var allowed = Array.FindAll(addresses, address => egress.GetDenialReason(Host, address, Port) is null);
        if (allowed.Length == 0)
        {
            var hint = EgressPolicy.IsBlocked(addresses[0]) ? "" : "; add it to that list in agent.conf and restart the agent";
            throw new ApplicationStatusException(ApplicationStatus.Unreachable(egress.GetDenialReason(Host, addresses[0], Port) + hint));
        }

        return allowed;
    }
}
