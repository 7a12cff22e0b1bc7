namespace ClusterMonitor.Client;

/// <summary>The seed's time, from its last frame, and times in the viewer's time zone, with the date when it is not today's.</summary>
internal sealed class Clock(TimeProvider time)
{
    private TimeSpan _seedAhead;

    /// <summary>The viewer may be in another time zone than this machine, so the header names this machine's.</summary>
    public bool NamesZone { get; init; }

    /// <summary>The time zone of this machine.</summary>
    public TimeZoneInfo Zone => time.LocalTimeZone;

    public TimeProvider Time => time;

    public DateTimeOffset Now => time.GetUtcNow();

    /// <summary>The seed's clock, Unix milliseconds.</summary>
    public long SeedNowMs => (Now + _seedAhead).ToUnixTimeMilliseconds();

    /// <summary>The displayed instant of the past, Unix milliseconds; null: the present.</summary>
    public long? LookedAtMs { get; set; }

    public long ViewMs => LookedAtMs ?? SeedNowMs;

    public void SeedSaid(long seedMs)
    {
        if (seedMs > 0 && seedMs < DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        {
            _seedAhead = DateTimeOffset.FromUnixTimeMilliseconds(seedMs) - Now;
        }
    }

    /// <summary>How long ago this was, by the seed's clock.</summary>
    public TimeSpan Age(long ms) => TimeSpan.FromMilliseconds(Math.Max(0, SeedNowMs - ms));

    /// <summary><c>18:02:07</c>.</summary>
    public ReadOnlySpan<char> TimeOfDay(long ms, Span<char> buffer) => Write(ms, "HH:mm:ss", buffer);

    /// <summary><c>18:02:07</c>, or <c>18:02:07 UTC+1</c> if <see cref="NamesZone"/>.</summary>
    public ReadOnlySpan<char> Zoned(long ms, Span<char> buffer) => Write(
        ms,
        (NamesZone, time.LocalTimeZone.GetUtcOffset(DateTimeOffset.FromUnixTimeMilliseconds(ms))) switch
        {
            (false, _) => "HH:mm:ss",
            (_, { Ticks: 0 }) => "HH:mm:ss 'UTC'",
            (_, { Minutes: 0 }) => "HH:mm:ss 'UTC'z",
            _ => "HH:mm:ss 'UTC'zzz",
        },
        buffer);

    /// <summary><c>18:02</c>, or <c>Nov 19 18:02</c> when it was not within the last 20 hours.</summary>
    public ReadOnlySpan<char> Moment(long ms, Span<char> buffer) => Write(ms, Recent(ms) ? "HH:mm" : "MMM dd HH:mm", buffer);

    /// <summary><c>18:02:07</c>, or <c>Nov 19 18:02:07</c> when it was not within the last 20 hours.</summary>
    public ReadOnlySpan<char> Exact(long ms, Span<char> buffer) => Write(ms, Recent(ms) ? "HH:mm:ss" : "MMM dd HH:mm:ss", buffer);

    /// <summary><c>18:02:07</c>, or <c>Nov 19 18:02:07</c> when it was not today: an instant that must not be mistaken.</summary>
    public ReadOnlySpan<char> Stamp(long ms, Span<char> buffer) => Write(ms, SameDay(ms) ? "HH:mm:ss" : "MMM dd HH:mm:ss", buffer);

    /// <summary>Reads a time as people type it, by the seed's clock.</summary>
    public bool TryParse(string text, out long ms)
    {
        // A bare number would be milliseconds ago; whoever types 20.15 means something else.
        DateTimeOffset moment = default;
        var found = !double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _)
            && TimeParser.TryParse(text.TrimStart('-'), time, out moment);
        ms = found ? (moment + (text == "now" || char.IsAsciiLetter(text[^1]) ? _seedAhead : TimeSpan.Zero)).ToUnixTimeMilliseconds() : 0;
        return found;
    }

    private bool SameDay(long ms) => Local(ms).Date == Local(SeedNowMs).Date;

    private DateTimeOffset Local(long ms) => TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(ms), time.LocalTimeZone);

    private bool Recent(long ms) => Math.Abs(SeedNowMs - ms) < 20 * 3_600_000L;

    private ReadOnlySpan<char> Write(long ms, string format, Span<char> buffer)
    {
        if (ms <= 0 || ms > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        {
            return "never";
        }

        return Local(ms).TryFormat(buffer, out var written, format, CultureInfo.InvariantCulture) ? buffer[..written] : "";
    }
}
