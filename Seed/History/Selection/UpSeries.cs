using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Selection;

/// <summary>Completes the <c>up</c> series of a node, which only has stored samples while it is 1.</summary>
internal static class UpSeries
{
    private const long SampleIntervalMs = SeriesScan.SampleIntervalMs;

    /// <summary>Adds zeros wherever the node has departed, or has not reported for more than <see cref="CounterRate.MaxGapMs"/>.</summary>
    /// <param name="unstored">A range in which the node has reported, although its samples cannot be read.</param>
    /// <param name="hasEarlierSamples">Returns whether the node reported before the scan. It is not down before it is added.</param>
    public static Series FillGaps(
        Series up,
        SeriesTarget target,
        HistoryGap? unstored,
        SeriesScan scan,
        long nowMs,
        Func<bool> hasEarlierSamples,
        QueryContext context)
    {
        var stepMs = Math.Max(scan.BucketMs, SampleIntervalMs);
        var samplesPerStep = (int)(stepMs / SampleIntervalMs);
        var toMs = Math.Min(scan.ToMs, nowMs);
        var shutdowns = target.Shutdowns.Where(period => period.ToMs > scan.FromMs - stepMs && period.FromMs <= toMs).ToArray();
        var isKnown = new Lazy<bool>(hasEarlierSamples);
        var (times, values, counts) = (new List<long>(), new List<double>(), new List<int>());
        var previousMs = scan.FromMs;
        for (var i = 0; i < up.Values.Length; i++)
        {
            var timeMs = up.TimesMs.Span[i];
            AddZeros(timeMs - 1, nextMs: timeMs);
            var count = up.Counts.IsEmpty ? 1 : up.Counts.Span[i];
            var hasGap = (samplesPerStep - count) * SampleIntervalMs > CounterRate.MaxGapMs && timeMs % stepMs == 0 && timeMs <= toMs
                && (i > 0 || isKnown.Value) && !IsGapExpected(timeMs - stepMs, timeMs);
            var value = scan.Aggregation switch
            {
                SampleAggregation.Mean when hasGap => (double)count / samplesPerStep,
                SampleAggregation.Min when hasGap => 0,
                _ => 1,
            };
            Add(timeMs, value, hasGap ? samplesPerStep : count);
            previousMs = timeMs;
        }

        AddZeros(toMs, nextMs: long.MaxValue);
        if (toMs % stepMs != 0 && toMs - previousMs > CounterRate.MaxGapMs && (times.Count > 0 || isKnown.Value)
            && !IsGapExpected(toMs, toMs))
        {
            Add(toMs, 0, (int)Math.Max(1, toMs % stepMs / SampleIntervalMs));
        }

        var hasCounts = scan.BucketMs != SeriesScan.Raw;
        return new Series(up.Labels, times.ToArray(), values.ToArray()) { Counts = hasCounts ? counts.ToArray() : default };

        bool IsGapExpected(long startMs, long endMs)
        {
            foreach (var period in shutdowns)
            {
                if (period.FromMs <= endMs && startMs < period.ToMs)
                {
                    return true;
                }
            }

            return unstored is not null && unstored.Overlaps(startMs, endMs);
        }

        void AddZeros(long lastMs, long nextMs)
        {
            var hasDeparted = scan.BucketMs == SeriesScan.Raw && times.Count > 0 && Departures.IsBetween(target, previousMs, nextMs);
            var firstMs = ArchiveIntervals.Floor(previousMs + (hasDeparted ? 0 : CounterRate.MaxGapMs), stepMs) + stepMs;
            if (firstMs <= lastMs && (times.Count > 0 || isKnown.Value))
            {
                context.AddSamples(((lastMs - firstMs) / stepMs) + 1);
                for (var timeMs = firstMs; timeMs <= lastMs; timeMs += stepMs)
                {
                    if (!IsGapExpected(timeMs - SampleIntervalMs, timeMs))
                    {
                        Add(timeMs, 0, samplesPerStep);
                    }
                }
            }
        }

        void Add(long timeMs, double value, int count)
        {
            times.Add(timeMs);
            values.Add(value);
            counts.Add(count);
        }
    }
}
