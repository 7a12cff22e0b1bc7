namespace ClusterMonitor.Hosting.Links;

/// <summary>Binds the port of a program's own address.</summary>
internal static class PortBinder
{
    /// <summary>A seed's port.</summary>
    /// <exception cref="UserError">It is not available; the message has the remedy.</exception>
    public static Socket Listen(HostPort listen)
    {
        Socket? socket = null;
        try
        {
            var address = IPAddress.TryParse(listen.Host, out var literal) ? literal : Dns.GetHostAddresses(listen.Host)[0];
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            socket.Bind(new IPEndPoint(address, listen.Port));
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
                        $"port {listen.Port} of {listen.Host} is in use: give --port another, or stop what listens there",
                    SocketError.AccessDenied => $"port {listen.Port} may not be used without privileges: give --port one above 1023",
                    SocketError.AddressNotAvailable =>
                        $"{listen.Host} is no address of this machine: give --host one that is, or 0.0.0.0 for all",
                    _ => $"can't listen on {listen}: {e.Message}; give --host an address of this machine",
                },
                e);
        }
    }

    /// <summary>The port of a program that only dials.</summary>
    /// <exception cref="UserError">The machine has lost that address, or has no free port.</exception>
    public static Socket Reserve(IPEndPoint own)
    {
        var socket = new Socket(own.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(own);
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new UserError($"can't use this machine's address {own.Address}: {e.Message}; check its network", e);
        }
    }
}
