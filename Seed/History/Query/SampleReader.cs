using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.LastHour;

namespace ClusterMonitor.Seed.History.Query;

/// <summary>
/// Reads deduplicated raw samples from the archive, the journal and the live tail. Data is read one hour at a time to bound memory usage.
/// </summary>
/// <param name="selectColumns">Returns the column indexes to read from a schema, in ascending order.</param>
/// <param name="withProcesses">Whether to include the top processes.</param>
internal sealed class SampleReader(
    IHistorySession session,
    HistoryContext context,
    Action<string> logWarning,
    Func<MetricSchema, int[]> selectColumns,
    bool withProcesses = false)
{
    private readonly Dictionary<ulong, int[]> _columnsBySchema = [];
    private readonly JournalBlockDecoder _decoder = new(context.Schemas, session);
    private readonly long _initialCorruptBlockCount = session.CorruptBlockCount;
    private bool _hasWarned;

    /// <summary>Gets whether unreadable data has been left out.</summary>
    public bool HasSkippedData => _hasWarned || session.CorruptBlockCount > _initialCorruptBlockCount;

    /// <summary>Returns the samples in the range [<paramref name="fromMs"/>, <paramref name="toMs"/>) in chronological order.</summary>
    public IEnumerable<SampleRun> Read(long fromMs, long toMs, CancellationToken cancellationToken) =>
        context.LastHour is { } cache && !withProcesses
            ? new LastHourReader(cache, context, this).Read(fromMs, toMs, cancellationToken)
            : ReadStored(fromMs, toMs, cancellationToken);

    /// <summary>Adds the selected columns to the cache of the context, if it has one.</summary>
    public void LoadLastHour(CancellationToken cancellationToken)
    {
        if (context.LastHour is { } cache)
        {
            new LastHourReader(cache, context, this).Load(cancellationToken);
        }
    }

    public int[] GetColumns(MetricSchema schema)
    {
        if (!_columnsBySchema.TryGetValue(schema.Hash, out var columns))
        {
            _columnsBySchema.Add(schema.Hash, columns = selectColumns(schema));
        }

        return columns;
    }

    /// <summary>Like <see cref="Read"/>, but without the cache.</summary>
    public IEnumerable<SampleRun> ReadStored(long fromMs, long toMs, CancellationToken cancellationToken)
    {
        // Skip the existence check for short ranges, where reading the data is just as fast.
        var archivedRange = toMs - fromMs < ArchiveIntervals.HourMs
            ? (fromMs, toMs)
            : session.GetTimeRange(context.NodeId, ArchiveTier.RawDetail);
        for (var from = fromMs; from < toMs;)
        {
            // Align the windows to hour boundaries to match the archive rows.
            var to = Math.Min(toMs, ArchiveIntervals.Floor(from, ArchiveIntervals.HourMs) + ArchiveIntervals.HourMs);
            if (MayContainSamples(archivedRange, from, to))
            {
                var runs = SampleRun.Deduplicate(ReadArchived(from, to), ReadUnarchived(from, to, cancellationToken))
                    .Select(r => r.Slice(from, to))
                    .OfType<SampleRun>();
                foreach (var run in SampleRun.SplitAroundBackfills(runs.OrderBy(r => r.FirstTimestampMs)))
                {
                    yield return run;
                }
            }

            from = to;
        }
    }

    /// <summary>
    /// Returns false if the range is known to be empty, which avoids a database query for each empty hour. A node whose clock was once set
    /// to 1970 has about half a million empty hours.
    /// </summary>
    private bool MayContainSamples((long First, long Last)? archivedRange, long fromMs, long toMs) =>
        (archivedRange is { } range && toMs > range.First && fromMs < range.Last + ArchiveIntervals.HourMs)
        || context.GetSequenceRanges(fromMs, toMs).Count > 0
        || GetTailEntries(fromMs, toMs).Any();

    private IEnumerable<LiveSampleEntry> GetTailEntries(long fromMs, long toMs) =>
        context.Tail.Where(e => e.TimeMs >= fromMs && e.TimeMs < toMs);

    /// <summary>Reads samples from the journal and the live tail.</summary>
    private List<SampleRun> ReadUnarchived(long fromMs, long toMs, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var runs = new List<SampleRun>();
        foreach (var (_, stored) in session.ReadBlocks(context.NodeId, context.GetSequenceRanges(fromMs, toMs)))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (stored.LastMs < fromMs || stored.FirstMs >= toMs)
            {
                continue;
            }

            try
            {
                var schema = _decoder.GetUnion(stored.SchemaHash);
                runs.Add(_decoder.Decode(stored, schema, GetColumns(schema), withProcesses));
            }
            catch (InvalidDataException e)
            {
                Warn($"Skipping unreadable block {stored.Sequence} in {context.PersistenceId}: {e.Message}");
            }
        }

        foreach (var (incarnation, schema, entries) in LiveSampleTail.SplitIntoRuns(GetTailEntries(fromMs, toMs)))
        {
            var union = context.GetUnion(schema);
            var columns = GetColumns(union);
            runs.Add(new SampleRun(incarnation, IsSealedBySeed: true, union, ToUnionColumns(entries, schema, union, columns), columns));
        }

        return runs;
    }

    private SampleColumns ToUnionColumns(List<LiveSampleEntry> entries, MetricSchema schema, MetricSchema union, int[] columns)
    {
        if (schema.Hash == union.Hash)
        {
            return LiveSampleEntry.ToColumns(entries, columns, withProcesses);
        }

        var sources = Array.ConvertAll(columns, column => schema.IndexOf(union.Descriptors[column]));
        return SampleRun.ReadColumns(sources, present => LiveSampleEntry.ToColumns(entries, present, withProcesses));
    }

    /// <summary>
    /// Reads samples from one archived hour. The large detail row is only read if the summary row does not contain all requested data.
    /// </summary>
    private List<SampleRun> ReadArchived(long fromMs, long toMs)
    {
        var hour = ArchiveIntervals.Floor(fromMs, ArchiveIntervals.HourMs);
        var runs = new List<SampleRun>();
        try
        {
            var row = withProcesses ? null : ReadRow(ArchiveTier.RawSummary, hour, fromMs, toMs);
            RawHour? summaryRow = null;
            if (row is null || !row.Runs.All(r => GetColumnPresence(r).All(isPresent => isPresent)))
            {
                // A run in the detail row is stored as a single chunk. Read the entire summary row so that both rows cover the same
                // samples.
                summaryRow = row?.Runs.Any(r => GetColumnPresence(r).Any(isPresent => isPresent)) == true
                    ? ReadRow(ArchiveTier.RawSummary, hour, long.MinValue, long.MaxValue)
                    : null;
                row = ReadRow(ArchiveTier.RawDetail, hour, fromMs, toMs);
            }

            foreach (var run in row?.Runs.Where(r => r.Chunks.Count > 0 && r.LastMs >= fromMs && r.FirstMs < toMs) ?? [])
            {
                if (FindSchema(run.SchemaHash) is { } schema)
                {
                    var summaryRun = RawHourCodec.FindSummaryRun(run, row!, summaryRow);
                    runs.Add(RawHourCodec.Decode(run, summaryRun, schema, GetColumns(schema), withProcesses));
                }
                else
                {
                    Warn($"Skipping archived samples of node {context.NodeId}: schema {run.SchemaHash:x16} not found");
                }
            }
        }
        catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
        {
            var formattedHour = DateTimeOffset.FromUnixTimeMilliseconds(hour)
                .ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
            Warn($"Skipping unreadable archived hour {formattedHour} for node {context.NodeId}: {e.Message}");
        }

        return runs;
    }

    /// <summary>Returns, for each requested column, whether the run contains that column.</summary>
    private IEnumerable<bool> GetColumnPresence(RawRun run) =>
        FindSchema(run.SchemaHash) is { } schema ? GetColumns(schema).Select(run.Columns.Contains) : [false];

    private RawHour? ReadRow(ArchiveTier tier, long hourMs, long fromMs, long toMs) =>
        session.ReadHour(context.NodeId, tier, hourMs, fromMs, toMs);

    private MetricSchema? FindSchema(ulong hash) => context.Schemas.FindUnion(hash) ?? session.FindSchema(hash);

    private void Warn(string text)
    {
        _hasWarned = true;
        logWarning(text);
    }
}
