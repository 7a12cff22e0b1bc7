using System.Collections.Concurrent;
using Akka.Remote;
using Akka.Remote.Transport;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Akka.Remote over <see cref="PeerLinks"/>: each association is a channel inside the one link between two machines. Agents dial their seed
/// and nobody else, and reach each other by way of it.
/// </summary>
public sealed class LinkTransport : Transport
{
    /// <summary>Protocol of addresses, without Akka's own prefix.</summary>
    public const string Scheme = "ssl.tcp";

    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new();
    private readonly ExtendedActorSystem _system;
    private readonly ConcurrentDictionary<LinkAddress, LinkChannel> _toSeeds = new();
    private PeerLinks? _links;
    private LinkAddress _own;

    /// <summary>Akka makes it, by its name in the configuration.</summary>
    public LinkTransport(ActorSystem system, Config config)
    {
        ArgumentNullException.ThrowIfNull(system);
        _system = (ExtendedActorSystem)system;
        System = system;
        Config = config;
        SchemeIdentifier = Scheme;
        MaximumPayloadBytes = LinkSettings.Read(config).LargestFrame - LinkFrame.HeaderSize - 4;
    }

    /// <summary>First used in <see cref="Listen"/>, where an unreadable certificate can be reported.</summary>
    private PeerLinks Links => _links ??= PeerLinks.Of(_system);

    /// <inheritdoc/>
    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        try
        {
            _own = Links.Listen(Opened);
            return Task.FromResult((_own.ToAddress(Scheme), _listener));
        }
        catch (Exception e)
        {
            // Akka's start fails with a faulted task. After an exception from here or the constructor it waits forever.
            return Task.FromException<(Address, TaskCompletionSource<IAssociationEventListener>)>(e);
        }
    }

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => true;

    /// <inheritdoc/>
    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        ArgumentNullException.ThrowIfNull(remoteAddress);
        try
        {
            var link = await Links.WayToAsync(remoteAddress).ConfigureAwait(false);
            var channel = new LinkChannel(link, _own.ToAddress(Scheme), remoteAddress, Door(link, LinkAddress.Of(remoteAddress))).Start();
            channel.Number = link.Open(channel, LinkAddress.Of(remoteAddress).ToString(), _own.ToString());
            if (Links.Settings.Listens && link.Peer.Role == PeerRoles.Seed)
            {
                _toSeeds[LinkAddress.Of(remoteAddress)] = channel;
            }

            var refusal = channel.Number == 0
                ? "the link ended"
                : await channel.Answer.WaitAsync(Links.Settings.HandshakePatience).ConfigureAwait(false);
            return refusal is null ? channel : throw new InvalidAssociationException($"{remoteAddress}: {refusal}");
        }
        catch (Exception e) when (e is LinkException or TimeoutException)
        {
            throw new InvalidAssociationException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public override async Task<bool> Shutdown()
    {
        await Links.CloseAsync(_own).ConfigureAwait(false);
        return true;
    }

    /// <summary>A peer opens a channel to this system, or on a seed to another agent.</summary>
    private string? Opened(Link link, int channel, LinkAddress to, LinkAddress from)
    {
        if (to == _own)
        {
            if (!_listener.Task.IsCompletedSuccessfully)
            {
                return "it has just started";
            }

            var association = new LinkChannel(link, _own.ToAddress(Scheme), from.ToAddress(Scheme), Door(link, from))
            {
                Number = channel,
                Lost = () => EndOutbound(from),
            }.Start();
            link.Accept(channel, association);
            link.Send(FrameKind.Accept, channel, default);
            _listener.Task.Result.Notify(new InboundAssociation(association));
            return null;
        }

        if (link.Peer.Role != PeerRoles.Agent || Links.Find(to) is not { Peer.Role: PeerRoles.Agent } other)
        {
            return $"{to} has no link here";
        }

        var source = from.ToAddress();
        var target = to.ToAddress();
        var back = new Relay(link, channel, target, source);
        var number = other.Open(back, to.ToString(), from.ToString());
        if (number == 0)
        {
            return "its link has just ended";
        }

        link.Accept(channel, new Relay(other, number, source, target));
        return null;
    }

    /// <summary>
    /// Akka stops reading its outbound association when an inbound one comes, and never resumes. A seed that has given up the inbound one
    /// writes to the other and would not be heard again, so both end together.
    /// </summary>
    private void EndOutbound(LinkAddress seed)
    {
        if (_toSeeds.TryRemove(seed, out var outbound))
        {
            outbound.End();
        }
    }

    /// <summary>Filters the payloads of peers that are no seeds; null for seeds.</summary>
    private Func<ReadOnlyMemory<byte>, bool>? Door(Link link, LinkAddress from)
    {
        if (link.Peer.Role == PeerRoles.Seed)
        {
            return null;
        }

        var door = new InboundMessageFilter(link.Peer, from.ToAddress(), _own.ToAddress(), _system.Serialization, Links.Judge);
        return payload =>
        {
            var verdict = door.Look(payload);
            return verdict.Passes ? !verdict.AsksToJoin || !IsPlaced(verdict.Sender) : Refused(link, verdict);
        };
    }

    /// <summary>Whether somebody else than this system's own cluster answers an agent that wants to join.</summary>
    private bool IsPlaced(string? agent)
    {
        if (agent is null || Links.Joins is not { } joins)
        {
            return false;
        }

        joins.Tell(JoinRequested.Instance, _system.Provider.ResolveActorRef(agent));
        return true;
    }

    /// <summary>Carries out the door's verdict on a refused payload.</summary>
    /// <returns>False, always: it is not delivered.</returns>
    private bool Refused(Link link, FilterResult verdict)
    {
        Links.Refusals.Add($"message from {link.Peer.Name} ({link.Peer.Who}) refused: {verdict.Why}");
        if (verdict.Breaks)
        {
            throw new InvalidDataException(verdict.Why);
        }

        if (verdict is { Answer: { } answer, Sender: { } sender })
        {
            _system.Provider.ResolveActorRef(sender).Tell(answer);
        }

        return false;
    }
}
