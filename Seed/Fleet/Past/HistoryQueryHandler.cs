using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Replaying;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Fleet.Past;

/// <summary>
/// Answers the requests of past.proto for the door. It reads in the background, a little at a time, and cancels a read when its asker
/// has gone.
/// </summary>
internal sealed class HistoryQueryHandler : ReceiveActor, IWithTimers
{
    /// <summary>Bytes that the history adds to a node of the fleet: its summary, and a minute of CPU.</summary>
    private const int HistoryBytes = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly ICanTell _membership;
    private readonly ICanTell _checks;
    private readonly INodeHistory _history;
    private readonly SeedIdentity _seed;
    private readonly TimeProvider _clock;
    private readonly HistoryStreams _streams = new();
    private readonly Dictionary<Address, Running> _running = [];

    /// <summary>Makes the desk.</summary>
    public HistoryQueryHandler(ICanTell membership, ICanTell checks, INodeHistory history, SeedIdentity seed, TimeProvider clock)
    {
        _membership = membership;
        _checks = checks;
        _history = history;
        _seed = seed;
        _clock = clock;
        Receive<FleetAtQuery>(At);
        Receive<TopQuery>(query => Run(query.FromMs, query.ToMs, cancel => TopAsync(query, cancel)));
        Receive<ReplayQuery>(query => Run(query.FromMs, query.ToMs, cancel => ReplayAsync(query, cancel)));
        Receive<HistoryOpen>(Open);
        Receive<HistoryNext>(next => Next(_streams.Find(next.Stream, Sender.Path.Address), next.Stream));
        Receive<HistoryStop>(stop =>
        {
            if (_streams.Find(stop.Stream, Sender.Path.Address) is { } stream)
            {
                _streams.End(stream);
            }
        });
        Receive<PartMade>(Made);
        Receive<Ended>(Done);
        Receive<DisassociatedEvent>(e =>
        {
            _streams.Gone(e.RemoteAddress);
            if (_running.TryGetValue(e.RemoteAddress, out var running))
            {
                running.Cancel.Cancel();
            }
        });
        Receive<Sweep>(_ => _streams.Sweep(MonoMs));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private long MonoMs => ClockReading.Of(_clock).MonoMs;

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Timers.StartPeriodicTimer(nameof(Sweep), new Sweep(), TimeSpan.FromSeconds(10));
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _streams.EndAll();
        foreach (var running in _running.Values)
        {
            running.Cancel.Cancel();
        }
    }

    private void At(FleetAtQuery query)
    {
        if (query.TimeMs > NowMs)
        {
            Sender.Tell(Refusal(QueryRefusal.BadRange, "that time is in the future"), Self);
            return;
        }

        FleetAsync(query, FleetParts.MostBytes(Context.System.Settings.Config)).PipeTo(
            Sender, Self, failure: e => Refusal(QueryRefusal.Unspecified, $"the seed could not read the fleet's past: {e.Message}"));
    }

    /// <param name="most">Bytes of nodes in a part, for those who take parts.</param>
    private async Task<IMessage> FleetAsync(FleetAtQuery query, int most)
    {
        var now = NowMs;
        if (await Standings(_membership, query.TimeMs).ConfigureAwait(false) is not FleetStatus standings)
        {
            return Refusal(QueryRefusal.Unspecified, "the ledger of availability can't be read: the reason is in the seed's log");
        }

        var (nodes, more) = query.Parts ? FleetParts.Cut(standings.Nodes, query.After, most, HistoryBytes) : (standings.Nodes, "");
        var measured = nodes.Where(n => n.Standing.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect);
        var found = await _history.AtAsync([.. measured.Select(n => n.NodeId)], query.TimeMs).ConfigureAwait(false);
        foreach (var node in nodes)
        {
            if (found.TryGetValue(node.NodeId, out var then))
            {
                node.Vitals = then.Vitals;
                node.CpuTrail = UnsafeByteOperations.UnsafeWrap(then.Trail);
            }
        }

        return new FleetAt
        {
            TimeMs = query.TimeMs,
            NowMs = now,
            More = more,
            Seed = new SeedInfo { Name = _seed.Name, Address = _seed.Address, Version = _seed.Version, StartedMs = _seed.StartedMs },
            Nodes = { nodes },
        };
    }

    /// <param name="judge">Who judges: membership of nodes, checks of services.</param>
    private static Task<object> Standings(ICanTell judge, long timeMs) => judge.Ask<object>(new FleetStatusQuery(timeMs), Patience);

    /// <summary>Runs a longer read in the background, one for each asker.</summary>
    private void Run(long fromMs, long toMs, Func<CancellationToken, Task<IMessage>> read)
    {
        if (RangeProblem(fromMs, toMs) is { } problem)
        {
            Sender.Tell(Refusal(QueryRefusal.BadRange, problem), Self);
            return;
        }

        // An asker that sends another request does not wait for the one before.
        var owner = Sender.Path.Address;
        if (_running.Remove(owner, out var before))
        {
            before.Cancel.Cancel();
        }

        var running = new Running(new CancellationTokenSource(), Sender);
        _running[owner] = running;
        read(running.Cancel.Token).PipeTo(
            Self,
            Self,
            answer => new Ended(running, answer),
            e => new Ended(
                running,
                e is QueryRefusedException refused
                    ? refused.Refusal
                    : Refusal(
                        QueryRefusal.Unspecified,
                        e is OperationCanceledException ? "another question came" : $"the seed could not find out: {e.Message}")));
    }

    private string? RangeProblem(long fromMs, long toMs) =>
        fromMs >= toMs ? "the range ends before it starts"
        : fromMs > NowMs ? "the range starts in the future"
        : null;

    private async Task<IMessage> TopAsync(TopQuery query, CancellationToken cancel)
    {
        var reader = new TopReader(_history);
        return await Standings(_membership, NowMs).ConfigureAwait(false) is FleetStatus everybody
            ? await reader.Read(query, everybody.Nodes, cancel).ConfigureAwait(false)
            : Refusal(QueryRefusal.Unspecified, "the list of nodes can't be read: the reason is in the seed's log");
    }

    private async Task<IMessage> ReplayAsync(ReplayQuery query, CancellationToken cancel)
    {
        var rule = RuleReplayReader.RuleOf(query);
        var judge = rule.Condition is StateCondition { IsAboutServices: true } ? _checks : _membership;
        if (await Standings(judge, NowMs).ConfigureAwait(false) is not FleetStatus everybody)
        {
            return Refusal(QueryRefusal.Unspecified, "the ledger of availability can't be read: the reason is in the seed's log");
        }

        if (rule.Condition is not StateCondition)
        {
            return await new RuleReplayReader(_history).ReadSamples(rule, query, everybody.Nodes, cancel).ConfigureAwait(false);
        }

        var wanted = new EventsQuery { FromMs = query.FromMs, ToMs = query.ToMs, Limit = int.MaxValue };
        return await Standings(judge, query.FromMs).ConfigureAwait(false) is FleetStatus before
            && await judge.Ask<object>(wanted, Patience, cancel).ConfigureAwait(false) is EventsAnswer events
            ? RuleReplayReader.ReadStates(rule, query, everybody.Nodes, before.Nodes, events)
            : Refusal(QueryRefusal.Unspecified, "the ledger of availability can't be read: the reason is in the seed's log");
    }

    private void Done(Ended done)
    {
        foreach (var (owner, running) in _running)
        {
            if (running == done.Of)
            {
                _running.Remove(owner);
                break;
            }
        }

        done.Of.Cancel.Dispose();
        done.Of.Asker.Tell(done.Answer, Self);
    }

    private void Open(HistoryOpen open)
    {
        var query = open.Query ?? new HistoryQuery();
        if (_streams.Open(Sender.Path.Address, _history.ReadAsync(query), MonoMs) is { } stream)
        {
            Next(stream, stream.Id);
        }
        else
        {
            Sender.Tell(
                Refusal(QueryRefusal.TooLarge, $"{HistoryStreams.Most} histories are being read already: try again when one is done"),
                Self);
        }
    }

    private void Next(HistoryStream? stream, ulong id)
    {
        if (stream is null)
        {
            Sender.Tell(
                Refusal(QueryRefusal.BadRange, $"there is no stream {id}: it ended, or nobody asked for its next part for a minute"), Self);
            return;
        }

        if (stream.Busy)
        {
            return;
        }

        stream.Busy = true;
        stream.HeardMono = MonoMs;
        var asker = Sender;
        stream.NextAsync().PipeTo(
            Self,
            Self,
            part => new PartMade(stream, asker, part),
            e => new PartMade(stream, asker, Refusal(QueryRefusal.Unspecified, $"the history can't be read: {e.Message}")));
    }

    private void Made(PartMade made)
    {
        var stream = made.Stream;
        stream.Busy = false;
        made.Asker.Tell(made.Part, Self);
        if (stream.Ended)
        {
            // While this part was made.
            stream.End();
        }
        else if (made.Part is not HistoryPart { Last: false })
        {
            _streams.End(stream);
        }
    }

    private static QueryRefused Refusal(QueryRefusal reason, string text) => new() { Reason = reason, Text = text };

    private sealed record Running(CancellationTokenSource Cancel, IActorRef Asker);

    private sealed record Ended(Running Of, object Answer);

    private sealed record PartMade(HistoryStream Stream, IActorRef Asker, object Part);

    private sealed record Sweep;
}
