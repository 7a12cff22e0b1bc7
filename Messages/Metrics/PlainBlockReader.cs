namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Reads a version 1 block. If the block has no index, the reader scans the columns sequentially and stores only its current position. This
/// keeps readers small, because a one-hour query opens hundreds of blocks.
/// </summary>
internal sealed class PlainBlockReader : SampleBlockReader
{
    private ReadOnlyMemory<byte> _body;

    // The bit offset of each column, followed by the end offset. Empty if the block has no index.
    private long[] _columnOffsets = [];
    private long _firstColumnOffset;
    private bool _hasProcesses;
    private int _nextColumn;
    private long _nextColumnOffset;

    /// <summary>Resets the reader and opens the specified block.</summary>
    /// <exception cref="InvalidDataException">The block is malformed.</exception>
    public PlainBlockReader Open(ReadOnlyMemory<byte> body)
    {
        _body = body;
        var reader = new BitReader(body.Span);
        reader.Skip(8);
        var options = (byte)reader.Read(8);
        if ((options & ~(SampleBlock.HasFlags | SampleBlock.HasIndex | SampleBlock.HasProcesses)) != 0)
        {
            throw new InvalidDataException($"unsupported sample block options {options:x2}");
        }

        SchemaHash = reader.Read(64);
        var count = reader.ReadNumber();
        var columns = reader.ReadNumber();

        // Validate the sizes before allocating. Each column takes at least two bits.
        if (count is < 1 or > SampleBlock.MaxSamples || columns is < 0 or > MetricSchema.MaxColumns
            || count * columns > SampleBlock.MaxValues || columns * 2 > body.Length * 8L)
        {
            throw new InvalidDataException($"invalid sample block size: {count} samples and {columns} columns in {body.Length} bytes");
        }

        Count = (int)count;
        Columns = (int)columns;
        var timestamps = GetTimestampBuffer(Count);
        IntegerColumn.Read(ref reader, timestamps);
        SetTimestamps(timestamps);
        if ((options & SampleBlock.HasFlags) != 0)
        {
            var flags = new long[Count];
            IntegerColumn.Read(ref reader, flags);
            SetFlags(flags);
        }

        _columnOffsets = (options & SampleBlock.HasIndex) != 0 ? ReadIndex(ref reader) : [];
        _firstColumnOffset = _nextColumnOffset = reader.Position;
        _nextColumn = 0;
        _hasProcesses = (options & SampleBlock.HasProcesses) != 0;
        return this;
    }

    /// <inheritdoc/>
    public override void ReadColumn(int column, Span<long> into)
    {
        ValidateReadArguments(column, into);
        var reader = CreateReaderAt(column);
        IntegerColumn.Read(ref reader, into[..Count]);
        _nextColumn = column + 1;
        _nextColumnOffset = reader.Position;
    }

    /// <inheritdoc/>
    public override ImmutableArray<ImmutableArray<ProcessSample>> ReadProcesses()
    {
        if (!_hasProcesses)
        {
            return [];
        }

        var reader = CreateReaderAt(Columns);
        return ProcessTable.Read(ref reader, Count);
    }

    private BitReader CreateReaderAt(int column)
    {
        if (_columnOffsets.Length > 0)
        {
            return new BitReader(_body.Span, _columnOffsets[column]);
        }

        var (startColumn, start) = column < _nextColumn ? (0, _firstColumnOffset) : (_nextColumn, _nextColumnOffset);
        var reader = new BitReader(_body.Span, start);
        for (var c = startColumn; c < column; c++)
        {
            IntegerColumn.Skip(ref reader, Count);
        }

        _nextColumn = column;
        _nextColumnOffset = reader.Position;
        return reader;
    }

    private long[] ReadIndex(ref BitReader reader)
    {
        var offsets = new long[Columns + 1];
        IntegerColumn.Read(ref reader, offsets.AsSpan(0, Columns));
        var start = reader.Position;
        var end = _body.Length * 8L;
        for (var c = 0; c < Columns; c++)
        {
            var length = offsets[c];
            offsets[c] = start;
            if (length < 0 || length > end - start)
            {
                throw new InvalidDataException($"invalid length for column {c} of sample block: {length} bits");
            }

            start += length;
        }

        offsets[Columns] = start;
        return offsets;
    }
}
