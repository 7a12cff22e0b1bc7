using System.Collections.Concurrent;

namespace ClusterMonitor.Hosting.Links;

// Two seeds that dial each other simultaneously must agree on one link. Given two associations, Akka reads only the inbound one. If that
// association closes with a replaced link, messages that the peer writes to the other one are lost.
public sealed partial class PeerLinks
{
    /// <summary>
    /// The maximum time to wait for the outbound dial. After that, the dial may never succeed, so the inbound connection is accepted.
    /// </summary>
    private static readonly TimeSpan s_outboundDialWait = TimeSpan.FromSeconds(2);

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
            return (_links[remoteAddress] = new Link(this, stream, peer, remoteAddress.ToAddress(), isOutbound: false), previous);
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
    /// Determines whether this seed has just dialed the connecting seed. Only the seed with the greater address waits for its own dial.
    /// </summary>
    private async Task<bool> IsSimultaneousDialAsync(LinkAddress remoteAddress)
    {
        if (string.CompareOrdinal(LocalAddress.ToString(), remoteAddress.ToString()) > 0
            && _dialTargets.TryGetValue(remoteAddress, out var seed)
            && _pendingDials.TryGetValue(seed, out var pendingDial))
        {
            // Errors are observed by the caller that started the dial.
            await ((Task)pendingDial.Value).WaitAsync(s_outboundDialWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Find(remoteAddress) is { IsOutbound: true } link && NowMs - link.CreatedMs < LivenessTimeoutMs;
    }
}
