namespace ClusterMonitor.Seed.Metrics.Archive;

/// <summary>Merges the buckets of an hour into minute and hourly rollup rows, replacing any existing buckets for that hour.</summary>
/// <param name="addSchema">Receives the schema of each encoded run, which may be a new union.</param>
/// <param name="maxValues">The memory limit, as a number of raw values. Runs stay separate if merging them would exceed it.</param>
internal sealed class RollupMerger(Func<ulong, MetricSchema?> findSchema, Action<MetricSchema> addSchema, int maxValues)
{
    /// <summary>
    /// New hours are appended as separate runs to avoid re-encoding the whole row. The runs are merged when their count reaches this limit.
    /// </summary>
    private const int MaxRunsPerRow = 4;

    /// <summary>The size of a decoded bucket, relative to a raw value.</summary>
    private const int ValuesPerBucket = 8;

    /// <summary>Returns a copy of the row with the buckets of one hour replaced.</summary>
    /// <param name="row">The existing row, or null if there is none.</param>
    /// <param name="buckets">The new buckets, grouped by schema.</param>
    /// <exception cref="InvalidDataException">The row is malformed.</exception>
    public RollupRow Replace(RollupRow? row, ArchiveTier tier, long hourMs, IReadOnlyCollection<RollupSeries> buckets)
    {
        var endMs = hourMs + ArchiveIntervals.HourMs;
        var existing = (row?.Runs ?? [])
            .Select(run => (Run: run, Reader: new RollupRunReader(
                run,
                findSchema(run.SchemaHash)
                    ?? throw new InvalidDataException($"rollup references unknown schema {run.SchemaHash:x16}"))))
            .ToList();
        var bucketCount = existing.Sum(e => (long)e.Reader.Times.Length * e.Reader.Layout.Count)
            + buckets.Sum(b => (long)b.Times.Length * b.Layout.Count);
        var schemaCount = existing.Select(e => e.Run.SchemaHash).Union(buckets.Select(b => b.Layout.Schema.Hash)).Count();
        var needsFinalUnion = schemaCount > 1 && endMs % ArchiveIntervals.GetRowDurationMs(tier) == 0;
        var mergeAll = bucketCount * ValuesPerBucket <= maxValues
            && (needsFinalUnion || existing.Count + buckets.Count >= MaxRunsPerRow || existing.Exists(e => e.Reader.Times[^1] >= hourMs));
        var byRewrite = existing.ToLookup(e => mergeAll || (e.Reader.Times[0] < endMs && e.Reader.Times[^1] >= hourMs));
        var parts = byRewrite[true]
            .Select(e => e.Reader.ReadAll())
            .SelectMany(series => new[] { Slice(series, long.MinValue, hourMs), Slice(series, endMs, long.MaxValue) })
            .Concat(buckets);
        var runs = byRewrite[false].Select(e => (FirstMs: e.Reader.Times[0], e.Run)).ToList();
        foreach (var series in Concatenate(ConvertToUnions(parts)))
        {
            addSchema(series.Layout.Schema);
            runs.Add((series.Times[0], RollupCodec.Encode(series)));
        }

        return new RollupRow { Runs = { runs.OrderBy(r => r.FirstMs).Select(r => r.Run) } };
    }

    /// <summary>Joins parts into one series per layout.</summary>
    public static IEnumerable<RollupSeries> Concatenate(IEnumerable<RollupSeries> parts) =>
        parts.Where(p => p.Times.Length > 0)
            .GroupBy(p => p.Layout, LayoutComparer.Instance)
            .Select(layoutGroup => Concatenate(layoutGroup.Key, [.. layoutGroup.OrderBy(p => p.Times[0])]));

    /// <summary>Aggregates the minute buckets of an hour into one bucket per schema.</summary>
    public static IEnumerable<RollupSeries> AggregateToHour(long hourMs, IEnumerable<RollupSeries> minutes)
    {
        foreach (var series in minutes.Where(m => m.Times.Length > 0))
        {
            var hours = new Rollup[series.Layout.Count][];
            for (var s = 0; s < hours.Length; s++)
            {
                var hour = Rollup.Empty;
                foreach (ref readonly var minute in series.Buckets[s].AsSpan())
                {
                    hour.Add(minute);
                }

                hours[s] = [hour];
            }

            yield return new RollupSeries(series.Layout, [hourMs], hours);
        }
    }

    /// <summary>Returns the buckets that start in the range [<paramref name="fromMs"/>, <paramref name="toMs"/>).</summary>
    private static RollupSeries Slice(RollupSeries series, long fromMs, long toMs)
    {
        var from = FindLowerBound(series.Times, fromMs);
        var to = FindLowerBound(series.Times, toMs);
        return new RollupSeries(series.Layout, series.Times[from..to], [.. series.Buckets.Select(b => b[from..to])]);
    }

    /// <summary>Gives consecutive parts the layout of their union. Parts that share a bucket stay separate.</summary>
    private IEnumerable<RollupSeries> ConvertToUnions(IEnumerable<RollupSeries> parts)
    {
        var groups = new List<(MetricSchema Union, List<RollupSeries> Parts)>();
        foreach (var part in parts.Where(p => p.Times.Length > 0).OrderBy(p => p.Times[0]))
        {
            if (groups is [.., var last] && last.Parts[^1].Times[^1] < part.Times[0]
                && SchemaUnion.TryMerge(last.Union, part.Layout.Schema, GetMaxColumns(last.Parts.Append(part))) is { } union)
            {
                last.Parts.Add(part);
                groups[^1] = (union, last.Parts);
            }
            else
            {
                groups.Add((part.Layout.Schema, [part]));
            }
        }

        foreach (var (union, members) in groups)
        {
            var layout = members.Find(part => part.Layout.Schema.Hash == union.Hash)?.Layout ?? new RollupLayout(union);
            foreach (var part in members)
            {
                yield return part.Layout.Schema.Hash == union.Hash ? part : TryConvert(part, layout) ?? part;
            }
        }
    }

    private int GetMaxColumns(IEnumerable<RollupSeries> parts) =>
        Math.Min(MetricSchema.MaxColumns, maxValues / ValuesPerBucket / parts.Sum(part => part.Times.Length));

    /// <summary>Returns null if the union has a sum that the part lacks, because its extrema cannot be derived from rollups.</summary>
    private static RollupSeries? TryConvert(RollupSeries part, RollupLayout union)
    {
        var sources = union.Schema.Descriptors.Select(part.Layout.Schema.IndexOf).ToList();
        foreach (var sum in union.Sums)
        {
            int[] columns = [.. sum.Select(column => sources[column]).Where(column => column >= 0).Order()];
            var source = columns.Length > 1 ? part.Layout.IndexOf(columns) : -1;
            if (source < 0 && columns.Length > 0)
            {
                return null;
            }

            sources.Add(source);
        }

        var empty = new Rollup[part.Times.Length];
        Array.Fill(empty, Rollup.Empty);
        return new RollupSeries(union, part.Times, [.. sources.Select(source => source < 0 ? empty : part.Buckets[source])]);
    }

    private static RollupSeries Concatenate(RollupLayout layout, RollupSeries[] parts)
    {
        if (parts is [var onlyPart])
        {
            return onlyPart;
        }

        // Parts that had different schemas before they were converted to a union can interleave or share a bucket.
        long[] times = [.. parts.SelectMany(part => part.Times).Distinct().Order()];
        var buckets = new Rollup[layout.Count][];
        for (var s = 0; s < buckets.Length; s++)
        {
            Array.Fill(buckets[s] = new Rollup[times.Length], Rollup.Empty);
        }

        foreach (var part in parts)
        {
            var indexes = Array.ConvertAll(part.Times, time => Array.BinarySearch(times, time));
            for (var s = 0; s < buckets.Length; s++)
            {
                for (var i = 0; i < indexes.Length; i++)
                {
                    buckets[s][indexes[i]].Add(part.Buckets[s][i]);
                }
            }
        }

        return new RollupSeries(layout, times, buckets);
    }

    private static int FindLowerBound(long[] times, long timeMs)
    {
        var index = Array.BinarySearch(times, timeMs);
        return index < 0 ? ~index : index;
    }

    /// <summary>Treats layouts as equal if they have the same schema and the same sums.</summary>
    private sealed class LayoutComparer : IEqualityComparer<RollupLayout>
    {
        public static readonly LayoutComparer Instance = new();

        public bool Equals(RollupLayout? x, RollupLayout? y) =>
            ReferenceEquals(x, y)
            || (x is not null && y is not null && x.Schema.Hash == y.Schema.Hash && x.Sums.Count == y.Sums.Count
                && x.Sums.Zip(y.Sums).All(p => p.First.AsSpan().SequenceEqual(p.Second)));

        public int GetHashCode(RollupLayout layout) => layout.Schema.Hash.GetHashCode();
    }
}
