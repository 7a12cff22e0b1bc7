namespace ClusterMonitor.Messages.Metrics;

/// <summary>Encodes the top processes of a version 1 block. The same processes recur across samples, so each name is stored once.</summary>
/// <remarks>
/// <para>
/// The table starts with a column of entry counts per sample. The name section follows, with the number of names, a column of name lengths,
/// padding to a byte boundary and the UTF-8 names. The process section contains the number of processes, a PID column and a name index
/// column.
/// </para>
/// <para>
/// The entry section starts with a column of process indexes in sample order. It ends with the CPU, resident bytes and thread count
/// columns, ordered by process and then by sample.
/// </para>
/// </remarks>
internal static class ProcessTable
{
    public static void Write(BitWriter writer, IntegerColumn encoder, ProcessColumns table)
    {
        encoder.Write(writer, table.Counts);
        writer.WriteNumber(table.Names.Length);
        encoder.Write(writer, [.. table.Names.Select(n => (long)n.Length)]);
        foreach (var name in table.Names)
        {
            writer.WriteBytes(name);
        }

        writer.WriteNumber(table.Pids.Length);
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
            encoder.Write(writer, values);
        }
    }

    public static ImmutableArray<ImmutableArray<ProcessSample>> Read(ref BitReader reader, int sampleCount)
    {
        var counts = new long[sampleCount];
        IntegerColumn.Read(ref reader, counts);
        var entryCount = ProcessColumns.CountEntries(counts);
        var names = ReadNames(ref reader, entryCount);
        var processCount = ReadCount(ref reader, entryCount, "processes");
        return new ProcessColumns(counts, names)
        {
            Pids = ReadColumn(ref reader, processCount),
            NameIndexes = ReadColumn(ref reader, processCount),
            ProcessIndexes = ReadColumn(ref reader, entryCount),
            Cpu = ReadColumn(ref reader, entryCount),
            ResidentBytes = ReadColumn(ref reader, entryCount),
            ThreadCounts = ReadColumn(ref reader, entryCount),
        }.ToProcesses();
    }

    private static byte[][] ReadNames(ref BitReader reader, int maxCount)
    {
        var names = new byte[ReadCount(ref reader, maxCount, "names")][];
        var lengths = ReadColumn(ref reader, names.Length);
        for (var i = 0; i < names.Length; i++)
        {
            names[i] = reader.ReadBytes(ProcessColumns.CheckRange(lengths[i], 0, ProcessColumns.MaxNameBytes)).ToArray();
        }

        return names;
    }

    private static long[] ReadColumn(ref BitReader reader, int count)
    {
        var values = new long[count];
        IntegerColumn.Read(ref reader, values);
        return values;
    }

    private static int ReadCount(ref BitReader reader, int maxCount, string fieldName)
    {
        var count = reader.ReadNumber();
        return count >= 0 && count <= maxCount
            ? (int)count
            : throw new InvalidDataException($"invalid process table: {count} {fieldName} for {maxCount} entries");
    }
}
