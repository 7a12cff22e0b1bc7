using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts.Unwritten;

/// <summary>
/// Exchanges unwritten alert states between the seeds that share a database. It runs on each of them, because any seed can be the next
/// leader, and a former leader can return with a state in its data directory.
/// </summary>
internal sealed class UnwrittenAlertRelay : ReceiveActor
{
    private readonly UnwrittenAlertStore _store;
    private readonly Dictionary<string, ICanTell> _links = new(StringComparer.Ordinal);

    public UnwrittenAlertRelay(UnwrittenAlertStore store)
    {
        _store = store;
        Receive<PeerConnected>(peer =>
        {
            _links[peer.Name] = peer.Link;
            if (store.Own is { } own)
            {
                peer.Link.Tell(new AlertsUpdate { Unwritten = own }, Self);
            }
        });
        Receive<PeerDisconnected>(peer => _links.Remove(peer.Name));
        Receive<AlertsUpdate>(change =>
        {
            foreach (var link in _links.Values)
            {
                link.Tell(change, Self);
            }
        });
        Receive<PeerMessage>(peer =>
        {
            switch (peer.Message)
            {
                case AlertsUpdate { Unwritten: { } copy }:
                    store.SetCopy(peer.Name, copy);
                    break;
                case AlertsUpdate { WrittenId: not 0 and var id }:
                    store.Remove(id);
                    break;
            }
        });
    }

    protected override void PreStart() => _store.Subscriber = Self;
}
