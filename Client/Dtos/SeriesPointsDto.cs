using System.Buffers.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ClusterMonitor.Client.Dtos;

/// <summary>The points of a series, as arrays of Unix time in milliseconds, minimum, mean and maximum.</summary>
[JsonConverter(typeof(SeriesPointsConverter))]
internal readonly record struct SeriesPointsDto(HistorySeries Series);

/// <summary>
/// Serializes points with custom number formatting, because the formatting in <see cref="Utf8JsonWriter"/> would dominate the time of a
/// history request. The output is identical.
/// </summary>
internal sealed class SeriesPointsConverter : JsonConverter<SeriesPointsDto>
{
    private const int BatchBytes = 4096;

    /// <summary>The maximum size of a point: four numbers of up to 24 characters each, plus delimiters.</summary>
    private const int MaxPointBytes = 128;

    private const int Decimals = 6;
    private const int DecimalScale = 1_000_000;

    public override SeriesPointsDto Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
        throw new NotSupportedException();

    public override void Write(Utf8JsonWriter writer, SeriesPointsDto value, JsonSerializerOptions options)
    {
        var series = value.Series;
        var hasSpread = series.Spread.Count > 0;
        Span<byte> batch = stackalloc byte[BatchBytes];
        Span<byte> values = stackalloc byte[MaxPointBytes];
        var (length, valuesLength, previousBits) = (0, 0, 0L);
        writer.WriteStartArray();
        for (var i = 0; i < series.TimeMs.Count; i++)
        {
            // At one-second resolution, many points repeat the previous value, so its text is reused.
            var mean = series.Avg[i];
            if (i == 0 || hasSpread || BitConverter.DoubleToInt64Bits(mean) != previousBits)
            {
                valuesLength = FormatValues(hasSpread ? series.MinOf(i) : mean, mean, hasSpread ? series.MaxOf(i) : mean, values);
                previousBits = BitConverter.DoubleToInt64Bits(mean);
            }

            batch[length++] = (byte)'[';
            length += FormatInteger(series.TimeMs[i], batch[length..]);
            values[..valuesLength].CopyTo(batch[length..]);
            length += valuesLength;
            if (length > BatchBytes - MaxPointBytes || i == series.TimeMs.Count - 1)
            {
                // The writer adds the comma between batches.
                writer.WriteRawValue(batch[..(length - 1)], skipInputValidation: true);
                length = 0;
            }
        }

        writer.WriteEndArray();
    }

    /// <summary>Writes the part of a point that follows its time, including a trailing comma.</summary>
    /// <returns>The number of bytes written.</returns>
    private static int FormatValues(double min, double mean, double max, Span<byte> text)
    {
        text[0] = (byte)',';
        var length = 1 + FormatNumber(min, text[1..]);
        var field = text[..length];
        foreach (var number in (ReadOnlySpan<double>)[mean, max])
        {
            if (BitConverter.DoubleToInt64Bits(number) == BitConverter.DoubleToInt64Bits(min))
            {
                field.CopyTo(text[length..]);
                length += field.Length;
            }
            else
            {
                text[length++] = (byte)',';
                length += FormatNumber(number, text[length..]);
            }
        }

        "],"u8.CopyTo(text[length..]);
        return length + 2;
    }

    // A decimal with at most 15 digits is the shortest representation of its nearest double, so it can be written directly.
    // Outside the range from 0.0001 to 1e15, the standard format uses an exponent.
    private static int FormatNumber(double value, Span<byte> text)
    {
        if (double.IsPositive(value) && value < 1e15 && double.IsInteger(value))
        {
            return FormatInteger((long)value, text);
        }

        if (value is >= 0.0001 and < 1e9 && Math.Round(value * DecimalScale) is var scaled && scaled / DecimalScale == value)
        {
            var (whole, fraction) = Math.DivRem((long)scaled, DecimalScale);
            var point = FormatInteger(whole, text);

            // Prefix the fraction with 1 to preserve its leading zeros, then overwrite the 1 with the decimal point.
            FormatInteger(DecimalScale + fraction, text[point..]);
            text[point] = (byte)'.';
            return text[..(point + 1 + Decimals)].TrimEnd((byte)'0').Length;
        }

        if (!double.IsFinite(value))
        {
            "null"u8.CopyTo(text);
            return "null"u8.Length;
        }

        Utf8Formatter.TryFormat(value, text, out var length);
        return length;
    }

    private static int FormatInteger(long value, Span<byte> text)
    {
        Utf8Formatter.TryFormat(value, text, out var length);
        return length;
    }
}
