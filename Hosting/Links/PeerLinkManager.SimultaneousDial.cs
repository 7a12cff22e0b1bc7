using System.Collections.Concurrent;

namespace ClusterMonitor.Hosting.Links;

// Two seeds that dial each other simultaneously must agree on one link. If there are two associations, Akka reads only from the inbound
// one. If that association is closed because its link was replaced, any messages that the peer sends on the other association are lost.
public sealed partial class PeerLinkManager
{
    /// <summary>
    /// The maximum time to wait for the outbound dial. The dial may never succeed, so the inbound connection is accepted when this timeout
    /// expires.
    /// </summary>
    private static readonly TimeSpan OutboundDialTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<LinkAddress, Task> _pendingAccepts = new();

    /// <summary>Responds to a hello and registers a new link in place of any existing one.</summary>
    private async Task<(Link Link, Link? Previous)> AcceptLinkAsync(LinkStream stream, PeerIdentity peer, LinkAddress remoteAddress)
    {
        var completion = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _pendingAccepts[remoteAddress] = completion.Task;
        try
        {
            await stream.WriteAsync(new LinkHello(LocalAddress.ToString(), remoteAddress.ToString()).ToFrame()).ConfigureAwait(false);
            var previous = Find(remoteAddress);
            var link = new Link(this, stream, peer, remoteAddress.ToAddress(), isOutbound: false)
            {
                Throttle = peer.Role == PeerRoles.Agent ? new LinkThrottle(Backlog) : null,
            };
            return (_links[remoteAddress] = link, previous);
        }
        finally
        {
            _pendingAccepts.TryRemove(KeyValuePair.Create(remoteAddress, completion.Task));
            completion.SetResult();
        }
    }

    /// <summary>
    /// Returns the inbound link from a seed. The seed's rejection of the outbound dial can arrive before that link is registered.
    /// </summary>
    private async Task<Link?> FindAcceptedLinkAsync(HostPort seed)
    {
        if (FindDialedAddress(seed) is not { } address)
        {
            return null;
        }

        await _pendingAccepts.GetValueOrDefault(address, Task.CompletedTask).ConfigureAwait(false);
        return Find(address);
    }

    /// <summary>
    /// Determines whether this seed and the connecting seed dialed each other at the same time. To break the tie, only the seed with the
    /// higher address waits for its outbound dial to complete.
    /// </summary>
    private async Task<bool> IsSimultaneousDialAsync(LinkAddress remoteAddress)
    {
        if (string.CompareOrdinal(LocalAddress.ToString(), remoteAddress.ToString()) > 0
            && _dialTargets.TryGetValue(remoteAddress, out var seed)
            && _pendingDials.TryGetValue(seed, out var pendingDial))
        {
            // Errors are observed by the caller that started the dial.
            await ((Task)pendingDial.Value).WaitAsync(OutboundDialTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Find(remoteAddress) is { IsOutbound: true } link && NowMs - link.CreatedMs < LivenessTimeoutMs;
    }
}
