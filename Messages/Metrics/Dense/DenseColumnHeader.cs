using System.Runtime.CompilerServices;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>The header of a dense block column. Parsing does not allocate, because a query may skip hundreds of headers.</summary>
internal readonly struct DenseColumnHeader
{
    /// <summary>Parses a header and advances the offset to the end of the column.</summary>
    /// <param name="source">The encoded block.</param>
    /// <param name="offset">The byte offset of the column.</param>
    /// <exception cref="InvalidDataException">The header is malformed.</exception>
    public DenseColumnHeader(ReadOnlySpan<byte> source, ref int offset)
    {
        Kind = VarInt.ReadUnsigned(source, ref offset, DenseColumn.SomeMissing, "column kind");
        switch (Kind)
        {
            case DenseColumn.Constant:
                FirstValue = VarInt.ReadSigned(source, ref offset);
                break;
            case DenseColumn.AllMissing:
                FirstValue = MetricValue.Missing;
                break;
            case DenseColumn.SomeMissing:
                PresentCount = VarInt.ReadUnsigned(source, ref offset, SampleBlock.MaxValues, "value count");
                PresenceMaskOffset = SkipNestedColumn(source, ref offset);
                PresentValuesOffset = SkipNestedColumn(source, ref offset);
                break;
            case DenseColumn.Coded:
                Flags = VarInt.ReadUnsigned(source, ref offset, 31, "column flags");
                FirstValue = VarInt.ReadSigned(source, ref offset);
                Divisor = VarInt.ReadUnsigned(source, ref offset);
                BaseBits = VarInt.ReadUnsigned(source, ref offset, DenseColumn.MaxBaseBits, "base bit count");
                CompanionDistance = (Flags & DenseColumn.HasCompanion) != 0 ? ValidateDistance(VarInt.ReadUnsigned(source, ref offset)) : 0;
                TermCount = (Flags & DenseColumn.HasTerms) != 0
                    ? VarInt.ReadUnsigned(source, ref offset, DenseEncoding.MaxTerms, "term count")
                    : 0;
                var terms = default(DenseTerms);
                for (var t = 0; t < TermCount; t++)
                {
                    var signedDistance = VarInt.ReadSigned(source, ref offset);
                    terms[t] = new DenseTerm(
                        ValidateDistance(signedDistance == long.MinValue ? 0 : (ulong)Math.Abs(signedDistance)), Math.Sign(signedDistance));
                }

                Terms = terms;
                if (TermCount > 0 && Model != DenseEncoding.Delta)
                {
                    throw new InvalidDataException($"dense block column model {Model} does not support terms");
                }

                SymbolRange = ReadByteRange(source, ref offset);
                RawBitsRange = ReadByteRange(source, ref offset);
                break;
        }
    }

    /// <summary>Advances the offset to the end of a column. Header validation is deferred until the column is read.</summary>
    /// <exception cref="InvalidDataException">The block is truncated.</exception>
    public static void Skip(ReadOnlySpan<byte> source, ref int offset)
    {
        switch (offset < source.Length ? source[offset] : throw CreateTruncatedException())
        {
            case DenseColumn.Zeros or DenseColumn.AllMissing:
                offset++;
                break;
            case DenseColumn.Constant:
                offset++;
                SkipVarInts(source, ref offset, 1);
                break;
            case DenseColumn.Coded when offset + 1 < source.Length:
                var flags = source[offset + 1];
                offset += 2;
                SkipVarInts(source, ref offset, (flags & DenseColumn.HasCompanion) != 0 ? 4 : 3);
                if ((flags & DenseColumn.HasTerms) != 0)
                {
                    SkipVarInts(source, ref offset, VarInt.ReadUnsigned(source, ref offset, DenseEncoding.MaxTerms, "term count"));
                }

                ReadByteRange(source, ref offset);
                ReadByteRange(source, ref offset);
                break;
            default:
                _ = new DenseColumnHeader(source, ref offset);
                break;
        }
    }

    /// <summary>Gets the column kind, as defined in <see cref="DenseColumn"/>.</summary>
    public int Kind { get; }

    /// <summary>Gets the encoding flags, or 0 if the column is not range-coded.</summary>
    public int Flags { get; }

    /// <summary>Gets the first value, which is also the value of every row in a constant column.</summary>
    public long FirstValue { get; }

    /// <summary>Gets the common divisor of the residuals.</summary>
    public ulong Divisor { get; }

    /// <summary>Gets the number of residual bits that are stored without entropy coding.</summary>
    public int BaseBits { get; }

    /// <summary>Gets the number of present values in a column that has missing values.</summary>
    public int PresentCount { get; }

    /// <summary>Gets the byte offset of the nested column that marks which values are present.</summary>
    public int PresenceMaskOffset { get; }

    /// <summary>Gets the byte offset of the nested column that holds the present values.</summary>
    public int PresentValuesOffset { get; }

    public int Model => Flags & 3;

    public int CompanionDistance { get; }

    /// <summary>Gets the number of valid entries in <see cref="Terms"/>.</summary>
    public int TermCount { get; }

    public DenseTerms Terms { get; }

    /// <summary>Gets a value indicating whether other columns must be decoded before this one.</summary>
    public bool HasReferences => CompanionDistance > 0 || TermCount > 0;

    /// <summary>Gets the byte range of the range-coded symbols within the block.</summary>
    public Range SymbolRange { get; }

    /// <summary>Gets the byte range of the raw bits within the block.</summary>
    public Range RawBitsRange { get; }

    private static int ValidateDistance(ulong distance) =>
        distance is > 0 and <= int.MaxValue
            ? (int)distance
            : throw new InvalidDataException("invalid column reference in dense block");

    private static int SkipNestedColumn(ReadOnlySpan<byte> source, ref int offset)
    {
        // Reject further nesting so that the input cannot control the recursion depth.
        var start = offset;
        return offset < source.Length && source[offset] < DenseColumn.SomeMissing
            && !new DenseColumnHeader(source, ref offset).HasReferences
            ? start
            : throw new InvalidDataException("nested dense block column must not have a presence mask or reference other columns");
    }

    private static void SkipVarInts(ReadOnlySpan<byte> source, ref int offset, int count)
    {
        while (count > 0)
        {
            count -= offset < source.Length ? source[offset++] < 0x80 ? 1 : 0 : throw CreateTruncatedException();
        }
    }

    private static InvalidDataException CreateTruncatedException() => new("dense block column is truncated");

    private static Range ReadByteRange(ReadOnlySpan<byte> source, ref int offset)
    {
        var length = VarInt.ReadUnsigned(source, ref offset, source.Length - offset, "column length");
        var start = offset;
        offset = length <= source.Length - offset ? offset + length : throw CreateTruncatedException();
        return start..offset;
    }
}

/// <summary>An inline array of up to <see cref="DenseEncoding.MaxTerms"/> terms.</summary>
[InlineArray(DenseEncoding.MaxTerms)]
internal struct DenseTerms
{
    private DenseTerm _first;
}
