namespace ClusterMonitor.Seed.Nodes;

/// <summary>
/// Decides when to save a node's state as a snapshot, and knows whether its journal has blocks that the archive lacks. The archive may only
/// take blocks that a snapshot covers, as they are deleted from the journal afterwards. Pure.
/// </summary>
/// <param name="every">A snapshot is due after this many blocks.</param>
internal sealed class SnapshotPolicy(int every)
{
    private int _blocks;
    private bool _isSaving;
    private long _wantedBeforeMs = long.MinValue;
    private long _wantedNr;
    private long _archivedBeforeMs = long.MinValue;
    private bool _hasLateBlock;

    /// <summary>Sequence number of the newest event in the journal.</summary>
    public long NewestNr { get; set; }

    /// <summary>The newest snapshot covers all events up to this sequence number.</summary>
    public long SavedTo { get; private set; }

    /// <summary>Whether to make a snapshot as soon as nothing is being written.</summary>
    public bool IsDue => _blocks >= every && !_isSaving;

    /// <summary>The journal was read.</summary>
    /// <param name="newestNr">Its newest sequence number.</param>
    /// <param name="savedTo">The snapshot covers everything up to here.</param>
    /// <param name="blocksBehind">Blocks after the snapshot.</param>
    public void Recovered(long newestNr, long savedTo, int blocksBehind)
    {
        NewestNr = newestNr;
        SavedTo = savedTo;
        _blocks = blocksBehind;
        _isSaving = false;
    }

    /// <summary>A block was stored whose first sample is of this time.</summary>
    public void Stored(long firstMs)
    {
        _blocks++;
        _hasLateBlock |= firstMs < _wantedBeforeMs;
    }

    /// <summary>A snapshot of all up to <see cref="NewestNr"/> is being saved.</summary>
    public void Saving()
    {
        _blocks = 0;
        _isSaving = true;
    }

    public void Saved(long toSequenceNr)
    {
        _isSaving = false;
        SavedTo = toSequenceNr;
    }

    /// <summary>The snapshot could not be saved; the next one is due as after any other.</summary>
    public void NotSaved() => _isSaving = false;

    /// <summary>Whether the newest snapshot covers all blocks that existed when the archive last asked.</summary>
    public bool HasAllWanted => SavedTo >= _wantedNr;

    /// <summary>Whether the archive has all blocks that start before this time, late ones too.</summary>
    public bool IsArchived(long boundaryMs) => boundaryMs <= _archivedBeforeMs && !_hasLateBlock;

    /// <summary>
    /// The archive wants all blocks that start before this time. A snapshot is due at once if the newest one does not cover all of
    /// them.
    /// </summary>
    public void Want(long boundaryMs)
    {
        _hasLateBlock = false;
        _wantedBeforeMs = boundaryMs;
        _wantedNr = NewestNr;
        if (!HasAllWanted)
        {
            _blocks = every;
        }
    }

    /// <summary>The archive has all blocks that start before this time, except late ones.</summary>
    public void Archived(long boundaryMs) => _archivedBeforeMs = boundaryMs;
}
