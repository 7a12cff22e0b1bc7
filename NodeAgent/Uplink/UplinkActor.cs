using ClusterMonitor.Hosting.Links;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>
/// Manages the connection to a seed. Resends the hello message until the seed accepts it, then streams live samples and sends sealed blocks
/// in order at a limited rate. The handshake is repeated if the link fails or acknowledgments stop. State changes are reported as
/// <see cref="UplinkReport"/> values.
/// </summary>
internal sealed class UplinkActor : ReceiveActor, IWithTimers
{
    /// <summary>A seed that keeps up answers an echo request within this time, even on a slow network.</summary>
    private const long MaxReadDelayMs = 1_000;

    /// <summary>A seed that is further behind drops live samples anyway, and they would fill its receive window.</summary>
    private const long MaxLiveSampleDelayMs = 10_000;

    private readonly AgentState _state;
    private readonly UplinkSession _session;
    private readonly OutboxCursor _outboxCursor;
    private readonly UplinkSettings _settings;
    private readonly CheckResultSender _checkResultSender;
    private readonly DeltaEncoder _encoder;
    private readonly SeedClock _seedClock;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly Action<UplinkReport> _onReport;
    private readonly UplinkLog _log = new(Logging.GetLogger(Context.System.EventStream, "uplink", Context.System.Settings.LogFormatter));
    private readonly SchemaAnnouncer _schemaAnnouncer;
    private readonly List<(IActorRef Requester, long Until)> _pendingFlushes = [];
    private AgentProfile? _lastSentProfile;
    private IActorRef? _seed;
    private int _registryIndex;
    private int _helloAttempts;
    private int _sendBudget;
    private long _lastAckTimestamp;
    private long? _lastAckTimeoutTimestamp;

    /// <param name="random">The source of jitter, which prevents agents from reconnecting simultaneously after a seed failure.</param>
    /// <param name="onReport">A callback invoked on the actor's thread.</param>
    public UplinkActor(
        AgentState state, UplinkSession session, UplinkSettings settings, TimeProvider time, Random random, Action<UplinkReport> onReport)
    {
        _state = state;
        _session = session;
        _outboxCursor = state.Outbox.GetOrCreateCursor(settings.SeedKey);
        _settings = settings;
        _checkResultSender = new CheckResultSender(state, settings);
        _encoder = new DeltaEncoder(state);
        _schemaAnnouncer = new SchemaAnnouncer(schema => _seed!.Tell(schema, Self));
        _seedClock = new SeedClock(time);
        _time = time;
        _random = random;
        _onReport = onReport;
        _sendBudget = settings.BacklogBatchSize;
        Receive<CollectedSample>(SendLiveSample);
        Receive<BlockSealed>(_ => SendBlocks());
        Receive<HelloAccepted>(HandleHelloAccepted);
        Receive<HelloRefused>(HandleHelloRefused);
        Receive<HelloRequest>(_ => Disconnect("seed requested a new handshake"), _ => _seed is null || Sender.Equals(_seed));
        Receive<WatchProcesses>(watch =>
        {
            _state.WatchList.Update(watch.Commands, watch.Units, watch.Programs);
            _state.WatchList.SetAlerting(watch.Alerting, _settings.SeedKey);
            _state.LogRules?.Assign(_settings.SeedKey, watch.Logs);
            _session.HasWatchList = true;
        });
        Receive<ChecksAssigned>(assigned => _state.CheckRunner?.Assign(_settings.SeedKey, assigned.Tasks.Concat(assigned.Peers)));
        Receive<ScrapeAssignment>(assignment => _state.ScrapeTargets?.Assign(_settings.SeedKey, assignment));
        var seedList = new SeedListHandler(state, settings, _log);
        Receive<KnownSeeds>(known =>
        {
            _session.HasPeerSeeds = known.Together;
            if (HasPeerSeeds)
            {
                _onReport(UplinkReport.PeerSeedsAvailable);
            }

            if (seedList.Apply(known))
            {
                _lastSentProfile = null; // The next hello message confirms the address.
            }
        });
        var requests = new SeedRequestHandler(state, Context, time);
        Receive<ProcessesRequest>(requests.ListProcesses);
        Receive<WorkloadsRequest>(requests.ListWorkloads);
        Receive<HostEventsRequest>(requests.ReadHostEvents);
        Receive<JobRunRequest>(requests.RecordJob);
        Receive<AgentActionRequest>(requests.RunAction);
        Receive<BlockAcked>(HandleBlockAcked);
        Receive<TimerKind>(OnTimer);
        Receive<FlushOutbox>(_ => Flush());
        Receive<Terminated>(t => Disconnect("node actor on the seed terminated"), t => t.ActorRef.Equals(_seed));
        Receive<DisassociatedEvent>(e => Disconnect("link closed"), e => IsSeedAddress(e.RemoteAddress));
        Receive<AssociationErrorEvent>(e => HandleAssociationError(e), e => IsRegistryAddress(e.RemoteAddress));
        ReceiveAny(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
        _outboxCursor.EndSession();
        _state.Attach(Self);
        if (_session.SeedIncarnation != 0)
        {
            // The previous instance failed, so the reconnect timeout must start.
            _onReport(UplinkReport.ConnectionLost);
        }

        AttemptHandshake();
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _state.Detach(Self);
        RecordDisconnection(null);
        _state.ScrapeTargets?.OnDisconnected(_settings.SeedKey);
        _outboxCursor.EndSession();
    }

    private bool HasPeerSeeds => _session.HasPeerSeeds ?? _settings.HasPeerSeeds;

    private bool MayHaveMoved =>
        _state.Seeds.Current.GetAnnouncedAddress(_settings.SeedKey) is { Length: > 0 } address && address != SeedLocation;

    private string CurrentRegistryPath => _settings.RegistryPaths[_registryIndex % _settings.RegistryPaths.Count];

    private string SeedLocation => _settings.DialedAddress?.ToString() ?? CurrentRegistryPath;

    private void AttemptHandshake()
    {
        if (_seed is not null)
        {
            return;
        }

        CheckSeedLiveness();
        var idleMs = _settings.PingSeed();
        if (++_helloAttempts <= _settings.MaxHelloAttemptsPerAddress)
        {
            SendHello();
        }
        else if (idleMs < _settings.MaxBusySeedSilence.TotalMilliseconds)
        {
            // More handshakes would add load, and so would a failover, because all seeds depend on the same cluster singleton.
            if (_helloAttempts % _settings.BusySeedBackoffFactor == 0)
            {
                _onReport(UplinkReport.HandshakeDelayed);
                _log.LogOnce($"The seed at {SeedLocation} is busy; retrying less often");
                RecordDisconnection("the seed is busy");
                SendHello();
            }
        }
        else
        {
            _onReport(HasPeerSeeds && idleMs is null ? UplinkReport.SeedUnresponsive : UplinkReport.HandshakeUnanswered);
            _log.LogOnce($"No response from {SeedLocation}; retrying");
            RecordDisconnection("the seed is not responding");
            _registryIndex++;
            _helloAttempts = 1;
            SendHello();
        }

        // Apply ±20% jitter.
        ScheduleHello(_settings.HelloInterval * (0.8 + (0.4 * _random.NextDouble())));
    }

    private void SendHello()
    {
        // The seed derives the uptime from the boot time, which changes when the clock is set.
        _state.RefreshMachineInfo();
        _lastSentProfile = _state.Profile;
        var hello = _state.CreateHello(_settings.SelfAddress, GetNowMs());
        hello.AnnouncedAddress = _state.SeedAddressSource == SeedAddressSource.Configured
            ? _settings.SeedKey
            : _state.Seeds.Current.GetAnnouncedAddress(_settings.SeedKey);
        Context.ActorSelection(CurrentRegistryPath).Tell(hello, Self);
    }

    private void ScheduleHello(TimeSpan delay) => Timers.StartSingleTimer(TimerKind.Hello, TimerKind.Hello, delay);

    private void HandleHelloAccepted(HelloAccepted accepted)
    {
        if (_seed is not null && !Sender.Equals(_seed))
        {
            // Multiple hello messages can be in flight, so only the first acceptance is processed.
            return;
        }

        if (!accepted.SupportsSchemaDeltas)
        {
            var text = $"seed {accepted.SeedName} is too old for this agent; upgrade ClusterMonitor on that seed";
            HandleHelloRefused(new HelloRefused { Reason = HelloRefusal.UnsupportedVersion, Text = text });
            return;
        }

        _seedClock.Update(accepted.ClockMs);
        ApplyBlockLength(accepted);
        if (_seed is not null && accepted.SeedIncarnation == _session.SeedIncarnation)
        {
            // The seed resends its acceptance to update the send window or to request a full sample.
            if (_encoder.Reset() is { } lastSent)
            {
                _seed.Tell(EncodeLiveSample(lastSent), Self);
            }

            BeginSession(accepted);
            return;
        }

        if (_session.SeedIncarnation != 0 && accepted.SeedIncarnation != _session.SeedIncarnation)
        {
            _onReport(UplinkReport.SeedReplaced);
            return;
        }

        _session.SeedIncarnation = accepted.SeedIncarnation;
        _seed = Sender;
        _helloAttempts = 0;
        Context.Watch(_seed);
        Timers.StartSingleTimer(TimerKind.WatchList, TimerKind.WatchList, TimeSpan.FromMinutes(1));
        Timers.Cancel(TimerKind.Hello);
        _log.Reset();
        _log.LogOnce($"Connected to {accepted.SeedName} at {SeedLocation}");
        _state.Connections.SetConnected(_settings.SeedKey, _settings.DialedAddress, accepted.SeedName, _time.GetUtcNow());
        _onReport(UplinkReport.Accepted);
        _state.Seeds.Update(seeds => seeds.WithName(_settings.SeedKey, accepted.SeedName));

        if (!_session.HasJoinedCluster && !Timers.IsTimerActive(TimerKind.Join))
        {
            Timers.StartSingleTimer(TimerKind.Join, TimerKind.Join, TimeSpan.FromMilliseconds(Math.Max(0, accepted.JoinAfterMs)));
        }

        _schemaAnnouncer.Reset();
        _checkResultSender.Reset();
        _encoder.Reset();
        _lastAckTimestamp = _time.GetTimestamp(); // Restart the ack timeout.
        if (_state.LatestSample is { } latest)
        {
            SendLiveSample(latest);
        }

        BeginSession(accepted);
    }

    /// <summary>The embedded agent keeps the default length, because it always dies together with its seed.</summary>
    private void ApplyBlockLength(HelloAccepted accepted)
    {
        _outboxCursor.BlockSeconds = _settings.SeedKey.Length == 0 ? 0 : accepted.BlockSeconds;
        _state.Outbox.BlockPhase = (uint)_state.Profile.Incarnation;
        if (_seed is null && _outboxCursor.BlockSeconds > BlockLength.DefaultSeconds)
        {
            // The seed lacks the earlier samples of the open block, which would leave a gap in its history for up to a minute.
            _state.Outbox.Flush();
        }
    }

    private void BeginSession(HelloAccepted accepted)
    {
        var incarnation = _state.Profile.Incarnation;
        var acked = accepted.Acked.FirstOrDefault(a => a.Incarnation == incarnation)?.Sequence ?? 0;
        if (_outboxCursor.IsRolledBack(acked))
        {
            ReplaceIncarnation(incarnation);
            Disconnect(null);
            return;
        }

        _outboxCursor.BeginSession(acked, accepted.Window);
        _lastAckTimestamp = _time.GetTimestamp();
        SendBlocks();
    }

    /// <summary>With the old incarnation, the seed would reject the agent or discard its new blocks as duplicates.</summary>
    private void ReplaceIncarnation(ulong incarnation)
    {
        // A host that is restored twice from a snapshot with memory repeats its random numbers.
        var replacement = Math.Max(1, AgentIdentity.NewIncarnation(_random) ^ (ulong)_time.GetUtcNow().UtcTicks);
        if (_state.TryReplaceIncarnation(incarnation, replacement))
        {
            _log.LogOnce("The seed has newer data from this node (possible rollback); starting a new incarnation", isWarning: true);
        }
    }

    private void HandleHelloRefused(HelloRefused refused)
    {
        if (_seed is not null && !Sender.Path.Address.Equals(_seed.Path.Address))
        {
            return;
        }

        _log.LogOnce($"Rejected by {SeedLocation}: {refused.Text}", isWarning: true);
        if (refused.SupersededIncarnation != 0)
        {
            ReplaceIncarnation(refused.SupersededIncarnation);
        }

        Disconnect(null);
        RecordDisconnection($"rejected: {refused.Text}");
        _onReport(UplinkReport.Refused);
        _registryIndex++;
        _helloAttempts = 0;
        ScheduleHello(_settings.RefusedRetryDelay);
    }

    private void Disconnect(string? reason)
    {
        if (_seed is not null)
        {
            Context.Unwatch(_seed);
            _seed = null;
            RecordDisconnection(reason);
            _state.ScrapeTargets?.OnDisconnected(_settings.SeedKey);
            _onReport(UplinkReport.ConnectionLost);
            if (reason is not null)
            {
                _log.LogOnce($"Lost connection to {SeedLocation}: {reason}");
            }
        }
        else if (reason is null || Timers.IsTimerActive(TimerKind.Hello))
        {
            return;
        }

        _outboxCursor.EndSession();
        Timers.Cancel(TimerKind.Backlog);
        _helloAttempts = 0;
        ScheduleHello(_settings.HelloInterval * (0.1 + (0.3 * _random.NextDouble())));
    }

    private void RecordDisconnection(string? error) => _state.Connections.SetDisconnected(_settings.SeedKey, error, _time.GetUtcNow());

    private void HandleAssociationError(AssociationErrorEvent e)
    {
        var cause = e.Cause.GetBaseException();
        var target = cause is LinkException ? "the seed" : SeedLocation;
        _log.LogOnce($"Failed to connect to {target}: {cause.Message}; retrying");
        if (IsSeedAddress(e.RemoteAddress))
        {
            Disconnect("link failed");
        }

        if (_seed is null)
        {
            RecordDisconnection(cause.Message);
        }

        if (_session.SeedIncarnation != 0
            && cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused } or LinkException { IsSeedReplaced: true })
        {
            _onReport(UplinkReport.SeedTerminated);
        }
        else if ((_session.SeedIncarnation == 0 && HasPeerSeeds) || MayHaveMoved)
        {
            _onReport(UplinkReport.SeedUnresponsive);
        }
    }

    private void CheckSeedLiveness()
    {
        if (HasPeerSeeds && _settings.PingSeed() > _settings.FailoverTimeout.TotalMilliseconds && !_settings.IsSeedBehind())
        {
            _onReport(UplinkReport.SeedUnresponsive);
        }
    }

    private void SendLiveSample(CollectedSample sample)
    {
        if (_seed is null)
        {
            return;
        }

        CheckSeedLiveness();
        if (!ReferenceEquals(_lastSentProfile, _state.Profile))
        {
            SendHello(); // Send the updated host info.
        }

        if (_settings.GetReadDelayMs() <= MaxLiveSampleDelayMs)
        {
            _schemaAnnouncer.AnnounceLive(sample.Schema);
            _seed.Tell(EncodeLiveSample(sample), Self);
        }

        foreach (var checkResults in _checkResultSender.GetNextBatches())
        {
            _seed.Tell(checkResults, Self);
        }

        if (_outboxCursor.HasInFlight)
        {
            CheckAckTimeout();
        }
    }

    private void CheckAckTimeout()
    {
        var elapsed = _time.GetElapsedTime(_lastAckTimestamp);
        if (elapsed > _settings.AckTimeout / 2
            && _settings.PingSeed() < _settings.MaxBusySeedSilence.TotalMilliseconds
            && _settings.GetReadDelayMs() > MaxReadDelayMs)
        {
            // The seed is alive but has not read the block yet. A new handshake would only add to its backlog.
            _lastAckTimestamp = _time.GetTimestamp();
        }
        else if (elapsed > _settings.GetAckTimeout(_lastAckTimeoutTimestamp is { } at ? _time.GetElapsedTime(at) : null))
        {
            _lastAckTimeoutTimestamp = _time.GetTimestamp();
            Disconnect("timed out waiting for an acknowledgment");
        }
    }

    private LiveSample EncodeLiveSample(CollectedSample sample) => _seedClock.AddSkewBound(_encoder.Encode(sample, GetNowMs()));

    private void SendBlocks()
    {
        if (_seed is null)
        {
            return;
        }

        if (!_outboxCursor.HasInFlight)
        {
            _lastAckTimestamp = _time.GetTimestamp();
        }

        while (_sendBudget > 0 && _outboxCursor.TryGetNext(out var item))
        {
            if (item.Block is { } block)
            {
                _schemaAnnouncer.AnnounceBlock(block.Schema);
                _sendBudget--;
            }

            _seed.Tell(_encoder.Encode(item), Self);
        }

        // When the timer fires, the send budget is replenished and the remaining backlog is sent.
        if (_sendBudget < _settings.BacklogBatchSize && !Timers.IsTimerActive(TimerKind.Backlog))
        {
            Timers.StartSingleTimer(TimerKind.Backlog, TimerKind.Backlog, _settings.BacklogInterval);
        }
    }

    private void OnTimer(TimerKind timer)
    {
        switch (timer)
        {
            case TimerKind.Hello:
                AttemptHandshake();
                break;
            case TimerKind.Join:
                _settings.JoinCluster();
                _session.HasJoinedCluster = true;
                break;
            case TimerKind.WatchList when !_session.HasWatchList && _seed is not null:
                // A restarted seed sends no list if its last rule was removed while it was down.
                _state.LogRules?.Assign(_settings.SeedKey, []);
                _state.WatchList.SetAlerting([], _settings.SeedKey);
                break;
            case TimerKind.Backlog:
                _sendBudget = _settings.BacklogBatchSize;
                SendBlocks();
                break;
        }
    }

    private void HandleBlockAcked(BlockAcked acked)
    {
        if (acked.Incarnation != _state.Profile.Incarnation || !Sender.Equals(_seed))
        {
            return;
        }

        _seedClock.Update(acked.ClockMs);
        var previousSequence = _outboxCursor.AckedSequence;
        _outboxCursor.Acknowledge(acked.Sequence);
        if (_outboxCursor.AckedSequence > previousSequence)
        {
            // Duplicate acknowledgments indicate message loss and must not reset the timeout.
            _lastAckTimestamp = _time.GetTimestamp();
        }

        SendBlocks();
        CompletePendingFlushes();
    }

    private void Flush()
    {
        _state.Outbox.Flush();
        _pendingFlushes.Add((Sender, _state.Outbox.Counters.LastSequence));
        _sendBudget = Math.Max(_sendBudget, 1);
        SendBlocks();
        CompletePendingFlushes();
    }

    // Flushes complete immediately when no seed is connected.
    private void CompletePendingFlushes()
    {
        foreach (var (requester, targetSequence) in _pendingFlushes.ToList())
        {
            if (_seed is null || _outboxCursor.AckedSequence >= targetSequence)
            {
                requester.Tell(Done.Instance, Self);
                _pendingFlushes.Remove((requester, targetSequence));
            }
        }
    }

    private bool IsSeedAddress(Address address) => _seed is not null && _seed.Path.Address.Equals(address);

    private bool IsRegistryAddress(Address address) =>
        ActorPath.TryParse(CurrentRegistryPath, out var path) && path.Address.Equals(address);

    private long GetNowMs() => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Each value is used as both the timer key and the timer message.</summary>
    private enum TimerKind
    {
        Hello,
        Join,
        Backlog,
        WatchList,
    }
}

/// <summary>
/// Asks the uplink to seal the pending block and reply with <see cref="Done"/> once the seed acknowledges it, or immediately if no seed is
/// connected.
/// </summary>
internal sealed record FlushOutbox;
