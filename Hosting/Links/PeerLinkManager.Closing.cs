namespace ClusterMonitor.Hosting.Links;

// Liveness probes and link shutdown.
public sealed partial class PeerLinkManager
{
    /// <summary>
    /// The idle time after which a seed is probed. Replying to every agent each second would use about 10% of a seed's CPU time.
    /// </summary>
    private const long ProbeAfterIdleMs = 2_000;

    /// <summary>Requests a heartbeat echo from a seed if nothing has been received recently.</summary>
    /// <returns>The time in milliseconds since the last frame was received, or null if there is no link to the seed.</returns>
    public long? ProbeIfIdle(Address seed)
    {
        var idleMs = GetIdleMs(seed);
        if (idleMs >= ProbeAfterIdleMs)
        {
            Find(seed)?.RequestEcho();
        }

        return idleMs;
    }

    /// <summary>Returns a lower bound of the milliseconds for which a seed has left this host's data unread.</summary>
    public long GetReadDelayMs(Address seed) => Find(seed)?.ReadDelayMs ?? 0;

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

    /// <summary>Closes all inbound links from tunnels and non-loopback addresses.</summary>
    public void DisconnectRemotePeers(string reason)
    {
        foreach (var link in _links.Values.Where(
            l => !l.IsOutbound && (l.Peer.IsTunneled || (l.Peer.Address is { } address && !IPAddress.IsLoopback(address)))))
        {
            _ = link.CloseAsync(GoodbyeCode.Rejected, reason);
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
