namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>
/// The few messages of Akka's own that a peer needs. Serializers and manifests are those of Akka.NET 1.5; a message that a newer version
/// adds is refused until it is listed here.
/// </summary>
internal static class AkkaSystemMessages
{
    /// <summary>Talk of the cluster's members.</summary>
    public const int ClusterSerializer = 5;

    /// <summary>Identify, PoisonPill, heartbeats of who watches actors, and more.</summary>
    public const int MiscSerializer = 16;

    /// <summary>Orders to actors: watch, stop, restart, ….</summary>
    public const int SystemSerializer = 22;

    private static ReadOnlySpan<byte> ClusterDaemon => "/system/cluster/core/daemon"u8;

    /// <summary>
    /// Heartbeats and gossip between members, and the last word of one that leaves. Each names its member, which must be the one at this
    /// address: by its heartbeat another one would look alive, and gossip of one that was cut off would be heard again.
    /// </summary>
    public static bool IsMemberTalk(in AkkaMessage message, Address from)
    {
        if (message.Serializer != ClusterSerializer)
        {
            return false;
        }

        if (message.To.SequenceEqual("/system/cluster/heartbeatReceiver"u8))
        {
            return message.Is("HB"u8) && WireAddress.IsMember(FieldReader.First(message.Bytes), from);
        }

        if (message.To.SequenceEqual("/system/cluster/core/daemon/heartbeatSender"u8))
        {
            return message.Is("HBR"u8) && IsUniqueMember(FieldReader.First(message.Bytes), from);
        }

        return message.To.SequenceEqual(ClusterDaemon)
            && (message.Is("Akka.Cluster.GossipStatus, Akka.Cluster"u8) || message.Is("Akka.Cluster.GossipEnvelope, Akka.Cluster"u8)
                ? IsUniqueMember(FieldReader.First(message.Bytes), from)
                : message.Is("Akka.Cluster.InternalClusterAction+ExitingConfirmed, Akka.Cluster"u8) && IsUniqueMember(message.Bytes, from));
    }

    /// <summary>An agent asks whom to join.</summary>
    public static bool IsAskingToJoin(in AkkaMessage message) =>
        message.Serializer == ClusterSerializer && message.To.SequenceEqual(ClusterDaemon)
            && message.Is("Akka.Cluster.InternalClusterAction+InitJoin, Akka.Cluster"u8);

    /// <summary>An agent joins: as itself, and as an agent.</summary>
    public static bool IsJoining(in AkkaMessage message, Address from) =>
        message.Serializer == ClusterSerializer && message.To.SequenceEqual(ClusterDaemon)
            && message.Is("Akka.Cluster.InternalClusterAction+Join, Akka.Cluster"u8)
            && IsUniqueMember(FieldReader.First(message.Bytes), from) && HasAgentsRole(message.Bytes);

    /// <summary>The watcher of an actor in another system asks whether that system lives, and gets an answer.</summary>
    public static bool IsWatchersHeartbeat(in AkkaMessage message) =>
        message.Serializer == MiscSerializer && message.To.SequenceEqual("/system/remote-watcher"u8)
            && (message.Is("RWHB"u8) || message.Is("RWHR"u8));

    /// <summary>
    /// A peer wants to know when an actor ends, or no longer. The watched actor must be the one that gets this, and the watcher at the
    /// peer's address: an actor that is named as the watcher starts to watch, and fails at an end that it did not expect.
    /// </summary>
    public static bool IsWatch(in AkkaMessage message, Address from)
    {
        if (message.Serializer != SystemSerializer || message.To.IsEmpty
            || !(message.Is("Akka.Dispatch.SysMsg.Watch, Akka"u8) || message.Is("Akka.Dispatch.SysMsg.Unwatch, Akka"u8)))
        {
            return false;
        }

        ReadOnlySpan<byte> watchee = default, watcher = default;
        for (var fields = new FieldReader(message.Bytes); fields.Next();)
        {
            switch (fields.Number)
            {
                case 1:
                    watchee = FieldReader.First(fields.Bytes);
                    break;
                case 2:
                    watcher = FieldReader.First(fields.Bytes);
                    break;
            }
        }

        return watchee.SequenceEqual(message.Recipient) && WireAddress.IsAt(watcher, from, out _);
    }

    /// <summary>Whether a <c>UniqueAddress</c>, an address with a uid, is that of the member there.</summary>
    private static bool IsUniqueMember(ReadOnlySpan<byte> uniqueAddress, Address address) =>
        WireAddress.IsMember(FieldReader.First(uniqueAddress), address);

    private static bool HasAgentsRole(ReadOnlySpan<byte> join)
    {
        const int Roles = 2;
        var count = 0;
        for (var fields = new FieldReader(join, Roles); fields.Next();)
        {
            if (fields.Number == Roles && (++count > 1 || !Ascii.Equals(fields.Bytes, AkkaConfig.AgentRole)))
            {
                return false;
            }
        }

        return count == 1;
    }
}
