namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>Puts the new buckets of an hour into the rows of minutes and hours. An hour that was there is replaced. Pure.</summary>
internal static class RollupMerge
{
    /// <summary>
    /// An hour that follows on all others becomes runs of its own: to put it with them costs as much as all of them. So many runs become
    /// one again.
    /// </summary>
    private const int MostRuns = 4;

    /// <summary>The row with these buckets in the place of all that it had within the hour.</summary>
    /// <param name="row">As it is, or null.</param>
    /// <param name="hourMs">Begin of the hour.</param>
    /// <param name="buckets">The hour's, by schema.</param>
    /// <param name="schemaOf">Gives the schema of a hash.</param>
    /// <exception cref="InvalidDataException">The row is malformed.</exception>
    public static RollupRow Replace(
        RollupRow? row, long hourMs, IReadOnlyCollection<RollupSeries> buckets, Func<ulong, MetricSchema?> schemaOf)
    {
        var kept = (row?.Runs ?? [])
            .Select(run => new RollupRunReader(
                run,
                schemaOf(run.SchemaHash)
                    ?? throw new InvalidDataException($"rollups name schema {run.SchemaHash:x16}, which is not there")))
            .ToList();
        var merged = new RollupRow();
        if (kept.Count + buckets.Count < MostRuns && kept.TrueForAll(k => k.Times[^1] < hourMs))
        {
            merged.Runs.Add(row?.Runs ?? []);
            merged.Runs.Add(buckets.Where(b => b.Times.Length > 0).Select(RollupCodec.Encode));
            return merged;
        }

        var parts = kept
            .Select(k => k.ReadAll())
            .SelectMany(k => new[] { Part(k, long.MinValue, hourMs), Part(k, hourMs + ArchiveTimes.HourMs, long.MaxValue) })
            .Concat(buckets);
        foreach (var same in parts.Where(p => p.Times.Length > 0).GroupBy(p => p.Layout, SameSeries.Instance))
        {
            merged.Runs.Add(RollupCodec.Encode(Join(same.Key, [.. same.OrderBy(p => p.Times[0])])));
        }

        return merged;
    }

    /// <summary>The minutes of an hour as one bucket per schema.</summary>
    public static IEnumerable<RollupSeries> ToHour(long hourMs, IEnumerable<RollupSeries> minutes)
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

    /// <summary>The buckets that start within [<paramref name="fromMs"/>, <paramref name="toMs"/>).</summary>
    private static RollupSeries Part(RollupSeries series, long fromMs, long toMs)
    {
        var from = FirstAt(series.Times, fromMs);
        var to = FirstAt(series.Times, toMs);
        return new RollupSeries(series.Layout, series.Times[from..to], [.. series.Buckets.Select(b => b[from..to])]);
    }

    private static RollupSeries Join(RollupLayout layout, RollupSeries[] parts) =>
        new(
            layout,
            [.. parts.SelectMany(p => p.Times)],
            [.. Enumerable.Range(0, layout.Count).Select(s => parts.SelectMany(p => p.Buckets[s]).ToArray())]);

    private static int FirstAt(long[] times, long timeMs)
    {
        var found = Array.BinarySearch(times, timeMs);
        return found < 0 ? ~found : found;
    }

    /// <summary>Layouts of the same schema with the same sums.</summary>
    private sealed class SameSeries : IEqualityComparer<RollupLayout>
    {
        public static readonly SameSeries Instance = new();

        public bool Equals(RollupLayout? one, RollupLayout? other) =>
            ReferenceEquals(one, other)
            || (one is not null && other is not null && one.Schema.Hash == other.Schema.Hash && one.Sums.Count == other.Sums.Count
                && one.Sums.Zip(other.Sums).All(p => p.First.AsSpan().SequenceEqual(p.Second)));

        public int GetHashCode(RollupLayout layout) => layout.Schema.Hash.GetHashCode();
    }
}
