namespace ClusterMonitor.Seed.Metrics.Archive;

/// <summary>Merges the buckets of an hour into minute and hourly rollup rows, replacing any existing buckets for that hour.</summary>
internal static class RollupMerger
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
    /// <param name="maxValues">The memory limit, as a number of raw values. Runs stay separate if merging them would exceed it.</param>
    /// <exception cref="InvalidDataException">The row is malformed.</exception>
    public static RollupRow Replace(
        RollupRow? row, long hourMs, IReadOnlyCollection<RollupSeries> buckets, Func<ulong, MetricSchema?> findSchema, int maxValues)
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
        var mergeAll = bucketCount * ValuesPerBucket <= maxValues
            && (existing.Count + buckets.Count >= MaxRunsPerRow || existing.Exists(e => e.Reader.Times[^1] >= hourMs));
        var byRewrite = existing.ToLookup(e => mergeAll || (e.Reader.Times[0] < endMs && e.Reader.Times[^1] >= hourMs));
        var parts = byRewrite[true]
            .Select(e => e.Reader.ReadAll())
            .SelectMany(series => new[] { Slice(series, long.MinValue, hourMs), Slice(series, endMs, long.MaxValue) })
            .Concat(buckets);
        var runs = byRewrite[false].Select(e => (FirstMs: e.Reader.Times[0], e.Run))
            .Concat(Concatenate(parts).Select(series => (FirstMs: series.Times[0], Run: RollupCodec.Encode(series))));
        return new RollupRow { Runs = { runs.OrderBy(r => r.FirstMs).Select(r => r.Run) } };
    }

    /// <summary>Joins parts that cover different times into one series per layout.</summary>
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

    private static RollupSeries Concatenate(RollupLayout layout, RollupSeries[] parts) =>
        parts is [var onlyPart]
            ? onlyPart
            : new(
                layout,
                [.. parts.SelectMany(p => p.Times)],
                [.. Enumerable.Range(0, layout.Count).Select(s => parts.SelectMany(p => p.Buckets[s]).ToArray())]);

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
