namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>
/// Determines when to snapshot a node's state and whether its journal contains unarchived blocks. Only blocks covered by a snapshot can be
/// archived, because they are deleted from the journal afterward.
/// </summary>
/// <param name="blocksPerSnapshot">The number of blocks after which a snapshot is due.</param>
internal sealed class SnapshotPolicy(int blocksPerSnapshot)
{
    private int _blocksSinceSnapshot;
    private bool _isSaving;
    private long _requestedBoundaryMs = long.MinValue;
    private long _requestedSequenceNr;
    private long _archivedBoundaryMs = long.MinValue;
    private bool _hasLateBlock;

    /// <summary>The sequence number of the latest event in the journal.</summary>
    public long LastSequenceNr { get; set; }

    /// <summary>The last sequence number covered by the latest snapshot.</summary>
    public long SnapshotSequenceNr { get; private set; }

    /// <summary>Whether a snapshot should be taken as soon as no writes are pending.</summary>
    public bool IsDue => _blocksSinceSnapshot >= blocksPerSnapshot && !_isSaving;

    /// <summary>Resets the policy after journal recovery.</summary>
    /// <param name="snapshotSequenceNr">The last sequence number covered by the snapshot.</param>
    /// <param name="replayedBlockCount">The number of blocks written after the snapshot.</param>
    public void OnRecovered(long lastSequenceNr, long snapshotSequenceNr, int replayedBlockCount)
    {
        LastSequenceNr = lastSequenceNr;
        SnapshotSequenceNr = snapshotSequenceNr;
        _blocksSinceSnapshot = replayedBlockCount;
        _isSaving = false;
    }

    /// <param name="firstMs">The timestamp of the first sample in the block.</param>
    public void OnBlockStored(long firstMs)
    {
        _blocksSinceSnapshot++;
        _hasLateBlock |= firstMs < _requestedBoundaryMs;
    }

    public void RequestSnapshot() => _blocksSinceSnapshot = blocksPerSnapshot;

    public void RequestSnapshotOfNewEvents()
    {
        if (SnapshotSequenceNr < LastSequenceNr && !_isSaving)
        {
            RequestSnapshot();
        }
    }

    public void OnSnapshotStarted()
    {
        _blocksSinceSnapshot = 0;
        _isSaving = true;
    }

    public void OnSnapshotSaved(long toSequenceNr)
    {
        _isSaving = false;
        SnapshotSequenceNr = toSequenceNr;
    }

    /// <summary>Records a failed snapshot. The next snapshot is taken at the regular interval.</summary>
    public void OnSnapshotFailed() => _isSaving = false;

    /// <summary>Whether the latest snapshot covers all blocks that existed at the last compaction request.</summary>
    public bool CoversRequestedBlocks => SnapshotSequenceNr >= _requestedSequenceNr;

    /// <summary>Returns true if all blocks that start before the boundary have been archived, including late blocks.</summary>
    public bool IsArchived(long boundaryMs) => boundaryMs <= _archivedBoundaryMs && !_hasLateBlock;

    /// <summary>
    /// Records a request to archive all blocks that start before the boundary. A snapshot becomes due immediately if the latest one does
    /// not cover them.
    /// </summary>
    public void RequestCompaction(long boundaryMs)
    {
        _hasLateBlock = false;
        _requestedBoundaryMs = boundaryMs;
        _requestedSequenceNr = LastSequenceNr;
        if (!CoversRequestedBlocks)
        {
            RequestSnapshot();
        }
    }

    /// <summary>Records that all blocks that start before the boundary have been archived, except for late blocks.</summary>
    public void OnArchived(long boundaryMs) => _archivedBoundaryMs = boundaryMs;
}
