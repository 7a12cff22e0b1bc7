using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.History.Query;

/// <summary>
/// Populates series from rollups for fully archived hours, and from raw samples for hours that still have data in the journal or live tail.
/// This avoids both double counting and gaps while compaction is pending.
/// </summary>
internal sealed class SeriesReader(IHistorySession session, HistoryContext context, Action<string> logWarning)
{
    private RollupLayout? _layout;

    /// <summary>Adds the data in the range [<paramref name="fromMs"/>, <paramref name="toMs"/>) to the series.</summary>
    /// <param name="tier">The rollup tier, or <see cref="ArchiveTier.RawDetail"/> for raw samples.</param>
    public void Read(ArchiveTier tier, IReadOnlyList<SeriesBuilder> series, long fromMs, long toMs, CancellationToken cancellationToken)
    {
        if (tier == ArchiveTier.RawDetail)
        {
            ReadSamples(series, fromMs, toMs, cancellationToken);
            return;
        }

        // The result must not depend on whether the context also has journal runs outside the range.
        var runs = context.JournalRuns.Where(run => run.LastTimestampMs >= fromMs - CounterRate.MaxGapMs && run.FirstTimestampMs < toMs);
        var unarchivedHours = GetUnarchivedHours(runs, fromMs, toMs);
        var rowDurationMs = ArchiveIntervals.GetRowDurationMs(tier);
        foreach (var row in session.ReadRows(context.NodeId, tier, ArchiveIntervals.Floor(fromMs, rowDurationMs), toMs))
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                foreach (var run in RollupRow.Parser.ParseFrom(row.Data.Span).Runs)
                {
                    AddRollups(run, series, unarchivedHours);
                }
            }
            catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
            {
                logWarning(
                    $"Skipping unreadable rollups for node {context.NodeId} at "
                        + $"{DateTimeOffset.FromUnixTimeMilliseconds(row.StartMs):yyyy-MM-dd HH}:00 UTC: "
                        + $"{e.Message}");
            }
        }

        foreach (var (from, to) in MergeConsecutiveHours(unarchivedHours, fromMs, toMs))
        {
            ReadSamples(series, from, to, cancellationToken);
        }
    }

    /// <summary>Returns the start time of each hour that is not fully archived.</summary>
    public SortedSet<long> GetUnarchivedHours(long fromMs, long toMs) => GetUnarchivedHours(context.JournalRuns, fromMs, toMs);

    private SortedSet<long> GetUnarchivedHours(IEnumerable<JournalRun> runs, long fromMs, long toMs)
    {
        var unarchivedHours = new SortedSet<long>();
        var compactedSequenceNr = session.GetCompactedSequenceNr(context.NodeId);
        foreach (var run in runs.Where(r => r.Range.To > compactedSequenceNr))
        {
            AddHours(Math.Max(run.FirstTimestampMs, fromMs), Math.Min(run.LastTimestampMs, toMs - 1));
        }

        foreach (var entry in context.Tail.Where(e => e.TimeMs >= fromMs && e.TimeMs < toMs))
        {
            AddHours(entry.TimeMs, entry.TimeMs);
        }

        return unarchivedHours;

        void AddHours(long firstMs, long lastMs)
        {
            for (var hour = ArchiveIntervals.Floor(firstMs, ArchiveIntervals.HourMs); hour <= lastMs; hour += ArchiveIntervals.HourMs)
            {
                unarchivedHours.Add(hour);
            }
        }
    }

    private void ReadSamples(IReadOnlyList<SeriesBuilder> series, long fromMs, long toMs, CancellationToken cancellationToken)
    {
        var sampleReader = new SampleReader(
            session, context, logWarning, schema => [.. series.SelectMany(s => s.GetSampleColumns(schema)).Distinct().Order()]);
        foreach (var run in sampleReader.Read(fromMs - SeriesBuilder.GetLookbackMs(series), toMs, cancellationToken))
        {
            foreach (var builder in series)
            {
                builder.Add(run, fromMs);
            }
        }
    }

    public static IEnumerable<(long From, long To)> MergeConsecutiveHours(SortedSet<long> hours, long fromMs, long toMs)
    {
        long? rangeStartMs = null;
        foreach (var hour in hours)
        {
            rangeStartMs ??= hour;
            if (!hours.Contains(hour + ArchiveIntervals.HourMs))
            {
                yield return (Math.Max(fromMs, rangeStartMs.Value), Math.Min(toMs, hour + ArchiveIntervals.HourMs));
                rangeStartMs = null;
            }
        }
    }

    private void AddRollups(RollupRun run, IReadOnlyList<SeriesBuilder> series, SortedSet<long> unarchivedHours)
    {
        var schema = context.Schemas.FindUnion(run.SchemaHash) ?? session.FindSchema(run.SchemaHash);
        if (schema is null)
        {
            throw new InvalidDataException($"schema {run.SchemaHash:x16} not found");
        }

        RollupRunReader? reader = null;
        foreach (var builder in series)
        {
            if (builder.GetRollupColumns(schema) is { Length: > 0 } columns)
            {
                reader ??= new RollupRunReader(run, schema, _layout);
                _layout = reader.Layout;
                if (builder.HasAlternatives(schema))
                {
                    AddAlternatives(reader, columns, builder, unarchivedHours);
                }
                else
                {
                    AddRollups(reader, columns, builder, unarchivedHours);
                }
            }
        }
    }

    /// <summary>Adds series that replace each other. They overlap if they have more values than the bucket has samples.</summary>
    private static void AddAlternatives(RollupRunReader reader, int[] columns, SeriesBuilder builder, SortedSet<long> unarchivedHours)
    {
        // Rollups do not store the number of samples. The first column is a host metric, which lacks at most the first value.
        var reference = reader.Read(0);
        var counts = new int[reference.Length];
        foreach (var column in columns)
        {
            foreach (var (i, rollup) in reader.Read(column).Index().Where(bucket => bucket.Item.Count > 0))
            {
                if (counts[i] > 0 && counts[i] + rollup.Count > reference[i].Count + 1)
                {
                    builder.RejectOverlap(reader.Layout.Schema, reader.Times[i]);
                }

                counts[i] += rollup.Count;
            }

            AddRollups(reader, [column], builder, unarchivedHours);
        }
    }

    private static void AddRollups(RollupRunReader reader, int[] columns, SeriesBuilder builder, SortedSet<long> unarchivedHours)
    {
        var seriesIndex = reader.Layout.IndexOf(columns);
        var rollups = seriesIndex >= 0 ? reader.Read(seriesIndex) : ApproximateSum(reader, columns);
        var metric = reader.Layout.GetMetric(seriesIndex >= 0 ? seriesIndex : columns[0]);
        for (var i = 0; i < rollups.Length; i++)
        {
            if (!unarchivedHours.Contains(ArchiveIntervals.Floor(reader.Times[i], ArchiveIntervals.HourMs)))
            {
                builder.Add(reader.Times[i], rollups[i], metric);
            }
        }
    }

    /// <summary>Sums columns for which no sum was precomputed. The mean is exact, but the minimum and maximum are only bounds.</summary>
    private static Rollup[] ApproximateSum(RollupRunReader reader, int[] columns)
    {
        var sum = reader.Read(columns[0]);
        foreach (var column in columns.AsSpan(1))
        {
            var other = reader.Read(column);
            for (var i = 0; i < sum.Length; i++)
            {
                if (sum[i].Count == 0 || other[i].Count == 0)
                {
                    if (sum[i].Count == 0)
                    {
                        sum[i] = other[i];
                    }

                    continue;
                }

                sum[i].Min += other[i].Min;
                sum[i].Max += other[i].Max;
                sum[i].Sum += other[i].Sum * sum[i].Count / other[i].Count;
                sum[i].Last += other[i].Last;
            }
        }

        return sum;
    }
}
