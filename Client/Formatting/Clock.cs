namespace ClusterMonitor.Client.Formatting;

/// <summary>Tracks the seed's clock and formats timestamps in the local time zone.</summary>
internal sealed class Clock(TimeProvider time)
{
    private TimeSpan _seedClockOffset;

    /// <summary>
    /// Gets a value indicating whether the header shows the UTC offset. The offset is needed when the user may be in a different time zone
    /// than this host.
    /// </summary>
    public bool ShowTimeZone { get; init; }

    public TimeZoneInfo Zone => time.LocalTimeZone;

    public TimeProvider Time => time;

    public DateTimeOffset Now => time.GetUtcNow();

    /// <summary>Gets the seed's current Unix time in milliseconds.</summary>
    public long SeedNowMs => (Now + _seedClockOffset).ToUnixTimeMilliseconds();

    /// <summary>Gets or sets the Unix time in milliseconds of the historical view, or null for the live view.</summary>
    public long? SelectedTimeMs { get; set; }

    public long ViewTimeMs => SelectedTimeMs ?? SeedNowMs;

    public void SyncWithSeed(long seedMs)
    {
        if (seedMs > 0 && seedMs < DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        {
            _seedClockOffset = DateTimeOffset.FromUnixTimeMilliseconds(seedMs) - Now;
        }
    }

    /// <summary>Returns the time elapsed since a timestamp, measured by the seed's clock.</summary>
    public TimeSpan GetAge(long timeMs) => TimeSpan.FromMilliseconds(Math.Max(0, SeedNowMs - timeMs));

    /// <summary>Formats a timestamp as <c>18:02:07</c>.</summary>
    public ReadOnlySpan<char> FormatTimeOfDay(long timeMs, Span<char> buffer) => Format(timeMs, "HH:mm:ss", buffer);

    /// <summary>Formats a timestamp as <c>18:02:07</c>, or as <c>18:02:07 UTC+1</c> if <see cref="ShowTimeZone"/> is set.</summary>
    public ReadOnlySpan<char> FormatTimeWithZone(long timeMs, Span<char> buffer) => Format(
        timeMs,
        (ShowTimeZone, time.LocalTimeZone.GetUtcOffset(TimestampFormat.ToDateTimeOffset(timeMs))) switch
        {
            (false, _) => "HH:mm:ss",
            (_, { Ticks: 0 }) => "HH:mm:ss 'UTC'",
            (_, { Minutes: 0 }) => "HH:mm:ss 'UTC'z",
            _ => "HH:mm:ss 'UTC'zzz",
        },
        buffer);

    /// <summary>Formats a timestamp as <c>18:02</c>, or as <c>Nov 19 18:02</c> if it is not within 20 hours of the current time.</summary>
    public ReadOnlySpan<char> FormatShortTime(long timeMs, Span<char> buffer) =>
        Format(timeMs, IsRecent(timeMs) ? "HH:mm" : "MMM dd HH:mm", buffer);

    /// <summary>
    /// Formats a timestamp as <c>18:02:07</c>, or as <c>Nov 19 18:02:07</c> if it is not within 20 hours of the current time.
    /// </summary>
    public ReadOnlySpan<char> FormatLongTime(long timeMs, Span<char> buffer) =>
        Format(timeMs, IsRecent(timeMs) ? "HH:mm:ss" : "MMM dd HH:mm:ss", buffer);

    /// <summary>Formats a timestamp unambiguously as <c>18:02:07</c>, or as <c>Nov 19 18:02:07</c> if the date is not today.</summary>
    public ReadOnlySpan<char> FormatTimestamp(long timeMs, Span<char> buffer) =>
        Format(timeMs, IsToday(timeMs) ? "HH:mm:ss" : "MMM dd HH:mm:ss", buffer);

    /// <summary>Parses a time entered by the user. Relative times are resolved against the seed's clock.</summary>
    public bool TryParse(string text, out long timeMs)
    {
        // Reject bare numbers. Otherwise, input such as 20.15 would be misread as a relative time in milliseconds.
        DateTimeOffset parsed = default;
        var success = !double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _)
            && TimeParser.TryParse(text.TrimStart('-'), time, out parsed);
        timeMs = success
            ? (parsed + (text == "now" || char.IsAsciiLetter(text[^1]) ? _seedClockOffset : TimeSpan.Zero)).ToUnixTimeMilliseconds()
            : 0;
        return success;
    }

    private bool IsToday(long timeMs) => ToLocalTime(timeMs).Date == ToLocalTime(SeedNowMs).Date;

    private DateTimeOffset ToLocalTime(long timeMs) =>
        TimeZoneInfo.ConvertTime(TimestampFormat.ToDateTimeOffset(timeMs), time.LocalTimeZone);

    private bool IsRecent(long timeMs) => Math.Abs(SeedNowMs - timeMs) < 20 * 3_600_000L;

    private ReadOnlySpan<char> Format(long timeMs, string format, Span<char> buffer)
    {
        if (timeMs <= 0 || timeMs > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        {
            return "never";
        }

        return ToLocalTime(timeMs).TryFormat(buffer, out var written, format, CultureInfo.InvariantCulture) ? buffer[..written] : "";
    }
}
