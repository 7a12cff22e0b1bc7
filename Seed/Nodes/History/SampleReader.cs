using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes.History;

/// <summary>
/// Reads original samples an hour at a time, so that no more than that is in memory however long the range is: from archived hours,
/// blocks of the journal and the live tail. Duplicates are returned once.
/// </summary>
/// <param name="columnsOf">Which columns of a schema are wanted, ascending.</param>
/// <param name="withProcesses">Whether the busiest processes are wanted too.</param>
internal sealed class SampleReader(
    IHistorySession session, HistoryContext context, Action<string> warn, Func<MetricSchema, int[]> columnsOf, bool withProcesses = false)
{
    private readonly Dictionary<ulong, int[]> _columns = [];
    private SampleBlockReader? _reader;

    /// <summary>The samples within [<paramref name="fromMs"/>, <paramref name="toMs"/>) in the order of time.</summary>
    public IEnumerable<SampleRun> Read(long fromMs, long toMs, CancellationToken cancel)
    {
        // Reading an instant is as quick as finding out whether there is anything.
        var archived = toMs - fromMs < ArchiveTimes.HourMs ? (fromMs, toMs) : session.Span(context.NodeId, ArchiveTier.Rest);
        for (var from = fromMs; from < toMs;)
        {
            // Windows end with hours of the clock, as the archive's rows do.
            var to = Math.Min(toMs, ArchiveTimes.Floor(from, ArchiveTimes.HourMs) + ArchiveTimes.HourMs);
            if (MayHave(archived, from, to))
            {
                foreach (var run in SampleRun.Distinct(Archived(from, to), NotArchived(from, to, cancel))
                    .Select(r => r.Within(from, to))
                    .OfType<SampleRun>()
                    .OrderBy(r => r.FirstMs))
                {
                    yield return run;
                }
            }

            from = to;
        }
    }

    /// <summary>
    /// A machine whose clock was once in 1970 has half a million hours without anything: the database is not asked for each.
    /// </summary>
    private bool MayHave((long First, long Last)? archived, long fromMs, long toMs) =>
        (archived is { } span && toMs > span.First && fromMs < span.Last + ArchiveTimes.HourMs)
        || context.Places(fromMs, toMs).Count > 0
        || Tail(fromMs, toMs).Any();

    private IEnumerable<LiveEntry> Tail(long fromMs, long toMs) =>
        context.Tail.Where(e => e.Sample.TimeMs >= fromMs && e.Sample.TimeMs < toMs);

    /// <summary>The blocks of the journal and the live tail.</summary>
    private List<SampleRun> NotArchived(long fromMs, long toMs, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var runs = new List<SampleRun>();
        foreach (var (_, stored) in session.Hot(context.NodeId, context.Places(fromMs, toMs)))
        {
            cancel.ThrowIfCancellationRequested();
            if (stored.LastMs < fromMs || stored.FirstMs >= toMs || SchemaOf(stored.SchemaHash) is not { } schema)
            {
                continue;
            }

            try
            {
                runs.Add(SampleRun.Of(stored, schema, Columns(schema), withProcesses, ref _reader));
            }
            catch (InvalidDataException e)
            {
                warn($"block {stored.Sequence} of {context.PersistenceId} can't be read and is left out: {e.Message}");
            }
        }

        foreach (var (incarnation, schema, samples) in LiveTail.Runs(Tail(fromMs, toMs)))
        {
            var columns = Columns(schema);
            runs.Add(new SampleRun(incarnation, Sealed: true, schema, SampleColumns.Of(columns, samples), columns));
        }

        return runs;
    }

    /// <summary>
    /// Out of the archive's rows of one hour: the row of the summary's columns, and the large one only if others are wanted.
    /// </summary>
    private List<SampleRun> Archived(long fromMs, long toMs)
    {
        var hour = ArchiveTimes.Floor(fromMs, ArchiveTimes.HourMs);
        var runs = new List<SampleRun>();
        try
        {
            var row = withProcesses ? null : Row(ArchiveTier.Lead, hour, fromMs, toMs);
            RawHour? other = null;
            if (row is null || !row.Runs.All(r => Has(r).All(has => has)))
            {
                // A run of the other row is one chunk, so the part from here must cover the whole run too.
                other = row?.Runs.Any(r => Has(r).Any(has => has)) == true
                    ? Row(ArchiveTier.Lead, hour, long.MinValue, long.MaxValue)
                    : null;
                row = Row(ArchiveTier.Rest, hour, fromMs, toMs);
            }

            foreach (var run in row?.Runs.Where(r => r.Chunks.Count > 0 && r.LastMs >= fromMs && r.FirstMs < toMs) ?? [])
            {
                if (SchemaOf(run.SchemaHash) is { } schema)
                {
                    runs.Add(RawHourCodec.Decode(run, other, schema, Columns(schema), withProcesses));
                }
            }
        }
        catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
        {
            var text = DateTimeOffset.FromUnixTimeMilliseconds(hour).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
            warn($"the archived hour {text} of {context.NodeId} can't be read and is left out: {e.Message}");
        }

        return runs;
    }

    /// <summary>For each wanted column whether the run has it.</summary>
    private IEnumerable<bool> Has(RawRun run) =>
        SchemaOf(run.SchemaHash) is { } schema ? Columns(schema).Select(run.Columns.Contains) : [false];

    private RawHour? Row(ArchiveTier tier, long hourMs, long fromMs, long toMs) =>
        session.Hour(context.NodeId, tier, hourMs, fromMs, toMs);

    private MetricSchema? SchemaOf(ulong hash) => context.Schemas.TryGetValue(hash, out var schema) ? schema : session.Schema(hash);

    private int[] Columns(MetricSchema schema)
    {
        if (!_columns.TryGetValue(schema.Hash, out var columns))
        {
            _columns.Add(schema.Hash, columns = columnsOf(schema));
        }

        return columns;
    }
}
