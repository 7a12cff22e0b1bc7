namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// The frame type, which follows the 32-bit little-endian length prefix. Values must not be reused. Values 1 to 5 were used by version
/// 0.1.0.
/// </summary>
internal enum FrameKind : byte
{
    /// <summary>The last frame on a link. Contains a one-byte code followed by the reason text.</summary>
    Goodbye = 6,

    /// <summary>An enrollment greeting, request or response. Valid only on a connection without a client certificate.</summary>
    Enrollment = 7,

    /// <summary>The first frame in each direction. See <see cref="LinkHello"/>.</summary>
    Hello = 8,

    /// <summary>Opens a channel. Contains the channel ID followed by the destination and source addresses.</summary>
    Open = 9,

    /// <summary>Confirms that a channel is open. Contains the channel ID.</summary>
    Accept = 10,

    /// <summary>Rejects a channel. Contains the channel ID followed by the reason text.</summary>
    Reject = 11,

    /// <summary>Carries Akka.Remote data. Contains the channel ID followed by the payload.</summary>
    Data = 12,

    /// <summary>Closes a channel. Contains the channel ID.</summary>
    Close = 13,

    /// <summary>
    /// A keep-alive sent by the dialing side. If the frame contains an 8-byte timestamp in microseconds, the peer echoes it so that the
    /// sender can measure the round-trip time.
    /// </summary>
    Heartbeat = 14,
}

/// <summary>The first byte of a <see cref="FrameKind.Goodbye"/> frame. Values must not be reused.</summary>
internal enum GoodbyeCode : byte
{
    /// <summary>The program is exiting or leaving the cluster.</summary>
    Leaving = 1,

    /// <summary>The process is still running and will start a new actor system.</summary>
    Restarting = 2,

    /// <summary>The peer's certificate, address or version was rejected.</summary>
    Rejected = 5,

    /// <summary>A frame was malformed, too large or unexpected.</summary>
    ProtocolError = 6,
}
