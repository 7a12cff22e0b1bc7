namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Buffers requests until the singleton's actors have loaded their journals. Otherwise, the actors would report an empty fleet.
/// </summary>
/// <param name="persistenceIds">The persistence IDs to wait for.</param>
internal sealed class StartupGate(IActorRef target, IEnumerable<string> persistenceIds)
{
    private readonly HashSet<string> _pendingJournals = [.. persistenceIds];
    private List<(object Request, IActorRef Sender)>? _bufferedRequests = [];

    public bool IsLoading => _pendingJournals.Count > 0;

    /// <summary>
    /// Forwards a request. While journals are loading, the request is buffered, or rejected if <see cref="StopBuffering"/> has been called.
    /// </summary>
    public void Handle(object request, IActorRef sender)
    {
        // DashboardHello does not depend on a journal, and RefusedPeer does not expect a response.
        if (!IsLoading || request is not IMessage or DashboardHello or RefusedPeer)
        {
            target.Tell(request, sender);
        }
        else if (_bufferedRequests is not null)
        {
            _bufferedRequests.Add((request, sender));
        }
        else
        {
            sender.Tell(new QueryRefused
            {
                Reason = QueryRefusal.Unavailable,
                Text = "the seed has not yet loaded its state from the database and is not evaluating alerts; see the seed log",
            });
        }
    }

    public void MarkLoaded(string persistenceId)
    {
        if (_pendingJournals.Remove(persistenceId) && !IsLoading)
        {
            StopBuffering();
        }
    }

    public void StopBuffering()
    {
        var buffered = _bufferedRequests;
        _bufferedRequests = null;
        foreach (var (request, sender) in buffered ?? [])
        {
            Handle(request, sender);
        }
    }
}
