using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes.History;

/// <summary>
/// Fills series from rollups where they know all, and from samples where they don't: an hour of which blocks are still in the journal, or
/// live samples have no block yet, is read sample by sample. So nothing counts twice, and nothing is missed while it waits for compaction.
/// </summary>
internal sealed class SeriesReader(IHistorySession session, HistoryContext context, Action<string> warn)
{
    private RollupLayout? _layout;

    /// <summary>Puts all of [<paramref name="fromMs"/>, <paramref name="toMs"/>) into these series.</summary>
    /// <param name="tier">Minutes, hours, or <see cref="ArchiveTier.Rest"/> for the samples themselves.</param>
    public void Read(ArchiveTier tier, IReadOnlyList<SeriesBuilder> series, long fromMs, long toMs, CancellationToken cancel)
    {
        if (tier == ArchiveTier.Rest)
        {
            ReadSamples(series, fromMs, toMs, cancel);
            return;
        }

        var open = OpenHours(fromMs, toMs);
        var rowMs = ArchiveTimes.RowMs(tier);
        foreach (var row in session.Rows(context.NodeId, tier, ArchiveTimes.Floor(fromMs, rowMs), toMs))
        {
            cancel.ThrowIfCancellationRequested();
            try
            {
                foreach (var run in RollupRow.Parser.ParseFrom(row.Data.Span).Runs)
                {
                    Feed(run, series, open);
                }
            }
            catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
            {
                warn(
                    $"rollups of {context.NodeId} from {DateTimeOffset.FromUnixTimeMilliseconds(row.StartMs):yyyy-MM-dd HH}h can't be read "
                        + $"and are left out: {e.Message}");
            }
        }

        foreach (var (from, to) in Joined(open, fromMs, toMs))
        {
            ReadSamples(series, from, to, cancel);
        }
    }

    /// <summary>Hours of which not all is archived.</summary>
    public SortedSet<long> OpenHours(long fromMs, long toMs)
    {
        var open = new SortedSet<long>();
        var compacted = session.CompactedTo(context.NodeId);
        foreach (var run in context.Hot.Where(r => r.Place.To > compacted))
        {
            Open(Math.Max(run.FirstMs, fromMs), Math.Min(run.LastMs, toMs - 1));
        }

        foreach (var entry in context.Tail.Where(e => e.Sample.TimeMs >= fromMs && e.Sample.TimeMs < toMs))
        {
            Open(entry.Sample.TimeMs, entry.Sample.TimeMs);
        }

        return open;

        void Open(long first, long last)
        {
            for (var hour = ArchiveTimes.Floor(first, ArchiveTimes.HourMs); hour <= last; hour += ArchiveTimes.HourMs)
            {
                open.Add(hour);
            }
        }
    }

    private void ReadSamples(IReadOnlyList<SeriesBuilder> series, long fromMs, long toMs, CancellationToken cancel)
    {
        var samples = new SampleReader(
            session, context, warn, schema => [.. series.SelectMany(s => s.SampleColumns(schema)).Distinct().Order()]);
        foreach (var run in samples.Read(fromMs - SeriesBuilder.BeforeMs(series), toMs, cancel))
        {
            foreach (var builder in series)
            {
                builder.Add(run, fromMs);
            }
        }
    }

    private static IEnumerable<(long From, long To)> Joined(SortedSet<long> hours, long fromMs, long toMs)
    {
        long? begun = null;
        foreach (var hour in hours)
        {
            begun ??= hour;
            if (!hours.Contains(hour + ArchiveTimes.HourMs))
            {
                yield return (Math.Max(fromMs, begun.Value), Math.Min(toMs, hour + ArchiveTimes.HourMs));
                begun = null;
            }
        }
    }

    private void Feed(RollupRun run, IReadOnlyList<SeriesBuilder> series, SortedSet<long> open)
    {
        var schema = context.Schemas.TryGetValue(run.SchemaHash, out var known) ? known : session.Schema(run.SchemaHash);
        if (schema is null)
        {
            throw new InvalidDataException($"they name schema {run.SchemaHash:x16}, which is not there");
        }

        RollupRunReader? reader = null;
        foreach (var builder in series)
        {
            if (builder.RollupColumns(schema) is { Length: > 0 } columns)
            {
                reader ??= new RollupRunReader(run, schema, _layout);
                _layout = reader.Layout;
                Feed(reader, columns, builder, open);
            }
        }
    }

    private static void Feed(RollupRunReader reader, int[] columns, SeriesBuilder builder, SortedSet<long> open)
    {
        var found = reader.Layout.Find(columns);
        var rollups = found >= 0 ? reader.Read(found) : SumOf(reader, columns);
        var metric = reader.Layout.Metric(found >= 0 ? found : columns[0]);
        for (var i = 0; i < rollups.Length; i++)
        {
            if (!open.Contains(ArchiveTimes.Floor(reader.Times[i], ArchiveTimes.HourMs)))
            {
                builder.Add(reader.Times[i], rollups[i], metric);
            }
        }
    }

    /// <summary>A sum that was not kept as such: its mean is exact, its least and most are bounds.</summary>
    private static Rollup[] SumOf(RollupRunReader reader, int[] columns)
    {
        var sum = reader.Read(columns[0]);
        foreach (var column in columns.AsSpan(1))
        {
            var other = reader.Read(column);
            for (var i = 0; i < sum.Length; i++)
            {
                if (sum[i].Count == 0 || other[i].Count == 0)
                {
                    sum[i] = sum[i].Count == 0 ? other[i] : sum[i];
                    continue;
                }

                sum[i].Min += other[i].Min;
                sum[i].Max += other[i].Max;
                sum[i].Sum += other[i].Sum * sum[i].Count / other[i].Count;
            }
        }

        return sum;
    }
}
