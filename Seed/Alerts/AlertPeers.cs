using ClusterMonitor.Seed.Alerts.Lifecycle;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>Tracks which seed is the leader. The leader replicates its events, and followers forward operator requests to it.</summary>
/// <param name="peers">The actor that sends messages to the other seeds, or null if they share a database.</param>
internal sealed class AlertPeers(IActorContext context, ICanTell? peers, bool requiresElection)
{
    private static readonly TimeSpan ForwardTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The result of the last election, or null if this seed has always been alone.</summary>
    public LeaderElected? Leader { get; set; } = requiresElection ? new LeaderElected("", null) : null;

    public bool HasRemoteLeader => Leader is { Address: not null };

    /// <summary>Whether another seed is the leader or the election is still undecided.</summary>
    public bool IsFollower => HasRemoteLeader || Leader is { Name.Length: 0 };

    public void Replicate(IReadOnlyList<IMessage> events) =>
        peers?.Tell(new SendToPeers(AlertReplicationMapper.ToMessage(events)), context.Self);

    /// <param name="seedName">The recipient, or null for all seeds.</param>
    public void SendSnapshot(AlertsState state, string? seedName, ClockReading now) =>
        peers?.Tell(new SendToPeers(new AlertsSaid { All = (AlertsSnapshot)state.ToSnapshot(now) }, seedName), context.Self);

    /// <summary>Needed after a takeover, because the leader resends its state only if it also noticed the disconnection.</summary>
    public void RequestSnapshot() => peers?.Tell(new SendToPeers(new AlertsSaid { SnapshotRequested = true }, Leader?.Name), context.Self);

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
}
