namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>Delivers the recovered state to the supervisor, which takes ownership of the state object.</summary>
/// <param name="LastEvent">The event with the sequence number, or null if no event follows the snapshot.</param>
internal sealed record StateRecovered<TState>(TState State, long SequenceNr, int EventsSinceSnapshot, IMessage? LastEvent);

/// <summary>Confirms that all events up to the given sequence number have been committed.</summary>
internal sealed record EventsWritten(long SequenceNr);

/// <summary>Confirms that a required snapshot has been committed.</summary>
internal sealed record SnapshotWritten;

/// <summary>Indicates that persistence or recovery failed and the writer is stopping.</summary>
internal sealed record JournalFailed(string Error);

/// <summary>
/// Published on the event stream when another seed has written to the same persistence ID, which means that the local state is stale.
/// </summary>
internal sealed record JournalWriteConflict(string PersistenceId);

/// <summary>Published on the event stream when the database has lost committed events.</summary>
internal sealed record JournalRolledBack;

/// <summary>Requests that the events be persisted with consecutive sequence numbers.</summary>
internal sealed record WriteEvents(long FirstSequenceNr, IReadOnlyList<IMessage> Events);

/// <summary>
/// Requests a snapshot that includes all previously submitted events. Those events are deleted after the snapshot is saved.
/// </summary>
/// <param name="IsRequired">
/// True if the snapshot contains state that is not in any event. A failure to save such a snapshot is a journal failure.
/// </param>
internal sealed record WriteSnapshot(IMessage State, bool IsRequired);

/// <summary>
/// Persists events on behalf of a <see cref="WriteBehindActor{TState}"/>. This actor stops on a journal failure. The parent keeps running,
/// starts a new writer, and resubmits the unwritten events.
/// </summary>
internal sealed class PersistentStateActor<TState> : ReceivePersistentActor
    where TState : class, IEventSourcedState, new()
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private TState? _state = new();
    private IMessage? _lastReplayedEvent;
    private int _replayedCount;
    private int _pendingSnapshotCount;
    private bool _isRequiredSnapshotPending;

    public PersistentStateActor(string persistenceId, ClockMonitor clock)
    {
        PersistenceId = persistenceId;
        Recover<SnapshotOffer>(offer => _state!.Load((IMessage)offer.Snapshot, ClockReading.From(clock)));
        Recover<IMessage>(e =>
        {
            _state!.Apply(e, ClockReading.From(clock));
            _lastReplayedEvent = e;
            _replayedCount++;
        });
        Recover<RecoveryCompleted>(_ =>
        {
            Context.Parent.Tell(new StateRecovered<TState>(_state!, LastSequenceNr, _replayedCount, _lastReplayedEvent), Self);
            _state = null;
        });
        Command<WriteEvents>(HandleWriteEvents);
        Command<WriteSnapshot>(request =>
        {
            _isRequiredSnapshotPending |= request.IsRequired;
            _pendingSnapshotCount++;
            SaveSnapshot(request.State);
        });
        Command<SaveSnapshotSuccess>(saved =>
        {
            _pendingSnapshotCount--;
            if (_isRequiredSnapshotPending && _pendingSnapshotCount == 0)
            {
                _isRequiredSnapshotPending = false;
                Context.Parent.Tell(new SnapshotWritten(), Self);
            }

            DeleteMessages(saved.Metadata.SequenceNr);
            DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1));
        });
        Command<SaveSnapshotFailure>(f =>
        {
            _pendingSnapshotCount--;
            if (_isRequiredSnapshotPending)
            {
                ReportFailure(f.Cause);
                Context.Stop(Self);
            }
            else
            {
                _log.Warning(
                    "Failed to save a snapshot for {PersistenceId}; will retry: {Error}", PersistenceId, DatabaseErrors.Describe(f.Cause));
            }
        });
        Command<DeleteMessagesFailure>(f => _log.Warning(
            "Failed to delete old events for {PersistenceId}: {Error}", PersistenceId, DatabaseErrors.Describe(f.Cause)));
        Command<DeleteSnapshotsFailure>(f => _log.Warning(
            "Failed to delete old snapshots for {PersistenceId}: {Error}", PersistenceId, DatabaseErrors.Describe(f.Cause)));
        Command<DeleteMessagesSuccess>(_ => { });
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => ReportFailure(cause);

    protected override void OnRecoveryFailure(Exception reason, object? message = null) => ReportFailure(reason);

    private void HandleWriteEvents(WriteEvents request)
    {
        var lastSequenceNr = request.FirstSequenceNr + request.Events.Count - 1;
        var nextSequenceNr = request.FirstSequenceNr;
        PersistAllAsync(request.Events, _ =>
        {
            if (nextSequenceNr++ == lastSequenceNr)
            {
                Context.Parent.Tell(new EventsWritten(lastSequenceNr), Self);
            }
        });
    }

    private void ReportFailure(Exception cause)
    {
        if (DatabaseErrors.IsConcurrentWriteError(cause))
        {
            Context.System.EventStream.Publish(new JournalWriteConflict(PersistenceId));
        }

        Context.Parent.Tell(new JournalFailed(DatabaseErrors.Describe(cause)), Self);
    }
}
