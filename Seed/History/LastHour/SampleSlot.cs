using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.History.LastHour;

/// <summary>All samples of one node in five minutes, for some of its columns.</summary>
/// <param name="Parts">The columns, grouped by when they were added.</param>
internal sealed record SampleSlot(long StartMs, ulong Incarnation, MetricSchema Schema, ImmutableArray<SampleSlot.Part> Parts)
{
    /// <summary>Longer slots compress better, but leave more of the newest blocks to be read from the journal.</summary>
    public const long LengthMs = 5 * ArchiveIntervals.MinuteMs;

    /// <summary>The estimated size of the objects of a part and its slot.</summary>
    private const int OverheadBytes = 160;

    public long EndMs => StartMs + LengthMs;

    public long SizeBytes => Parts.Sum(part => OverheadBytes + part.Block.Length + ((long)sizeof(int) * part.Columns.Length));

    /// <summary>Returns null if the runs do not form one sequence, as after a restart of the agent or a step of its clock.</summary>
    /// <param name="runs">All samples of the slot, as <see cref="Query.SampleReader"/> returns them.</param>
    /// <param name="existing">The slot to extend, or null.</param>
    /// <param name="maxNewColumns">The number of columns above which the slot is not created or extended.</param>
    public static SampleSlot? Create(long startMs, IReadOnlyList<SampleRun> runs, SampleSlot? existing, int maxNewColumns)
    {
        var first = runs[0];
        if (runs.Zip(runs.Skip(1)).Any(pair => pair.Second.Incarnation != first.Incarnation
            || pair.Second.Schema.Hash != first.Schema.Hash || pair.Second.FirstTimestampMs <= pair.First.LastTimestampMs))
        {
            return null;
        }

        var slot = existing?.ConvertTo(first.Schema) ?? new SampleSlot(startMs, first.Incarnation, first.Schema, []);
        var columns = Array.FindAll(first.Columns!, column => !slot.Contains(column));
        if (columns.Length == 0 || columns.Length > maxNewColumns)
        {
            return null;
        }

        var block = SampleBlock.EncodeColumns(
            first.Schema.Hash,
            Concatenate(run => run.Samples.Times),
            Array.ConvertAll(columns, column => Concatenate(run => run.GetValues(column))));
        return slot with { Parts = slot.Parts.Add(new Part(columns, block)) };

        long[] Concatenate(Func<SampleRun, long[]> getValues) => [.. runs.SelectMany(getValues)];
    }

    public bool Contains(int[] columns) => Array.TrueForAll(columns, Contains);

    /// <summary>Returns the same samples in another schema, or null if that lacks a series of the present one.</summary>
    public SampleSlot? ConvertTo(MetricSchema schema)
    {
        if (schema.Hash == Schema.Hash)
        {
            return this;
        }

        return Schema.Descriptors.All(metric => schema.IndexOf(metric) >= 0)
            ? this with { Schema = schema, Parts = [.. Parts.Select(part => part with { Columns = Array.ConvertAll(part.Columns, Map) })] }
            : null;

        int Map(int column) => schema.IndexOf(Schema.Descriptors[column]);
    }

    /// <param name="columns">Columns that the slot contains, in ascending order.</param>
    public SampleRun Decode(int[] columns)
    {
        var values = new long[columns.Length][];
        long[] times = [];
        foreach (var part in Parts)
        {
            SampleBlockReader? reader = null;
            for (var i = 0; i < part.Columns.Length; i++)
            {
                if (Array.BinarySearch(columns, part.Columns[i]) is >= 0 and var index)
                {
                    reader ??= SampleBlock.Open(part.Block);
                    reader.ReadColumn(i, values[index] = GC.AllocateUninitializedArray<long>(reader.Count));
                }
            }

            if (times.Length == 0)
            {
                times = (reader ?? SampleBlock.Open(part.Block)).Times.ToArray();
            }
        }

        var samples = new SampleColumns(times, values, new SampleFlags[times.Length], []);
        return new SampleRun(Incarnation, IsSealedBySeed: false, Schema, samples, columns);
    }

    private bool Contains(int column)
    {
        foreach (var part in Parts)
        {
            if (part.Columns.AsSpan().Contains(column))
            {
                return true;
            }
        }

        return false;
    }

    /// <param name="Columns">The schema column of each column in the block.</param>
    /// <param name="Block">An encoded <see cref="SampleBlock"/>.</param>
    internal sealed record Part(int[] Columns, byte[] Block);
}
