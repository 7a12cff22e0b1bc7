namespace ClusterMonitor.Hosting.Links;

/// <summary>Binds the local port of a program's actor system.</summary>
internal static class PortBinder
{
    /// <summary>Binds a seed's port and starts listening.</summary>
    /// <exception cref="UserError">The port is not available.</exception>
    public static Socket Listen(HostPort endpoint)
    {
        Socket? socket = null;
        try
        {
            var address = IPAddress.TryParse(endpoint.Host, out var literal) ? literal : Dns.GetHostAddresses(endpoint.Host)[0];
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            socket.Bind(new IPEndPoint(address, endpoint.Port));
            socket.Listen(1024);
            return socket;
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            throw new UserError(
                e.SocketErrorCode switch
                {
                    SocketError.AddressAlreadyInUse =>
                        $"port {endpoint.Port} of {endpoint.Host} is in use: give --port another, or stop what listens there",
                    SocketError.AccessDenied => $"port {endpoint.Port} may not be used without privileges: give --port one above 1023",
                    SocketError.AddressNotAvailable =>
                        $"{endpoint.Host} is no address of this machine: give --host one that is, or 0.0.0.0 for all",
                    _ => $"can't listen on {endpoint}: {e.Message}; give --host an address of this machine",
                },
                e);
        }
    }

    /// <summary>Reserves a port without listening, for programs that only make outbound connections.</summary>
    /// <exception cref="UserError">The address is no longer assigned to this host, or no port is available.</exception>
    public static Socket Reserve(IPEndPoint endpoint)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(endpoint);
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new UserError($"can't use this machine's address {endpoint.Address}: {e.Message}; check its network", e);
        }
    }
}
