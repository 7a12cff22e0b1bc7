using System.Runtime.InteropServices;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>Describes how the values of a column are converted to residuals.</summary>
[StructLayout(LayoutKind.Auto)]
internal record struct ColumnEncoding(
    int Model, bool IsSigned, bool UsesGolomb, int Width, long Scale, long First, long FirstDelta, long Minimum)
{
    public const int Level = 0;
    public const int Delta = 1;
    public const int DeltaOfDelta = 2;

    public static ColumnEncoding CreateSigned(int model, long scale, ReadOnlySpan<long> values) =>
        new(model, true, false, 0, scale, GetFirstValue(model, values), GetFirstDelta(model, values), 0);

    public static ColumnEncoding CreateUnsigned(int model, long scale, ReadOnlySpan<long> values, ReadOnlySpan<long> residuals)
    {
        var minimum = long.MaxValue;
        foreach (var residual in residuals)
        {
            minimum = Math.Min(minimum, residual);
        }

        return new ColumnEncoding(model, false, false, 0, scale, GetFirstValue(model, values), GetFirstDelta(model, values), minimum);
    }

    public static ColumnEncoding Read(ref BitReader reader, int count)
    {
        // Read the fixed fields in one call, because a query may skip thousands of column headers.
        var header = (int)reader.Read(11);
        var model = header & 3;
        if (model > DeltaOfDelta || model >= count)
        {
            throw new InvalidDataException($"invalid model {model} for a column of {count} values");
        }

        var isSigned = (header & 4) != 0;
        var usesGolomb = (header & 8) != 0;
        var isScaled = (header & 16) != 0;
        var width = header >> 5;
        var scale = isScaled ? reader.ReadNumber() : 1;
        var first = model >= Delta ? reader.ReadNumber() : 0;
        var firstDelta = model == DeltaOfDelta ? reader.ReadNumber() : 0;
        var minimum = isSigned ? 0 : reader.ReadNumber();
        return new ColumnEncoding(model, isSigned, usesGolomb, width, scale, first, firstDelta, minimum);
    }

    public readonly int GetResidualCount(int count) => count - Model;

    public readonly ulong EncodeResidual(long value) => IsSigned ? ZigZag.Encode(value) : unchecked((ulong)(value - Minimum));

    public readonly void Write(BitWriter writer)
    {
        writer.Write((ulong)Model, 2);
        writer.Write(IsSigned ? 1UL : 0, 1);
        writer.Write(UsesGolomb ? 1UL : 0, 1);
        writer.Write(Scale != 1 ? 1UL : 0, 1);
        writer.Write((ulong)Width, 6);
        if (Scale != 1)
        {
            writer.WriteNumber(Scale);
        }

        if (Model >= Delta)
        {
            writer.WriteNumber(First);
        }

        if (Model == DeltaOfDelta)
        {
            writer.WriteNumber(FirstDelta);
        }

        if (!IsSigned)
        {
            writer.WriteNumber(Minimum);
        }
    }

    /// <summary>Returns the size in bits of the header fields that vary between encodings.</summary>
    public readonly long GetHeaderBitCount() =>
        (Model >= Delta ? GetEncodedBitCount(First) : 0) + (Model == DeltaOfDelta ? GetEncodedBitCount(FirstDelta) : 0)
            + (IsSigned ? 0 : GetEncodedBitCount(Minimum));

    /// <summary>Converts the residuals stored at the end of the span to values, in place.</summary>
    public readonly void Integrate(Span<long> values)
    {
        unchecked
        {
            if (Model == Delta)
            {
                var value = values[0] = First;
                for (var i = 1; i < values.Length; i++)
                {
                    values[i] = value += values[i];
                }
            }
            else if (Model == DeltaOfDelta)
            {
                var delta = FirstDelta;
                values[0] = First;
                var value = values[1] = First + delta;
                for (var i = 2; i < values.Length; i++)
                {
                    delta += values[i];
                    values[i] = value += delta;
                }
            }
        }
    }

    private static long GetEncodedBitCount(long value) =>
        6 + BitWidth.FromCode(BitWidth.ToCode(BitWidth.GetBitLength(ZigZag.Encode(value))));

    private static long GetFirstValue(int model, ReadOnlySpan<long> values) => model >= Delta ? values[0] : 0;

    private static long GetFirstDelta(int model, ReadOnlySpan<long> values) =>
        model == DeltaOfDelta ? unchecked(values[1] - values[0]) : 0;
}
