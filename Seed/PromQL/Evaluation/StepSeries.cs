namespace ClusterMonitor.Seed.PromQL.Evaluation;

/// <summary>An intermediate series with one value for each evaluation time. Its consumer may overwrite the values.</summary>
/// <param name="DropsName">
/// Whether the metric name is removed from the final result. Removing it late saves work, and lets an aggregation combine series that
/// differ only in their name.
/// </param>
internal readonly record struct StepSeries(LabelSet Labels, double[] Values, bool DropsName)
{
    /// <summary>Marks a step without a value. It differs from the NaN that a calculation can produce.</summary>
    public static double Missing => Series.StaleMarker;

    public static bool IsPresent(double value) => !Series.IsStale(value);

    /// <summary>Combines series that have the same labels.</summary>
    /// <exception cref="PromQLException">Two such series have a value at the same time.</exception>
    public static List<StepSeries> MergeDuplicates(IEnumerable<StepSeries> series, string? error = null)
    {
        var merged = new List<StepSeries>();
        var byLabels = new Dictionary<LabelSet, double[]>();
        foreach (var next in series)
        {
            if (byLabels.TryAdd(next.Labels, next.Values))
            {
                merged.Add(next);
                continue;
            }

            var values = byLabels[next.Labels];
            for (var i = 0; i < values.Length; i++)
            {
                if (IsPresent(next.Values[i]))
                {
                    values[i] = !IsPresent(values[i]) ? next.Values[i]
                    : throw new PromQLException(
                        QueryErrorKind.Execution, $"{error ?? "vector cannot contain metrics with the same labelset"}: {next.Labels}");
                }
            }
        }

        return merged;
    }

    /// <summary>Replaces each value that is present. The function receives the value and the index of its step.</summary>
    public StepSeries Map(Func<double, int, double> function, bool dropsName = true)
    {
        for (var i = 0; i < Values.Length; i++)
        {
            if (IsPresent(Values[i]))
            {
                Values[i] = function(Values[i], i);
            }
        }

        return this with { DropsName = DropsName || dropsName };
    }
}

/// <summary>Allocates the values of intermediate series and counts them against the query's limit.</summary>
internal sealed class StepAllocator(QueryContext context)
{
    /// <summary>The approximate size of a series' labels and headers, in samples.</summary>
    private const int SeriesOverhead = 8;

    public QueryContext Context => context;

    public long Allocated { get; private set; }

    /// <summary>Returns an array that is filled with a value, or in which every step is missing.</summary>
    public double[] Allocate(int count, double? value = null)
    {
        context.AddSamples(count + SeriesOverhead);
        Allocated += count + SeriesOverhead;
        var values = GC.AllocateUninitializedArray<double>(count);
        Array.Fill(values, value ?? StepSeries.Missing);
        return values;
    }

    /// <summary>Releases everything that was allocated after a mark, except for the given result.</summary>
    public void Release(long mark, List<StepSeries> result)
    {
        var retained = mark + (result.Count == 0 ? 0 : (long)result.Count * (result[0].Values.Length + SeriesOverhead));
        context.AddSamples(retained - Allocated);
        Allocated = retained;
    }
}
