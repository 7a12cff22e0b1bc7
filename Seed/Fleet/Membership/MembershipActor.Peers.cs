namespace ClusterMonitor.Seed.Fleet.Membership;

// Synchronizes membership with peer seeds. Not used in single-seed deployments.
internal sealed partial class MembershipActor
{
    private readonly HashSet<string> _peers = new(StringComparer.Ordinal);

    private void RegisterPeerHandlers()
    {
        Receive<PeerConnected>(peer =>
        {
            _peers.Add(peer.Name);
            _dependencies.Peers?.Tell(new SendToPeers(_tracker.GetLocalObservations(includeAll: true, Now), peer.Name), Self);
            _dependencies.Peers?.Tell(new SendToPeers(State.GetOperatorCommands(), peer.Name), Self);
        });
        Receive<PeerDisconnected>(peer =>
        {
            _peers.Remove(peer.Name);
            ApplyEffects(_tracker.HandlePeerDisconnected(peer.Name, Now));
        });
        Receive<PeerMessage>(message =>
        {
            switch (message.Message)
            {
                case NodeObservationsUpdate observations:
                    ApplyEffects(_tracker.ApplyPeerObservations(message.Name, observations, Now), announceNodes: true);
                    break;
                case OperatorCommandsUpdate operatorChanges:
                    ApplyEffects(_tracker.ApplyPeerCommands(operatorChanges, Now, out var removedNodeIds));
                    _retirement.ApplyPeerCommands(operatorChanges);
                    foreach (var id in removedNodeIds)
                    {
                        OnNodeRemoved(id);
                    }

                    break;
            }
        });
    }

    private void PublishToPeers()
    {
        if (_peers.Count > 0 && _tracker.GetLocalObservations(includeAll: false, Now) is { Nodes.Count: > 0 } observations)
        {
            _dependencies.Peers?.Tell(new SendToPeers(observations), Self);
        }
    }

    /// <summary>Replicates operator changes to all connected seeds. Disconnected seeds receive the changes when they reconnect.</summary>
    private void PublishToPeers(MembershipEffects effects)
    {
        if (_peers.Count > 0)
        {
            var message = new OperatorCommandsUpdate();
            message.Maintenance.Add(effects.Events.OfType<MaintenanceSet>());
            message.Forgotten.Add(effects.Events.OfType<NodeForgotten>().Where(removal => !removal.Retired));
            message.Retired.Add(effects.Events.OfType<NodeForgotten>().Where(removal => removal.Retired));
            _dependencies.Peers?.Tell(new SendToPeers(message), Self);
        }
    }
}
