using System.Buffers.Binary;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>Reads a dense (version 3) block.</summary>
internal sealed class DenseBlockReader : SampleBlockReader
{
    private const int HeaderBytes = 10;
    private const int MaxColumns = 8 * MetricSchema.MaxColumns;

    private readonly ReadOnlyMemory<byte> _body;
    private readonly DenseColumns _columns;
    private readonly bool _hasProcesses;

    // Rollups have about a thousand columns, so column offsets are scanned on demand.
    private int _nextColumnOffset;
    private int _scannedColumns;

    public DenseBlockReader(ReadOnlyMemory<byte> body)
    {
        _body = body;
        _columns = new DenseColumns(body);
        var bytes = body.Span;
        if (bytes.Length < HeaderBytes || (bytes[1] & ~(SampleBlock.HasFlags | SampleBlock.HasProcesses)) != 0)
        {
            throw new InvalidDataException("dense block is too short or has unsupported options");
        }

        SchemaHash = BinaryPrimitives.ReadUInt64LittleEndian(bytes[2..]);
        var offset = HeaderBytes;
        Count = VarInt.ReadUnsigned(bytes, ref offset, SampleBlock.MaxSamples, "sample count");
        Columns = VarInt.ReadUnsigned(bytes, ref offset, Math.Min(MaxColumns, bytes.Length), "column count");
        if (Count == 0 || (long)Count * Columns > SampleBlock.MaxValues)
        {
            throw new InvalidDataException($"invalid dense block size: {Count} samples and {Columns} columns in {bytes.Length} bytes");
        }

        SetTimestamps(ReadStandalone(Count, ref offset));
        if ((bytes[1] & SampleBlock.HasFlags) != 0)
        {
            SetFlags(ReadStandalone(Count, ref offset));
        }

        _nextColumnOffset = offset;
        _hasProcesses = (bytes[1] & SampleBlock.HasProcesses) != 0;
    }

    // Decoding a column caches the preceding columns that it references, so descending order avoids decoding them twice.
    private protected override bool PrefersDescendingOrder => true;

    /// <inheritdoc/>
    public override void ReadColumn(int column, Span<long> into)
    {
        ValidateReadArguments(column, into);
        ScanThrough(column);
        _columns.Read(column, into[..Count]);
    }

    /// <inheritdoc/>
    public override ImmutableArray<ImmutableArray<ProcessSample>> ReadProcesses()
    {
        if (!_hasProcesses)
        {
            return [];
        }

        ScanThrough(Columns - 1);
        var offset = _nextColumnOffset;
        var counts = ReadStandalone(Count, ref offset);
        var entryCount = ProcessColumns.CountEntries(counts);
        var names = ReadNames(entryCount, ref offset);
        var processCount = VarInt.ReadUnsigned(_body.Span, ref offset, entryCount, "process count");
        return new ProcessColumns(counts, names)
        {
            Pids = ReadStandalone(processCount, ref offset),
            NameIndexes = ReadStandalone(processCount, ref offset),
            ProcessIndexes = ReadStandalone(entryCount, ref offset),
            Cpu = ReadStandalone(entryCount, ref offset),
            ResidentBytes = ReadStandalone(entryCount, ref offset),
            ThreadCounts = ReadStandalone(entryCount, ref offset),
        }.ToProcesses();
    }

    private void ScanThrough(int column)
    {
        for (; _scannedColumns <= column; _scannedColumns++)
        {
            _columns.ScanNext(ref _nextColumnOffset);
        }
    }

    private byte[][] ReadNames(int maxCount, ref int offset)
    {
        var lengths = ReadStandalone(VarInt.ReadUnsigned(_body.Span, ref offset, maxCount, "name count"), ref offset);
        var total = 0;
        foreach (var length in lengths)
        {
            total += ProcessColumns.CheckRange(length, 0, ProcessColumns.MaxNameBytes);
        }

        var bytes = ReadStandalone(total, ref offset).Select(b => (byte)ProcessColumns.CheckRange(b, 0, 255)).ToArray();
        var names = new byte[lengths.Length][];
        var start = 0;
        for (var i = 0; i < names.Length; i++)
        {
            names[i] = bytes[start..(start += (int)lengths[i])];
        }

        return names;
    }

    private long[] ReadStandalone(int rowCount, ref int offset)
    {
        var values = new long[rowCount];
        if (rowCount > 0)
        {
            _columns.ReadStandalone(values, ref offset);
        }

        return values;
    }
}
