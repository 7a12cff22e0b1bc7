using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.NodeAgent.Host;

internal static class AgentAddressResolver
{
    /// <summary>
    /// Returns the local address used to reach a seed. If no seed can be resolved and routed to, returns null and sets
    /// <paramref name="error"/> to the reason. The address is found by connecting a UDP socket, which queries the routing table without
    /// sending packets.
    /// </summary>
    public static string? Resolve(IEnumerable<HostPort> seeds, out string error)
    {
        error = "";
        foreach (var seed in seeds)
        {
            var hop = TunnelDialer.GetFirstHop(seed);
            try
            {
                foreach (var address in Dns.GetHostAddresses(hop.Host))
                {
                    using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
                    socket.Connect(address, hop.Port);
                    if (socket.LocalEndPoint is IPEndPoint local)
                    {
                        return local.Address.ToString();
                    }
                }
            }
            catch (SocketException e)
            {
                error = $"no route to {(hop == seed ? "seed" : "proxy")} {hop}: {e.Message}";
            }
        }

        return null;
    }
}
