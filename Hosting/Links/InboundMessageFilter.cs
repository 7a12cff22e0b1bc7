using System.Runtime.Serialization;
using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Hosting.Links;

/// <summary>The decision about a payload.</summary>
/// <param name="Why">The reason for refusing it, the same for the same cause; null: it is delivered.</param>
/// <param name="Answer">Reply to its sender; null: none.</param>
/// <param name="Sender">Path of the actor that sent it.</param>
/// <param name="Breaks">The link has to end.</param>
/// <param name="AsksToJoin">An agent asks whom to join.</param>
public readonly record struct FilterResult(
    string? Why, object? Answer = null, string? Sender = null, bool Breaks = false, bool AsksToJoin = false)
{
    /// <summary>Whether it is handed on.</summary>
    public bool Passes => Why is null;
}

/// <summary>A message of Akka's own that peers don't need. The policy refuses it to everybody.</summary>
/// <param name="Serializer">Akka's number of its serializer.</param>
public sealed record AkkaInternalMessage(int Serializer);

/// <summary>
/// Checks the messages of a peer that is no seed in one channel, before Akka reads them: Akka would make an object of any type that the
/// bytes name, start actors, stop them, and believe any claimed sender. Allowed are the messages of
/// <see cref="MonitorSerializer"/> that the seed's policy permits, and the few of Akka's own that members, watchers and links
/// need. One thread at a time.
/// </summary>
/// <param name="peer">The sender, by its certificate.</param>
/// <param name="remote">The peer's address; everything that it sends must come from there.</param>
/// <param name="own">The address of this system.</param>
/// <param name="serialization">Reads the product's messages.</param>
/// <param name="judge">Null: the peer may send this message to that actor.</param>
public sealed class InboundMessageFilter(
    PeerIdentity peer,
    Address remote,
    Address own,
    Akka.Serialization.Serialization serialization,
    Func<PeerIdentity, ActorPath?, object, AccessDenied?> judge)
{
    private byte[] _lastTo = [];
    private ActorPath? _lastPath;

    /// <summary>Whether a seed forwards a payload from one agent to another: only messages between members of a cluster.</summary>
    /// <param name="payload">The payload for Akka.</param>
    /// <param name="from">Address of the sending agent.</param>
    /// <param name="to">Address of the receiving agent.</param>
    public static bool MayRelay(ReadOnlyMemory<byte> payload, Address from, Address to)
    {
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(to);
        try
        {
            var envelope = AkkaPayload.Open(payload.Span, from);
            return envelope.IsEmpty
                || AkkaSystemMessages.IsMemberTalk(AkkaMessage.Read(envelope, from, to, stackalloc byte[AkkaMessage.LongestPath]), from);
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    /// <summary>Decides about a payload.</summary>
    public FilterResult Look(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var envelope = AkkaPayload.Open(payload.Span, remote);
            return envelope.IsEmpty ? default : Look(AkkaMessage.Read(envelope, remote, own, stackalloc byte[AkkaMessage.LongestPath]));
        }
        catch (InvalidDataException e)
        {
            return new FilterResult(e.Message, Breaks: true);
        }
    }

    private FilterResult Look(in AkkaMessage message)
    {
        switch (message.Serializer)
        {
            case MonitorSerializer.SerializerIdentifier:
                return LookAtOurs(message);
            case AkkaSystemMessages.ClusterSerializer when peer.Role == PeerRoles.Agent && AkkaSystemMessages.IsAskingToJoin(message):
                return new FilterResult(null, Sender: SenderOf(message), AsksToJoin: true);
            case AkkaSystemMessages.ClusterSerializer when peer.Role == PeerRoles.Agent
                && (AkkaSystemMessages.IsMemberTalk(message, remote) || AkkaSystemMessages.IsJoining(message, remote)):
            case AkkaSystemMessages.MiscSerializer when AkkaSystemMessages.IsWatchersHeartbeat(message):
            case AkkaSystemMessages.SystemSerializer when AkkaSystemMessages.IsWatch(message, remote):
                return default;
            case AkkaSystemMessages.SystemSerializer:
                // Akka numbers these and holds all that follow until each has come: to leave one out would block the rest for good.
                return new FilterResult($"an order to an actor, which {PeerRoles.Called(peer.Role)} may not give", Breaks: true);
            default:
                // Asked all the same, as it notes what it refuses.
                var no = judge(peer, PathOf(message.To), new AkkaInternalMessage(message.Serializer));
                return new FilterResult(
                    no?.Why ?? $"{PeerRoles.Called(peer.Role)} may not send {nameof(AkkaInternalMessage)} there", no?.Answer, SenderOf(message));
        }
    }

    private FilterResult LookAtOurs(in AkkaMessage message)
    {
        object content;
        try
        {
            content = serialization.Deserialize(message.Bytes.ToArray(), message.Serializer, Encoding.UTF8.GetString(message.Manifest));
        }
        catch (SerializationException)
        {
            return new FilterResult("a message that can't be read here: does the peer run a newer release?");
        }

        return judge(peer, PathOf(message.To), content) is { } no ? new FilterResult(no.Why, no.Answer, SenderOf(message)) : default;
    }

    private static string? SenderOf(in AkkaMessage message) => message.Sender.IsEmpty ? null : Encoding.UTF8.GetString(message.Sender);

    /// <summary>Parses a path. An agent sends almost everything to one actor, so the last one is cached.</summary>
    private ActorPath? PathOf(ReadOnlySpan<byte> to)
    {
        if (!to.SequenceEqual(_lastTo))
        {
            _lastTo = to.ToArray();
            _lastPath = to.IsEmpty ? null : new RootActorPath(own) / Encoding.UTF8.GetString(to[1..]).Split('/');
        }

        return _lastPath;
    }
}
