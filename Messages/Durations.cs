using System.Globalization;

namespace ClusterMonitor.Messages;

/// <summary>Formats durations for display, using the two largest units.</summary>
public static class Durations
{
    private const long MaxMs = long.MaxValue / TimeSpan.TicksPerMillisecond;

    /// <summary>
    /// Formats a duration for messages, for example <c>2.7s</c>, <c>48s</c>, <c>2m 05s</c>, <c>3h 12m</c> or <c>17d 4h</c>. Durations under
    /// ten seconds include tenths. The second unit is omitted if it is zero, as in <c>2h</c>.
    /// </summary>
    public static string Format(long ms)
    {
        if (ms is > -10_000 and < 10_000)
        {
            return (ms / 1000.0).ToString("0.0", CultureInfo.InvariantCulture) + "s";
        }

        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var text = Write(TimeSpan.FromMilliseconds(Math.Clamp(ms, 0, MaxMs)), buffer).ToString();
        return text.Split(' ') is [var largest, "00s" or "00m" or "0h"] ? largest : text;
    }

    /// <summary>
    /// Formats a duration for a live display. Unlike <see cref="Format"/>, this method uses whole seconds and never omits a unit.
    /// </summary>
    public static ReadOnlySpan<char> Write(TimeSpan time, Span<char> buffer)
    {
        var duration = time < TimeSpan.Zero ? TimeSpan.Zero : time;
        var culture = CultureInfo.InvariantCulture;
        var written = 0;
        _ = duration.TotalMinutes switch
        {
            < 1 => buffer.TryWrite(culture, $"{(int)duration.TotalSeconds}s", out written),
            < 60 => buffer.TryWrite(culture, $"{duration.Minutes}m {duration.Seconds:00}s", out written),
            < 1440 => buffer.TryWrite(culture, $"{duration.Hours}h {duration.Minutes:00}m", out written),
            _ => buffer.TryWrite(culture, $"{(int)duration.TotalDays}d {duration.Hours}h", out written),
        };
        return buffer[..written];
    }

    /// <summary>
    /// Formats an age using only the largest unit, for example <c>now</c>, <c>12s ago</c>, <c>3h ago</c> or <c>17d ago</c>.
    /// </summary>
    public static ReadOnlySpan<char> WriteAgo(TimeSpan age, Span<char> buffer)
    {
        var culture = CultureInfo.InvariantCulture;
        var written = 0;
        _ = age.TotalSeconds switch
        {
            < 1 => buffer.TryWrite($"now", out written),
            < 60 => buffer.TryWrite(culture, $"{(int)age.TotalSeconds}s ago", out written),
            < 3600 => buffer.TryWrite(culture, $"{(int)age.TotalMinutes}m ago", out written),
            < 86_400 => buffer.TryWrite(culture, $"{(int)age.TotalHours}h ago", out written),
            _ => buffer.TryWrite(culture, $"{(int)age.TotalDays}d ago", out written),
        };
        return buffer[..written];
    }
}
