namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Opens a TCP connection to an endpoint that the egress policy allows. The caller owns the returned socket.</summary>
internal delegate Task<Socket> TcpConnector(IPEndPoint endpoint, CancellationToken cancellationToken);
