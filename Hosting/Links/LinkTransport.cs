using System.Collections.Concurrent;
using Akka.Remote.Transport;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// An Akka.Remote transport over <see cref="PeerLinkManager"/>. Each association is a channel within the single link between two hosts.
/// Agents connect only to their seed, which relays traffic between them.
/// </summary>
public sealed class LinkTransport : Transport
{
    /// <summary>The address scheme, without the <c>akka.</c> prefix.</summary>
    public const string Scheme = "ssl.tcp";

    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new();
    private readonly ExtendedActorSystem _system;
    private readonly ConcurrentDictionary<LinkAddress, LinkChannel> _outboundSeedChannels = new();
    private PeerLinkManager? _links;
    private LinkAddress _localAddress;

    /// <summary>Initializes the transport. Akka instantiates this type by name from the configuration.</summary>
    public LinkTransport(ActorSystem system, Config config)
    {
        ArgumentNullException.ThrowIfNull(system);
        _system = (ExtendedActorSystem)system;
        System = system;
        Config = config;
        SchemeIdentifier = Scheme;
        MaximumPayloadBytes = LinkSettings.Read(config).MaxFrameSize - LinkFrame.HeaderSize - 4;
    }

    /// <summary>Gets the links. They are resolved lazily so that certificate errors are reported by <see cref="Listen"/>.</summary>
    private PeerLinkManager Links => _links ??= PeerLinkManager.Get(_system);

    /// <inheritdoc/>
    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        try
        {
            _localAddress = Links.RegisterSystem(OnChannelOpened);
            LinkFailureDetector.Register(_system, Links);
            return Task.FromResult((_localAddress.ToAddress(Scheme), _listener));
        }
        catch (Exception e)
        {
            // Return a faulted task to fail startup. Akka hangs if this method or the constructor throws synchronously.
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
            var link = await Links.GetRouteAsync(remoteAddress).ConfigureAwait(false);
            var channel = new LinkChannel(
                link, _localAddress.ToAddress(Scheme), remoteAddress, CreateInboundFilter(link, LinkAddress.From(remoteAddress))).Start();
            channel.Id = link.OpenChannel(channel, LinkAddress.From(remoteAddress).ToString(), _localAddress.ToString());
            if (Links.Settings.IsListener && link.Peer.Role == PeerRoles.Seed)
            {
                _outboundSeedChannels[LinkAddress.From(remoteAddress)] = channel;
            }

            var rejection = channel.Id == 0
                ? "the link was closed"
                : await channel.OpenResult.WaitAsync(Links.Settings.HandshakeTimeout).ConfigureAwait(false);
            return rejection is null ? channel : throw new InvalidAssociationException($"{remoteAddress}: {rejection}");
        }
        catch (Exception e) when (e is LinkException or TimeoutException)
        {
            throw new InvalidAssociationException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public override async Task<bool> Shutdown()
    {
        await Links.CloseAsync(_localAddress).ConfigureAwait(false);
        return true;
    }

    /// <summary>Handles a channel that a peer opens to this system or, on a seed, to another agent.</summary>
    private string? OnChannelOpened(Link link, int channel, LinkAddress to, LinkAddress from)
    {
        if (to == _localAddress)
        {
            if (!_listener.Task.IsCompletedSuccessfully)
            {
                return "the actor system is still starting";
            }

            var association = new LinkChannel(
                link, _localAddress.ToAddress(Scheme), from.ToAddress(Scheme), CreateInboundFilter(link, from))
            {
                Id = channel,
                OnClosed = () => CloseOutboundChannel(from),
            }.Start();
            link.AcceptChannel(channel, association);
            link.Send(FrameKind.Accept, channel, default);
            _listener.Task.Result.Notify(new InboundAssociation(association));
            return null;
        }

        if (link.Peer.Role != PeerRoles.Agent || Links.Find(to) is not { Peer.Role: PeerRoles.Agent } targetLink)
        {
            return $"no link to {to}";
        }

        var source = from.ToAddress();
        var target = to.ToAddress();
        var returnRelay = new RelayChannel(link, channel, target, source);
        var channelId = targetLink.OpenChannel(returnRelay, to.ToString(), from.ToString());
        if (channelId == 0)
        {
            return "the link to the destination was closed";
        }

        link.AcceptChannel(channel, new RelayChannel(targetLink, channelId, source, target));
        return null;
    }

    /// <summary>
    /// Closes the outbound association together with the inbound one. Akka permanently stops reading the outbound association once an
    /// inbound one exists, so messages that the other seed sent over it would be lost.
    /// </summary>
    private void CloseOutboundChannel(LinkAddress seed)
    {
        if (_outboundSeedChannels.TryRemove(seed, out var outbound))
        {
            outbound.Close();
        }
    }

    /// <summary>Creates the payload filter for a non-seed peer. Returns null for seeds, which are trusted.</summary>
    private Func<ReadOnlyMemory<byte>, bool>? CreateInboundFilter(Link link, LinkAddress from)
    {
        if (link.Peer.Role == PeerRoles.Seed)
        {
            return null;
        }

        var filter = new InboundMessageFilter(
            link.Peer, from.ToAddress(), _localAddress.ToAddress(), _system.Serialization, Links.AuthorizeMessage)
        {
            LoadShedder = link.Throttle is null ? null : new InboundLoadShedder(Links.Backlog, HashCode.Combine(from)),
        };
        return payload =>
        {
            var result = filter.Inspect(payload);
            if (!result.IsAllowed)
            {
                return HandleRejection(link, result);
            }

            return !result.IsShed && !(result.IsJoinRequest && TryForwardJoinRequest(result.Sender));
        };
    }

    /// <summary>
    /// Forwards an agent's join request to the registered join handler. Returns false if the local cluster should handle the request.
    /// </summary>
    private bool TryForwardJoinRequest(string? agentPath)
    {
        if (agentPath is null || Links.JoinHandler is not { } joinHandler)
        {
            return false;
        }

        joinHandler.Tell(JoinRequested.Instance, _system.Provider.ResolveActorRef(agentPath));
        return true;
    }

    /// <summary>Logs a rejected payload and either replies to the sender or closes the link.</summary>
    /// <returns>Always false, so that the payload is dropped.</returns>
    private bool HandleRejection(Link link, FilterResult result)
    {
        Links.RejectionLog.Add($"Message from {link.Peer.Name} ({link.Peer.Description}) rejected: {result.Reason}");
        if (result.ShouldCloseLink)
        {
            throw new InvalidDataException(result.Reason);
        }

        if (result is { Response: { } response, Sender: { } sender })
        {
            _system.Provider.ResolveActorRef(sender).Tell(response);
        }

        return false;
    }
}
