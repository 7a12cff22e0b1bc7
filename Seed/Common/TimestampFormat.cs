namespace ClusterMonitor.Seed.Common;

/// <summary>Times as reasons carry them.</summary>
internal static class TimestampFormat
{
    public static string Time(long unixMs) => Instant(unixMs).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>The nearest time that .NET has.</summary>
    public static DateTimeOffset Instant(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(unixMs, 0, 253_402_300_799_999));
}
