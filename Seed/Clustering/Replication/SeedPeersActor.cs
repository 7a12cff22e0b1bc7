using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Clustering.Replication;

/// <summary>
/// Tracks the liveness of peer seeds through heartbeats sent every second, and relays messages between the actors of different seeds. Idle
/// in single-seed deployments.
/// </summary>
internal sealed class SeedPeersActor : ReceiveActor, IWithTimers
{
    private const int DeliveriesPerMessage = 100;
    private const string OutdatedSeedsKey = "outdated seeds";

    private readonly SeedIdentity _self;
    private readonly SeedRosterStore _seeds;
    private readonly SeedPeersDependencies _dependencies;
    private readonly TimeProvider _clock;
    private readonly Dictionary<string, Peer> _activePeers = new(StringComparer.Ordinal);
    private readonly Dictionary<Address, string> _peerNamesByAddress = [];
    private readonly Dictionary<string, long> _modeMismatchTimestamps = new(StringComparer.Ordinal);
    private readonly PeerVersions _peerVersions = new();
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ConfigReplicator _replicator;
    private readonly AlertMessageChunker _chunker;
    private readonly UnreachablePeers _unreachablePeers;
    private readonly LeaderElection _election;
    private IDisposable? _configSubscription;
    private IReadOnlyList<string> _removedSeeds = [];
    private ulong? _checksHash;
    private IReadOnlyList<string> _peersWithDifferentChecks = [];
    private long _announcedRankMs;
    private bool _isJournalFailing;

    /// <param name="seeds">The list of known seeds, which this actor updates as it discovers peers.</param>
    public SeedPeersActor(SeedIdentity self, SeedRosterStore seeds, SeedPeersDependencies dependencies, TimeProvider clock)
    {
        _self = self;
        _seeds = seeds;
        _dependencies = dependencies;
        _clock = clock;
        _election = new LeaderElection(self, dependencies.Leadership, clock);
        var maxFrameBytes = Context.System.Settings.Config.GetInt(LinkSettings.Section + ".maximum-frame-size");
        _replicator = new ConfigReplicator(dependencies.Config, maxFrameBytes, clock, SendToPeer, dependencies.Problems);
        _unreachablePeers = new UnreachablePeers(dependencies.Problems, clock);
        _chunker = new AlertMessageChunker(maxFrameBytes);
        _isJournalFailing = dependencies.WasJournalFailing;
        Receive<JournalStatusChanged>(status => _isJournalFailing = status.IsFailing);
        Receive<ConfigStoreChanged>(_replicator.OnLocalChange);
        ReceiveFromPeers<ConfigEntriesChanged>((_, message) => _replicator.Handle(message));
        ReceiveFromPeers<ConfigSyncRequest>(_replicator.Handle);
        ReceiveFromPeers<ConfigSyncResponse>(_replicator.Handle);
        Receive<SeedListQuery>(_ => SeedListBuilder
            .BuildAsync(GetSeedListRows(), dependencies.Config.Current, clock.GetUtcNow().ToUnixTimeMilliseconds()).PipeTo(Sender, Self));
        Receive<SeedStatusRequest>(_ => SendStatus());
        ReceiveFromPeers<SeedStatusResponse>((peer, status) => _peerVersions.Record(peer, _activePeers[peer].Incarnation, status.Version));
        Receive<QueryRefused>(_ => { }); // The peer is busy. Its next hello repeats the status request.
        Receive<Tick>(_ => OnTick());
        Receive<SeedHello>(HandleHello);
        Receive<DisassociatedEvent>(e => RemovePeers(p => p.Actor.Path.Address.Equals(e.RemoteAddress), "connection lost"));
        Receive<RevokedSeeds>(removed =>
        {
            _removedSeeds = removed.Names;
            _seeds.Update(seeds => seeds.Merge([], _removedSeeds));
            RemovePeers(p => _removedSeeds.Contains(p.Name), "removed from the cluster");
            PublishSeedList();
        });
        Receive<SendToPeers>(message =>
        {
            foreach (var peer in _activePeers.Values.Where(p => message.TargetSeed is null || message.TargetSeed == p.Name))
            {
                peer.Actor.Tell(message.Message, Self);
            }
        });
        Receive<ChecksHashReported>(read => _checksHash = read.Hash);
        ForwardFromPeers<NodeObservationsUpdate>(dependencies.Replicated?.Membership);
        ForwardFromPeers<OperatorCommandsUpdate>(dependencies.Replicated?.Membership);
        ForwardFromPeers<CertificatesUpdate>(dependencies.Trust);
        Receive<AlertsUpdate>(chunk =>
        {
            // Include peers that timed out. The leader does not resend its events, because it is unaware of the timeout.
            if (_peerNamesByAddress.TryGetValue(Sender.Path.Address, out var peer) && !_removedSeeds.Contains(peer)
                && _chunker.Reassemble(peer, chunk) is { } message)
            {
                dependencies.AlertSubscriber?.Tell(new PeerMessage(peer, message), Self);
            }
        });
        ForwardFromPeers<AuditPull>(dependencies.Replicated?.Audit);
        ForwardFromPeers<AuditBatch>(dependencies.Replicated?.Audit);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<KnownSeed> OtherSeeds => _seeds.Current.Seeds.Where(s => s.Name != _self.Name);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        var self = Self;
        _configSubscription = _dependencies.Config.Subscribe(change => self.Tell(change, ActorRefs.NoSender));
        if (HostPort.TryParse(_self.Address, null, out var selfAddress, out _))
        {
            _seeds.Update(seeds => seeds.Merge([(_self.Name, selfAddress)], []));
        }

        _dependencies.Trust.Tell(new GetRevokedSeeds(), Self);
        PublishSeedList();
    }

    protected override void PostStop()
    {
        _configSubscription?.Dispose();
        Context.System.EventStream.Unsubscribe(Self);
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        // Must precede the next hello, whose rank would otherwise make the new leader step down.
        if (!_dependencies.SharesDatabase && _dependencies.Leadership.WasSuspended)
        {
            _dependencies.Leadership.RecordResume();
            ElectLeader();
        }

        return base.AroundReceive(receive, message);
    }

    /// <param name="target">The recipient, or null to drop the messages because the seeds share a database.</param>
    private void ForwardFromPeers<T>(ICanTell? target)
        where T : IMessage => ReceiveFromPeers<T>((peer, message) => target?.Tell(new PeerMessage(peer, message), Self));

    private void ReceiveFromPeers<T>(Action<string, T> handler) => Receive<T>(message =>
    {
        // Messages that arrive before the handshake can be dropped, because the peer resends its state afterward.
        if (_activePeers.Values.FirstOrDefault(p => p.Actor.Path.Address.Equals(Sender.Path.Address)) is { } peer)
        {
            handler(peer.Name, message);
        }
    });

    private void SendToPeer(string name, IMessage message) => _activePeers[name].Actor.Tell(message, Self);

    /// <summary>
    /// Must precede a hello that can make the peer take over. An alerts actor that has crashed or stalled has not replicated the latest
    /// deliveries, so the peer would repeat them.
    /// </summary>
    private void SendRecentDeliveries(ICanTell peer)
    {
        foreach (var batch in _dependencies.RecentDeliveries?.Chunk(DeliveriesPerMessage) ?? [])
        {
            peer.Tell(new AlertsUpdate { Events = { batch.Select(delivery => new ReplicatedAlertEvent { Delivered = delivery }) } }, Self);
        }
    }

    private void OnTick()
    {
        var hello = CreateHello();
        foreach (var address in OtherSeeds.SelectMany(s => s.Addresses))
        {
            var peer = _dependencies.SelectPeer(Context.System, address);
            if (hello.StartedMs != _announcedRankMs)
            {
                SendRecentDeliveries(peer);
            }

            peer.Tell(hello, Self);
        }

        _announcedRankMs = hello.StartedMs;
        RemovePeers(HasTimedOut, "heartbeat timed out");
        ElectLeader();
        CompareChecks();
        var absent = OtherSeeds.Select(seed => seed.Name).Where(name => name.Length > 0 && !_activePeers.ContainsKey(name));
        _unreachablePeers.Update(absent.Where(name => _peerVersions.GetRefusal(name) is null));
        var refusals = OtherSeeds.Select(seed => _peerVersions.GetRefusal(seed.Name)).OfType<string>();
        _dependencies.Problems.SetAndLog(SeedProblemKind.General, OutdatedSeedsKey, SeedProblem.Summarize(refusals));
        var expired = _modeMismatchTimestamps.Where(p => _clock.GetElapsedTime(p.Value) > LeaderElection.LeaderTimeout).ToList();
        foreach (var (name, _) in expired)
        {
            _modeMismatchTimestamps.Remove(name);
            _dependencies.Problems.Set(SeedProblemKind.General, $"database mode of {name}", "");
        }
    }

    private bool HasTimedOut(Peer peer) => _clock.GetElapsedTime(peer.LastSeenTimestamp) > LeaderElection.PeerTimeout
        && !_dependencies.IsDelayedByBacklog(peer.Actor.Path.Address);

    /// <summary>
    /// Detects configuration drift between seeds. Each seed has its own checks file, which must be synchronized manually.
    /// </summary>
    private void CompareChecks()
    {
        List<string> mismatchedPeers = [.. _activePeers.Values
            .Where(p => p.ChecksHash is { } peerHash && _checksHash is { } localHash && peerHash != localHash)
            .Select(p => p.Name)
            .Order(StringComparer.Ordinal)];
        if (!mismatchedPeers.SequenceEqual(_peersWithDifferentChecks))
        {
            _peersWithDifferentChecks = mismatchedPeers;
            _dependencies.Replicated?.Checks.Tell(new CheckConfigMismatchChanged(mismatchedPeers), Self);
        }
    }

    private void ElectLeader()
    {
        var candidates = _activePeers.Values
            .Select(p => new LeaderCandidate(p.Name, p.Actor.Path.Address, p.StartedAtMs, p.LastSeenTimestamp));
        if (_election.Run([.. candidates], hasMissingPeer: OtherSeeds.Any(seed => !_activePeers.ContainsKey(seed.Name))) is { } elected)
        {
            _dependencies.Replicated?.Alerts.Tell(elected, Self);
            _dependencies.Replicated?.Checks.Tell(elected, Self);
        }
    }

    private void SendStatus()
    {
        var store = _dependencies.Config;
        _dependencies.Fleet.Ask<int>(new GetConnectedNodeCount(), SeedListBuilder.StatusTimeout).PipeTo(
            Sender,
            Self,
            nodeCount => new SeedStatusResponse
            {
                Version = _self.Version,
                NodeCount = nodeCount,
                IsConfigUpToDate = store.IsUpToDate,
                ConfigDigest = store.Current.Digest,
            },
            _ => new QueryRefused { Reason = QueryRefusal.Unavailable, Text = "the seed is busy" });
    }

    private List<SeedListRow> GetSeedListRows()
    {
        var leader = GetLeaderName();
        List<SeedListRow> rows = [new(_self.Name, _self.Address, _self.Name == leader, SeedState.Up, Self)];
        foreach (var seed in OtherSeeds.Where(s => s.Name.Length > 0))
        {
            var peer = _activePeers.GetValueOrDefault(seed.Name);
            var state = peer is not null ? SeedState.Up
                : _modeMismatchTimestamps.ContainsKey(seed.Name) || _peerVersions.GetRefusal(seed.Name) is not null ? SeedState.Incompatible
                : SeedState.Unreachable;
            rows.Add(new SeedListRow(seed.Name, seed.Addresses[^1].ToString(), seed.Name == leader, state, peer?.Actor));
        }

        return rows;
    }

    private string? GetLeaderName()
    {
        if (!_dependencies.SharesDatabase)
        {
            return OtherSeeds.Any() ? _election.LeaderName : _self.Name;
        }

        // Akka runs the cluster singleton on the oldest member.
        var cluster = Cluster.Get(Context.System);
        var oldest = cluster.State.Members.Where(m => m.Status is MemberStatus.Up or MemberStatus.Leaving).Min(Member.AgeOrdering)?.Address;
        return oldest is null ? null
            : oldest.Equals(cluster.SelfAddress) ? _self.Name
            : OtherSeeds.FirstOrDefault(s => s.Addresses[^1] == new HostPort(oldest.Host!, oldest.Port!.Value))?.Name;
    }

    private SeedHello CreateHello()
    {
        var hello = new SeedHello
        {
            Name = _self.Name,
            Address = _self.Address,
            Version = _self.Version,
            Incarnation = _self.Incarnation,
            StartedMs = SeedLeadership.GetRankMs(_self.StartedAtMs, _dependencies.Leadership.Outage),
            SharesDatabase = _dependencies.SharesDatabase,
            HasAuthority = _dependencies.HasCaKey,
            Config = _replicator.GetState(),
            TimeMs = _clock.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        hello.Others.Add(OtherSeeds.Where(s => s.Name.Length > 0).Select(GetLatestEndpoint));
        if (_checksHash is { } checksHash)
        {
            hello.Checks = checksHash;
        }

        if (!_dependencies.SharesDatabase)
        {
            PeerProblems.Write(hello, _dependencies.Problems, _isJournalFailing);
        }

        return hello;
    }

    private void HandleHello(SeedHello hello)
    {
        if (hello.Name == _self.Name || _removedSeeds.Contains(hello.Name)
            || !HostPort.TryParse(hello.Address, null, out var address, out _))
        {
            return;
        }

        // With a shared database, the addresses of other seeds come from the seeds table.
        var others = SeedRoster.ParseAddresses(hello.Others.Where(o => o.Name != _self.Name && !_dependencies.SharesDatabase));
        var previousSeeds = _seeds.Current;
        _seeds.Update(seeds => seeds.Merge([(hello.Name, address), .. others], _removedSeeds));
        if (!ReferenceEquals(previousSeeds, _seeds.Current) || !Timers.IsTimerActive(nameof(Tick)))
        {
            PublishSeedList();
        }

        if (hello.SharesDatabase != _dependencies.SharesDatabase)
        {
            HandleModeMismatch(hello);
            return;
        }

        if (!CheckVersion(hello))
        {
            return;
        }

        var isNew = !_activePeers.TryGetValue(hello.Name, out var peer) || peer.Incarnation != hello.Incarnation
            || !peer.Actor.Equals(Sender);
        _activePeers[hello.Name] = new Peer(hello.Name, Sender, hello.Incarnation, hello.StartedMs, _clock.GetTimestamp())
        {
            ChecksHash = hello.HasChecks ? hello.Checks : null,
        };
        if (isNew)
        {
            _peerNamesByAddress[Sender.Path.Address] = hello.Name;
            _log.Info("Connected to seed {Seed} at {Address}", hello.Name, hello.Address);
            SendRecentDeliveries(Sender);
            ElectLeader();

            // Reply immediately so that a newly started peer does not have to wait for the next heartbeat.
            Sender.Tell(CreateHello(), Self);
            NotifySubscribers(new PeerConnected(hello.Name, new PeerLink(Sender, _chunker)));
            _replicator.OnDisconnected(hello.Name);
        }

        PeerProblems.Read(hello, _dependencies.Problems);
        _dependencies.Config.Clock.RecordPeerTime(hello.Name, hello.TimeMs);
        _replicator.OnHeartbeat(hello.Name, hello.Config);
        _dependencies.Replicated?.Audit.Tell(new AuditPeerSeen(hello.Name), Self);
    }

    /// <summary>
    /// Returns false if the peer is known to be too old. A peer whose hello has no version is accepted until it has sent its status,
    /// because waiting for the status would leave a busy peer out of the election.
    /// </summary>
    private bool CheckVersion(SeedHello hello)
    {
        if (!_peerVersions.TryRecord(hello))
        {
            Sender.Tell(new SeedStatusRequest(), Self);
            return true;
        }

        if (_peerVersions.GetRefusal(hello.Name) is not { } refusal)
        {
            return true;
        }

        RemovePeers(peer => peer.Name == hello.Name, "unsupported version");
        _peerNamesByAddress.Remove(Sender.Path.Address);
        if (_dependencies.SharesDatabase)
        {
            SeparateClusterMembers(hello, refusal);
        }

        return false;
    }

    /// <summary>Seeds that share a database host each other's nodes, so the one that started later must leave the cluster.</summary>
    private void SeparateClusterMembers(SeedHello hello, string refusal)
    {
        // The peer shows the problems in a hello, which these seeds otherwise omit.
        Sender.Tell(new SeedHello(CreateHello()) { Problems = { [OutdatedSeedsKey] = refusal } }, Self);
        if (hello.StartedMs < _self.StartedAtMs)
        {
            _ = CoordinatedShutdown.Get(Context.System).Run(new SeedRejectedShutdownReason($"{refusal}, or stop it first"));
        }
        else
        {
            Cluster.Get(Context.System).Leave(Sender.Path.Address);
        }
    }

    /// <summary>
    /// Handles a peer with a different database mode, which would cause duplicate notifications. The seed that holds the CA key takes
    /// precedence.
    /// </summary>
    private void HandleModeMismatch(SeedHello hello)
    {
        var isNew = !_modeMismatchTimestamps.ContainsKey(hello.Name);
        _modeMismatchTimestamps[hello.Name] = _clock.GetTimestamp();
        if (!isNew)
        {
            return;
        }

        var (shared, standby) = hello.SharesDatabase ? (hello.Name, _self.Name) : (_self.Name, hello.Name);
        var text = $"seed {shared} uses a shared database but seed {standby} does not, which would cause duplicate notifications; "
            + $"configure the same "
            + $"{SeedStorageOptions.StoreKey} on both, or remove one with `clustermonitor cert revoke`";
        _log.Warning("Settings mismatch: {Detail}", text);
        _dependencies.Problems.Set(SeedProblemKind.General, $"database mode of {hello.Name}", text);
        Sender.Tell(CreateHello(), Self);
        if (hello.HasAuthority && !_dependencies.HasCaKey)
        {
            _ = CoordinatedShutdown.Get(Context.System).Run(new SeedRejectedShutdownReason(text));
        }
    }

    private void RemovePeers(Func<Peer, bool> predicate, string reason)
    {
        foreach (var peer in _activePeers.Values.Where(predicate).ToList())
        {
            _activePeers.Remove(peer.Name);
            _replicator.OnDisconnected(peer.Name);
            _log.Warning("Disconnected from seed {Seed}: {Reason}", peer.Name, reason);
            NotifySubscribers(new PeerDisconnected(peer.Name));
        }
    }

    private void NotifySubscribers(object message)
    {
        _dependencies.Replicated?.Membership.Tell(message, Self);
        _dependencies.Trust.Tell(message, Self);
        _dependencies.AlertSubscriber?.Tell(message, Self);
    }

    private void PublishSeedList()
    {
        if (!OtherSeeds.Any() && _removedSeeds.Count == 0)
        {
            return;
        }

        if (!Timers.IsTimerActive(nameof(Tick)))
        {
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, LeaderElection.HeartbeatInterval);
        }

        var seedList = new KnownSeeds();
        seedList.Others.Add(OtherSeeds.Where(s => s.Name.Length > 0).Select(GetLatestEndpoint));
        seedList.Gone.Add(_removedSeeds);
        _dependencies.Replicated?.Nodes.Tell(seedList, Self);
        _dependencies.Replicated?.QueryRouter.Tell(seedList, Self);
    }

    private static SeedEndpoint GetLatestEndpoint(KnownSeed seed) => new() { Name = seed.Name, Address = seed.Addresses[^1].ToString() };

    private sealed record Peer(string Name, IActorRef Actor, ulong Incarnation, long StartedAtMs, long LastSeenTimestamp)
    {
        /// <summary>The hash of the peer's check configuration, or null if unknown.</summary>
        public ulong? ChecksHash { get; init; }
    }

    private sealed class PeerLink(IActorRef peer, AlertMessageChunker chunker) : ICanTell
    {
        public void Tell(object message, IActorRef? sender)
        {
            foreach (var chunk in chunker.Split((IMessage)message))
            {
                peer.Tell(chunk, sender);
            }
        }
    }

    private sealed record Tick;
}
