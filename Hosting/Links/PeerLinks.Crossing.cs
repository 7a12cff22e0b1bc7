namespace ClusterMonitor.Hosting.Links;

// Two seeds that dial each other at the same moment must open their channels on one link. Of two associations Akka reads only the inbound
// one. If that one ends alone, with a link that was replaced, the peer goes on writing to the other one and is never heard.
public sealed partial class PeerLinks
{
    /// <summary>A dial that takes longer may never get through: the peer's is accepted then.</summary>
    private static readonly TimeSpan s_ownDialFirst = TimeSpan.FromSeconds(2);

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
