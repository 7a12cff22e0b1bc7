using ClusterMonitor.Seed.Journal;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed;

/// <summary>manager -> singleton: another seed takes over.</summary>
internal sealed record SingletonStopping;

/// <summary>
/// Runs once for all seeds with one database: ledger, alerts and messages, checks, and the fleet as dashboards see it. Its children
/// are the actors that a seed of its own has. Akka's cluster singleton runs it on the seed that has been there longest.
/// </summary>
internal sealed class SeedSingleton : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Courtesy = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(2);

    /// <summary>How long requests wait for the journals to load. Dashboards give up after about this time.</summary>
    private static readonly TimeSpan s_holdTimeout = TimeSpan.FromSeconds(4);

    private readonly ClusterLinkEvidence _sight;
    private readonly SeedActors _actors;
    private readonly string _name;
    private readonly SeedList _seeds;
    private readonly StartupGate _gate;
    private SeedsKnown _known = new();
    private HistorySized _history = new(0, 0);
    private string _warnings = "";
    private string _unlike = "";

    /// <param name="name">What agents call all seeds together.</param>
    /// <param name="sinceMs">Since when this seed is one of them, wall clock.</param>
    public SeedSingleton(
        SeedOptions options, string name, long sinceMs, HostPort address, SqlHistory database, IActorRef region, IActorRef setup)
    {
        var log = Context.GetLogger();
        var incarnation = unchecked((ulong)options.Dice.NextInt64(1, long.MaxValue));
        _name = name;
        _sight = new ClusterLinkEvidence(options.Time);
        var parts = new SingletonDependencies(Context, Self.Path.ToStringWithoutAddress(), name, region, _sight) { SinceMs = sinceMs };
        _seeds = options.Seeds;

        // Before the actors that publish it are started.
        Context.System.EventStream.Subscribe(Self, typeof(JournalLoaded));
        _actors = SeedActors.Start(Context.System, options, address, database, _ => { }, setup, ActorRefs.Nobody, parts);
        _gate = new StartupGate(_actors.Door, [SeedPaths.Membership, SeedPaths.Alerts]);
        log.Info("This seed judges, shows and notifies for all seeds of the database");

        Receive<NodeHello>(hello =>
        {
            _sight.Linked(hello.NodeId, Address.Parse(hello.Address), Sender.Path.Address);
            _actors.Nodes.Forward(hello);
        });
        Receive<SeedSight>(sight =>
        {
            _sight.Hear(Sender, sight);
            Sender.Tell(
                new SingletonHere { Incarnation = incarnation, Loading = _gate.IsLoading, JournalFailing = _actors.Journal.IsFailing },
                Self);
            TellSeeds();
            CompareFiles(address.ToString());
            ShowReports();
        });
        Receive<JournalLoaded>(loaded => _gate.Loaded(loaded.PersistenceId));
        Receive<HoldTimeout>(_ => _gate.StopHolding());
        Receive<SampleBatch>(batch => Context.Child(SingletonDependencies.Samples).Forward(batch));
        Receive<AgentNews>(news =>
        {
            var read = Read(news);
            _sight.Track(read, Sender.Path.Address);
            if (read is not LinkStateChanged { Open: false, Left: false } broken || _sight.Broke(broken.Address))
            {
                _actors.Membership.Tell(read, Self);
            }
        });
        Receive<SingletonStopping>(_ => EndAsync().PipeTo(Self, Self, () => new Stopped(), _ => new Stopped()));
        Receive<Stopped>(_ => Context.Stop(Self));

        // Seeds that don't reach each other have two for a moment. The one that must end hears so within a second; the other one reads then
        // what was written.
        Receive<JournalWriteConflict>(taken =>
        {
            _ = _actors.Outputs.StopAsync();
            foreach (var child in Context.GetChildren())
            {
                Context.Stop(child);
            }

            Timers.StartSingleTimer(nameof(StartAgain), new StartAgain(taken.PersistenceId), Calm);
        });
        Receive<StartAgain>(again =>
        {
            // A seed takes some seconds to end. It must not take the journal back meanwhile, and judge nodes that it no longer hears.
            if (ProgramShutdown.Get(Context.System).Reason is null)
            {
                throw new InvalidOperationException($"another seed wrote the journal of {again.PersistenceId}");
            }

            Context.Stop(Self);
        });
        ReceiveAny(request => _gate.Handle(request, Sender));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(JournalWriteConflict));
        Timers.StartSingleTimer(nameof(HoldTimeout), new HoldTimeout(), s_holdTimeout);
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _ = _actors.Outputs.StopAsync();
    }

    private async Task EndAsync()
    {
        await _actors.Outputs.StopAsync().WaitAsync(Courtesy).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _actors.Membership.Ask<object>(new SeedStopping(), Courtesy).ConfigureAwait(false);
    }

    /// <summary>An agent reports to one of the seeds, and knows the others as further addresses of the same one.</summary>
    private void TellSeeds()
    {
        var roster = _seeds.Now;
        var inUse = roster.Seeds.Select(s => s.Addresses[^1]);
        var revoked = roster.Gone
            .SelectMany(s => s.Addresses.Except(inUse).Select(a => new SeedPlace { Name = s.Name, Address = a.ToString() }))
            .ToList();
        var places = _sight.Places.Except(revoked.Select(r => r.Address)).ToList();
        var known = new SeedsKnown
        {
            Together = places.Count > 1,
            Others = { places.Select(p => new SeedPlace { Name = _name, Address = p }) },
            Revoked = { revoked },

            // For agents that still know a standby seed from before the move. The monitor keeps its name when that seed is revoked.
            Gone = { roster.Gone.Select(s => s.Name).Where(name => name != _name) },
        };
        if (!known.Equals(_known))
        {
            _known = known;
            _actors.Nodes.Tell(known, Self);
            _actors.Door.Tell(known, Self);
        }
    }

    private void ShowReports()
    {
        if (_sight.Warnings is var warnings && warnings != _warnings)
        {
            _warnings = warnings;
            _actors.Fleet.Tell(new WarningRaised("seeds", warnings), Self);
        }

        if (_sight.History is var history && history != _history)
        {
            _history = history;
            _actors.Fleet.Tell(history, Self);
        }
    }

    /// <summary>Each seed has files of its own, and people forget to copy them.</summary>
    private void CompareFiles(string own)
    {
        var unlike = _sight.FilesUnlike(own);
        var text = unlike.Count == 0 ? ""
            : string.Join("; ", unlike.Select(u => $"seed {u.Place} has another {u.File}"))
                + $": copy that of {own}, which counts now, or another one may count when a seed ends";
        if (text != _unlike)
        {
            _unlike = text;
            _actors.Fleet.Tell(new WarningRaised("files of seeds", text), Self);
        }
    }

    private static object Read(AgentNews news)
    {
        var address = Address.Parse(news.Address);
        return news.NewsCase switch
        {
            AgentNews.NewsOneofCase.Status => new MemberStatusChanged(address, (MemberStatus)news.Status, IsSeed: false),
            AgentNews.NewsOneofCase.Reachable => new ReachabilityChanged(address, news.Reachable),
            AgentNews.NewsOneofCase.Linked => new LinkStateChanged(address, Open: true, ""),
            _ => new LinkStateChanged(address, Open: false, news.Unlinked, news.Left),
        };
    }

    private sealed record Stopped;

    private sealed record HoldTimeout;

    private sealed record StartAgain(string PersistenceId);
}
