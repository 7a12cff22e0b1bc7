using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent;

/// <summary>
/// The link to a seed: sends its hello until one accepts, then each sample at once, and sealed blocks after it, in order and at a limited
/// rate. When the link breaks or acks stop, it sends the hello again; the outbox remembers which blocks the seed lacks.
/// It reports to the host by <see cref="UplinkReport"/>s.
/// </summary>
internal sealed class UplinkActor : ReceiveActor, IWithTimers
{
    private readonly AgentState _state;
    private readonly OutboxCursor _outbox;
    private readonly UplinkSettings _settings;
    private readonly CheckResultSender _checks;
    private readonly TimeProvider _time;
    private readonly Random _dice;
    private readonly Action<UplinkReport> _report;
    private readonly UplinkLog _log = new(Context.GetLogger());
    private readonly HashSet<ulong> _announced = [];
    private readonly List<(IActorRef Asker, long Until)> _flushing = [];
    private AgentProfile? _introduced;
    private IActorRef? _seed;
    private ulong _seedIncarnation;
    private bool _joins;
    private bool _hasOthers;
    private int _candidate;
    private int _unanswered;
    private int _budget;
    private long _ackedAt;
    private long? _gaveUpAt;

    /// <param name="dice">For the jitter of hellos: agents that lost a seed together must not all come back together.</param>
    /// <param name="report">Called on this actor's thread.</param>
    public UplinkActor(AgentState state, UplinkSettings settings, TimeProvider time, Random dice, Action<UplinkReport> report)
    {
        _state = state;
        _outbox = state.Outbox.To(settings.Seed);
        _settings = settings;
        _checks = new CheckResultSender(state, settings);
        _time = time;
        _dice = dice;
        _report = report;
        _budget = settings.BacklogPortion;
        _hasOthers = settings.HasOthers;
        Receive<TakenSample>(SendLive);
        Receive<BlockSealed>(_ => SendBlocks());
        Receive<HelloAccepted>(Accepted);
        Receive<HelloRefused>(Refused);
        Receive<HelloWanted>(_ => LoseSeed("the seed asks for a hello"), _ => _seed is null || Sender.Equals(_seed));
        Receive<WatchProcesses>(watch => _state.Watched.Use(watch.Commands, watch.Units));
        Receive<ChecksAssigned>(assigned => _state.Checks?.Assign(_settings.Seed, assigned.Tasks.Concat(assigned.Peers)));
        Receive<SeedsKnown>(known =>
        {
            _state.Seeds.Learn(seeds => seeds.Apply(known));
            _hasOthers = known.Together;
            if (_hasOthers)
            {
                _report(UplinkReport.HasOthers);
            }

            if (HostPort.TryParse(known.MoveTo, null, out var address, out _))
            {
                _settings.Move(address);
            }
        });
        Receive<ProcessesWanted>(wanted => Lister.OfProcesses(Context, _state, _time).Forward(new ListRequested(wanted.Ask)));
        Receive<WorkloadsWanted>(
            wanted => Lister.OfWorkloads(Context, _state, _time, wanted.Kind).Forward(new ListRequested(wanted.Ask)),
            _ => _state.Machine is not null);
        Receive<JobReported>(
            reported =>
            {
                var job = reported.Run;
                var problem = _state.Jobs!.Report(job.Job, job.Started, job.ExitCode, job.DurationMs, job.Output, JobSource.Api);
                Sender.Tell(new JobTaken { NodeId = _state.Profile.NodeId, Ask = reported.Ask, Problem = problem ?? "" }, Self);
            },
            reported => reported.Run is not null && _state.Jobs is not null);
        Receive<ActionAsked>(Act, _ => _state.Actions is not null);
        Receive<BlockAcked>(Acked);
        Receive<Due>(OnDue);
        Receive<FlushOutbox>(_ => Flush());
        Receive<Terminated>(t => LoseSeed("the seed's side of this node has ended"), t => t.ActorRef.Equals(_seed));
        Receive<DisassociatedEvent>(e => LoseSeed("the link is broken"), e => IsSeeds(e.RemoteAddress));
        Receive<AssociationErrorEvent>(e => LinkFailed(e), e => IsCandidates(e.RemoteAddress));
        ReceiveAny(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
        _outbox.EndSession();
        _state.Attach(Self);
        SayHello();
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _state.Detach(Self);
        _outbox.EndSession();
    }

    private string Registry => _settings.Registries[_candidate % _settings.Registries.Count];

    private void SayHello()
    {
        if (_seed is not null)
        {
            return;
        }

        LeaveIfSilent();
        if (++_unanswered > _settings.HellosPerAddress)
        {
            // A seed whose link lives is only busy, and the others wait for the same singleton: moving would add to the work.
            _report(_hasOthers && _settings.AskSeed() is null ? UplinkReport.Silent : UplinkReport.Unanswered);
            _log.Say($"no answer from {Registry}; still trying");
            _candidate++;
            _unanswered = 1;
        }

        Introduce();

        // 0.8 to 1.2 times the interval.
        HelloIn(_settings.HelloEvery * (0.8 + (0.4 * _dice.NextDouble())));
    }

    private void Introduce()
    {
        _introduced = _state.Profile;
        Context.ActorSelection(Registry).Tell(_state.Hello(_settings.SelfAddress, NowMs()), Self);
    }

    private void HelloIn(TimeSpan delay) => Timers.StartSingleTimer(Due.Hello, Due.Hello, delay);

    private void Accepted(HelloAccepted accepted)
    {
        if (_seed is not null && !Sender.Equals(_seed))
        {
            // A second answer, to hellos that crossed: the first one counts.
            return;
        }

        if (_seed is not null && accepted.SeedIncarnation == _seedIncarnation)
        {
            // The seed can store blocks again, or has stopped.
            BeginSession(accepted);
            return;
        }

        if (_seedIncarnation != 0 && accepted.SeedIncarnation != _seedIncarnation)
        {
            _report(UplinkReport.SeedReplaced);
            return;
        }

        _seedIncarnation = accepted.SeedIncarnation;
        _seed = Sender;
        _unanswered = 0;
        Context.Watch(_seed);
        Timers.Cancel(Due.Hello);
        _log.Reset();
        _log.Say($"reporting to {accepted.SeedName} at {Registry}");
        _report(UplinkReport.Accepted);
        _state.Seeds.Learn(seeds => seeds.Met(_settings.Seed, accepted.SeedName));

        if (!_joins)
        {
            _joins = true;
            Timers.StartSingleTimer(Due.Join, Due.Join, TimeSpan.FromMilliseconds(Math.Max(0, accepted.JoinAfterMs)));
        }

        _announced.Clear();
        _checks.Anew();
        _ackedAt = _time.GetTimestamp(); // blocks in flight when the last session ended don't count
        if (_state.Latest is { } latest)
        {
            SendLive(latest);
        }

        BeginSession(accepted);
    }

    private void BeginSession(HelloAccepted accepted)
    {
        var acked = accepted.Acked.FirstOrDefault(a => a.Incarnation == _state.Profile.Incarnation)?.Sequence ?? 0;
        _outbox.BeginSession(acked, accepted.Window);
        _ackedAt = _time.GetTimestamp();
        SendBlocks();
    }

    private void Refused(HelloRefused refused)
    {
        if (_seed is not null && !Sender.Path.Address.Equals(_seed.Path.Address))
        {
            return;
        }

        _log.Say($"refused by {Registry}: {refused.Text}", warn: true);
        LoseSeed(null);
        _report(UplinkReport.Refused);
        _candidate++;
        _unanswered = 0;
        HelloIn(_settings.RefusedPause);
    }

    private void LoseSeed(string? why)
    {
        if (_seed is not null)
        {
            Context.Unwatch(_seed);
            _seed = null;
            _report(UplinkReport.Lost);
            if (why is not null)
            {
                _log.Say($"lost {Registry}: {why}");
            }
        }
        else if (why is null || Timers.IsTimerActive(Due.Hello))
        {
            return;
        }

        _outbox.EndSession();
        Timers.Cancel(Due.Backlog);
        _unanswered = 0;
        HelloIn(_settings.HelloEvery * (0.1 + (0.3 * _dice.NextDouble())));
    }

    private void LinkFailed(AssociationErrorEvent e)
    {
        var cause = e.Cause.GetBaseException();
        _log.Say($"{e.RemoteAddress} cannot be reached: {cause.Message}; still trying");
        if (IsSeeds(e.RemoteAddress))
        {
            LoseSeed("the link failed");
        }

        if (_seedIncarnation != 0 && cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            _report(UplinkReport.SeedEnded);
        }
        else if (_seedIncarnation == 0 && _hasOthers)
        {
            _report(UplinkReport.Silent);
        }
    }

    private void LeaveIfSilent()
    {
        if (_hasOthers && _settings.AskSeed() > _settings.MostSilent.TotalMilliseconds)
        {
            _report(UplinkReport.Silent);
        }
    }

    private void SendLive(TakenSample taken)
    {
        if (_seed is null)
        {
            return;
        }

        LeaveIfSilent();
        if (!ReferenceEquals(_introduced, _state.Profile))
        {
            Introduce(); // the machine has other memory, cores or time; the seed accepts again, and nothing else changes
        }

        Announce(taken.Schema);
        _seed.Tell(_state.Live(taken, NowMs()), Self);
        if (_checks.Next() is { } seen)
        {
            _seed.Tell(seen, Self);
        }

        if (_time.GetElapsedTime(_ackedAt) > _settings.AckPatienceAfter(_gaveUpAt is { } at ? _time.GetElapsedTime(at) : null)
            && _outbox.HasInFlight)
        {
            _gaveUpAt = _time.GetTimestamp();
            LoseSeed("it has acked nothing for a while");
        }
    }

    private void Announce(Messages.Metrics.MetricSchema schema)
    {
        if (_announced.Add(schema.Hash))
        {
            _seed!.Tell(schema.ToProto(), Self);
        }
    }

    private void SendBlocks()
    {
        if (_seed is null)
        {
            return;
        }

        if (!_outbox.HasInFlight)
        {
            _ackedAt = _time.GetTimestamp();
        }

        while (_budget > 0 && _outbox.TryNext(out var item))
        {
            if (item.Block is { } block)
            {
                Announce(block.Schema);
                _budget--;
            }

            _seed.Tell(item.ToMessage(_state.Profile), Self);
        }

        // Refills the budget, and sends what is left.
        if (_budget < _settings.BacklogPortion && !Timers.IsTimerActive(Due.Backlog))
        {
            Timers.StartSingleTimer(Due.Backlog, Due.Backlog, _settings.BacklogEvery);
        }
    }

    private void Act(ActionAsked asked)
    {
        var nodeId = _state.Profile.NodeId;
        var ask = asked.Ask;
        _state.Actions!.AnswerAsync(asked).PipeTo(Sender, Self, answer =>
        {
            answer.NodeId = nodeId;
            answer.Ask = ask;
            return answer;
        });
    }

    private void OnDue(Due due)
    {
        switch (due)
        {
            case Due.Hello:
                SayHello();
                break;
            case Due.Join:
                _settings.Join();
                break;
            case Due.Backlog:
                _budget = _settings.BacklogPortion;
                SendBlocks();
                break;
        }
    }

    private void Acked(BlockAcked acked)
    {
        if (acked.Incarnation != _state.Profile.Incarnation || !Sender.Equals(_seed))
        {
            return;
        }

        var before = _outbox.AckedSequence;
        _outbox.Acked(acked.Sequence);
        if (_outbox.AckedSequence > before)
        {
            // The same word again is no progress: something was lost on the way.
            _ackedAt = _time.GetTimestamp();
        }

        SendBlocks();
        AnswerFlushes();
    }

    private void Flush()
    {
        _state.Outbox.Flush();
        _flushing.Add((Sender, _state.Outbox.Counters.LastSequence));
        _budget = Math.Max(_budget, 1);
        SendBlocks();
        AnswerFlushes();
    }

    // Without a seed there is nobody to wait for.
    private void AnswerFlushes()
    {
        foreach (var (asker, until) in _flushing.ToList())
        {
            if (_seed is null || _outbox.AckedSequence >= until)
            {
                asker.Tell(Done.Instance, Self);
                _flushing.Remove((asker, until));
            }
        }
    }

    private bool IsSeeds(Address address) => _seed is not null && _seed.Path.Address.Equals(address);

    private bool IsCandidates(Address address) => ActorPath.TryParse(Registry, out var path) && path.Address.Equals(address);

    private long NowMs() => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Timers, each with the message that it sends.</summary>
    private enum Due
    {
        Hello,
        Join,
        Backlog,
    }
}

/// <summary>Host -> uplink: seal the open block and reply <see cref="Done"/> when the seed has it, or when there is no seed.</summary>
internal sealed record FlushOutbox;
