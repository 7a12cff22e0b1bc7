namespace ClusterMonitor.NodeAgent.Host;

internal static class LocalAddress
{
    /// <summary>
    /// Returns the local address that routes to a seed, or null with the reason in <paramref name="error"/> if no seed is resolvable and
    /// routable. Connecting a UDP socket queries the routing table without sending packets.
    /// </summary>
    public static string? Resolve(IEnumerable<HostPort> seeds, out string error)
    {
        error = "";
        foreach (var seed in seeds)
        {
            try
            {
                foreach (var address in Dns.GetHostAddresses(seed.Host))
                {
                    using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
                    socket.Connect(address, seed.Port);
                    if (socket.LocalEndPoint is IPEndPoint local)
                    {
                        return local.Address.ToString();
                    }
                }
            }
            catch (SocketException e)
            {
                error = $"no route to seed {seed}: {e.Message}";
            }
        }

        return null;
    }
}
