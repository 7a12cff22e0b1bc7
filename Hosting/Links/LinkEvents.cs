namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Indicates that an agent is requesting to join a cluster. The message is sent on the agent's behalf, with the agent as the sender.
/// </summary>
public sealed record JoinRequested
{
    /// <summary>Gets the singleton instance.</summary>
    public static JoinRequested Instance { get; } = new();
}

/// <summary>Published on the event stream when a link to another host is established.</summary>
public sealed record LinkEstablished(Address Address, PeerIdentity Peer);

/// <summary>Published on the event stream when a link ends without being replaced.</summary>
/// <param name="Address">The address of the peer's actor system.</param>
/// <param name="End">The reason the link ended.</param>
public sealed record LinkTerminated(Address Address, PeerIdentity Peer, LinkCloseInfo End);
