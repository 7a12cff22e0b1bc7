namespace ClusterMonitor.Seed.History;

/// <summary>
/// Holds the live samples that are not yet covered by a stored block. They form the most recent part of the history and are sealed into
/// blocks when the agent disconnects.
/// </summary>
/// <param name="budget">The limit for the tails of all nodes, or null if the caller limits the number of samples.</param>
/// <param name="blockSeconds">The block length that the seed announces.</param>
internal sealed class LiveSampleTail(MemoryBudget? budget, int blockSeconds = BlockLength.DefaultSeconds)
{
    /// <summary>
    /// The maximum number of buffered samples, which covers 10 minutes. Older samples are still available in the agent's outbox.
    /// </summary>
    public const int MaxEntries = 600;

    /// <summary>
    /// The samples that are kept with the default block length even if the budget is exceeded. They cover the open block, a block reference
    /// and an instant query.
    /// </summary>
    public const int MinEntries = 20;

    /// <summary>A schema shares its descriptors with its predecessor, but has its own array and index.</summary>
    private const long SchemaBytesPerColumn = 48;

    private readonly PackedSamples _entries = new();
    private (ulong Incarnation, long FirstMs, long LastMs) _storedRange;
    private long _bytes;

    public int Count => _entries.Count;

    /// <summary>The samples that have left the tail and have not arrived in a block yet, or null if there are none.</summary>
    public HistoryGap? Gap { get; private set; }

    /// <summary>Returns a copy of the buffered samples, oldest first, that any thread may read.</summary>
    public LiveSampleEntry[] ToArray() => _entries.ToArray();

    /// <summary>Adds a sample unless it is a duplicate or is already stored in a block.</summary>
    public void Add(LiveSampleEntry entry)
    {
        var time = entry.TimeMs;
        if (entry.Incarnation == _storedRange.Incarnation && time >= _storedRange.FirstMs && time <= _storedRange.LastMs)
        {
            return;
        }

        for (var i = _entries.Count - 1; i >= 0 && i >= _entries.Count - 8; i--)
        {
            if (_entries[i].TimeMs == time && _entries[i].Incarnation == entry.Incarnation)
            {
                return;
            }
        }

        _entries.Add(entry);
        UpdateBudget();
        var minEntries = MinEntries + BlockLength.GetSeconds(blockSeconds, entry.Schema.Count) - BlockLength.DefaultSeconds;
        while (_entries.Count > MaxEntries || (_entries.Count > minEntries && budget is { IsExceeded: true }))
        {
            var droppedMs = _entries[0].TimeMs;
            Gap = new HistoryGap(droppedMs, droppedMs).Union(Gap);
            _entries.Remove(_ => true, maxCount: 1);
            UpdateBudget();
        }
    }

    /// <summary>Removes the samples in a time range that has been stored as a block, and returns their number.</summary>
    public int MarkStored(ulong incarnation, long firstMs, long lastMs)
    {
        _storedRange = (incarnation, firstMs, lastMs);
        var count = _entries.Remove(e => e.Incarnation == incarnation && e.TimeMs >= firstMs && e.TimeMs <= lastMs);
        UpdateBudget();
        return count;
    }

    /// <summary>Shortens the gap after all of the node's blocks up to a time have been stored.</summary>
    public void MarkDelivered(long lastMs)
    {
        if (Gap is { } gap && lastMs >= gap.FirstMs)
        {
            Gap = lastMs >= gap.LastMs ? null : gap with { FirstMs = lastMs + 1 };
        }
    }

    public void RemoveIncarnation(ulong incarnation)
    {
        _entries.Remove(e => e.Incarnation == incarnation);
        _entries.TrimExcess();
        UpdateBudget();
    }

    public void Clear()
    {
        _entries.Remove(_ => true);
        _entries.TrimExcess();
        UpdateBudget();
    }

    /// <summary>
    /// Encodes the remaining samples of an incarnation as blocks. A schema change or a backward clock step starts a new block.
    /// </summary>
    public List<BlockOffered> SealIntoBlocks(string nodeId, ulong incarnation)
    {
        return [.. SplitIntoRuns(ToArray().Where(e => e.Incarnation == incarnation)).Select(run => new BlockOffered
        {
            NodeId = nodeId,
            Incarnation = incarnation,
            FirstMs = run.Entries[0].TimeMs,
            LastMs = run.Entries[^1].TimeMs,
            Samples = run.Entries.Count,
            SchemaHash = run.Schema.Hash,
            Block = UnsafeByteOperations.UnsafeWrap(SampleBlock.Encode(run.Schema, run.Entries.ConvertAll(e => e.ToSample()))),
        })];
    }

    /// <summary>Splits the samples wherever the incarnation or schema changes or the clock steps backward.</summary>
    public static List<(ulong Incarnation, MetricSchema Schema, List<LiveSampleEntry> Entries)> SplitIntoRuns(
        IEnumerable<LiveSampleEntry> entries)
    {
        var runs = new List<(ulong Incarnation, MetricSchema Schema, List<LiveSampleEntry> Entries)>();
        foreach (var entry in entries)
        {
            if (runs.Count == 0 || runs[^1] is var last
                && (last.Incarnation != entry.Incarnation || last.Schema.Hash != entry.Schema.Hash
                    || last.Entries[^1].TimeMs >= entry.TimeMs))
            {
                runs.Add((entry.Incarnation, entry.Schema, []));
            }

            runs[^1].Entries.Add(entry);
        }

        return runs;
    }

    /// <summary>Counts the decoded size, because sealing the tail or sending it to another seed decodes all samples.</summary>
    private void UpdateBudget()
    {
        var bytes = 0L;
        for (var i = 0; i < _entries.Count; i++)
        {
            var schema = _entries[i].Schema;
            bytes += SampleSize.Estimate(schema.Count);
            if (i > 0 && schema.Hash != _entries[i - 1].Schema.Hash)
            {
                bytes += SchemaBytesPerColumn * schema.Count;
            }
        }

        budget?.Add(bytes - _bytes);
        _bytes = bytes;
    }
}
