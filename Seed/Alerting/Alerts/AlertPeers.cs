using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Tracks which seed is the leader. The leader replicates its events, and followers forward operator requests to it.</summary>
internal sealed class AlertPeers(IActorContext context, bool requiresElection)
{
    private static readonly TimeSpan ForwardTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, ICanTell> _links = new(StringComparer.Ordinal);

    /// <summary>The result of the last election, or null if this seed has always been alone.</summary>
    public LeaderElected? Leader { get; set; } = requiresElection ? new LeaderElected("", null) : null;

    /// <summary>Whether another seed is the leader or the election is still undecided.</summary>
    public bool IsFollower => Leader is { Address: not null } or { Name.Length: 0 };

    /// <summary>Whether seeds with their own databases elect a leader, and no other seed is connected.</summary>
    public bool IsDisconnected => Leader is not null && _links.Count == 0;

    public void Add(PeerConnected peer) => _links[peer.Name] = peer.Link;

    public void Remove(PeerDisconnected peer) => _links.Remove(peer.Name);

    public void Replicate(IReadOnlyList<IMessage> events)
    {
        // The first conversion loads the protobuf descriptors, which would delay the first notification of an overloaded seed by seconds.
        if (_links.Count > 0)
        {
            Send(AlertReplicationMapper.ToMessage(events), seedName: null);
        }
    }

    /// <param name="seedName">The recipient, or null for all seeds.</param>
    public void SendSnapshot(AlertsState state, string? seedName, ClockReading now) =>
        Send(new AlertsUpdate { Full = (AlertsSnapshot)state.ToSnapshot(now) }, seedName);

    /// <summary>Needed after a takeover, because the leader resends its state only if it also noticed the disconnection.</summary>
    public void RequestSnapshot() => SendToLeader(new AlertsUpdate { SnapshotRequested = true });

    /// <summary>Asks the leader to merge a state, after which it sends a new snapshot.</summary>
    public void RequestMerge(AlertsSnapshot state) => SendToLeader(new AlertsUpdate { Unmerged = state });

    public void SendToLeader(AlertsUpdate message) => Send(message, Leader?.Name);

    /// <summary>Forwards the current request to the leader and pipes the response back to its sender.</summary>
    public void ForwardToLeader(object request)
    {
        var unavailable = new QueryRefused { Text = "the leader seed is not responding; try again shortly" };
        if (Leader?.Address is not { } address)
        {
            context.Sender.Tell(unavailable);
            return;
        }

        context.ActorSelection($"{address}/user/{SeedPaths.Alerts}")
            .Ask<object>(request, ForwardTimeout)
            .PipeTo(context.Sender, failure: _ => unavailable);
    }

    private void Send(AlertsUpdate message, string? seedName)
    {
        foreach (var (name, link) in _links)
        {
            if (seedName is null || seedName == name)
            {
                link.Tell(message, context.Self);
            }
        }
    }
}
