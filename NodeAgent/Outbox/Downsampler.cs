namespace ClusterMonitor.NodeAgent;

/// <summary>Merges samples into fewer ones that cover more time, when there is no room for all.</summary>
internal static class Downsampler
{
    /// <summary>
    /// Each run of <paramref name="factor"/> samples becomes one, at the time of its last: gauges are the mean of those measured, counters
    /// and processes those of the last, so that rates between the results are still right.
    /// </summary>
    public static List<Sample> Thin(MetricSchema schema, IReadOnlyList<Sample> samples, int factor)
    {
        var thinned = new List<Sample>((samples.Count / factor) + 1);
        for (var start = 0; start < samples.Count; start += factor)
        {
            var count = Math.Min(factor, samples.Count - start);
            var last = samples[start + count - 1];
            var values = new long[schema.Count];
            for (var c = 0; c < values.Length; c++)
            {
                values[c] = schema.Descriptors[c].Kind == MetricKind.Counter ? last.Values[c] : Mean(samples, start, count, c);
            }

            thinned.Add(new Sample(last.TimeMs, values, last.Processes, last.Flags | SampleFlags.Thinned));
        }

        return thinned;
    }

    /// <summary>Of this many means two are kept each time, so this many blocks become one.</summary>
    public const int Again = 5;

    /// <summary>
    /// Of each ten means the last two stay, with the mean of all ten. Two, because a rate is only told between readings at most 10 s apart:
    /// so traffic has a value for these 10 s.
    /// </summary>
    public static List<Sample> ThinAgain(MetricSchema schema, IReadOnlyList<Sample> means)
    {
        const int Group = 2 * Again;
        var kept = new List<Sample>();
        for (var start = 0; start < means.Count; start += Group)
        {
            var count = Math.Min(Group, means.Count - start);
            for (var i = Math.Max(start, start + count - 2); i < start + count; i++)
            {
                var values = means[i].Values.ToArray();
                for (var c = 0; c < values.Length; c++)
                {
                    values[c] = schema.Descriptors[c].Kind == MetricKind.Counter ? values[c] : Mean(means, start, count, c);
                }

                kept.Add(means[i] with { Values = values });
            }
        }

        return kept;
    }

    /// <summary>
    /// The columns of all these schemas, so that samples are merged though devices came and went. If there are more than a schema may have,
    /// those that went first are left out.
    /// </summary>
    public static MetricSchema Join(IReadOnlyList<MetricSchema> schemas)
    {
        var different = schemas.DistinctBy(s => s.Hash).Reverse().ToList();
        return different is [var only]
            ? only
            : new MetricSchema(different.SelectMany(s => s.Descriptors).Distinct().Take(MetricSchema.MaxColumns));
    }

    /// <summary>The same samples with the columns of another schema; what they lack is missing.</summary>
    public static IEnumerable<Sample> As(MetricSchema schema, MetricSchema from, IReadOnlyList<Sample> samples)
    {
        if (schema.Hash == from.Hash)
        {
            return samples;
        }

        var columns = schema.Descriptors.Select(from.IndexOf).ToArray();
        return samples.Select(s => s with { Values = [.. columns.Select(c => c < 0 ? MetricValue.Missing : s.Values[c])] });
    }

    private static long Mean(IReadOnlyList<Sample> samples, int start, int count, int column)
    {
        Int128 sum = 0;
        var measured = 0;
        for (var i = start; i < start + count; i++)
        {
            var value = samples[i].Values[column];
            if (value != MetricValue.Missing)
            {
                sum += value;
                measured++;
            }
        }

        if (measured == 0)
        {
            return MetricValue.Missing;
        }

        // Rounded half away from zero.
        var half = sum < 0 ? -measured : measured;
        return (long)(((2 * sum) + half) / (2 * measured));
    }
}
