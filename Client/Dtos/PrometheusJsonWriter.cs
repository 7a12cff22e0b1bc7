using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace ClusterMonitor.Client.Dtos;

/// <summary>
/// Writes responses in the format of the Prometheus HTTP API. The bytes are written directly, because formatting the points is most of
/// the cost of a cached query.
/// </summary>
internal sealed class PrometheusJsonWriter(IBufferWriter<byte> output)
{
    /// <summary>The maximum length of a formatted value or time.</summary>
    public const int MaxNumberBytes = 32;

    /// <summary>Any decimal with this many digits is restored exactly from a double, and rounding errors of sums are hidden.</summary>
    private const int SignificantDigits = 15;

    /// <summary>A time is formatted as <c>[1700000000.123,"</c> into a slot of this size, whose last byte is the length.</summary>
    private const int TimeSlotBytes = 24;

    private static readonly double[] PowersOfTen = [.. Enumerable.Range(0, 23).Select(n => Math.Pow(10, n))];

    private ReadOnlyMemory<byte> _formattedTimes;
    private byte[] _timeSlots = [];

    /// <summary>Formats a value as Prometheus does, but with at most 15 significant digits unless it is an integer.</summary>
    public static int FormatValue(double value, Span<byte> destination)
    {
        var magnitude = Math.Abs(value);
        int length;
        if (magnitude < 1e18 && (long)value == value)
        {
            Utf8Formatter.TryFormat((long)value, destination, out length);
            return length;
        }

        if (magnitude is not (>= 1e-7 and < 1e14))
        {
            var text = double.IsInfinity(value) ? value > 0 ? "+Inf" : "-Inf" : value.ToString("R", CultureInfo.InvariantCulture);
            return Encoding.ASCII.GetBytes(text, destination);
        }

        // 1233 / 4096 approximates log10(2), so the estimate of the decimal exponent is exact or one too low.
        var decimals = SignificantDigits - 1 - ((Math.ILogB(magnitude) * 1233) >> 12);
        decimals -= decimals >= PowersOfTen.Length || magnitude * PowersOfTen[decimals] >= 1e15 ? 1 : 0;
        var digits = (ulong)(long)Math.Round(magnitude * PowersOfTen[decimals]);
        RemoveZeros(100_000_000, 8);
        RemoveZeros(10_000, 4);
        RemoveZeros(100, 2);
        RemoveZeros(10, 1);
        destination[0] = (byte)'-';
        var sign = value < 0 ? 1 : 0;
        return sign + FormatDecimal(digits, decimals, destination[sign..]);

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        void RemoveZeros(ulong divisor, int count)
        {
            if (decimals >= count && digits % divisor == 0)
            {
                digits /= divisor;
                decimals -= count;
            }
        }
    }

    public static string FormatValue(double value)
    {
        Span<byte> buffer = stackalloc byte[MaxNumberBytes];
        return Encoding.ASCII.GetString(buffer[..FormatValue(value, buffer)]);
    }

    public void WriteError(string type, string text)
    {
        output.Write("""{"status":"error","errorType":"""u8);
        WriteString(type);
        output.Write(""","error":"""u8);
        WriteString(text);
        output.Write("}"u8);
    }

    /// <summary>Writes a successful response. Enumerating the result writes one series at a time, so that the caller can flush.</summary>
    public IEnumerable<int> Write(PromQLRequest request, PromQLResult result)
    {
        var isEvaluation = request.Operation == PromQLOperation.Evaluate;
        var isList = result.Type is not (PromQLResultType.Scalar or PromQLResultType.String);
        var isMetadata = request.Operation == PromQLOperation.Metadata;
        output.Write("""{"status":"success","data":"""u8);
        if (isEvaluation)
        {
            output.Write(Encoding.ASCII.GetBytes($$"""{"resultType":"{{result.Type.ToString().ToLowerInvariant()}}","result":"""));
        }

        output.Write(isMetadata ? "{"u8 : isList ? "["u8 : ""u8);
        for (var i = 0; i < result.Series.Count; i++)
        {
            output.Write(i > 0 ? ","u8 : ""u8);
            WriteSeries(result.Series[i], request.Operation, result.Type);
            yield return i;
        }

        ArrayPool<byte>.Shared.Return(_timeSlots);
        _timeSlots = [];
        _formattedTimes = default;
        if (result.Type == PromQLResultType.String)
        {
            output.Write("["u8);
            output.Advance(FormatTime(request.StartMs, output.GetSpan(MaxNumberBytes)));
            output.Write(","u8);
        }

        WriteStrings(result.Strings);
        output.Write(isMetadata ? "}"u8 : result.Type == PromQLResultType.Scalar ? ""u8 : "]"u8);
        output.Write(isEvaluation ? "}"u8 : ""u8);
        if (result.Warnings.Count > 0)
        {
            output.Write(""","warnings":["""u8);
            WriteStrings(result.Warnings);
            output.Write("]"u8);
        }

        output.Write("}"u8);
    }

    private static int FormatDecimal(ulong digits, int decimals, Span<byte> destination)
    {
        Utf8Formatter.TryFormat(digits, destination, out var length);
        if (decimals == 0)
        {
            return length;
        }

        var integerDigits = length - decimals;
        if (integerDigits > 0)
        {
            destination[integerDigits..length].CopyTo(destination[(integerDigits + 1)..]);
            destination[integerDigits] = (byte)'.';
            return length + 1;
        }

        destination[..length].CopyTo(destination[(2 - integerDigits)..]);
        "0.00000000"u8[..(2 - integerDigits)].CopyTo(destination);
        return decimals + 2;
    }

    private static int FormatTime(long timeMs, Span<byte> destination)
    {
        destination[0] = (byte)'-';
        var sign = timeMs < 0 ? 1 : 0;
        var magnitude = (ulong)Math.Abs(timeMs);
        var (digits, decimals) = magnitude % 1000 == 0 ? (magnitude / 1000, 0) : (magnitude, 3);
        return sign + FormatDecimal(digits, decimals, destination[sign..]);
    }

    private void WriteSeries(PromQLSeries series, PromQLOperation operation, PromQLResultType type)
    {
        if (operation == PromQLOperation.Metadata)
        {
            var labels = series.GetLabels();
            WriteString(labels["__name__"]);
            output.Write(":["u8);
            WriteObject(["type", labels["type"], "unit", labels.GetValueOrDefault("unit", ""), "help", ""]);
            output.Write("]"u8);
        }
        else if (operation == PromQLOperation.Series)
        {
            WriteObject(series.Labels);
        }
        else if (type == PromQLResultType.Scalar)
        {
            WritePoints(series);
        }
        else
        {
            output.Write("""{"metric":"""u8);
            WriteObject(series.Labels);
            output.Write(type == PromQLResultType.Matrix ? ""","values":["""u8 : ""","value":"""u8);
            WritePoints(series);
            output.Write(type == PromQLResultType.Matrix ? "]}"u8 : "}"u8);
        }
    }

    private void WritePoints(PromQLSeries series)
    {
        const int MaxPointBytes = TimeSlotBytes + MaxNumberBytes + 3;
        FormatTimes(series);
        var values = series.GetValues();
        for (var i = 0; i < values.Length;)
        {
            var buffer = output.GetSpan(16 * MaxPointBytes);
            var length = 0;
            for (; i < values.Length && length + MaxPointBytes <= buffer.Length; i++)
            {
                var slot = _timeSlots.AsSpan(i * TimeSlotBytes, TimeSlotBytes);
                slot.CopyTo(buffer[length..]);
                length += slot[^1];
                length += FormatValue(values[i], buffer[length..]);
                "\"],"u8.CopyTo(buffer[length..]);
                length += 3;
            }

            output.Advance(i < values.Length ? length : length - 1);
        }
    }

    /// <summary>Most series have the same times as their predecessor, so the text is reused.</summary>
    private void FormatTimes(PromQLSeries series)
    {
        if (series.TimesMs.Span.SequenceEqual(_formattedTimes.Span))
        {
            return;
        }

        _formattedTimes = series.TimesMs.Memory;
        var times = series.GetTimesMs();
        if (_timeSlots.Length < times.Length * TimeSlotBytes)
        {
            ArrayPool<byte>.Shared.Return(_timeSlots);
            _timeSlots = ArrayPool<byte>.Shared.Rent(times.Length * TimeSlotBytes);
        }

        for (var i = 0; i < times.Length; i++)
        {
            var slot = _timeSlots.AsSpan(i * TimeSlotBytes, TimeSlotBytes);
            if (i > 0 && times[i - 1] > 0 && times[i] - times[i - 1] == 1000 && times[i] % 10_000 >= 1000)
            {
                // Only the last digit of the seconds differs from the previous time.
                _timeSlots.AsSpan((i - 1) * TimeSlotBytes, TimeSlotBytes).CopyTo(slot);
                slot[slot[^1] - (times[i] % 1000 == 0 ? 3 : 7)]++;
                continue;
            }

            slot[0] = (byte)'[';
            var length = 1 + FormatTime(times[i], slot[1..]);
            ",\""u8.CopyTo(slot[length..]);
            slot[^1] = (byte)(length + 2);
        }
    }

    /// <param name="pairs">Alternating names and values.</param>
    private void WriteObject(IReadOnlyList<string> pairs)
    {
        output.Write("{"u8);
        for (var i = 0; i < pairs.Count; i++)
        {
            output.Write(i == 0 ? ""u8 : i % 2 == 0 ? ","u8 : ":"u8);
            WriteString(pairs[i]);
        }

        output.Write("}"u8);
    }

    private void WriteStrings(IReadOnlyList<string> strings)
    {
        for (var i = 0; i < strings.Count; i++)
        {
            output.Write(i > 0 ? ","u8 : ""u8);
            WriteString(strings[i]);
        }
    }

    private void WriteString(string text)
    {
        // The round trip through UTF-8 replaces unpaired surrogates, which JsonEncodedText rejects.
        output.Write("\""u8);
        output.Write(JsonEncodedText.Encode(Encoding.UTF8.GetBytes(text), JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes);
        output.Write("\""u8);
    }
}
