namespace ClusterMonitor.Seed.Metrics.Archive;

/// <summary>Merges the buckets of an hour into minute and hourly rollup rows, replacing any existing buckets for that hour.</summary>
internal static class RollupMerger
{
    /// <summary>
    /// New hours are appended as separate runs to avoid re-encoding the whole row. The runs are merged when their count reaches this limit.
    /// </summary>
    private const int MaxRunsPerRow = 4;

    /// <summary>Returns a copy of the row with the buckets of one hour replaced.</summary>
    /// <param name="row">The existing row, or null if there is none.</param>
    /// <param name="buckets">The new buckets, grouped by schema.</param>
    /// <exception cref="InvalidDataException">The row is malformed.</exception>
    public static RollupRow Replace(
        RollupRow? row, long hourMs, IReadOnlyCollection<RollupSeries> buckets, Func<ulong, MetricSchema?> findSchema)
    {
        var existingRuns = (row?.Runs ?? [])
            .Select(run => new RollupRunReader(
                run,
                findSchema(run.SchemaHash)
                    ?? throw new InvalidDataException($"rollup references unknown schema {run.SchemaHash:x16}")))
            .ToList();
        var merged = new RollupRow();
        if (existingRuns.Count + buckets.Count < MaxRunsPerRow && existingRuns.TrueForAll(k => k.Times[^1] < hourMs))
        {
            merged.Runs.Add(row?.Runs ?? []);
            merged.Runs.Add(buckets.Where(b => b.Times.Length > 0).Select(RollupCodec.Encode));
            return merged;
        }

        var parts = existingRuns
            .Select(k => k.ReadAll())
            .SelectMany(k => new[] { Slice(k, long.MinValue, hourMs), Slice(k, hourMs + ArchiveIntervals.HourMs, long.MaxValue) })
            .Concat(buckets);
        foreach (var layoutGroup in parts.Where(p => p.Times.Length > 0).GroupBy(p => p.Layout, LayoutComparer.Instance))
        {
            merged.Runs.Add(RollupCodec.Encode(Concatenate(layoutGroup.Key, [.. layoutGroup.OrderBy(p => p.Times[0])])));
        }

        return merged;
    }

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
        new(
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
