namespace ClusterMonitor.Seed.History;

/// <summary>A live sample together with its schema and agent incarnation. Instances are immutable.</summary>
/// <param name="Packed">The sample in the format of <see cref="PackedSamples"/>, or empty if it is <paramref name="Baseline"/>.</param>
internal readonly record struct LiveSampleEntry(
    ulong Incarnation, MetricSchema Schema, long TimeMs, Sample Baseline, ReadOnlyMemory<byte> Packed)
{
    public LiveSampleEntry(ulong incarnation, MetricSchema schema, Sample sample)
        : this(incarnation, schema, sample.TimeMs, sample, ReadOnlyMemory<byte>.Empty)
    {
    }

    /// <summary>Decodes some columns of entries that share a schema, without allocating a row for each entry.</summary>
    public static SampleColumns ToColumns(List<LiveSampleEntry> entries, int[] columns, bool withProcesses)
    {
        if (withProcesses)
        {
            return SampleColumns.Of(columns, entries.ConvertAll(entry => entry.ToSample()));
        }

        var result = new SampleColumns(
            new long[entries.Count], Array.ConvertAll(columns, _ => new long[entries.Count]), new SampleFlags[entries.Count], []);
        var row = new long[entries[0].Schema.Count];
        for (var i = 0; i < entries.Count; i++)
        {
            var (_, _, timeMs, baseline, packed) = entries[i];
            var bytes = packed.Span;
            baseline.Values.CopyTo(row, 0);
            result.Times[i] = timeMs;
            result.Flags[i] = bytes.IsEmpty ? baseline.Flags : PackedSamples.ReadValues(ref bytes, row);
            for (var c = 0; c < columns.Length; c++)
            {
                result.Values[c][i] = row[columns[c]];
            }
        }

        return result;
    }

    public Sample ToSample()
    {
        if (Packed.IsEmpty)
        {
            return Baseline;
        }

        var bytes = Packed.Span;
        long[] values = [.. Baseline.Values];
        var flags = PackedSamples.ReadValues(ref bytes, values);
        return new Sample(TimeMs, values, PackedSamples.ReadProcesses(bytes, Baseline.Processes), flags);
    }
}
