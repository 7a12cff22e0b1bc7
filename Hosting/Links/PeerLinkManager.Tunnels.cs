using System.Net.WebSockets;

namespace ClusterMonitor.Hosting.Links;

public sealed partial class PeerLinkManager
{
    /// <summary>Gets a value indicating whether the seed is limited to its own host, in which case it accepts no tunnels either.</summary>
    public bool IsLocalOnly => !AllowsTunnels && _listener?.Current is { IsLocalOnly: true };

    /// <summary>Gets or sets a value indicating whether tunnels are accepted even if the seed listens only on loopback.</summary>
    public bool AllowsTunnels { get; set; }

    /// <summary>Gets the local address of the listener, or null if the system is not listening.</summary>
    public string? ListenHost => _listener?.Current?.Host;

    /// <summary>Logs a rejected request, with the rate limit for rejected connections.</summary>
    public void LogRejection(string text) => RejectionLog.Add(text);

    /// <summary>Handles a WebSocket like a connection to the seed's port, with the same limits, until it is closed.</summary>
    /// <param name="transport">The socket that carries the WebSocket, or null if it is not known.</param>
    public async Task AcceptTunnelAsync(WebSocket socket, IPAddress remoteAddress, Socket? transport = null)
    {
        using var connection = new TunnelConnection(socket, remoteAddress, transport);
        if (!IsLocalOnly && _listener?.Current is { } listener && _authorizer is { } authorizer)
        {
            await listener.HandleConnectionAsync(connection, _tls, authorizer, HandleInboundAsync).ConfigureAwait(false);
            await connection.Closed.ConfigureAwait(false);
        }
    }
}
