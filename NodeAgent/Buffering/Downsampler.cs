namespace ClusterMonitor.NodeAgent.Buffering;

/// <summary>Reduces the resolution of samples when the outbox is full.</summary>
internal static class Downsampler
{
    /// <summary>
    /// Merges each run of <paramref name="factor"/> samples into one sample with the last timestamp of the run. Gauges are averaged.
    /// Counters, polled series and processes use the last value, so that rates and readings remain correct.
    /// </summary>
    public static List<Sample> Downsample(MetricSchema schema, IReadOnlyList<Sample> samples, int factor)
    {
        var result = new List<Sample>((samples.Count / factor) + 1);
        for (var start = 0; start < samples.Count; start += factor)
        {
            var count = Math.Min(factor, samples.Count - start);
            var last = samples[start + count - 1];
            var values = new long[schema.Count];
            for (var c = 0; c < values.Length; c++)
            {
                values[c] = IsAveraged(schema, c)
                    ? ComputeMean(samples, start, count, c)
                    : GetLastValue(schema, samples, start, start + count - 1, c);
            }

            result.Add(new Sample(last.TimeMs, values, last.Processes, last.Flags | SampleFlags.Thinned));
        }

        return result;
    }

    /// <summary>The number of downsampled blocks that are merged into one by each further downsampling pass.</summary>
    public const int AggregateMergeFactor = 5;

    /// <summary>
    /// Keeps the last two of every ten aggregates and sets their gauges to the mean of all ten. Two aggregates are needed because rates are
    /// only computed between samples that are at most 10 seconds apart.
    /// </summary>
    public static List<Sample> DownsampleAggregates(MetricSchema schema, IReadOnlyList<Sample> aggregates)
    {
        const int GroupSize = 2 * AggregateMergeFactor;
        var retained = new List<Sample>();
        for (var start = 0; start < aggregates.Count; start += GroupSize)
        {
            var count = Math.Min(GroupSize, aggregates.Count - start);
            var firstRetained = Math.Max(start, start + count - 2);
            for (var i = firstRetained; i < start + count; i++)
            {
                var values = aggregates[i].Values.ToArray();
                for (var c = 0; c < values.Length; c++)
                {
                    values[c] = IsAveraged(schema, c)
                        ? ComputeMean(aggregates, start, count, c)
                        : GetLastValue(schema, aggregates, i == firstRetained ? start : i, i, c);
                }

                retained.Add(aggregates[i] with { Values = values });
            }
        }

        return retained;
    }

    /// <summary>
    /// Returns the union of the schemas, so that samples can be merged after devices are added or removed. If the column limit is exceeded,
    /// the least recently used columns are dropped.
    /// </summary>
    public static MetricSchema MergeSchemas(IReadOnlyList<MetricSchema> schemas)
    {
        var distinctSchemas = schemas.DistinctBy(s => s.Hash).Reverse().ToList();
        if (distinctSchemas is [var single])
        {
            return single;
        }

        var columns = HistogramFallback.Apply(
            [.. distinctSchemas.SelectMany(s => s.Descriptors).Distinct()],
            labeled => distinctSchemas.Exists(schema => HistogramFallback.IsSummed(schema, labeled)));
        return new MetricSchema(columns.Take(MetricSchema.MaxColumns));
    }

    /// <summary>Converts samples to another schema. Columns that are absent from the source schema get a default value.</summary>
    public static IEnumerable<Sample> ConvertToSchema(MetricSchema schema, MetricSchema sourceSchema, IReadOnlyList<Sample> samples)
    {
        if (schema.Hash == sourceSchema.Hash)
        {
            return samples;
        }

        var columns = schema.Descriptors.Select(sourceSchema.IndexOf).ToArray();
        var defaults = schema.Descriptors.Select(HistogramFallback.GetDefaultValue).ToArray();
        return samples.Select(s => s with { Values = [.. columns.Select((c, i) => c < 0 ? defaults[i] : s.Values[c])] });
    }

    private static bool IsAveraged(MetricSchema schema, int column) =>
        schema.Descriptors[column].Kind == MetricKind.Gauge && (schema.Rates.IsRate(column) || schema.Clocks.Of(column) < 0);

    /// <summary>A read clock has a value only once per poll, so it is taken from the last sample that has one.</summary>
    private static long GetLastValue(MetricSchema schema, IReadOnlyList<Sample> samples, int first, int last, int column)
    {
        while (last > first && samples[last].Values[column] == MetricValue.Missing && ReadClocks.IsClock(schema.Descriptors[column]))
        {
            last--;
        }

        return samples[last].Values[column];
    }

    private static long ComputeMean(IReadOnlyList<Sample> samples, int start, int count, int column)
    {
        Int128 sum = 0;
        var valueCount = 0;
        for (var i = start; i < start + count; i++)
        {
            var value = samples[i].Values[column];
            if (value != MetricValue.Missing)
            {
                sum += value;
                valueCount++;
            }
        }

        if (valueCount == 0)
        {
            return MetricValue.Missing;
        }

        // Round half away from zero.
        var half = sum < 0 ? -valueCount : valueCount;
        return (long)(((2 * sum) + half) / (2 * valueCount));
    }
}
