namespace ClusterMonitor.Messages.Metrics;

/// <summary>Reads a sample block of any supported version. This type is not thread-safe.</summary>
public abstract class SampleBlockReader
{
    private long[] _timestamps = [];
    private SampleFlags[] _flags = [];

    /// <summary>Gets the hash of the block's schema.</summary>
    public ulong SchemaHash { get; private protected set; }

    /// <summary>Gets the number of samples.</summary>
    public int Count { get; private protected set; }

    /// <summary>Gets the number of columns.</summary>
    public int Columns { get; private protected set; }

    /// <summary>Gets the sample timestamps in Unix milliseconds, in ascending order.</summary>
    public ReadOnlySpan<long> Times => _timestamps;

    public ReadOnlySpan<SampleFlags> Flags => _flags.Length == Count ? _flags : _flags = new SampleFlags[Count];

    /// <summary>Gets a value indicating whether reading the columns from last to first is faster.</summary>
    private protected virtual bool PrefersDescendingOrder => false;

    /// <summary>Decodes one column into <see cref="Count"/> stored integers.</summary>
    /// <exception cref="InvalidDataException">The column is malformed.</exception>
    public abstract void ReadColumn(int column, Span<long> into);

    /// <summary>Returns the top processes of each sample, or an empty array if the block has no process data.</summary>
    /// <exception cref="InvalidDataException">The block is malformed.</exception>
    public abstract ImmutableArray<ImmutableArray<ProcessSample>> ReadProcesses();

    /// <summary>Decodes all columns and the process data.</summary>
    /// <exception cref="InvalidDataException">The block is malformed.</exception>
    public SampleColumns ReadColumns() => ReadColumns(null, withProcesses: true);

    /// <summary>Decodes the specified columns.</summary>
    /// <param name="columns">The column indexes in ascending order, or null for all columns.</param>
    /// <param name="withProcesses">True to also decode the process data.</param>
    /// <exception cref="InvalidDataException">The block is malformed.</exception>
    public SampleColumns ReadColumns(int[]? columns, bool withProcesses)
    {
        var values = new long[columns?.Length ?? Columns][];
        for (var i = 0; i < values.Length; i++)
        {
            var c = PrefersDescendingOrder ? values.Length - 1 - i : i;
            ReadColumn(columns?[c] ?? c, values[c] = new long[Count]);
        }

        return new SampleColumns([.. _timestamps], values, Flags.ToArray(), withProcesses ? ReadProcesses() : []);
    }

    /// <summary>Decodes the block into individual samples.</summary>
    /// <exception cref="InvalidDataException">The block is malformed.</exception>
    public IReadOnlyList<Sample> ReadSamples() => ReadColumns().ToSamples();

    /// <summary>Returns a timestamp buffer, reusing the previous block's buffer if it has the same length.</summary>
    private protected long[] GetTimestampBuffer(int count) => _timestamps.Length == count ? _timestamps : new long[count];

    private protected void SetTimestamps(long[] timestamps)
    {
        for (var i = 1; i < timestamps.Length; i++)
        {
            if (timestamps[i] <= timestamps[i - 1])
            {
                throw new InvalidDataException("sample block has out-of-order timestamps");
            }
        }

        _timestamps = timestamps;
        _flags = [];
    }

    private protected void SetFlags(ReadOnlySpan<long> flags)
    {
        _flags = new SampleFlags[flags.Length];
        for (var i = 0; i < flags.Length; i++)
        {
            _flags[i] = flags[i] is >= 0 and <= byte.MaxValue
                ? (SampleFlags)flags[i]
                : throw new InvalidDataException($"invalid sample flags {flags[i]}");
        }
    }

    private protected void ValidateReadArguments(int column, ReadOnlySpan<long> destination)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(column);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(column, Columns);
        ArgumentOutOfRangeException.ThrowIfLessThan(destination.Length, Count, nameof(destination));
    }
}
