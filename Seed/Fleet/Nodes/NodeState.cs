using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>The event-sourced storage state of a node: schemas, sequence watermarks and the block index.</summary>
internal sealed class NodeState(int window, SchemaPool pool)
{
    /// <summary>The schemas referenced by stored blocks.</summary>
    public SchemaRegistry Schemas { get; } = new(pool);

    public SequenceWatermarks Watermarks { get; } = new(window);

    public JournalBlockIndex Index { get; } = new();

    /// <summary>The sequence number up to which journal events are considered deleted.</summary>
    public long DeletedToSequenceNr { get; private set; }

    public void Apply(SchemaStored stored, long sequenceNr) =>
        RestoreSchema(stored.Schema ?? throw new InvalidDataException("corrupt journal record: the stored schema is empty"), sequenceNr);

    public void Apply(BlockStored stored, long sequenceNr)
    {
        var block = stored.Offered ?? throw new InvalidDataException("corrupt journal record: the stored block is empty");
        Index.Add(sequenceNr, block.FirstMs, block.LastMs, stored.ReceivedMs, block.Block.Length);
        Schemas.Pin(block.SchemaHash, sequenceNr);
        if (!stored.SealedBySeed)
        {
            Watermarks.MarkStored(block.Incarnation, block.Sequence, block.LastMs);
        }
    }

    /// <param name="sequenceNr">The last event that the snapshot covers.</param>
    public void Restore(NodeSnapshot snapshot, long sequenceNr)
    {
        foreach (var schema in snapshot.Schemas)
        {
            RestoreSchema(schema, sequenceNr);
        }

        // A snapshot does not record which of its schemas have blocks.
        foreach (var hash in Schemas.Log.Hashes)
        {
            Schemas.Pin(hash, sequenceNr);
        }

        Watermarks.Restore(snapshot.Marks);
        Index.Restore(snapshot.HotIndex);
        DeletedToSequenceNr = snapshot.DeletedToSequenceNr;
    }

    /// <summary>
    /// Removes data older than the cutoff. Returns the last sequence number that can be deleted from the journal, or 0 if there is none.
    /// </summary>
    public long Expire(long cutoffMs)
    {
        var expiredSequenceNr = Index.GetLastSequenceNrBefore(cutoffMs);
        if (expiredSequenceNr > DeletedToSequenceNr)
        {
            Index.TruncateTo(expiredSequenceNr);
            DeletedToSequenceNr = expiredSequenceNr;
        }

        return DeletedToSequenceNr;
    }

    /// <summary>Records that all blocks up to the specified sequence number have been archived.</summary>
    public void MarkCompacted(long toSequenceNr)
    {
        if (toSequenceNr > DeletedToSequenceNr)
        {
            Index.TruncateTo(toSequenceNr);
            DeletedToSequenceNr = toSequenceNr;
            Schemas.RemoveUnused(DeletedToSequenceNr);
        }
    }

    /// <summary>Creates a snapshot that allows recovery without replaying earlier blocks.</summary>
    public NodeSnapshot ToSnapshot()
    {
        var snapshot = new NodeSnapshot { DeletedToSequenceNr = DeletedToSequenceNr };
        snapshot.Schemas.Add(Schemas.Log.ToProto(_ => true));
        snapshot.Marks.Add(Watermarks.All);
        snapshot.HotIndex.Add(Index.Entries.Select(e => e.Clone()));
        return snapshot;
    }

    private void RestoreSchema(SchemaAnnounced stored, long sequenceNr)
    {
        // The base is unknown only if a corrupt snapshot was skipped. Readers report the affected blocks.
        if (SchemaDelta.Resolve(CompressedSchema.Inflate(stored), Schemas.Log.Find) is { } schema)
        {
            Schemas.Add(schema, sequenceNr);
        }
    }
}
