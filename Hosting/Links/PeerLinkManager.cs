using System.Collections.Concurrent;
using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Manages the links from an actor system to other hosts, with one link per peer. <see cref="LinkTransport"/> carries Akka associations
/// over these links. Pass an instance as the setup of another actor system in the same process to share the links.
/// </summary>
public sealed partial class PeerLinkManager : Setup, IExtension, ILinkOwner
{
    /// <summary>
    /// The host used in the addresses of actor systems that share these links. It sorts before all other hosts, so each such system becomes
    /// the leader of its cluster. The host is not routable, because such a system has no port of its own.
    /// </summary>
    private const string SharedSystemHost = "0.0.0.0";

    /// <summary>
    /// The first port in the addresses of actor systems that share these links. It is above the registered ports and the Linux ephemeral
    /// port range.
    /// </summary>
    private const int FirstSharedSystemPort = 61_000;

    /// <summary>The time a link must be idle before another host with the same certificate can take over its address.</summary>
    private const int LivenessTimeoutMs = 2_000;

    private readonly ConcurrentDictionary<LinkAddress, Link> _links = new();
    private readonly ConcurrentDictionary<LinkAddress, HostPort> _dialTargets = new();
    private readonly ConcurrentDictionary<HostPort, Lazy<Task<Link>>> _pendingDials = new();
    private readonly ConcurrentDictionary<LinkAddress, Func<Link, int, LinkAddress, LinkAddress, string?>> _channelHandlersBySystem = new();
    private readonly ExtendedActorSystem _system;
    private readonly LinkDialer _dialer;
    private readonly Lock _lock = new();
    private volatile LinkTlsAuthenticator _tls;
    private volatile LinkAuthorizer? _authorizer;
    private RebindableListener? _listener;
    private Socket? _reservedSocket;
    private LinkTraffic _closedLinkTraffic;
    private int _sharedSystemCount;
    private volatile bool _closed;

    private PeerLinkManager(ExtendedActorSystem system)
    {
        _system = system;
        Backlog = new SeedBacklog(SeedExecutor.GetQueue(system.EventStream));
        Settings = LinkSettings.Read(system.Settings.Config.GetConfig(LinkSettings.Section));
        _tls = LinkTlsAuthenticator.Load(Settings.Certificate);
        _dialer = new LinkDialer(Settings, () => UtcNow, peer => _authorizer?.AuthorizePeer(peer));
        RejectionLog = new PeerRejectionLog(() => NowMs, line => system.Log.Warning("{Text}", line));
    }

    /// <inheritdoc/>
    long ILinkOwner.NowMs => NowMs;

    /// <inheritdoc/>
    long ILinkOwner.NowUs => (long)_system.Scheduler.MonotonicClock.TotalMicroseconds;

    /// <summary>
    /// Gets or sets a value indicating whether peers are notified of a shutdown, rather than a restart, when the actor system terminates.
    /// </summary>
    public bool IsLeaving { get; set; }

    /// <summary>Gets the total traffic of all links, including closed ones.</summary>
    public LinkTraffic Traffic => _links.Values.Aggregate(_closedLinkTraffic, (sum, link) => sum + link.Traffic);

    /// <summary>Gets the round-trip time in microseconds of each outbound link, by peer certificate name.</summary>
    public IEnumerable<(string Peer, long Microseconds)> RoundTripTimes =>
        _links.Values.Where(l => l.Heartbeat.RoundTripUs > 0).Select(l => (l.Peer.Name, l.Heartbeat.RoundTripUs));

    /// <summary>Gets the backlog of a seed. Other programs are never behind.</summary>
    public SeedBacklog Backlog { get; }

    internal LinkSettings Settings { get; }

    /// <summary>Gets the log for rejected connections and messages.</summary>
    internal PeerRejectionLog RejectionLog { get; }

    internal LinkAddress LocalAddress { get; private set; }

    /// <summary>Returns null if the peer may send the message to the actor; otherwise, the reason that access is denied.</summary>
    internal AccessDenied? AuthorizeMessage(PeerIdentity peer, ActorPath? to, object message) =>
        _authorizer?.AuthorizeMessage(peer, to, message);

    /// <summary>
    /// Gets or sets the actor that receives a <see cref="JoinRequested"/> message for each joining agent. If null, the local cluster
    /// handles join requests.
    /// </summary>
    public IActorRef? JoinHandler { get; set; }

    private DateTimeOffset UtcNow => _authorizer?.Time?.GetUtcNow() ?? _system.Scheduler.Now;

    private long NowMs => (long)_system.Scheduler.MonotonicClock.TotalMilliseconds;

    /// <summary>Returns the links of an actor system that was configured by <see cref="AkkaConfig"/>.</summary>
    public static PeerLinkManager Get(ActorSystem system) => new Provider().Apply(system);

    /// <summary>Starts accepting peers on a seed. Connections that arrive before this call wait in the listen backlog.</summary>
    public void StartAccepting(LinkAuthorizer authorizer)
    {
        if (_listener is not { } listener || _authorizer is not null)
        {
            throw new InvalidOperationException("Only a seed can accept connections, and it can only start accepting once.");
        }

        _authorizer = authorizer;
        listener.Start(current => current.AcceptAsync(() => _tls, authorizer, HandleInboundAsync));
        ScheduleBacklogCheck();
    }

    /// <summary>
    /// Rebinds the listener to another local address on the same port. Open links and the advertised address are unaffected, because peers
    /// map the advertised address to the address that they dialed, as they do behind NAT.
    /// </summary>
    /// <exception cref="UserError">The port is unavailable on that address. The listener reverts to the configured address.</exception>
    public void ListenOn(string host) => (_listener ?? throw new InvalidOperationException("Only a seed can listen.")).Rebind(host);

    /// <summary>Reauthorizes all open links and closes those that are no longer allowed.</summary>
    public void ReauthorizeLinks()
    {
        foreach (var link in _links.Values)
        {
            if (_authorizer?.AuthorizePeer(link.Peer) is { } reason)
            {
                _ = link.CloseAsync(GoodbyeCode.Rejected, reason);
            }
        }
    }

    /// <summary>Reloads the certificate from disk. Only new links use the reloaded certificate.</summary>
    /// <exception cref="UserError">The certificate cannot be read. The previous certificate remains in use.</exception>
    public void ReloadCertificate() => _tls = LinkTlsAuthenticator.Load(Settings.Certificate);

    /// <summary>Connects to a seed, reusing the existing link if there is one.</summary>
    /// <param name="seed">The address to dial, which can differ from the seed's advertised address because of DNS or NAT.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the connection attempt.</param>
    /// <returns>The address of the seed's actor system.</returns>
    /// <exception cref="LinkException">The link could not be established.</exception>
    public async Task<Address> ConnectAsync(HostPort seed, CancellationToken cancellationToken) =>
        (await DialAsync(seed).WaitAsync(cancellationToken).ConfigureAwait(false)).Address;

    /// <summary>
    /// Returns the seed's advertised address, or the dial address if that is not yet known. The seed is dialed on demand when a message is
    /// sent to the returned address.
    /// </summary>
    internal Address ResolveAddress(HostPort seed)
    {
        if (FindDialedAddress(seed) is { } known)
        {
            return known.ToAddress();
        }

        var address = LinkAddress.Parse(new HostPort(seed.Host, seed.Port).ToString());
        _dialTargets.TryAdd(address, seed);
        return address.ToAddress();
    }

    /// <summary>Returns the identity of the peer at an address, or null if there is no link to it.</summary>
    public PeerIdentity? GetPeer(Address address) => Find(address)?.Peer;

    /// <summary>
    /// Returns the time in milliseconds since data was last received from a peer, or null if there is no link to the peer.
    /// </summary>
    public long? GetIdleMs(Address address) => Find(address)?.GetIdleMs();

    /// <summary>Registers an actor system with these links.</summary>
    /// <param name="onChannelOpened">Handles channels that peers open. See <see cref="ILinkOwner.OnChannelOpened"/>.</param>
    /// <returns>The address assigned to the actor system.</returns>
    internal LinkAddress RegisterSystem(Func<Link, int, LinkAddress, LinkAddress, string?> onChannelOpened)
    {
        if (LocalAddress == default)
        {
            LocalAddress = BindPort();
            _channelHandlersBySystem[LocalAddress] = onChannelOpened;
            return LocalAddress;
        }

        lock (_lock)
        {
            var address = new LinkAddress(SharedSystemHost, FirstSharedSystemPort + _sharedSystemCount++);
            _channelHandlersBySystem[address] = onChannelOpened;
            return address;
        }
    }

    /// <summary>
    /// Binds the local port. A system that does not listen still reserves a port so that its address is unique on this host.
    /// </summary>
    private LinkAddress BindPort()
    {
        int port;
        if (Settings.IsListener)
        {
            var handshakes = new HandshakeQueue(Backlog);
            _listener = new RebindableListener(Settings, s => new LinkListener(s, handshakes, () => UtcNow, RejectionLog.Add));
            port = _listener.Port;
        }
        else
        {
            _reservedSocket = PortBinder.Reserve(new IPEndPoint(IPAddress.Parse(Settings.Host), Settings.Port));
            port = ((IPEndPoint)_reservedSocket.LocalEndPoint!).Port;
        }

        return LinkAddress.Parse(new HostPort(Settings.PublicHost.Length > 0 ? Settings.PublicHost : Settings.Host, port).ToString());
    }

    /// <summary>Returns the direct link to an address, or the link through which the address is reachable.</summary>
    /// <exception cref="LinkException">No link is available.</exception>
    internal async Task<Link> GetRouteAsync(Address address)
    {
        if (Find(address) is { } link)
        {
            return link;
        }

        if (_dialTargets.TryGetValue(LinkAddress.From(address), out var seed))
        {
            var dialedLink = await DialAsync(seed).ConfigureAwait(false);
            if (LinkAddress.From(dialedLink.Address) == LinkAddress.From(address))
            {
                return dialedLink;
            }

            _dialTargets.TryRemove(LinkAddress.From(address), out _);
            throw new LinkException($"the seed at {seed} advertises {dialedLink.Address}, expected {address}") { IsSeedReplaced = true };
        }

        if (Settings.IsListener)
        {
            throw new LinkException($"no link to {address}");
        }

        if (address.Host == SharedSystemHost && _links.IsEmpty)
        {
            throw new LinkException($"the link to {address} was closed");
        }

        // An agent reaches other agents through its seed. If there is no link yet, the address must belong to a seed.
        return _links.Values.FirstOrDefault()
            ?? await DialAsync(new HostPort(address.Host!.Trim('[', ']'), address.Port!.Value)).ConfigureAwait(false);
    }

    /// <summary>Returns the direct link to an address, or null if there is none.</summary>
    internal Link? Find(LinkAddress address) => _links.GetValueOrDefault(address);

    /// <inheritdoc/>
    string? ILinkOwner.OnChannelOpened(Link link, int channel, string to, string from)
    {
        var source = LinkAddress.Parse(from);
        var target = LinkAddress.Parse(to);
        return Settings.IsListener && source != LinkAddress.From(link.Address)
            ? $"source address {source} does not match link address {link.Address}"
            : (_channelHandlersBySystem.GetValueOrDefault(target) ?? _channelHandlersBySystem[LocalAddress])(link, channel, target, source);
    }

    /// <inheritdoc/>
    void ILinkOwner.OnLinkEnded(Link link, LinkCloseInfo end)
    {
        lock (_lock)
        {
            _closedLinkTraffic += link.Traffic with { Links = 0 };
        }

        if (_links.TryRemove(new KeyValuePair<LinkAddress, Link>(LinkAddress.From(link.Address), link)))
        {
            _system.EventStream.Publish(new LinkTerminated(link.Address, link.Peer, end));
        }
    }

    private Link? Find(Address address) => Find(LinkAddress.From(address));

    private LinkAddress? FindDialedAddress(HostPort seed) =>
        _dialTargets.FirstOrDefault(d => d.Value == seed).Key is { Port: > 0 } known ? known : null;

    /// <summary>Dials a seed. Concurrent callers share a single attempt.</summary>
    private async Task<Link> DialAsync(HostPort seed)
    {
        if (FindDialedAddress(seed) is { } known && Find(known) is { } link)
        {
            return link;
        }

        var pendingDial = _pendingDials.GetOrAdd(seed, s => new Lazy<Task<Link>>(() => CreateOutboundLinkAsync(s)));
        try
        {
            return await pendingDial.Value.ConfigureAwait(false);
        }
        catch (LinkException)
        {
            if (await FindAcceptedLinkAsync(seed).ConfigureAwait(false) is not { } accepted)
            {
                throw;
            }

            return accepted;
        }
        finally
        {
            _pendingDials.TryRemove(new KeyValuePair<HostPort, Lazy<Task<Link>>>(seed, pendingDial));
        }
    }

    private async Task<Link> CreateOutboundLinkAsync(HostPort seed)
    {
        var (stream, peer, address, reader) = await _dialer.DialAsync(GetDialAuthenticator(), LocalAddress, seed, CancellationToken.None)
            .ConfigureAwait(false);
        if (address == LocalAddress || _closed)
        {
            stream.Close();
            throw new LinkException(_closed ? "the actor system is shutting down" : $"{seed} is the address of this process");
        }

        var link = new Link(this, stream, peer, address.ToAddress(), isOutbound: true);
        _dialTargets[address] = seed;
        _links[address] = link;
        if (_closed)
        {
            // The links were closed before this one was registered.
            await link.CloseAsync(GoodbyeCode.Restarting, "peer is restarting").ConfigureAwait(false);
            throw new LinkException("the actor system is shutting down");
        }

        ScheduleHeartbeats(Settings.HeartbeatInterval);
        _ = link.RunAsync(reader);
        _system.EventStream.Publish(new LinkEstablished(link.Address, peer));
        ReauthorizeLinks(); // The certificate may have been revoked during the handshake.
        return link;
    }

    /// <summary>Reloads a renewed client certificate, because a dashboard can run for longer than its certificate is valid.</summary>
    private LinkTlsAuthenticator GetDialAuthenticator()
    {
        if (!Settings.IsListener && _tls.FileStamp != FileStamp.FromPath(Settings.Certificate.Certificate))
        {
            try
            {
                ReloadCertificate();
            }
            catch (UserError e)
            {
                throw new LinkException(e.Message);
            }
        }

        return _tls;
    }

    /// <summary>Handles an inbound connection after the peer's hello has been received.</summary>
    private async Task HandleInboundAsync(LinkStream stream, PeerIdentity peer, LinkHello hello, FrameReader reader)
    {
        var address = LinkAddress.Parse(hello.SenderAddress);
        if (GetAddressConflict(peer, address) is { } reason)
        {
            RejectionLog.Add($"Connection from {peer.Name} ({peer.Description}) rejected: {reason}");
            await stream.SendGoodbyeAndCloseAsync(GoodbyeCode.Rejected, reason).ConfigureAwait(false);
            return;
        }

        if (peer.Role == PeerRoles.Seed && await IsSimultaneousDialAsync(address).ConfigureAwait(false))
        {
            await stream.SendGoodbyeAndCloseAsync(GoodbyeCode.Rejected, "duplicate connection: an outbound link already exists")
                .ConfigureAwait(false);
            return;
        }

        var (link, previous) = await AcceptLinkAsync(stream, peer, address).ConfigureAwait(false);
        if (previous is not null)
        {
            await previous.CloseAsync(GoodbyeCode.Rejected, "replaced by a newer connection").ConfigureAwait(false);
        }

        _system.EventStream.Publish(new LinkEstablished(link.Address, peer));

        // The certificate may have been revoked during the hello exchange.
        if (_authorizer!.AuthorizePeer(peer) is { } revocationReason)
        {
            await link.CloseAsync(GoodbyeCode.Rejected, revocationReason).ConfigureAwait(false);
        }

        await link.RunAsync(reader).ConfigureAwait(false);
    }

    /// <summary>Returns the reason a peer may not use an address, or null if the address is available.</summary>
    private string? GetAddressConflict(PeerIdentity peer, LinkAddress address)
    {
        if (address == LocalAddress)
        {
            return $"{address} is this seed's own address";
        }

        if (Find(address) is not { } existing)
        {
            return null;
        }

        var isSameIdentity = (existing.Peer.Name, existing.Peer.Role, existing.Peer.NodeId) == (peer.Name, peer.Role, peer.NodeId);
        var canTakeOver = Equals(existing.Peer.Address, peer.Address) || existing.GetIdleMs() > LivenessTimeoutMs;
        return isSameIdentity && canTakeOver
            ? null
            : $"address {address} is already in use by {existing.Peer.Name} ({existing.Peer.Description})";
    }

    private sealed class Provider : ExtensionIdProvider<PeerLinkManager>
    {
        public override PeerLinkManager CreateExtension(ExtendedActorSystem system) =>
            system.Settings.Setup.Get<PeerLinkManager>() is { HasValue: true, Value: var shared } ? shared : new(system);
    }
}
