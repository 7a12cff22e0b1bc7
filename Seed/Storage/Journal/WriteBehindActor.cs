namespace ClusterMonitor.Seed.Storage.Journal;

internal sealed record PersistenceOptions
{
    /// <summary>The number of events after which a snapshot is saved and older events are deleted.</summary>
    public int EventsPerSnapshot { get; init; } = 1_000;

    /// <summary>
    /// The maximum number of events buffered while the journal is unavailable. If the limit is exceeded, a full snapshot is written when
    /// the journal recovers.
    /// </summary>
    public int MaxPendingEvents { get; init; } = 100_000;

    /// <summary>Whether another seed can take over the journal while this one cannot reach the database.</summary>
    public bool IsShared { get; init; }

    /// <summary>The initial delay before a failed journal is retried. The delay doubles after each failure.</summary>
    public TimeSpan InitialRetryDelay { get; init; } = TimeSpan.FromSeconds(0.5);

    public TimeSpan MaxRetryDelay { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan GetRetryDelay(int failures) => new ExponentialBackoff(InitialRetryDelay, MaxRetryDelay).GetDelay(failures);
}

/// <summary>
/// A base class for actors that keep running while the journal is unavailable. Events are applied to the state immediately and persisted by
/// a child actor. If the child fails, it is restarted and the unwritten events are resubmitted.
/// </summary>
/// <remarks>
/// Akka.Persistence normally stores an event before applying it, but node failures must remain visible when the disk is full. If the
/// process exits during a journal outage, the unwritten events are lost unless the derived actor saves its state elsewhere, and the time
/// since the last persisted state is recorded as unknown. Operator commands are confirmed only after they are stored.
/// <para>
/// Sample blocks use a separate writer, <c>PersistentNodeActor</c>, because their requirements differ. Agents resend a block until it is
/// committed, deletion depends on the archive, and corrupt snapshots are skipped. A shared writer would need an option for each of these
/// behaviors.
/// </para>
/// </remarks>
/// <param name="pendingEvents">
/// The buffer of unwritten events. Pass an instance that outlives the actor to avoid losing events if the actor restarts during a journal
/// outage.
/// </param>
internal abstract class WriteBehindActor<TState>(
    string persistenceId, PersistenceOptions options, ClockMonitor clock, PendingEventBuffer? pendingEvents =
        null) : ReceiveActor, IWithTimers, IWithUnboundedStash
    where TState : class, IEventSourcedState, new()
{
    private const long ProgressIntervalMs = 2_000;

    /// <summary>How long a restarted actor waits for the journal before it continues with the state of its predecessor.</summary>
    private const long RecoveryTimeoutMs = 3_000;

    private readonly PendingEventBuffer _pendingEvents = pendingEvents ?? new PendingEventBuffer(options.MaxPendingEvents);
    private IActorRef? _writer;
    private ClockReading? _lastReading;
    private long _nextProgressMs;
    private bool _hasReportedStatus;
    private int _failureCount;
    private int _eventsSinceSnapshot;
    private bool _isRequiredSnapshotPending;
    private bool _isSnapshotRequested;
    private bool _isSnapshotRequired;

    private enum RetryJournal
    {
        Instance,
    }

    private enum RecoveryTimeout
    {
        Instance,
    }

    public ITimerScheduler Timers { get; set; } = null!;
    public IStash Stash { get; set; } = null!;
    protected TState State { get; private set; } = new();

    /// <summary>The current journal error, or null if the journal is writable or has not been used yet.</summary>
    protected string? JournalError { get; private set; }

    /// <summary>
    /// Gets a value indicating whether a writer is available. A new writer can be available while <see cref="JournalError"/> is still set,
    /// because the error is cleared only after a successful write.
    /// </summary>
    protected bool HasWriter => _writer is not null;

    /// <summary>Gets a value indicating whether the state was taken from the previous instance instead of the journal.</summary>
    protected bool IsStateInherited { get; private set; }

    /// <summary>Gets a value indicating whether the journal has confirmed everything that the state contains.</summary>
    protected bool IsStateWritten =>
        _pendingEvents is { IsEmpty: true, HasOverflowed: false } && !_isSnapshotRequired && !_isRequiredSnapshotPending;

    /// <inheritdoc cref="PendingEventBuffer.LastSequenceNr"/>
    protected long LastSequenceNr => _pendingEvents.LastSequenceNr;

    /// <summary>Gets a value indicating whether the state has been recovered or inherited.</summary>
    protected bool IsStateLoaded => ReferenceEquals(_pendingEvents.LatestState, State);

    protected ClockReading Now => ClockReading.From(clock);

    protected override void PreStart()
    {
        _pendingEvents.ResetAfterRestart();
        Context.System.EventStream.Subscribe(Self, typeof(JournalRolledBack));

        // Recovery sends messages to sibling actors. The parent responds only after it has created all of them.
        Context.Parent.Tell(new Identify(null), Self);
    }

    /// <summary>The children share the state of this actor, so they cannot restart without it.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override bool AroundReceive(Receive receive, object message)
    {
        // Correct the state first. Otherwise, new events would be ordered after the ones in the future.
        if (_lastReading is { } last)
        {
            var now = Now;
            _lastReading = now;
            CorrectTimes(last.ToWallMs(now.MonotonicMs), now.WallMs, isRecovered: false);

            // The supervisor's probe waits in the mailbox, so it cannot tell a backlog from a hang.
            if (now.MonotonicMs >= _nextProgressMs)
            {
                _nextProgressMs = now.MonotonicMs + ProgressIntervalMs;
                Context.Parent.Tell(new ProgressMade(persistenceId), Self);
            }
        }

        try
        {
            return base.AroundReceive(receive, message);
        }
        catch (Exception e) when (IsQuery(message))
        {
            // The state is intact, and a client that repeats its request must not be able to stop monitoring.
            ReportingStrategy.Report(Context, Self, e);
            Sender.Tell(new QueryRefused { Text = $"internal error ({e.GetType().Name}); see the seed log" }, Self);
            return true;
        }
    }

    /// <summary>Corrects the state if it was written by a process whose clock was ahead.</summary>
    protected void CorrectRecoveredTimes()
    {
        var now = Now;
        _lastReading = now;
        CorrectTimes(State.LatestTimeMs, now.WallMs, isRecovered: true);
    }

    /// <summary>Applies and persists a correction. Can be called before <see cref="OnRecovered"/>.</summary>
    protected abstract void OnClockCorrected(ClockCorrection correction);

    /// <summary>Returns true for a request that only reads the state.</summary>
    protected abstract bool IsQuery(object message);

    /// <summary>Called once after <see cref="State"/> has been recovered from the journal.</summary>
    protected abstract void OnRecovered();

    /// <summary>Called when the journal status is first determined and whenever it changes.</summary>
    /// <param name="error">The error, or null if the journal is writable.</param>
    protected abstract void OnJournalStatusChanged(string? error);

    /// <summary>Called after a failed writer has been replaced and the pending events have been resubmitted.</summary>
    protected virtual void OnWriterRestarted()
    {
    }

    /// <summary>Registers the handlers that are active until the state has been recovered from the journal.</summary>
    protected void AwaitRecovery(Action<object> handleDuringRecovery)
    {
        RegisterJournalHandlers(recovered =>
        {
            State = recovered.State;
            foreach (var e in _pendingEvents.All)
            {
                State.Apply(e, Now);
            }

            ResubmitPendingEvents();
            CompleteRecovery();
        });
        Receive<ActorIdentity>(_ => StartRecovery());
        Receive<RecoveryTimeout>(_ => InheritState());
        ReceiveAny(handleDuringRecovery);
    }

    /// <summary>
    /// Registers the handlers for writer messages. Every behavior that is active after <see cref="OnRecovered"/> must call this method.
    /// </summary>
    protected void RegisterJournalHandlers() => RegisterJournalHandlers(_ =>
    {
        if (_pendingEvents.HasOverflowed)
        {
            Context.GetLogger().Warning(
                "The journal for {PersistenceId} was unavailable for too long; writing a snapshot and discarding intermediate events",
                persistenceId);
            _pendingEvents.ClearOverflow();
            _isRequiredSnapshotPending = true;
            _writer!.Tell(new WriteSnapshot(State.ToSnapshot(Now), IsRequired: true), Self);
        }

        ResubmitPendingEvents();
        SaveSnapshotIfDue();
        OnWriterRestarted();
    });

    /// <summary>Persists events that have already been applied to the state.</summary>
    protected void Commit(IReadOnlyList<IMessage> events, Action? onCommitted = null)
    {
        if (events.Count == 0)
        {
            onCommitted?.Invoke();
            return;
        }

        var firstSequenceNr = _pendingEvents.Add(events, onCommitted);
        _eventsSinceSnapshot += events.Count;
        if (!_pendingEvents.HasOverflowed)
        {
            _writer?.Tell(new WriteEvents(firstSequenceNr, events), Self);
        }
        else if (_writer is { } stalledWriter)
        {
            // Stop the writer so that its replacement starts with a full snapshot.
            ReportJournalStatus($"write backlog exceeded {options.MaxPendingEvents} events");
            Context.Stop(stalledWriter);
        }
    }

    /// <summary>Replaces the state. A snapshot is written as soon as no events are pending.</summary>
    protected void ReplaceState(TState state)
    {
        _pendingEvents.LatestState = State = state;
        _isSnapshotRequested = _isSnapshotRequired = true;
        SaveSnapshotIfDue();
    }

    private void StartRecovery()
    {
        StartWriter();
        if (_pendingEvents.LatestState is null)
        {
            return;
        }

        if (_pendingEvents.LatestError is not null || _pendingEvents.HasOverflowed)
        {
            InheritState();
            return;
        }

        Timers.StartSingleTimer(RecoveryTimeout.Instance, RecoveryTimeout.Instance, TimeSpan.FromMilliseconds(RecoveryTimeoutMs));
    }

    /// <summary>This is only a fallback, because the exception may have interrupted a change of the previous state.</summary>
    private void InheritState()
    {
        State.Load(_pendingEvents.LatestState!.ToSnapshot(Now), Now);
        IsStateInherited = true;

        // The state can include events that were applied but never submitted.
        _isSnapshotRequested = _isSnapshotRequired = true;
        if (_pendingEvents.LatestError is { } error)
        {
            ReportJournalStatus(error);
        }

        CompleteRecovery();
    }

    private void CompleteRecovery()
    {
        Timers.Cancel(RecoveryTimeout.Instance);
        _pendingEvents.LatestState = State;
        CorrectRecoveredTimes();
        OnRecovered();
        Stash.UnstashAll();
        Context.Parent.Tell(new StateLoaded(persistenceId), Self);
    }

    private void CorrectTimes(long latestMs, long nowMs, bool isRecovered)
    {
        if (latestMs - nowMs > ClockMonitor.CorrectionThresholdMs)
        {
            OnClockCorrected(clock.CreateCorrection(latestMs, nowMs, isRecovered));
        }
    }

    /// <summary>Sends the unconfirmed events to the new writer.</summary>
    private void ResubmitPendingEvents()
    {
        if (!_pendingEvents.IsEmpty)
        {
            _writer!.Tell(new WriteEvents(_pendingEvents.FirstSequenceNr, _pendingEvents.All), Self);
        }
    }

    private void StartWriter()
    {
        var id = persistenceId;
        var time = clock;
        Context.Watch(Context.ActorOf(Props.Create(() => new PersistentStateActor<TState>(id, time)), "journal"));
    }

    private void RegisterJournalHandlers(Action<StateRecovered<TState>> onRecovered)
    {
        Receive<StateRecovered<TState>>(r =>
        {
            if (options.IsShared && IsStateLoaded && _pendingEvents.IsFromAnotherWriter(r.SequenceNr, r.LastEvent))
            {
                // Continuing would count the other seed's events as a confirmation of the pending ones.
                Context.System.EventStream.Publish(new JournalWriteConflict(persistenceId));
                Context.Stop(Sender);
                return;
            }

            _writer = Sender;
            _pendingEvents.ContinueAfter(r.SequenceNr);
            _eventsSinceSnapshot = r.EventsSinceSnapshot;
            onRecovered(r);
        });
        Receive<EventsWritten>(written =>
        {
            _pendingEvents.MarkCommitted(written.SequenceNr);
            _failureCount = 0;
            ReportJournalStatus(null);
            SaveSnapshotIfDue();
        });
        Receive<SnapshotWritten>(_ =>
        {
            _isRequiredSnapshotPending = false;

            // A write that was reported as failed can have been stored, in which case no event remains to clear the error.
            if (HasWriter && JournalError is not null && _pendingEvents.IsEmpty)
            {
                _failureCount = 0;
                ReportJournalStatus(null);
            }

            SaveSnapshotIfDue();
        });
        Receive<JournalFailed>(failed => ReportJournalStatus(failed.Error));
        Receive<Terminated>(_ =>
        {
            if (_isRequiredSnapshotPending)
            {
                _pendingEvents.MarkOverflowed();
            }

            ReportJournalStatus(JournalError ?? "the journal writer stopped unexpectedly");
            Timers.StartSingleTimer(RetryJournal.Instance, RetryJournal.Instance, options.GetRetryDelay(++_failureCount));
        });
        Receive<RetryJournal>(_ => StartWriter());
        Receive<JournalRolledBack>(_ =>
        {
            // Before the state is loaded, there is nothing to write again.
            if (IsStateLoaded)
            {
                _isSnapshotRequested = _isSnapshotRequired = true;
                SaveSnapshotIfDue();
            }
        });
    }

    /// <summary>Reports only status changes, so that retries do not repeat the same error.</summary>
    private void ReportJournalStatus(string? error)
    {
        if (error is not null)
        {
            _writer = null;
        }

        if (!_hasReportedStatus || JournalError != error)
        {
            _hasReportedStatus = true;
            _pendingEvents.LatestError = JournalError = error;
            OnJournalStatusChanged(error);
        }
    }

    private void SaveSnapshotIfDue()
    {
        // The state is ahead of the journal while events are pending, and a snapshot must not include uncommitted events.
        var isDue = _isSnapshotRequested || _eventsSinceSnapshot >= options.EventsPerSnapshot;
        if (isDue && _writer is { } writer && _pendingEvents.IsEmpty && !_isRequiredSnapshotPending)
        {
            _isSnapshotRequested = false;
            _eventsSinceSnapshot = 0;
            _isRequiredSnapshotPending = _isSnapshotRequired;
            writer.Tell(new WriteSnapshot(State.ToSnapshot(Now), IsRequired: _isSnapshotRequired), Self);
            _isSnapshotRequired = false;
        }
    }
}
