namespace ClusterMonitor.Seed.Journal;

/// <summary>journal -> supervisor: everything that is written. The book belongs to the receiver.</summary>
internal sealed record StateRecovered<TBook>(TBook Book, long SequenceNr, int SinceSnapshot);

/// <summary>journal -> supervisor: all up to this number is committed.</summary>
internal sealed record EventsWritten(long SequenceNr);

/// <summary>journal -> supervisor: a vital state is committed.</summary>
internal sealed record StateWritten;

/// <summary>journal -> supervisor: it could not keep or give what it should, and stops.</summary>
internal sealed record JournalFailed(string Why);

/// <summary>On the event stream: another seed writes this book, so this one's state is not the last.</summary>
internal sealed record JournalWriteConflict(string PersistenceId);

/// <summary>supervisor -> journal: write these.</summary>
internal sealed record WriteEvents(long FirstSequenceNr, IReadOnlyList<IMessage> Events);

/// <summary>supervisor -> journal: the state after everything that it was given before; the events before it are deleted then.</summary>
/// <param name="Vital">It holds what no event does: the journal has failed if it can't be written.</param>
internal sealed record WriteState(IMessage State, bool Vital);

/// <summary>
/// Writes the events of a book and nothing else. When the journal fails it stops, as every persistent actor does, while the
/// <see cref="WriteBehindActor{TBook}"/> above it goes on, starts another one, and gives that what this one could not write.
/// </summary>
internal sealed class EventWriter<TBook> : ReceivePersistentActor
    where TBook : class, IEventSourcedState, new()
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private TBook? _book = new();
    private int _replayed;
    private bool _vital;

    public EventWriter(string persistenceId, TimeProvider clock)
    {
        PersistenceId = persistenceId;
        Recover<SnapshotOffer>(offer => _book!.Load((IMessage)offer.Snapshot, ClockReading.Of(clock)));
        Recover<IMessage>(e =>
        {
            _book!.Apply(e, ClockReading.Of(clock));
            _replayed++;
        });
        Recover<RecoveryCompleted>(_ =>
        {
            Context.Parent.Tell(new StateRecovered<TBook>(_book!, LastSequenceNr, _replayed), Self);
            _book = null;
        });
        Command<WriteEvents>(Keep);
        Command<WriteState>(keep =>
        {
            _vital |= keep.Vital;
            SaveSnapshot(keep.State);
        });
        Command<SaveSnapshotSuccess>(saved =>
        {
            if (_vital)
            {
                _vital = false;
                Context.Parent.Tell(new StateWritten(), Self);
            }

            DeleteMessages(saved.Metadata.SequenceNr);
            DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1));
        });
        Command<SaveSnapshotFailure>(f =>
        {
            if (_vital)
            {
                Fail(f.Cause);
                Context.Stop(Self);
            }
            else
            {
                _log.Warning("Could not save the state of {Book}, will try again: {Why}", PersistenceId, DatabaseErrors.Explain(f.Cause));
            }
        });
        Command<DeleteMessagesFailure>(f => _log.Warning(
            "Could not delete old events of {Book}: {Why}", PersistenceId, DatabaseErrors.Explain(f.Cause)));
        Command<DeleteSnapshotsFailure>(f => _log.Warning(
            "Could not delete old snapshots of {Book}: {Why}", PersistenceId, DatabaseErrors.Explain(f.Cause)));
        Command<DeleteMessagesSuccess>(_ => { });
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Fail(cause);

    protected override void OnRecoveryFailure(Exception reason, object? message = null) => Fail(reason);

    private void Keep(WriteEvents keep)
    {
        var last = keep.FirstSequenceNr + keep.Events.Count - 1;
        var next = keep.FirstSequenceNr;
        PersistAllAsync(keep.Events, _ =>
        {
            if (next++ == last)
            {
                Context.Parent.Tell(new EventsWritten(last), Self);
            }
        });
    }

    private void Fail(Exception cause)
    {
        if (DatabaseErrors.IsSecondWriter(cause))
        {
            Context.System.EventStream.Publish(new JournalWriteConflict(PersistenceId));
        }

        Context.Parent.Tell(new JournalFailed(DatabaseErrors.Explain(cause)), Self);
    }
}
