namespace ClusterMonitor.Seed.PromQL.Evaluation;

/// <summary>Estimates quantiles and fractions from cumulative buckets, assuming that observations are uniform within a bucket.</summary>
internal static class ClassicHistogram
{
    private const string BoundLabel = "le";

    /// <summary>The relative difference between two counts that is attributed to rounding errors, as in Prometheus.</summary>
    private const double Tolerance = 1e-12;

    /// <param name="scalars">The quantile, or the lower and upper bounds of a fraction.</param>
    public static List<StepSeries> Evaluate(List<StepSeries> input, double[][] scalars, StepAllocator allocator)
    {
        if (scalars is [var quantiles])
        {
            Statistics.WarnAboutQuantiles(quantiles, allocator.Context);
        }

        var result = new List<StepSeries>();
        var buckets = new List<(double Bound, double Count)>();
        foreach (var histogram in GetBuckets(input, allocator.Context).GroupBy(b => b.Series.Labels.Where(name => name != BoundLabel)))
        {
            var sorted = histogram.OrderBy(bucket => bucket.Bound).ToList();
            var values = allocator.Allocate(scalars[0].Length);
            for (var step = 0; step < values.Length; step++)
            {
                ReadStep(sorted, step, buckets);
                values[step] = buckets.Count == 0 ? StepSeries.Missing
                    : scalars.Length > 1 ? GetFraction(buckets, scalars[0][step], scalars[1][step])
                    : GetQuantile(buckets, scalars[0][step]);
            }

            result.Add(new StepSeries(histogram.Key, values, DropsName: true));
        }

        return result;
    }

    private static IEnumerable<(StepSeries Series, double Bound)> GetBuckets(List<StepSeries> input, QueryContext context)
    {
        foreach (var series in input)
        {
            if (NumberText.TryParse(series.Labels[BoundLabel], out var bound))
            {
                yield return (series, bound);
            }
            else
            {
                context.Warn("ignored series whose \"le\" label is missing or not a number; keep it when aggregating, as in sum by (le)");
            }
        }
    }

    /// <summary>Reads the counts of one step. Buckets whose bounds differ only in spelling, such as 1 and 1.0, are added up.</summary>
    private static void ReadStep(List<(StepSeries Series, double Bound)> sorted, int step, List<(double Bound, double Count)> buckets)
    {
        buckets.Clear();
        foreach (var (series, bound) in sorted)
        {
            if (!StepSeries.IsPresent(series.Values[step]))
            {
                continue;
            }

            if (buckets is [.., var last] && last.Bound == bound)
            {
                buckets[^1] = (bound, last.Count + series.Values[step]);
            }
            else
            {
                buckets.Add((bound, series.Values[step]));
            }
        }
    }

    private static double GetQuantile(List<(double Bound, double Count)> buckets, double quantile)
    {
        if (quantile is not (>= 0 and <= 1))
        {
            return Statistics.GetOutOfRangeQuantile(quantile);
        }

        // Buckets are not read atomically, so their counts can decrease.
        for (var i = 1; i < buckets.Count; i++)
        {
            var previous = buckets[i - 1].Count;
            if (buckets[i].Count - previous < Tolerance * (Math.Abs(previous) + Math.Abs(buckets[i].Count)))
            {
                buckets[i] = (buckets[i].Bound, previous);
            }
        }

        if (buckets is not [.., _, (double.PositiveInfinity, not 0)])
        {
            return double.NaN;
        }

        var rank = quantile * buckets[^1].Count;
        var index = buckets.FindIndex(0, buckets.Count - 1, bucket => bucket.Count >= rank);
        if (index < 0 || (index == 0 && buckets[0].Bound <= 0))
        {
            return buckets[index < 0 ? ^2 : 0].Bound;
        }

        var (lowerBound, lowerCount) = index > 0 ? buckets[index - 1] : (0, 0);
        return lowerBound + ((buckets[index].Bound - lowerBound) * ((rank - lowerCount) / (buckets[index].Count - lowerCount)));
    }

    private static double GetFraction(List<(double Bound, double Count)> buckets, double lower, double upper)
    {
        var total = buckets[^1].Count;
        return total == 0 || !double.IsPositiveInfinity(buckets[^1].Bound) || double.IsNaN(lower) || double.IsNaN(upper) ? double.NaN
            : lower >= upper ? 0
            : (Math.Min(total, CountUpTo(upper)) - Math.Min(total, CountUpTo(lower))) / total;

        double CountUpTo(double value)
        {
            var previous = (Bound: buckets[0].Bound > 0 ? 0 : double.NegativeInfinity, Count: 0.0);
            foreach (var bucket in buckets)
            {
                if (value <= previous.Bound)
                {
                    break;
                }

                if (value < bucket.Bound)
                {
                    return double.IsNegativeInfinity(previous.Bound)
                        ? bucket.Count
                        : previous.Count + ((bucket.Count - previous.Count) * (value - previous.Bound) / (bucket.Bound - previous.Bound));
                }

                previous = bucket;
            }

            return previous.Count;
        }
    }
}
