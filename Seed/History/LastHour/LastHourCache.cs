using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.History.LastHour;

/// <summary>
/// Holds the recent samples of each node by column, because the journal has to be decoded block by block. See docs/dev/queries.md.
/// Instances are thread-safe.
/// </summary>
internal sealed class LastHourCache(Func<long> getMaxBytes)
{
    /// <summary>A chart of one hour also reads the window before its first step.</summary>
    private const long MinRetentionMs = 66 * ArchiveIntervals.MinuteMs;

    private const long MaxRetentionMs = 2 * ArchiveIntervals.HourMs;
    private const long MaxIdleMs = 10 * ArchiveIntervals.MinuteMs;
    private const long MaxDefaultBytes = 256 << 20;

    /// <summary>The size of a schema's column and its index entry. The descriptors are shared.</summary>
    private const int SchemaBytesPerColumn = 48;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private long _bytes;

    public LastHourCache()
        : this(() => Math.Min(MaxDefaultBytes, SeedMemory.HeapBytes / 16))
    {
    }

    public long SizeBytes => Interlocked.Read(ref _bytes);

    /// <summary>Gets whether the size limit is reached. Slots are not evicted, because each fleet query would replace them all.</summary>
    public bool IsFull => SizeBytes >= getMaxBytes();

    /// <summary>Returns the time from which a node's samples are kept. Longer charts need every hour without rollups.</summary>
    public static long GetStartMs(HistoryContext context)
    {
        var endMs = Math.Clamp(context.NewestTimestampMs, 0, context.NowMs);
        var unarchivedMs = ArchiveIntervals.Floor(context.OldestTimestampMs, ArchiveIntervals.HourMs);
        return ArchiveIntervals.Floor(Math.Clamp(unarchivedMs, endMs - MaxRetentionMs, endMs - MinRetentionMs), SampleSlot.LengthMs);
    }

    /// <summary>Drops the slots that have expired or to which a late block has been added, and returns the others in time order.</summary>
    /// <param name="context">A context with all journal runs.</param>
    public ImmutableArray<SampleSlot> GetSlots(HistoryContext context)
    {
        lock (_lock)
        {
            var entry = _entries.GetValueOrDefault(context.NodeId);
            if (entry is null || (context.SequenceNr < entry.SequenceNr && context.NowMs <= entry.UsedMs))
            {
                // A concurrent query has a newer context.
                return [];
            }

            var (startMs, changedMs) = (GetStartMs(context), context.GetFirstChangeMs(entry.SequenceNr));
            var slots = entry.Slots.RemoveAll(slot => slot.StartMs < startMs || slot.EndMs > changedMs);

            // The journal is read in the current union. Earlier ones would each need their own mapping to series.
            var union = context.GetUnion(context.LatestSchema ?? MetricSchema.Empty);
            if (union.Hash != entry.UnionHash)
            {
                slots = [.. slots.Select(slot => slot.ConvertTo(union) ?? slot)];
            }

            Set(context, slots, slots == entry.Slots ? entry.Bytes : GetSizeBytes(slots, context));
            return slots;
        }
    }

    /// <summary>Adds or replaces slots, unless blocks have been stored and noticed since they were read.</summary>
    /// <param name="context">The context with which <see cref="GetSlots"/> was called before the slots were read.</param>
    public void Add(HistoryContext context, IReadOnlyList<SampleSlot> added)
    {
        lock (_lock)
        {
            var entry = _entries.GetValueOrDefault(context.NodeId);
            if (entry is null || entry.SequenceNr == context.SequenceNr)
            {
                ImmutableArray<SampleSlot> slots = [.. added.UnionBy(entry?.Slots ?? [], slot => slot.StartMs).OrderBy(s => s.StartMs)];
                Set(context, slots, GetSizeBytes(slots, context));
            }
        }
    }

    /// <summary>Forgets the nodes that have not been read recently, such as removed ones.</summary>
    public void RemoveIdle(long nowMs)
    {
        lock (_lock)
        {
            foreach (var (nodeId, entry) in _entries.Where(pair => Math.Abs(nowMs - pair.Value.UsedMs) > MaxIdleMs).ToList())
            {
                _entries.Remove(nodeId);
                _bytes -= entry.Bytes;
            }
        }
    }

    /// <summary>Includes the schemas that only the slots keep alive.</summary>
    private static long GetSizeBytes(ImmutableArray<SampleSlot> slots, HistoryContext context) => slots.Sum(slot => slot.SizeBytes)
        + slots.Select(slot => slot.Schema).Distinct().Except(context.Schemas.Unions).Sum(s => (long)s.Count * SchemaBytesPerColumn);

    private void Set(HistoryContext context, ImmutableArray<SampleSlot> slots, long bytes)
    {
        var union = context.GetUnion(context.LatestSchema ?? MetricSchema.Empty);
        _bytes += bytes - (_entries.GetValueOrDefault(context.NodeId)?.Bytes ?? 0);
        _entries[context.NodeId] = new Entry(slots, bytes, context.SequenceNr, union.Hash, context.NowMs);
    }

    /// <param name="SequenceNr">The last journal event for which the slots are known to be complete.</param>
    private sealed record Entry(ImmutableArray<SampleSlot> Slots, long Bytes, long SequenceNr, ulong UnionHash, long UsedMs);
}
