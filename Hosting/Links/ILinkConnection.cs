namespace ClusterMonitor.Hosting.Links;

/// <summary>The connection that carries the TLS stream of a link.</summary>
internal interface ILinkConnection : IDisposable
{
    Stream Stream { get; }

    /// <summary>Gets the address of the peer, or null if it is unknown.</summary>
    IPAddress? RemoteAddress { get; }

    /// <summary>Gets the number of received bytes that are waiting to be read, or 0 if unknown.</summary>
    int UnreadBytes { get; }

    /// <summary>Gets the milliseconds since a deferred heartbeat arrived, or null if there is none or other data is also unread.</summary>
    long? DeferredHeartbeatAgeMs => null;

    /// <summary>Connects to a seed directly or through a tunnel, depending on the address.</summary>
    static async Task<ILinkConnection> OpenAsync(HostPort seed, CancellationToken cancellationToken) => seed.IsTunnel
        ? await TunnelDialer.ConnectAsync(seed, cancellationToken).ConfigureAwait(false)
        : await TcpConnection.ConnectAsync(seed.Host, seed.Port, cancellationToken).ConfigureAwait(false);

    /// <summary>Prepares an accepted connection. Returns false if the peer has closed it without sending anything.</summary>
    Task<bool> AcceptAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Leaves a single heartbeat unread until the next frame arrives, which halves the number of reads. Does nothing if the connection does
    /// not support this.
    /// </summary>
    void DeferHeartbeats()
    {
    }

    /// <summary>Stops sending, and discards incoming data until the peer closes its side.</summary>
    Task DrainAsync(CancellationToken cancellationToken);
}
