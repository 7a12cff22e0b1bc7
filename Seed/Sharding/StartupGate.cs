namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// Keeps requests from the singleton's actors until their journals are loaded: before that they would answer with an empty fleet.
/// </summary>
/// <param name="journals">The persistence ids to wait for.</param>
internal sealed class StartupGate(IActorRef target, IEnumerable<string> journals)
{
    private readonly HashSet<string> _loading = [.. journals];
    private List<(object Request, IActorRef Sender)>? _held = [];

    public bool IsLoading => _loading.Count > 0;

    /// <summary>Forwards a request, holds it during a normal start, or refuses it after <see cref="StopHolding"/>.</summary>
    public void Handle(object request, IActorRef sender)
    {
        // A hello needs no journal, and RefusedPeer expects no answer.
        if (!IsLoading || request is not IMessage or DashboardHello or RefusedPeer)
        {
            target.Tell(request, sender);
        }
        else if (_held is not null)
        {
            _held.Add((request, sender));
        }
        else
        {
            sender.Tell(new QueryRefused
            {
                Reason = QueryRefusal.Unavailable,
                Text = "the monitor has not loaded its state from the database and is not evaluating alerts; see the seed's log",
            });
        }
    }

    public void Loaded(string journal)
    {
        if (_loading.Remove(journal) && !IsLoading)
        {
            StopHolding();
        }
    }

    public void StopHolding()
    {
        var held = _held;
        _held = null;
        held?.ForEach(h => Handle(h.Request, h.Sender));
    }
}
