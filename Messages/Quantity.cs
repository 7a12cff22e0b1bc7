using System.Globalization;

namespace ClusterMonitor.Messages;

/// <summary>
/// Formats numbers for display. Frequently rendered values are written to a caller-provided buffer, with NaN shown as a dash.
/// </summary>
public static class Quantity
{
    /// <summary>The buffer size that is sufficient for every method in this class.</summary>
    public const int BufferSize = 40;

    /// <summary>The unit that formats a flag as 0 or 1, and its mean as a fraction. In UCUM, an empty annotation equals 1.</summary>
    public const string FlagUnit = "{}";

    /// <summary>Larger numbers are written with an exponent, so that they fit into the buffer.</summary>
    private const double MaxPlainNumber = 1e15;

    private const string ExponentFormat = "0.00e0";

    private static readonly string[] DecimalUnits = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];
    private static readonly string[] BinaryUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

    /// <summary>Formats a fraction as a whole percentage, for example <c>63%</c>.</summary>
    public static ReadOnlySpan<char> Percent(double fraction, Span<char> buffer) =>
        double.IsFinite(fraction) ? AppendSuffix('%', WriteNumber(Math.Round(fraction * 100), "F0", buffer), buffer) : "-";

    /// <summary>
    /// Formats an availability ratio, for example <c>99.98%</c>. The value is rounded down, so <c>100%</c> means full availability.
    /// </summary>
    public static ReadOnlySpan<char> Availability(double fraction, Span<char> buffer)
    {
        // The epsilon compensates for ratios such as 0.57, whose floating-point representation is slightly too low.
        var percent = Math.Min(99.99, Math.Floor((fraction * 100_00) + 0.001) / 100);
        return !double.IsFinite(fraction) ? "-"
            : fraction >= 1 ? "100%"
            : AppendSuffix('%', WriteNumber(percent, "F2", buffer), buffer);
    }

    /// <summary>Formats a data rate in decimal units with three significant digits, for example <c>912 B</c> or <c>9.31 MB</c>.</summary>
    public static ReadOnlySpan<char> Rate(double bytesPerSecond, Span<char> buffer) =>
        WriteScaled(bytesPerSecond, 1000, DecimalUnits, buffer);

    /// <summary>Formats a memory or disk size in binary units with three significant digits, for example <c>15.6 GiB</c>.</summary>
    public static ReadOnlySpan<char> Size(double bytes, Span<char> buffer) => WriteScaled(bytes, 1024, BinaryUnits, buffer);

    /// <summary>Formats a number with about three significant digits, for example <c>0.42</c>, <c>17.3</c> or <c>128</c>.</summary>
    public static ReadOnlySpan<char> Number(double value, Span<char> buffer) =>
        double.IsFinite(value) ? buffer[..WriteThreeDigits(value, buffer)] : "-";

    /// <summary>Formats a number in at most four characters using SI prefixes, for example <c>912</c>, <c>2.5k</c> or <c>53M</c>.</summary>
    public static ReadOnlySpan<char> Short(double value, Span<char> buffer)
    {
        const string units = " kMGTPE";
        if (!double.IsFinite(value))
        {
            return "-";
        }

        var unit = 0;
        while (Math.Abs(value) >= 999.5 && unit < units.Length - 1)
        {
            value /= 1000;
            unit++;
        }

        var written = WriteNumber(value, Math.Abs(value) < 9.95 ? "0.#" : "0", buffer);
        return unit == 0 ? buffer[..written] : AppendSuffix(units[unit], written, buffer);
    }

    /// <summary>Formats a value according to its UCUM unit. Ratios are shown as percentages, and sizes and data rates are scaled.</summary>
    public static ReadOnlySpan<char> Measure(double value, string unit, Span<char> buffer) => unit switch
    {
        "1" when value is >= 0 and <= 1.0001 => AppendSuffix('%', WriteNumber(value * 100, "F1", buffer), buffer),
        FlagUnit when double.IsFinite(value) => buffer[..WriteNumber(value, "0.###", buffer)],
        "By" => Size(value, buffer),
        "By/s" => Rate(value, buffer),
        _ => Number(value, buffer),
    };

    /// <summary>Formats a value for a narrow list column. The format matches <see cref="Measure"/>, but uses whole percentages.</summary>
    public static ReadOnlySpan<char> Summary(double value, string unit, Span<char> buffer) =>
        unit == "1" ? Percent(value, buffer) : Measure(value, unit, buffer);

    /// <summary>
    /// Formats a value with its UCUM unit for use in a message, for example <c>91.2%</c>, <c>1.50 GiB</c>, <c>350ms</c> or <c>3
    /// processes</c>.
    /// </summary>
    public static string Format(double value, string unit)
    {
        if (double.IsNaN(value))
        {
            return "?";
        }

        if (double.IsInfinity(value))
        {
            return FormatInfinity(value);
        }

        var sign = value <= -0.5 ? "-" : "";
        Span<char> buffer = stackalloc char[BufferSize];
        return unit switch
        {
            "1" when double.IsInfinity(value * 100) => FormatNumber(value),
            "1" => FormatNumber(value * 100, "0.#") + "%",
            "By" => sign + Size(value, buffer).ToString(),
            "By/s" => sign + Rate(value, buffer).ToString() + "/s",
            "s" when Math.Abs(value) < 1 => FormatNumber(value * 1000, "0") + "ms",
            "s" when Math.Abs(value) < TimeSpan.MaxValue.TotalSeconds => sign + Durations.Format((long)(Math.Abs(value) * 1000)),
            "Cel" => FormatNumber(value, "0.#") + " °C",
            "" => FormatNumber(value),
            ['{', .. var noun, '}'] => $"{FormatNumber(value)} {Pluralize(noun, value)}".TrimEnd(),
            _ when unit.EndsWith("/s", StringComparison.Ordinal) => FormatNumber(value) + "/s",
            _ => FormatNumber(value) + " " + unit,
        };
    }

    /// <summary>Formats a count with a noun that has a regular plural, for example <c>1 sample</c> or <c>25 samples</c>.</summary>
    public static string FormatCount(long count, string singularNoun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count} {Pluralize(singularNoun, count)}");

    private static string FormatNumber(double value) => FormatNumber(value, Math.Abs(value) >= 100 ? "0" : "0.##");

    private static string FormatNumber(double value, string format)
    {
        Span<char> buffer = stackalloc char[BufferSize];
        return buffer[..WriteNumber(value, format, buffer)].ToString();
    }

    private static string FormatInfinity(double value) => value > 0 ? "+Inf" : "-Inf";

    private static string Pluralize(string noun, double value) => noun switch
    {
        _ when value == 1 || noun.Length == 0 || noun.EndsWith("series", StringComparison.Ordinal) => noun,
        [.., 's' or 'x'] or [.., 'c' or 's', 'h'] => noun + "es",
        [.., not ('a' or 'e' or 'o' or 'u'), 'y'] => noun[..^1] + "ies",
        _ => noun + "s",
    };

    private static ReadOnlySpan<char> WriteScaled(double value, double unitBase, string[] units, Span<char> buffer)
    {
        if (double.IsNaN(value))
        {
            return "-";
        }

        if (double.IsInfinity(value))
        {
            return FormatInfinity(value);
        }

        var unit = 0;
        var scaled = Math.Abs(value);
        while (scaled >= 999.5 && unit < units.Length - 1)
        {
            scaled /= unitBase;
            unit++;
        }

        var written = unit == 0 ? WriteNumber(scaled, "F0", buffer) : WriteThreeDigits(scaled, buffer);
        buffer[written++] = ' ';
        units[unit].CopyTo(buffer[written..]);
        return buffer[..(written + units[unit].Length)];
    }

    /// <summary>Writes three significant digits. An exponent is used only for values of 1e9 or more.</summary>
    private static int WriteThreeDigits(double value, Span<char> buffer) => WriteNumber(
        value,
        Math.Abs(value) switch
        {
            < 9.995 => "F2",
            < 99.95 => "F1",
            < 1e9 => "F0",
            _ => ExponentFormat,
        },
        buffer);

    // Avoid string interpolation, which boxes each value until the JIT optimizes it. A large screen formats thousands of values per second.
    private static int WriteNumber(double value, ReadOnlySpan<char> format, Span<char> buffer)
    {
        var effectiveFormat = Math.Abs(value) < MaxPlainNumber ? format : ExponentFormat;
        return value.TryFormat(buffer, out var written, effectiveFormat, CultureInfo.InvariantCulture) ? written : 0;
    }

    private static ReadOnlySpan<char> AppendSuffix(char suffix, int length, Span<char> buffer)
    {
        buffer[length] = suffix;
        return buffer[..(length + 1)];
    }
}
