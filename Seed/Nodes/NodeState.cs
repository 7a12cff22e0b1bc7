namespace ClusterMonitor.Seed.Nodes;

/// <summary>The state from a node's journal: schemas, marks, index. Built from events, live or replayed; pure.</summary>
internal sealed class NodeState(int window, SchemaPool pool)
{
    /// <summary>Schemas that blocks name.</summary>
    public SchemaRegistry Schemas { get; } = new();

    /// <summary>How far each incarnation's blocks have come.</summary>
    public SequenceWatermarks Marks { get; } = new(window);

    /// <summary>Positions of the blocks.</summary>
    public HotIndex Index { get; } = new();

    /// <summary>Up to here the journal is deleted.</summary>
    public long DeletedTo { get; private set; }

    /// <summary>Takes a schema that is about to be written to the journal.</summary>
    /// <exception cref="InvalidDataException">It is malformed, or its hash is not that of its columns.</exception>
    public void Learn(SchemaAnnounced announced, long nowMs) => Schemas.Add(pool.Read(announced), nowMs);

    /// <summary>Takes a schema that is in the journal.</summary>
    public void Apply(SchemaStored stored) =>
        Schemas.Add(
            pool.Read(stored.Schema ?? throw new InvalidDataException("a stored schema has nothing in it: the row is damaged")),
            stored.TimeMs);

    /// <summary>Takes a block that is in the journal.</summary>
    public void Apply(BlockStored stored, long sequenceNr)
    {
        var block = stored.Offered ?? throw new InvalidDataException("a stored block has nothing in it: the row is damaged");
        Index.Add(sequenceNr, block.FirstMs, block.LastMs, stored.ReceivedMs, block.Block.Length);
        Schemas.Use(block.SchemaHash, stored.ReceivedMs);
        if (!stored.SealedBySeed)
        {
            Marks.Stored(block.Incarnation, block.Sequence, block.LastMs);
        }
    }

    /// <summary>Goes on from a snapshot.</summary>
    public void Restore(NodeSnapshot snapshot, long nowMs)
    {
        foreach (var schema in snapshot.Schemas)
        {
            Schemas.Add(pool.Read(schema), nowMs);
        }

        Marks.Restore(snapshot.Marks);
        Index.Restore(snapshot.HotIndex);
        DeletedTo = snapshot.DeletedToSequenceNr;
    }

    /// <summary>
    /// Drops everything older than the horizon, and returns the last event that the journal may delete; 0 = none.
    /// </summary>
    public long Expire(long horizonMs)
    {
        var to = Index.OlderThan(horizonMs);
        if (to > DeletedTo)
        {
            Index.Forget(to);
            DeletedTo = to;
        }

        Schemas.Forget(horizonMs);
        return DeletedTo;
    }

    /// <summary>Blocks up to this number are in the archive.</summary>
    public void Compacted(long toSequenceNr)
    {
        if (toSequenceNr > DeletedTo)
        {
            Index.Forget(toSequenceNr);
            DeletedTo = toSequenceNr;
        }
    }

    /// <summary>All of it, so that recovery needs no block before.</summary>
    public NodeSnapshot ToSnapshot()
    {
        var snapshot = new NodeSnapshot { DeletedToSequenceNr = DeletedTo };
        snapshot.Schemas.Add(Schemas.All.Values.Select(s => s.ToProto()));
        snapshot.Marks.Add(Marks.All);
        snapshot.HotIndex.Add(Index.Entries.Select(e => e.Clone()));
        return snapshot;
    }
}
