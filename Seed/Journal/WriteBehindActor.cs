namespace ClusterMonitor.Seed.Journal;

internal sealed record PersistenceOptions
{
    /// <summary>After this many events the state is saved and the events before it are deleted.</summary>
    public int SnapshotEvery { get; init; } = 1_000;

    /// <summary>
    /// So many events are remembered while the journal can't be written; beyond that, the whole state is written when it can be.
    /// </summary>
    public int MostUnwritten { get; init; } = 100_000;

    /// <summary>First pause before a journal that failed is tried again; it doubles.</summary>
    public TimeSpan RetryFrom { get; init; } = TimeSpan.FromSeconds(0.5);

    public TimeSpan RetryTo { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan Pause(int failures) => new ExponentialBackoff(RetryFrom, RetryTo).After(failures);
}

/// <summary>
/// Keeps a book that goes on while the journal can't be written. An event changes the book at once and a child writes it; the child may
/// fail and is restarted, and the events that it could not write are kept until it can.
/// </summary>
/// <remarks>
/// Akka.Persistence usually stores an event first. Here people must see a node go down while the disk is full. If the process ends
/// meanwhile, the events that were not written are lost: the next start goes on from the last written state, and the time since then is
/// unknown. An operator's command is confirmed only when it is written.
/// <para>
/// The blocks of nodes have another writer, <c>BlockJournal</c>: there the agent keeps a block until it is committed and offers it again,
/// deletion follows the archive, and a damaged snapshot is skipped. Both only call Akka.Persistence; a common writer would need each of
/// these rules as an option.
/// </para>
/// </remarks>
/// <param name="unwritten">
/// Holds the events that are not written yet. If it outlives the actor, nothing is lost when the actor fails and restarts while the
/// journal can't be written.
/// </param>
internal abstract class WriteBehindActor<TBook>(
    string persistenceId, PersistenceOptions pace, TimeProvider clock, PendingEvents? unwritten =
        null) : ReceiveActor, IWithTimers, IWithUnboundedStash
    where TBook : class, IEventSourcedState, new()
{
    private readonly PendingEvents _unwritten = unwritten ?? new PendingEvents(pace.MostUnwritten);
    private IActorRef? _journal;
    private bool _isTold;
    private int _failures;
    private int _sinceSnapshot;
    private bool _isStateDue;

    private enum Retry
    {
        Instance,
    }

    public ITimerScheduler Timers { get; set; } = null!;
    public IStash Stash { get; set; } = null!;
    protected TBook Book { get; private set; } = new();

    /// <summary>Why nothing can be written now; null: it can, or it was not tried yet.</summary>
    protected string? Trouble { get; private set; }

    /// <summary>Whether a writer is there to be given events; with <see cref="Trouble"/> it still has to prove itself.</summary>
    protected bool HasWriter => _journal is not null;

    protected ClockReading Now => ClockReading.Of(clock);

    protected override void PreStart()
    {
        _unwritten.Restart();
        StartJournal();
    }

    /// <summary>Called once, when the journal has been read into <see cref="Book"/>.</summary>
    protected abstract void Begin();

    /// <summary>Whether it can be written has changed, or is known for the first time.</summary>
    /// <param name="trouble">Null: it can.</param>
    protected abstract void Told(string? trouble);

    /// <summary>A journal that had failed is there again, and has been given what it lacks.</summary>
    protected virtual void CaughtUp()
    {
    }

    /// <summary>Waits for the journal: before it is read, nothing can be judged.</summary>
    protected void Await(Action<object> meanwhile)
    {
        Keeping(recovered =>
        {
            Book = recovered.Book;
            foreach (var e in _unwritten.All)
            {
                Book.Apply(e, Now);
            }

            WriteAgain();
            Begin();
            Stash.UnstashAll();
            Context.System.EventStream.Publish(new JournalLoaded(persistenceId));
        });
        ReceiveAny(meanwhile);
    }

    /// <summary>Handles the writer's results. Each behaviour after <see cref="Begin"/> must call it.</summary>
    protected void Keeping() => Keeping(_ =>
    {
        if (_unwritten.Overflowed)
        {
            Context.GetLogger().Warning(
                "The journal of {Book} was unavailable for too long: the current state is written, without the steps in between",
                persistenceId);
            _unwritten.StartAnew();
            _isStateDue = true;
            _journal!.Tell(new WriteState(Book.ToSnapshot(Now), Vital: true), Self);
        }

        WriteAgain();
        CaughtUp();
    });

    /// <summary>Writes what is in the book already.</summary>
    protected void Commit(IReadOnlyList<IMessage> events, Action? then = null)
    {
        if (events.Count == 0)
        {
            then?.Invoke();
            return;
        }

        var first = _unwritten.Add(events, then);
        _sinceSnapshot += events.Count;
        if (!_unwritten.Overflowed)
        {
            _journal?.Tell(new WriteEvents(first, events), Self);
        }
        else if (_journal is { } slow)
        {
            // The next writer starts with a snapshot of the whole state.
            Say($"{pace.MostUnwritten} events wait to be written");
            Context.Stop(slow);
        }
    }

    /// <summary>Goes on with another book, which is written whole as soon as nothing else is under way.</summary>
    protected void Replace(TBook book)
    {
        Book = book;
        _sinceSnapshot = pace.SnapshotEvery;
        SaveStateNowAndThen();
    }

    /// <summary>A new writer gets what the one before it did not write.</summary>
    private void WriteAgain()
    {
        if (!_unwritten.IsEmpty)
        {
            _journal!.Tell(new WriteEvents(_unwritten.FirstSequenceNr, _unwritten.All), Self);
        }
    }

    private void StartJournal()
    {
        var id = persistenceId;
        var time = clock;
        Context.Watch(Context.ActorOf(Props.Create(() => new EventWriter<TBook>(id, time)), "journal"));
    }

    private void Keeping(Action<StateRecovered<TBook>> recovered)
    {
        Receive<StateRecovered<TBook>>(r =>
        {
            _journal = Sender;
            _unwritten.Written(r.SequenceNr);
            _sinceSnapshot = r.SinceSnapshot;
            recovered(r);
        });
        Receive<EventsWritten>(kept =>
        {
            _unwritten.Written(kept.SequenceNr);
            _failures = 0;
            Say(null);
            SaveStateNowAndThen();
        });
        Receive<StateWritten>(_ => _isStateDue = false);
        Receive<JournalFailed>(failed => Say(failed.Why));
        Receive<Terminated>(_ =>
        {
            if (_isStateDue)
            {
                _unwritten.GiveUp();
            }

            Say(Trouble ?? "its writer ended");
            Timers.StartSingleTimer(Retry.Instance, Retry.Instance, pace.Pause(++_failures));
        });
        Receive<Retry>(_ => StartJournal());
    }

    /// <summary>Told once, however often it is tried.</summary>
    private void Say(string? trouble)
    {
        if (trouble is not null)
        {
            _journal = null;
        }

        if (!_isTold || Trouble != trouble)
        {
            _isTold = true;
            Trouble = trouble;
            Told(trouble);
        }
    }

    private void SaveStateNowAndThen()
    {
        // The book is ahead of the journal while something is under way; a snapshot must not be.
        if (_journal is { } journal && _unwritten.IsEmpty && _sinceSnapshot >= pace.SnapshotEvery)
        {
            _sinceSnapshot = 0;
            journal.Tell(new WriteState(Book.ToSnapshot(Now), Vital: false), Self);
        }
    }
}
