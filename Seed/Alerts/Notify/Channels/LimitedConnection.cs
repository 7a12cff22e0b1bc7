using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Checks;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>Connects restricted receivers to their servers, at addresses that checks of this machine may reach.</summary>
internal static class LimitedConnection
{
    /// <summary>Connects to the first address that may be reached and answers.</summary>
    /// <exception cref="IOException">None may be reached.</exception>
    /// <exception cref="SocketException">None answers, or the host is unknown.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, EgressPolicy reach, CancellationToken token)
    {
        var addresses = await FindAsync(host, port, reach, token).ConfigureAwait(false);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(addresses, port, token).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The addresses of a host that may be reached; at least one.</summary>
    /// <exception cref="IOException">None may be reached.</exception>
    /// <exception cref="SocketException">The host is unknown.</exception>
    public static async Task<IPAddress[]> FindAsync(string host, int port, EgressPolicy reach, CancellationToken token)
    {
        var all = await Dns.GetHostAddressesAsync(host, token).ConfigureAwait(false);
        var allowed = all.Where(a => reach.Refusal(host, a, port) is null).ToArray();
        return allowed.Length > 0 ? allowed
            : throw new IOException(all.Length > 0 ? reach.Refusal(host, all[0], port) : $"{host} has no address");
    }
}
