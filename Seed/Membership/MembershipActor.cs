using ClusterMonitor.Seed.Journal;

namespace ClusterMonitor.Seed.Membership;

/// <summary>The observer and its time limits.</summary>
/// <param name="SeedName">The observer's name in evidence.</param>
/// <param name="SeedIncarnation">This process of the seed.</param>
/// <param name="Timing">Time limits of the states.</param>
internal sealed record MembershipSettings(string SeedName, ulong SeedIncarnation, AvailabilityTiming Timing)
{
    /// <summary>Interval of the search for overdue nodes; five times as long while all are well.</summary>
    public TimeSpan TickEvery { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How often it is written down that a seed watches: the most by which an absence can be misjudged.</summary>
    public TimeSpan WatchedEvery { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Interval of new percentages.</summary>
    public TimeSpan RefreshEvery { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Since when this seed is one of several with one database, wall clock; null: it has its own. With several, agents speak through
    /// proxies, and only their hello has their address.
    /// </summary>
    public long? SharesSinceMs { get; init; }

    /// <summary>How the ledger is written.</summary>
    public PersistenceOptions Pace { get; init; } = new();
}

/// <summary>
/// Availability: hears cluster, transport, agents and operators, keeps the ledger, and is the only one that takes a
/// node out of the cluster. A change is shown at once, and handed to the journal; it judges on while that can't write.
/// </summary>
internal sealed partial class MembershipActor : WriteBehindActor<MembershipState>
{
    private readonly MembershipSettings _settings;
    private readonly MembershipDependencies _needs;
    private readonly Action<string?> _outcome;
    private readonly Dictionary<string, NodeStanding> _shown = new(StringComparer.Ordinal);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private AvailabilityTracker _watch;
    private MembershipQueries _queries;
    private bool _isCalm;

    /// <summary>Makes the supervisor.</summary>
    /// <param name="needs">The actors and functions that it uses.</param>
    /// <param name="outcome">Called when writing fails or works again: with the reason, or null.</param>
    public MembershipActor(MembershipSettings settings, MembershipDependencies needs, Action<string?> outcome)
        : base(SeedPaths.Membership, settings.Pace, needs.Clock)
    {
        _settings = settings;
        _needs = needs;
        _outcome = outcome;
        (_watch, _queries) = Watch(Book);
        Receive<ReadyQuery>(Ready);
        Await(message =>
        {
            if (Trouble is not null
                && message is AvailabilityQuery or EventsQuery or FleetStatusQuery or StateTimelinesQuery or SetMaintenance or ForgetNode
                    or SeedStopping)
            {
                Sender.Tell(NotNow());
            }
            else
            {
                Stash.Stash();
            }
        });
    }

    private enum Time
    {
        Tick,
        Watched,
        Refresh,
    }

    private (AvailabilityTracker Watch, MembershipQueries Queries) Watch(MembershipState book)
    {
        var watch = new AvailabilityTracker(book, new NodeStateMachine(_settings.SeedName, _settings.Timing));
        return (watch, new MembershipQueries(watch));
    }

    /// <inheritdoc/>
    protected override void Begin()
    {
        (_watch, _queries) = Watch(Book);
        Become(() =>
        {
            Keeping();
            Watching();
            Operating();
            Peering();
        });
        if (_needs.Listener is { } listener)
        {
            Context.ActorOf(listener, "cluster");
        }

        // The seed's absence is written first, and membership is healthy only when that has succeeded: a full disk can still be
        // read.
        var effects = _watch.Start(Now, _settings.SharesSinceMs);
        _needs.Nodes.Tell(new NodesKnown([.. Book.Nodes.Values.Select(n => n.Hello)]), Self);
        Do(effects);
        RefreshStandings(Now.WallMs);

        Watched(started: true, then: null);
        StartTicks(isCalm: false);
        Timers.StartPeriodicTimer(Time.Watched, Time.Watched, _settings.WatchedEvery);
        Timers.StartPeriodicTimer(Time.Refresh, Time.Refresh, _settings.RefreshEvery);
    }

    private void StartTicks(bool isCalm)
    {
        _isCalm = isCalm;
        Timers.StartPeriodicTimer(Time.Tick, Time.Tick, _settings.TickEvery * (isCalm ? 5 : 1));
    }

    private void Tick()
    {
        Do(_watch.Tick(_needs.Evidence, Now));
        TellPeers();

        // Seeds with databases of their own wait for this one's evidence, which is sent with a tick.
        if (_isCalm != (_watch.IsCalm && _peers.Count == 0))
        {
            StartTicks(!_isCalm);
        }
    }

    private void Watching()
    {
        Receive<NodeSampled>(sample =>
        {
            if (!_watch.Knows(sample.NodeId, sample.Incarnation))
            {
                // This actor was restarted and the journal lacks the hello; the agent has no reason to send another one.
                _needs.Nodes.Tell(new ResendClaim(sample.NodeId, sample.Incarnation), Self);
            }

            Do(_watch.Sample(sample, Now));
            ShowSkew(sample);
        });
        Receive<AdmitAgent>(Claim);
        Receive<ReadyQuery>(Ready);
        Receive<PeerRefused>(r => Do(_watch.Refused(r, Now)));
        Receive<MemberStatusChanged>(n => _watch.Members.Set(n.Address, n.Status, n.IsSeed));
        Receive<ReachabilityChanged>(n => _watch.Members.Reach(n.Address, n.IsReachable ? null : Now.MonoMs));
        Receive<LinkStateChanged>(Linked);
        Receive<Time>(time =>
        {
            switch (time)
            {
                case Time.Tick:
                    Tick();
                    break;
                case Time.Watched:
                    Watched(started: false, then: null);
                    break;
                default:
                    RefreshStandings(Now.WallMs);
                    break;
            }
        });
    }

    private void Linked(LinkStateChanged news)
    {
        if (news.Left)
        {
            Do(_watch.Goodbye(news.Address, Now));
        }

        Do(news.Open ? _watch.LinkOpened(news.Address, Now) : _watch.LinkClosed(news.Address, news.Detail, Now));
    }

    private void Operating()
    {
        Receive<AvailabilityQuery>(q => Sender.Tell(_queries.Ledger(q, Now)));
        Receive<EventsQuery>(q => Sender.Tell(_queries.Events(q)));
        Receive<FleetStatusQuery>(q => Sender.Tell(_queries.At(q)));
        Receive<StateTimelinesQuery>(q => Sender.Tell(_watch.Book.Lives(q)));
        Receive<SetMaintenance>(set => Operate(set.Node, _ => MembershipQueries.Refusal(set), node =>
        {
            var effects = _watch.Maintenance(node, set, Now);
            Do(effects, Answer(MembershipQueries.Announced(node.Hello.Name, set, Now.WallMs)));
            TellPeers(effects);
        }));
        Receive<MaintenanceDue>(due =>
        {
            var effects = _watch.Maintenance(due, Now);
            Do(effects);
            if (!effects.IsEmpty)
            {
                TellPeers(effects);
            }
        });
        Receive<ForgetNode>(forget => Operate(forget.Node, node => _queries.Refusal(node, Now), node =>
        {
            var effects = _watch.Forget(node, forget.Who, Now);
            Do(effects, Answer($"{node.Hello.Name} is forgotten"));
            TellPeers(effects);
            Forgotten(node.Hello.NodeId);
        }));
        Receive<RepublishState>(_ =>
        {
            foreach (var node in Book.Nodes.Values)
            {
                Show(node, node.ToStanding(Now.WallMs), node.ToIdentity());
            }
        });
        Receive<SeedStopping>(_ =>
        {
            if (Trouble is null && HasWriter)
            {
                Watched(started: false, Answer(Done.Instance));
            }
            else
            {
                Sender.Tell(NotNow());
            }
        });
    }

    private void Claim(AdmitAgent claim)
    {
        var effects = _watch.Hello(claim.Hello, AddressOf(claim), Now, out var refusal);
        if (refusal is not null && effects.Events.Count > 0)
        {
            _log.Warning("Refused {Node} at {Address}: {Why}", claim.Hello.Name, claim.Agent.Path.Address, refusal.Text);
        }

        // No need to wait for the journal: after a crash the agent sends its hello again, and the node's own events are written after this
        // one.
        Do(effects, known: true);
        Sender.Tell(refusal is null ? new AgentAdmitted(claim.Hello, claim.Agent) : new AgentRefused(refusal, claim.Agent));
    }

    /// <summary>The sender's address. An agent within this process has none: then its claimed address counts.</summary>
    private Address AddressOf(AdmitAgent claim)
    {
        var address = claim.Agent.Path.Address;
        return address.Host is not null && _settings.SharesSinceMs is null ? address
            : claim.Hello.Address.Length > 0 ? Address.Parse(claim.Hello.Address)
            : address;
    }

    private void Operate(string nodeId, Func<NodeRecord, QueryRefused?> refusal, Action<NodeRecord> act)
    {
        var node = Book.Find(nodeId);
        var refused = node is null ? MembershipQueries.Unknown(nodeId) : Trouble is not null ? NotNow() : refusal(node);
        if (refused is not null)
        {
            Sender.Tell(refused);
        }
        else
        {
            act(node!);
        }
    }

    private Action Answer(string text) => Answer(new OperatorDone { Text = text });

    private Action Answer(object answer)
    {
        var asker = Sender;
        return () => asker.Tell(answer);
    }

    /// <summary>Shows at once, has it written, and does what waits for the commit when that is done.</summary>
    /// <param name="then">Waits for the commit.</param>
    /// <param name="known">Among them may be nodes that are new, or have another name.</param>
    private void Do(MembershipEffects effects, Action? then = null, bool known = false)
    {
        if (!effects.IsEmpty)
        {
            Show(effects);
        }

        Commit(effects.Events, then);
        if (known && effects.Identity.Count > 0)
        {
            _needs.Nodes.Tell(new NodesKnown([.. effects.Identity.Select(id => Book.Find(id)!.Hello)]), Self);
        }
    }

    private void Forgotten(string nodeId)
    {
        _shown.Remove(nodeId);
        _needs.Nodes.Tell(new NodeRemoved(nodeId), Self);
        _needs.Fleet.Tell(new NodeRemoved(nodeId), Self);
    }

    private void Show(MembershipEffects effects)
    {
        var now = Now.WallMs;
        foreach (var id in effects.Identity.Union(effects.Standing, StringComparer.Ordinal))
        {
            if (Book.Find(id) is { } node)
            {
                Show(node, node.ToStanding(now), effects.Identity.Contains(id) ? node.ToIdentity() : null);
            }
        }

        foreach (var gone in effects.Gone)
        {
            _needs.Nodes.Tell(gone, Self);
        }

        foreach (var cutOff in effects.CutOff)
        {
            _needs.Nodes.Tell(cutOff, Self);
        }

        foreach (var address in effects.Downs)
        {
            _log.Info("Takes {Address} out of the cluster", address);
            _needs.Down(address);
        }
    }

    private void Show(NodeRecord node, NodeStanding standing, NodeIdentity? identity)
    {
        _shown[node.Hello.NodeId] = standing;
        var leftBeforeUpgrade = node.Ledger.LeftAtMs() < Book.DepartureCutoffMs(Now.WallMs);
        _needs.Fleet.Tell(new NodeStatusChanged(node.Hello.NodeId, identity, standing) { LeftBeforeUpgrade = leftBeforeUpgrade }, Self);
    }

    private void RefreshStandings(long nowMs)
    {
        foreach (var (id, node) in Book.Nodes)
        {
            var standing = node.ToStanding(nowMs);
            if (_shown.TryGetValue(id, out var shown) && Math.Abs(shown.ClockSkewMs - standing.ClockSkewMs) < 50)
            {
                // The way of a sample takes a few milliseconds more or less; that is no skew.
                standing.ClockSkewMs = shown.ClockSkewMs;
            }

            if (!standing.Equals(shown))
            {
                Show(node, standing, null);
            }
        }
    }

    private void ShowSkew(NodeSampled sample)
    {
        if (_shown.TryGetValue(sample.NodeId, out var shown)
            && Math.Abs(shown.ClockSkewMs - sample.SkewMs) >= 250
            && Book.Find(sample.NodeId) is { } node)
        {
            Show(node, node.ToStanding(Now.WallMs), null);
        }
    }
}
