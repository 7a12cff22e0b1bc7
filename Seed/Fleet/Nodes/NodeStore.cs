using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>
/// Tracks the stored blocks and schemas of a node, saves snapshots, and releases blocks for archiving once a snapshot covers them. Must
/// only be used from within <see cref="NodeAggregate"/>.
/// </summary>
/// <param name="context">The actor context of the owning aggregate.</param>
/// <param name="timers">The timers of the owning aggregate.</param>
internal sealed class NodeStore(
    string nodeId,
    NodeRegistrySettings settings,
    NodeAggregateDependencies dependencies,
    SchemaPool pool,
    IActorContext context,
    IWithTimers timers)
{
    private const string FullReason = "too many series have changed since the last compaction; raise the seed's memory limit";

    private readonly SnapshotPolicy _snapshotPolicy = new(settings.BlocksPerSnapshot);
    private readonly ILoggingAdapter _log = context.GetLogger();
    private NodeState _nodeState = new(settings.MaxUnacknowledgedBlocks, pool);
    private long? _recoveredTimestamp;
    private IActorRef? _compactor;

    /// <summary>The base for the next schema event. It is reset at each snapshot, so that later events do not depend on it.</summary>
    private MetricSchema? _lastWrittenSchema;

    public required string Name { get; set; }

    public NodeJournalWriter Journal => field ??= new(nodeId, settings, pool, context, timers);

    /// <summary>Whether new blocks must wait until compaction has released the schemas of stored blocks.</summary>
    public bool IsFull => Schemas.RetainedBytes > settings.GetMaxSchemaBytes() && Index.BlockCount > 0;

    /// <summary>Whether the journal has been recovered at least once, so that <see cref="Index"/> is complete.</summary>
    public bool HasRecovered => _recoveredTimestamp is not null;

    /// <summary>The schemas referenced by samples and blocks.</summary>
    public SchemaRegistry Schemas => _nodeState.Schemas;

    public SequenceWatermarks Watermarks => _nodeState.Watermarks;

    public PendingTailBlocks PendingTail { get; } = new(settings.PendingBlockBudget);

    public JournalBlockIndex Index => _nodeState.Index;

    /// <summary>The sequence number of the latest event in the journal.</summary>
    public long LastSequenceNr => _snapshotPolicy.LastSequenceNr;

    private long NowMs => dependencies.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public void OnRecovered(NodeRecovered recovered)
    {
        if (Journal.State != NodeStoreState.Recovering)
        {
            return;
        }

        var previousState = _nodeState;
        _nodeState = recovered.State;
        _snapshotPolicy.OnRecovered(recovered.SequenceNr, recovered.SnapshotSequenceNr, recovered.ReplayedBlocks.Count);
        Journal.OnRecovered();
        if (!HasRecovered)
        {
            dependencies.Fleet.Tell(new NodeHistoryRecovered(nodeId), context.Self);
        }

        _recoveredTimestamp = dependencies.Clock.GetTimestamp();

        // The outcome of a failed write is only known after recovery, so rewrite anything that was not persisted.
        _lastWrittenSchema = null;
        foreach (var hash in previousState.Schemas.Log.Hashes.Where(hash => !Schemas.Log.Contains(hash)))
        {
            AddSchema(previousState.Schemas.Find(hash)!);
        }

        PendingTail.RemoveAll(t => recovered.ReplayedBlocks.Contains(BlockTimeRange.FromBlock(t.Offered)));
        foreach (var block in PendingTail.Blocks)
        {
            Schemas.Pin(block.Offered.SchemaHash, LastSequenceNr + 1);
            Journal.Write(block);
        }

        context.Parent.Tell(new NodeStorageReady(nodeId, HasWritten: false), context.Self);
    }

    /// <summary>Handles termination of the journal actor after a failure or after its data has been deleted.</summary>
    public void OnJournalTerminated()
    {
        Journal.OnTerminated();
        _snapshotPolicy.OnSnapshotFailed();
        if (Journal.State == NodeStoreState.Failed)
        {
            SendCompactionLimit(0);
        }
    }

    /// <summary>Registers and persists a new schema. Invalid schemas are logged and ignored.</summary>
    public void AddSchema(SchemaAnnounced announced)
    {
        try
        {
            // If the base of a delta is unknown, the first sample or block with the schema triggers a new handshake.
            if (UseSchema(announced.Hash) is null && HandshakeValidator.ReadSchema(announced, Schemas.Find) is { } schema)
            {
                EvictSchemasIfDue();
                AddSchema(schema);
            }
        }
        catch (InvalidDataException e)
        {
            _log.Warning("Ignoring an invalid schema and its samples from node {Node}: {Error}", Name, e.Message);
        }
    }

    /// <summary>Returns a schema and keeps it until the next block is archived. Returns null if the hash is unknown.</summary>
    public MetricSchema? UseSchema(ulong hash)
    {
        Schemas.MarkUsed(hash, LastSequenceNr + 1);
        return Schemas.Find(hash);
    }

    /// <summary>Registers and persists a schema unless it is already known.</summary>
    public void AddSchema(MetricSchema schema)
    {
        var isNew = !Schemas.Log.Contains(schema.Hash);
        Schemas.Add(schema, LastSequenceNr + 1);
        if (isNew && Journal.IsOpen)
        {
            var delta = _lastWrittenSchema is { } last ? SchemaDelta.Create(last, schema) : null;
            Journal.Write(new SchemaStored { Schema = delta?.ToProto() ?? schema.ToProto(), TimeMs = NowMs });
            _lastWrittenSchema = Schemas.Find(schema.Hash);
        }
    }

    /// <summary>Writes the block if it is the next in sequence.</summary>
    public BlockDecision Offer(BlockOffered block, MetricSchema schema)
    {
        var decision = _nodeState.Watermarks.Offer(block.Incarnation, block.Sequence);
        if (decision != BlockDecision.Store)
        {
            return decision;
        }

        if (BlockValidator.Validate(block, schema) is { } error)
        {
            // Acknowledge the invalid block without storing it; otherwise, the agent would resend it indefinitely.
            _log.Warning("Dropping invalid block {Block} from node {Node}: {Error}", block.Sequence, Name, error);
            Journal.EnqueueBarrier(block);
        }
        else
        {
            Schemas.Pin(block.SchemaHash, LastSequenceNr + 1);
            Journal.Write(new BlockStored { Offered = block, ReceivedMs = NowMs });
        }

        return decision;
    }

    /// <summary>Skips blocks that the agent has discarded. Returns false if an earlier block is still missing.</summary>
    public bool TrySkipAbandonedBlocks(BlocksAbandoned abandoned)
    {
        if (!_nodeState.Watermarks.TrySkip(abandoned.Incarnation, abandoned.AfterSequence, abandoned.UpToSequence))
        {
            return false;
        }

        Journal.EnqueueBarrier(abandoned);
        return true;
    }

    /// <summary>Stores blocks that the seed built from live samples. The write is deferred if the journal is unavailable.</summary>
    public void StoreTailBlocks(IReadOnlyList<BlockOffered> blocks)
    {
        if (IsFull)
        {
            return;
        }

        var hadOverflowed = PendingTail.HasOverflowed;
        foreach (var block in blocks)
        {
            Schemas.Pin(block.SchemaHash, LastSequenceNr + 1);
            var tail = new BlockStored { Offered = block, ReceivedMs = NowMs, SealedBySeed = true };
            PendingTail.Add(tail);
            if (Journal.IsOpen)
            {
                Journal.Write(tail);
            }
        }

        if (PendingTail.HasOverflowed && !hadOverflowed)
        {
            _log.Warning("Dropping the oldest unwritten samples of node {Node} because the write buffer is full", Name);
        }
    }

    public void OnEventWritten(EventWritten written)
    {
        Journal.OnEventWritten();
        _snapshotPolicy.LastSequenceNr = written.SequenceNr;
        switch (written.Event)
        {
            case BlockStored stored:
                _nodeState.Apply(stored, written.SequenceNr);
                _snapshotPolicy.OnBlockStored(stored.Offered.FirstMs);
                PendingTail.Remove(stored);
                if (!IsFull)
                {
                    Journal.OnBlockStored();
                }

                break;
            case BlockOffered invalidBlock:
                _nodeState.Watermarks.Abandon(invalidBlock.Incarnation, invalidBlock.Sequence);
                break;
            case BlocksAbandoned abandoned:
                _nodeState.Watermarks.Abandon(abandoned.Incarnation, abandoned.UpToSequence);
                break;
            default:
                break;
        }

        SaveSnapshotIfDue();
    }

    /// <summary>Replies with the sequence number up to which the journal can be compacted.</summary>
    /// <param name="boundaryMs">The exclusive upper bound on the start time of the blocks to compact.</param>
    /// <param name="compactor">The actor that receives the reply, either immediately or after the next snapshot is saved.</param>
    public void RequestCompaction(long boundaryMs, IActorRef compactor)
    {
        _compactor = compactor;
        if (!HasBlocksToCompact(boundaryMs))
        {
            SendCompactionLimit(0);
            return;
        }

        _snapshotPolicy.RequestCompaction(boundaryMs);
        if (_snapshotPolicy.CoversRequestedBlocks)
        {
            SendCompactionLimit(_snapshotPolicy.SnapshotSequenceNr);
        }
        else
        {
            SaveSnapshotIfDue();
        }
    }

    public void PrepareCompaction(long boundaryMs)
    {
        if (HasBlocksToCompact(boundaryMs))
        {
            _snapshotPolicy.RequestSnapshotOfNewEvents();
            SaveSnapshotIfDue();
        }
    }

    /// <summary>Deletes blocks from the journal after they have been archived.</summary>
    public void OnCompacted(CompactionCompleted compacted)
    {
        _nodeState.MarkCompacted(compacted.ToSequenceNr);
        _snapshotPolicy.OnArchived(compacted.BoundaryMs);
        TruncateJournal();
    }

    public void OnSnapshotSaved(SaveSnapshotSuccess saved)
    {
        _snapshotPolicy.OnSnapshotSaved(saved.Metadata.SequenceNr);
        if (_snapshotPolicy.CoversRequestedBlocks)
        {
            SendCompactionLimit(_snapshotPolicy.SnapshotSequenceNr);
        }

        TruncateJournal();
        SaveSnapshotIfDue();
    }

    public void OnSnapshotFailed(SaveSnapshotFailure failure)
    {
        _snapshotPolicy.OnSnapshotFailed();
        SendCompactionLimit(_snapshotPolicy.SnapshotSequenceNr);
        _log.Warning("Failed to save a snapshot for node {Node}; recovery will take longer: {Error}", Name, failure.Cause.Message);
    }

    private bool HasBlocksToCompact(long boundaryMs)
    {
        // A block with a timestamp far in the future is caused by an incorrect clock and does not belong to the current hour.
        var hasOnlyCurrentHour = Index.FirstTimestampMs >= boundaryMs
            && (Index.BlockCount == 0 || Index.FirstTimestampMs < NowMs + ArchiveIntervals.HourMs);
        return Journal.IsOpen && !hasOnlyCurrentHour && !_snapshotPolicy.IsArchived(boundaryMs);
    }

    private void EvictSchemasIfDue()
    {
        if (!Schemas.TryEvict(settings.GetMaxSchemaBytes()))
        {
            return;
        }

        _snapshotPolicy.RequestSnapshot(); // Otherwise, recovery would replay the evicted schemas.
        if (IsFull && Journal.IsOpen)
        {
            _log.Error("Storage is paused for node {Node}: {Error}", Name, FullReason);
            Journal.OnPaused(FullReason);
        }
    }

    /// <summary>
    /// Saves a snapshot if one is due and no writes are pending. A snapshot must cover every event that was previously sent to the journal.
    /// </summary>
    private void SaveSnapshotIfDue()
    {
        if (!_snapshotPolicy.IsDue || Journal.HasPendingWrites || !Journal.IsOpen)
        {
            return;
        }

        _snapshotPolicy.OnSnapshotStarted();
        if (dependencies.Clock.GetElapsedTime(_recoveredTimestamp!.Value) >= settings.MaxArchiveLag)
        {
            // Expiration is delayed after startup so that blocks buffered during a seed outage are archived first.
            _nodeState.Expire(settings.GetJournalCutoffMs(dependencies.Clock));
        }

        Schemas.RemoveUnused(_nodeState.DeletedToSequenceNr);
        _lastWrittenSchema = null;
        Journal.SaveSnapshot(new SaveNodeSnapshot(_nodeState.ToSnapshot()));
    }

    private void SendCompactionLimit(long toSequenceNr)
    {
        var isPartial = !Journal.IsOpen || !_snapshotPolicy.CoversRequestedBlocks;
        _compactor?.Tell(new CompactionLimit(nodeId, toSequenceNr, Schemas.Log) { IsPartial = isPartial }, context.Self);
        _compactor = null;
    }

    /// <summary>Deletes archived or expired events that are covered by a snapshot.</summary>
    private void TruncateJournal()
    {
        var toSequenceNr = Math.Min(_nodeState.DeletedToSequenceNr, _snapshotPolicy.SnapshotSequenceNr);
        if (toSequenceNr > 0 && Journal.IsOpen)
        {
            Journal.DeleteEvents(toSequenceNr);
        }
    }
}
