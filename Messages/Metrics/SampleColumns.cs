namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Holds samples that share a schema in columnar form. The samples can be stored, merged and rolled up without being converted to rows.
/// </summary>
/// <param name="Times">The timestamps in Unix milliseconds, in ascending order.</param>
/// <param name="Values">The stored integers, indexed by column and then by sample.</param>
/// <param name="Processes">The top processes of each sample, or an empty array if there is no process data.</param>
public sealed record SampleColumns(
    long[] Times,
    long[][] Values,
    SampleFlags[] Flags,
    ImmutableArray<ImmutableArray<ProcessSample>> Processes)
{
    /// <summary>Gets the number of samples.</summary>
    public int Count => Times.Length;

    /// <summary>Converts samples to columnar form.</summary>
    /// <param name="columns">The number of values in each sample.</param>
    /// <param name="samples">The samples in ascending time order.</param>
    public static SampleColumns Of(int columns, IReadOnlyList<Sample> samples) => Of([.. Enumerable.Range(0, columns)], samples);

    /// <summary>Converts the specified columns of the samples to columnar form.</summary>
    public static SampleColumns Of(int[] columns, IReadOnlyList<Sample> samples)
    {
        var values = new long[columns.Length][];
        for (var c = 0; c < columns.Length; c++)
        {
            var column = values[c] = new long[samples.Count];
            for (var i = 0; i < column.Length; i++)
            {
                column[i] = samples[i].Values[columns[c]];
            }
        }

        var hasProcesses = samples.Any(s => !s.Processes.IsDefaultOrEmpty);
        return new SampleColumns(
            [.. samples.Select(s => s.TimeMs)],
            values,
            [.. samples.Select(s => s.Flags)],
            hasProcesses ? [.. samples.Select(s => s.Processes)] : []);
    }

    /// <summary>Converts the columns to individual samples.</summary>
    public Sample[] ToSamples()
    {
        var samples = new Sample[Count];
        for (var i = 0; i < samples.Length; i++)
        {
            samples[i] = new Sample(Times[i], Row(i), Processes.IsEmpty ? [] : Processes[i], Flags[i]);
        }

        return samples;
    }

    /// <summary>Returns all values of the sample at the specified index.</summary>
    public long[] Row(int sample)
    {
        var row = new long[Values.Length];
        for (var c = 0; c < row.Length; c++)
        {
            row[c] = Values[c][sample];
        }

        return row;
    }

    /// <summary>Concatenates sample ranges from batches that have the same columns.</summary>
    /// <param name="pieces">The ranges to copy, in output order.</param>
    public static SampleColumns Gather(IReadOnlyList<SampleColumns> lots, IReadOnlyList<SamplePiece> pieces)
    {
        if (pieces is [{ From: 0 } onlyPiece] && onlyPiece.Count == lots[onlyPiece.Lot].Count)
        {
            return lots[onlyPiece.Lot];
        }

        var count = pieces.Sum(p => p.Count);
        var values = new long[lots[0].Values.Length][];
        for (var c = 0; c < values.Length; c++)
        {
            values[c] = Concatenate(pieces, count, batch => lots[batch].Values[c]);
        }

        var processes = ImmutableArray<ImmutableArray<ProcessSample>>.Empty;
        if (pieces.Any(p => !lots[p.Lot].Processes.IsEmpty))
        {
            processes =
                [.. pieces.SelectMany(p => Enumerable.Range(p.From, p.Count)
                    .Select(i => lots[p.Lot].Processes.IsEmpty ? [] : lots[p.Lot].Processes[i]))];
        }

        return new SampleColumns(
            Concatenate(pieces, count, batch => lots[batch].Times),
            values,
            Concatenate(pieces, count, batch => lots[batch].Flags),
            processes);
    }

    private static T[] Concatenate<T>(IReadOnlyList<SamplePiece> pieces, int count, Func<int, T[]> getSource)
    {
        var result = new T[count];
        var offset = 0;
        foreach (var piece in pieces)
        {
            Array.Copy(getSource(piece.Lot), piece.From, result, offset, piece.Count);
            offset += piece.Count;
        }

        return result;
    }
}

/// <summary>Identifies a contiguous range of samples in one of several batches.</summary>
/// <param name="Lot">The index of the batch.</param>
/// <param name="From">The index of the first sample within the batch.</param>
/// <param name="Count">The number of samples in the range.</param>
public readonly record struct SamplePiece(int Lot, int From, int Count);
