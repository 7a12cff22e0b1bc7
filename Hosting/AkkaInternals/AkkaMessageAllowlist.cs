namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>
/// The allowlist of internal Akka messages that peers may send. Serializer IDs and manifests match Akka.NET 1.5. Messages added in later
/// versions are rejected until they are listed here.
/// </summary>
internal static class AkkaMessageAllowlist
{
    /// <summary>The ID of the serializer for cluster membership messages.</summary>
    public const int ClusterSerializerId = 5;

    /// <summary>The ID of the serializer for miscellaneous messages such as Identify, PoisonPill and remote watcher heartbeats.</summary>
    public const int MiscSerializerId = 16;

    /// <summary>The ID of the serializer for system messages such as watch, stop and restart.</summary>
    public const int SystemSerializerId = 22;

    private static ReadOnlySpan<byte> ClusterDaemonPath => "/system/cluster/core/daemon"u8;

    /// <summary>
    /// Determines whether a message is a cluster heartbeat, gossip or exit confirmation from the peer itself. The member address must match
    /// the peer's address. Otherwise, a peer could make another member appear alive or replay gossip from a removed member.
    /// </summary>
    public static bool IsMembershipMessage(in AkkaMessage message, Address remoteAddress)
    {
        if (message.SerializerId != ClusterSerializerId)
        {
            return false;
        }

        if (message.LocalPath.SequenceEqual("/system/cluster/heartbeatReceiver"u8))
        {
            return message.HasManifest("HB"u8)
                && WireAddressMatcher.MatchesMemberAddress(StrictProtobufReader.ReadFirstField(message.Bytes), remoteAddress);
        }

        if (message.LocalPath.SequenceEqual("/system/cluster/core/daemon/heartbeatSender"u8))
        {
            return message.HasManifest("HBR"u8) && MatchesUniqueAddress(StrictProtobufReader.ReadFirstField(message.Bytes), remoteAddress);
        }

        return message.LocalPath.SequenceEqual(ClusterDaemonPath)
            && (message.HasManifest("Akka.Cluster.GossipStatus, Akka.Cluster"u8)
                || message.HasManifest("Akka.Cluster.GossipEnvelope, Akka.Cluster"u8)
                ? MatchesUniqueAddress(StrictProtobufReader.ReadFirstField(message.Bytes), remoteAddress)
                : message.HasManifest("Akka.Cluster.InternalClusterAction+ExitingConfirmed, Akka.Cluster"u8)
                    && MatchesUniqueAddress(message.Bytes, remoteAddress));
    }

    /// <summary>Determines whether a message is an InitJoin request.</summary>
    public static bool IsInitJoin(in AkkaMessage message) =>
        message.SerializerId == ClusterSerializerId && message.LocalPath.SequenceEqual(ClusterDaemonPath)
            && message.HasManifest("Akka.Cluster.InternalClusterAction+InitJoin, Akka.Cluster"u8);

    /// <summary>Determines whether a message is a Join request for the peer's own address with only the agent role.</summary>
    public static bool IsAgentJoin(in AkkaMessage message, Address remoteAddress) =>
        message.SerializerId == ClusterSerializerId && message.LocalPath.SequenceEqual(ClusterDaemonPath)
            && message.HasManifest("Akka.Cluster.InternalClusterAction+Join, Akka.Cluster"u8)
            && MatchesUniqueAddress(StrictProtobufReader.ReadFirstField(message.Bytes), remoteAddress) && HasOnlyAgentRole(message.Bytes);

    /// <summary>Determines whether a message is a remote watcher heartbeat or heartbeat response.</summary>
    public static bool IsRemoteWatcherHeartbeat(in AkkaMessage message) =>
        message.SerializerId == MiscSerializerId && message.LocalPath.SequenceEqual("/system/remote-watcher"u8)
            && (message.HasManifest("RWHB"u8) || message.HasManifest("RWHR"u8));

    /// <summary>
    /// Determines whether a message is a valid Watch or Unwatch. The watchee must be the recipient, and the watcher must be at the peer's
    /// address. Otherwise, a peer could make one local actor watch another, and the watcher would fail on an unexpected termination
    /// message.
    /// </summary>
    public static bool IsWatch(in AkkaMessage message, Address remoteAddress)
    {
        if (message.SerializerId != SystemSerializerId || message.LocalPath.IsEmpty
            || !(message.HasManifest("Akka.Dispatch.SysMsg.Watch, Akka"u8) || message.HasManifest("Akka.Dispatch.SysMsg.Unwatch, Akka"u8)))
        {
            return false;
        }

        ReadOnlySpan<byte> watchee = default, watcher = default;
        for (var fields = new StrictProtobufReader(message.Bytes); fields.MoveNext();)
        {
            switch (fields.FieldNumber)
            {
                case 1:
                    watchee = StrictProtobufReader.ReadFirstField(fields.Bytes);
                    break;
                case 2:
                    watcher = StrictProtobufReader.ReadFirstField(fields.Bytes);
                    break;
            }
        }

        return watchee.SequenceEqual(message.Recipient) && WireAddressMatcher.StartsWithAddress(watcher, remoteAddress, out _);
    }

    /// <summary>Determines whether a serialized <c>UniqueAddress</c> matches the given address, ignoring the UID.</summary>
    private static bool MatchesUniqueAddress(ReadOnlySpan<byte> uniqueAddress, Address address) =>
        WireAddressMatcher.MatchesMemberAddress(StrictProtobufReader.ReadFirstField(uniqueAddress), address);

    private static bool HasOnlyAgentRole(ReadOnlySpan<byte> join)
    {
        const int RolesField = 2;
        var count = 0;
        for (var fields = new StrictProtobufReader(join, RolesField); fields.MoveNext();)
        {
            if (fields.FieldNumber == RolesField && (++count > 1 || !Ascii.Equals(fields.Bytes, AkkaConfig.AgentRole)))
            {
                return false;
            }
        }

        return count == 1;
    }
}
