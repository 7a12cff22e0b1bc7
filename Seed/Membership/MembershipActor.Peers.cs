namespace ClusterMonitor.Seed.Membership;

// Exchange with other seeds. A single seed does nothing of this.
internal sealed partial class MembershipActor
{
    private readonly HashSet<string> _peers = new(StringComparer.Ordinal);

    private void Peering()
    {
        Receive<PeerAppeared>(peer =>
        {
            _peers.Add(peer.Name);
            _needs.Peers.Tell(new ToPeers(_watch.Seen(all: true, Now), peer.Name), Self);
            _needs.Peers.Tell(new ToPeers(_watch.AllSaid(), peer.Name), Self);
        });
        Receive<PeerLost>(peer =>
        {
            _peers.Remove(peer.Name);
            Do(_watch.Lost(peer.Name, Now));
        });
        Receive<PeerMessage>(said =>
        {
            switch (said.Message)
            {
                case NodesSeen seen:
                    Do(_watch.Elsewhere(said.Name, seen, Now), known: true);
                    break;
                case OperatorsSaid words:
                    Do(_watch.Said(words, Now, out var forgotten));
                    foreach (var id in forgotten)
                    {
                        Forgotten(id);
                    }

                    break;
            }
        });
    }

    private void TellPeers()
    {
        if (_peers.Count > 0 && _watch.Seen(all: false, Now) is { Nodes.Count: > 0 } seen)
        {
            _needs.Peers.Tell(new ToPeers(seen), Self);
        }
    }

    /// <summary>An operator's word holds on all seeds; those that are away hear it when they are back.</summary>
    private void TellPeers(MembershipEffects effects)
    {
        if (_peers.Count > 0)
        {
            var said = new OperatorsSaid();
            said.Maintenance.Add(effects.Events.OfType<MaintenanceSet>());
            said.Forgotten.Add(effects.Events.OfType<NodeForgotten>());
            _needs.Peers.Tell(new ToPeers(said), Self);
        }
    }
}
