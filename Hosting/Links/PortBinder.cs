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
                        $"port {endpoint.Port} on {endpoint.Host} is already in use; specify a different --port or stop the other process",
                    SocketError.AccessDenied when OperatingSystem.IsWindows() =>
                        $"port {endpoint.Port} is reserved by Windows or used by another program; specify a different --port",
                    SocketError.AccessDenied => $"cannot listen on port {endpoint.Port}: permission denied; specify a --port above 1023",
                    SocketError.AddressNotAvailable =>
                        $"{endpoint.Host} is not a local address; set --host to a local address, or to 0.0.0.0 for all interfaces",
                    _ => $"cannot listen on {endpoint}: {e.Message}; set --host to a local address",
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
            throw new UserError($"cannot bind to local address {endpoint.Address}: {e.Message}; check the network configuration", e);
        }
    }
}
