using ClusterMonitor.Seed.Checks.Judging;
using ClusterMonitor.Seed.Checks.Mesh;
using ClusterMonitor.Seed.Checks.Reading;
using ClusterMonitor.Seed.Journal;
using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Checks;

/// <summary>
/// Passes the agents' results, the states of nodes, the file and time to the <see cref="ChecksEngine"/>, its events to the journal, its
/// plan to the agents and its verdicts to alerts and dashboards.
/// </summary>
internal sealed class ChecksActor : WriteBehindActor<ChecksState>
{
    private readonly ChecksSettings _settings;
    private readonly ChecksDependencies _needs;
    private readonly CheckTrials _trials = new();
    private readonly LongPollSubscribers<ChecksFrame> _viewers;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly AgentMesh? _mesh;
    private ChecksEngine _engine;
    private long _shownVersion;
    private string _problem = "";
    private IReadOnlyList<string> _differing = [];
    private ServicesKnown? _known;

    public ChecksActor(ChecksSettings settings, ChecksDependencies needs)
        : base(SeedPaths.Checks, settings.Pace, needs.Clock)
    {
        _settings = settings;
        _needs = needs;
        _mesh = settings.Mesh ? new AgentMesh(settings.SeedName) : null;
        _engine = Engine();
        _viewers = new LongPollSubscribers<ChecksFrame>(settings.SeedIncarnation, FrameSince, this);
        Await(Meanwhile);
    }

    private enum Time
    {
        Tick,
        Read,
        Watched,
    }

    protected override void Begin()
    {
        _engine = Engine();
        _engine.Start(Now);
        Become(() =>
        {
            Keeping();
            Watching();
            Answering();
        });
        _needs.File.Anew();
        Read();
        _needs.Membership.Tell(new RepublishState(), Self);
        Timers.StartPeriodicTimer(Time.Tick, Time.Tick, _settings.TickEvery);
        Timers.StartPeriodicTimer(Time.Read, Time.Read, _settings.ReadEvery);
        Timers.StartPeriodicTimer(Time.Watched, Time.Watched, _settings.WatchedEvery);
    }

    protected override void Told(string? trouble)
    {
        // Without checks there is nothing to write; other actors report faults of the journal.
        if (_engine.Services.Count > 0 || trouble is null)
        {
            _needs.Fleet.Tell(
                new WarningRaised(SeedPaths.Checks, trouble is null ? "" : "the ledger of services is not written down: " + trouble), Self);
        }
    }

    private ChecksEngine Engine() => new(Book, _settings.SeedName, _settings.OwnNode, _mesh);

    /// <summary>Until the journal is read there is no verdict. Agents and membership repeat everything.</summary>
    private void Meanwhile(object message)
    {
        if (message is ChecksPull or MeshPull or TryCheck or SetMaintenance or EventsQuery or FleetStatusQuery or StateTimelinesQuery)
        {
            Sender.Tell(new QueryRefused
            {
                Text = "the ledger of services is not read from the journal yet; if that lasts, the reason is in the seed's log",
            });
        }
    }

    private void Watching()
    {
        Receive<ChecksSeen>(seen =>
        {
            _engine.Take(seen, Now);
            _trials.Take(seen);
            Say();
        });
        Receive<NodeStatusChanged>(_engine.Take);
        Receive<NodeRemoved>(removed => _engine.Forget(removed.NodeId));
        Receive<ChecksDiffer>(differ =>
        {
            _differing = differ.Seeds;
            _engine.Touch();
        });
        Receive<Time>(time =>
        {
            switch (time)
            {
                case Time.Tick:
                    Tick();
                    break;
                case Time.Read:
                    Read();
                    _needs.Peers.Tell(new ChecksRead(_engine.Hash), Self);
                    break;
                default:
                    Watched();
                    break;
            }
        });
    }

    private void Answering()
    {
        Receive<ChecksPull>(
            pull => pull.Check.Length == 0,
            pull => _viewers.Pull(Sender, pull.SeedIncarnation, pull.KnownVersion, pull.MaxWaitMs, _engine.Version));
        Receive<ChecksPull>(pull => OfService(pull.Check, service => Sender.Tell(new ChecksFrame
        {
            SeedIncarnation = _settings.SeedIncarnation,
            Full = true,
            TimeMs = Now.WallMs,
            Problem = _problem,
            Services = { _engine.Show(service, Now.WallMs, withLedger: true) },
        })));
        Receive<MeshPull>(
            _ => Sender.Tell(_mesh?.Show(Now)
                ?? (object)new QueryRefused { Text = "monitor.seed.mesh is off: agents don't measure how far they are from each other" }));
        Receive<EventsQuery>(query => Sender.Tell(Events(query)));
        Receive<FleetStatusQuery>(
            query => Sender.Tell(new FleetStatus([.. _engine.Services.Values.Select(s => s.ToNode(query.TimeMs))])));
        Receive<StateTimelinesQuery>(query => Sender.Tell(Book.Lives(query)));
        Receive<LongPollExpired>(ended => _viewers.Answer(ended.Viewer));
        Receive<TryCheck>(attempt => OfService(attempt.Check, service => Try(service, Sender)));
        Receive<SetMaintenance>(set => OfService(
            set.Node,
            service => Expect(service, set),
            "no node or service is called \"{0}\": `Tui status` lists nodes, `Tui checks` services"));
        Receive<MaintenanceDue>(due =>
        {
            _engine.Expect(due, Now);
            Say();
        });
        Receive<RepublishState>(_ =>
        {
            // While the file was never read, the removed services are unknown.
            if (_known is { } known)
            {
                _needs.Alerts.Tell(known, Self);
            }

            TellAlerts(_engine.Services.Values);
        });
    }

    /// <summary>Changes of state, also of services whose check was removed.</summary>
    private IMessage Events(EventsQuery query)
    {
        if (query.ToMs < query.FromMs)
        {
            return new QueryRefused { Reason = QueryRefusal.BadRange, Text = "the range ends before it starts" };
        }

        var ledgers = Book.Services.Where(s => query.Node.Length == 0 || s.Key == query.Node).Select(s => s.Value).ToList();
        return query.Node.Length > 0 && ledgers.Count == 0
            ? MembershipQueries.Unknown(query.Node)
            : new EventsAnswer { Services = { AvailabilityHistory.Find(query, ledgers) } };
    }

    private void Tick()
    {
        if (_trials.Pass(Now) | _engine.Pass(Now))
        {
            Assign();
        }

        Say();
        if (_shownVersion != _engine.Version)
        {
            _shownVersion = _engine.Version;
            _viewers.AnswerAll();
        }
    }

    private void Read()
    {
        try
        {
            if (_needs.File.Changed() is not { } checks)
            {
                return;
            }

            if (checks.Count > 0 || _engine.Services.Count > 0)
            {
                _log.Info("{Count} services are checked", checks.Count);
            }

            _problem = "";
            _engine.Use(checks, Now);
            _known = new ServicesKnown([.. checks.Select(c => c.Name)]);
            _needs.Alerts.Tell(_known, Self);
        }
        catch (HoconException e)
        {
            _problem = e.Message;
            _log.Error("The file of checks is broken, the checks before it go on: {Why}", e.Message);
        }

        _needs.Fleet.Tell(
            new WarningRaised(SeedPaths.Checks + "-file", _problem.Length == 0 ? "" : "the file of checks is broken: " + _problem), Self);
        _engine.Touch();
        Tick();
    }

    private void Say()
    {
        var events = _engine.TakeEvents();
        if (events.Count > 0)
        {
            // So that an outage is in the ledger, and not just its start, if this seed dies soon after.
            Timers.StartSingleTimer(nameof(Say), Time.Watched, _settings.WatchedAfterChange);
        }

        Commit(events);
        TellAlerts(_engine.TakeChanged());
    }

    private void Assign() => _needs.Nodes.Tell(new ChecksPlanned(_engine.Assigned(_trials.Tasks)), Self);

    private void TellAlerts(IEnumerable<Service> services)
    {
        foreach (var service in services)
        {
            var standing = service.ToStanding(Now.WallMs);
            var stands = new ServiceStatusChanged(service.Check.Name, service.Check.Labels, service.Machine?.NodeId ?? "", standing);
            _needs.Alerts.Tell(stands with { Warning = service.Warning }, Self);
        }
    }

    private void Watched()
    {
        if (_engine.Services.Count > 0 && Trouble is null)
        {
            var watched = new SeedWatched { TimeMs = Now.WallMs, SeedIncarnation = _settings.SeedIncarnation };
            Book.Apply(watched, Now);
            Commit([watched]);
        }
    }

    private void Try(Service service, IActorRef asker)
    {
        var places = _engine.PlacesOf(service.Check);
        if (places.Count == 0)
        {
            asker.Tell(new QueryRefused { Text = $"nobody can look at {service.Check.Name}: {service.Reason}" });
            return;
        }

        _trials.Begin(service.Check, places, tried => asker.Tell(tried), Now);
        Assign();
    }

    private void Expect(Service service, SetMaintenance set)
    {
        if (MembershipQueries.Refusal(set) is { } refused)
        {
            Sender.Tell(refused);
            return;
        }

        _engine.Expect(service, set, Now);
        var asker = Sender;
        var text = MembershipQueries.Announced(service.Check.Name, set, Now.WallMs);
        Commit(_engine.TakeEvents(), () => asker.Tell(new OperatorDone { Text = text }));
        Say();
    }

    /// <param name="unknown">What to answer when there is none, with {0} for its name.</param>
    private void OfService(string name, Action<Service> then, string unknown = "no service is called \"{0}\": `Tui checks` lists them")
    {
        if (_engine.Services.TryGetValue(name, out var service))
        {
            then(service);
        }
        else
        {
            Sender.Tell(new QueryRefused
            {
                Reason = QueryRefusal.UnknownNode,
                Text = unknown.Replace("{0}", name, StringComparison.Ordinal),
            });
        }
    }

    private ChecksFrame FrameSince(long known)
    {
        var frame = _engine.FrameSince(known, Now.WallMs);
        frame.SeedIncarnation = _settings.SeedIncarnation;
        frame.Problem = _problem;
        frame.Differing.Add(_differing);
        return frame;
    }
}
