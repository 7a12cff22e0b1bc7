using System.Globalization;

namespace Hocon;

/// <summary>Parses HOCON booleans, durations and sizes. Units are case-sensitive, as required by the specification.</summary>
public static class HoconUnits
{
    public const string SizeHint = "a size such as 512B, 128KiB, 16MiB, 2GiB";
    public const string BooleanHint = "on or off (also true/false, yes/no)";

    private static readonly string[] DurationUnits = ["ms", "s", "m", "h", "d"];

    /// <summary>Parses <c>true</c>, <c>on</c> or <c>yes</c> as true and <c>false</c>, <c>off</c> or <c>no</c> as false.</summary>
    public static bool TryBoolean(string text, out bool value)
    {
        value = text is "true" or "on" or "yes";
        return value || text is "false" or "off" or "no";
    }

    /// <summary>
    /// Parses a number with a time unit, or <c>infinite</c> (<see cref="Timeout.InfiniteTimeSpan"/>). Negative durations are
    /// rejected. Unlike in the specification, so is a number other than 0 without a unit, because <c>60</c> would mean milliseconds.
    /// </summary>
    public static bool TryDuration(string text, out TimeSpan value)
    {
        value = default;
        if (text.Trim() is "infinite")
        {
            value = Timeout.InfiniteTimeSpan;
            return true;
        }

        if (!TrySplit(text, out var number, out var unit))
        {
            return false;
        }

        decimal? ticksPerUnit = unit switch
        {
            "ns" or "nano" or "nanos" or "nanosecond" or "nanoseconds" => 0.01m,
            "us" or "micro" or "micros" or "microsecond" or "microseconds" => TimeSpan.TicksPerMicrosecond,
            "" when number == 0 => 1,
            "ms" or "milli" or "millis" or "millisecond" or "milliseconds" => TimeSpan.TicksPerMillisecond,
            "s" or "second" or "seconds" => TimeSpan.TicksPerSecond,
            "m" or "minute" or "minutes" => TimeSpan.TicksPerMinute,
            "h" or "hour" or "hours" => TimeSpan.TicksPerHour,
            "d" or "day" or "days" => TimeSpan.TicksPerDay,
            _ => null,
        };
        if (ticksPerUnit is not { } multiplier || number > long.MaxValue / multiplier)
        {
            return false;
        }

        value = new TimeSpan((long)(number * multiplier));
        return true;
    }

    /// <summary>Returns an error that starts with "must" if the text is a number other than 0 without a unit, or null otherwise.</summary>
    public static string? GetMissingUnitError(string text) => GetMissingUnitError(text, TimeSpan.Zero, TimeSpan.MaxValue);

    /// <summary>Like <see cref="GetMissingUnitError(string)"/>, but suggests the units that give a duration in the range, if any.</summary>
    public static string? GetMissingUnitError(string text, TimeSpan min, TimeSpan max)
    {
        if (!TrySplit(text, out var number, out var unit) || unit.Length > 0 || number == 0)
        {
            return null;
        }

        var examples = DurationUnits.Select(suffix => text.Trim() + suffix).ToList();
        if (examples.FindAll(example => TryDuration(example, out var value) && value >= min && value <= max) is [_, ..] valid)
        {
            examples = valid;
        }

        if (examples.Count > 3)
        {
            examples = number < 1000 ? examples[1..4] : examples[..2];
        }

        var list = examples is [var single] ? single : $"{string.Join(", ", examples[..^1])} or {examples[^1]}";
        return $"must include a unit, such as {list}";
    }

    /// <summary>
    /// Parses a size into bytes. Accepts binary units (<c>k K Ki KiB</c>, <c>m M Mi MiB</c> and so on) and decimal units (<c>kB</c>,
    /// <c>MB</c> and so on). A number without a unit is in bytes.
    /// </summary>
    public static bool TrySize(string text, out long value)
    {
        value = 0;
        if (!TrySplit(text, out var number, out var unit))
        {
            return false;
        }

        decimal? bytesPerUnit = unit switch
        {
            "" or "B" or "b" or "byte" or "bytes" => 1m,
            "kB" or "kilobyte" or "kilobytes" => 1e3m,
            "MB" or "megabyte" or "megabytes" => 1e6m,
            "GB" or "gigabyte" or "gigabytes" => 1e9m,
            "TB" or "terabyte" or "terabytes" => 1e12m,
            "PB" or "petabyte" or "petabytes" => 1e15m,
            "EB" or "exabyte" or "exabytes" => 1e18m,
            "K" or "k" or "Ki" or "KiB" or "kibibyte" or "kibibytes" => 1L << 10,
            "M" or "m" or "Mi" or "MiB" or "mebibyte" or "mebibytes" => 1L << 20,
            "G" or "g" or "Gi" or "GiB" or "gibibyte" or "gibibytes" => 1L << 30,
            "T" or "t" or "Ti" or "TiB" or "tebibyte" or "tebibytes" => 1L << 40,
            "P" or "p" or "Pi" or "PiB" or "pebibyte" or "pebibytes" => 1L << 50,
            "E" or "e" or "Ei" or "EiB" or "exbibyte" or "exbibytes" => 1L << 60,
            _ => null,
        };
        if (bytesPerUnit is not { } multiplier || number > long.MaxValue / multiplier)
        {
            return false;
        }

        value = (long)(number * multiplier);
        return true;
    }

    private static bool TrySplit(string text, out decimal number, out string unit)
    {
        text = text.Trim();
        var end = 0;
        while (end < text.Length && (char.IsAsciiDigit(text[end]) || text[end] == '.'))
        {
            end++;
        }

        unit = text[end..].TrimStart();
        return decimal.TryParse(text.AsSpan(0, end), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out number);
    }
}
