using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.NodeAgent;

/// <summary>Dials a seed until it answers. Samples are taken meanwhile.</summary>
/// <param name="seed">Returns its current addresses: it may have moved.</param>
internal sealed class SeedSearch(Func<IReadOnlyList<HostPort>> seed, AgentState state, AgentEnvironment around)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>An address that led to no link is not moved to again for this long.</summary>
    private static readonly TimeSpan Distrust = TimeSpan.FromMinutes(10);

    private HostPort? _last;
    private HostPort? _wanted;
    private (HostPort Address, long At)? _misled;
    private HostPort? _avoided;

    /// <summary>The addresses are those of several seeds with one database.</summary>
    public bool HasOthers { get; set; }

    /// <summary>The seed that was found last does not answer: others come first from now on.</summary>
    public void Avoid() => _avoided = _last;

    /// <summary>Prefers this address of the seed, if its port can be reached from here: a firewall may allow only some.</summary>
    /// <param name="leave">Ends the link that there is.</param>
    public async Task MoveAsync(HostPort address, Action leave)
    {
        if (address == _last || !seed().Contains(address)
            || (_misled is { } misled && misled.Address == address && around.Time.GetElapsedTime(misled.At) < Distrust))
        {
            return;
        }

        using var patience = new CancellationTokenSource(2 * Pause, around.Time);
        using var probe = new TcpClient();
        try
        {
            await probe.ConnectAsync(address.Host, address.Port, patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            _misled = (address, around.Time.GetTimestamp());
            around.Say($"stays with {_last}: {address} keeps this node, but can't be reached");
            return;
        }

        _wanted = address;
        leave();
    }

    /// <summary>The address of this machine by which the seed is reached.</summary>
    public Task<string> FindWayAsync(CancellationToken stop) =>
        TryAsync(() => Task.FromResult((LocalAddress.Toward(seed(), out var problem), problem)), stop);

    /// <summary>Links this actor system to the seed, at whichever of its addresses answers.</summary>
    public Task<Address> ConnectAsync(ActorSystem system, CancellationToken stop) => TryAsync(
        async () =>
        {
            var problem = "no seed is known";
            var wanted = _wanted;
            _wanted = null;
            foreach (var address in seed().OrderBy(a => a != wanted).ThenBy(a => a == _avoided).ThenBy(Spread))
            {
                try
                {
                    var found = await PeerLinks.Of(system).ConnectAsync(address, stop).ConfigureAwait(false);
                    _last = address;
                    return (found, "");
                }
                catch (LinkException e)
                {
                    problem = e.Message;
                    _misled = address == wanted ? (address, around.Time.GetTimestamp()) : _misled;
                }
            }

            return ((Address?)null, problem);
        },
        stop);

    /// <summary>The agents of a seed that has ended don't all go to the same other one.</summary>
    private int Spread(HostPort address) =>
        !HasOthers ? 0 : address == _last ? int.MinValue : HashCode.Combine(state.Profile.NodeId, address);

    private async Task<T> TryAsync<T>(Func<Task<(T? Found, string Problem)>> look, CancellationToken stop)
        where T : class
    {
        for (var said = ""; ;)
        {
            var looking = look();
            await state.SampleDuring(looking, around.Time).ConfigureAwait(false);
            var (found, problem) = await looking.ConfigureAwait(false);
            if (found is not null)
            {
                return found;
            }

            if (problem != said)
            {
                around.Say($"{problem}; still trying");
                said = problem;
            }

            await state.SampleDuring(Task.Delay(Pause, around.Time, stop), around.Time).ConfigureAwait(false);
        }
    }
}
