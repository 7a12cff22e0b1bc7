using ClusterMonitor.Seed.Metrics.Query;

namespace ClusterMonitor.Seed.Metrics.Archive;

/// <summary>The retention period of each archive tier.</summary>
/// <param name="Raw">The retention period for full-resolution samples.</param>
/// <param name="Minutes">The retention period for minute rollups.</param>
/// <param name="Hours">The retention period for hourly rollups.</param>
internal sealed record ArchiveRetention(TimeSpan Raw, TimeSpan Minutes, TimeSpan Hours)
{
    /// <summary>
    /// Extra time for which raw samples are kept. This allows a block that arrives at the end of the retention period to be merged into its
    /// hourly row.
    /// </summary>
    private static readonly TimeSpan LateArrivalMargin = TimeSpan.FromHours(1);

    /// <summary>Returns the time before which raw samples are deleted.</summary>
    public long GetRawCutoffMs(long nowMs) =>
        ArchiveIntervals.Floor(nowMs - (long)(Raw + LateArrivalMargin).TotalMilliseconds, ArchiveIntervals.HourMs);

    /// <summary>Returns the retention cutoff for a tier. Rows that start before the cutoff are deleted.</summary>
    public long GetCutoffMs(ArchiveTier tier, long nowMs) => tier switch
    {
        ArchiveTier.Minutes => nowMs - (long)Minutes.TotalMilliseconds - ArchiveIntervals.GetRowDurationMs(tier),
        ArchiveTier.Hours => nowMs - (long)Hours.TotalMilliseconds - ArchiveIntervals.GetRowDurationMs(tier),
        ArchiveTier.Copies => long.MaxValue,
        _ => GetRawCutoffMs(nowMs),
    };
}

/// <param name="ToSequenceNr">The last sequence number to compact, which must be covered by the node's snapshot.</param>
/// <param name="Schemas">The schemas of the node's blocks, keyed by hash.</param>
internal sealed record CompactionJob(string NodeId, long ToSequenceNr, IReadOnlyDictionary<ulong, MetricSchema> Schemas);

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

    private readonly Dictionary<ulong, RollupLayout> _layouts = [];
    private readonly Dictionary<(ArchiveTier, long), RollupRow> _rollups = [];
    private readonly Dictionary<ulong, PreviousSample> _lastSamples = [];
    private long _lastHourMs = long.MinValue;
    private bool _hasMore;

    /// <summary>Whether there are more blocks to compact after this batch.</summary>
    public bool HasMore => _hasMore;

    /// <summary>Returns the change to write, or null if there is nothing to compact.</summary>
    /// <param name="boundaryMs">The start of the current hour. Blocks from this hour remain in the journal.</param>
    public ArchiveChange? CreateChange(long boundaryMs, long nowMs)
    {
        var from = session.GetCompactedSequenceNr(job.NodeId);
        var (blocks, to) = ReadBlocks(from, boundaryMs, nowMs);
        if (to <= from)
        {
            return null;
        }

        var change = CreateExpirationChange(job.NodeId, retention, nowMs) with
        {
            CompactedToSequenceNr = to,
            CompactedFromSequenceNr = from,
        };
        var rawCutoffMs = retention.GetRawCutoffMs(nowMs);
        var hours = blocks.SelectMany(SplitByHour).ToLookup(h => h.HourMs, h => h.Run);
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
                    $"Dropping {Quantity.FormatCount(hour.Sum(run => run.Count), "late sample")} from node {job.NodeId} "
                        + "because raw data has expired for the hour starting at "
                        + $"{DateTimeOffset.FromUnixTimeMilliseconds(hour.Key):yyyy-MM-dd HH}:00 UTC");
                continue;
            }

            var haveLastSamplesChanged = CompactHour(change, hour.Key, [.. hour]);
            if (haveLastSamplesChanged && !hours.Contains(hour.Key + ArchiveIntervals.HourMs)
                && ReadArchivedHour(hour.Key + ArchiveIntervals.HourMs, out var isComplete) is { Count: > 0 } next && isComplete)
            {
                // The first rates of the next hour depend on the last samples of this hour.
                RollUp(hour.Key + ArchiveIntervals.HourMs, next);
            }
        }

        foreach (var ((tier, start), row) in _rollups)
        {
            change.Rows.Add((tier, start, 0, row));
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
    /// Reads the next batch of blocks, up to the block and value limits. The batch ends at the first block of the current hour. Blocks with
    /// timestamps far in the future do not end the batch.
    /// </summary>
    private (List<SampleRun> Blocks, long To) ReadBlocks(long from, long boundaryMs, long nowMs)
    {
        var blocks = new List<SampleRun>();
        SampleBlockReader? reader = null;
        var valueCount = 0L;
        foreach (var (sequenceNr, stored) in session.ReadBlocks(job.NodeId, [new SequenceRange(from + 1, job.ToSequenceNr)]))
        {
            var isFull = blocks.Count == MaxBlocksPerBatch || valueCount > SampleBlock.MaxValues;
            if (isFull || (stored.FirstMs >= boundaryMs && stored.FirstMs < nowMs + ArchiveIntervals.HourMs))
            {
                _hasMore = isFull;
                return (blocks, sequenceNr - 1);
            }

            try
            {
                var schema = job.Schemas.GetValueOrDefault(stored.SchemaHash) ?? session.FindSchema(stored.SchemaHash)
                    ?? throw new InvalidDataException($"schema {stored.SchemaHash:x16} not found");
                blocks.Add(SampleRun.Decode(stored, schema, null, withProcesses: true, ref reader));
                valueCount += (long)blocks[^1].Count * schema.Count;
            }
            catch (InvalidDataException e)
            {
                logWarning($"Skipping unreadable block {stored.Sequence} from node {job.NodeId}: {e.Message}");
            }
        }

        return (blocks, job.ToSequenceNr);
    }

    /// <summary>Splits a run at hour boundaries.</summary>
    internal static IEnumerable<(long HourMs, SampleRun Run)> SplitByHour(SampleRun run)
    {
        // Iterate over samples rather than hours, because the gap between two samples can be arbitrarily large.
        for (var index = 0; index < run.Count;)
        {
            var hour = ArchiveIntervals.Floor(run.Samples.Times[index], ArchiveIntervals.HourMs);
            var part = run.Slice(hour, hour + ArchiveIntervals.HourMs)!;
            yield return (hour, part);
            index += part.Count;
        }
    }

    /// <summary>Merges blocks into an archived hour. Returns true if the last samples of the hour changed.</summary>
    private bool CompactHour(ArchiveChange change, long hourMs, IReadOnlyList<SampleRun> blocks)
    {
        var archivedRuns = ReadArchivedHour(hourMs, out var isComplete);
        var runs = SampleRun.Merge(archivedRuns, blocks);
        var (summaryRow, detailRow) = RawHourCodec.Encode(runs);
        var samples = runs.Sum(r => (long)r.Count);
        change.Rows.Add((ArchiveTier.RawDetail, hourMs, samples, detailRow));
        if (summaryRow is not null)
        {
            change.Rows.Add((ArchiveTier.RawSummary, hourMs, samples, summaryRow));
        }

        foreach (var run in runs)
        {
            change.Schemas[run.Schema] = Math.Max(change.Schemas.GetValueOrDefault(run.Schema), run.LastTimestampMs);
        }

        if (isComplete)
        {
            RollUp(hourMs, runs);
        }

        _lastSamples.Clear();
        _lastHourMs = hourMs;
        foreach (var run in runs)
        {
            _lastSamples[run.Incarnation] = PreviousSample.FromLastSample(run);
        }

        return !archivedRuns.Select(r => (r.Incarnation, r.LastTimestampMs)).ToHashSet()
            .SetEquals(runs.Select(r => (r.Incarnation, r.LastTimestampMs)));
    }

    private void RollUp(long hourMs, List<SampleRun> runs)
    {
        var builder = new RollupBuilder(schema => _layouts.TryGetValue(schema.Hash, out var layout)
            ? layout
            : _layouts[schema.Hash] = new RollupLayout(schema));
        foreach (var (incarnation, sample) in GetPreviousSamples(hourMs))
        {
            builder.SetPreviousSample(incarnation, sample);
        }

        var minutes = builder.BuildMinuteRollups(runs);
        ReplaceRollups(ArchiveTier.Minutes, hourMs, minutes);
        ReplaceRollups(ArchiveTier.Hours, hourMs, [.. RollupMerger.AggregateToHour(hourMs, minutes)]);
    }

    private void ReplaceRollups(ArchiveTier tier, long hourMs, IReadOnlyCollection<RollupSeries> buckets)
    {
        var key = (tier, ArchiveIntervals.Floor(hourMs, ArchiveIntervals.GetRowDurationMs(tier)));
        try
        {
            _rollups[key] = RollupMerger.Replace(
                _rollups.GetValueOrDefault(key) ?? ReadRow(tier, key.Item2, RollupRow.Parser), hourMs, buckets, FindSchema);
        }
        catch (InvalidDataException e)
        {
            logWarning($"Discarding unreadable rollups for node {job.NodeId}: {e.Message}");
            _rollups[key] = RollupMerger.Replace(null, hourMs, buckets, FindSchema);
        }
    }

    /// <summary>Reads the archived samples of an hour.</summary>
    /// <param name="isComplete">
    /// False if the data is unreadable, in which case the existing rollups cover more than the returned samples.
    /// </param>
    private List<SampleRun> ReadArchivedHour(long hourMs, out bool isComplete)
    {
        isComplete = true;
        try
        {
            return ReadRow(ArchiveTier.RawDetail, hourMs, RawHour.Parser) is { } detailRow
                ? RawHourCodec.Decode(ReadRow(ArchiveTier.RawSummary, hourMs, RawHour.Parser), detailRow, FindSchema)
                : [];
        }
        catch (InvalidDataException e)
        {
            logWarning($"Discarding unreadable archived samples for node {job.NodeId} at timestamp {hourMs}: {e.Message}");
            isComplete = false;
            return [];
        }
    }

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
                if (FindSchema(run.SchemaHash) is { } schema && run.LastValues.Count == schema.Count)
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

    private MetricSchema? FindSchema(ulong hash) => job.Schemas.GetValueOrDefault(hash) ?? session.FindSchema(hash);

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
