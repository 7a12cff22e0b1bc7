using System.Collections.Concurrent;

namespace ClusterMonitor.Hosting.Links;

// Two seeds that dial each other at the same moment must open their channels on one link. Of two associations Akka reads only the inbound
// one. If that one ends alone, with a link that was replaced, the peer goes on writing to the other one and is never heard.
public sealed partial class PeerLinks
{
    /// <summary>A dial that takes longer may never get through: the peer's is accepted then.</summary>
    private static readonly TimeSpan s_ownDialFirst = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<LinkAddress, Task> _answering = new();

    /// <summary>Answers a hello, and makes the link that takes the place of the one before.</summary>
    private async Task<(Link Made, Link? Before)> AnswerAsync(LinkStream stream, PeerIdentity peer, LinkAddress caller)
    {
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _answering[caller] = answered.Task;
        try
        {
            await stream.WriteAsync(new LinkHello(Own.ToString(), caller.ToString()).ToFrame()).ConfigureAwait(false);
            var before = Find(caller);
            return (_links[caller] = new Link(this, stream, peer, caller.ToAddress(), dialled: false), before);
        }
        finally
        {
            _answering.TryRemove(KeyValuePair.Create(caller, answered.Task));
            answered.SetResult();
        }
    }

    /// <summary>The link that the other seed has dialled. Its refusal of our dial may arrive before that link is in the list.</summary>
    private async Task<Link?> AcceptedAsync(HostPort seed)
    {
        if (Dialled(seed) is not { } address)
        {
            return null;
        }

        await _answering.GetValueOrDefault(address, Task.CompletedTask).ConfigureAwait(false);
        return Find(address);
    }

    /// <summary>Whether this seed has just dialled the one that calls. Only one of two waits for its own dial.</summary>
    private async Task<bool> IsCrossedAsync(LinkAddress caller)
    {
        if (string.CompareOrdinal(Own.ToString(), caller.ToString()) > 0
            && _dialled.TryGetValue(caller, out var seed)
            && _dialling.TryGetValue(seed, out var dialling))
        {
            // The caller of that dial gets its error.
            await ((Task)dialling.Value).WaitAsync(s_ownDialFirst).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Find(caller) is { IsDialled: true } link && NowMs - link.MadeMs < AliveMs;
    }
}
