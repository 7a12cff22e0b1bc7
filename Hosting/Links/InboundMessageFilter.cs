using System.Runtime.Serialization;
using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Hosting.Links;

/// <summary>The result of filtering an inbound payload.</summary>
/// <param name="Reason">The rejection reason, or null if the payload is allowed. The same cause always produces the same text.</param>
/// <param name="Response">The response to send to the sender, or null for none.</param>
/// <param name="Sender">The path of the sending actor.</param>
/// <param name="ShouldCloseLink">Whether the link must be closed.</param>
/// <param name="IsJoinRequest">Whether the payload is an agent's InitJoin request.</param>
public readonly record struct FilterResult(
    string? Reason, object? Response = null, string? Sender = null, bool ShouldCloseLink = false, bool IsJoinRequest = false)
{
    /// <summary>Gets a value indicating whether the payload may be delivered.</summary>
    public bool IsAllowed => Reason is null;

    /// <summary>Gets a value indicating whether the payload was dropped without inspection because the seed is behind.</summary>
    public bool IsShed { get; init; }
}

/// <summary>Represents an internal Akka message that is not on the allowlist. The policy denies it for all peers.</summary>
/// <param name="SerializerId">The ID of the Akka serializer.</param>
public sealed record AkkaInternalMessage(int SerializerId);

/// <summary>
/// Filters the messages that a non-seed peer sends on one channel before Akka processes them. Without filtering, a peer could instantiate
/// arbitrary types, start or stop actors, and spoof the sender. The filter allows only <see cref="MonitorSerializer"/> messages that the
/// seed's policy permits and the Akka messages required for membership, remote watch and associations. This type is not thread-safe.
/// </summary>
/// <param name="peer">The identity from the peer's certificate.</param>
/// <param name="remote">The peer's address. All of the peer's messages must originate from this address.</param>
/// <param name="local">The address of the local actor system.</param>
/// <param name="serialization">Used to deserialize application messages.</param>
/// <param name="authorize">Returns null if the peer may send the message to the actor; otherwise, the reason that access is denied.</param>
public sealed class InboundMessageFilter(
    PeerIdentity peer,
    Address remote,
    Address local,
    Akka.Serialization.Serialization serialization,
    Func<PeerIdentity, ActorPath?, object, AccessDenied?> authorize)
{
    private readonly byte[] _sampleManifest = GetManifest(serialization, new LiveSample());
    private readonly byte[] _helloManifest = GetManifest(serialization, new NodeHello());
    private byte[] _lastPathBytes = [];
    private ActorPath? _lastPath;

    internal InboundLoadShedder? LoadShedder { get; init; }

    /// <summary>Determines whether a seed may relay a payload between two agents. Only cluster membership traffic is relayed.</summary>
    /// <param name="payload">The Akka payload.</param>
    /// <param name="from">The address of the sending agent.</param>
    /// <param name="to">The address of the receiving agent.</param>
    public static bool CanRelay(ReadOnlyMemory<byte> payload, Address from, Address to)
    {
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(to);
        try
        {
            var envelope = AkkaPayloadParser.ExtractEnvelope(payload.Span, from);
            return envelope.IsEmpty
                || AkkaMessageAllowlist.IsMembershipMessage(
                    AkkaMessage.Read(envelope, from, to, stackalloc byte[AkkaMessage.MaxPathLength]), from);
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    /// <summary>Determines whether a payload may be delivered.</summary>
    public FilterResult Inspect(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var envelope = AkkaPayloadParser.ExtractEnvelope(payload.Span, remote);
            return envelope.IsEmpty
                ? default
                : Inspect(AkkaMessage.Read(envelope, remote, local, stackalloc byte[AkkaMessage.MaxPathLength]));
        }
        catch (InvalidDataException e)
        {
            return new FilterResult(e.Message, ShouldCloseLink: true);
        }
    }

    private FilterResult Inspect(in AkkaMessage message)
    {
        switch (message.SerializerId)
        {
            case MonitorSerializer.SerializerIdentifier:
                return InspectMonitorMessage(message);
            case AkkaMessageAllowlist.ClusterSerializerId when peer.Role == PeerRoles.Agent && AkkaMessageAllowlist.IsInitJoin(message):
                return new FilterResult(null, Sender: GetSender(message), IsJoinRequest: true);
            case AkkaMessageAllowlist.ClusterSerializerId when peer.Role == PeerRoles.Agent
                && (AkkaMessageAllowlist.IsMembershipMessage(message, remote) || AkkaMessageAllowlist.IsAgentJoin(message, remote)):
            case AkkaMessageAllowlist.MiscSerializerId when AkkaMessageAllowlist.IsRemoteWatcherHeartbeat(message):
            case AkkaMessageAllowlist.SystemSerializerId when AkkaMessageAllowlist.IsWatch(message, remote):
                return default;
            case AkkaMessageAllowlist.SystemSerializerId:
                // System messages are sequenced, so dropping one would block all later ones permanently. Close the link instead.
                return new FilterResult(
                    $"{PeerRoles.FormatWithArticle(peer.Role)} is not allowed to send this system message", ShouldCloseLink: true);
            default:
                // Invoke the policy anyway so that it records the denial.
                var denial = authorize(peer, ParsePath(message.LocalPath), new AkkaInternalMessage(message.SerializerId));
                return new FilterResult(
                    denial?.Reason
                        ?? $"{PeerRoles.FormatWithArticle(peer.Role)} is not allowed to send {nameof(AkkaInternalMessage)} to this actor",
                        denial?.Response,
                        GetSender(message));
        }
    }

    private FilterResult InspectMonitorMessage(in AkkaMessage message)
    {
        if (LoadShedder is not null
            && ((message.HasManifest(_sampleManifest) && LoadShedder.ShouldDropSample())
                || (message.HasManifest(_helloManifest) && LoadShedder.ShouldDropHello())))
        {
            return new FilterResult { IsShed = true };
        }

        object content;
        try
        {
            content = serialization.Deserialize(message.Bytes.ToArray(), message.SerializerId, Encoding.UTF8.GetString(message.Manifest));
        }
        catch (SerializationException)
        {
            return new FilterResult("failed to deserialize the message; the peer may be running a newer version");
        }

        if (content is LiveSample sample && LoadShedder?.ShouldDropAfterGap(sample.HasDelta) is true)
        {
            return new FilterResult { IsShed = true };
        }

        return authorize(peer, ParsePath(message.LocalPath), content) is { } denial
            ? new FilterResult(denial.Reason, denial.Response, GetSender(message))
            : default;
    }

    private static byte[] GetManifest(Akka.Serialization.Serialization serialization, object message) =>
        Encoding.UTF8.GetBytes(Akka.Serialization.Serialization.ManifestFor(serialization.FindSerializerFor(message), message));

    private static string? GetSender(in AkkaMessage message) => message.Sender.IsEmpty ? null : Encoding.UTF8.GetString(message.Sender);

    /// <summary>Parses an actor path. The last result is cached because an agent sends most messages to the same actor.</summary>
    private ActorPath? ParsePath(ReadOnlySpan<byte> path)
    {
        if (!path.SequenceEqual(_lastPathBytes))
        {
            _lastPathBytes = path.ToArray();
            _lastPath = path.IsEmpty ? null : new RootActorPath(local) / Encoding.UTF8.GetString(path[1..]).Split('/');
        }

        return _lastPath;
    }
}
