using System.Buffers.Binary;
using System.Numerics;
using ClusterMonitor.Messages.Metrics.Dense;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Encodes and decodes sealed sample blocks. The first byte is the format version, and every released version remains readable. Agents
/// write version 1, which is fast to encode and scan. History uses version 3 (<see cref="DenseBlock"/>).
/// </summary>
/// <remarks>
/// <para>
/// A version 1 block consists of a version byte, an options byte, a bit-packed body, padding to a byte boundary, and a 4-byte little-endian
/// CRC-32C of all preceding bytes. The option bits are 1 (flags), 2 (column lengths) and 4 (processes).
/// </para>
/// <para>
/// The body contains the 64-bit schema hash, the sample count, the column count, the timestamp column, an optional flags column, an
/// optional column of column lengths in bits, the value columns and an optional process table. See <see cref="IntegerColumn"/> and
/// <see cref="ProcessTable"/> for their encodings.
/// </para>
/// <para>
/// Column lengths are written only for blocks with more than <see cref="IndexThreshold"/> samples, or with many columns of at least
/// <see cref="WideIndexThreshold"/> samples. In smaller blocks, they would cost more than scanning the columns.
/// </para>
/// </remarks>
public static class SampleBlock
{
    /// <summary>The maximum number of samples in a block. At one sample per second, this limit covers more than one day.</summary>
    public const int MaxSamples = 100_000;

    /// <summary>The maximum number of values in a block. This limits a fully decoded block to 128 MiB.</summary>
    public const int MaxValues = 16 * 1024 * 1024;

    internal const byte Version1 = 1;
    internal const byte Version3 = 3;
    internal const byte HasFlags = 1;
    internal const byte HasIndex = 2;
    internal const byte HasProcesses = 4;
    internal const int ChecksumBytes = 4;
    internal const int IndexThreshold = 64;
    internal const int WideIndexThreshold = 30;
    private const int WideColumnCount = 40;

    /// <summary>Encodes samples that share a schema into a block.</summary>
    /// <param name="schema">The schema of the samples.</param>
    /// <param name="samples">One or more samples in ascending time order.</param>
    /// <exception cref="ArgumentException">
    /// A sample does not match the schema, the samples are out of order, or a size limit is exceeded.
    /// </exception>
    public static byte[] Encode(MetricSchema schema, IReadOnlyList<Sample> samples)
    {
        ValidateSamples(schema, samples);
        return Encode(schema.Hash, SampleColumns.Of(schema.Count, samples));
    }

    /// <summary>Encodes columns into a block without flags or processes.</summary>
    /// <param name="schemaHash">The hash of the schema that describes the columns.</param>
    /// <param name="times">One or more timestamps in ascending order.</param>
    /// <param name="columns">The stored integers, indexed by column and then by sample.</param>
    public static byte[] EncodeColumns(ulong schemaHash, long[] times, IReadOnlyList<long[]> columns) =>
        Encode(schemaHash, new SampleColumns(times, [.. columns], [], []));

    /// <summary>Opens a block for reading. Columns are decoded on demand.</summary>
    /// <param name="block">The encoded block.</param>
    /// <param name="done">
    /// An optional reader to reuse. Reuse reduces allocations, because a one-hour query opens hundreds of blocks.
    /// </param>
    /// <exception cref="InvalidDataException">
    /// The version is unsupported, the checksum does not match, or the block is malformed.
    /// </exception>
    public static SampleBlockReader Open(ReadOnlyMemory<byte> block, SampleBlockReader? done = null)
    {
        var bytes = block.Span;
        if (bytes.Length < 2 + ChecksumBytes)
        {
            throw new InvalidDataException($"sample block is too short: {bytes.Length} bytes");
        }

        if (bytes[0] is not (Version1 or Version3))
        {
            throw new InvalidDataException($"unsupported sample block version {bytes[0]}; expected {Version1} or {Version3}");
        }

        var storedChecksum = BinaryPrimitives.ReadUInt32LittleEndian(bytes[^ChecksumBytes..]);
        var computedChecksum = Crc32C(bytes[..^ChecksumBytes]);
        if (storedChecksum != computedChecksum)
        {
            throw new InvalidDataException($"sample block checksum mismatch: expected {storedChecksum:x8}, got {computedChecksum:x8}");
        }

        var body = block[..^ChecksumBytes];
        return bytes[0] switch
        {
            Version1 => (done as PlainBlockReader ?? new PlainBlockReader()).Open(body),
            _ => new DenseBlockReader(body),
        };
    }

    /// <summary>Computes the CRC-32C (Castagnoli) checksum as specified in RFC 3720, appendix B.4.</summary>
    internal static uint Crc32C(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        while (bytes.Length >= 8)
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[8..];
        }

        foreach (var b in bytes)
        {
            crc = BitOperations.Crc32C(crc, b);
        }

        return ~crc;
    }

    internal static byte[] AppendChecksum(ReadOnlySpan<byte> body)
    {
        var block = new byte[body.Length + ChecksumBytes];
        body.CopyTo(block);
        BinaryPrimitives.WriteUInt32LittleEndian(block.AsSpan(body.Length), Crc32C(body));
        return block;
    }

    private static byte[] Encode(ulong schemaHash, SampleColumns samples)
    {
        var flags = samples.Flags.AsSpan().ContainsAnyExcept(SampleFlags.None) ? HasFlags : 0;
        var isWide = samples.Values.Length > WideColumnCount;
        var index = samples.Count > IndexThreshold || (isWide && samples.Count >= WideIndexThreshold) ? HasIndex : 0;
        var processes = samples.Processes.Any(p => !p.IsDefaultOrEmpty) ? HasProcesses : 0;
        var encoder = new IntegerColumn();
        var columns = new BitWriter();
        var lengths = new long[samples.Values.Length];
        for (var c = 0; c < lengths.Length; c++)
        {
            var start = columns.BitCount;
            encoder.Write(columns, samples.Values[c]);
            lengths[c] = columns.BitCount - start;
        }

        var block = new BitWriter();
        block.Write(Version1, 8);
        block.Write((ulong)(flags | index | processes), 8);
        block.Write(schemaHash, 64);
        block.WriteNumber(samples.Count);
        block.WriteNumber(lengths.Length);
        encoder.Write(block, samples.Times);
        if (flags != 0)
        {
            encoder.Write(block, [.. samples.Flags.Select(f => (long)f)]);
        }

        if (index != 0)
        {
            encoder.Write(block, lengths);
        }

        block.Append(columns);
        if (processes != 0)
        {
            ProcessTable.Write(block, encoder, ProcessColumns.FromSamples(samples.Processes));
        }

        return AppendChecksum(block.GetWrittenBytes());
    }

    private static void ValidateSamples(MetricSchema schema, IReadOnlyList<Sample> samples)
    {
        if (samples.Count is 0 or > MaxSamples || (long)samples.Count * schema.Count > MaxValues)
        {
            throw new ArgumentException(
                $"a block must have 1 to {MaxSamples} samples and at most {MaxValues} values; "
                    + $"got {samples.Count} samples of {schema.Count} columns",
                nameof(samples));
        }

        for (var i = 0; i < samples.Count; i++)
        {
            if (samples[i].Values.Length != schema.Count)
            {
                throw new ArgumentException(
                    $"sample {i} has {samples[i].Values.Length} values; expected {schema.Count}", nameof(samples));
            }

            if (i > 0 && samples[i].TimeMs <= samples[i - 1].TimeMs)
            {
                throw new ArgumentException($"sample {i} has out-of-order timestamp {samples[i].TimeMs}", nameof(samples));
            }
        }
    }
}
