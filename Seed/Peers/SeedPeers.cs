namespace ClusterMonitor.Seed.Peers;

/// <summary>
/// The other seeds of the cluster: greets each of them every second, knows which of them are alive, and carries the messages between
/// the seeds' actors. It decides nothing about nodes. A single seed does nothing here.
/// </summary>
internal sealed class SeedPeers : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan HelloEvery = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Time without the seed that sends notifications before another one takes over: a link that breaks for a moment must not make two
    /// send.
    /// </summary>
    private static readonly TimeSpan SpeakerPatience = TimeSpan.FromSeconds(10);

    private readonly SeedIdentity _self;
    private readonly SeedList _seeds;
    private readonly PeersDependencies _needs;
    private readonly TimeProvider _clock;
    private readonly Dictionary<string, Peer> _living = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _otherModeHeardAt = new(StringComparer.Ordinal);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly long _since;
    private IReadOnlyList<string> _gone = [];
    private string _speaker = "";
    private ulong? _checks;
    private IReadOnlyList<string> _differing = [];
    private long _speakerHeardAt;

    /// <param name="seeds">All that are known; it is completed here.</param>
    public SeedPeers(SeedIdentity self, SeedList seeds, PeersDependencies needs, TimeProvider clock)
    {
        _self = self;
        _seeds = seeds;
        _needs = needs;
        _clock = clock;
        _since = clock.GetTimestamp();
        Receive<Tick>(_ => OnTick());
        Receive<SeedHello>(Heard);
        Receive<DisassociatedEvent>(e => Lose(p => p.Speaks.Path.Address.Equals(e.RemoteAddress), "the link is broken"));
        Receive<SeedsGone>(gone =>
        {
            _gone = gone.Names;
            _seeds.Learn(seeds => seeds.Told([], _gone));
            Lose(p => _gone.Contains(p.Name), "it was taken out of the cluster");
            Known();
        });
        Receive<ToPeers>(news =>
        {
            foreach (var peer in _living.Values.Where(p => news.Only is null || news.Only == p.Name))
            {
                peer.Speaks.Tell(news.Message, Self);
            }
        });
        Receive<ChecksRead>(read => _checks = read.Hash);
        Said<NodesSeen>(needs.Membership);
        Said<OperatorsSaid>(needs.Membership);
        Said<CertificatesNoted>(needs.Trust);
        Said<AlertsSaid>(needs.Alerts);
        Said<KeepRule>(needs.Setup);
        Said<KeepReceiver>(needs.Setup);
        Said<KeepMaintenance>(needs.Setup);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<KnownSeed> Others => _seeds.Now.Seeds.Where(s => s.Name != _self.Name);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        if (HostPort.TryParse(_self.Address, null, out var own, out _))
        {
            _seeds.Learn(seeds => seeds.Told([(_self.Name, own)], []));
        }

        _needs.Trust.Tell(new SeedsGoneQuery(), Self);
        Known();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void Said<T>(ICanTell listener)
        where T : IMessage => Receive<T>(message =>
    {
        // A seed without a hello is heard after its hello: it then repeats everything.
        if (_living.Values.FirstOrDefault(p => p.Speaks.Path.Address.Equals(Sender.Path.Address)) is { } peer)
        {
            listener.Tell(new PeerMessage(peer.Name, message), Self);
        }
    });

    private void OnTick()
    {
        var hello = Hello();
        foreach (var address in Others.SelectMany(s => s.Addresses))
        {
            Context.ActorSelection(SeedActorPaths.Of(Context.System, address, SeedPaths.Peers)).Tell(hello, Self);
        }

        Lose(p => _clock.GetElapsedTime(p.HeardAt) > Patience, "it is silent");
        ChooseSpeaker();
        CompareChecks();
        foreach (var (name, _) in _otherModeHeardAt.Where(p => _clock.GetElapsedTime(p.Value) > SpeakerPatience).ToList())
        {
            _otherModeHeardAt.Remove(name);
            _needs.Fleet.Tell(new WarningRaised($"mode of {name}", ""), Self);
        }
    }

    /// <summary>Each seed has a file of its own, and people forget to copy it.</summary>
    private void CompareChecks()
    {
        List<string> differing = [.. _living.Values
            .Where(p => p.Checks is { } theirs && _checks is { } own && theirs != own)
            .Select(p => p.Name)
            .Order(StringComparer.Ordinal)];
        if (!differing.SequenceEqual(_differing))
        {
            _differing = differing;
            _needs.Checks.Tell(new ChecksDiffer(differing), Self);
        }
    }

    /// <summary>
    /// The one that has lived longest speaks to people. It is waited for when it is away, and one that has just started waits to hear of an
    /// older one.
    /// </summary>
    private void ChooseSpeaker()
    {
        var starts = _speaker.Length == 0;
        if (_living.TryGetValue(_speaker, out var speaks))
        {
            _speakerHeardAt = speaks.HeardAt;
        }
        else if (_speaker != _self.Name
            && !(starts && _living.Count > 0)
            && _clock.GetElapsedTime(starts ? _since : _speakerHeardAt) < (starts ? Patience : SpeakerPatience))
        {
            return;
        }

        var oldest = _living.Values.OrderBy(p => p.StartedMs).ThenBy(p => p.Name, StringComparer.Ordinal).FirstOrDefault();
        var chosen = oldest is not null && (oldest.StartedMs, oldest.Name).CompareTo((_self.StartedMs, _self.Name)) < 0
            ? new LeaderElected(oldest.Name, oldest.Speaks.Path.Address)
            : new LeaderElected(_self.Name, null);
        if (chosen.Name != _speaker)
        {
            _speaker = chosen.Name;
            _speakerHeardAt = _clock.GetTimestamp();
            _needs.Alerts.Tell(chosen, Self);
        }
    }

    private SeedHello Hello()
    {
        var hello = new SeedHello
        {
            Name = _self.Name,
            Address = _self.Address,
            Incarnation = _self.Incarnation,
            StartedMs = _self.StartedMs,
            SharesDatabase = _needs.SharesDatabase,
            HasAuthority = _needs.HasAuthority,
        };
        hello.Others.Add(Others.Where(s => s.Name.Length > 0).Select(PlaceOf));
        if (_checks is { } checks)
        {
            hello.Checks = checks;
        }

        return hello;
    }

    private void Heard(SeedHello hello)
    {
        if (hello.Name == _self.Name || _gone.Contains(hello.Name) || !HostPort.TryParse(hello.Address, null, out var address, out _))
        {
            return;
        }

        // With a shared database, the table of seeds is the source of the other addresses.
        var others = SeedRoster.Places(hello.Others.Where(o => o.Name != _self.Name && !_needs.SharesDatabase));
        var before = _seeds.Now;
        _seeds.Learn(seeds => seeds.Told([(hello.Name, address), .. others], _gone));
        if (!ReferenceEquals(before, _seeds.Now) || !Timers.IsTimerActive(nameof(Tick)))
        {
            Known();
        }

        if (hello.HasSharesDatabase && hello.SharesDatabase != _needs.SharesDatabase)
        {
            RejectOtherMode(hello);
            return;
        }

        var isNew = !_living.TryGetValue(hello.Name, out var peer) || peer.Incarnation != hello.Incarnation || !peer.Speaks.Equals(Sender);
        _living[hello.Name] = new Peer(hello.Name, Sender, hello.Incarnation, hello.StartedMs, _clock.GetTimestamp())
        {
            Checks = hello.HasChecks ? hello.Checks : null,
        };
        if (isNew)
        {
            _log.Info("Seed {Seed} at {Address} is there", hello.Name, hello.Address);
            ChooseSpeaker();
            Tell(new PeerAppeared(hello.Name));

            // It may have been started just now, and wait for a second otherwise.
            Sender.Tell(Hello(), Self);
        }
    }

    /// <summary>Seeds with and without a shared database would each send every notification. The seed with the CA decides.</summary>
    private void RejectOtherMode(SeedHello hello)
    {
        var isNew = !_otherModeHeardAt.ContainsKey(hello.Name);
        _otherModeHeardAt[hello.Name] = _clock.GetTimestamp();
        if (!isNew)
        {
            return;
        }

        var (shared, standby) = hello.SharesDatabase ? (hello.Name, _self.Name) : (_self.Name, hello.Name);
        var text = $"seed {shared} uses a shared database and seed {standby} keeps its own, so both would notify: give them the same "
            + $"{SeedStorage.StoreKey}, or remove one with Seed cert revoke";
        _log.Warning("{Text}", text);
        _needs.Fleet.Tell(new WarningRaised($"mode of {hello.Name}", text), Self);
        Sender.Tell(Hello(), Self);
        if (hello.HasAuthority && !_needs.HasAuthority)
        {
            _ = CoordinatedShutdown.Get(Context.System).Run(new SeedRejected(text));
        }
    }

    private void Lose(Func<Peer, bool> which, string why)
    {
        foreach (var peer in _living.Values.Where(which).ToList())
        {
            _living.Remove(peer.Name);
            _log.Warning("Seed {Seed} is gone: {Why}", peer.Name, why);
            Tell(new PeerLost(peer.Name));
        }
    }

    private void Tell(object news)
    {
        _needs.Membership.Tell(news, Self);
        _needs.Trust.Tell(news, Self);
        _needs.Alerts.Tell(news, Self);
        _needs.Setup.Tell(news, Self);
    }

    private void Known()
    {
        if (!Others.Any() && _gone.Count == 0)
        {
            return;
        }

        if (!Timers.IsTimerActive(nameof(Tick)))
        {
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, HelloEvery);
        }

        var known = new SeedsKnown();
        known.Others.Add(Others.Where(s => s.Name.Length > 0).Select(PlaceOf));
        known.Gone.Add(_gone);
        _needs.Nodes.Tell(known, Self);
        _needs.Door.Tell(known, Self);
        _needs.Setup.Tell(known, Self);
    }

    /// <summary>The seed's most recent address.</summary>
    private static SeedPlace PlaceOf(KnownSeed seed) => new() { Name = seed.Name, Address = seed.Addresses[^1].ToString() };

    private sealed record Peer(string Name, IActorRef Speaks, ulong Incarnation, long StartedMs, long HeardAt)
    {
        /// <summary>Hash of the services that it checks; null: unknown.</summary>
        public ulong? Checks { get; init; }
    }

    private sealed record Tick;
}
