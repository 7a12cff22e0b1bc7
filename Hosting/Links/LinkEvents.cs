namespace ClusterMonitor.Hosting.Links;

/// <summary>An agent, the sender, asks whom to join.</summary>
public sealed record JoinRequested
{
    /// <summary>The only one.</summary>
    public static JoinRequested Instance { get; } = new();
}

/// <summary>On the event stream: a link to another machine was opened.</summary>
public sealed record LinkEstablished(Address Address, PeerIdentity Peer);

/// <summary>On the event stream: a link has ended, and no other one has taken its place.</summary>
/// <param name="Address">Address of the peer's actor system.</param>
/// <param name="End">The reason, and whether the peer sent a goodbye.</param>
public sealed record LinkEnded(Address Address, PeerIdentity Peer, LinkEnd End);
