using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>
/// Stores a node's blocks: its journal (a child actor, reopened after a failure) writes them. Knows the stored ones, saves that as
/// a snapshot, and lets the archive take blocks that a snapshot covers. Part of <see cref="NodeAggregate"/>, in whose messages it works.
/// </summary>
/// <param name="nodeId">The node's id.</param>
/// <param name="needs">The actors that it uses.</param>
/// <param name="context">The aggregate's context: parent, children, sender of the current message.</param>
/// <param name="timers">The aggregate's timers.</param>
internal sealed class NodeStore(
    string nodeId, NodesSettings settings, NodesDependencies needs, SchemaPool pool, IActorContext context, IWithTimers timers)
{
    private const int MostTails = 64;

    private readonly ExponentialBackoff _pause = new(settings.RetryFrom, settings.RetryTo);
    private readonly SnapshotPolicy _snapshots = new(settings.SnapshotEvery);
    private readonly List<BlockStored> _tails = [];
    private readonly ILoggingAdapter _log = context.GetLogger();
    private NodeState _state = new(settings.Window, pool);
    private IActorRef? _journal;
    private BlockJournalFailed? _failure;
    private int _failures;
    private bool _canOthersWrite = true;
    private long? _readAt;
    private int _underWay;
    private IActorRef? _archivist;

    /// <summary>The node's display name.</summary>
    public required string Name { get; set; }

    /// <summary>The journal's state.</summary>
    public StorePhase Phase { get; private set; } = StorePhase.Failed;

    /// <summary>Whether blocks are taken.</summary>
    public bool IsOpen => Phase is StorePhase.Ready or StorePhase.Writing;

    /// <summary>Whether the journal has been read, so that <see cref="Index"/> is complete.</summary>
    public bool IsKnown => _readAt is not null;

    /// <summary>The schemas that samples and blocks name.</summary>
    public SchemaRegistry Schemas => _state.Schemas;

    /// <summary>How far the agent's blocks have come.</summary>
    public SequenceWatermarks Marks => _state.Marks;

    /// <summary>Positions of the blocks in the journal.</summary>
    public HotIndex Index => _state.Index;

    /// <summary>Sequence number of the newest event in the journal.</summary>
    public long NewestNr => _snapshots.NewestNr;

    private long NowMs => needs.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Whether this is the open journal; an older one may still send messages.</summary>
    public bool IsJournal(IActorRef actor) => actor.Equals(_journal);

    /// <summary>Opens the journal, unless it is.</summary>
    public void Open()
    {
        if (_journal is null)
        {
            Phase = StorePhase.Reading;

            // A damaged snapshot is skipped: the agent sends again what was only there.
            Start(_failure is { IsDamage: true } ? new Recovery(SnapshotSelectionCriteria.None) : Recovery.Default);
        }
    }

    /// <summary>The journal is read.</summary>
    public void Recovered(NodeRecovered recovered)
    {
        if (Phase != StorePhase.Reading)
        {
            return;
        }

        var before = _state;
        _state = recovered.State;
        _snapshots.Recovered(recovered.SequenceNr, recovered.SavedTo, recovered.Behind.Count);
        _failure = null;
        Phase = StorePhase.Ready;
        if (!IsKnown)
        {
            needs.Fleet.Tell(new HistoryReadable(nodeId), context.Self);
        }

        _readAt = needs.Clock.GetTimestamp();

        // After a write that failed nobody knew whether it was kept. Now that is known, and what was not is written again.
        foreach (var schema in before.Schemas.All.Values.Where(s => _state.Schemas.Find(s.Hash) is null))
        {
            Learn(schema.ToProto());
        }

        _tails.RemoveAll(t => recovered.Behind.Contains(BlockSpan.Of(t.Offered)));
        _tails.ForEach(Write);
        context.Parent.Tell(new NodeReady(nodeId, Wrote: false), context.Self);
    }

    /// <summary>The journal could not be read or written, and is about to end.</summary>
    public void Failed(BlockJournalFailed failure)
    {
        _failure = failure;
        if (Phase is not (StorePhase.Removing or StorePhase.Clearing))
        {
            Phase = StorePhase.Failed;
        }

        context.Parent.Tell(new NodeFailed(nodeId, failure.Writing, failure.Why), context.Self);
    }

    /// <summary>The journal has ended: after a failure, or as all it had is deleted.</summary>
    public void JournalEnded()
    {
        _journal = null;
        _underWay = 0;
        _snapshots.NotSaved();
        switch (Phase)
        {
            case StorePhase.Removing:
                Clear();
                break;
            case StorePhase.Clearing:
                Phase = StorePhase.Removed;
                break;
            default:
                Phase = StorePhase.Failed;
                AllowCompaction(0);

                // One that would fail at its first block waits until somebody could write.
                if (_canOthersWrite || _failure is not { Writing: true })
                {
                    timers.Timers.StartSingleTimer(nameof(OpeningDue), default(OpeningDue), _pause.After(++_failures));
                }

                break;
        }
    }

    /// <summary>Membership, which writes to the same disk, reports whether it can.</summary>
    public void OthersCanWrite(bool canWrite)
    {
        _canOthersWrite = canWrite;
        if (canWrite && _journal is null)
        {
            _failures = 0;
            Open();
        }
        else if (canWrite && IsOpen)
        {
            // The journal was reopened before this was known, and may have nothing to write that would show it.
            context.Parent.Tell(new NodeReady(nodeId, Wrote: false), context.Self);
        }
    }

    /// <summary>The operator removed the node: all that is kept of it is deleted.</summary>
    public void Remove()
    {
        if (_journal is { } open)
        {
            Phase = StorePhase.Removing;
            open.Tell(new NodeRemoved(nodeId), context.Self);
        }
        else
        {
            Clear();
        }
    }

    /// <summary>Takes a schema that is new, unless it is malformed.</summary>
    public void Learn(SchemaAnnounced announced)
    {
        if (_state.Schemas.Find(announced.Hash) is not null)
        {
            return;
        }

        var problem = HelloValidator.SchemaProblem(announced);
        try
        {
            if (problem is null)
            {
                _state.Learn(announced, NowMs);
                if (IsOpen)
                {
                    Write(new SchemaStored { Schema = announced, TimeMs = NowMs });
                }
            }
        }
        catch (InvalidDataException e)
        {
            problem = e.Message;
        }

        if (problem is not null)
        {
            _log.Warning("A schema of node {Node} is not taken, nor are its samples: {Problem}", Name, problem);
        }
    }

    /// <summary>Has a block written if it is the next one.</summary>
    public BlockDecision Offer(BlockOffered block, MetricSchema schema)
    {
        var verdict = _state.Marks.Offer(block.Incarnation, block.Sequence);
        if (verdict != BlockDecision.Store)
        {
            return verdict;
        }

        if (BlockValidator.Problem(block, schema) is { } problem)
        {
            // The agent would offer it for ever: it is acked without being kept.
            _log.Warning("Block {Block} of node {Node} is not kept: {Problem}", block.Sequence, Name, problem);
            AfterWrites(block);
        }
        else
        {
            Write(new BlockStored { Offered = block, ReceivedMs = NowMs });
        }

        return verdict;
    }

    /// <summary>Continues after blocks that the agent no longer has. False if a block before them is missing.</summary>
    public bool PassOver(BlocksAbandoned abandoned)
    {
        if (!_state.Marks.Skip(abandoned.Incarnation, abandoned.AfterSequence, abandoned.UpToSequence))
        {
            return false;
        }

        AfterWrites(abandoned);
        return true;
    }

    /// <summary>Keeps blocks that the seed made of live samples: now, or when something can be written.</summary>
    public void KeepTail(IReadOnlyList<BlockOffered> blocks)
    {
        foreach (var block in blocks)
        {
            var tail = new BlockStored { Offered = block, ReceivedMs = NowMs, SealedBySeed = true };
            _tails.Add(tail);
            if (IsOpen)
            {
                Write(tail);
            }
        }

        _tails.RemoveRange(0, Math.Max(0, _tails.Count - MostTails));
    }

    /// <summary>The journal has committed what it was given.</summary>
    public void Written(EventWritten written)
    {
        _underWay--;
        _snapshots.NewestNr = written.SequenceNr;
        switch (written.Event)
        {
            case BlockStored stored:
                _state.Apply(stored, written.SequenceNr);
                _snapshots.Stored(stored.Offered.FirstMs);
                _tails.Remove(stored);
                HasWritten();
                break;
            case BlockOffered unusable:
                _state.Marks.Abandon(unusable.Incarnation, unusable.Sequence);
                break;
            case BlocksAbandoned abandoned:
                _state.Marks.Abandon(abandoned.Incarnation, abandoned.UpToSequence);
                break;
            default:
                break;
        }

        SaveIfDue();
    }

    /// <summary>Answers the archivist how far it may take blocks out of the journal.</summary>
    /// <param name="boundaryMs">It wants blocks that start before this.</param>
    /// <param name="archivist">Gets the answer, at once or when a snapshot is saved.</param>
    public void WantCompaction(long boundaryMs, IActorRef archivist)
    {
        _archivist = archivist;

        // A block far ahead is of a clock that is wrong, and not of the hour that is open.
        var isOnlyOpenHour = Index.FirstMs >= boundaryMs && (Index.Blocks == 0 || Index.FirstMs < NowMs + ArchiveTimes.HourMs);
        if (!IsOpen || isOnlyOpenHour || _snapshots.IsArchived(boundaryMs))
        {
            AllowCompaction(0);
            return;
        }

        _snapshots.Want(boundaryMs);
        if (_snapshots.HasAllWanted)
        {
            AllowCompaction(_snapshots.SavedTo);
        }
        else
        {
            SaveIfDue();
        }
    }

    /// <summary>The archive has blocks: they may go from the journal.</summary>
    public void Compacted(Compacted compacted)
    {
        _state.Compacted(compacted.ToSequenceNr);
        _snapshots.Archived(compacted.BoundaryMs);
        DeleteWhatIsSaved();
    }

    public void Saved(SaveSnapshotSuccess saved)
    {
        _snapshots.Saved(saved.Metadata.SequenceNr);
        if (_snapshots.HasAllWanted)
        {
            AllowCompaction(_snapshots.SavedTo);
        }

        DeleteWhatIsSaved();
        SaveIfDue();
    }

    /// <summary>The snapshot could not be saved.</summary>
    public void NotSaved(SaveSnapshotFailure failed)
    {
        _snapshots.NotSaved();
        AllowCompaction(_snapshots.SavedTo);
        _log.Warning("The state of node {Node} could not be saved, recovery will take longer: {Why}", Name, failed.Cause.Message);
    }

    private void Start(Recovery recovery)
    {
        timers.Timers.Cancel(nameof(OpeningDue));
        var id = nodeId;
        var window = settings.Window;
        var schemas = pool;
        var clock = needs.Clock;
        _journal = context.ActorOf(Props.Create(() => new BlockJournal(id, window, schemas, clock, recovery)), "journal");
        context.Watch(_journal);
    }

    private void Clear()
    {
        Phase = StorePhase.Clearing;
        Start(Recovery.None);
        _journal!.Tell(new NodeRemoved(nodeId), context.Self);
    }

    private void Write(IMessage e)
    {
        _underWay++;
        _journal!.Tell(new WriteEvent(e), context.Self);
    }

    /// <summary>Gives this back as <see cref="EventWritten"/>, without writing it, when all before it is committed.</summary>
    private void AfterWrites(IMessage e)
    {
        _underWay++;
        _journal!.Tell(new Barrier(e), context.Self);
    }

    private void HasWritten()
    {
        if (Phase == StorePhase.Ready)
        {
            Phase = StorePhase.Writing;
            _failures = 0;
            context.Parent.Tell(new NodeReady(nodeId, Wrote: true), context.Self);
        }
    }

    /// <summary>A snapshot covers all events that the journal got before it, so it is made when all of them are committed.</summary>
    private void SaveIfDue()
    {
        if (!_snapshots.IsDue || _underWay > 0 || !IsOpen)
        {
            return;
        }

        _snapshots.Saving();
        if (needs.Clock.GetElapsedTime(_readAt!.Value) >= settings.ArchiveLag)
        {
            // Not right after a start: blocks that waited while there was no seed have to be archived first.
            _state.Expire(NowMs - (long)((settings.SharedKeepRaw?.Invoke() ?? settings.KeepRaw) + settings.ArchiveLag).TotalMilliseconds);
        }

        _journal!.Tell(new SaveState(_state.ToSnapshot()), context.Self);
    }

    private void AllowCompaction(long toSequenceNr)
    {
        _archivist?.Tell(new CompactionLimit(nodeId, toSequenceNr, _state.Schemas.All), context.Self);
        _archivist = null;
    }

    /// <summary>Deletes events that a snapshot covers.</summary>
    private void DeleteWhatIsSaved()
    {
        var to = Math.Min(_state.DeletedTo, _snapshots.SavedTo);
        if (to > 0 && IsOpen)
        {
            _journal!.Tell(new DeleteTo(to), context.Self);
        }
    }

    /// <summary>The journal is opened again.</summary>
    internal readonly record struct OpeningDue;
}
