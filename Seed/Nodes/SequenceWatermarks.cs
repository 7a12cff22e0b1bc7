namespace ClusterMonitor.Seed.Nodes;

/// <summary>The decision about an offered block.</summary>
internal enum BlockDecision
{
    /// <summary>It is the next one: store it.</summary>
    Store,

    /// <summary>It is stored: ack it again.</summary>
    Acked,

    /// <summary>It is being stored: its ack is on the way.</summary>
    InFlight,

    /// <summary>One before it is missing, or too many are in flight: the agent will offer it again.</summary>
    OutOfOrder,
}

/// <summary>
/// The last stored block of each incarnation of a node. Blocks are taken strictly in sequence, so one number per incarnation
/// shows which are stored, and a repeated one is never stored twice. Pure.
/// </summary>
internal sealed class SequenceWatermarks(int window)
{
    private const int Kept = 16;

    private readonly Dictionary<ulong, Mark> _marks = [];
    private readonly List<ulong> _order = [];

    /// <summary>Per incarnation, oldest first.</summary>
    public IEnumerable<SequenceMark> All =>
        _order.Select(i => new SequenceMark { Incarnation = i, AckedSequence = _marks[i].Acked, LastSampleMs = _marks[i].LastSampleMs });

    /// <summary>The highest sequence that is stored; 0 for an incarnation that has none.</summary>
    public long Acked(ulong incarnation) => _marks.TryGetValue(incarnation, out var mark) ? mark.Acked : 0;

    /// <summary>Goes on from a snapshot.</summary>
    public void Restore(IEnumerable<SequenceMark> marks)
    {
        foreach (var mark in marks)
        {
            Of(mark.Incarnation).Stored(mark.AckedSequence, mark.LastSampleMs);
        }
    }

    /// <summary>
    /// The agent no longer has the blocks up to this one, and will offer the next one. They count as acked only with
    /// <see cref="Abandon"/>, once the blocks before them are stored: an ack covers everything before it.
    /// </summary>
    /// <param name="incarnation">The process of the agent whose blocks they are.</param>
    /// <param name="after">The last block that was offered before them.</param>
    /// <param name="upTo">The last block that is gone.</param>
    /// <returns>False if one before them has not come: then nothing is skipped, or that one would be lost silently.</returns>
    public bool Skip(ulong incarnation, long after, long upTo)
    {
        var mark = Of(incarnation);
        if (after > mark.Accepted)
        {
            return false;
        }

        if (upTo > mark.Accepted)
        {
            mark.Skipped += upTo - mark.Accepted;
            mark.Accepted = upTo;
            mark.SkippedTo = upTo;
        }

        return true;
    }

    /// <summary>The blocks up to this one are stored or gone for good.</summary>
    public void Abandon(ulong incarnation, long upTo)
    {
        var mark = Of(incarnation);
        mark.Acked = Math.Max(mark.Acked, upTo);
        mark.Accepted = Math.Max(mark.Accepted, upTo);
        mark.Settle();
    }

    /// <summary>Decides about this block; one to store counts as in flight from this moment.</summary>
    public BlockDecision Offer(ulong incarnation, long sequence)
    {
        var mark = Of(incarnation);
        if (sequence <= mark.Acked)
        {
            return BlockDecision.Acked;
        }

        if (sequence <= mark.Accepted)
        {
            return BlockDecision.InFlight;
        }

        if (sequence != mark.Accepted + 1 || mark.Accepted - mark.Acked - mark.Skipped >= window)
        {
            return BlockDecision.OutOfOrder;
        }

        mark.Accepted = sequence;
        return BlockDecision.Store;
    }

    /// <summary>The block is in the journal.</summary>
    public void Stored(ulong incarnation, long sequence, long lastSampleMs) => Of(incarnation).Stored(sequence, lastSampleMs);

    private Mark Of(ulong incarnation)
    {
        if (_marks.TryGetValue(incarnation, out var mark))
        {
            return mark;
        }

        // An agent keeps its outbox only as long as it lives, so old incarnations never come back.
        if (_order.Count == Kept)
        {
            _marks.Remove(_order[0]);
            _order.RemoveAt(0);
        }

        _order.Add(incarnation);
        _marks.Add(incarnation, mark = new Mark());
        return mark;
    }

    private sealed class Mark
    {
        public long Acked { get; set; }

        public long Accepted { get; set; }

        /// <summary>So many of those between the two will never come: they take no place in the window.</summary>
        public long Skipped { get; set; }

        public long SkippedTo { get; set; }

        public long LastSampleMs { get; set; }

        public void Stored(long sequence, long lastSampleMs)
        {
            Acked = Math.Max(Acked, sequence);
            Accepted = Math.Max(Accepted, sequence);
            Settle();
            LastSampleMs = Math.Max(LastSampleMs, lastSampleMs);
        }

        public void Settle() => Skipped = Acked >= SkippedTo ? 0 : Skipped;
    }
}
