using System.Collections.Concurrent;
using Akka.Actor.Setup;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// The links of an actor system to other machines, one for each: what a program asks and decides about its peers.
/// <see cref="LinkTransport"/> carries Akka's associations inside them. As the setup of another actor system in this process it
/// shares the links with that one.
/// </summary>
public sealed partial class PeerLinks : Setup, IExtension, ILinkOwner
{
    /// <summary>
    /// Host of the addresses of systems that share these links. It comes before all others, as the first of a cluster's members leads it,
    /// and no packet to it leaves a machine: agents of older releases dial it when their link has ended.
    /// </summary>
    private const string SharingHost = "0.0.0.0";

    /// <summary>Above the ports of registered services and those that Linux gives out.</summary>
    private const int FirstSharingPort = 61_000;

    /// <summary>
    /// How long the holder of an address must have been silent before another machine with the same certificate may take it over.
    /// </summary>
    private const int AliveMs = 2_000;

    /// <summary>How late a heartbeat may be: the sample of the next second often makes it needless.</summary>
    private static readonly TimeSpan s_leeway = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<LinkAddress, Link> _links = new();
    private readonly ConcurrentDictionary<LinkAddress, HostPort> _dialled = new();
    private readonly ConcurrentDictionary<HostPort, Lazy<Task<Link>>> _dialling = new();
    private readonly ConcurrentDictionary<LinkAddress, Func<Link, int, LinkAddress, LinkAddress, string?>> _systems = new();
    private readonly ExtendedActorSystem _system;
    private readonly LinkDialler _dialler;
    private readonly Lock _gate = new();
    private volatile LinkTls _tls;
    private volatile LinkAuthorizer? _guard;
    private ICancelable? _nextBeat;
    private LinkListener? _listener;
    private Socket? _reserved;
    private LinkTraffic _past;
    private int _sharing;
    private volatile bool _closed;

    private PeerLinks(ExtendedActorSystem system)
    {
        _system = system;
        Settings = LinkSettings.Read(system.Settings.Config.GetConfig(LinkSettings.Section));
        _tls = LinkTls.Load(Settings.Certificate);
        _dialler = new LinkDialler(Settings, () => system.Scheduler.Now, peer => _guard?.Refuse(peer));
        Refusals = new RefusalLog(() => NowMs, line => system.Log.Warning("{Text}", line));
    }

    /// <inheritdoc/>
    long ILinkOwner.NowMs => NowMs;

    /// <inheritdoc/>
    long ILinkOwner.NowUs => (long)_system.Scheduler.MonotonicClock.TotalMicroseconds;

    /// <summary>
    /// Whether this program leaves when its actor system ends: its seeds then get a goodbye. Else it is back in a moment.
    /// </summary>
    public bool Leaves { get; set; }

    /// <summary>Sums over all links, those that have ended too.</summary>
    public LinkTraffic Traffic => _links.Values.Aggregate(_past, (sum, link) => sum + link.Traffic);

    /// <summary>Microseconds to each peer that was dialled and back, by the name in its certificate.</summary>
    public IEnumerable<(string Peer, long Microseconds)> RoundTrips =>
        _links.Values.Where(l => l.RoundTripUs > 0).Select(l => (l.Peer.Name, l.RoundTripUs));

    /// <summary>From the configuration.</summary>
    internal LinkSettings Settings { get; }

    /// <summary>Tells the log of peers, and messages of theirs, that were turned away.</summary>
    internal RefusalLog Refusals { get; }

    /// <summary>Address of this actor system.</summary>
    internal LinkAddress Own { get; private set; }

    /// <summary>Null: this peer may send this message to that actor.</summary>
    internal AccessDenied? Judge(PeerIdentity peer, ActorPath? to, object message) => _guard?.Judge(peer, to, message);

    /// <summary>
    /// Gets a <see cref="JoinRequested"/> from each agent that wants to join a cluster; null: the cluster of this system answers.
    /// </summary>
    public IActorRef? Joins { get; set; }

    private long NowMs => (long)_system.Scheduler.MonotonicClock.TotalMilliseconds;

    /// <summary>The links of a system that was made with <see cref="AkkaConfig"/>.</summary>
    public static PeerLinks Of(ActorSystem system) => new Id().Apply(system);

    /// <summary>A seed: lets peers in from now on. Until then they wait at the door.</summary>
    public void Open(LinkAuthorizer guard)
    {
        if (_listener is not { } listener || _guard is not null)
        {
            throw new InvalidOperationException("only a seed opens its door, and only once");
        }

        _guard = guard;
        _ = listener.AcceptAsync(() => _tls, guard, WelcomeAsync);
    }

    /// <summary>Asks again about every link that is open, and ends those that are refused now.</summary>
    public void Recheck()
    {
        foreach (var link in _links.Values)
        {
            if (_guard?.Refuse(link.Peer) is { } why)
            {
                _ = link.CloseAsync(GoodbyeCode.Refused, why);
            }
        }
    }

    /// <summary>Shows the certificate that lies on disk now on links that are made from now on.</summary>
    /// <exception cref="UserError">It can't be read; the old one still holds.</exception>
    public void ReloadCertificate() => _tls = LinkTls.Load(Settings.Certificate);

    /// <summary>A link to a seed: the one there is, or a new one.</summary>
    /// <param name="seed">Where it is dialled; the seed may call itself otherwise, behind a name or a translation of addresses.</param>
    /// <param name="stop">Ends the waiting; the link may come all the same.</param>
    /// <returns>The address of the seed's actor system, by which its actors are found.</returns>
    /// <exception cref="LinkException">There is none: why.</exception>
    public async Task<Address> ConnectAsync(HostPort seed, CancellationToken stop) =>
        (await DialAsync(seed).WaitAsync(stop).ConfigureAwait(false)).Address;

    /// <summary>
    /// The own address of the seed that is dialled there, if known. From now on it is dialled when a message is sent to it.
    /// </summary>
    internal Address AddressOf(HostPort seed)
    {
        if (Dialled(seed) is { } known)
        {
            return known.ToAddress();
        }

        var address = LinkAddress.Parse(seed.ToString());
        _dialled.TryAdd(address, seed);
        return address.ToAddress();
    }

    /// <summary>The peer at that address; null: there is no link to it.</summary>
    public PeerIdentity? Who(Address address) => Find(address)?.Peer;

    /// <summary>Milliseconds since anything came from there; null: there is no link to it.</summary>
    public long? SilentMs(Address address) => Find(address) is { } link ? Math.Max(0, NowMs - link.HeardMs) : null;

    /// <summary>How often a peer was left unread for a moment, as it sent more than its share.</summary>
    public long Pauses(Address address) => Find(address)?.Pauses ?? 0;

    /// <summary>Takes part in these links.</summary>
    /// <param name="opened">Takes the channels that peers open; see <see cref="ILinkOwner.Opened"/>.</param>
    /// <returns>The address of the actor system.</returns>
    internal LinkAddress Listen(Func<Link, int, LinkAddress, LinkAddress, string?> opened)
    {
        if (Own == default)
        {
            Own = TakePort();
            _systems[Own] = opened;
            return Own;
        }

        lock (_gate)
        {
            var address = new LinkAddress(SharingHost, FirstSharingPort + _sharing++);
            _systems[address] = opened;
            return address;
        }
    }

    /// <summary>
    /// One who only dials takes a free port too, without listening: by it the address differs from all others on this machine.
    /// </summary>
    private LinkAddress TakePort()
    {
        int port;
        if (Settings.Listens)
        {
            _listener = new LinkListener(Settings, () => _system.Scheduler.Now, Refusals.Add);
            port = _listener.Port;
        }
        else
        {
            _reserved = PortBinder.Reserve(new IPEndPoint(IPAddress.Parse(Settings.Host), Settings.Port));
            port = ((IPEndPoint)_reserved.LocalEndPoint!).Port;
        }

        return LinkAddress.Parse(new HostPort(Settings.PublicHost.Length > 0 ? Settings.PublicHost : Settings.Host, port).ToString());
    }

    /// <summary>The link to an address, or the one by which it is reached.</summary>
    /// <exception cref="LinkException">There is none: why.</exception>
    internal async Task<Link> WayToAsync(Address address)
    {
        if (Find(address) is { } link)
        {
            return link;
        }

        if (_dialled.TryGetValue(LinkAddress.Of(address), out var seed))
        {
            var dialled = await DialAsync(seed).ConfigureAwait(false);
            if (LinkAddress.Of(dialled.Address) == LinkAddress.Of(address))
            {
                return dialled;
            }

            _dialled.TryRemove(LinkAddress.Of(address), out _);
            throw new LinkException($"the seed at {seed} calls itself {dialled.Address}, not {address}");
        }

        if (Settings.Listens)
        {
            throw new LinkException($"{address} has no link here");
        }

        if (address.Host == SharingHost && _links.IsEmpty)
        {
            throw new LinkException($"the link by which {address} is reached has ended");
        }

        // An agent reaches other agents by way of its seed, and whoever has no link yet speaks of a seed.
        return _links.Values.FirstOrDefault()
            ?? await DialAsync(new HostPort(address.Host!.Trim('[', ']'), address.Port!.Value)).ConfigureAwait(false);
    }

    /// <summary>The link to an agent that is here; null: it is not.</summary>
    internal Link? Find(LinkAddress address) => _links.GetValueOrDefault(address);

    /// <inheritdoc/>
    string? ILinkOwner.Opened(Link link, int channel, string to, string from)
    {
        var source = LinkAddress.Parse(from);
        var target = LinkAddress.Parse(to);
        return Settings.Listens && source != LinkAddress.Of(link.Address)
            ? $"you are {link.Address}, not {source}"
            : (_systems.GetValueOrDefault(target) ?? _systems[Own])(link, channel, target, source);
    }

    /// <inheritdoc/>
    void ILinkOwner.Ended(Link link, LinkEnd end)
    {
        lock (_gate)
        {
            _past += link.Traffic with { Links = 0 };
        }

        if (_links.TryRemove(new KeyValuePair<LinkAddress, Link>(LinkAddress.Of(link.Address), link)))
        {
            _system.EventStream.Publish(new LinkEnded(link.Address, link.Peer, end));
        }
    }

    private Link? Find(Address address) => Find(LinkAddress.Of(address));

    private LinkAddress? Dialled(HostPort seed) => _dialled.FirstOrDefault(d => d.Value == seed).Key is { Port: > 0 } known ? known : null;

    /// <summary>Dials a seed, once at a time for all callers.</summary>
    private async Task<Link> DialAsync(HostPort seed)
    {
        if (Dialled(seed) is { } known && Find(known) is { } link)
        {
            return link;
        }

        var dialling = _dialling.GetOrAdd(seed, s => new Lazy<Task<Link>>(() => MakeLinkAsync(s)));
        try
        {
            return await dialling.Value.ConfigureAwait(false);
        }
        catch (LinkException)
        {
            if (await AcceptedAsync(seed).ConfigureAwait(false) is not { } accepted)
            {
                throw;
            }

            return accepted;
        }
        finally
        {
            _dialling.TryRemove(new KeyValuePair<HostPort, Lazy<Task<Link>>>(seed, dialling));
        }
    }

    private async Task<Link> MakeLinkAsync(HostPort seed)
    {
        var (stream, peer, address, reader) = await _dialler.DialAsync(_tls, Own, seed, CancellationToken.None).ConfigureAwait(false);
        if (address == Own || _closed)
        {
            stream.Close();
            throw new LinkException(_closed ? "this system ends" : $"{seed} is this very process");
        }

        var link = new Link(this, stream, peer, address.ToAddress(), dialled: true);
        _dialled[address] = seed;
        _links[address] = link;
        if (_closed)
        {
            // The call that closed all links did not include this one.
            await link.CloseAsync(GoodbyeCode.StartsAnew, "it restarts").ConfigureAwait(false);
            throw new LinkException("this system ends");
        }

        BeatIn(Settings.HeartbeatEvery);
        _ = link.RunAsync(reader);
        _system.EventStream.Publish(new LinkEstablished(link.Address, peer));
        Recheck(); // a revocation during the handshake did not see this link
        return link;
    }

    /// <summary>Sends a heartbeat on each dialled link that has been silent for long enough.</summary>
    private void Beat()
    {
        var now = NowMs;
        var every = (long)Settings.HeartbeatEvery.TotalMilliseconds;
        var next = every;
        foreach (var link in _links.Values.Where(l => l.IsDialled))
        {
            // A timer may be early by what the clock rounds away.
            var due = link.SaidMs + every - now;
            if (due > 5)
            {
                next = Math.Min(next, due);
            }
            else
            {
                link.Beat();
            }
        }

        BeatIn(TimeSpan.FromMilliseconds(next));
    }

    private void BeatIn(TimeSpan time)
    {
        lock (_gate)
        {
            _nextBeat?.Cancel();
            if (!_closed)
            {
                _nextBeat = _system.Scheduler.Advanced.ScheduleOnceCancelable(time + s_leeway, Beat);
            }
        }
    }

    /// <summary>A peer has dialled this seed and sent its hello.</summary>
    private async Task WelcomeAsync(LinkStream stream, PeerIdentity peer, LinkHello hello, FrameReader reader)
    {
        var address = LinkAddress.Parse(hello.Own);
        if (Refusal(peer, address) is { } why)
        {
            Refusals.Add($"connection from {peer.Name} ({peer.Who}) refused: {why}");
            await stream.GoodbyeAsync(GoodbyeCode.Refused, why).ConfigureAwait(false);
            return;
        }

        if (peer.Role == PeerRoles.Seed && await IsCrossedAsync(address).ConfigureAwait(false))
        {
            await stream.GoodbyeAsync(GoodbyeCode.Refused, "this seed has just dialled you").ConfigureAwait(false);
            return;
        }

        var (link, before) = await AnswerAsync(stream, peer, address).ConfigureAwait(false);
        if (before is not null)
        {
            await before.CloseAsync(GoodbyeCode.Refused, "a newer connection takes its place").ConfigureAwait(false);
        }

        _system.EventStream.Publish(new LinkEstablished(link.Address, peer));

        // It may have been revoked during its hello.
        if (_guard!.Refuse(peer) is { } revoked)
        {
            await link.CloseAsync(GoodbyeCode.Refused, revoked).ConfigureAwait(false);
        }

        await link.RunAsync(reader).ConfigureAwait(false);
    }

    /// <summary>Null: a peer may have this address.</summary>
    private string? Refusal(PeerIdentity peer, LinkAddress address)
    {
        if (address == Own)
        {
            return $"{address} is this seed's own address";
        }

        if (Find(address) is not { } holder)
        {
            return null;
        }

        var isSame = (holder.Peer.Name, holder.Peer.Role, holder.Peer.NodeId) == (peer.Name, peer.Role, peer.NodeId);
        var isThere = Equals(holder.Peer.Address, peer.Address) || NowMs - holder.HeardMs > AliveMs;
        return isSame && isThere ? null : $"the address {address} is in use by {holder.Peer.Name} ({holder.Peer.Who}), which is alive";
    }

    private sealed class Id : ExtensionIdProvider<PeerLinks>
    {
        public override PeerLinks CreateExtension(ExtendedActorSystem system) =>
            system.Settings.Setup.Get<PeerLinks>() is { HasValue: true, Value: var shared } ? shared : new(system);
    }
}
