namespace ClusterMonitor.Hosting.Links;

// Link shutdown.
public sealed partial class PeerLinkManager
{
    /// <summary>
    /// Stops listening and closes all links except those to other seeds. Called when this seed shuts down while other seeds keep running.
    /// </summary>
    public Task DisconnectNonSeedPeersAsync()
    {
        _listener?.Dispose();
        return Task.WhenAll(_links.Values
            .Where(link => link.Peer.Role != PeerRoles.Seed)
            .Select(link => link.CloseAsync(GoodbyeCode.Restarting, "seed is shutting down; other seeds are available")));
    }

    /// <summary>Closes the inbound links from non-loopback addresses, and the tunnels unless <see cref="AllowsTunnels"/> is set.</summary>
    public void DisconnectRemotePeers(string reason)
    {
        foreach (var link in _links.Values.Where(l => !l.IsOutbound))
        {
            if (link.Peer.IsTunneled ? !AllowsTunnels : link.Peer.Address is { } address && !IPAddress.IsLoopback(address))
            {
                _ = link.CloseAsync(GoodbyeCode.Rejected, reason);
            }
        }
    }

    /// <summary>Unregisters an actor system. If that system owns the links, all links are closed gracefully.</summary>
    internal async Task CloseAsync(LinkAddress system)
    {
        if (system != LocalAddress)
        {
            _channelHandlersBySystem.TryRemove(system, out _);
            return;
        }

        lock (_lock)
        {
            _closed = true;
            _nextHeartbeat?.Cancel();
        }

        _listener?.Dispose();
        _reservedSocket?.Dispose();
        await Task.WhenAll(
            _links.Values.Select(link => IsLeaving
                ? link.CloseAsync(GoodbyeCode.Leaving, "peer shut down")
                : link.CloseAsync(GoodbyeCode.Restarting, "peer is restarting"))).ConfigureAwait(false);
    }
}
