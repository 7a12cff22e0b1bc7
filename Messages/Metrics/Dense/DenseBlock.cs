using System.Buffers.Binary;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>
/// Encodes dense (version 3) blocks, which store hourly history and rollups. Each column is coded with an adaptive model and can reference
/// preceding columns. The result is about one third smaller than version 1.
/// </summary>
/// <remarks>
/// <para>
/// A block consists of a version byte, an options byte (1 for flags, 4 for processes), the 8-byte little-endian schema hash, the sample
/// count, the column count, the timestamp column, an optional flags column, the value columns, an optional process table, and a 4-byte
/// little-endian CRC-32C of all preceding bytes.
/// </para>
/// <para>
/// The process table contains a column of entry counts per sample, the name count, a column of name lengths, a column with one row per name
/// byte, the process count, and the PID and name index columns. It ends with the process index, CPU, resident bytes and thread count
/// columns, which have one row per entry.
/// </para>
/// <para>
/// See <see cref="DenseColumn"/> for the encoding of columns and counts, and <see cref="ProcessColumns"/> for the entry order. An empty
/// column takes no space. The timestamp, flags and process columns are standalone, so column references start at the first schema column.
/// </para>
/// </remarks>
public static class DenseBlock
{
    /// <summary>The default number of preceding columns that a column can reference.</summary>
    private const int DefaultSearchDistance = 40;

    /// <summary>Encodes samples into a dense block.</summary>
    /// <param name="samples">One or more samples. Flags can be omitted if no sample has any.</param>
    /// <param name="neighbours">The number of preceding columns to search for correlations.</param>
    /// <exception cref="ArgumentException">
    /// There are too many values, or a column's length differs from the number of timestamps.
    /// </exception>
    public static byte[] Encode(ulong schemaHash, SampleColumns samples, int neighbours = DefaultSearchDistance) =>
        Encode(schemaHash, samples, samples.Values.Length, column => samples.Values[column], neighbours);

    /// <summary>Encodes columns that are produced on demand, so that only a few of them are in memory at once.</summary>
    /// <param name="times">One or more timestamps in ascending order.</param>
    /// <param name="getColumn">Called once for each column, in ascending order. It must not encode another block.</param>
    /// <param name="searchDistance">The number of preceding columns to search for correlations.</param>
    /// <exception cref="ArgumentException">
    /// There are too many values, or a column's length differs from the number of timestamps.
    /// </exception>
    public static byte[] EncodeColumns(ulong schemaHash, long[] times, int columnCount, Func<int, long[]> getColumn, int searchDistance) =>
        Encode(schemaHash, new SampleColumns(times, [], [], []), columnCount, getColumn, searchDistance);

    private static byte[] Encode(ulong schemaHash, SampleColumns samples, int columnCount, Func<int, long[]> getColumn, int searchDistance)
    {
        ArgumentOutOfRangeException.ThrowIfZero(samples.Count, nameof(samples));
        ArgumentOutOfRangeException.ThrowIfGreaterThan((long)samples.Count * columnCount, SampleBlock.MaxValues, nameof(samples));
        var writer = DenseColumnWriter.ThreadInstance;
        var hasFlags = samples.Flags.AsSpan().ContainsAnyExcept(SampleFlags.None);
        var hasProcesses = samples.Processes.Any(p => !p.IsDefaultOrEmpty);
        var output = new ByteBuffer();
        output.Add(SampleBlock.Version3);
        output.Add((byte)((hasFlags ? SampleBlock.HasFlags : 0) | (hasProcesses ? SampleBlock.HasProcesses : 0)));
        Span<byte> hash = stackalloc byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(hash, schemaHash);
        output.Add(hash);
        VarInt.WriteUnsigned(output, (ulong)samples.Count);
        VarInt.WriteUnsigned(output, (ulong)columnCount);
        writer.WriteStandalone(output, samples.Times);
        if (hasFlags)
        {
            writer.WriteStandalone(output, [.. samples.Flags.Select(f => (long)f)]);
        }

        writer.Begin(samples.Count, searchDistance);
        for (var i = 0; i < columnCount; i++)
        {
            var column = getColumn(i);
            if (column.Length != samples.Count)
            {
                throw new ArgumentException($"column has {column.Length} rows; expected {samples.Count}", nameof(samples));
            }

            writer.Write(output, column);
        }

        writer.End();
        if (hasProcesses)
        {
            WriteProcesses(output, writer, ProcessColumns.FromSamples(samples.Processes));
        }

        return SampleBlock.AppendChecksum(output.WrittenSpan);
    }

    private static void WriteProcesses(ByteBuffer output, DenseColumnWriter writer, ProcessColumns table)
    {
        writer.WriteStandalone(output, table.Counts);
        VarInt.WriteUnsigned(output, (ulong)table.Names.Length);
        writer.WriteStandalone(output, [.. table.Names.Select(n => (long)n.Length)]);
        writer.WriteStandalone(output, [.. table.Names.SelectMany(n => n).Select(b => (long)b)]);
        VarInt.WriteUnsigned(output, (ulong)table.Pids.Length);
        foreach (var values in new[]
        {
            table.Pids,
            table.NameIndexes,
            table.ProcessIndexes,
            table.Cpu,
            table.ResidentBytes,
            table.ThreadCounts,
        })
        {
            writer.WriteStandalone(output, values);
        }
    }
}
