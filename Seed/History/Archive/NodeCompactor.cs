using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.History.Archive;

/// <param name="ToSequenceNr">The last sequence number to compact, which must be covered by the node's snapshot.</param>
/// <param name="Schemas">The schemas of the node's blocks.</param>
internal sealed record CompactionJob(string NodeId, long ToSequenceNr, SchemaLog Schemas);

/// <summary>
/// Converts a node's journal blocks into hourly archive rows and rollups. Reads from a consistent snapshot and produces a single atomic
/// change. Queries read from the journal until the change is committed, and from the archive afterward.
/// </summary>
/// <param name="logWarning">Receives a message for each piece of unreadable data.</param>
internal sealed class NodeCompactor(IHistorySession session, CompactionJob job, ArchiveRetention retention, Action<string> logWarning)
{
    /// <summary>
    /// The maximum number of blocks per batch, which corresponds to two hours of data. A larger backlog is processed in multiple batches.
    /// </summary>
    private const int MaxBlocksPerBatch = 720;

    private const int MaxValuesPerBatch = 4 << 20;

    private readonly JournalBlockDecoder _decoder = new(job.Schemas, session);

    /// <summary>The schemas of the new runs, which may not be in the archive yet.</summary>
    private readonly Dictionary<ulong, MetricSchema> _schemas = [];
    private readonly Dictionary<ulong, RollupLayout> _layouts = [];
    private readonly Dictionary<(ArchiveTier, long), RollupRow> _rollups = [];
    private Dictionary<ulong, PreviousSample> _lastSamples = [];
    private long _lastHourMs = long.MinValue;
    private bool _hasMore;
    private SampleBlockReader? _blockReader;

    /// <summary>Gets a limit that holds an hour of 290 series. Merging takes about 20 bytes per value.</summary>
    public static int DefaultMaxDecodedValues => (int)Math.Min(1 << 20, SeedMemory.HeapBytes / 128);

    /// <summary>The number of values to decode at once.</summary>
    public int MaxDecodedValues { get; init; } = DefaultMaxDecodedValues;

    /// <summary>The limit for the encoded blocks of a batch. A batch that ends within an hour makes the next one merge it again.</summary>
    private static long MaxBatchBytes => Math.Min(16 << 20, SeedMemory.HeapBytes / 16);

    /// <summary>
    /// A large window survives into generation 1, where several of them would accumulate before the next collection. That matters only with
    /// a small heap or limit. A collection takes longer with every node, so one per node would cost the square of the fleet's size.
    /// </summary>
    internal static bool ShouldCollectWindow(long valueCount, long heapBytes, long heapLimitBytes)
    {
        const int MinValues = 1 << 19;
        const long SmallHeapBytes = 64 << 20;
        const long SmallLimitBytes = 512 << 20;
        return valueCount >= MinValues && (heapBytes < SmallHeapBytes || heapLimitBytes < SmallLimitBytes);
    }

    /// <summary>Whether there are more blocks to compact after this batch.</summary>
    public bool HasMore => _hasMore;

    /// <summary>Returns the change to write, or null if there is nothing to compact.</summary>
    /// <param name="boundaryMs">The start of the current hour. Blocks from this hour remain in the journal.</param>
    /// <param name="retentionMs">The time from which retention is measured. See <see cref="ClockMonitor.GetRetentionTime"/>.</param>
    public ArchiveChange? CreateChange(long boundaryMs, long nowMs, long retentionMs)
    {
        var from = session.GetCompactedSequenceNr(job.NodeId);
        var (blocks, to) = ReadBlocks(from, boundaryMs, nowMs);
        if (to <= from)
        {
            return null;
        }

        var change = CreateExpirationChange(job.NodeId, retention, retentionMs) with
        {
            CompactedToSequenceNr = to,
            CompactedFromSequenceNr = from,
        };
        var rawCutoffMs = retention.GetRawCutoffMs(retentionMs);
        var hours = blocks
            .SelectMany(block => CountByHour(block.Times).Select(hour => (HourMs: hour.Key, Count: hour.Value, block.Run)))
            .ToLookup(h => h.HourMs);
        if (hours.Count > 0)
        {
            // Blocks buffered during a long seed outage are rolled up even if they are older than the raw retention period. Their samples
            // are kept until the next compaction, because more blocks for the same hour may still arrive.
            var firstHourMs = hours.Min(h => h.Key);
            change.RetentionCutoffs[ArchiveTier.RawSummary] = Math.Min(change.RetentionCutoffs[ArchiveTier.RawSummary], firstHourMs);
            change.RetentionCutoffs[ArchiveTier.RawDetail] = Math.Min(change.RetentionCutoffs[ArchiveTier.RawDetail], firstHourMs);
        }

        foreach (var hour in hours.OrderBy(h => h.Key))
        {
            if (hour.Key < rawCutoffMs && HasOnlyRollups(hour.Key))
            {
                logWarning(
                    $"Dropping {Quantity.FormatCount(hour.Sum(h => h.Count), "late sample")} from node {job.NodeId} "
                        + "because raw data has expired for the hour starting at "
                        + $"{DateTimeOffset.FromUnixTimeMilliseconds(hour.Key):yyyy-MM-dd HH}:00 UTC");
                continue;
            }

            var haveLastSamplesChanged = CompactHour(change, hour.Key, [.. hour.Select(h => h.Run)]);
            if (haveLastSamplesChanged && !hours.Contains(hour.Key + ArchiveIntervals.HourMs))
            {
                // The first rates of the next hour depend on the last samples of this hour.
                RecomputeRollups(hour.Key + ArchiveIntervals.HourMs);
            }
        }

        foreach (var ((tier, start), row) in _rollups)
        {
            change.Rows.Add((tier, start, 0, row));
            foreach (var run in row.Runs)
            {
                // Under churn, the schemas of a whole row do not fit in memory.
                if (!_schemas.TryGetValue(run.SchemaHash, out var schema))
                {
                    change.RetainedSchemas.Add((tier, run.SchemaHash));
                    continue;
                }

                var times = SampleBlock.Open(run.Block.Memory).Times;
                var endMs = times[^1] + ArchiveIntervals.GetBucketDurationMs(tier);
                change.Schemas.Add(new SchemaReference(schema, tier, times[0], endMs));
            }
        }

        return change;
    }

    /// <summary>Creates a change that only deletes expired history.</summary>
    public static ArchiveChange CreateExpirationChange(string nodeId, ArchiveRetention retention, long nowMs)
    {
        var change = new ArchiveChange(nodeId, 0);
        foreach (var tier in Enum.GetValues<ArchiveTier>())
        {
            change.RetentionCutoffs[tier] = retention.GetCutoffMs(tier, nowMs);
        }

        return change;
    }

    /// <summary>Returns true if the raw samples of an hour have been deleted but its rollups still exist.</summary>
    private bool HasOnlyRollups(long hourMs)
    {
        if (session.ReadRows(job.NodeId, ArchiveTier.RawDetail, hourMs, hourMs + 1).Any())
        {
            return false;
        }

        try
        {
            return ReadRow(ArchiveTier.Hours, ArchiveIntervals.Floor(
                hourMs, ArchiveIntervals.GetRowDurationMs(ArchiveTier.Hours)), RollupRow.Parser) is { } row
                && row.Runs.Any(run => SampleBlock.Open(run.Block.Memory).Times.Contains(hourMs));
        }
        catch (InvalidDataException)
        {
            // The corruption is reported when the row is next written.
            return true;
        }
    }

    /// <summary>
    /// Reads the next batch of blocks, up to the block and size limits. The batch ends at the first block of the current hour. Blocks with
    /// timestamps far in the future do not end the batch.
    /// </summary>
    private (List<(long[] Times, EncodedRun Run)> Blocks, long To) ReadBlocks(long from, long boundaryMs, long nowMs)
    {
        var blocks = new List<(long[] Times, EncodedRun Run)>();
        var bytes = 0L;
        var valueCount = 0L;
        foreach (var (sequenceNr, stored) in session.ReadBlocks(job.NodeId, [new SequenceRange(from + 1, job.ToSequenceNr)]))
        {
            // All rows of a batch stay in memory until they are written, so a node with many series gets one hour per batch.
            var isFull = blocks.Count == MaxBlocksPerBatch || bytes > MaxBatchBytes
                || (valueCount > MaxValuesPerBatch && !IsSameHour(stored.FirstMs, blocks[^1].Times[0]));
            if (isFull || (stored.FirstMs >= boundaryMs && stored.FirstMs < nowMs + ArchiveIntervals.HourMs))
            {
                _hasMore = isFull;
                return (blocks, sequenceNr - 1);
            }

            try
            {
                var schema = _decoder.GetUnion(stored.SchemaHash);

                // The session reuses its buffer for the next row.
                var copy = stored with { Block = stored.Block.ToArray() };
                _blockReader = SampleBlock.Open(copy.Block, _blockReader);
                var times = _blockReader.Times.ToArray();
                blocks.Add((times, new EncodedRun(times[0], times[^1], schema, () => DecodeBlock(copy, schema))));
                bytes += copy.Block.Length;
                valueCount += (long)times.Length * schema.Count;
            }
            catch (InvalidDataException e)
            {
                LogUnreadableBlock(stored, e);
            }
        }

        return (blocks, job.ToSequenceNr);
    }

    private static bool IsSameHour(long aMs, long bMs) => aMs / ArchiveIntervals.HourMs == bMs / ArchiveIntervals.HourMs;

    private SampleRun? DecodeBlock(StoredBlock stored, MetricSchema schema)
    {
        try
        {
            return _decoder.Decode(stored, schema, null, withProcesses: true);
        }
        catch (InvalidDataException e)
        {
            LogUnreadableBlock(stored, e);
            return null;
        }
    }

    private void LogUnreadableBlock(StoredBlock stored, InvalidDataException error) =>
        logWarning($"Skipping unreadable block {stored.Sequence} from node {job.NodeId}: {error.Message}");

    /// <summary>Counts samples by the start of their hour. The gap between two samples can be arbitrarily large.</summary>
    internal static IEnumerable<KeyValuePair<long, int>> CountByHour(long[] times) =>
        times.CountBy(time => ArchiveIntervals.Floor(time, ArchiveIntervals.HourMs));

    /// <summary>Merges blocks into an archived hour. Returns true if the last samples of the hour changed.</summary>
    private bool CompactHour(ArchiveChange change, long hourMs, IReadOnlyList<EncodedRun> blocks)
    {
        try
        {
            var (archivedRow, archived) = ReadArchivedHour(hourMs);
            var builder = CreateRollupBuilder(hourMs);
            var minutes = new List<RollupSeries>();
            var row = WriteHour(
                change, hourMs, archived, blocks, runs => minutes.AddRange(builder.BuildMinuteRollups(runs).Select(RollupPacker.Pack)));
            ReplaceRollups(hourMs, minutes);
            return !(archivedRow?.Runs ?? []).Select(r => (r.Incarnation, r.LastMs)).ToHashSet()
                .SetEquals(row.Runs.Select(r => (r.Incarnation, r.LastMs)));
        }
        catch (InvalidDataException e)
        {
            // The existing rollups are kept, because they cover more than the remaining samples.
            logWarning($"Discarding unreadable archived samples for node {job.NodeId} at timestamp {hourMs}: {e.Message}");
            WriteHour(change, hourMs, [], blocks, _ => { });
            return true;
        }
    }

    /// <summary>Adds the raw rows of an hour to the change, and returns the detail row.</summary>
    /// <exception cref="InvalidDataException">An archived run is malformed. The change is not modified.</exception>
    private RawHour WriteHour(
        ArchiveChange change,
        long hourMs,
        IReadOnlyList<EncodedRun> archived,
        IReadOnlyList<EncodedRun> blocks,
        Action<List<SampleRun>> onWindow)
    {
        var summaryRow = new RawHour();
        var detailRow = new RawHour();
        var lastSamples = new Dictionary<ulong, PreviousSample>();
        foreach (var runs in EncodedRun.MergeHour(hourMs, archived, blocks, MaxDecodedValues))
        {
            RawHourCodec.Append(summaryRow, detailRow, runs);
            onWindow(runs);
            foreach (var run in runs.OrderBy(r => r.LastTimestampMs))
            {
                lastSamples[run.Incarnation] = PreviousSample.FromLastSample(run);
                AddSchema(run.Schema);
            }

            ReleaseWindow(runs);
        }

        var samples = detailRow.Runs.Sum(r => (long)r.Samples);
        foreach (var (tier, row) in new[] { (ArchiveTier.RawDetail, detailRow), (ArchiveTier.RawSummary, summaryRow) })
        {
            if (row.Runs.Count > 0)
            {
                change.Rows.Add((tier, hourMs, samples, row));
            }
        }

        foreach (var run in detailRow.Runs)
        {
            change.Schemas.Add(new SchemaReference(_schemas[run.SchemaHash], ArchiveTier.RawDetail, run.FirstMs, run.LastMs + 1));
        }

        _lastHourMs = hourMs;
        _lastSamples = lastSamples;
        return detailRow;
    }

    private static void ReleaseWindow(List<SampleRun> runs)
    {
        var valueCount = runs.Sum(run => (long)run.Count * run.Schema.Count);
        runs.Clear();
        if (ShouldCollectWindow(valueCount, GC.GetGCMemoryInfo().HeapSizeBytes, SeedMemory.HeapBytes))
        {
            GC.Collect(1);
        }
    }

    private void RecomputeRollups(long hourMs)
    {
        try
        {
            if (ReadArchivedHour(hourMs).Runs is { Count: > 0 } archived)
            {
                var windows = EncodedRun.MergeHour(hourMs, archived, [], MaxDecodedValues);
                ReplaceRollups(hourMs, [.. windows.SelectMany(CreateRollupBuilder(hourMs).BuildMinuteRollups).Select(RollupPacker.Pack)]);
            }
        }
        catch (InvalidDataException e)
        {
            logWarning($"Cannot update the rollups for node {job.NodeId} at timestamp {hourMs}: {e.Message}");
        }
    }

    private RollupBuilder CreateRollupBuilder(long hourMs)
    {
        var builder = new RollupBuilder(schema => _layouts.TryGetValue(schema.Hash, out var layout)
            ? layout
            : _layouts[schema.Hash] = new RollupLayout(schema));
        foreach (var (incarnation, sample) in GetPreviousSamples(hourMs))
        {
            builder.SetPreviousSample(incarnation, sample);
        }

        return builder;
    }

    /// <param name="parts">The minute rollups of each window.</param>
    private void ReplaceRollups(long hourMs, List<RollupSeries> parts)
    {
        // If all blocks are unreadable, the existing rollups still apply.
        if (RollupMerger.Concatenate(parts).ToList() is { Count: > 0 } minutes)
        {
            ReplaceRollups(ArchiveTier.Minutes, hourMs, minutes);
            ReplaceRollups(ArchiveTier.Hours, hourMs, [.. RollupMerger.AggregateToHour(hourMs, minutes)]);
        }
    }

    private void ReplaceRollups(ArchiveTier tier, long hourMs, IReadOnlyCollection<RollupSeries> buckets)
    {
        var key = (tier, ArchiveIntervals.Floor(hourMs, ArchiveIntervals.GetRowDurationMs(tier)));
        var merger = new RollupMerger(FindSchema, AddSchema, MaxDecodedValues);
        try
        {
            var row = _rollups.GetValueOrDefault(key) ?? ReadRow(tier, key.Item2, RollupRow.Parser);
            _rollups[key] = merger.Replace(row, tier, hourMs, buckets);
        }
        catch (InvalidDataException e)
        {
            logWarning($"Discarding unreadable rollups for node {job.NodeId}: {e.Message}");
            _rollups[key] = merger.Replace(null, tier, hourMs, buckets);
        }
    }

    /// <exception cref="InvalidDataException">A row is malformed.</exception>
    private (RawHour? DetailRow, List<EncodedRun> Runs) ReadArchivedHour(long hourMs) =>
        ReadRow(ArchiveTier.RawDetail, hourMs, RawHour.Parser) is { } detailRow
            ? (detailRow, RawHourCodec.Open(ReadRow(ArchiveTier.RawSummary, hourMs, RawHour.Parser), detailRow, FindSchema))
            : (null, []);

    /// <summary>Returns the last sample of each incarnation in the previous hour.</summary>
    private IEnumerable<KeyValuePair<ulong, PreviousSample>> GetPreviousSamples(long hourMs)
    {
        if (_lastHourMs == hourMs - ArchiveIntervals.HourMs)
        {
            return _lastSamples;
        }

        var lastSamples = new Dictionary<ulong, PreviousSample>();
        try
        {
            foreach (var run in ReadRow(ArchiveTier.RawDetail, hourMs - ArchiveIntervals.HourMs, RawHour.Parser)?.Runs.OrderBy(
                r => r.LastMs)
                ?? Enumerable.Empty<RawRun>())
            {
                if (run.LastValues.Count > 0 && FindSchema(run.SchemaHash) is { } schema && run.LastValues.Count == schema.Count)
                {
                    lastSamples[run.Incarnation] = new PreviousSample(schema, run.LastMs, run.LastValues);
                }
            }
        }
        catch (InvalidDataException e)
        {
            logWarning($"Cannot read archived samples for node {job.NodeId} before timestamp {hourMs}; initial rates will be missing: "
                + $"{e.Message}");
        }

        return lastSamples;
    }

    /// <summary>Bypasses the cache of queries, which changing series would otherwise fill with the union of every hour.</summary>
    private MetricSchema? FindSchema(ulong hash)
    {
        var schema = _schemas.GetValueOrDefault(hash) ?? job.Schemas.FindUnion(hash) ?? session.FindSchema(hash, addToCache: false)
            ?? job.Schemas.Find(hash);
        if (schema is not null)
        {
            AddSchema(schema);
        }

        return schema;
    }

    private void AddSchema(MetricSchema schema) => _schemas.TryAdd(schema.Hash, schema);

    private T? ReadRow<T>(ArchiveTier tier, long startMs, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        foreach (var row in session.ReadRows(job.NodeId, tier, startMs, startMs + 1))
        {
            try
            {
                return parser.ParseFrom(row.Data.Span);
            }
            catch (InvalidProtocolBufferException e)
            {
                throw new InvalidDataException(e.Message, e);
            }
        }

        return null;
    }
}
