namespace ClusterMonitor.NodeAgent.Uplink;

internal enum UplinkReport
{
    Accepted,

    /// <summary>The connection to the seed was lost, and the handshake will be retried.</summary>
    ConnectionLost,

    Refused,
    HandshakeUnanswered,

    /// <summary>The handshake is unanswered although the seed sends heartbeats, which means that it is busy.</summary>
    HandshakeDelayed,

    /// <summary>A different seed process accepted the agent, which means that the previous cluster has terminated.</summary>
    SeedReplaced,

    /// <summary>
    /// The TCP connection was refused, which means that the seed process has exited. A restarted seed forms a new cluster.
    /// </summary>
    SeedTerminated,

    /// <summary>The seed shares its database with other seeds, so failover is possible.</summary>
    PeerSeedsAvailable,

    /// <summary>The seed is not responding, and other seeds or an announced address are available for failover.</summary>
    SeedUnresponsive,
}
