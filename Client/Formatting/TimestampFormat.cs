namespace ClusterMonitor.Client.Formatting;

/// <summary>Formats Unix timestamps as UTC for use in messages.</summary>
internal static class TimestampFormat
{
    public static string Format(long unixMs) => ToDateTimeOffset(unixMs).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>Converts Unix milliseconds, clamping the value between the Unix epoch and the maximum supported date.</summary>
    public static DateTimeOffset ToDateTimeOffset(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(unixMs, 0, 253_402_300_799_999));
}
