namespace ClusterMonitor.Hosting.Links;

// Whether peers live, and how the links end with their program.
public sealed partial class PeerLinks
{
    /// <summary>An answer to each agent each second would take a tenth of a seed's processor time.</summary>
    private const long AskAfterMs = 2_000;

    /// <summary>Asks a seed for a sign of life, if the last one is some seconds old.</summary>
    /// <returns>Milliseconds since the last one; null: there is no link to it.</returns>
    public long? Ask(Address seed)
    {
        var silent = SilentMs(seed);
        if (silent >= AskAfterMs)
        {
            Find(seed)?.Ask();
        }

        return silent;
    }

    /// <summary>A seed that is about to end, while others go on: keeps only its links to these.</summary>
    public Task SendAwayAsync()
    {
        _listener?.Dispose();
        return Task.WhenAll(_links.Values
            .Where(link => link.Peer.Role != PeerRoles.Seed)
            .Select(link => link.CloseAsync(GoodbyeCode.StartsAnew, "this seed ends, others go on")));
    }

    /// <summary>The actor system of this address ends. If these links are its own, it says goodbye to all.</summary>
    internal async Task CloseAsync(LinkAddress system)
    {
        if (system != Own)
        {
            _systems.TryRemove(system, out _);
            return;
        }

        lock (_gate)
        {
            _closed = true;
            _nextBeat?.Cancel();
        }

        _listener?.Dispose();
        _reserved?.Dispose();
        await Task.WhenAll(
            _links.Values.Select(link => Leaves
                ? link.CloseAsync(GoodbyeCode.Leaves, "it said goodbye")
                : link.CloseAsync(GoodbyeCode.StartsAnew, "it restarts"))).ConfigureAwait(false);
    }
}
